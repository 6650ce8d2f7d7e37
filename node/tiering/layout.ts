/**
 * The keys and the formats of objects (docs/internals/disk-format.md).
 *
 * A segment is a row of chunks and then its index, cut into parts between chunks. A chunk has whole
 * batches, and then the base offset of each aborted one as a u64. A page is only an index. The
 * metadata or a page has the checksum of an index, and the index has those of its chunks.
 */
import { copyBytes } from '../../base/binary/copy.ts';
import type { BufferSource } from '../../base/binary/bufferPool.ts';
import { ByteReader, ByteWriter } from '../../base/binary/bytes.ts';
import { crc32c } from '../../base/binary/crc32c.ts';
import { list, struct, u32 } from '../../base/binary/fields.ts';
import type { Field, ValueOf } from '../../base/binary/fields.ts';
import { KIB } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import { OFFSET } from '../../protocol/client/codec.ts';
import { I64 } from '../state/codec/fields.ts';
import type { PartitionId } from '../state/partitionKey.ts';
import { EXTENT, GARBAGE } from '../state/tiering/fields.ts';
import type { Garbage, ObjectName } from '../state/tiering/fields.ts';

const INDEX_VERSION = 1;
const ABORTED_BYTES = 8;
const CRC_BYTES = 4;

const CHUNK = struct({
  from: OFFSET,
  to: OFFSET,
  part: u32,
  position: u32,
  sizeBytes: u32,
  abortedCount: u32,
  crc: u32,
  maxTimestampMs: I64,
});
export type Chunk = ValueOf<typeof CHUNK>;

const INDEX = struct({ chunks: list(CHUNK), extents: list(EXTENT) });
/** That of a segment has no extents, and that of a page no chunks. */
export type ObjectIndex = ValueOf<typeof INDEX>;

const TOMBSTONES = list(GARBAGE);

export const CLUSTERS_FOLDER = 'clusters/';

/** The folder with a cluster's snapshots. */
export function backupsFolder(clusterId: string): string {
  return `${clusterId}/backups/`;
}

/** Names a snapshot or a cut. */
export interface Stamp {
  readonly index: number;
  readonly atMs: number;
}

/** The texts sort by index. */
export function stampText({ index, atMs }: Stamp): string {
  return `${padded(index)}-${atMs}`;
}

/** The keys of a backup. `deferred` is a folder with the tombstones of thinned ones. */
export function backupKeys(
  clusterId: string,
  backup: Stamp,
): Record<'snapshot' | 'tombstones' | 'deferred', string> {
  const name = stampText(backup);
  return {
    snapshot: backupsFolder(clusterId) + name,
    tombstones: `${clusterId}/tombstones/${name}`,
    deferred: `${clusterId}/deferred/${name}/`,
  };
}

/** Reads a snapshot's key; null for any other key. */
export function stampOf(key: string): Stamp | null {
  const found = /\/(\d{16})-(\d{1,15})$/.exec(key);
  return found && { index: Number(found[1]), atMs: Number(found[2]) };
}

/** The folder with a partition's remote log. */
export function partitionFolder(clusterId: string, { topicId, partition }: PartitionId): string {
  return `${clusterId}/topics/${topicId}/${partition}/`;
}

/** The key of one part of an upload. */
export function partKey(
  clusterId: string,
  at: PartitionId,
  { from, objectId }: ObjectName,
  part: number,
): string {
  return `${partitionFolder(clusterId, at)}${padded(from)}-${objectId}.${part}`;
}

function padded(value: number): string {
  return String(value).padStart(16, '0');
}

export function encodeIndex(index: ObjectIndex): Uint8Array {
  return encodeVersioned(INDEX, index);
}

/** @throws {WalrusError} MALFORMED, as all decoders below. */
export function decodeIndex(bytes: Uint8Array): ObjectIndex {
  return decodeVersioned(INDEX, bytes, 'object index');
}

export function encodeTombstones(garbage: readonly Garbage[]): Uint8Array[] {
  return encodeChecked(TOMBSTONES, garbage);
}

export function decodeTombstones(bytes: Uint8Array): readonly Garbage[] {
  return decodeChecked(TOMBSTONES, bytes, 'list of tombstones');
}

/** The version, the fields, and then a checksum. */
export function encodeChecked<T>(format: Field<T>, value: T): Uint8Array[] {
  const body = encodeVersioned(format, value);
  return [body, new ByteWriter(CRC_BYTES).u32(crc32c(body)).finish()];
}

export function decodeChecked<T>(format: Field<T>, bytes: Uint8Array, what: string): T {
  if (!hasChecksum(bytes)) new ByteReader(bytes, what).fail('its checksum does not match');
  return decodeVersioned(format, bytes.subarray(0, -CRC_BYTES), what);
}

/** Whether bytes end with the checksum of the rest. */
export function hasChecksum(bytes: Uint8Array): boolean {
  if (bytes.length <= CRC_BYTES) return false;
  const stored = new ByteReader(bytes.subarray(-CRC_BYTES), 'checksum').u32();
  return stored === crc32c(bytes.subarray(0, -CRC_BYTES));
}

/** The version, and then the fields. */
export function encodeVersioned<T>(format: Field<T>, value: T): Uint8Array {
  const writer = new ByteWriter(KIB).u8(INDEX_VERSION);
  format.write(writer, value);
  return writer.finish();
}

export function decodeVersioned<T>(format: Field<T>, bytes: Uint8Array, what: string): T {
  const reader = new ByteReader(bytes, what);
  if (reader.u8() !== INDEX_VERSION) reader.fail('its version is not known');
  const value = format.read(reader);
  reader.end();
  return value;
}

/** Copies batches into a chunk. */
export function encodeChunk(
  batches: Uint8Array,
  aborted: readonly Offset[],
  buffers: BufferSource,
): Uint8Array {
  const writer = new ByteWriter(ABORTED_BYTES * (aborted.length + 1));
  for (const baseOffset of aborted) writer.u64(baseOffset);
  return joined([batches, writer.finish()], buffers);
}

/** As `concatBytes`, into a buffer that may be reused. */
export function joined(pieces: readonly Uint8Array[], buffers: BufferSource): Uint8Array {
  const sizeBytes = pieces.reduce((sum, { length }) => sum + length, 0);
  const bytes = buffers.take(sizeBytes).subarray(0, sizeBytes);
  pieces.forEach(filler([bytes]));
  return bytes;
}

/** Returns a function that pours pieces into one target after the other. It drops any excess. */
export function filler(targets: readonly Uint8Array[]): (piece: Uint8Array) => void {
  const left = [...targets];
  return (piece) => {
    for (
      let rest = piece, [target] = left;
      target !== undefined && rest.length > 0;
      [target] = left
    ) {
      copyBytes(target, rest.subarray(0, target.length));
      if (rest.length < target.length) left[0] = target.subarray(rest.length);
      else left.shift();
      rest = rest.subarray(target.length);
    }
  };
}

export interface ChunkContent {
  readonly batches: Uint8Array;
  readonly aborted: ReadonlySet<number>;
}

/** @param bytes - Their checksum is right. */
export function decodeChunk({ abortedCount }: Chunk, bytes: Uint8Array): ChunkContent {
  const end = bytes.length - ABORTED_BYTES * abortedCount;
  const reader = new ByteReader(bytes.subarray(end), 'chunk');
  const aborted = new Set(Array.from({ length: abortedCount }, () => reader.u64()));
  return { batches: bytes.subarray(0, end), aborted };
}
