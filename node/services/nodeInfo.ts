/** What a front end may know without a principal: public facts, and hints for scheduling. */
import type { NodeId } from '../../base/units.ts';
import type { BatchDrop, MissingTopic } from '../../protocol/admin/types.ts';
import type { ScramMath } from '../../protocol/scram.ts';
import type { ProducerConnection } from '../log/append/handovers.ts';
import { raisedFrameLimit } from '../log/append/recordLimit.ts';
import type { ProducerActivity } from '../log/append/producerActivity.ts';
import type { LeaderMoves } from '../log/leaderMoves.ts';
import type { IdlePartitions } from '../log/read/idlePartitions.ts';
import type { PartitionName } from '../log/router.ts';
import { defaultReplication } from '../state/queries.ts';
import type { Metadata } from '../state/types.ts';
import type { Backend } from './backend.ts';
import { hasStopped } from './replicaSets.ts';
import { TopicIds } from './topicIds.ts';

/** The part of the metadata that needs no ACL. */
export type PublicMetadata = Pick<Metadata, 'nodes' | 'featureLevel' | 'topicDefaults' | 'config'>;

export class NodeInfo {
  readonly #backend: Backend;
  readonly nodeId: NodeId;
  readonly topicIds: TopicIds;
  /** null: this node has no password authentication. */
  readonly scram: ScramMath | null;

  constructor(backend: Backend, scram: ScramMath | null) {
    this.#backend = backend;
    this.nodeId = backend.context.self.nodeId;
    this.topicIds = new TopicIds(backend.router);
    this.scram = scram;
  }

  get clusterId(): string {
    return this.#backend.context.identity.clusterId;
  }

  get metadata(): PublicMetadata {
    return this.#backend.router.metadata;
  }

  /** For responses only after the partition has been authorized. */
  get moves(): LeaderMoves {
    return this.#backend.handovers.moves;
  }

  get producerActivity(): ProducerActivity {
    return this.#backend.producerActivity;
  }

  /** Empty if none is configured. */
  get zone(): string {
    return this.metadata.nodes.get(this.nodeId)?.zone ?? '';
  }

  get defaultReplicationFactor(): number {
    return defaultReplication(this.#backend.router.metadata).replicas;
  }

  /** The largest frame that any topic's record limit calls for. */
  get raisedFrameBytes(): number {
    return raisedFrameLimit(this.#backend.context);
  }

  /** For the log and `walrus doctor`. */
  noteMissingTopic(missing: MissingTopic): void {
    this.#backend.context.missingTopics.note(missing);
  }

  /** For the metrics, the log and `walrus doctor`. */
  noteDroppedBatch(drop: BatchDrop): void {
    this.#backend.context.droppedBatches.note(drop);
  }

  /** Whether clients should avoid a node. */
  isDegraded(nodeId: number): boolean {
    return this.#backend.context.health.isDegraded(nodeId);
  }

  /** Whether a node is dead, by the same account from which advertised leaders follow. */
  isDown(nodeId: number): boolean {
    return this.#backend.context.session.statusOf(nodeId as NodeId) === 'Down';
  }

  /** Whether a node that still counts as alive has just stopped cleanly. */
  hasStopped(nodeId: number): boolean {
    return hasStopped(this.#backend.context, nodeId as NodeId);
  }

  /** Whether the connections to a node have failed. After a crash, that shows at once. */
  isUnreachable(nodeId: number): boolean {
    const { transport } = this.#backend.context;
    const address = this.metadata.nodes.get(nodeId as NodeId)?.peerAddress;
    if (address === undefined) return false;
    return transport.isRefusing?.(address) === true || Boolean(transport.problemOf?.(address));
  }

  /** Whether this node's clients are better served by one that is well. */
  get isUnwell(): boolean {
    return this.#backend.context.health.isCutOff || this.isDegraded(this.nodeId);
  }

  /** Whether requests for a partition start without waiting for metadata. Not for responses. */
  knowsPartition(name: PartitionName): boolean {
    return this.#backend.router.knowsPartition(name);
  }

  /** 0 if this node knows no such topic. */
  topicIdOf(topic: string): number {
    return this.#backend.router.knownTopic(topic)?.topicId ?? 0;
  }

  /** Creates a set that tells when partitions are worth fetching again. Not for responses. */
  idlePartitions<Item>(): IdlePartitions<Item> {
    return this.#backend.fetcher.idlePartitions();
  }

  /** Whether this node may send a partition's consumers to another. Not for responses. */
  mayRedirect(name: PartitionName): boolean {
    return this.#backend.fetcher.zones.mayRedirect(name);
  }

  /** Whether none of a connection's batches is held back, so that it can change leaders (O7). */
  isCaughtUp(connection: ProducerConnection): boolean {
    return this.#backend.handovers.isCaughtUp(connection);
  }

  /** Whether a producer's open transaction is known to have these partitions. Not for responses. */
  isEnlisted(...args: Parameters<Backend['transactions']['hasAll']>): boolean {
    return this.#backend.transactions.hasAll(...args);
  }

  /** Waits for all changes made through other nodes. @throws {WalrusError} METADATA_UNAVAILABLE */
  barrier(): Promise<void> {
    return this.#backend.router.barrier();
  }

  /** As `barrier`, but settles for local state when there is no quorum. */
  async catchUp(): Promise<void> {
    await this.#backend.router.catchUp();
  }
}
