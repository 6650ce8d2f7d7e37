/** A client of a cluster. Producers, consumers and the admin calls share its connections. */
import { isCompacted } from '../base/configs/cleanupPolicy.ts';
import type { Timer } from '../base/system/clock.ts';
import { WalrusError } from '../base/errors.ts';
import { REQUEST_OVERHEAD_BYTES } from '../protocol/client/sizeLimits.ts';
import { abortable, onAbort } from './abort.ts';
import { Admin } from './admin/admin.ts';
import { AdminRequests } from './admin/adminRequests.ts';
import { noneIfDenied } from './admin/topicConfigs.ts';
import { settingsOf } from './clientOptions.ts';
import type { ClientOptions } from './clientOptions.ts';
import { timeoutMsOf, untilClosed } from './closing.ts';
import type { CloseOptions } from './closing.ts';
import { Consumer } from './consumer/consumer.ts';
import type { ConsumerOptions } from './consumer/consumerOptions.ts';
import { MetadataCache } from './net/metadataCache.ts';
import { EXPIRY_CHECK_MS } from './producer/partitionSender.ts';
import type { SenderContext, SenderTransaction } from './producer/partitionSender.ts';
import { ConnectionPool, closed } from './net/pool.ts';
import { Producer } from './producer/producer.ts';
import { checkProducerOptions } from './producer/producerOptions.ts';
import type { ProducerOptions } from './producer/producerOptions.ts';
import { SentRecords } from './producer/sentRecords.ts';
import { Subscription } from './consumer/subscription.ts';
import type { SubscriptionOptions } from './consumer/subscription.ts';
import { Table } from './consumer/table.ts';
import type { TableOptions } from './consumer/table.ts';
import { Queue } from './queue/queue.ts';
import { QueueAdmin } from './queue/queueAdmin.ts';
import { type QueueOptions, checkQueueOptions } from './queue/queueOptions.ts';
import type { LetterClient } from './queue/letters/letterReader.ts';
import { discard, listDeadLetters, redrive } from './queue/redrive.ts';
import type { DeadLetter, RedriveOptions, RedriveResult } from './queue/redrive.ts';
import type { JobFilter, JobSelection } from './queue/selection.ts';
import { Series } from './queue/recurring/series.ts';
import type { Transaction } from './transaction/transaction.ts';
import { Transactions } from './transaction/transactions.ts';
import type { TransactionOptions } from './transaction/transactions.ts';
import type { DescribedConfigs } from './admin/topicConfigs.ts';
import type { Data } from './serializers.ts';
import type { ClientWorld } from './world.ts';

/**
 * The time until batches are given up after their time is over, because they are only checked from
 * time to time.
 */
const LATE_MS = 2 * EXPIRY_CHECK_MS;
/** How long transactions reuse what was looked up about a topic. */
const TOPIC_FACTS_MS = 5000;

type Reader = Consumer<unknown, unknown> | Subscription<unknown, unknown> | Table;

interface TopicFacts {
  readonly partitionCount: number;
  readonly topicFrameBytes: number;
  readonly needsKeys: boolean;
}

/** The largest request for a topic with a record limit of its own; 0 for other topics. */
export function frameBytesOf({ maxRecordBytes: limit }: DescribedConfigs): number {
  if (limit === undefined || limit.source === 'built-in') return 0;
  return Number(limit.effective ?? limit.value) + REQUEST_OVERHEAD_BYTES;
}

/** Stops a reader's handler or loop, and waits for it. @returns null if nothing is running. */
function drain(reader: Reader): Promise<void> | null {
  if (reader instanceof Subscription) return Subscription.drain(reader);
  return reader instanceof Consumer ? Consumer.drain(reader) : null;
}

export class Client {
  readonly admin: Admin;
  readonly #context: SenderContext;
  readonly #pool: ConnectionPool;
  readonly #producers = new Set<Producer>();
  /** Their transactions flush and end them. */
  readonly #transactional = new Set<Producer>();
  readonly #consumers = new Set<Reader>();
  readonly #queues = new Set<Queue>();
  readonly #queueAdmin: QueueAdmin;
  readonly #letters: LetterClient;
  readonly #transactions: Transactions;
  readonly #topicFacts = new Map<string, TopicFacts>();
  #topicFactsSinceMs = -Infinity;
  /** No new work may begin. */
  #isClosed = false;
  #isOver = false;
  readonly #unlisten: () => void;
  /** Those of the present turn, by topic. */
  readonly #lookUps = new Map<string, Promise<TopicFacts>>();
  #closing: Promise<void> | null = null;
  /** A producer can end, and leave `#producers`, while `#close` still waits for transactions. */
  readonly #producerClosings = new Map<Producer, Promise<void>>();
  /** The time limit that closing has exceeded. */
  #overdueMs: number | null = null;

  /** Created by `connect`. */
  constructor(world: ClientWorld, options: ClientOptions) {
    const { requestTimeoutMs, ...contact } = settingsOf(options);
    options.signal?.throwIfAborted();
    this.#unlisten = onAbort(options.signal, () => this.abort());
    this.#pool = new ConnectionPool(world, contact);
    const metadata = new MetadataCache(world, this.#pool, requestTimeoutMs);
    this.#context = { world, pool: this.#pool, metadata, sent: new SentRecords() };
    this.admin = new Admin(world, this.#pool, requestTimeoutMs);
    const requests = new AdminRequests(world, this.#pool, requestTimeoutMs);
    this.#queueAdmin = new QueueAdmin(requests);
    this.#letters = {
      requests,
      consumer: (given) => this.consumer(given),
      producer: (given) => this.producer(given),
    };
    this.#transactions = new Transactions(this.#context, (...args) => this.#producerIn(...args));
  }

  /**
   * Creates a producer for a topic.
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, INVALID_CONFIG, CONNECTION_FAILED.
   */
  producer<Value = Data, Key = Data>(
    options: ProducerOptions<Value, Key>,
  ): Promise<Producer<Value, Key>>;
  // The last signature is the one that `ReturnType` sees.
  producer(options: ProducerOptions): Promise<Producer>;
  async producer(options: ProducerOptions): Promise<Producer> {
    const checked = checkProducerOptions(options);
    const facts = await abortable(checked, () => this.#lookUp(checked.topic));
    if (this.#isClosed) throw closed();
    const producer: Producer = new Producer(this.#context, { ...checked, ...facts }, () =>
      this.#producers.delete(producer),
    );
    this.#producers.add(producer);
    return producer;
  }

  /**
   * Runs a callback in a transaction: commits when it returns, and aborts when it throws.
   * @throws The callback's error, or a {@link WalrusError} whose `details.outcome` is `aborted`
   *   or, if no node confirmed the commit in time, `unknown`.
   */
  async transaction<Result>(
    work: (transaction: Transaction) => Result | Promise<Result>,
    options: TransactionOptions<unknown, unknown> = {},
  ): Promise<Result> {
    if (this.#isClosed) throw closed();
    return await this.#transactions.run(work, options);
  }

  async #producerIn(topic: string, transaction: SenderTransaction): Promise<Producer> {
    const checked = checkProducerOptions({ topic, compression: transaction.compression });
    const nowMs = this.#context.world.clock.monotonicMs();
    if (nowMs - this.#topicFactsSinceMs > TOPIC_FACTS_MS) {
      this.#topicFacts.clear();
      this.#topicFactsSinceMs = nowMs;
    }
    const facts = this.#topicFacts.get(topic) ?? (await this.#lookUp(topic));
    this.#topicFacts.set(topic, facts);
    if (this.#isOver) throw closed();
    const producer: Producer = new Producer(
      { ...this.#context, transaction },
      { ...checked, ...facts },
      () => this.#transactional.delete(producer),
    );
    this.#transactional.add(producer);
    return producer;
  }

  /** Producers that are created together, such as one for each partition, share the requests. */
  #lookUp(topic: string): Promise<TopicFacts> {
    if (this.#lookUps.size === 0) void Promise.resolve().then(() => this.#lookUps.clear());
    return this.#lookUps.getOrInsertComputed(topic, () => this.#requestFacts(topic));
  }

  async #requestFacts(topic: string): Promise<TopicFacts> {
    const { partitions } = await this.#context.metadata.refresh(topic);
    const configs = await this.admin.describeTopicConfigs(topic).catch(noneIfDenied);
    const topicFrameBytes = frameBytesOf(configs);
    const needsKeys = isCompacted({ 'cleanup.policy': configs['cleanup.policy']?.value ?? null });
    this.#pool.topicFrameBytes = Math.max(this.#pool.topicFrameBytes, topicFrameBytes);
    return { partitionCount: partitions.length, topicFrameBytes, needsKeys };
  }

  /**
   * Loads the latest value of each key of a topic, and keeps it up to date.
   * @throws {WalrusError} TOPIC_NOT_FOUND, INVALID_CONFIG, CONNECTION_FAILED, TIMED_OUT.
   */
  async table(topic: string, options: TableOptions = {}): Promise<Table> {
    const table: Table = new Table(this.#context, topic, options, () =>
      this.#consumers.delete(table),
    );
    return await abortable(options, () => Table.load(this.#opened(table)));
  }

  /**
   * Creates a consumer of a topic.
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, INVALID_CONFIG, CONNECTION_FAILED.
   */
  consumer<Value = Buffer, Key = Buffer>(
    options: ConsumerOptions<Value, Key>,
  ): Promise<Consumer<Value, Key>>;
  consumer(options: ConsumerOptions): Promise<Consumer>;
  async consumer(options: ConsumerOptions): Promise<Consumer> {
    const start = async (): Promise<Consumer> => {
      const consumer: Consumer = await Consumer.start(this.#context, options, {
        onClose: () => this.#consumers.delete(consumer),
      });
      return this.#opened(consumer);
    };
    return await abortable(options, start, (late) => late.abort());
  }

  /**
   * Joins a consumer group, and reads the partitions assigned to this member.
   * @throws {WalrusError} TOPIC_NOT_FOUND, INVALID_CONFIG, CONNECTION_FAILED
   */
  subscribe<Value = Buffer, Key = Buffer>(
    options: SubscriptionOptions<Value, Key>,
  ): Promise<Subscription<Value, Key>>;
  subscribe(options: SubscriptionOptions): Promise<Subscription>;
  async subscribe(options: SubscriptionOptions): Promise<Subscription> {
    const start = (): Promise<Subscription> =>
      Subscription.start(this.#context, options, (ended) => this.#consumers.delete(ended));
    return this.#opened(await abortable(options, start, (late) => late.abort()));
  }

  /**
   * Creates a worker that shares a topic's records, one by one, with the others of its group.
   * @throws {WalrusError} TOPIC_NOT_FOUND, INVALID_CONFIG, CONNECTION_FAILED
   */
  queue<Value = Buffer, Key = Buffer>(
    options: QueueOptions<Value, Key>,
  ): Promise<Queue<Value, Key>>;
  queue(options: QueueOptions): Promise<Queue>;
  async queue(options: QueueOptions): Promise<Queue> {
    const checked = checkQueueOptions(options);
    const { topic, signal } = checked;
    const series = await Series.of(this.#context.world, checked);
    await abortable(checked, () => this.#context.metadata.refresh(topic));
    await abortable(checked, () => this.#queueAdmin.prepare(checked));
    try {
      await series.start(() => this.producer({ topic, signal }));
      signal?.throwIfAborted();
      if (this.#isClosed || this.#closing !== null) throw closed();
    } catch (error) {
      series.stop();
      signal?.throwIfAborted();
      throw error;
    }
    const context = { ...this.#context, series };
    const queue: Queue = new Queue(context, checked, () => this.#queues.delete(queue));
    this.#queues.add(queue);
    return queue;
  }

  /**
   * Delivers failed jobs to a queue again: those that it keeps, and its dead letters.
   * @throws {WalrusError} GROUP_NOT_FOUND, LIMIT_REACHED; NOT_AUTHORIZED if the configs are hidden;
   *   OFFSET_OUT_OF_RANGE if `ifGone` is needed.
   */
  redrive(group: string, options: RedriveOptions = {}): Promise<RedriveResult> {
    return redrive(this.#letters, group, options);
  }

  /**
   * Gives failed jobs and dead letters up, so that no redrive takes them. No record is deleted.
   * @throws {WalrusError} GROUP_NOT_FOUND, LIMIT_REACHED, NOT_AUTHORIZED
   */
  discard(group: string, selection: JobSelection = {}): Promise<{ readonly discarded: number }> {
    return discard(this.#letters, group, selection);
  }

  /**
   * Lists the first 1,000 dead letters that no redrive or discard has handled.
   * @throws {WalrusError} GROUP_NOT_FOUND, NOT_AUTHORIZED
   */
  listDeadLetters(group: string, filter: JobFilter = {}): Promise<DeadLetter[]> {
    return listDeadLetters(this.#letters, group, filter);
  }

  #opened<Opened extends Reader>(consumer: Opened): Opened {
    if (this.#isClosed) {
      consumer.abort();
      throw closed();
    }
    this.#consumers.add(consumer);
    return consumer;
  }

  /**
   * Waits for handlers, for the current record of each subscription and for transactions. Then
   * flushes the producers, commits the records that are done, and closes the connections. If any
   * record failed, no offsets are committed. A subscription's loop must not await it.
   * @throws {WalrusError} Why records were not stored (`details.failedRecords` is their number), or
   *   offsets not committed.
   */
  async close(options: CloseOptions = {}): Promise<void> {
    const timeoutMs = timeoutMsOf(options);
    if (this.#isOver) return;
    this.#closing ??= this.#closeAfterHandlers();
    const timer = timeoutMs === Infinity ? null : this.#limitCloseTime(timeoutMs);
    await this.#closing.finally(() => timer?.cancel());
  }

  /** The same as `close`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Reduces the time for what still has to be done. */
  #limitCloseTime(timeoutMs: number): Timer {
    if (this.#isClosed) this.#closeProducers({ timeoutMs }); // otherwise handlers are using them
    return this.#context.world.clock.setTimer(timeoutMs + LATE_MS, () => {
      this.#overdueMs = timeoutMs;
      const givingBack = [...this.#queues].map((queue) => Queue.interrupt(queue));
      if (givingBack.length === 0) this.abort();
      else void Promise.all(givingBack).then(() => this.abort());
    });
  }

  #closeProducers(options: CloseOptions): void {
    for (const producer of this.#producers) {
      const closing = producer.close(options);
      closing.catch(() => undefined); // `#close` reports it
      this.#producerClosings.set(producer, closing);
    }
  }

  /** Running handlers may still need the client. */
  async #closeAfterHandlers(): Promise<void> {
    const running = this.#queues.size > 0 ? 'Jobs' : 'Handlers';
    const handlers = [
      ...[...this.#queues].map((queue) => queue.close()),
      ...[...this.#consumers].flatMap((reader) => drain(reader) ?? []),
    ];
    if (handlers.length === 0) {
      await this.#close();
      return;
    }
    await untilClosed(handlers).finally(() => this.#close());
    if (this.#overdueMs !== null)
      throw new WalrusError(
        'TIMED_OUT',
        `${running} were still running after ${this.#overdueMs} ms`,
      );
  }

  async #close(): Promise<void> {
    this.#isClosed = true;
    try {
      const ending = this.#transactions.ending();
      if (ending !== null) await ending;
      this.#closeProducers({});
      await untilClosed([...this.#producerClosings.values()]);
      if (ending !== null && this.#overdueMs !== null)
        throw new WalrusError(
          'TIMED_OUT',
          `Transactions were still running after ${this.#overdueMs} ms`,
        );
      await this.#closeConsumers();
    } finally {
      this.abort();
    }
  }

  async #closeConsumers(): Promise<void> {
    try {
      await untilClosed([...this.#consumers].map((consumer) => consumer[Symbol.asyncDispose]()));
    } catch (cause) {
      if (this.#overdueMs === null) throw cause;
      const message = `The offsets of a group were not committed within ${this.#overdueMs} ms`;
      throw new WalrusError('TIMED_OUT', message, { cause });
    }
  }

  /** Ends at once, without flushing or committing anything. */
  abort(): void {
    this.#isClosed = true;
    this.#isOver = true;
    for (const producer of [...this.#producers, ...this.#transactional]) producer.abort(closed());
    for (const consumer of [...this.#consumers, ...this.#queues]) consumer.abort();
    this.#unlisten();
    this.#pool.close();
  }
}
