/** Listing, describing and deleting groups. */
import { sleep } from '../../base/system/clock.ts';
import { WalrusError } from '../../base/errors.ts';
import { SHARED_GROUP } from '../../base/cluster/groupId.ts';
import { quoted } from '../../base/text/quoting.ts';
import type { NodeId } from '../../base/units.ts';
import type { DescribeGroupResponse } from '../../protocol/client/describeGroup.ts';
import type {
  FetchPositionsRequest,
  FetchPositionsResponse,
} from '../../protocol/client/fetchPositions.ts';
import type { ListGroupsResponse } from '../../protocol/client/listGroups.ts';

import { groupNotFound } from '../coordinators/groups/committedOffsets.ts';
import type {
  GenerationClaim,
  GroupDescription,
  GroupProblem,
} from '../coordinators/groups/group.ts';
import { type GroupType, groupTypeOf } from '../coordinators/groups/groupType.ts';
import { describeStored } from '../coordinators/groups/restoreGroup.ts';
import type { PartitionName } from '../log/router.ts';
import type { Audited } from '../security/guard.ts';
import { onCluster, onGroup, onTopic, onTopics } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import { hasGroup } from '../state/groupQueries.ts';
import type { OffsetsByTopic } from '../state/types.ts';
import { subscribedTopics } from './admin/subscriptions.ts';
import { committedEpochOf } from './committedEpochs.ts';
import { Service } from './service.ts';
import { offsetsAfterHoles } from '../state/gaps.ts';

/** How many groups are listed without yielding to other work. */
const SLICE_COUNT = 5000;
const DELETED = { offset: null, text: '', leaderEpoch: -1 };

export interface ListedGroup extends Pick<GroupDescription, 'state' | 'protocolType'> {
  readonly type: GroupType;
  readonly name: string;
}

/** The committed offsets of a group in one topic, by partition. */
export type TopicOffsets = NonNullable<ReturnType<OffsetsByTopic['get']>>;

/** What Describe on one group allows. */
export interface GroupView {
  /** @throws {WalrusError} FEATURE_UNAVAILABLE */
  coordinator(): { readonly nodeId: NodeId; readonly address: string } | null;
  /**
   * null if the group does not exist.
   * @throws {WalrusError} NOT_LEADER except on the coordinator.
   */
  members(): Promise<GroupDescription | null>;
  /** Why a member may not read the offsets; null if it may. */
  checkReader(claim: GenerationClaim): Promise<GroupProblem | null>;
  /**
   * The committed offsets by topic and partition. Every node has them.
   * @param topics - Each one needs Describe. null for all that the principal may describe.
   */
  offsets(topics: readonly string[] | null): Promise<{
    readonly committed: ReadonlyMap<string, TopicOffsets | WalrusError>;
    /** What open transactions would commit, as of the same moment. */
    readonly staged: readonly PartitionName[];
  }>;
}

export class GroupService extends Service {
  /** Lists the consumer groups with members or committed offsets that the principal may see. */
  async list(principal: Principal): Promise<ListGroupsResponse> {
    this.guard.authorize(principal, 'ListGroups', []);
    const { groups } = await this.backend.committed.list();
    const { metadata } = this.backend.router;
    const joined = [...metadata.groupMembers.keys()].filter(
      (name) => groupTypeOf(metadata, name) !== 'share',
    );
    return { groups: this.#visible(principal, [...new Set([...groups, ...joined])].sort()) };
  }

  /** Lists the groups that this node coordinates and that the principal may see. */
  async listCoordinated(principal: Principal): Promise<readonly ListedGroup[]> {
    this.guard.authorize(principal, 'ListGroups', []);
    const { context, coordinator, router } = this.backend;
    await router.barrier();
    const { groups, coordinators, groupMembers, shares } = router.metadata;
    const names = [
      ...new Set([
        ...groups.keys(),
        ...coordinators.keys(),
        ...groupMembers.keys(),
        ...shares.groups(),
      ]),
    ];
    const listed: ListedGroup[] = [];
    for (let at = 0; at < names.length; at += SLICE_COUNT) {
      if (at > 0) await sleep(context.clock, 0);
      const nodeOf = coordinator.placement();
      const own = names
        .slice(at, at + SLICE_COUNT)
        .filter((name) => name !== SHARED_GROUP && nodeOf(name) === context.self.nodeId);
      for (const name of this.#visible(principal, own)) {
        const { state, protocolType, assigned } = this.#describe(name);
        listed.push({ name, state, protocolType, type: assigned?.type ?? 'classic' });
      }
    }
    return listed;
  }

  #visible(principal: Principal, groups: readonly string[]): readonly string[] {
    if (this.guard.permits(principal, onCluster('Describe'))) return groups;
    return groups.filter((name) => this.guard.permits(principal, onGroup('Describe', name)));
  }

  /** Keeps the entries about topics that the principal may describe. */
  #describable<Entry extends { readonly topic: string }>(
    principal: Principal,
    entries: readonly Entry[],
  ): Entry[] {
    return entries.filter(({ topic }) => this.guard.permits(principal, onTopic('Describe', topic)));
  }

  /** Describes a group's members and lag, in the topics that the principal may describe. */
  async describe(principal: Principal, group: string): Promise<DescribeGroupResponse> {
    this.guard.authorize(principal, 'DescribeGroup', [onGroup('Describe', group)]);
    const { offsets, members } = await this.backend.lag.describe(group);
    return {
      offsets: this.#describable(principal, offsets),
      members: members?.map((each) => ({
        ...each,
        reads: this.#describable(principal, each.reads),
      })),
    };
  }

  async offsets(
    principal: Principal,
    request: FetchPositionsRequest,
  ): Promise<FetchPositionsResponse> {
    const topics = onTopics('Describe', request.partitions ?? []);
    this.guard.authorize(principal, 'FetchPositions', [
      onGroup('Describe', request.group),
      ...topics,
    ]);
    const response = await this.backend.committed.fetch(request);
    return { ...response, offsets: this.#describable(principal, response.offsets) };
  }

  /** Opens a group for describing. It need not exist. */
  view(principal: Principal, group: string): GroupView {
    this.guard.authorize(principal, 'FetchPositions', [onGroup('Describe', group)]);
    const { coordinator, describe, router } = this.backend;
    return {
      coordinator() {
        const node = router.metadata.nodes.get(coordinator.nodeOf(group));
        if (node === undefined) return null;
        return { nodeId: node.nodeId, address: describe.addressOf(node, principal.listener) };
      },
      members: async () => {
        const found = await this.#load(group);
        const assigned = found?.members.flatMap(({ details }) =>
          details ? [...details.current, ...details.target] : [],
        );
        this.guard.authorize(principal, 'DescribeGroup', onTopics('Describe', assigned ?? []));
        return found;
      },
      checkReader: (claim) => coordinator.checkReader(group, claim),
      offsets: (topics) => this.#offsetsIn(principal, group, topics),
    };
  }

  async #offsetsIn(
    principal: Principal,
    group: string,
    wanted: readonly string[] | null,
  ): ReturnType<GroupView['offsets']> {
    const { router } = this.backend;
    await router.barrier();
    const committed = offsetsAfterHoles(router.metadata, group);
    const mayDescribe = (topic: string): boolean =>
      this.guard.permits(principal, onTopic('Describe', topic));
    const topics = wanted ?? [...(committed?.keys() ?? [])].filter(mayDescribe);
    const byTopic = new Map<string, TopicOffsets | WalrusError>(
      topics.map((topic) => {
        const denial = this.guard.denial(principal, 'FetchPositions', [onTopic('Describe', topic)]);
        return [topic, denial ?? this.#withEpochs(topic, committed?.get(topic))];
      }),
    );
    return { committed: byTopic, staged: router.metadata.transactions.stagedFor(group) };
  }

  #withEpochs(topic: string, stored: TopicOffsets = new Map()): TopicOffsets {
    const { metadata } = this.backend.router;
    return new Map(
      [...stored].map(([partition, committed]) => [
        partition,
        { ...committed, leaderEpoch: committedEpochOf(metadata, { topic, partition }, committed) },
      ]),
    );
  }

  /** Deletes a consumer group from any node, once its coordinator confirms that it is empty. */
  async delete(principal: Principal, group: string): Promise<void> {
    const { committed, describedMembers } = this.backend;
    const audited = this.#deletion(principal, group);
    await audited(() => committed.delete(group, () => describedMembers.checkEmpty(group)));
  }

  /** Deletes a group, on its coordinator. @throws {WalrusError} CONFLICT if it has members. */
  async deleteEmpty(principal: Principal, group: string): Promise<void> {
    await this.#deletion(
      principal,
      group,
    )(async () => {
      if ((await this.#existing(group)).state !== 'Empty') throw notEmpty(group);
      await this.backend.committed.delete(group);
    });
  }

  /**
   * Deletes committed offsets in topics that no member subscribes to, on the coordinator. Each
   * topic needs Read.
   * @returns the outcome for each partition.
   */
  async deleteOffsets(
    principal: Principal,
    group: string,
    partitions: readonly PartitionName[],
  ): Promise<readonly ('deleted' | 'unknown' | 'subscribed' | WalrusError)[]> {
    const { coordinator, router } = this.backend;
    return await this.#deletion(
      principal,
      group,
    )(async () => {
      const found = await this.#existing(group);
      if (found.state !== 'Empty' && found.protocolType !== 'consumer') throw notEmpty(group);
      const isSubscribed = subscribedTopics(found);
      const outcomes = partitions.map((name) => {
        const denial = this.guard.denial(principal, 'DeleteGroup', [onTopic('Read', name.topic)]);
        if (denial !== null) return denial;
        if (!router.knowsPartition(name)) return 'unknown';
        return isSubscribed(name.topic) ? 'subscribed' : 'deleted';
      });
      const deleted = partitions
        .filter((_, index) => outcomes[index] === 'deleted')
        .map((name) => ({ ...name, ...DELETED }));
      if ((await coordinator.commit(group, null, deleted)) !== null) throw notCoordinator(group);
      return outcomes;
    });
  }

  #deletion(principal: Principal, group: string): Audited {
    return this.guard.authorizeChange(principal, 'DeleteGroup', onGroup('Delete', group));
  }

  async #existing(group: string): Promise<GroupDescription> {
    const found = await this.#load(group);
    if (found === null) throw groupNotFound(group);
    return found;
  }

  async #load(group: string): Promise<GroupDescription | null> {
    const { coordinator, router } = this.backend;
    if (!(await coordinator.load(group))) throw notCoordinator(group);
    if (!hasGroup(router.metadata, group)) return null;
    return this.#describe(group);
  }

  #describe(group: string): GroupDescription {
    const {
      coordinator,
      router: { metadata },
    } = this.backend;
    const loaded = coordinator.describe(group);
    // Workers without membership may have made an empty group a share group.
    const isOutdated = loaded?.state === 'Empty' && metadata.shares.has(group);
    return loaded === null || isOutdated ? describeStored(metadata, group) : loaded;
  }
}

function notCoordinator(group: string): WalrusError {
  return new WalrusError('NOT_LEADER', `This node does not coordinate group ${quoted(group)}`);
}

function notEmpty(group: string): WalrusError {
  const details = { problem: 'NOT_EMPTY' };
  return new WalrusError('CONFLICT', `Group ${quoted(group)} has members`, { details });
}
