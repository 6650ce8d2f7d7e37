/**
 * Producers and workers of both protocols use an ordered or a scheduled queue. Its topic is
 * compacted in some runs. In the others, a scheduled one has a retention shorter than its jobs
 * wait.
 */
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { between, chance } from '../../../base/system/random.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { RUN_AT_HEADER } from '../../../protocol/jobTime.ts';
import { partitionOf } from '../../../protocol/partitioner.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import type { BankWorld } from '../bank/kafkaCaller.ts';
import { JobLedger } from '../checkers/jobLedger.ts';
import { QueueLedger } from '../checkers/queueLedger.ts';
import { Violation } from '../history.ts';
import { newestMetadata } from '../store/administration.ts';
import { Actors } from './actors.ts';
import { JOB_PARTITIONS, type Job, JobQueue } from './jobQueue.ts';

const LOCK_MS = 1500;
const DELAY_MS_MAX = 8000;
/** In each partition. Few keys make long lines, and many let scheduled jobs survive. */
const KEY_COUNTS = { ordered: 5, scheduled: 60 } as const;
const COMPACTED = {
  'cleanup.policy': 'compact',
  'delete.retention.ms': '500',
  'min.cleanable.dirty.ratio': '0.01',
};

export class KeyedJobUser {
  readonly #actors: Actors;
  readonly #mode: keyof typeof KEY_COUNTS;
  readonly #name: { readonly group: string; readonly topic: string };
  readonly #isCompacted: boolean;
  readonly #queue: JobQueue;
  readonly #jobs = new JobLedger();
  readonly #locks = new QueueLedger();

  constructor(world: BankWorld, mode: keyof typeof KEY_COUNTS) {
    this.#actors = new Actors(world);
    this.#mode = mode;
    this.#name = { group: mode, topic: mode };
    this.#isCompacted = chance(world.random, 0.4);
    this.#queue = new JobQueue(this.#actors, this.#name);
  }

  async run(busyMs: number): Promise<void> {
    const actors = this.#actors;
    const untilMs = actors.nowMs + busyMs;
    await this.#setUp();
    const isOver = (): boolean => actors.nowMs >= untilMs;
    const producing = Promise.all(
      JOB_PARTITIONS.map((partition) => actors.repeat(isOver, () => this.#produce(partition))),
    );
    let isEmpty = false;
    const redriving = actors.repeat(
      () => isEmpty,
      async () => {
        await actors.idle(500, 2000);
        await actors.ask(APIS.ResolveFailed, { ...this.#name, action: 'redrive' });
      },
    );
    await this.#queue.work(producing, (job) => this.#handle(job));
    isEmpty = true;
    await redriving;
  }

  async #setUp(): Promise<void> {
    const actors = this.#actors;
    const retained = this.#mode === 'scheduled' ? { 'retention.ms': '200' } : {};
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
  }

  async #produce(partition: number): Promise<void> {
    const actors = this.#actors;
    const builder = new RecordBatchBuilder({ maxBytes: 10_000 });
    const numbers = Array.from({ length: between(actors.random, 1, 3) }, () =>
      this.#addJob(builder, partition),
    );
    for (const [at, record] of (await this.#queue.append(partition, builder.finish())).entries()) {
      const job = this.#jobs.at(numbers[at] ?? -1);
      job.offset = offsetOf(record);
      job.acknowledgedMs = actors.nowMs;
    }
  }

  /** @returns its number. */
  #addJob(builder: RecordBatchBuilder, partition: number): number {
    const { random, nowMs, world } = this.#actors;
    const isScheduled = this.#mode === 'scheduled';
    let key = `${partition}-${between(random, 1, KEY_COUNTS[this.#mode])}`;
    while (partitionOf(encodeUtf8(key), JOB_PARTITIONS.length) !== partition) key += '.';
    const isTombstone = isScheduled && chance(random, 0.2);
    const hasTime = isScheduled && !isTombstone && chance(random, 0.85);
    // Some are overdue, and some share their time.
    const dueMs = hasTime
      ? 100 * Math.ceil((nowMs + between(random, -1000, DELAY_MS_MAX)) / 100)
      : null;
    const number = this.#jobs.add({ partition, key, isTombstone, dueMs });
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

  async #handle({ record, value, requestedMs, send }: Job): Promise<void> {
    const actors = this.#actors;
    const { random } = actors;
    if (value === null) throw new Violation('StaysCancelled', `tombstone ${record} became a job`);
    const job = this.#jobs.at(Number(value.split('/').at(-1)));
    job.offset = offsetOf(record);
    this.#jobs.delivered(job, requestedMs, actors.nowMs);
    this.#locks.delivered(record, requestedMs, actors.nowMs);
    await actors.idle(1, 150);
    if (chance(random, 0.02)) return; // the worker dies
    if (chance(random, 0.15)) {
      // Only a rejected job of an ordered queue stays in the backlog until it is redriven.
      await send(this.#mode === 'ordered' && chance(random, 0.2) ? 'reject' : 'release');
      return;
    }
    job.processedMs = Math.min(job.processedMs, actors.nowMs);
    if ((await send('accept')) === true) this.#locks.accepted(record, actors.nowMs);
  }

  /** Once the work has ended. */
  check(): void {
    if (this.#mode === 'ordered') this.#jobs.checkOrdered(this.#isCompacted);
    else this.#jobs.checkScheduled(this.#isCompacted);
    const { waitingCounts } = newestMetadata(this.#actors.world.cluster).shares;
    const count = waitingCounts.get(this.#name.topic);
    if (count !== undefined)
      throw new Violation('JobsFinish', `an empty queue counts ${count} jobs`);
  }
}

function offsetOf(record: string): number {
  return Number(record.split('/')[1]);
}
