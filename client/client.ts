/** A client of a cluster. Producers, consumers and the admin calls share its connections. */
import type { Timer } from '../base/clock.ts';
import { WalrusError } from '../base/errors.ts';
import { REQUEST_OVERHEAD_BYTES } from '../protocol/client/recordRoom.ts';
import { Admin } from './admin/admin.ts';
import { settingsOf } from './clientOptions.ts';
import type { ClientOptions } from './clientOptions.ts';
import { timeoutMsOf, untilClosed } from './closing.ts';
import type { CloseOptions } from './closing.ts';
import { Consumer } from './consumer/consumer.ts';
import type { ConsumerOptions } from './consumer/consumerOptions.ts';
import { MetadataCache } from './net/metadataCache.ts';
import { EXPIRY_CHECK_MS } from './producer/partitionSender.ts';
import type { SenderContext } from './producer/partitionSender.ts';
import { ConnectionPool, closed } from './net/pool.ts';
import { Producer } from './producer/producer.ts';
import { checkProducerOptions } from './producer/producerOptions.ts';
import type { ProducerOptions } from './producer/producerOptions.ts';
import { Subscription } from './consumer/subscription.ts';
import type { SubscriptionOptions } from './consumer/subscriptionOptions.ts';
import type { ClientWorld } from './world.ts';

/**
 * The time until batches are given up after their time is over, because they are only checked from
 * time to time.
 */
const LATE_MS = 2 * EXPIRY_CHECK_MS;

export class Client {
  readonly admin: Admin;
  readonly #context: SenderContext;
  readonly #pool: ConnectionPool;
  readonly #producers = new Set<Producer>();
  readonly #consumers = new Set<Consumer | Subscription>();
  /** No new work may begin. */
  #isClosed = false;
  #isOver = false;
  #closing: Promise<void> | null = null;
  /** The time limit that closing has exceeded. Producers end in time, so it was a consumer. */
  #overdueMs: number | null = null;

  /** Created by `connect`. */
  constructor(world: ClientWorld, options: ClientOptions) {
    const { requestTimeoutMs, ...contact } = settingsOf(options);
    this.#pool = new ConnectionPool(world, contact);
    const metadata = new MetadataCache(world, this.#pool, requestTimeoutMs);
    this.#context = { world, pool: this.#pool, metadata };
    this.admin = new Admin(world, this.#pool, requestTimeoutMs);
  }

  /**
   * Creates a producer for a topic.
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, INVALID_CONFIG, CONNECTION_FAILED.
   */
  async producer(options: ProducerOptions): Promise<Producer> {
    const checked = checkProducerOptions(options);
    const { partitions } = await this.#context.metadata.refresh(checked.topic);
    const topicFrameBytes = await this.#frameBytesOf(checked.topic);
    if (this.#isClosed) throw closed();
    this.#pool.topicFrameBytes = Math.max(this.#pool.topicFrameBytes, topicFrameBytes);
    const producer: Producer = new Producer(
      this.#context,
      { ...checked, partitionCount: partitions.length, topicFrameBytes },
      () => this.#producers.delete(producer),
    );
    this.#producers.add(producer);
    return producer;
  }

  /** The largest request for a topic with a record limit of its own; 0 for other topics. */
  async #frameBytesOf(topic: string): Promise<number> {
    const { maxRecordBytes: limit } = await this.admin.describeTopicConfigs(topic);
    if (limit === undefined || limit.source === 'built-in') return 0;
    return Number(limit.effective ?? limit.value) + REQUEST_OVERHEAD_BYTES;
  }

  /**
   * Creates a consumer of a topic.
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, INVALID_CONFIG, CONNECTION_FAILED.
   */
  async consumer(options: ConsumerOptions): Promise<Consumer> {
    const consumer: Consumer = await Consumer.start(this.#context, options, () =>
      this.#consumers.delete(consumer),
    );
    return this.#opened(consumer);
  }

  /**
   * Joins a consumer group, and reads the partitions assigned to this member.
   * @throws {WalrusError} TOPIC_NOT_FOUND, INVALID_CONFIG, CONNECTION_FAILED; FEATURE_UNAVAILABLE
   *   while a node runs an earlier version.
   */
  async subscribe(options: SubscriptionOptions): Promise<Subscription> {
    const subscription: Subscription = await Subscription.start(this.#context, options, () =>
      this.#consumers.delete(subscription),
    );
    return this.#opened(subscription);
  }

  #opened<Opened extends Consumer | Subscription>(consumer: Opened): Opened {
    if (this.#isClosed) {
      consumer.abort();
      throw closed();
    }
    this.#consumers.add(consumer);
    return consumer;
  }

  /**
   * Flushes the producers, commits offsets and closes the connections. If any record failed, no
   * offsets are committed.
   * @throws {WalrusError} Why records were not stored (`details.failedRecords` is their number), or
   *   offsets not committed.
   */
  async close(options: CloseOptions = {}): Promise<void> {
    const timeoutMs = timeoutMsOf(options);
    if (this.#isOver) return;
    this.#isClosed = true;
    this.#closing ??= this.#close();
    const timer = timeoutMs === Infinity ? null : this.#hurry(timeoutMs);
    await this.#closing.finally(() => timer?.cancel());
  }

  /** Reduces the time for what still has to be done. */
  #hurry(timeoutMs: number): Timer {
    // `#closing` reports their failures.
    for (const producer of this.#producers) producer.close({ timeoutMs }).catch(() => undefined);
    return this.#context.world.clock.setTimer(timeoutMs + LATE_MS, () => {
      this.#overdueMs = timeoutMs;
      this.abort();
    });
  }

  async #close(): Promise<void> {
    try {
      await untilClosed([...this.#producers].map((producer) => producer.close()));
      await untilClosed([...this.#consumers].map((consumer) => consumer.close()));
    } catch (cause) {
      if (this.#overdueMs === null) throw cause;
      const message = `The offsets of a group were not committed within ${this.#overdueMs} ms`;
      throw new WalrusError('TIMED_OUT', message, { cause });
    } finally {
      this.abort();
    }
  }

  /** Ends at once, without flushing or committing anything. */
  abort(): void {
    this.#isClosed = true;
    this.#isOver = true;
    for (const producer of [...this.#producers]) producer.abort(closed());
    for (const consumer of [...this.#consumers]) consumer.abort();
    this.#pool.close();
  }
}
