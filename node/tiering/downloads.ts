/** Downloads indexes and chunks, verifies them, and tells the metadata about damage (C3). */
import { assertDefined } from '../../base/assert.ts';
import { concatBytes } from '../../base/binary/bytes.ts';
import { crc32c } from '../../base/binary/crc32c.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { ByteRange } from '../../base/system/objectStore.ts';
import { KIB } from '../../base/units.ts';
import type { PartitionIdentity } from '../state/partitionKey.ts';
import { partitionRecord } from '../state/queries.ts';
import type { Extent, RemoteDamage } from '../state/tiering/fields.ts';
import { remoteOf } from '../state/tiering/remoteLog.ts';
import type { OffsetSpan } from '../state/tiering/remoteLog.ts';
import { isSameSpot } from '../state/tiering/uploads.ts';
import { intactContent } from './intactContent.ts';
import type { ObjectDamage } from './intactContent.ts';
import { decodeChunk, decodeIndex, filler } from './layout.ts';
import type { Chunk, ChunkContent, ObjectIndex } from './layout.ts';
import type { TieringContext } from './settings.ts';
import type { Stores } from './stores.ts';

/** Larger segments are worth a second request, which fills pooled buffers. */
const BODY_BYTES_MAX = 128 * KIB;

export interface LoadedIndex extends ObjectIndex {
  /** The whole object of a small segment, which spares a request. Not verified yet. */
  readonly body: Uint8Array | null;
}

/** Bytes of one part, and the offsets that depend on them. */
type Spot = OffsetSpan & ByteRange & { readonly part: number; readonly crc: number };

/** An extent of a partition. */
export interface PartitionExtent {
  readonly at: PartitionIdentity;
  readonly extent: Extent;
}

export class Downloads {
  readonly #context: TieringContext;
  readonly #stores: Pick<Stores, 'get' | 'keyOf'>;

  constructor(context: TieringContext, stores: Pick<Stores, 'get' | 'keyOf'>) {
    this.#context = context;
    this.#stores = stores;
  }

  /** The bytes that come with an extent's index. */
  bodyBytesOf({ partCount, indexAt }: Extent): number {
    const maxBytes = Math.min(BODY_BYTES_MAX, this.#context.settings.chunkBytes);
    return partCount === 1 && indexAt <= maxBytes ? indexAt : 0;
  }

  /** @throws {WalrusError} CORRUPT_SEGMENT, or a `storeError`. */
  async index(source: PartitionExtent): Promise<LoadedIndex> {
    const {
      from,
      to,
      partCount,
      indexAt: position,
      indexBytes: sizeBytes,
      indexCrc: crc,
    } = source.extent;
    const spot = { from, to, part: partCount - 1, position, sizeBytes, crc };
    const isWhole = this.bodyBytesOf(source.extent) > 0;
    const body = isWhole
      ? concatBytes(
          (await this.#get(source, 0, { position: 0, sizeBytes: position + sizeBytes })) ?? [],
        )
      : null;
    return { ...decodeIndex(await this.#verified(source, spot, body?.subarray(position))), body };
  }

  /**
   * Gets adjacent chunks of one part with one request. Damage to one does not fail the others.
   * @param body - That of the index.
   * @param buffers - One for each chunk. One whose download fails may still be written to.
   */
  chunks(
    source: PartitionExtent,
    chunks: readonly Chunk[],
    body: Uint8Array | null,
    buffers: readonly Uint8Array[],
  ): Promise<ChunkContent>[] {
    const { part, position } = assertDefined(chunks[0], 'A download has a chunk');
    const sizeBytes = chunks.reduce((sum, chunk) => sum + chunk.sizeBytes, 0);
    const targets = buffers.map((buffer, at) => buffer.subarray(0, chunks[at]?.sizeBytes));
    const fill = filler(targets);
    let end = position;
    const onPiece = (piece: Uint8Array): void => {
      end += piece.length;
      fill(piece);
    };
    const response =
      body === null
        ? this.#get(source, part, { position, sizeBytes, onPiece })
        : Promise.resolve([body.subarray(position)]);
    const filled = response.then((pieces) => pieces?.forEach(onPiece));
    return chunks.map(async (chunk, at) => {
      await filled;
      // A reused buffer may still have the right bytes, although the object no longer does.
      const bytes = targets[at]?.subarray(0, Math.max(0, end - chunk.position));
      return decodeChunk(chunk, await this.#verified(source, chunk, bytes));
    });
  }

  #get(
    { at, extent }: PartitionExtent,
    part: number,
    range: ByteRange,
  ): Promise<readonly Uint8Array[] | null> {
    return this.#stores.get(extent.lineage, this.#stores.keyOf(at, extent, part), range);
  }

  /** @param first - What an earlier response had there. */
  async #verified(
    source: PartitionExtent,
    spot: Spot,
    first: Uint8Array | undefined,
  ): Promise<Uint8Array> {
    const { at, extent } = source;
    const { from, to, position } = spot;
    const key = this.#stores.keyOf(at, extent, spot.part);
    const damage = { from, to, objectId: extent.objectId, key, position };
    const bytes =
      first !== undefined && isRight(spot, first)
        ? first
        : await intactContent(
            key,
            () => this.#get(source, spot.part, spot),
            (each) => (isRight(spot, each) ? each : null),
          );
    await this.#note(at, damage, typeof bytes === 'string');
    if (typeof bytes === 'string') throw damagedError(at, damage, bytes);
    return bytes;
  }

  /** If this fails, the next reader reports it. */
  async #note(at: PartitionIdentity, damage: RemoteDamage, isDamaged: boolean): Promise<void> {
    const { metadata, logger } = this.#context;
    const { topic, topicId, partition } = at;
    const record = partitionRecord(metadata.state, topic, partition);
    if (
      record === undefined ||
      remoteOf(record).damage.some((each) => isSameSpot(each, damage)) === isDamaged
    )
      return;
    if (isDamaged)
      logger.log('error', 'an object is missing or corrupt', { topic, partition, ...damage });
    try {
      await metadata.propose({
        type: 'NoteRemoteDamage',
        topic,
        topicId,
        partition,
        damage,
        isDamaged,
      });
    } catch (error) {
      if (!isWalrusError(error)) throw error;
    }
  }
}

function isRight({ sizeBytes, crc }: Spot, bytes: Uint8Array): boolean {
  return bytes.length === sizeBytes && crc32c(bytes) === crc;
}

function damagedError(
  { topic, partition }: PartitionIdentity,
  { from, to, key }: RemoteDamage,
  how: ObjectDamage,
): WalrusError {
  const what = `Cannot read offsets ${from} to ${to - 1} of ${topic}/${partition}`;
  return new WalrusError('CORRUPT_SEGMENT', `${what}: the object ${key} is ${how}`, {
    details: { topic, partition, from, to, key },
  });
}
