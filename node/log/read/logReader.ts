/**
 * Reads a partition's committed batches across segments, from the local replica if it has them and
 * otherwise from a peer. It never reads beyond the high watermark (W5) or the end of a sealed
 * segment (S1), or from a replica that the metadata does not list.
 */
import { NEW_BUFFERS } from '../../../base/binary/bufferPool.ts';
import type { BufferSource } from '../../../base/binary/bufferPool.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { offset } from '../../../base/units.ts';
import type { Offset } from '../../../base/units.ts';
import { READ_SEGMENT } from '../../../protocol/peer/replicas.ts';
import {
  isMember,
  isRewritten,
  nextBaseOffset,
  nextReadable,
  partitionRecord,
  registeredAddress,
  segmentAt,
  segmentContaining,
} from '../../state/queries.ts';
import { isUploaded, uploadedTo } from '../../state/tiering/remoteLog.ts';
import type { PartitionRecord, ReplicaPlace, SegmentRecord } from '../../state/types.ts';
import type { ReadResult } from '../../storage/types.ts';
import { HighWatermarks } from './highWatermarks.ts';
import type { PartitionName, Router } from '../router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { lowestValidOffset } from '../../state/gaps.ts';
import { LostReads } from './lostReads.ts';

type Context = ServerContext<
  'host' | 'metadata' | 'remote' | 'rpc' | 'segments' | 'self' | 'session' | 'starvation'
>;

/** How long another node may take to read. */
const READ_TIMEOUT_MS = 3000;

/** The result of reading an offset locally. */
export type LocalRead =
  /**
   * `bytes` is valid during this turn only. The read is cut short if the size limit or a seal has
   * ended it, rather than the high watermark.
   */
  | { readonly type: 'Batches'; readonly read: ReadResult; readonly isCutShort: boolean }
  /** Nothing is committed there yet, as far as this node knows. */
  | { readonly type: 'End'; readonly segment: SegmentRecord; readonly highWatermark: Offset }
  /** A gap or the end of a segment: continue at `to`. */
  | { readonly type: 'Skip'; readonly to: Offset }
  /** Retention has removed it. */
  | { readonly type: 'Removed'; readonly logStartOffset: Offset }
  /**
   * Only other replicas have it, or only the object store. For an offset before all segments,
   * `segment` is the first one.
   */
  | { readonly type: 'Elsewhere'; readonly segment: SegmentRecord; readonly isInStore?: true };

interface ReadRange {
  readonly maxBytes: number;
  readonly buffers: BufferSource;
}

/** The error of a read from a partition that does not exist. */
export function partitionNotFound({ topic, partition }: PartitionName): WalrusError {
  return new WalrusError(
    'PARTITION_NOT_FOUND',
    `There is no partition ${partition} of topic ${topic}`,
  );
}

export class LogReader {
  readonly watermarks: HighWatermarks;
  readonly losses: LostReads;
  readonly #context: Context;
  readonly #router: Router;

  constructor(context: Context, router: Router) {
    this.#context = context;
    this.#router = router;
    this.losses = new LostReads(context);
    this.watermarks = new HighWatermarks(context, router);
  }

  /**
   * @param buffers - Where the bytes are read to. A new buffer when absent.
   * @throws {WalrusError} PARTITION_NOT_FOUND
   */
  readHere(name: PartitionName, from: Offset, maxBytes: number, buffers = NEW_BUFFERS): LocalRead {
    const { metadata } = this.#router;
    const record = partitionRecord(metadata, name.topic, name.partition);
    if (record === undefined) throw partitionNotFound(name);
    const { logStartOffset } = record;
    if (from < lowestValidOffset(record)) return { type: 'Removed', logStartOffset };
    if (from < logStartOffset) return { type: 'Skip', to: logStartOffset };
    const segment = segmentContaining(metadata, name, from);
    if (segment === undefined) return this.#evicted(segmentAt(metadata, record.segments, 0), from);
    if (segment.endOffset !== null && from >= segment.endOffset) {
      // F7: a disk that is about to return may have these records.
      if (metadata.awaitedNodes.size > 0) return { type: 'Elsewhere', segment };
      return { type: 'Skip', to: offset(Math.max(from, nextBaseOffset(segment))) };
    }
    const read = this.#readSegment(segment, from, { maxBytes, buffers });
    return read.type === 'Elsewhere' && this.#isOnlyInStore(record, segment)
      ? { ...read, isInStore: true }
      : read;
  }

  #evicted(first: SegmentRecord, from: Offset): LocalRead {
    const to = nextReadable(this.#router.metadata, first, from);
    return to > from
      ? { type: 'Skip', to }
      : { type: 'Elsewhere', segment: first, isInStore: true };
  }

  /** Whether the object store has a segment, and no other node can be expected to serve it. */
  #isOnlyInStore(record: PartitionRecord, segment: SegmentRecord): boolean {
    if (!isUploaded(record, segment)) return false;
    const { self, session } = this.#context;
    const damaged = session.damagedNodes(segment.segmentId);
    const serves = (place: ReplicaPlace): boolean =>
      place.diskId !== self.diskId &&
      session.aliveNodeIds.has(place.nodeId) &&
      !damaged.includes(place.nodeId) &&
      registeredAddress(this.#router.metadata, place) !== null;
    // A recalled segment gets its size once a replica is complete.
    return segment.sizeBytes === null || !segment.ensemble.some(serves);
  }

  /** As `readHere`, but waits for a cold disk without blocking the node. */
  readHereAside(name: PartitionName, from: Offset, maxBytes: number): Promise<LocalRead> {
    return this.#context.host.deviceReads.run(() => this.readHere(name, from, maxBytes));
  }

  #readSegment(segment: SegmentRecord, from: Offset, range: ReadRange): LocalRead {
    const { host, self } = this.#context;
    if (!isMember(segment, self.diskId)) return { type: 'Elsewhere', segment };
    if (host.replica(segment.segmentId) === undefined) {
      // A member gets its replica of a new segment with the leader's first message.
      const isSealed = segment.endOffset !== null;
      if (isSealed) return { type: 'Elsewhere', segment };
      return { type: 'End', segment, highWatermark: segment.baseOffset };
    }
    if (segment.endOffset === null) {
      const highWatermark = host.highWatermark(segment);
      // A damaged replica cannot tell its end: it may have lost committed records.
      const isDamaged = host.replica(segment.segmentId)?.damage !== null;
      if (from >= highWatermark && !isDamaged) return { type: 'End', segment, highWatermark };
    }
    try {
      const read = host.read(segment, from, range);
      // A member that lagged when the segment was closed has less than the sealed end.
      if (read.bytes.length === 0) return { type: 'Elsewhere', segment };
      const isSealed = segment.endOffset !== null;
      const isCutShort = isSealed || read.nextOffset < host.highWatermark(segment);
      return { type: 'Batches', read, isCutShort };
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return { type: 'Elsewhere', segment };
    }
  }

  /**
   * Reads a sealed segment from its other replicas, trying each in turn, and then from the segment
   * that has replaced it meanwhile, or from the object store.
   * @throws {WalrusError} REPLICA_UNKNOWN if none is readable.
   */
  async readElsewhere(segment: SegmentRecord, from: Offset, maxBytes: number): Promise<ReadResult> {
    const { segmentId, endOffset } = segment;
    if (endOffset !== null && from >= segment.baseOffset) {
      for (const { address, diskId } of this.#router.remoteReplicas(segment)) {
        const range = { from, limit: endOffset, maxBytes };
        const read = await this.#readFromPeer(address, { segmentId, diskId, ...range });
        if (read !== null && read.bytes.length > 0) return read;
      }
    }
    const present = segmentContaining(this.#router.metadata, segment, from);
    if (present !== undefined && present.segmentId !== segmentId && isRewritten(present)) {
      const local = await this.readHereAside(present, from, maxBytes);
      return local.type === 'Batches'
        ? local.read
        : await this.readElsewhere(present, from, maxBytes);
    }
    if (this.#isInStore(segment, from))
      return await this.#context.remote.reader.read(segment, from, maxBytes);
    const what = `segment ${segmentId} from offset ${from}`;
    throw (
      this.losses.errorAt(segment, from) ??
      new WalrusError('REPLICA_UNKNOWN', `No replica of ${what} can be read now: try again`)
    );
  }

  #isInStore({ topic, topicId, partition }: SegmentRecord, from: Offset): boolean {
    const known = this.#router.knownTopic(topic);
    const record = known?.topicId === topicId ? known.partitions[partition] : undefined;
    const present = segmentContaining(this.#router.metadata, { topic, partition }, from);
    return present === undefined ? from < uploadedTo(record) : isUploaded(record, present);
  }

  async #readFromPeer(
    address: string,
    request: Parameters<(typeof READ_SEGMENT)['writeRequest']>[1],
  ): Promise<ReadResult | null> {
    try {
      const { rpc } = this.#context;
      const { batches, nextOffset } = await rpc.call(
        address,
        READ_SEGMENT,
        request,
        READ_TIMEOUT_MS,
      );
      return { bytes: batches, nextOffset };
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      const { segmentId } = request;
      this.#context.logger.log('info', 'cannot read a replica', {
        address,
        segmentId,
        code: error.code,
      });
      return null;
    }
  }
}
