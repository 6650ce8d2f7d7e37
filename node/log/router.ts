/**
 * Routes requests by the local metadata: finds topics, partition leaders and replicas. An unknown
 * topic is looked up again after a read barrier, so a client finds a topic that it has just created
 * through another node.
 */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { within } from '../../base/scheduling/within.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { NodeId } from '../../base/units.ts';
import { unknownTopicMessage } from '../../protocol/text.ts';
import { isLeader, unsealedSegment, registeredAddress } from '../state/queries.ts';
import type { IndexedMetadata } from '../state/mutableMetadata.ts';
import type { PartitionRecord, SegmentRecord, TopicRecord } from '../state/types.ts';
import type { NodeParts } from '../start/nodeParts.ts';

type Parts = Pick<NodeParts, 'identity' | 'self' | 'storage' | 'metadata' | 'session' | 'health'>;

/** A partition of a topic. */
export interface PartitionName {
  readonly topic: string;
  readonly partition: number;
}

/** A replica on another node. */
export interface Holder {
  /** The node's peer address. */
  readonly address: string;
  readonly diskId: string;
}

/** Who leads a partition now. */
export type Leadership =
  | { readonly type: 'Here'; readonly segment: SegmentRecord }
  | { readonly type: 'There'; readonly segment: SegmentRecord; readonly address: string }
  /** Between two leaders. */
  | { readonly type: 'Nobody'; readonly segment: SegmentRecord };

export function topicNotFound(topic: string): WalrusError {
  return new WalrusError('TOPIC_NOT_FOUND', unknownTopicMessage(topic), { details: { topic } });
}

export class Router {
  readonly #parts: Parts;
  readonly #clock: Clock;
  /** The barrier in flight, and the next one, shared by all requests that arrive meanwhile. */
  #running: Promise<void> | null = null;
  #next: Promise<void> | null = null;

  constructor(parts: Parts, clock: Clock) {
    this.#clock = clock;
    this.#parts = parts;
  }

  get metadata(): IndexedMetadata {
    return this.#parts.metadata.state;
  }

  /** The topic as it is known here. */
  knownTopic(name: string): TopicRecord | undefined {
    return this.metadata.topics.get(name);
  }

  /** Whether the local metadata has a partition. It may lack one that was just added. */
  knowsPartition({ topic, partition }: PartitionName): boolean {
    return this.knownTopic(topic)?.partitions[partition] !== undefined;
  }

  /**
   * Finds a topic. Waits for a barrier if it is not known.
   * @throws {WalrusError} TOPIC_NOT_FOUND, METADATA_UNAVAILABLE
   */
  async findTopic(name: string): Promise<TopicRecord> {
    const known = this.knownTopic(name);
    if (known !== undefined) return known;
    await this.barrier();
    const found = this.knownTopic(name);
    if (found === undefined) throw topicNotFound(name);
    return found;
  }

  /**
   * Finds a partition. Waits for a barrier if it is not known.
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, METADATA_UNAVAILABLE
   */
  async findPartition({ topic, partition }: PartitionName): Promise<PartitionRecord> {
    if (!this.knowsPartition({ topic, partition })) await this.barrier();
    const known = this.knownTopic(topic);
    if (known === undefined) throw topicNotFound(topic);
    const found = known.partitions[partition];
    if (found === undefined) {
      const message = `There is no partition ${partition} of topic ${topic}`;
      throw new WalrusError('PARTITION_NOT_FOUND', message, { details: { topic, partition } });
    }
    return found;
  }

  /** Runs one barrier at a time. A request is never served by a barrier that began before it. */
  barrier(): Promise<void> {
    if (this.#running === null) return this.#runBarrier();
    this.#next ??= this.#running
      .catch(() => undefined) // those that wait for that barrier get the error
      .then(() => {
        this.#next = null;
        return this.#runBarrier();
      });
    return this.#next;
  }

  /**
   * Waits until the metadata is worth reporting. Before its boot is registered, a node may have
   * replayed nothing, which would look like an empty cluster.
   * @throws {WalrusError} METADATA_UNAVAILABLE
   */
  async awaitReplay(): Promise<void> {
    if (!this.#parts.storage.isRegistered) await this.barrier();
  }

  /**
   * Waits for the latest metadata. Without a quorum, the caller continues with what it has.
   * @param timeoutMs - By default, it waits until the barrier fails.
   */
  async catchUp(timeoutMs = Infinity): Promise<void> {
    const barrier = this.#parts.metadata.barrier().catch((error: unknown) => {
      if (!isWalrusError(error)) throw error;
    });
    await within(this.#clock, timeoutMs, barrier);
  }

  #runBarrier(): Promise<void> {
    const barrier = this.#parts.metadata.barrier().finally(() => {
      this.#running = null;
    });
    this.#running = barrier;
    return barrier;
  }

  /** Who leads a partition; undefined when it does not exist. */
  leadership({ topic, partition }: PartitionName): Leadership | undefined {
    const segment = unsealedSegment(this.metadata, topic, partition);
    if (segment === undefined) return undefined;
    if (segment.state !== 'OPEN') return { type: 'Nobody', segment };
    if (this.isMine(segment)) return { type: 'Here', segment };
    const { nodeId } = segment.leader;
    // Led by an earlier boot of this node.
    if (nodeId === this.#parts.self.nodeId) return { type: 'Nobody', segment };
    const address = this.addressOf(nodeId);
    return address === null ? { type: 'Nobody', segment } : { type: 'There', segment, address };
  }

  /** Whether this process leads an open segment. */
  isMine(segment: SegmentRecord): boolean {
    const { self, identity } = this.#parts;
    return isLeader(segment, { diskId: self.diskId, bootEpoch: identity.bootEpoch });
  }

  /** A node's peer address. */
  addressOf(nodeId: NodeId): string | null {
    return this.metadata.nodes.get(nodeId)?.peerAddress ?? null;
  }

  /** Whether a node is in this node's zone. All are, in a cluster without zones. */
  isInOwnZone(nodeId: NodeId): boolean {
    const { nodes } = this.metadata;
    return nodes.get(nodeId)?.zone === nodes.get(this.#parts.self.nodeId)?.zone;
  }

  /**
   * A segment's replicas on other nodes, best first: live before dead, intact before damaged; if
   * it is sealed, well before degraded and this zone before others; then the leader first.
   */
  remoteReplicas(segment: SegmentRecord): Holder[] {
    const { self, session, health } = this.#parts;
    const damaged = session.damagedNodes(segment.segmentId);
    const rank = (nodeId: NodeId): number =>
      (nodeId === segment.leader.nodeId ? 0 : 1) +
      (segment.endOffset === null || this.isInOwnZone(nodeId) ? 0 : 2) +
      (segment.endOffset !== null && health.isDegraded(nodeId) ? 4 : 0) +
      (damaged.includes(nodeId) ? 8 : 0) +
      (session.aliveNodeIds.has(nodeId) ? 0 : 16);
    return segment.ensemble
      .filter(
        (place) => place.diskId !== self.diskId && registeredAddress(this.metadata, place) !== null,
      )
      .sort((a, b) => rank(a.nodeId) - rank(b.nodeId))
      .map(({ nodeId, diskId }) => ({ address: this.addressOf(nodeId) ?? '', diskId }))
      .filter(({ address }) => address !== '');
  }
}
