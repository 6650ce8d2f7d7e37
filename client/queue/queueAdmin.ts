/** Admin calls for queues. `Admin` documents them. */
import {
  NON_EMPTY_STRING,
  OBJECT,
  type OptionsOf,
  STRING,
  checkArgument,
  checkOptions,
  oneOf,
  wholeNumber,
} from '../../base/arguments.ts';
import { sleep } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import { type GroupConfigName, parseGroupConfig } from '../../base/configs/groupConfigs.ts';
import { quoted } from '../../base/text/quoting.ts';
import { APIS } from '../../protocol/client/apis.ts';
import {
  type ConfigConflict,
  type FailedAction,
  type FailedRecords,
  type FailedResolution,
  JOB_STATES,
  type JobState,
  type FailedJob,
  type ListedJobs,
  type QueueDescription,
} from '../../protocol/client/queues.ts';
import type { Api } from '../../protocol/client/codec.ts';
import { checkGroupName } from '../../protocol/topicName.ts';
import { type AdminRequests, explainVersion } from '../admin/adminRequests.ts';
import { type CommittedOffset, type OffsetReset, OffsetResetter } from '../admin/offsetReset.ts';
import { TopicAdmin } from '../admin/topicAdmin.ts';
import { MODE, type QueueConfigs, type QueueOptions } from './queueOptions.ts';
import { type RecordPlace, checkPlace, requeue } from './requeue.ts';
import { SELECTION_KINDS, checkFilter, checkSelection } from './selection.ts';
import type { JobFilter, JobSelection } from './selection.ts';

/** What `alterQueue` changes. */
export type QueueChanges = Pick<QueueOptions, 'mode' | 'deadLetterTopic' | 'configs'>;

const CHANGES: OptionsOf<QueueChanges> = {
  call: 'alterQueue()',
  main: 'configs',
  kinds: { mode: MODE, deadLetterTopic: NON_EMPTY_STRING, configs: OBJECT },
};
const LEVEL_RETRY_MS = 200;

export class QueueAdmin {
  readonly #requests: AdminRequests;

  constructor(requests: AdminRequests) {
    this.#requests = requests;
  }

  async list(): Promise<readonly string[]> {
    return (await this.#requests.callNew(APIS.ListQueues, {})).groups;
  }

  async describe(group: string): Promise<QueueDescription> {
    checkGroupName(group);
    return await this.#requests.callNew(APIS.DescribeQueue, { group });
  }

  async alter(group: string, given: QueueChanges): Promise<void> {
    checkGroupName(group);
    await this.#configure(group, checkOptions(CHANGES, given));
  }

  /** A misspelt name must not seem to have paused anything. */
  async setPaused(group: string, isPaused: boolean): Promise<void> {
    await this.describe(group);
    await this.#configure(group, { configs: { 'share.delivery.paused': isPaused || null } });
  }

  async #configure(
    group: string,
    { mode, deadLetterTopic, configs }: QueueChanges,
    isOfWorker = false,
  ): Promise<void> {
    const letters =
      deadLetterTopic === undefined
        ? {}
        : {
            'errors.deadletterqueue.topic.name': deadLetterTopic,
            'errors.deadletterqueue.copy.record.enable': true,
          };
    const changes = Object.entries<QueueConfigs[GroupConfigName]>({
      'share.delivery.mode': mode,
      ...letters,
      ...configs,
    })
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => ({
        name,
        value: parseGroupConfig(name, value === null ? null : String(value)),
      }));
    if (deadLetterTopic !== undefined) await this.#ensureTopic(deadLetterTopic);
    if (changes.length === 0) return;
    const request = { group, changes, isOfWorker };
    const { conflicts = [] } = await this.#requests.callNew(APIS.AlterGroupConfigs, request);
    for (const conflict of conflicts) this.#requests.world.warn?.(conflictText(group, conflict));
  }

  /** Looks first, so that an existing topic needs no permission to create it. */
  async #ensureTopic(name: string): Promise<void> {
    const { topics } = await this.#requests.call(APIS.Metadata, { topics: [name] });
    if (topics.length === 0)
      await new TopicAdmin(this.#requests).createTopic({ name, ifNotExists: true });
  }

  /**
   * Configures and starts a worker's queue. A new cluster reaches its feature level in a moment.
   */
  async prepare({ group, topic, ...changes }: QueueOptions): Promise<void> {
    const {
      world: { clock },
      timeoutMs,
    } = this.#requests;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      try {
        await this.#configure(group, changes, true);
        await this.#requests.callNew(APIS.Receive, {
          group,
          topic,
          maxRecords: 0,
          maxWaitMs: 0,
          mayCreate: true,
        });
        return;
      } catch (error) {
        if (!isWalrusError(error, 'FEATURE_UNAVAILABLE') || clock.monotonicMs() >= deadlineMs)
          throw error;
      }
      await sleep(clock, LEVEL_RETRY_MS);
    }
  }

  async reset(
    group: string,
    reset: OffsetReset & { readonly topic: string },
  ): Promise<readonly CommittedOffset[]> {
    checkGroupName(group);
    checkArgument('Option "topic" of resetQueue()', reset.topic, NON_EMPTY_STRING);
    const found = await new OffsetResetter(this.#requests, group, this.#requests.timeoutMs).reset({
      ...reset,
      dryRun: true,
    });
    const starts = found.map(({ partition, offset = 0 }) => ({ partition, offset }));
    if (!reset.dryRun)
      await this.#requests.callNew(APIS.ResetQueue, { group, topic: reset.topic, starts });
    return found;
  }

  async requeue(group: string, records: readonly RecordPlace[]): Promise<void> {
    checkGroupName(group);
    await requeue(this.#requests, group, records);
  }

  async failed(group: string, skip: number, filter: JobFilter): Promise<FailedRecords> {
    checkGroupName(group);
    checkArgument('The second argument of listFailed()', skip, wholeNumber(0, 2 ** 31));
    const { key } = checkFilter('listFailed()', filter);
    return await this.#callWith(APIS.ListFailed, { group, skip, key }, key);
  }

  async resolveFailed(
    group: string,
    action: FailedAction,
    selection: JobSelection,
  ): Promise<FailedResolution> {
    checkGroupName(group);
    const options = { call: `${action}Failed()`, kinds: SELECTION_KINDS };
    const { key, jobs } = checkSelection<JobSelection>(options, selection);
    return await this.#callWith(APIS.ResolveFailed, { group, action, key, jobs }, key ?? jobs);
  }

  async jobs(group: string, state: JobState, filter: JobFilter): Promise<ListedJobs> {
    checkGroupName(group);
    checkArgument('The second argument of listJobs()', state, oneOf(...JOB_STATES));
    const { key } = checkFilter('listJobs()', filter);
    const newer = state === 'waiting' ? state : key;
    return await this.#callWith(APIS.ListJobs, { group, state, key }, newer);
  }

  /** @param newer - What the previous release's version would drop, and so act on all jobs. */
  #callWith<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
    newer: unknown,
  ): Promise<Response> {
    return this.#requests.callNew({ ...api, downgrades: newer === undefined }, request);
  }

  async failJob(group: string, job: RecordPlace, reason: string): Promise<FailedJob> {
    checkGroupName(group);
    checkArgument('The second argument of failJob()', job, OBJECT);
    checkPlace('failJob()', job);
    checkArgument('The third argument of failJob()', reason, STRING);
    const { topic, partition, offset } = job;
    return await this.#requests.callNew(APIS.FailJob, { group, topic, partition, offset, reason });
  }

  async delete(group: string): Promise<void> {
    checkGroupName(group);
    await this.#requests
      .delete(APIS.DeleteQueue, { group }, 'GROUP_NOT_FOUND')
      .catch(explainVersion);
  }
}

function conflictText(group: string, { name, value, isKept }: ConfigConflict): string {
  const theirs = `${name}=${value ?? 'default'}`;
  return isKept
    ? `queue ${quoted(group)} keeps ${theirs}, which was set after its workers had set their value`
    : `this worker has replaced ${theirs} of queue ${quoted(group)}, which no worker had set`;
}
