/** Listing, describing, resetting and deleting share groups, and the configs of all groups. */
import { isCompacted } from '../../base/configs/cleanupPolicy.ts';
import { WalrusError } from '../../base/errors.ts';
import {
  GROUP_CONFIGS,
  GROUP_CONFIG_NAMES,
  type GroupConfigName,
  parseGroupConfig,
} from '../../base/configs/groupConfigs.ts';
import {
  type ConfigConflict,
  type FailJobRequest,
  type FailedJob,
  type FailedRecords,
  type FailedResolution,
  type GroupConfigChange,
  type JobState,
  type ListedJobs,
  type QueueDescription,
  type QueuePartition,
  REASON_LENGTH_MAX,
  type ResetQueueRequest,
  type ResolveFailedRequest,
} from '../../protocol/client/queues.ts';
import {
  deadLetterUserChanges,
  deadLetterUserOf,
  groupConfigOf,
} from '../coordinators/groups/groupConfigs.ts';
import { backlogOf, sharesWithAdded } from '../coordinators/shares/backlog.ts';
import { type Listed, listedOf } from '../coordinators/shares/failedRecords.ts';
import { checkModeConfigs } from '../coordinators/shares/modeRules.ts';
import { noShareGroup } from '../coordinators/shares/shareAdmin.ts';
import { mergeWorkerConfigs } from '../coordinators/shares/workerConfigs.ts';
import { onCluster, onGroup, onTopic, onTopics } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import { hasGroup } from '../state/groupQueries.ts';
import { rangeWith } from '../state/pendingRanges.ts';
import { topicConfigsOf } from '../state/queries.ts';
import { MODE_CONFIG, queueModeOf } from '../state/queueModes.ts';
import { type ShareProgress, countRedrivable } from '../state/shares.ts';
import { retryConflicts } from './admin/retryConflicts.ts';
import { type Chosen, U32_MAX, chooseFailed, listFailed } from './jobs/failedList.ts';
import { listJobs } from './jobs/jobList.ts';
import { checkMaySchedule, checkMayStart, grantHolds } from './queueHolds.ts';
import { Service } from './service.ts';

const DEAD_LETTER_TOPIC = 'errors.deadletterqueue.topic.name';
/** Partitions whose failed records are redriven at once. */
const RESOLVED_COUNT_MAX = 64;

type ListedPartition = Listed & { readonly topic: string; readonly partition: number };

export class QueueAdminService extends Service {
  /** Lists the share groups that the principal may see. */
  async list(principal: Principal): Promise<{ readonly groups: string[] }> {
    this.guard.authorize(principal, 'ListQueues', []);
    await this.backend.router.barrier();
    const { shares, groupConfigs } = this.backend.router.metadata;
    // Configs outlast a queue's topics, and must be found to be deleted.
    const configured = [...groupConfigs]
      .filter(([, { entries }]) => entries.some(isOfQueues))
      .map(([group]) => group);
    return { groups: this.#visible(principal, [...new Set([...shares.groups(), ...configured])]) };
  }

  /** Lists the groups with configs that the principal may see. */
  configured(principal: Principal): string[] {
    this.guard.authorize(principal, 'ListQueues', []);
    return this.#visible(principal, [...this.backend.router.metadata.groupConfigs.keys()]);
  }

  #visible(principal: Principal, groups: string[]): string[] {
    const seesAll = this.guard.permits(principal, onCluster('Describe'));
    return groups
      .filter((name) => seesAll || this.guard.permits(principal, onGroup('Describe', name)))
      .sort();
  }

  /** @throws {WalrusError} GROUP_NOT_FOUND */
  async describe(principal: Principal, group: string): Promise<QueueDescription> {
    const partitions = await this.partitions(principal, group);
    const { shares, groupConfigs } = this.backend.router.metadata;
    if (!shares.has(group) && !groupConfigs.has(group)) throw noShareGroup(group);
    const configs = this.guard.permits(principal, onGroup('DescribeConfigs', group))
      ? this.#configsOf(group)
      : [];
    return { configs: configs.filter(isOfQueues), partitions };
  }

  /** A group's backlog, in the topics that the principal may describe. */
  async partitions(principal: Principal, group: string): Promise<QueuePartition[]> {
    this.guard.authorize(principal, 'DescribeQueue', [onGroup('Describe', group)]);
    const { router } = this.backend;
    await router.barrier();
    const shares = sharesWithAdded(router.metadata, group).filter(({ topic }) =>
      this.guard.permits(principal, onTopic('Describe', topic)),
    );
    return await backlogOf(this.backend, shares);
  }

  /**
   * Lists the failed records that a queue keeps, the latest first, and those without reasons last.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  async failed(
    principal: Principal,
    request: { readonly group: string; readonly skip: number; readonly key?: string | undefined },
  ): Promise<FailedRecords & { readonly listed: ListedPartition[] }> {
    const { group } = request;
    this.guard.authorize(principal, 'ListFailed', [onGroup('Describe', group)]);
    const shares = await this.#withFailed(principal, group);
    const page = await listFailed(this.backend, shares, request);
    const listed = shares.map((each) => ({
      topic: each.topic,
      partition: each.partition,
      ...listedOf(each),
    }));
    return { ...page, listed };
  }

  /**
   * Redrives or discards the records that `failed` lists.
   * @param listed - From `failed`. Records that have failed since then stay.
   * @throws {WalrusError} GROUP_NOT_FOUND, CONFLICT, FEATURE_UNAVAILABLE
   */
  async resolveFailed(
    principal: Principal,
    request: ResolveFailedRequest,
    listed?: readonly ListedPartition[],
  ): Promise<FailedResolution> {
    const { group, action } = request;
    const audited = this.guard.authorizeChange(principal, 'ResolveFailed', onGroup('Read', group));
    const bounds = new Map(listed?.map((each) => [`${each.topic}/${each.partition}`, each]));
    const total = { redriven: 0, discarded: 0, left: 0 };
    const resolve = async (share: ShareProgress, chosen: Chosen | null): Promise<void> => {
      const name = `${share.topic}/${share.partition}`;
      const bound = bounds.get(name);
      const offsets = chosen?.get(name)?.map(({ offset }) => offset);
      if (listed !== undefined && bound === undefined) return;
      if (chosen !== null && offsets === undefined) return;
      const selection = { listed: bound, offsets };
      const result = await this.backend.queues.resolveFailed(share, action, selection);
      for (const count of ['redriven', 'discarded', 'left'] as const)
        total[count] = Math.min(total[count] + result[count], U32_MAX);
    };
    await audited(async () => {
      const shares = await this.#withFailed(principal, group);
      const chosen = await chooseFailed(this.backend, shares, request);
      while (shares.length > 0) {
        const some = shares.splice(0, RESOLVED_COUNT_MAX);
        await Promise.all(some.map((share) => resolve(share, chosen)));
      }
    });
    return total;
  }

  async #withFailed(principal: Principal, group: string): Promise<ShareProgress[]> {
    return (await this.#readable(principal, group)).filter((share) => countRedrivable(share) > 0);
  }

  /** Only of topics that the principal may read: a worker's reason may quote its record. */
  async #readable(principal: Principal, group: string): Promise<ShareProgress[]> {
    await this.backend.router.barrier();
    const { shares, groupConfigs } = this.backend.router.metadata;
    if (!shares.has(group) && !groupConfigs.has(group)) throw noShareGroup(group);
    return shares
      .ofGroup(group)
      .filter(({ topic }) => this.guard.permits(principal, onTopic('Read', topic)));
  }

  /**
   * Lists the first jobs in a state, in the topics that the principal may read.
   * @throws {WalrusError} GROUP_NOT_FOUND
   */
  async jobs(
    principal: Principal,
    request: {
      readonly group: string;
      readonly state: JobState;
      readonly key?: string | undefined;
    },
  ): Promise<ListedJobs> {
    const { group } = request;
    this.guard.authorize(principal, 'ListJobs', [onGroup('Describe', group)]);
    return await listJobs(this.backend, await this.#readable(principal, group), request);
  }

  /**
   * Fails a job that runs, retries or is due. It needs the rights of a worker, which could too.
   * @throws {WalrusError} GROUP_NOT_FOUND, OFFSET_OUT_OF_RANGE, FEATURE_UNAVAILABLE
   */
  async failJob(principal: Principal, request: FailJobRequest): Promise<FailedJob> {
    const { group, topic } = request;
    const needs = [onGroup('Read', group), onTopic('Read', topic)] as const;
    const audited = this.guard.authorizeChange(principal, 'FailJob', ...needs);
    return await audited(async () => {
      const { router, queues } = this.backend;
      await router.barrier();
      // Why its attempts have failed is what the operator needs before a redrive.
      const { pending = [] } = router.metadata.shares.get(request) ?? {};
      const error = rangeWith(pending, request.offset)?.error;
      const given = request.reason || 'Failed by an operator.';
      const whole = error === undefined ? given : `${given} Last error: ${error}`;
      return await queues.fail({
        ...request,
        reason: whole.slice(0, REASON_LENGTH_MAX).toWellFormed(),
      });
    });
  }

  /** All configs of a group, which need not exist. */
  configs(
    principal: Principal,
    group: string,
  ): { name: GroupConfigName; value: string; isDefault: boolean }[] {
    this.guard.authorize(principal, 'DescribeQueue', [onGroup('DescribeConfigs', group)]);
    return this.#configsOf(group);
  }

  #configsOf(group: string): ReturnType<QueueAdminService['configs']> {
    const { metadata } = this.backend.router;
    const own = new Set(metadata.groupConfigs.get(group)?.entries.map(({ name }) => name));
    return GROUP_CONFIG_NAMES.map((name) => ({
      name,
      value: groupConfigOf(metadata, group, name),
      isDefault: !own.has(name),
    }));
  }

  /**
   * Changes configs. The nodes write dead letters for whoever sets them up, so that needs Write on
   * their topic, and Read on the group's.
   */
  async configure(
    principal: Principal,
    request: {
      readonly group: string;
      readonly changes: readonly GroupConfigChange[];
      readonly isOfWorker?: boolean | undefined;
    },
    { isOnlyChecked = false } = {},
  ): Promise<{ readonly conflicts: readonly ConfigConflict[] }> {
    const { group } = request;
    const audited = this.guard.authorizeChange(
      principal,
      'AlterGroupConfigs',
      onGroup('AlterConfigs', group),
    );
    const { router, shareAdmin } = this.backend;
    const wanted = new Map(
      request.changes.map(({ name, value }) => [name, parseGroupConfig(name, value)]),
    );
    let conflicts: readonly ConfigConflict[] = [];
    const alter = async (): Promise<void> => {
      await router.barrier();
      const own = new Map(
        router.metadata.groupConfigs.get(group)?.entries.map(({ name, value }) => [name, value]),
      );
      const merge = request.isOfWorker === true ? mergeWorkerConfigs(own, wanted) : null;
      const values = merge?.values ?? wanted;
      conflicts = merge?.conflicts ?? [];
      checkModeConfigs(
        (name) => (values.has(name) ? values : own).get(name) ?? GROUP_CONFIGS[name].default,
      );
      this.#checkNewMode(principal, group, values.get(MODE_CONFIG));
      const changes = [...values].map(([name, value]) => ({ name, value }));
      changes.push(...this.#checkDeadLetters(principal, group, values), ...(merge?.notes ?? []));
      const isChanged = changes.some(({ name, value }) => (own.get(name) ?? null) !== value);
      if (isChanged && !isOnlyChecked) await shareAdmin.configure(group, changes);
    };
    await (isOnlyChecked ? alter() : audited(() => retryConflicts(alter)));
    if (wanted.has(MODE_CONFIG) && !isOnlyChecked) {
      for (const topic of this.#topicsOf(group))
        await grantHolds(this.backend, this.guard, principal, { group, topic });
    }
    return { conflicts };
  }

  #checkNewMode(principal: Principal, group: string, mode: string | null | undefined): void {
    const { metadata } = this.backend.router;
    if (mode !== 'scheduled' || queueModeOf(metadata, group) === mode) return;
    for (const topic of this.#topicsOf(group))
      checkMaySchedule(metadata, this.guard, principal, { group, topic });
  }

  #topicsOf(group: string): Set<string> {
    return new Set(this.backend.router.metadata.shares.ofGroup(group).map(({ topic }) => topic));
  }

  /** @returns the change of the user for whom the letters are written, if any. */
  #checkDeadLetters(
    principal: Principal,
    group: string,
    values: ReadonlyMap<string, string | null>,
  ): GroupConfigChange[] {
    const names = GROUP_CONFIG_NAMES.filter(
      (name) => name.startsWith('errors.') && values.has(name),
    );
    if (names.length === 0) return [];
    const { metadata } = this.backend.router;
    const topic = values.has(DEAD_LETTER_TOPIC)
      ? (values.get(DEAD_LETTER_TOPIC) ?? '')
      : groupConfigOf(metadata, group, DEAD_LETTER_TOPIC);
    if (topic === '') return deadLetterUserChanges(null);
    this.guard.authorize(principal, 'AlterGroupConfigs', [onTopic('Write', topic)]);
    const invalid = (why: string): WalrusError =>
      new WalrusError('INVALID_CONFIG', `Topic ${topic} cannot take dead letters: ${why}`);
    if (!metadata.topics.has(topic)) throw invalid('it does not exist, create it first');
    if (isCompacted(topicConfigsOf(metadata, topic))) throw invalid('it is compacted');
    if (metadata.shares.ofGroup(group).some((each) => each.topic === topic))
      throw invalid('the group consumes it');
    const isChanged = names.some(
      (name) => values.get(name) !== groupConfigOf(metadata, group, name),
    );
    return this.#takeOver(principal, { group, topic }, isChanged);
  }

  /** Each worker repeats the configs when it starts, and may know only one of the topics. */
  #takeOver(
    principal: Principal,
    { group, topic }: { readonly group: string; readonly topic: string },
    isChanged: boolean,
  ): GroupConfigChange[] {
    const consumed = this.backend.router.metadata.shares.ofGroup(group);
    const needs = [onTopic('Write', topic), ...onTopics('Read', consumed)];
    if (isChanged) this.guard.authorize(principal, 'AlterGroupConfigs', needs);
    else if (!needs.every((need) => this.guard.permits(principal, need))) return [];
    if (!this.guard.isEnforced) return deadLetterUserChanges(null);
    const { user, groups, account } = principal.caller;
    // Workers on many hosts must not each rewrite the configs.
    const stored = deadLetterUserOf(this.backend.router.metadata, group);
    const known = !isChanged && stored?.user === user ? stored.host : undefined;
    const isKept =
      known !== undefined && needs.every((need) => this.guard.permitsFrom(principal, known, need));
    const host = isKept ? known : principal.caller.host;
    // A token may list thousands, which the metadata must not keep for each queue.
    const named = this.backend.router.metadata.acls.principals();
    return deadLetterUserChanges({
      user,
      host,
      groups: groups.filter((each) => named.has(each)),
      hasPassword: account !== null,
    });
  }

  /**
   * Opens a group without members for setting start offsets. Each topic needs Read.
   * A new group gets Kafka's defaults.
   */
  async resetter(
    principal: Principal,
    group: string,
  ): Promise<(request: Omit<ResetQueueRequest, 'group'>) => Promise<void>> {
    const audited = this.guard.authorizeChange(principal, 'ResetQueue', onGroup('Read', group));
    const { shareAdmin } = this.backend;
    await shareAdmin.checkEmpty(group);
    return async (request) => {
      this.guard.authorize(principal, 'ResetQueue', [onTopic('Read', request.topic)]);
      await checkMayStart(this.backend, this.guard, principal, { ...request, group });
      await audited(() => shareAdmin.reset({ ...request, group }, 'kafka'));
      await grantHolds(this.backend, this.guard, principal, { ...request, group });
    };
  }

  /** Sets start offsets in one topic. */
  async reset(principal: Principal, request: ResetQueueRequest): Promise<void> {
    const audited = this.guard.authorizeChange(
      principal,
      'ResetQueue',
      onGroup('Read', request.group),
      onTopic('Read', request.topic),
    );
    await checkMayStart(this.backend, this.guard, principal, request);
    await audited(() => this.backend.shareAdmin.reset(request, 'walrus'));
    await grantHolds(this.backend, this.guard, principal, request);
  }

  /**
   * Opens a group without members for deleting its progress in topics, each of which needs Read.
   */
  async eraser(principal: Principal, group: string): Promise<(topic: string) => Promise<void>> {
    const audited = this.guard.authorizeChange(principal, 'DeleteQueue', onGroup('Delete', group));
    const { shareAdmin, router } = this.backend;
    await shareAdmin.checkEmpty(group);
    if (!hasGroup(router.metadata, group)) throw noShareGroup(group);
    return async (topic) => {
      this.guard.authorize(principal, 'DeleteQueue', [onTopic('Read', topic)]);
      await audited(() => shareAdmin.deleteProgress(group, topic));
    };
  }

  /** Deletes a share group and its configs. */
  async delete(principal: Principal, group: string): Promise<void> {
    const audited = this.guard.authorizeChange(principal, 'DeleteQueue', onGroup('Delete', group));
    await audited(() => this.backend.shareAdmin.delete(group));
  }
}

function isOfQueues({ name }: { readonly name: string }): boolean {
  return !name.startsWith('consumer.');
}
