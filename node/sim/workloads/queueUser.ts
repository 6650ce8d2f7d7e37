/** Workers of both protocols share a queue. Some are slow or die, and some jobs always fail. */
import { between, chance, pick } from '../../../base/system/random.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { DEAD_LETTER_HEADER } from '../../../protocol/deadLetter.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { endOffsetOf } from '../../../protocol/recordBatch.ts';
import { Books } from '../bank/books.ts';
import { type BankWorld, KafkaCaller } from '../bank/kafkaCaller.ts';
import { Teller } from '../bank/teller.ts';
import { QueueLedger, checkLockCount } from '../checkers/queueLedger.ts';
import { Violation } from '../history.ts';
import { metadataOf } from '../stage.ts';
import { newestMetadata, readLog, tryPropose } from '../store/administration.ts';
import { Actors } from './actors.ts';
import {
  JOB_PARTITIONS,
  type Job,
  JobQueue,
  LETTERS,
  type Outcome,
  QUEUE,
  jobsIn,
} from './jobQueue.ts';

const LOCK_MS = 2000;
const LOCK_COUNT_MAX = 8;
/** The end of a job's value says what its workers do with it. */
const VALUES: readonly Outcome[] = ['accept', 'accept', 'accept', 'accept', 'release', 'reject'];

export class QueueUser {
  readonly actors: Actors;
  /** When each part of the workload has last succeeded. */
  readonly progressMs = new Map<string, number>();
  readonly #queue: JobQueue;
  readonly #ledger = new QueueLedger();
  readonly #letterTopics: string[] = [];
  #jobCount = 0;

  constructor(world: BankWorld) {
    this.actors = new Actors(world);
    this.#queue = new JobQueue(this.actors);
  }

  /** Configures the queue with a new dead-letter topic. @returns its name. */
  async setUp(): Promise<string> {
    const letters = `${LETTERS}${this.#letterTopics.length}`;
    this.#letterTopics.push(letters);
    await this.actors.createTopic(letters, 1);
    await this.#queue.setUp({
      'errors.deadletterqueue.topic.name': letters,
      'errors.deadletterqueue.copy.record.enable': 'true',
      'share.isolation.level': 'read_committed',
      'share.record.lock.duration.ms': LOCK_MS,
      'share.partition.max.record.locks': LOCK_COUNT_MAX,
      'share.delivery.count.limit': 3,
      'share.retry.backoff.ms': 50,
    });
    return letters;
  }

  /** The same, but deletes that topic. @returns how to create it again. */
  async setUpWithoutLetters(): Promise<() => Promise<unknown>> {
    const name = await this.setUp();
    const { actors } = this;
    const { cluster } = actors.world;
    // By its id, so that a late request cannot delete the next one.
    const { topicId } = await actors.persist(() =>
      Promise.resolve(metadataOf(cluster)?.topics.get(name)),
    );
    const seenAt = metadataOf(cluster)?.lastApplied ?? 0;
    const isDeleted = (): boolean => {
      const metadata = metadataOf(cluster);
      return (
        metadata !== undefined &&
        metadata.lastApplied > seenAt &&
        metadata.topics.get(name)?.topicId !== topicId
      );
    };
    while (!isDeleted()) {
      tryPropose(cluster, { type: 'DeleteTopic', name, topicId });
      await actors.idle(100);
    }
    return () => actors.createTopic(name, 1);
  }

  /**
   * The whole workload. At first no dead letter can be written, and the log begins and ends with a
   * gap.
   */
  async run(busyMs: number): Promise<void> {
    const untilMs = this.actors.nowMs + busyMs;
    const createLetters = await this.setUpWithoutLetters();
    await this.#abortTransaction();
    const producing = Promise.all([
      this.actors.idle(0, 3000).then(createLetters),
      this.#produce(Math.max(1000, untilMs - this.actors.nowMs)).then(() => this.#endWithGap()),
    ]);
    await this.#queue.work(producing, (job) => this.#handle(job));
  }

  /** Produces jobs for some time, and works until none is left. */
  round(busyMs: number): Promise<void> {
    return this.#queue.work(this.#produce(busyMs), (job) => this.#handle(job));
  }

  /** The backlog leaves out a final gap, so only the start offset shows that it settles (Q2). */
  async #endWithGap(): Promise<void> {
    if (!(await this.#abortTransaction())) return;
    const lastJob = [...this.#ledger.produced]
      .filter((record) => record.startsWith('0/'))
      .reduce((last, record) => Math.max(last, Number(record.slice('0/'.length))), -1);
    for (let startOffset = 0; startOffset <= lastJob + 1;) {
      await this.actors.idle(500);
      const { partitions = [] } = (await this.actors.ask(APIS.DescribeQueue, QUEUE)) ?? {};
      startOffset = partitions.find(({ partition }) => partition === 0)?.startOffset ?? 0;
    }
  }

  /** @returns whether it is known to have written a record, and aborted it. */
  async #abortTransaction(): Promise<boolean> {
    const teller = new Teller(this.actors.world, 'aborter', 2);
    await teller.init();
    const write = {
      to: { ...QUEUE, partition: 0, log: `${QUEUE.topic}-0` },
      key: 'k',
      value: 'aborted',
    };
    const attempt = new Books().begin('aborted job', [write], this.actors.nowMs);
    return (await teller.write(attempt, write)) && (await teller.end(attempt, false));
  }

  async #produce(busyMs: number): Promise<void> {
    const { actors } = this;
    const untilMs = actors.nowMs + busyMs;
    this.progressMs.set('the workers', actors.nowMs);
    const producers = JOB_PARTITIONS.map((partition) => {
      const name = `the producer of partition ${partition}`;
      this.progressMs.set(name, actors.nowMs);
      return actors.repeat(
        () => actors.nowMs >= untilMs,
        async () => {
          const values = Array.from(
            { length: between(actors.random, 1, 4) },
            () => `${(this.#jobCount += 1)}-${pick(actors.random, VALUES)}`,
          );
          for (const [at, record] of (await this.#queue.produce(partition, values)).entries()) {
            this.#ledger.saw(record, `${QUEUE.topic}-${partition}/${values[at]}`);
            this.#ledger.produced.add(record);
            this.progressMs.set(name, actors.nowMs);
          }
          await actors.idle(0, 2 * actors.paceMs);
        },
      );
    });
    await Promise.all(producers);
  }

  async #handle({ record, value, requestedMs, isInSession, send }: Job): Promise<void> {
    const { actors } = this;
    const { random, cluster } = actors.world;
    const outcome = VALUES.find((each) => value?.endsWith(each) === true);
    if (outcome === undefined) throw new Violation('NoAbortedRead', `job ${record} was aborted`);
    this.#ledger.saw(record, value);
    checkLockCount(cluster, LOCK_COUNT_MAX);
    const certainMs = isInSession ? 0 : LOCK_MS;
    const tenure = this.#ledger.delivered(record, requestedMs, actors.nowMs);
    tenure.toMs = requestedMs + certainMs;
    await actors.idle(1, chance(random, 0.05) ? 1.5 * LOCK_MS : 300);
    const renewedMs = actors.nowMs;
    if (chance(random, 0.3) && (await send('renew')) === true) tenure.toMs = renewedMs + certainMs;
    if (chance(random, 0.05)) return; // the worker dies
    tenure.toMs = Math.min(tenure.toMs, actors.nowMs);
    if (outcome === 'accept') this.#ledger.processed.add(record);
    if ((await send(outcome)) !== true || outcome === 'release') return;
    this.#ledger.accepted(record, actors.nowMs);
    this.progressMs.set('the workers', actors.nowMs);
  }

  /** Once the work has ended. */
  async check(): Promise<void> {
    const { cluster } = this.actors.world;
    const letters = await cluster.settled(
      Promise.all(this.#letterTopics.map((each) => this.#lettersIn(each))),
    );
    const { produced } = this.#ledger;
    cluster.trace(
      null,
      `the queue has had ${produced.size} jobs and ${letters.flat().length} dead letters`,
    );
    this.#ledger.checkEnd(new Set(letters.flat()));
    const { rangeCount } = newestMetadata(cluster).shares;
    if (rangeCount > 0)
      throw new Violation('JobsFinish', `an empty queue keeps ${rangeCount} ranges`);
  }

  async #lettersIn(topic: string): Promise<string[]> {
    const { actors } = this;
    const caller = new KafkaCaller(actors.world);
    const { from, entries } = await readLog(actors.world, { topic, partition: 0, log: topic });
    const records: string[] = [];
    for (let fetchOffset = from; records.length < entries.length;) {
      const topics = [
        { topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 100_000 }] },
      ];
      const batches = await actors.persist(async () => {
        const found = (await caller.call(KAFKA_APIS.Fetch, 11, { topics }))?.responses[0]
          ?.partitions[0]?.records;
        return found?.length === 0 ? null : found;
      });
      fetchOffset = endOffsetOf(batches);
      for (const { headers } of jobsIn(batches))
        records.push(
          [headers[DEAD_LETTER_HEADER.partition], headers[DEAD_LETTER_HEADER.offset]].join('/'),
        );
    }
    return records;
  }
}
