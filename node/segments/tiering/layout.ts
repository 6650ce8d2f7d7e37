/**
 * The keys and the formats of objects (docs/disk-format.md).
 *
 * A segment is a row of chunks and then its index, cut into parts between chunks. A chunk has whole
 * batches, and then the base offset of each aborted one as a u64. A page is only an index. The
 * metadata or a page has the checksum of an index, and the index has those of its chunks.
 */
import type { BufferSource } from '../../../base/bufferPool.ts';
import { ByteReader, ByteWriter } from '../../../base/bytes.ts';
import { crc32c } from '../../../base/crc32c.ts';
import { list, struct, u32 } from '../../../base/fields.ts';
import type { Field, ValueOf } from '../../../base/fields.ts';
import { KIB } from '../../../base/units.ts';
import type { Offset } from '../../../base/units.ts';
import { OFFSET } from '../../../protocol/client/codec.ts';
import { I64 } from '../../state/codec/fields.ts';
import type { PartitionId } from '../../state/partitionKey.ts';
import { EXTENT, GARBAGE } from '../../state/tiering/fields.ts';
import type { Backup, Garbage, ObjectName } from '../../state/tiering/fields.ts';

const INDEX_VERSION = 1;
const ABORTED_BYTES = 8;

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

/** The keys of a backup. They sort by index. */
export function backupKeys(
  clusterId: string,
  { index, atMs }: Backup,
): { snapshot: string; tombstones: string } {
  const name = `${padded(index)}-${atMs}`;
  return {
    snapshot: backupsFolder(clusterId) + name,
    tombstones: `${clusterId}/tombstones/${name}`,
  };
}

/** The time in a snapshot's key; null for any other key. */
export function backupTimeOf(key: string): number | null {
  const found = /\/\d{16}-(\d{1,15})$/.exec(key);
  return found === null ? null : Number(found[1]);
}

/** The key of one part of an upload. */
export function partKey(
  clusterId: string,
  at: PartitionId,
  { from, objectId }: ObjectName,
  part: number,
): string {
  return `${clusterId}/topics/${at.topicId}/${at.partition}/${padded(from)}-${objectId}.${part}`;
}

function padded(value: number): string {
  return String(value).padStart(16, '0');
}

/** The version, and then the fields. */
export function encodeIndex(index: ObjectIndex): Uint8Array {
  const writer = new ByteWriter(KIB).u8(INDEX_VERSION);
  INDEX.write(writer, index);
  return writer.finish();
}

/** @throws {WalrusError} MALFORMED */
export function decodeIndex(bytes: Uint8Array): ObjectIndex {
  return decodeVersioned(INDEX, new ByteReader(bytes, 'object index'));
}

/** As an index, and then a checksum. */
export function encodeTombstones(garbage: readonly Garbage[]): Uint8Array[] {
  const writer = new ByteWriter(KIB).u8(INDEX_VERSION);
  TOMBSTONES.write(writer, garbage);
  const body = writer.finish();
  return [body, new ByteWriter(4).u32(crc32c(body)).finish()];
}

/** @throws {WalrusError} MALFORMED */
export function decodeTombstones(bytes: Uint8Array): readonly Garbage[] {
  const body = bytes.subarray(0, -4);
  const tail = new ByteReader(bytes.subarray(-4), 'list of tombstones');
  if (tail.u32() !== crc32c(body)) tail.fail('its checksum does not match');
  return decodeVersioned(TOMBSTONES, new ByteReader(body, 'list of tombstones'));
}

function decodeVersioned<T>(format: Field<T>, reader: ByteReader): T {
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
      target.set(rest.subarray(0, target.length));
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
