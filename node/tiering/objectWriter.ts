/** Writes the parts of one upload, several at once. */
import { crc32c } from '../../base/binary/crc32c.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { randomHex } from '../../base/system/random.ts';
import { ResponseBuffers } from '../../base/binary/responseBuffers.ts';
import type { Semaphore } from '../../base/scheduling/semaphore.ts';
import type { Offset } from '../../base/units.ts';
import {
  baseOffsetOf,
  batchSizeOf,
  endOffsetOf,
  latestTimestampOf,
} from '../../protocol/recordBatch.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { Command } from '../state/commands.ts';
import type { PartitionId, PartitionIdentity } from '../state/partitionKey.ts';
import { partitionRecord } from '../state/queries.ts';
import type { Extent, ObjectName } from '../state/tiering/fields.ts';
import { remoteOf } from '../state/tiering/remoteLog.ts';
import { encodeChunk, encodeIndex } from './layout.ts';
import type { Chunk } from './layout.ts';
import { putPatiently } from './patientPut.ts';
import type { TieringContext } from './settings.ts';
import type { Stores } from './stores.ts';

export interface WriterServices extends TieringContext {
  readonly stores: Stores;
  readonly budget: Semaphore;
}

type Written = Pick<Extent, keyof ObjectName | 'indexAt' | 'indexBytes' | 'indexCrc'>;

export class ObjectWriter {
  readonly chunks: Chunk[] = [];
  readonly #services: WriterServices;
  readonly #at: PartitionId;
  readonly #name: ObjectName;
  /** What each part reserves. */
  readonly #partBytes: number;
  readonly #puts: Promise<void>[] = [];
  #pieces: Uint8Array[] = [];
  #buffers: ResponseBuffers;
  #position = 0;
  #reservedBytes = 0;
  #failure: WalrusError | null = null;

  /** For objects whose keys the metadata has already. Otherwise, see `begin`. */
  constructor(
    services: WriterServices,
    at: PartitionId,
    name: Pick<ObjectName, 'from' | 'objectId'>,
    sizeBytes: number,
  ) {
    this.#services = services;
    this.#buffers = new ResponseBuffers(services.buffers);
    this.#at = at;
    const partCount = 1 + Math.floor(sizeBytes / services.settings.partBytes);
    this.#name = { ...name, lineage: services.stores.own, partCount };
    this.#partBytes = Math.min(sizeBytes, services.settings.partBytes);
  }

  /**
   * Records the attempt. Whatever becomes of it, only its tombstone deletes its objects (C2).
   * @param sizeBytes - About that of all chunks.
   * @throws {WalrusError} CONFLICT, and the failures of a proposal.
   */
  static async begin(
    services: WriterServices,
    at: PartitionIdentity,
    from: Offset,
    sizeBytes: number,
  ): Promise<ObjectWriter> {
    const { metadata, random, self } = services;
    const writer = new ObjectWriter(
      services,
      at,
      { from, objectId: randomHex(random, 8) },
      sizeBytes,
    );
    const { attemptCount } = remoteOf(partitionRecord(metadata.state, at.topic, at.partition));
    const attempt = { ...writer.#name, nodeId: self.nodeId };
    await proposeOrThrow(metadata, { type: 'BeginUpload', ...at, attemptCount, attempt });
    return writer;
  }

  get objectId(): string {
    return this.#name.objectId;
  }

  /** -1 without records. */
  get maxTimestampMs(): number {
    return this.chunks.reduce((max, each) => Math.max(max, each.maxTimestampMs), -1);
  }

  /** Copies batches into the next chunk. @throws {WalrusError} The failure of an earlier part. */
  async add(batches: Uint8Array, aborted: readonly Offset[]): Promise<void> {
    if (this.#failure !== null) throw this.#failure;
    if (this.#position >= this.#partBytes && this.#puts.length + 1 < this.#name.partCount)
      this.#send();
    if (this.#position === 0) {
      await this.#services.budget.take(this.#partBytes);
      this.#reservedBytes = this.#partBytes;
    }
    const bytes = encodeChunk(batches, aborted, this.#buffers);
    let maxTimestampMs = -1;
    for (let at = 0; at < batches.length; at += batchSizeOf(batches, at)) {
      maxTimestampMs = Math.max(maxTimestampMs, latestTimestampOf(batches, at));
    }
    this.chunks.push({
      from: baseOffsetOf(batches),
      to: endOffsetOf(batches),
      part: this.#puts.length,
      position: this.#position,
      sizeBytes: bytes.length,
      abortedCount: aborted.length,
      crc: crc32c(bytes),
      maxTimestampMs,
    });
    this.#pieces.push(bytes);
    this.#position += bytes.length;
  }

  /** Adds the index, and resolves once the store has every part. */
  async finish(extents: readonly Extent[] = []): Promise<Written> {
    const index = encodeIndex({ chunks: this.chunks, extents });
    const indexAt = this.#position;
    this.#pieces.push(index);
    this.#send();
    await Promise.all(this.#puts);
    if (this.#failure !== null) throw this.#failure;
    const partCount = this.#puts.length;
    return { ...this.#name, partCount, indexAt, indexBytes: index.length, indexCrc: crc32c(index) };
  }

  /** Releases the memory of a part that will not be sent. */
  close(): void {
    this.#services.budget.release(this.#reservedBytes);
    this.#reservedBytes = 0;
  }

  #send(): void {
    const { stores, budget } = this.#services;
    const reservedBytes = this.#reservedBytes;
    const key = stores.keyOf(this.#at, this.#name, this.#puts.length);
    this.#puts.push(
      this.#put(key, this.#pieces, this.#buffers).then(() => budget.release(reservedBytes)),
    );
    this.#buffers = new ResponseBuffers(this.#services.buffers);
    this.#pieces = [];
    this.#position = 0;
    this.#reservedBytes = 0;
  }

  async #put(key: string, pieces: readonly Uint8Array[], buffers: ResponseBuffers): Promise<void> {
    try {
      if (this.#failure === null) await putPatiently(this.#services, key, pieces, buffers);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#failure = error;
    }
  }
}

/** @throws {WalrusError} Also if the metadata rejects the command. */
export async function proposeOrThrow(metadata: MetadataService, command: Command): Promise<void> {
  const result = await metadata.propose(command);
  if (!result.ok) throw new WalrusError(result.code, result.message);
}
