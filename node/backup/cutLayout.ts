/**
 * The keys and formats of cuts (docs/internals/disk-format.md).
 *
 * A tail is a row of pieces and then its index. A piece has whole batches of one segment. A
 * manifest has the checksums of its tails' indexes, which have those of the pieces.
 */
import { bytes, list, struct, u32, u64 } from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { OWED_MARKER, TAIL } from '../../protocol/peer/cuts.ts';
import type { TailObject } from '../../protocol/peer/cuts.ts';
import { LOG_INDEX, NODE_ID, OFFSET, SEGMENT_ID } from '../state/codec/fields.ts';
import { stampText } from '../tiering/layout.ts';
import type { Stamp } from '../tiering/layout.ts';

const PIECE = struct({
  segmentId: SEGMENT_ID,
  from: OFFSET,
  to: OFFSET,
  position: u32,
  sizeBytes: u32,
  crc: u32,
});
export type Piece = ValueOf<typeof PIECE>;
export const TAIL_INDEX = list(PIECE);

const SPAN = struct({
  segmentId: SEGMENT_ID,
  to: OFFSET,
  sizeBytes: u64,
  firstCut: u64,
  lastCut: u64,
});
/** The tails of these cuts have a segment from its base offset up to `to`. */
export type Span = ValueOf<typeof SPAN>;

export const MANIFEST = struct({
  /** The metadata commands after this index, up to the cut. */
  after: LOG_INDEX,
  entries: list(struct({ index: LOG_INDEX, command: bytes })),
  /** All that the cut needs, in the order of their upload. */
  tails: list(TAIL),
  spans: list(SPAN),
  owed: list(OWED_MARKER),
  /** The partitions of these segments, and those that these nodes led, end before the cut. */
  incomplete: list(SEGMENT_ID),
  silentNodes: list(NODE_ID),
});
export type Manifest = ValueOf<typeof MANIFEST>;

/** `offline`: it lacks only the ends of unavailable partitions. `lagging`: also those of others. */
export type CutGrade = 'whole' | 'offline' | 'lagging';

export interface CutName extends Stamp {
  readonly grade: CutGrade;
}

/** The parent of each `cutsFolder`. */
export function allCutsFolder(clusterId: string): string {
  return `${clusterId}/cuts/`;
}

/** The folder with the manifests that follow one snapshot. */
export function cutsFolder(clusterId: string, backup: Stamp): string {
  return `${allCutsFolder(clusterId)}${stampText(backup)}/`;
}

export function cutKey(clusterId: string, backup: Stamp, cut: CutName): string {
  return `${cutsFolder(clusterId, backup)}${stampText(cut)}.${cut.grade}`;
}

/** The manifests among these keys, oldest first. */
export function cutsIn(keys: readonly string[]): CutName[] {
  return keys.toSorted().flatMap((key) => {
    const [, index, atMs, grade] =
      /\/(\d{16})-(\d{1,15})\.(whole|offline|lagging)$/.exec(key) ?? [];
    return grade === undefined
      ? []
      : { index: Number(index), atMs: Number(atMs), grade: grade as CutGrade };
  });
}

export function tailsFolder(clusterId: string, folder: string): string {
  return `${clusterId}/tails/${folder}/`;
}

export function tailKey(clusterId: string, { folder, cut, nodeId, number }: TailObject): string {
  return `${tailsFolder(clusterId, folder)}${cut}-${nodeId}.${number}`;
}

/** What users call a backup, or one of its cuts. */
export function pointName({ index, atMs }: Stamp, cut?: Stamp): string {
  return `${index}-${atMs}${cut === undefined ? '' : `.${cut.index}`}`;
}
