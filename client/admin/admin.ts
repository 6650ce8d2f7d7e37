/**
 * Topics, groups and the cluster as a whole. Every request is retried, also on other nodes, until
 * its time is over.
 */
import type { AccessRule } from '../../base/access.ts';
import { BOOLEAN, STRING, checkArgument, wholeNumber } from '../../base/arguments.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { ErrorCode } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import {
  nodeId as toNodeId,
  offset as toOffset,
  segmentId as toSegmentId,
} from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { alterTopicWith } from '../../protocol/client/alterTopic.ts';
import type { AlterTopicRequest } from '../../protocol/client/alterTopic.ts';
import { inVersion } from '../../protocol/client/codec.ts';
import type { Api } from '../../protocol/client/codec.ts';
import { createTopicWith } from '../../protocol/client/createTopic.ts';
import type { CreateTopicResponse } from '../../protocol/client/createTopic.ts';
import type { DescribeClusterResponse } from '../../protocol/client/describeCluster.ts';
import type { GroupMember, PositionLag } from '../../protocol/client/describeGroup.ts';
import type { DescribeNodesResponse } from '../../protocol/client/describeNodes.ts';
import type { DescribeTopicResponse } from '../../protocol/client/describeTopic.ts';
import type { Position } from '../../protocol/client/fetchPositions.ts';
import type { MetadataResponse, TopicInfo } from '../../protocol/client/metadata.ts';
import type { MarkDiskLostResponse } from '../../protocol/client/markDiskLost.ts';
import type { SealUncleanResponse } from '../../protocol/client/sealUnclean.ts';
import type { VerifySegmentResponse } from '../../protocol/client/verifySegment.ts';
import { SHARED_GROUP, checkGroupName } from '../../protocol/topicName.ts';
import { GroupMover } from './offsetReset.ts';
import type { GroupMove } from './offsetReset.ts';
import { rulesToSend, userToSend } from './access.ts';
import type { AccessRuleChanges, NewUser } from './access.ts';
import type { ConnectionPool } from '../net/pool.ts';
import { startPosition } from '../consumer/startPosition.ts';
import type { StartAt } from '../consumer/startPosition.ts';
import { changesToSend, describedSettings, requestSettings } from './topicSettings.ts';
import type { DescribedSettings, TopicSettingUpdates } from './topicSettings.ts';
import { topicChangesToSend, topicToSend } from './topics.ts';
import type { NewTopic, TopicChanges } from './topics.ts';
import { limitedUsers, limitsToSend } from './quotas.ts';
import type { LimitedUser, UserLimitUpdates } from './quotas.ts';
import type { ClientWorld } from '../world.ts';

/** A topic with its segments and settings. */
export interface TopicDescription extends DescribeTopicResponse {
  /** Empty while the node that answers runs release 0.1.0. */
  readonly settings: DescribedSettings;
}

/**
 * Where a group continues to read in a partition, and how far it is behind. What is not known at
 * the moment is missing; a cluster of release 0.1.0 knows the position only.
 */
export type GroupLag = Position & Partial<Omit<PositionLag, keyof Position>>;

/** A group with its members, which share the partitions. */
export interface GroupStatus {
  readonly positions: readonly GroupLag[];
  /** Also those of Kafka clients. Missing while it is unknown. */
  readonly members?: readonly GroupMember[] | undefined;
}

export class Admin {
  readonly #world: ClientWorld;
  readonly #pool: ConnectionPool;
  readonly #timeoutMs: number;

  constructor(world: ClientWorld, pool: ConnectionPool, timeoutMs: number) {
    this.#world = world;
    this.#pool = pool;
    this.#timeoutMs = timeoutMs;
  }

  get #options(): { readonly timeoutMs: number } {
    return { timeoutMs: this.#timeoutMs };
  }

  /** For requests that nodes of release 0.1.0 do not know. */
  async #callNew<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
  ): Promise<Response> {
    return await this.#pool.call(api, request, this.#options).catch(explainVersion);
  }

  /**
   * @throws {WalrusError} TOPIC_EXISTS, INVALID_TOPIC_NAME, INVALID_REPLICATION, INVALID_CONFIG,
   *   LIMIT_REACHED; FEATURE_UNAVAILABLE for settings while a node runs an earlier version.
   */
  async createTopic(topic: NewTopic): Promise<CreateTopicResponse> {
    const request = topicToSend(topic);
    let isInDoubt = false;
    const created = this.#pool.call(createTopicWith(request.settings), request, {
      ...this.#options,
      // After a lost answer, an existing topic is that of the earlier attempt.
      retry: (error) => {
        isInDoubt ||= leavesDoubt(error);
        return isInDoubt ? { ...request, ifNotExists: true } : request;
      },
    });
    return await created.catch(explainVersion);
  }

  /**
   * Changes settings of a topic while it runs, or gives it more partitions: producers and consumers
   * notice them. From then on the records of many keys go to other partitions than before.
   * @throws {WalrusError} TOPIC_NOT_FOUND, INVALID_CONFIG, LIMIT_REACHED; FEATURE_UNAVAILABLE while
   *   a node runs an earlier version.
   */
  async alterTopic(name: string, changes: TopicChanges): Promise<void> {
    await this.#alter(topicChangesToSend(name, changes));
  }

  /**
   * Changes the settings of all topics that have none of their own.
   * @param settings - null takes one back to what is built in.
   * @throws {WalrusError} INVALID_CONFIG; FEATURE_UNAVAILABLE while a node runs an earlier version.
   */
  async alterDefaults(settings: TopicSettingUpdates): Promise<void> {
    await this.#alter({ changes: changesToSend('alterDefaults()', settings) });
  }

  async #alter(request: AlterTopicRequest): Promise<void> {
    if (request.partitions === undefined && Object.keys(request.changes).length === 0) {
      throw new WalrusError('INVALID_CONFIG', 'There is nothing to change: name a setting');
    }
    await this.#callNew(alterTopicWith(request.changes), request);
  }

  /**
   * The settings of topics that have none of their own.
   * @throws {WalrusError} FEATURE_UNAVAILABLE while the node that answers runs an earlier version.
   */
  async describeDefaults(): Promise<DescribedSettings> {
    return describedSettings(await this.#settings(undefined).catch(explainVersion));
  }

  #settings(topic: string | undefined, wantsSizes = false): ReturnType<typeof requestSettings> {
    return requestSettings((api) => this.#pool.call(api, { topic, wantsSizes }, this.#options));
  }

  /** @throws {WalrusError} TOPIC_NOT_FOUND */
  async deleteTopic(name: string): Promise<void> {
    checkArgument('The name of deleteTopic()', name, STRING);
    await this.#deleteOnce('TOPIC_NOT_FOUND', (retry) =>
      this.#pool.call(APIS.DeleteTopic, { name }, { ...this.#options, retry: retry({ name }) }),
    );
  }

  /** After a lost answer, a missing topic was deleted by the earlier attempt. */
  async #deleteOnce(
    missing: ErrorCode,
    call: (retry: <T>(request: T) => (error: WalrusError) => T) => Promise<unknown>,
  ): Promise<void> {
    const doubts: WalrusError[] = [];
    try {
      await call((request) => (error) => {
        if (leavesDoubt(error)) doubts.push(error);
        return request;
      });
    } catch (error) {
      if (doubts.length === 0 || !isWalrusError(error, missing)) throw error;
    }
  }

  /** All topics, by name. */
  async listTopics(): Promise<readonly TopicInfo[]> {
    const { topics } = await this.metadata();
    return [...topics].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** The nodes, the topics and their leaders. */
  async metadata(): Promise<MetadataResponse> {
    return await this.#pool.call(APIS.Metadata, {}, this.#options);
  }

  /**
   * A topic with all its segments, and its settings.
   * @throws {WalrusError} TOPIC_NOT_FOUND
   */
  async describeTopic(topic: string): Promise<TopicDescription> {
    checkArgument('The topic of describeTopic()', topic, STRING);
    const description = await this.#pool.call(APIS.DescribeTopic, { topic }, this.#options);
    return { ...description, settings: await this.describeSettings(topic) };
  }

  /**
   * The settings that hold for a topic, without its segments; empty while the node that answers
   * runs release 0.1.0.
   * @throws {WalrusError} TOPIC_NOT_FOUND
   */
  async describeSettings(topic: string): Promise<DescribedSettings> {
    checkArgument('The topic of describeSettings()', topic, STRING);
    try {
      return describedSettings(await this.#settings(topic));
    } catch (error) {
      if (isWalrusError(error, 'UNSUPPORTED_VERSION')) return {};
      throw error;
    }
  }

  /**
   * The size of one copy of a topic's sealed segments. A segment counts shortly after its seal.
   * @throws {WalrusError} TOPIC_NOT_FOUND; FEATURE_UNAVAILABLE from a node of release 0.1.0.
   */
  async sealedBytes(topic: string): Promise<number> {
    checkArgument('The topic of sealedBytes()', topic, STRING);
    return (await this.#settings(topic).catch(explainVersion)).sealedBytes ?? 0;
  }

  /**
   * The size of one replica of a topic, and of each segment by id. It includes open segments,
   * unless their leader does not respond or the cluster is below feature level 3.
   * @throws {WalrusError} TOPIC_NOT_FOUND; FEATURE_UNAVAILABLE from a node of release 0.1.0.
   */
  async topicSize(topic: string): Promise<{
    readonly sizeBytes: number;
    readonly sealedBytes: number;
    readonly segments: ReadonlyMap<number, number>;
  }> {
    checkArgument('The topic of topicSize()', topic, STRING);
    const { sizes, sealedBytes = 0 } = await this.#settings(topic, true).catch(explainVersion);
    const total = sizes.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const segments = new Map(sizes.map(({ segmentId, sizeBytes }) => [segmentId, sizeBytes]));
    // Release 0.2.0 returns only the sealed bytes.
    return { sizeBytes: Math.max(total, sealedBytes), sealedBytes, segments };
  }

  /** Nodes, disks and the metadata group, as one node sees them. */
  async describeCluster(): Promise<DescribeClusterResponse> {
    return await this.#pool.call(APIS.DescribeCluster, {}, this.#options);
  }

  /**
   * The offset of a position in a partition.
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, INVALID_CONFIG
   */
  async offsetAt(topic: string, partition: number, at: StartAt): Promise<Offset> {
    checkPlace('offsetAt()', topic, partition);
    const position = startPosition('The position of offsetAt()', at);
    if (position.type === 'offset') return toOffset(position.offset);
    const request = { topic, partition, at: position };
    return (await this.#pool.call(APIS.ListOffsets, request, this.#options)).offset;
  }

  /** The names of all groups with saved positions. */
  async listGroups(): Promise<readonly string[]> {
    try {
      return (await this.#pool.call(APIS.ListGroups, {}, this.#options)).groups;
    } catch (error) {
      if (!isWalrusError(error, 'UNSUPPORTED_VERSION')) throw error;
    }
    return (await this.#pool.call(inVersion(APIS.ListGroups, 0), {}, this.#options)).groups;
  }

  /**
   * Where a group continues to read, and how far it is behind. The shared cursors of GET are the
   * group `$text`.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  async describeGroup(group: string): Promise<readonly GroupLag[]> {
    return (await this.groupStatus(group)).positions;
  }

  /**
   * The same, and who shares the partitions.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  async groupStatus(group: string): Promise<GroupStatus> {
    if (group !== SHARED_GROUP) checkGroupName(group);
    try {
      return await this.#pool.call(APIS.DescribeGroup, { group }, this.#options);
    } catch (error) {
      if (!isWalrusError(error, 'UNSUPPORTED_VERSION') || group === SHARED_GROUP) throw error;
    }
    const { positions } = await this.#pool.call(APIS.FetchPositions, { group }, this.#options);
    return { positions };
  }

  /**
   * Sets where a group continues to read: in one partition, in a topic, or in every topic in which
   * it has positions. A running consumer of the group ignores the change, and its next commit
   * reverts it: stop it first.
   * @returns the new positions.
   * @throws {WalrusError} GROUP_NOT_FOUND without a topic, TOPIC_NOT_FOUND, PARTITION_NOT_FOUND,
   *   OFFSET_OUT_OF_RANGE.
   */
  async moveGroup(group: string, move: GroupMove): Promise<readonly Position[]> {
    checkGroupName(group);
    return await new GroupMover(this.#pool, group, this.#timeoutMs).move(move);
  }

  /**
   * Deletes the positions of a group.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  async deleteGroup(group: string): Promise<void> {
    checkGroupName(group);
    await this.#deleteOnce('GROUP_NOT_FOUND', (retry) =>
      this.#pool.call(APIS.DeleteGroup, { group }, { ...this.#options, retry: retry({ group }) }),
    );
  }

  /**
   * Creates a user, or gives it another password. The password stays in this process.
   * @throws {WalrusError} INVALID_CONFIG, LIMIT_REACHED; FEATURE_UNAVAILABLE while a node runs an
   *   earlier version.
   */
  async putUser(user: NewUser): Promise<void> {
    await this.#callNew(APIS.PutUser, userToSend(this.#world, user));
  }

  /** The names of all users. */
  async listUsers(): Promise<readonly string[]> {
    return (await this.#callNew(APIS.ListUsers, {})).users;
  }

  /**
   * Deletes a user. The rules about the name stay.
   * @throws {WalrusError} USER_NOT_FOUND
   */
  async deleteUser(name: string): Promise<void> {
    checkArgument('The name of deleteUser()', name, STRING);
    await this.#deleteOnce('USER_NOT_FOUND', (retry) =>
      this.#pool.call(APIS.DeleteUser, { name }, { ...this.#options, retry: retry({ name }) }),
    );
  }

  /** What users may and may not do. What no rule allows is denied. */
  async listRules(): Promise<readonly AccessRule[]> {
    return (await this.#callNew(APIS.ListRules, {})).rules;
  }

  /**
   * Removes and adds access rules in one step. Those that are gone or there already are no mistake.
   * @throws {WalrusError} INVALID_CONFIG, LIMIT_REACHED; FEATURE_UNAVAILABLE while a node runs an
   *   earlier version.
   */
  async alterRules(changes: AccessRuleChanges): Promise<void> {
    await this.#callNew(APIS.AlterRules, rulesToSend(changes));
  }

  /**
   * Limits how much of each node a user may take. A fast user is slowed down, and gets no errors.
   * @param user - The name, or `*` for each user without a limit.
   * @param limits - null goes back to the limit of `*`; what is absent stays.
   * @throws {WalrusError} INVALID_CONFIG, LIMIT_REACHED; FEATURE_UNAVAILABLE while a node runs an
   *   earlier version.
   */
  async limitUser(user: string, limits: UserLimitUpdates): Promise<void> {
    checkArgument('The name of limitUser()', user, STRING);
    const request = { principal: user, changes: limitsToSend(limits) };
    await this.#callNew(APIS.AlterUserLimits, request);
  }

  /** The limits that are set, by user. Those of `*` hold for each user without a limit. */
  async listUserLimits(): Promise<readonly LimitedUser[]> {
    return limitedUsers(await this.#callNew(APIS.ListUserLimits, {}));
  }

  /**
   * Deletes the records of a partition before an offset. Does nothing if they are already deleted.
   * @returns the new first offset.
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, OFFSET_OUT_OF_RANGE beyond the end.
   */
  async deleteRecords(topic: string, partition: number, beforeOffset: number): Promise<Offset> {
    checkPlace('deleteRecords()', topic, partition);
    checkArgument('The offset of deleteRecords()', beforeOffset, wholeNumber(0));
    const request = { topic, partition, beforeOffset: toOffset(beforeOffset) };
    return (await this.#pool.call(APIS.DeleteRecords, request, this.#options)).logStartOffset;
  }

  /**
   * Marks a disk as lost for ever. Without `confirm`, only reports the consequences.
   * @throws {WalrusError} DISK_REFUSED for an unknown disk, CONFLICT while a node uses it.
   */
  async markDiskLost(diskId: string, confirm = false): Promise<MarkDiskLostResponse> {
    checkArgument('The diskId of markDiskLost()', diskId, STRING);
    checkArgument('The confirm of markDiskLost()', confirm, BOOLEAN);
    return await this.#pool.call(APIS.MarkDiskLost, { diskId, confirm }, this.#options);
  }

  /**
   * Makes another node the metadata leader: the given one, or any other.
   * @returns the new leader.
   * @throws {WalrusError} INVALID_MEMBERSHIP if the node does not vote, CONFLICT if it is down.
   */
  async transferLeadership(to?: number): Promise<number> {
    if (to !== undefined) checkArgument('The node of transferLeadership()', to, wholeNumber(1));
    const request = { nodeId: to === undefined ? undefined : toNodeId(to) };
    // Without a name, a repeated request would move the leadership once more.
    const retry = (): typeof request | null => (to === undefined ? null : request);
    const options = { ...this.#options, retry };
    return (await this.#pool.call(APIS.TransferLeadership, request, options)).nodeId;
  }

  /**
   * The nodes and what each has: disk space, copies, and how far it is if it leaves the cluster.
   * @throws {WalrusError} METADATA_UNAVAILABLE
   */
  async describeNodes(): Promise<DescribeNodesResponse> {
    return await this.#pool.call(APIS.DescribeNodes, {}, this.#options);
  }

  /**
   * Moves everything that a node has to the others, and then removes it from the cluster.
   * `describeNodes()` shows the progress, and no longer has the node at the end. A repeat changes
   * nothing.
   * @throws {WalrusError} NODE_NOT_FOUND; NOT_ENOUGH_REPLICAS if too few nodes would remain;
   *   DISK_FULL if they lack room; FEATURE_UNAVAILABLE during an upgrade.
   */
  async decommissionNode(node: number): Promise<void> {
    await this.#setLeaving('decommissionNode()', node, true);
  }

  /**
   * Cancels a decommission. The node stays, with what it still has.
   * @throws {WalrusError} NODE_NOT_FOUND if it has already left.
   */
  async cancelDecommission(node: number): Promise<void> {
    await this.#setLeaving('cancelDecommission()', node, false);
  }

  async #setLeaving(call: string, node: number, isLeaving: boolean): Promise<void> {
    checkArgument(`The node of ${call}`, node, wholeNumber(1, 2 ** 32 - 1));
    const request = { nodeId: toNodeId(node), isLeaving };
    // Too few nodes or too little room is an answer, not a reason to wait.
    const retry = (error: WalrusError): typeof request | null =>
      leavesDoubt(error) ? request : null;
    await this.#pool.call(APIS.DecommissionNode, request, { ...this.#options, retry });
  }

  /**
   * Seals a segment where its reachable copies end. Later records are lost.
   * @param confirmedEnd - The `endOffset` from an earlier call without it. Without it, nothing is
   *   done.
   * @throws {WalrusError} SEGMENT_NOT_FOUND; REPLICA_UNKNOWN if no copy can be reached; CONFLICT if
   *   the segment does not wait for its recovery, or would now end elsewhere: look again.
   */
  async sealUnclean(segmentId: number, confirmedEnd?: number): Promise<SealUncleanResponse> {
    checkArgument('The segment of sealUnclean()', segmentId, wholeNumber(1));
    if (confirmedEnd !== undefined) {
      checkArgument('The confirmedEnd of sealUnclean()', confirmedEnd, wholeNumber(0));
    }
    const request = {
      segmentId: toSegmentId(segmentId),
      confirmedEnd: confirmedEnd === undefined ? undefined : toOffset(confirmedEnd),
    };
    return await this.#pool.call(APIS.SealUnclean, request, {
      ...this.#options,
      retry: () => null,
    });
  }

  /**
   * Lets a disk read the next piece of its copy of a sealed segment again and verify it. Damage
   * that it finds is repaired.
   * @param from - The segment's `baseOffset`, or the `nextOffset` of the piece before. The copy is
   *   verified once that is the segment's `endOffset`.
   */
  async verifySegment(
    segmentId: number,
    diskId: string,
    from: number,
  ): Promise<VerifySegmentResponse> {
    checkArgument('The segment of verifySegment()', segmentId, wholeNumber(1));
    checkArgument('The diskId of verifySegment()', diskId, STRING);
    checkArgument('The offset of verifySegment()', from, wholeNumber(0));
    const request = { segmentId: toSegmentId(segmentId), diskId, from: toOffset(from) };
    return await this.#pool.call(APIS.VerifySegment, request, this.#options);
  }
}

/** A partition has 32 bits in requests. */
const PARTITION = wholeNumber(0, 2 ** 32 - 1);

function checkPlace(call: string, topic: string, partition: number): void {
  checkArgument(`The topic of ${call}`, topic, STRING);
  checkArgument(`The partition of ${call}`, partition, PARTITION);
}

function leavesDoubt(error: WalrusError): boolean {
  return ['TIMED_OUT', 'CONNECTION_FAILED', 'SHUTTING_DOWN', 'METADATA_UNAVAILABLE'].includes(
    error.code,
  );
}

/** @throws {WalrusError} always. */
export function explainVersion(error: unknown): never {
  if (!isWalrusError(error, 'UNSUPPORTED_VERSION')) throw error;
  const message = 'This is not available yet: upgrade all nodes first';
  throw new WalrusError('FEATURE_UNAVAILABLE', message, { cause: error });
}
