/** Answers requests of other nodes to this disk's replicas: fence, copy, read (R2, R5, S2). */
import { copyOf } from '../../base/binary/copy.ts';
import type { BufferSource } from '../../base/binary/bufferPool.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Offset, SegmentId } from '../../base/units.ts';
import { BLOCK_SIZES, COMMITTED_SIZES } from '../../protocol/peer/committedSizes.ts';
import {
  COPY_SEGMENT,
  FENCE_SEGMENT,
  READ_IN_BACKGROUND,
  READ_SEGMENT,
  SEGMENT_SIZES,
  SEGMENT_SIZES_COUNT_MAX,
} from '../../protocol/peer/replicas.ts';
import type {
  CopySegmentRequest,
  CopySegmentResponse,
  FenceSegmentRequest,
  FenceSegmentResponse,
  ReadSegmentRequest,
  ReadSegmentResponse,
  SegmentSizesResponse,
} from '../../protocol/peer/replicas.ts';
import type { BackgroundBudget } from '../replication/budget/backgroundBudget.ts';
import type { Reader } from '../storage/read/deviceReads.ts';
import type { ReplicaHost } from '../replication/replicaHost.ts';
import type { SegmentRecord } from '../state/types.ts';
import type { Replica, ReplicaTail } from '../storage/types.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { PeerRpc } from '../peers/types.ts';

/** The largest answer to a read, whatever was asked for. */
const READ_BYTES_MAX = 4 * 1024 * 1024;

export interface ReplicaServiceParts {
  readonly host: ReplicaHost;
  readonly metadata: MetadataService;
  readonly background: Pick<BackgroundBudget, 'serve' | 'store'>;
}

/** Registers the handlers. */
export function serveReplicas(
  rpc: PeerRpc,
  { host, metadata, background }: ReplicaServiceParts,
): void {
  const service = new ReplicaService({ host, metadata, background });
  const { deviceReads } = host;
  rpc.handle(FENCE_SEGMENT, (request) => service.fence(request));
  rpc.handle(COPY_SEGMENT, (request) => service.copy(request));
  rpc.handle(READ_SEGMENT, (request, _from, buffers) => service.read(request, buffers, 'client'));
  rpc.handle(READ_IN_BACKGROUND, async (request, _from, buffers) => {
    const turn = await background.serve(request, Math.min(request.maxBytes, READ_BYTES_MAX));
    try {
      // Writes wait for a recovery.
      const reader = request.work === 'recovery' ? 'client' : 'background';
      const piece = await service.read({ ...request, maxBytes: turn.bytes }, buffers, reader);
      turn.arrived(piece.batches.length);
      return piece;
    } finally {
      turn.end();
    }
  });
  rpc.handle(SEGMENT_SIZES, async ({ segmentIds }) => {
    const lookups = segmentIds
      .slice(0, SEGMENT_SIZES_COUNT_MAX)
      .map((id) => deviceReads.run(() => service.sizeOf(id)));
    const sizes = (await Promise.all(lookups)).flat();
    const withRecords = sizes.filter(({ sizeBytes }) => sizeBytes > 0);
    if (withRecords.length === sizes.length) return { sizes };
    // The size of an empty segment promises that its snapshot is durable (ADR 0203).
    const error = await new Promise((resolve) => host.flushCatalog(resolve));
    return { sizes: error === null ? sizes : withRecords };
  });
  rpc.handle(BLOCK_SIZES, ({ segmentIds }) => ({
    sizes: segmentIds.flatMap((id) => service.blockSizeOf(id)),
  }));
  rpc.handle(COMMITTED_SIZES, async ({ segmentIds }) => {
    const lookups = segmentIds.map((id) => deviceReads.run(() => service.committedSizeOf(id)));
    return { sizes: (await Promise.all(lookups)).flat() };
  });
}

/** A large producer snapshot comes only with the first piece of a segment. */
function snapshotFor(replica: Replica | undefined, from: Offset): Uint8Array {
  const isDue = replica !== undefined && (!replica.hasSnapshotFile || from === replica.baseOffset);
  return isDue ? replica.producerSnapshot : new Uint8Array(0);
}

function hasSnapshot(replica: Replica | undefined): boolean {
  return replica?.damage === null && replica.producerSnapshot.length > 0;
}

class ReplicaService {
  readonly #host: ReplicaHost;
  readonly #metadata: MetadataService;
  readonly #background: ReplicaServiceParts['background'];

  constructor({ host, metadata, background }: ReplicaServiceParts) {
    this.#background = background;
    this.#host = host;
    this.#metadata = metadata;
  }

  /** @throws {WalrusError} REPLICA_UNKNOWN for another disk, SEGMENT_NOT_FOUND, WRONG_TOKEN */
  segmentFor(request: {
    readonly segmentId: SegmentId;
    readonly diskId: string;
    readonly token?: string;
  }): SegmentRecord {
    const { segmentId, diskId, token } = request;
    if (diskId !== this.#host.diskId) {
      const here = `this node's disk is ${this.#host.diskId}`;
      throw new WalrusError(
        'REPLICA_UNKNOWN',
        `A request for disk ${diskId} reached the wrong one: ${here}`,
      );
    }
    const segment = this.#metadata.state.segments.get(segmentId);
    if (segment === undefined) {
      throw new WalrusError(
        'SEGMENT_NOT_FOUND',
        `This node does not know segment ${segmentId}, or not yet`,
      );
    }
    if (token !== undefined && token !== segment.token) {
      throw new WalrusError(
        'WRONG_TOKEN',
        `A request for segment ${segmentId} has another session's token`,
      );
    }
    return segment;
  }

  /**
   * The size of a sealed segment, from a copy that is whole; none otherwise. The metadata drops
   * empty segments before one of known size, so a copy of an empty one must have its snapshot of
   * the producers (ADR 0111).
   */
  sizeOf(segmentId: SegmentId): SegmentSizesResponse['sizes'] {
    const segment = this.#metadata.state.segments.get(segmentId);
    if (segment?.state !== 'SEALED' || segment.endOffset === null) return [];
    const replica = this.#host.replica(segmentId);
    if (segment.endOffset === segment.baseOffset) {
      return hasSnapshot(replica) ? [{ segmentId, sizeBytes: 0 }] : [];
    }
    try {
      if (replica?.digestAt(segment.endOffset) !== segment.digest) return [];
      const sizeBytes = replica.sizeAt(segment.endOffset);
      return sizeBytes === null ? [] : [{ segmentId, sizeBytes }];
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return []; // it has just been found damaged
    }
  }

  /** The bytes below the high watermark: a seal may still cut off the rest. */
  committedSizeOf(segmentId: SegmentId): SegmentSizesResponse['sizes'] {
    const segment = this.#metadata.state.segments.get(segmentId);
    const replica = this.#host.replica(segmentId);
    if (segment === undefined || replica === undefined) return [];
    try {
      const sizeBytes = replica.sizeAt(this.#host.highWatermark(segment));
      return sizeBytes === null ? [] : [{ segmentId, sizeBytes }];
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return []; // it has just been found damaged
    }
  }

  /** It reads nothing from the disk. */
  blockSizeOf(segmentId: SegmentId): SegmentSizesResponse['sizes'] {
    const segment = this.#metadata.state.segments.get(segmentId);
    const replica = this.#host.replica(segmentId);
    if (segment === undefined || replica === undefined) return [];
    const isPartial = replica.tail < (segment.endOffset ?? 0);
    return isPartial ? [] : [{ segmentId, sizeBytes: replica.blockBytes }];
  }

  async read(
    request: ReadSegmentRequest,
    buffers: BufferSource,
    reader: Reader,
  ): Promise<ReadSegmentResponse> {
    const host = this.#host;
    const { segmentId, from, limit } = request;
    const maxBytes = Math.min(request.maxBytes, READ_BYTES_MAX);
    const producerSnapshot = await host.deviceReads.run(
      () => snapshotFor(host.replica(segmentId), from),
      reader,
    );
    const { bytes, nextOffset } = await host.deviceReads.run(
      () => host.read(this.segmentFor(request), from, { maxBytes, limit, buffers }),
      reader,
    );
    return { nextOffset, producerSnapshot, batches: bytes };
  }

  fence(request: FenceSegmentRequest): Promise<FenceSegmentResponse> {
    const segment = this.segmentFor(request);
    if (!segment.ensemble.some((place) => place.diskId === this.#host.diskId)) {
      // A disk that was not a member from the start is never evidence (R3).
      throw new WalrusError(
        'REPLICA_UNKNOWN',
        `This disk is not in the ensemble of segment ${segment.segmentId}`,
      );
    }
    if (segment.state === 'DELETED') {
      // A replica that is created now would outlive the tombstone.
      throw new WalrusError('SEGMENT_NOT_FOUND', `Segment ${segment.segmentId} has been deleted`);
    }
    const known = this.#host.replica(segment.segmentId);
    const isDamaged = request.takesDamaged && known !== undefined && known.damage !== null;
    return new Promise((resolve, reject) => {
      const done = (error: WalrusError | null, tail: ReplicaTail | null): void => {
        if (error !== null) reject(error);
        else if (tail !== null) resolve({ diskId: this.#host.diskId, ...tail, isDamaged });
      };
      if (isDamaged) this.#host.fenceDamaged(known, request.epoch, done);
      else this.#host.fence(segment, request.epoch, done);
    });
  }

  async copy(request: CopySegmentRequest): Promise<CopySegmentResponse> {
    const { segmentId, endOffset } = request;
    const sizeBytes = request.batches.length;
    if (this.#metadata.state.segments.has(segmentId)) this.segmentFor(request);
    const durableTail = this.#host.takesCopy(segmentId)
      ? this.#host.copy(segmentId, request)
      : await this.#copyOnceNamed(request);
    const isRewrite = this.#metadata.state.segments.get(segmentId)?.state === 'STAGED';
    const work = isRewrite ? 'compaction' : 'recovery';
    await this.#background.store(work, sizeBytes, () => this.#flushed());
    const replica = this.#host.replica(segmentId);
    const digest = await this.#host.deviceReads.run(() => replica?.digestAt(endOffset));
    return { durableTail, digest: digest ?? '' };
  }

  /**
   * The change that names this disk, or stages the segment, may be committed but not applied here
   * yet.
   */
  async #copyOnceNamed(request: CopySegmentRequest): Promise<Offset> {
    const { segmentId, epoch } = request;
    const batches = copyOf(request.batches); // the message ends with this turn
    const producerSnapshot = request.producerSnapshot.slice();
    await this.#metadata.barrier();
    this.segmentFor(request);
    return this.#host.copy(segmentId, { epoch, batches, producerSnapshot });
  }

  #flushed(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#host.flush((error) => {
        if (error === null) resolve();
        else reject(error);
      });
    });
  }
}
