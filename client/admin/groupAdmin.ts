/** Admin calls for consumer groups and their committed offsets. `Admin` documents them. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { sleep } from '../../base/system/clock.ts';
import { quoted } from '../../base/text/quoting.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { GroupMember, OffsetLag } from '../../protocol/client/describeGroup.ts';
import type { TopicConsumer } from '../../protocol/client/listConsumers.ts';
import { SHARED_GROUP, checkGroupName, checkTopicName } from '../../protocol/topicName.ts';
import { backOffMs } from '../world.ts';
import { OffsetResetter } from './offsetReset.ts';
import type { CommittedOffset, OffsetReset } from './offsetReset.ts';
import type { AdminRequests } from './adminRequests.ts';

/** A group's committed offset and lag in one partition. Unknown values are omitted. */
export type GroupLag = OffsetLag;

/** A group's committed offsets and members. */
export interface ConsumerGroupDescription {
  readonly offsets: readonly GroupLag[];
  /** Includes Kafka clients. Omitted while the membership is unknown. */
  readonly members?: readonly GroupMember[] | undefined;
}

export class GroupAdmin {
  readonly #requests: AdminRequests;

  constructor(requests: AdminRequests) {
    this.#requests = requests;
  }

  async listGroups(): Promise<readonly string[]> {
    return (await this.#requests.call(APIS.ListGroups, {})).groups;
  }

  async listGroupOffsets(group: string): Promise<readonly GroupLag[]> {
    return (await this.describeConsumerGroup(group)).offsets;
  }

  async describeConsumerGroup(group: string): Promise<ConsumerGroupDescription> {
    if (group !== SHARED_GROUP) checkGroupName(group);
    const { offsets, ...rest } = await this.#requests.call(APIS.DescribeGroup, { group });
    return { offsets, ...rest };
  }

  async listTopicConsumers(topic: string): Promise<readonly TopicConsumer[]> {
    checkTopicName(topic);
    const all: TopicConsumer[] = [];
    for (;;) {
      const { total, consumers } = await this.#requests.call(APIS.ListConsumers, {
        topic,
        skip: all.length,
      });
      all.push(...consumers);
      if (all.length >= total || consumers.length === 0) return all;
    }
  }

  async resetGroupOffsets(group: string, reset: OffsetReset): Promise<readonly CommittedOffset[]> {
    checkGroupName(group);
    const resetter = new OffsetResetter(this.#requests, group, this.#requests.timeoutMs);
    return await resetter.reset(reset, () => this.#checkEmpty(group));
  }

  /** To a node, a reset is a commit: it rejects one only in topics that members are reading. */
  async #checkEmpty(group: string): Promise<void> {
    const { world, timeoutMs } = this.#requests;
    const untilMs = world.clock.monotonicMs() + timeoutMs;
    for (let attempts = 1; ; attempts += 1) {
      const members = await this.#findMembers(group);
      if (members?.length === 0) return;
      if (members !== undefined) {
        const message = `Group ${quoted(group)} has members: stop its consumers first`;
        throw new WalrusError('INVALID_CONFIG', message, { details: { problem: 'NOT_EMPTY' } });
      }
      if (world.clock.monotonicMs() >= untilMs) {
        const message = `Cannot tell whether group ${quoted(group)} has members: its coordinator is unavailable`;
        throw new WalrusError('NOT_LEADER', message);
      }
      await sleep(world.clock, backOffMs(world, attempts));
    }
  }

  /** @returns undefined while the coordinator does not respond. */
  async #findMembers(group: string): Promise<readonly GroupMember[] | undefined> {
    try {
      return (await this.#requests.call(APIS.DescribeGroup, { group })).members;
    } catch (error) {
      if (!isWalrusError(error, 'GROUP_NOT_FOUND')) throw error;
      return [];
    }
  }

  async deleteGroup(group: string): Promise<void> {
    checkGroupName(group);
    await this.#requests.delete(APIS.DeleteEmptyGroup, { group }, 'GROUP_NOT_FOUND');
  }
}
