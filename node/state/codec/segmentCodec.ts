/** A segment in a metadata snapshot. Table: docs/internals/metadata-format.md. */
import { assertDefined } from '../../../base/assert.ts';
import type { ByteReader, ByteWriter } from '../../../base/binary/bytes.ts';
import { choice } from '../../../base/binary/fields.ts';
import { logIndex } from '../../../base/units.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import type { ReplicaPlace, SegmentRecord } from '../types.ts';
import { DIGEST, IDENTIFIER, LOG_INDEX, LOSSY, OFFSET, SEGMENT_ID } from './fields.ts';
import { LEVEL_2_VERSION, LEVEL_4_VERSION } from './snapshotVersions.ts';

const STATE = choice(
  { OPEN: 1, RECOVERING: 2, SEALED: 3, DELETED: 4, STAGED: 5 },
  'a segment state',
);

type Positions = ReadonlyMap<string, number>;

export interface Layout {
  readonly positions: Positions;
  readonly version: number;
}

function writeKnownPlace(writer: ByteWriter, place: ReplicaPlace, positions: Positions): void {
  writer.u16(assertDefined(positions.get(place.diskId), `Disk ${place.diskId} must be known`));
}

export function readKnownPlace(reader: ByteReader, places: readonly ReplicaPlace[]): ReplicaPlace {
  const position = reader.u16();
  return places[position] ?? reader.fail(`a place names disk ${position} of ${places.length}`);
}

/** Shared by all segments that have none of a kind: that is nearly all of them. */
const NO_PLACES: readonly ReplicaPlace[] = [];

function readPlaces(
  reader: ByteReader,
  readPlace: (reader: ByteReader) => ReplicaPlace,
): readonly ReplicaPlace[] {
  const read = reader.list(readPlace);
  return read.length === 0 ? NO_PLACES : read.slice(); // a list that grew has room for many more
}

/**
 * Written by hand, because there are many segments, and an object that is built field by field
 * takes more memory.
 */
export function writeSegment(
  writer: ByteWriter,
  segment: SegmentRecord,
  { positions, version }: Layout,
): void {
  const writePlace = (w: ByteWriter, place: ReplicaPlace): void => {
    writeKnownPlace(w, place, positions);
  };
  writer.u64(segment.segmentId).text(segment.topic).u64(segment.topicId).u32(segment.partition);
  STATE.write(writer, segment.state);
  writer.u64(segment.baseOffset);
  writer.optional(segment.endOffset ?? undefined, (w, end) => w.u64(end));
  writer.optional(segment.digest ?? undefined, (w, digest) => DIGEST.write(w, digest));
  writer.u64(segment.epoch);
  IDENTIFIER.write(writer, segment.token);
  writePlace(writer, segment.leader);
  writer.u64(segment.leaderBootEpoch).list(segment.ensemble, writePlace);
  writer.list(segment.partialPlaces, writePlace).list(segment.formerPlaces, writePlace);
  writer.u8(segment.ackQuorum).bool(segment.isUnderReplicated).u64(segment.openedAtMs);
  writer.optional(segment.sealedAtMs ?? undefined, (w, ms) => w.u64(ms));
  LOSSY.write(writer, segment.lossy);
  if (version < LEVEL_2_VERSION) return;
  writer.optional(segment.sizeBytes ?? undefined, (w, size) => w.u64(size));
  writer.u64(segment.copyDroppedAt);
  if (version < LEVEL_4_VERSION) return;
  writer.u64(segment.originId).bool(segment.isCompacted);
  writer.optional(segment.parts ?? undefined, (w, parts) => w.bytes(parts));
}

export function readSegment(
  reader: ByteReader,
  {
    readPlace,
    version,
  }: { readonly readPlace: (reader: ByteReader) => ReplicaPlace; readonly version: number },
  state: MutableMetadata,
): SegmentRecord {
  const id = SEGMENT_ID.read(reader);
  if (state.segments.has(id)) reader.fail(`segment ${id} is listed twice`);
  const name = reader.text();
  return {
    segmentId: id,
    // Uses the string of the topic if there is one, so that ten thousand segments share it.
    topic: state.topics.get(name)?.name ?? name,
    topicId: reader.u64(),
    partition: reader.u32(),
    state: STATE.read(reader),
    baseOffset: OFFSET.read(reader),
    endOffset: reader.bool() ? OFFSET.read(reader) : null,
    digest: reader.bool() ? DIGEST.read(reader) : null,
    epoch: reader.u64(),
    token: IDENTIFIER.read(reader),
    leader: readPlace(reader),
    leaderBootEpoch: reader.u64(),
    ensemble: readPlaces(reader, readPlace),
    partialPlaces: readPlaces(reader, readPlace),
    formerPlaces: readPlaces(reader, readPlace),
    ackQuorum: reader.u8(),
    isUnderReplicated: reader.bool(),
    openedAtMs: reader.u64(),
    sealedAtMs: reader.bool() ? reader.u64() : null,
    lossy: LOSSY.read(reader),
    sizeBytes: version >= LEVEL_2_VERSION && reader.bool() ? reader.u64() : null,
    copyDroppedAt: version < LEVEL_2_VERSION ? logIndex(0) : LOG_INDEX.read(reader),
    originId: version < LEVEL_4_VERSION ? id : SEGMENT_ID.read(reader),
    isCompacted: version >= LEVEL_4_VERSION && reader.bool(),
    parts: readParts(reader, version),
  };
}

function readParts(reader: ByteReader, version: number): Uint8Array | null {
  return version >= LEVEL_4_VERSION && reader.bool() ? new Uint8Array(reader.bytes()) : null;
}
