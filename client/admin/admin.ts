/** The public admin API. Requests are retried, on other nodes too, until they time out. */
import type { Acl } from '../../base/access/access.ts';
import type { Offset } from '../../base/units.ts';
import type { CreateTopicResponse } from '../../protocol/client/createTopic.ts';
import type { DescribeClusterResponse } from '../../protocol/client/describeCluster.ts';
import type { ClusterLoad } from '../../protocol/client/describeLoad.ts';
import type { DescribeNodesResponse } from '../../protocol/client/describeNodes.ts';
import type { ConnectedClients } from '../../protocol/client/listClients.ts';
import type { TopClients } from '../../protocol/client/topClients.ts';
import type { TopicConsumer } from '../../protocol/client/listConsumers.ts';
import type { MetadataResponse, TopicInfo } from '../../protocol/client/metadata.ts';
import type { LostRange } from '../../protocol/client/lostRecords.ts';
import type { MarkDiskLostResponse } from '../../protocol/client/markDiskLost.ts';
import type { RemoteLogDescription, VerifiedStep } from '../../protocol/client/remoteLog.ts';
import type {
  FailedRecords,
  FailedResolution,
  JobState,
  FailedJob,
  ListedJobs,
  QueueDescription,
} from '../../protocol/client/queues.ts';
import type { SealUncleanResponse } from '../../protocol/client/sealUnclean.ts';
import type { VerifySegmentResponse } from '../../protocol/client/verifySegment.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { TransactionDescription } from '../../protocol/client/transactions.ts';
import { NON_EMPTY_STRING, checkArgument } from '../../base/arguments.ts';
import type { FailoverOptions } from './mirrorFailover.ts';
import { QueueAdmin, type QueueChanges } from '../queue/queueAdmin.ts';
import type { JobFilter, JobSelection } from '../queue/selection.ts';
import type { RecordPlace } from '../queue/requeue.ts';
import type { CommittedOffset, OffsetReset } from './offsetReset.ts';
import type { AclChanges, NewUser } from './access.ts';
import type { ConnectionPool } from '../net/pool.ts';
import type { StartAt } from '../consumer/startPosition.ts';
import type { DescribedConfigs, TopicConfigUpdates } from './topicConfigs.ts';
import type { NewTopic, TopicChanges } from './topics.ts';
import type { ClientQuotas, QuotaClient, QuotaUpdates, UserQuotas } from './quotas.ts';
import type { ClientWorld } from '../world.ts';
import { AdminRequests } from './adminRequests.ts';
import { TopicAdmin } from './topicAdmin.ts';
import { GroupAdmin } from './groupAdmin.ts';
import { SecurityAdmin } from './securityAdmin.ts';
import { ClusterAdmin } from './clusterAdmin.ts';
import type { AcceptLossOptions, LostRecordsOptions } from './clusterAdmin.ts';
import type { TopicDescription, TopicSize } from './topicAdmin.ts';
import type { ConsumerGroupDescription, GroupLag } from './groupAdmin.ts';
import { listMirrors } from '../../protocol/client/mirrors.ts';
import type { MirroredTopic, MirroredTopics } from '../../protocol/client/mirrors.ts';
import { failOver, mirroredEnds, recopy } from './mirrorFailover.ts';
import { REGISTRY, builtInRegistry } from '../registry/builtInRegistry.ts';
import type { RegistryClient } from '../registry/registryClient.ts';
import type { StorageQuota } from '../../base/cluster/storageQuotas.ts';

export class Admin {
  readonly #topics: TopicAdmin;
  readonly #groups: GroupAdmin;
  readonly #queues: QueueAdmin;
  readonly #security: SecurityAdmin;
  readonly #cluster: ClusterAdmin;
  readonly #requests: AdminRequests;

  constructor(world: ClientWorld, pool: ConnectionPool, timeoutMs: number, signal?: AbortSignal) {
    const requests = new AdminRequests(world, pool, timeoutMs, signal);
    this.#requests = requests;
    this.#topics = new TopicAdmin(requests);
    this.#groups = new GroupAdmin(requests);
    this.#queues = new QueueAdmin(requests);
    this.#security = new SecurityAdmin(requests);
    this.#cluster = new ClusterAdmin(requests);
  }

  /** The same calls, until a signal aborts. A request that was sent may still take effect. */
  withSignal(signal: AbortSignal): Admin {
    const { world, pool, timeoutMs } = this.#requests;
    return new Admin(world, pool, timeoutMs, signal);
  }

  /** For the CLI. */
  [REGISTRY](): RegistryClient {
    return builtInRegistry(this.#requests);
  }

  /**
   * Creates a topic.
   * @throws {WalrusError} TOPIC_EXISTS, INVALID_TOPIC_NAME, INVALID_REPLICATION, INVALID_CONFIG,
   *   LIMIT_REACHED
   */
  createTopic(topic: NewTopic): Promise<CreateTopicResponse> {
    return this.#topics.createTopic(topic);
  }

  /**
   * Changes a topic's configs or adds partitions. Running clients discover new partitions
   * automatically, and many keys then map to a different partition. So a compacted topic with
   * records, or one with scheduled jobs, gets more partitions only with `force`.
   * @throws {WalrusError} TOPIC_NOT_FOUND, INVALID_CONFIG, LIMIT_REACHED
   */
  alterTopic(name: string, changes: TopicChanges): Promise<void> {
    return this.#topics.alterTopic(name, changes);
  }

  /** Lists the topics that are or were mirrored, with their state and lag. */
  listMirrors(): Promise<MirroredTopics> {
    return this.#requests.call(listMirrors, {});
  }

  /**
   * Returns where the copied records end in each partition, also after a cutover; null for one
   * that is offline. @param topic - From `listMirrors()`.
   */
  mirroredEnds(topic: MirroredTopic): Promise<(number | null)[]> {
    return mirroredEnds(this.#requests, topic);
  }

  /**
   * Makes a mirrored topic writable without its source, and waits for that. It cannot be undone:
   * what the mirror lacks stays missing. It is safe to repeat.
   * @returns the topic with the last lag that a worker has reported.
   * @throws {WalrusError} TOPIC_NOT_FOUND; CONFLICT after a promotion; TIMED_OUT while a partition
   *   is offline, which follows once it is back.
   */
  failOverMirror(topic: string, options: FailoverOptions = {}): Promise<MirroredTopic> {
    return failOver(this.#requests, topic, options);
  }

  /**
   * Lets mirror workers copy a topic again that was deleted after its promotion or failover.
   * @throws {WalrusError} TOPIC_EXISTS until it is deleted.
   */
  recopyMirror(topic: string): Promise<void> {
    return recopy(this.#requests, topic);
  }

  /**
   * Changes the cluster-wide defaults for topic configs. null restores the built-in value.
   * @throws {WalrusError} INVALID_CONFIG
   */
  alterDefaultConfigs(configs: TopicConfigUpdates): Promise<void> {
    return this.#topics.alterDefaultConfigs(configs);
  }

  /** Returns the cluster-wide defaults for topic configs. */
  describeDefaultConfigs(): Promise<DescribedConfigs> {
    return this.#topics.describeDefaultConfigs();
  }

  /**
   * Deletes a topic and its records.
   * @throws {WalrusError} TOPIC_NOT_FOUND
   */
  deleteTopic(name: string): Promise<void> {
    return this.#topics.deleteTopic(name);
  }

  /** Lists all topics, sorted by name. */
  listTopics(): Promise<readonly TopicInfo[]> {
    return this.#topics.listTopics();
  }

  /** Returns the nodes, topics and partition leaders. */
  metadata(): Promise<MetadataResponse> {
    return this.#topics.metadata();
  }

  /**
   * Returns a topic's segments and configs.
   * @throws {WalrusError} TOPIC_NOT_FOUND
   */
  describeTopic(topic: string): Promise<TopicDescription> {
    return this.#topics.describeTopic(topic);
  }

  /**
   * Returns a topic's effective configs.
   * @throws {WalrusError} TOPIC_NOT_FOUND
   */
  describeTopicConfigs(topic: string): Promise<DescribedConfigs> {
    return this.#topics.describeTopicConfigs(topic);
  }

  /**
   * Returns the size of one replica of a topic's sealed segments, updated shortly after each seal.
   * @throws {WalrusError} TOPIC_NOT_FOUND
   */
  sealedBytes(topic: string): Promise<number> {
    return this.#topics.sealedBytes(topic);
  }

  /**
   * The size of one replica of a topic, and of each segment by id. It includes open segments,
   * unless their leader does not respond.
   * @throws {WalrusError} TOPIC_NOT_FOUND
   */
  topicSize(topic: string): Promise<TopicSize> {
    return this.#topics.topicSize(topic);
  }

  /**
   * Looks up the earliest or latest offset, or the offset at a time, like Kafka's ListOffsets.
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, INVALID_CONFIG
   */
  offsetAt(topic: string, partition: number, at: StartAt): Promise<Offset> {
    return this.#topics.offsetAt(topic, partition, at);
  }

  /**
   * Deletes the records of a partition before an offset. Does nothing if they are already deleted.
   * @returns the new first offset.
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, OFFSET_OUT_OF_RANGE beyond the end.
   */
  deleteRecords(topic: string, partition: number, beforeOffset: number): Promise<Offset> {
    return this.#topics.deleteRecords(topic, partition, beforeOffset);
  }

  /** Lists the consumer groups that have members or committed offsets. */
  listGroups(): Promise<readonly string[]> {
    return this.#groups.listGroups();
  }

  /**
   * Returns a group's committed offsets and lag. The shared cursors of GET are the group `$text`.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  listGroupOffsets(group: string): Promise<readonly GroupLag[]> {
    return this.#groups.listGroupOffsets(group);
  }

  /**
   * Returns a group's committed offsets, lag, members and assignments.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  describeConsumerGroup(group: string): Promise<ConsumerGroupDescription> {
    return this.#groups.describeConsumerGroup(group);
  }

  /**
   * Lists the consumer groups and the queues that read a topic, with their lag in it.
   * @throws {WalrusError} TOPIC_NOT_FOUND
   */
  listTopicConsumers(topic: string): Promise<readonly TopicConsumer[]> {
    return this.#groups.listTopicConsumers(topic);
  }

  /**
   * Resets a group's committed offsets for a partition, a topic or all its topics.
   * @returns the new offsets.
   * @throws {WalrusError} GROUP_NOT_FOUND without a topic, TOPIC_NOT_FOUND, PARTITION_NOT_FOUND,
   *   OFFSET_OUT_OF_RANGE; INVALID_CONFIG if the group has members.
   */
  resetGroupOffsets(group: string, reset: OffsetReset): Promise<readonly CommittedOffset[]> {
    return this.#groups.resetGroupOffsets(group, reset);
  }

  /**
   * Deletes a consumer group, once its coordinator confirms that it has no members.
   * @throws {WalrusError} GROUP_NOT_FOUND; INVALID_CONFIG if it has members or is a queue.
   */
  deleteGroup(group: string): Promise<void> {
    return this.#groups.deleteGroup(group);
  }

  /** Lists the queues, including the share groups of Kafka clients. */
  listQueues(): Promise<readonly string[]> {
    return this.#queues.list();
  }

  /**
   * Returns a queue's configs, and its backlog in each partition.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  describeQueue(group: string): Promise<QueueDescription> {
    return this.#queues.describe(group);
  }

  /** Changes the configs of a queue, which need not exist yet. */
  alterQueue(group: string, changes: QueueChanges): Promise<void> {
    return this.#queues.alter(group, changes);
  }

  /**
   * Stops handing a queue's jobs to workers. Running jobs finish, and producers are unaffected.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  pauseQueue(group: string): Promise<void> {
    return this.#queues.setPaused(group, true);
  }

  /** Ends a pause. */
  resumeQueue(group: string): Promise<void> {
    return this.#queues.setPaused(group, false);
  }

  /**
   * Lists up to 200 jobs with their workers and last errors: those that have been running for the
   * longest, or those that are due first.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  listJobs(group: string, state: JobState, filter: JobFilter = {}): Promise<ListedJobs> {
    return this.#queues.jobs(group, state, filter);
  }

  /**
   * Fails a job that runs, retries or is due, without further attempts. Its worker loses the lock.
   * In an ordered queue, a running job fails only once its worker has stopped.
   * @throws {WalrusError} GROUP_NOT_FOUND; OFFSET_OUT_OF_RANGE for any other job.
   */
  failJob(group: string, job: RecordPlace, reason = ''): Promise<FailedJob> {
    return this.#queues.failJob(group, job, reason);
  }

  /** Makes a queue start over at a position of a topic. Stop its workers first. */
  resetQueue(
    group: string,
    reset: OffsetReset & { readonly topic: string },
  ): Promise<readonly CommittedOffset[]> {
    return this.#queues.reset(group, reset);
  }

  /**
   * Delivers finished records to a queue again, as if they were new. Other groups see nothing.
   * @throws {WalrusError} GROUP_NOT_FOUND; LIMIT_REACHED if its workers do not make space in time.
   */
  requeue(group: string, records: readonly RecordPlace[]): Promise<void> {
    return this.#queues.requeue(group, records);
  }

  /**
   * Lists up to 1,000 of the failed records that a queue without a dead-letter topic keeps.
   * @param skip - How many of the latest to leave out.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  listFailed(group: string, skip = 0, filter: JobFilter = {}): Promise<FailedRecords> {
    return this.#queues.failed(group, skip, filter);
  }

  /** Delivers records that `listFailed` has to the queue again, by default all, as if new. */
  redriveFailed(group: string, selection: JobSelection = {}): Promise<FailedResolution> {
    return this.#queues.resolveFailed(group, 'redrive', selection);
  }

  /** Gives up records that `listFailed` has, by default all. They stay in their topic. */
  discardFailed(group: string, selection: JobSelection = {}): Promise<FailedResolution> {
    return this.#queues.resolveFailed(group, 'discard', selection);
  }

  /**
   * Deletes a queue's progress and configs.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  deleteQueue(group: string): Promise<void> {
    return this.#queues.delete(group);
  }

  /**
   * Creates a user or changes its password. Only SCRAM credentials are sent, never the password.
   * @throws {WalrusError} INVALID_CONFIG, LIMIT_REACHED
   */
  upsertUser(user: NewUser): Promise<void> {
    return this.#security.upsertUser(user);
  }

  /** The names of all users. */
  listUsers(): Promise<readonly string[]> {
    return this.#security.listUsers();
  }

  /**
   * Deletes a user, but not its ACLs.
   * @throws {WalrusError} USER_NOT_FOUND
   */
  deleteUser(name: string): Promise<void> {
    return this.#security.deleteUser(name);
  }

  /** Lists all ACLs. An operation that no ACL allows is denied. */
  listAcls(): Promise<readonly Acl[]> {
    return this.#security.listAcls();
  }

  /**
   * Removes and adds ACLs atomically. Adding an existing ACL or removing a missing one succeeds.
   * @throws {WalrusError} INVALID_CONFIG, LIMIT_REACHED
   */
  alterAcls(changes: AclChanges): Promise<void> {
    return this.#security.alterAcls(changes);
  }

  /**
   * Changes a user's per-node quotas. A client that exceeds a rate is throttled, without errors.
   * @param user - A user name, or `*` for the default quotas.
   * @param quotas - null restores the default; omitted quotas are unchanged.
   * @throws {WalrusError} INVALID_CONFIG, LIMIT_REACHED
   */
  alterUserQuotas(user: string, quotas: QuotaUpdates): Promise<void> {
    return this.#security.alterUserQuotas(user, quotas);
  }

  /** Lists the configured quotas by user. `*` holds the defaults. */
  listUserQuotas(): Promise<readonly UserQuotas[]> {
    return this.#security.listUserQuotas();
  }

  /** Sets rate quotas of a client id. null removes one. */
  alterClientQuotas(client: QuotaClient, quotas: QuotaUpdates): Promise<void> {
    return this.#security.alterClientQuotas(client, quotas);
  }

  /** Lists the configured quotas of client ids. */
  listClientQuotas(): Promise<readonly ClientQuotas[]> {
    return this.#security.listClientQuotas();
  }

  /**
   * Limits the disk space of all topics whose names begin with a prefix, counting every replica.
   * At the limit, their writes fail with STORAGE_QUOTA_EXCEEDED. Nothing is deleted.
   * @param limitBytes - null removes the quota.
   * @throws {WalrusError} INVALID_CONFIG, LIMIT_REACHED
   */
  setStorageQuota(prefix: string, limitBytes: number | null): Promise<void> {
    return this.#security.setStorageQuota(prefix, limitBytes);
  }

  /** Lists the storage quotas with their usage, by prefix. */
  listStorageQuotas(): Promise<readonly StorageQuota[]> {
    return this.#security.listStorageQuotas();
  }

  /** Nodes, disks and the metadata group, as one node sees them. */
  describeCluster(): Promise<DescribeClusterResponse> {
    return this.#cluster.describeCluster();
  }

  /**
   * Returns each node's disk usage, replica count and decommission progress.
   * @throws {WalrusError} METADATA_UNAVAILABLE
   */
  describeNodes(): Promise<DescribeNodesResponse> {
    return this.#cluster.describeNodes();
  }

  /**
   * Returns each node's load, the busiest partitions and the recent moves.
   * @throws {WalrusError} METADATA_UNAVAILABLE
   */
  describeLoad(): Promise<ClusterLoad> {
    return this.#cluster.describeLoad();
  }

  /**
   * Lists up to 1,000 clients of all nodes, those with the most connections first.
   * @param search - A part of a user, address, protocol, client id or software.
   */
  listClients(search = ''): Promise<ConnectedClients> {
    return this.#cluster.listClients(search);
  }

  /** Lists the 20 heaviest clients of each node, with their rates over ten seconds. */
  topClients(): Promise<TopClients> {
    return this.#cluster.topClients();
  }

  /**
   * Makes another node the metadata leader: the given one, or any other.
   * @returns the new leader.
   * @throws {WalrusError} INVALID_MEMBERSHIP if the node does not vote, CONFLICT if it is down.
   */
  transferLeadership(to?: number): Promise<number> {
    return this.#cluster.transferLeadership(to);
  }

  /**
   * Starts moving a node's replicas to other nodes, after which it leaves the cluster.
   * `describeNodes()` shows the progress. Idempotent.
   * @throws {WalrusError} NODE_NOT_FOUND; NOT_ENOUGH_REPLICAS if too few nodes would remain;
   *   DISK_FULL if they lack free space.
   */
  decommissionNode(node: number): Promise<void> {
    return this.#cluster.decommissionNode(node);
  }

  /**
   * Cancels a decommission. The node keeps the replicas that have not moved yet.
   * @throws {WalrusError} NODE_NOT_FOUND if it has already left.
   */
  cancelDecommission(node: number): Promise<void> {
    return this.#cluster.cancelDecommission(node);
  }

  /**
   * Marks a disk as permanently lost. Without `confirm`, this is a dry run.
   * @throws {WalrusError} DISK_REFUSED for an unknown disk, CONFLICT while a node uses it.
   */
  markDiskLost(diskId: string, confirm = false): Promise<MarkDiskLostResponse> {
    return this.#cluster.markDiskLost(diskId, confirm);
  }

  /** Lists the offsets whose replicas are all lost, with one range for each segment. */
  listLostRecords(options: LostRecordsOptions = {}): Promise<readonly LostRange[]> {
    return this.#cluster.listLostRecords(options);
  }

  /**
   * Gives up ranges from `listLostRecords` permanently, so that consumers skip them.
   * @returns what was given up of each. A range with an `obstacle` is unchanged.
   */
  acceptLoss(
    ranges: readonly LostRange[],
    options: AcceptLossOptions = {},
  ): Promise<readonly LostRange[]> {
    return this.#cluster.acceptLoss(ranges, options);
  }

  /**
   * Seals a segment at the end of its reachable replicas. Later records are lost.
   * @param confirmedEnd - Omit it for a dry run, then pass the `endOffset` that the dry run
   *   returned.
   * @throws {WalrusError} SEGMENT_NOT_FOUND; REPLICA_UNKNOWN if no replica is reachable; CONFLICT
   *   if the segment is not awaiting recovery, or its end has changed.
   */
  sealUnclean(segmentId: number, confirmedEnd?: number): Promise<SealUncleanResponse> {
    return this.#cluster.sealUnclean(segmentId, confirmedEnd);
  }

  /** Lists the partitions of a topic of which the object store has records, and which ones. */
  describeRemoteLogs(topic: string): Promise<readonly RemoteLogDescription[]> {
    return this.#topics.describeRemoteLogs(topic);
  }

  /**
   * Verifies a partition's next objects in the object store.
   * @param from - 0, then each response's `nextOffset`, until that is null.
   */
  verifyRemoteLog(topic: string, partition: number, from: number): Promise<VerifiedStep> {
    return this.#topics.verifyRemoteLog(topic, partition, from);
  }

  /**
   * Verifies the next chunk of one replica of a sealed segment. Damage is repaired automatically.
   * @param from - The segment's `baseOffset`, then each response's `nextOffset`, until that reaches
   *   the segment's `endOffset`.
   */
  verifySegment(segmentId: number, diskId: string, from: number): Promise<VerifySegmentResponse> {
    return this.#cluster.verifySegment(segmentId, diskId, from);
  }

  /** Lists the unfinished transactions; with `all`, also the idle transactional ids. */
  async listTransactions({ all = false } = {}): Promise<readonly TransactionDescription[]> {
    return (await this.#requests.call(APIS.ListTransactions, { includesIdle: all })).transactions;
  }

  /** @throws {WalrusError} TRANSACTIONAL_ID_NOT_FOUND */
  async describeTransaction(transactionalId: string): Promise<TransactionDescription> {
    checkArgument('The argument of describeTransaction()', transactionalId, NON_EMPTY_STRING);
    return await this.#requests.call(APIS.DescribeTransaction, { transactionalId });
  }

  /**
   * Aborts the open transaction of an id, as its timeout would.
   * @returns whether there was one.
   * @throws {WalrusError} TRANSACTIONAL_ID_NOT_FOUND
   */
  async abortTransaction(transactionalId: string): Promise<boolean> {
    checkArgument('The argument of abortTransaction()', transactionalId, NON_EMPTY_STRING);
    return (await this.#requests.call(APIS.AbortTransaction, { transactionalId })).wasOpen;
  }
}
