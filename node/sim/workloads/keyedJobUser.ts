/**
 * Producers and workers of both protocols use an ordered or a scheduled queue. Its topic is
 * compacted in some runs. In the others, a scheduled one has a retention shorter than its jobs
 * wait. Workers die, freeze beyond their locks, reject jobs that an operator then redrives, and
 * replace the scheduled job that they are running.
 */
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { supports } from '../../../base/cluster/features.ts';
import { between, chance } from '../../../base/system/random.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { QueuePartition } from '../../../protocol/client/queues.ts';
import { RUN_AT_HEADER } from '../../../protocol/jobTime.ts';
import { partitionOf } from '../../../protocol/partitioner.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import type { BankWorld } from '../bank/kafkaCaller.ts';
import { JobLedger, type KeyTenure, type SentJob } from '../checkers/jobLedger.ts';
import { QueueLedger } from '../checkers/queueLedger.ts';
import { Violation } from '../history.ts';
import { newestMetadata } from '../store/administration.ts';
import { Actors } from './actors.ts';
import { JOB_PARTITIONS, type Job, JobQueue } from './jobQueue.ts';

const LOCK_MS = 1500;
const USUAL = { delayMsMax: 8000, rejectedRatio: 0.03 };
/** Each run must still have waiting and failed jobs at its promotion. */
const BEFORE_A_MOVE = { delayMsMax: 45_000, rejectedRatio: 0.15 };
const FREEZE_MS_MAX = 3 * LOCK_MS;
/** In each partition. Few keys make long lines, and many let scheduled jobs survive. */
const KEY_COUNTS = { ordered: 5, scheduled: 60 } as const;
const COMPACTED = {
  'cleanup.policy': 'compact',
  'delete.retention.ms': '500',
  'min.cleanable.dirty.ratio': '0.01',
};

type NewJob = Pick<SentJob, 'partition' | 'key' | 'isTombstone' | 'dueMs'>;

export class KeyedJobUser {
  readonly #mode: keyof typeof KEY_COUNTS;
  readonly #name: { readonly group: string; readonly topic: string };
  readonly #isCompacted: boolean;
  readonly #hasRetention: boolean;
  readonly #jobs = new JobLedger();
  readonly #locks = new QueueLedger();
  #actors: Actors;
  #queue: JobQueue;
  #habits = USUAL;
  #redrivesAll = false;
  /** The appends of handlers; null once the producers have ended. */
  #replacing: Promise<unknown>[] | null = [];
  #untimedReplace = false;

  constructor(world: BankWorld, mode: keyof typeof KEY_COUNTS, keepsJobs: boolean) {
    this.#actors = new Actors(world);
    this.#mode = mode;
    this.#name = { group: mode, topic: mode };
    this.#isCompacted = chance(world.random, 0.4) && !keepsJobs;
    this.#hasRetention = mode === 'scheduled' && !keepsJobs;
    this.#queue = new JobQueue(this.#actors, this.#name);
  }

  async run(busyMs: number): Promise<void> {
    const untilMs = this.#actors.nowMs + busyMs;
    await this.#setUp();
    await this.#redriveDuring(this.#work(untilMs));
  }

  /** Stops its workers while jobs wait, retry and have failed. It can be repeated. */
  async runUnfinished(busyMs: number): Promise<void> {
    const actors = this.#actors;
    this.#habits = BEFORE_A_MOVE;
    await this.#setUp();
    const working = this.#work(actors.nowMs + busyMs, () => true);
    await Promise.all([working, this.#redriveDuring(actors.idle(busyMs / 3))]);
  }

  /** Continues in the cluster to which its queue has moved, until no job is left or failed. */
  async finishIn(world: BankWorld, busyMs: number): Promise<void> {
    this.#actors = new Actors(world);
    this.#queue = new JobQueue(this.#actors, this.#name);
    this.#habits = USUAL;
    this.#redrivesAll = true;
    await this.#queue.find();
    const untilMs = this.#actors.nowMs + busyMs;
    await this.#redriveDuring(
      this.#work(untilMs, ({ backlog, redrivable }) => backlog === 0 && redrivable === 0),
    );
  }

  #work(untilMs: number, isDone?: (partition: QueuePartition) => boolean): Promise<void> {
    const actors = this.#actors;
    const isOver = (): boolean => actors.nowMs >= untilMs;
    this.#replacing = [];
    const producing = Promise.all(
      JOB_PARTITIONS.map((partition) => actors.repeat(isOver, () => this.#produce(partition))),
    ).then(() => {
      const appends = this.#replacing ?? [];
      this.#replacing = null;
      return Promise.all(appends);
    });
    return this.#queue.work(producing, (job) => this.#handle(job), isDone);
  }

  async #redriveDuring(work: Promise<void>): Promise<void> {
    const actors = this.#actors;
    let isOver = false;
    const redriving = actors.repeat(
      () => isOver,
      async () => {
        await actors.idle(500, 2000);
        await actors.ask(APIS.ResolveFailed, { ...this.#name, action: 'redrive' });
      },
    );
    await work;
    isOver = true;
    await redriving;
  }

  async #setUp(): Promise<void> {
    const actors = this.#actors;
    const retained = this.#hasRetention ? { 'retention.ms': '200' } : {};
    const configs = {
      'share.delivery.mode': this.#mode,
      'share.record.lock.duration.ms': LOCK_MS,
      'share.delivery.count.limit': 1000,
      'share.retry.backoff.ms': 50,
      'share.retry.backoff.max.ms': 200,
    };
    await this.#queue.setUp(configs, this.#isCompacted ? COMPACTED : retained);
    // Only a queue that exists holds retention back.
    const request = { ...this.#name, maxRecords: 0, maxWaitMs: 0, mayCreate: true };
    await actors.persist(() => actors.ask(APIS.Receive, request));
    this.#untimedReplace = !supports(newestMetadata(actors.world.cluster), 'timedReplacement');
  }

  async #produce(partition: number): Promise<void> {
    const length = between(this.#actors.random, 1, 3);
    await this.#append(
      partition,
      Array.from({ length }, () => this.#drawJob(partition)),
    );
  }

  async #append(partition: number, jobs: readonly NewJob[]): Promise<SentJob[]> {
    const builder = new RecordBatchBuilder({ maxBytes: 10_000 });
    const numbers = jobs.map((job) => this.#addJob(builder, job));
    const records = await this.#queue.append(partition, builder.finish());
    return records.map((record, at) => {
      const job = this.#jobs.at(numbers[at] ?? -1);
      job.offset = offsetOf(record);
      job.acknowledgedMs = this.#actors.nowMs;
      return job;
    });
  }

  #drawJob(partition: number): NewJob {
    const { random, nowMs } = this.#actors;
    const isScheduled = this.#mode === 'scheduled';
    let key = `${partition}-${between(random, 1, KEY_COUNTS[this.#mode])}`;
    while (partitionOf(encodeUtf8(key), JOB_PARTITIONS.length) !== partition) key += '.';
    const isTombstone = isScheduled && chance(random, 0.2);
    const hasTime = isScheduled && !isTombstone && chance(random, 0.85);
    // Some are overdue, and some share their time.
    const dueMs = hasTime
      ? 100 * Math.ceil((nowMs + between(random, -1000, this.#habits.delayMsMax)) / 100)
      : null;
    return { partition, key, isTombstone, dueMs };
  }

  /** @returns its number. */
  #addJob(builder: RecordBatchBuilder, job: NewJob): number {
    const { partition, key, isTombstone, dueMs } = job;
    const { nowMs, world } = this.#actors;
    const number = this.#jobs.add(job);
    const epochMs = world.cluster.machines[0]?.wall.offsetMs ?? 0;
    builder.append({
      timestampMs: Math.floor(epochMs + nowMs),
      key: encodeUtf8(key),
      value: isTombstone ? null : encodeUtf8(`${this.#name.topic}-${partition}/${number}`),
      headers:
        dueMs === null ? [] : [{ key: RUN_AT_HEADER, value: encodeUtf8(String(epochMs + dueMs)) }],
    });
    return number;
  }

  async #handle({ record, value, requestedMs, isInSession, send }: Job): Promise<void> {
    const actors = this.#actors;
    const { random } = actors;
    if (value === null) throw new Violation('StaysCancelled', `tombstone ${record} became a job`);
    const job = this.#jobs.at(Number(value.split('/').at(-1)));
    job.offset = offsetOf(record);
    this.#jobs.delivered(job, requestedMs, actors.nowMs);
    this.#locks.delivered(record, requestedMs, actors.nowMs);
    const tenure = { fromMs: actors.nowMs, toMs: isInSession ? 0 : requestedMs + LOCK_MS };
    if (this.#mode === 'ordered' || job.dueMs !== null)
      this.#jobs.started(job, requestedMs, tenure);
    const isReplaced = job.dueMs !== null && chance(random, 0.1) && (await this.#replace(job));
    await actors.idle(1, 150);
    if (chance(random, 0.02)) return; // the worker dies
    if (chance(random, 0.02)) {
      await this.#freeze(job, tenure);
      await send('release');
      return;
    }
    tenure.toMs = Math.min(tenure.toMs, actors.nowMs);
    await this.#conclude(job, { record, send }, isReplaced);
  }

  async #conclude(
    job: SentJob,
    { record, send }: Pick<Job, 'record' | 'send'>,
    isReplaced: boolean,
  ): Promise<void> {
    const actors = this.#actors;
    const { random } = actors;
    if (chance(random, isReplaced ? 0.5 : this.#habits.rejectedRatio)) {
      job.rejectedMs = Math.min(job.rejectedMs, actors.nowMs);
      if ((await send('reject')) === true && isReplaced)
        job.failedReplacedMs = Math.min(job.failedReplacedMs, actors.nowMs);
      return;
    }
    if (chance(random, 0.12)) {
      await send('release');
      return;
    }
    job.processedMs = Math.min(job.processedMs, actors.nowMs);
    if ((await send('accept')) === true) this.#locks.accepted(record, actors.nowMs);
  }

  /** Cancels a job, or follows it with one that is due at once. @returns whether that is stored. */
  async #replace({ partition, key }: SentJob): Promise<boolean> {
    if (this.#replacing === null) return false;
    const { random, nowMs } = this.#actors;
    const isTombstone = chance(random, 0.5);
    const dueMs = isTombstone ? null : Math.floor(nowMs);
    const appending = this.#append(partition, [{ partition, key, isTombstone, dueMs }]);
    this.#replacing.push(appending);
    return (await appending).length > 0;
  }

  /** The worker wakes at the worst moment: when another has just got its job. */
  async #freeze(job: SentJob, tenure: KeyTenure): Promise<void> {
    const actors = this.#actors;
    const { lastRequestedMs } = job;
    const untilMs = actors.nowMs + FREEZE_MS_MAX;
    while (job.lastRequestedMs === lastRequestedMs && actors.nowMs < untilMs)
      await actors.idle(10, 20);
    tenure.toMs = Math.min(tenure.toMs, actors.nowMs);
  }

  /** Once the work has ended. */
  check(): void {
    if (this.#mode === 'ordered') this.#jobs.checkOrdered(this.#isCompacted);
    else this.#jobs.checkScheduled(this.#isCompacted, this.#untimedReplace);
    if (this.#redrivesAll && this.#mode === 'scheduled') this.#jobs.checkRedriven();
    const shares = newestMetadata(this.#actors.world.cluster).shares.ofGroup(this.#name.group);
    const count = shares.reduce((sum, { waiting }) => sum + (waiting?.count ?? 0), 0);
    if (count !== 0) throw new Violation('JobsFinish', `an empty queue counts ${count} jobs`);
  }
}

function offsetOf(record: string): number {
  return Number(record.split('/')[1]);
}
