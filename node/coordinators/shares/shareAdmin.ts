/** Starts, resets, configures and deletes share groups, on any node. */
import { WalrusError } from '../../../base/errors.ts';
import {
  GROUP_CONFIG_NAMES,
  type GroupConfigName,
  startAgeMs,
} from '../../../base/configs/groupConfigs.ts';
import { quoted } from '../../../base/text/quoting.ts';
import type { ListOffsetsRequest } from '../../../protocol/client/listOffsets.ts';
import type { GroupConfigChange, ResetQueueRequest } from '../../../protocol/client/queues.ts';
import type { FetchServices } from '../../log/read/fetchState.ts';
import type { OffsetLookup } from '../../log/read/offsetLookup.ts';
import type { Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { Command } from '../../state/commands.ts';
import { hasGroup } from '../../state/groupQueries.ts';
import type { TopicRecord } from '../../state/types.ts';
import type { GroupExpiry } from '../groups/groupExpiry.ts';
import { deadLetterUserChanges } from '../groups/groupConfigs.ts';
import { mayBecome } from '../groups/groupType.ts';
import { FORGET_WORKER_CONFIGS } from './workerConfigs.ts';

/** For a group that Walrus's own protocols create. Kafka's defaults would lose or invent jobs. */
const QUEUE_DEFAULTS = [
  { name: 'share.auto.offset.reset', value: 'earliest' },
  { name: 'share.isolation.level', value: 'read_committed' },
  { name: 'share.retry.backoff.ms', value: '1000' },
  { name: 'errors.deadletterqueue.copy.record.enable', value: 'true' },
] satisfies { name: GroupConfigName; value: string }[];

/** Rounds of eviction for one command: a topic may have more partitions than one round frees. */
const EVICTION_COUNT_MAX = 100;

/** Whose defaults a new group gets. With `none`, the group must already consume the topic. */
export type ShareDefaults = 'kafka' | 'walrus' | 'none';

export class ShareAdmin {
  readonly #context: ServerContext<'metadata'>;
  readonly #router: Router;
  readonly #offsets: OffsetLookup;
  readonly #expiry: GroupExpiry;
  readonly #starting = new Map<string, Promise<void>>();

  constructor({ context, router }: FetchServices, offsets: OffsetLookup, expiry: GroupExpiry) {
    this.#context = context;
    this.#router = router;
    this.#offsets = offsets;
    this.#expiry = expiry;
  }

  /**
   * Gives a group a start offset in each partition of a topic that has none.
   * @throws {WalrusError} TOPIC_NOT_FOUND, GROUP_NOT_FOUND, FEATURE_UNAVAILABLE, LIMIT_REACHED
   */
  async start(group: string, topic: string, defaults: ShareDefaults): Promise<void> {
    const known = this.#router.knownTopic(topic);
    if (known !== undefined && this.#missing(group, known).length === 0) return;
    const key = `${defaults}/${topic}/${group}`;
    await this.#starting.getOrInsertComputed(key, () =>
      this.#start(group, topic, defaults).finally(() => this.#starting.delete(key)),
    );
  }

  #missing(group: string, { name: topic, partitions }: TopicRecord): number[] {
    const { shares } = this.#router.metadata;
    return [...partitions.keys()].filter(
      (partition) => shares.get({ group, topic, partition }) === undefined,
    );
  }

  async #start(group: string, name: string, whose: ShareDefaults): Promise<void> {
    await this.#checkType(group);
    const topic = await this.#router.findTopic(name);
    const missing = this.#missing(group, topic);
    if (missing.length === 0) return;
    const isNew = missing.length === topic.partitions.length;
    if (isNew && whose === 'none') throw noShareGroup(group, `it does not consume topic ${name}`);
    // A partition that is added later has only records that are newer than the group.
    const policy = isNew ? this.#policyOf(group, whose) : 'earliest';
    const starts = await this.#startsOf(name, missing, policy);
    await this.#propose({
      type: 'StartShares',
      group,
      topic,
      starts,
      resetsSince: null,
      defaults: whose === 'walrus' ? QUEUE_DEFAULTS : [],
    });
  }

  #policyOf(group: string, whose: ShareDefaults): string {
    const entries = this.#router.metadata.groupConfigs.get(group)?.entries;
    return (
      entries?.find(({ name }) => name === 'share.auto.offset.reset')?.value ??
      (whose === 'kafka' ? 'latest' : 'earliest')
    );
  }

  #startsOf(
    topic: string,
    partitions: readonly number[],
    policy: string,
  ): Promise<ResetQueueRequest['starts']> {
    const timestampMs = Math.max(0, Math.floor(this.#context.clock.wallMs() - startAgeMs(policy)));
    const at: ListOffsetsRequest['at'] =
      policy === 'earliest' || policy === 'latest'
        ? { type: policy }
        : { type: 'time', timestampMs };
    return Promise.all(
      partitions.map(async (partition) => ({
        partition,
        offset: (await this.#offsets.list({ topic, partition, at })).offset,
      })),
    );
  }

  /** Sets start offsets, and forgets locks and delivery counts. It may create the group. */
  async reset(
    { group, topic: name, starts: given }: ResetQueueRequest,
    whose: ShareDefaults,
  ): Promise<void> {
    await this.checkEmpty(group);
    const resetsSince = this.#router.metadata.lastApplied;
    const topic = await this.#router.findTopic(name);
    const missing = this.#missing(group, topic);
    // Otherwise they would be taken for partitions that were added later.
    const others =
      missing.length === topic.partitions.length
        ? missing.filter((each) => !given.some(({ partition }) => partition === each))
        : [];
    const starts = [
      ...given,
      ...(await this.#startsOf(name, others, this.#policyOf(group, whose))),
    ];
    await this.#propose({
      type: 'StartShares',
      group,
      topic,
      starts,
      resetsSince,
      defaults: whose === 'walrus' ? QUEUE_DEFAULTS : [],
    });
  }

  /** Deletes a group's progress in a topic. */
  async deleteProgress(group: string, topic: string): Promise<void> {
    const { shares, lastApplied: unchangedSince } = this.#router.metadata;
    if (!shares.ofGroup(group).some((each) => each.topic === topic)) {
      throw new WalrusError(
        'TOPIC_NOT_FOUND',
        `Group ${quoted(group)} has no offsets in topic ${topic}`,
      );
    }
    await this.#propose({ type: 'DeleteShares', group, topic, unchangedSince });
  }

  /** Deletes a group with its configs. */
  async delete(group: string): Promise<void> {
    await this.checkEmpty(group);
    const { metadata } = this.#router;
    if (!hasGroup(metadata, group) && !metadata.groupConfigs.has(group)) throw noShareGroup(group);
    await this.#propose({ type: 'DeleteGroup', group, unchangedSince: metadata.lastApplied });
    await this.configure(group, [
      ...GROUP_CONFIG_NAMES.map((name) => ({ name, value: null })),
      ...deadLetterUserChanges(null),
      ...FORGET_WORKER_CONFIGS,
    ]);
  }

  /** @param changes - In their canonical form. */
  async configure(group: string, changes: readonly GroupConfigChange[]): Promise<void> {
    await this.#propose({
      type: 'AlterGroupConfigs',
      group,
      changes,
      unchangedSince: this.#router.metadata.lastApplied,
    });
  }

  /** @throws {WalrusError} unless the group is a share group without Kafka members, or is new. */
  async checkEmpty(group: string): Promise<void> {
    await this.#checkType(group);
    if (!this.#router.metadata.groupMembers.has(group)) return;
    throw new WalrusError('INVALID_CONFIG', `Group ${quoted(group)} has members: stop them first`, {
      details: { problem: 'NOT_EMPTY' },
    });
  }

  async #checkType(group: string): Promise<void> {
    await this.#router.barrier();
    if (!mayBecome(this.#router.metadata, group, 'share'))
      throw noShareGroup(group, 'a consumer group has this name');
  }

  async #propose(command: Extract<Command, { group: string }>): Promise<void> {
    for (let evictions = 0; ; evictions += 1) {
      const result = await this.#context.metadata.propose(command);
      if (result.ok) return;
      const mayEvict = result.code === 'LIMIT_REACHED' && evictions < EVICTION_COUNT_MAX;
      if (!mayEvict || !(await this.#expiry.evictQueuesFor(command.group)))
        throw new WalrusError(result.code, result.message);
    }
  }
}

/** The error for a group that is no share group. */
export function noShareGroup(group: string, why = 'it does not exist'): WalrusError {
  return new WalrusError('GROUP_NOT_FOUND', `Cannot use share group ${quoted(group)}: ${why}`, {
    details: { group },
  });
}
