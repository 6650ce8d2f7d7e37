/**
 * Loads what a new leader must know before it accepts its first batch: the producers' state at its
 * base offset, from the partition's earlier segments. Without it, a retry would be stored twice.
 */
import type { Clock } from '../../../base/system/clock.ts';
import { supports } from '../../../base/cluster/features.ts';
import { WalrusError, isWalrusError, type ErrorCode } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import { PRODUCER_SNAPSHOT } from '../../../protocol/peer/replicas.ts';
import { ProducerResumptions } from '../../replication/producerResumptions.ts';
import { ProducerStates } from '../../replication/producerStates.ts';
import type { ReplicaHost } from '../../replication/replicaHost.ts';
import { SegmentCopier } from '../../replication/segmentCopier.ts';
import type { SegmentCopierOptions } from '../../replication/segmentCopier.ts';
import { hasHoleAfter, partitionRecord, successorOf } from '../../state/queries.ts';
import { remoteOf } from '../../state/tiering/remoteLog.ts';
import type { ReplicaPlace, SegmentRecord } from '../../state/types.ts';
import type { NodeSession } from '../types.ts';
import { isSuperseded, keepsSnapshot } from './producerCleanup.ts';
import { isBareHole, remainingMembers } from '../../state/loss.ts';

const REQUEST_TIMEOUT_MS = 1000;
/** How often a live replica that is slow to respond is asked, before its segment is read. */
export const REQUEST_ROUNDS_MAX = 10;

export interface ProducerLoaderOptions extends SegmentCopierOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly host: ReplicaHost;
  readonly session: Pick<NodeSession, 'aliveNodeIds'>;
  readonly starvation: { readonly graceMs: number };
}

export class ProducerLoader {
  readonly #options: ProducerLoaderOptions;
  readonly #copier: SegmentCopier;
  readonly #resumptions: ProducerResumptions;

  constructor(options: ProducerLoaderOptions) {
    this.#options = options;
    this.#copier = new SegmentCopier(options);
    this.#resumptions = new ProducerResumptions(options.clock);
    options.rpc.handle(PRODUCER_SNAPSHOT, async ({ segmentId, endOffset }) => {
      const segment = options.metadata.state.segments.get(segmentId);
      if (segment === undefined) {
        throw new WalrusError(
          'SEGMENT_NOT_FOUND',
          `This node does not know segment ${segmentId} yet`,
        );
      }
      return { snapshot: await options.host.producersAt(segment, endOffset) };
    });
  }

  /**
   * The state at a segment's base offset. It comes from the newest earlier segment of which some
   * replica knows the state, and the records since. A replica that a fence created does not know it
   * (ADR 0111).
   * @throws {WalrusError} REPLICA_UNKNOWN when no replica can give it now: try again.
   */
  async load(segment: SegmentRecord): Promise<ProducerStates> {
    const states = await this.#before(segment);
    this.#open(segment, states);
    return states;
  }

  /**
   * The encoded state at the end of a sealed segment, for the segment that replaces it; empty if no
   * leader will begin from there, or if it is only the fallback and no replica has it.
   * @throws {WalrusError} REPLICA_UNKNOWN when no replica can give it now.
   */
  async snapshotAfter(segment: SegmentRecord): Promise<Uint8Array> {
    const metadata = this.#options.metadata.state;
    const present = metadata.segments.get(segment.segmentId);
    const next = present === undefined ? undefined : successorOf(metadata, present);
    if (next === undefined) throw unknownAt(segment);
    if (!keepsSnapshot(metadata, segment)) return new Uint8Array(0);
    if (!isSuperseded(metadata, segment)) return (await this.#before(next)).encode();
    // A merge of later segments can make a fallback of one whose snapshot is long gone.
    const fallback = (await this.#request(segment)) ?? this.#afterLoss(segment);
    return fallback?.encode() ?? new Uint8Array(0);
  }

  async #before(segment: SegmentRecord): Promise<ProducerStates> {
    const unfolded: SegmentRecord[] = [];
    let states: ProducerStates | null = null;
    const metadata = this.#options.metadata.state;
    const { firstOffset } = remoteOf(partitionRecord(metadata, segment.topic, segment.partition));
    for (let at = segment; states === null;) {
      const previous = this.#predecessor(at);
      if (previous === undefined || previous.baseOffset < firstOffset) {
        // A deleted segment is not the same as one that never existed.
        if (at.baseOffset > firstOffset) throw unknownAt(segment);
        states = new ProducerStates();
      } else {
        states = (await this.#request(previous)) ?? this.#afterLoss(previous);
        // A compacted segment's batches no longer say who has produced them.
        if (states === null && previous.isCompacted) throw unknownAt(segment);
        if (states === null) unfolded.push(previous);
        at = previous;
      }
    }
    for (const previous of unfolded.reverse()) await this.#fold(previous, states);
    return states;
  }

  /**
   * S8: no producer is known after records that were given up, or deleted before their disks were
   * lost. An older state would reject the sequences with which producers continue.
   */
  #afterLoss(segment: SegmentRecord): ProducerStates | null {
    const metadata = this.#options.metadata.state;
    const { topic, partition, baseOffset, endOffset } = segment;
    const start = partitionRecord(metadata, topic, partition)?.logStartOffset ?? 0;
    const isDeleted = endOffset !== null && baseOffset < endOffset && endOffset <= start;
    const isGone = isDeleted && remainingMembers(metadata, segment).length === 0;
    return isGone || isBareHole(segment) ? new ProducerStates() : null;
  }

  #open(segment: SegmentRecord, states: ProducerStates): void {
    const { topicId, partition, baseOffset, openedAtMs } = segment;
    const metadata = this.#options.metadata.state;
    const { nextProducerId, transactions } = metadata;
    // T7: the metadata may not know open records yet. Before a hole, they count as aborted.
    const mayBeLate = (id: number, firstOffset: number | undefined): boolean =>
      firstOffset !== undefined &&
      supports(metadata, 'lateEnlistment') &&
      states.openEpochOf(id) !== null &&
      !hasHoleAfter(metadata, segment, firstOffset);
    states.transactions.lead(
      (id, firstOffset) =>
        transactions.ofProducer(segment, id) !== undefined || mayBeLate(id, firstOffset),
    );
    states.open({ baseOffset, openedAtMs, nextProducerId }, (batch) => {
      const key = `${topicId}/${partition}/${batch.producerId}/${batch.producerEpoch}`;
      return this.#resumptions.confirms(key, batch.baseSequence);
    });
  }

  /** Records every batch of a sealed segment, from any replica that can be read. */
  async #fold(segment: SegmentRecord, states: ProducerStates): Promise<void> {
    const end = endOf(segment);
    let at = segment.baseOffset;
    await this.#copier.fill(
      segment,
      { places: segment.ensemble, end, work: () => 'recovery' },
      {
        next: () => (at < end ? at : null),
        take: ({ batches, nextOffset }) => {
          states.recordAll(batches, at);
          at = nextOffset;
        },
      },
    );
  }

  #predecessor(segment: SegmentRecord): SegmentRecord | undefined {
    const metadata = this.#options.metadata.state;
    const ids = partitionRecord(metadata, segment.topic, segment.partition)?.segments ?? [];
    const at = ids.lastIndexOf(segment.segmentId); // the newest: found at once
    const id = at > 0 ? ids[at - 1] : undefined;
    return id === undefined ? undefined : metadata.segments.get(id);
  }

  /** Returns null if no replica knows the state, so that the whole segment has to be read. */
  async #request(segment: SegmentRecord): Promise<ProducerStates | null> {
    const { host, session } = this.#options;
    try {
      return ProducerStates.decode(await host.producersAt(segment, endOf(segment)));
    } catch (error) {
      if (!isWalrusError(error)) throw error;
    }
    let places = segment.ensemble.filter(({ diskId }) => diskId !== host.diskId);
    for (let round = 0; round < REQUEST_ROUNDS_MAX && places.length > 0; round += 1) {
      const busy: ReplicaPlace[] = [];
      for (const place of places) {
        const answer = await this.#ask(segment, place);
        if (answer instanceof ProducerStates) return answer;
        // It continues its replay, which costs far less than reading the segment from it.
        if (answer === 'TIMED_OUT' && session.aliveNodeIds.has(place.nodeId)) busy.push(place);
      }
      places = busy;
    }
    return null;
  }

  async #ask(
    segment: SegmentRecord,
    { nodeId }: ReplicaPlace,
  ): Promise<ProducerStates | ErrorCode> {
    const { metadata, rpc, logger, session, starvation } = this.#options;
    const address = metadata.state.nodes.get(nodeId)?.peerAddress;
    if (address === undefined) return 'REPLICA_UNKNOWN';
    const { segmentId } = segment;
    const timeoutMs =
      REQUEST_TIMEOUT_MS + (session.aliveNodeIds.has(nodeId) ? starvation.graceMs : 0);
    try {
      const request = { segmentId, endOffset: endOf(segment) };
      const { snapshot } = await rpc.call(address, PRODUCER_SNAPSHOT, request, timeoutMs);
      return ProducerStates.decode(snapshot);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      const { code } = error;
      logger.log('info', 'a replica cannot provide its producer state', {
        segmentId,
        peerNodeId: nodeId,
        code,
      });
      return code;
    }
  }
}

function endOf({ baseOffset, endOffset }: SegmentRecord): Offset {
  return endOffset ?? baseOffset;
}

function unknownAt(segment: SegmentRecord): WalrusError {
  const what = `the producer state of ${segment.topic}/${segment.partition} at ${segment.baseOffset}`;
  return new WalrusError('REPLICA_UNKNOWN', `No replica can provide ${what} at the moment`);
}
