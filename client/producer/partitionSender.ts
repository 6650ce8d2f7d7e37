/**
 * Sends a producer's batches to one partition: decides which node gets them, when they are sent
 * again, and when they are given up. The pipeline decides their order and sequences
 * (protocol/producerPipeline.ts).
 *
 * Invariant: batches are in flight to one node at a time, so that they cannot overtake each other.
 * When the leader changes, later batches wait until the earlier ones are answered or given up,
 * because a node that is cut off never answers.
 */
import type { Timer } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { lastingFailure } from '../../base/scheduling/lastingFailure.ts';
import type { ErrorCode } from '../../base/errors.ts';
import { MIB } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { Acks, ProducedBatch } from '../../protocol/client/produce.ts';
import type { Claim } from '../../protocol/client/transactions.ts';
import { PIPELINE_WINDOW_MAX, ProducerPipeline } from '../../protocol/producerPipeline.ts';
import type { ProducerIdentity, Sending } from '../../protocol/producerPipeline.ts';
import { stampProducer } from '../../protocol/producerStamp.ts';
import type { Compression } from '../../protocol/recordBatch.ts';
import type { MetadataCache } from '../net/metadataCache.ts';
import { ANSWER_EXTRA_MS } from '../net/pool.ts';
import type { ConnectionPool } from '../net/pool.ts';
import type { WrittenPartitions } from '../transaction/writtenPartitions.ts';
import type { ClientWorld } from '../world.ts';
import { backOffMs } from '../world.ts';
import type { SentRecords } from './sentRecords.ts';

/** How often to check for batches whose time is over. */
export const EXPIRY_CHECK_MS = 250;
/**
 * How often to ask for the leader while records flow. Nodes forward requests silently, so the
 * client would not notice a change.
 */
export const LEADER_CHECK_MS = 1000;
/** The same while a batch gets no answer: a host without power closes no connection. */
const STALLED_CHECK_MS = 200;
/**
 * The pause between attempts, unless nodes are overloaded. Usually there is no leader at the
 * moment, but soon will be.
 */
export const LEADERLESS_BACK_OFF_MAX_MS = 250;
/** With so many batches in flight, the producer has the nodes tell it of a new leader. */
const STREAM_BATCH_COUNT_MIN = 3;
/**
 * What may be in flight if no caller waits for an offset. With five batches, the nodes would run
 * out of work during each sync.
 */
export const WIDE_WINDOW_BYTES = 8 * MIB;
const WIDE_WINDOW_MAX = 32;
/** The errors of nodes that have too much already. */
const BUSY_CODES: ReadonlySet<ErrorCode> = new Set(['OVERLOADED', 'DISK_FULL']);

/** A finished batch. */
export interface OutgoingBatch {
  /** The number of the batch among those of its producer, from 1. */
  readonly number: number;
  bytes: Uint8Array<ArrayBuffer>;
  /** How often it was sent. */
  sendingsCount: number;
  recordsCount: number;
  /** Of its records, before compression. */
  sizeBytes: number;
  deadlineMs: number;
  /** The identity and sequence in its bytes; null before it is sent first. */
  stamp: { readonly identity: ProducerIdentity; readonly baseSequence: number } | null;
  waiters: readonly Waiter[];
  /** Ends its trace. */
  onSettled?: (error: WalrusError | null, outcome: ProducedBatch | null) => void;
}

/** A caller that waits for one record of a batch. */
export interface Waiter {
  readonly index: number;
  readonly resolve: (offset: number) => void;
  readonly reject: (error: WalrusError) => void;
}

const LEADERLESS = 'the cluster reports no metadata leader: too few nodes may be up for a quorum';

/** The transaction that a producer writes in. */
export interface SenderTransaction {
  readonly claim: Claim;
  readonly compression: Compression;
  readonly written: WrittenPartitions;
  /** A batch cannot be stored, so the transaction must abort. */
  fail(error: WalrusError): void;
}

export interface SenderContext {
  readonly transaction?: SenderTransaction;
  /** Shared by a client's producers and consumers. */
  readonly sent?: SentRecords;
  readonly world: ClientWorld;
  readonly pool: ConnectionPool;
  readonly metadata: MetadataCache;
}

export interface PartitionSenderOptions {
  readonly topic: string;
  readonly partition: number;
  readonly acks: Acks;
  readonly requestTimeoutMs: number;
  settled(batch: OutgoingBatch, error: WalrusError | null, outcome: ProducedBatch | null): void;
  /** As in `ProducerPipelineOptions`. */
  reduce(batch: OutgoingBatch, error: WalrusError): number;
  /** Something has changed, and there is capacity (`hasCapacity`). */
  capacityFreed(): void;
}

export class PartitionSender {
  readonly #context: SenderContext;
  readonly #options: PartitionSenderOptions;
  readonly #pipeline: ProducerPipeline<OutgoingBatch, ProducedBatch>;
  /** The node with batches in flight. */
  #route: string | null = null;
  /** The partition's leader when the route was chosen. */
  #routeLeader: string | undefined;
  /** The oldest attempt without an answer at the last check. */
  #awaited: number | undefined;
  /** Whether another node was known to lead at the last check. */
  #isRouteDeposed = false;
  /** Attempts without an answer. */
  readonly #underWay = new Set<number>();
  /** Attempts that wait for another route. */
  #held: Sending<OutgoingBatch>[] = [];
  #failures = 0;
  #expiryTimer: Timer | null = null;
  #isStopped = false;
  #hasClaimed = false;

  constructor(context: SenderContext, options: PartitionSenderOptions) {
    this.#context = context;
    this.#options = options;
    this.#pipeline = new ProducerPipeline({
      windowMax: PIPELINE_WINDOW_MAX,
      send: (sending) => this.#send(sending),
      settled: (batch, error, outcome) =>
        options.settled(batch, error === null ? null : this.#explained(error), outcome),
      // A transaction aborts anyway.
      reduce: (batch, error) => (context.transaction ? 0 : options.reduce(batch, error)),
      needIdentity: () => this.#needIdentity(),
      paused: (error) => this.#onPaused(error),
    });
  }

  get isIdle(): boolean {
    return this.#pipeline.isIdle;
  }

  /** Why its batches are not acknowledged yet, if that is known. */
  get retryCause(): WalrusError | null {
    const { failure, isIdle } = this.#pipeline;
    if (isIdle || !this.#context.metadata.isLeaderless) return failure;
    const leaderless = new WalrusError('METADATA_UNAVAILABLE', LEADERLESS);
    return lastingFailure(failure, leaderless);
  }

  /** Whether a new batch would be sent at once. */
  get hasCapacity(): boolean {
    return this.#held.length === 0 && this.#pipeline.hasCapacity;
  }

  add(batch: OutgoingBatch): void {
    this.#pipeline.add(batch, batch.recordsCount, windowOf(batch));
    this.#watch();
  }

  stop(error: WalrusError): void {
    this.#isStopped = true;
    this.#held = [];
    this.#expiryTimer?.cancel();
    this.#pipeline.stop(error);
  }

  /** Without a quorum, requests mostly just time out. Only the metadata shows the reason. */
  #explained(error: WalrusError): WalrusError {
    if (this.#isStopped || !error.retriable || !this.#context.metadata.isLeaderless) return error;
    const { code, message, details, cause } = error;
    return new WalrusError(code, `${message}; ${LEADERLESS}`, { details, cause });
  }

  #send(sending: Sending<OutgoingBatch>): void {
    if (this.#isStopped) return;
    const wanted = this.#chooseRoute();
    // The last answer may let the pipeline send more before the waiting ones are sent. The new ones
    // must still go after them.
    if (this.#held.length > 0 || (this.#underWay.size > 0 && wanted !== this.#route)) {
      this.#held.push(sending);
      return;
    }
    if (wanted !== this.#route) this.#isRouteDeposed = false;
    this.#route = wanted;
    this.#routeLeader = this.#leader();
    this.#sendTo(wanted, sending);
  }

  /** The leader's node. If it is unknown or cannot be reached, any other. */
  #chooseRoute(): string {
    const { pool, metadata } = this.#context;
    metadata.refreshSoon(this.#options.topic, LEADER_CHECK_MS);
    const leader = this.#leader();
    if (leader === undefined || pool.isResting(leader)) return pool.any().address;
    // A stream may fill a segment each second. Half of it would go through the old leader.
    if (this.#underWay.size >= STREAM_BATCH_COUNT_MIN) metadata.follow(this.#options.topic, leader);
    return leader;
  }

  #leader(): string | undefined {
    const { topic, partition } = this.#options;
    return this.#context.metadata.leaderAddress(topic, partition);
  }

  #sendTo(address: string, sending: Sending<OutgoingBatch>): void {
    const { topic, partition, acks, requestTimeoutMs: timeoutMs } = this.#options;
    const claim = this.#context.transaction?.claim;
    const mayEnlistLate = this.#context.transaction?.written.add(this.#options);
    const batches = stamped(sending, claim !== undefined);
    const request = { topic, partition, acks, timeoutMs, batches };
    this.#underWay.add(sending.attempt);
    sending.batch.sendingsCount += 1;
    const connection = this.#context.pool.to(address);
    const waitMs = timeoutMs + ANSWER_EXTRA_MS;
    const answer =
      claim === undefined
        ? connection.request(APIS.Produce, request, waitMs)
        : connection.request(
            APIS.ProduceInTransaction,
            { claim, mayEnlistLate, ...request },
            waitMs,
          );
    answer.then(
      ({ batches: [outcome] }) => {
        if (outcome === undefined) {
          const message = `The outcome is unknown: ${address} sent an empty Produce response`;
          this.#failed(sending.attempt, new WalrusError('TIMED_OUT', message));
        } else {
          this.#acknowledged(sending, outcome);
        }
      },
      (error: unknown) => {
        if (!isWalrusError(error)) throw error;
        this.#failed(sending.attempt, error);
      },
    );
  }

  #acknowledged({ attempt }: Sending<OutgoingBatch>, outcome: ProducedBatch): void {
    if (!this.#underWay.delete(attempt)) return; // it was given up
    this.#failures = 0;
    this.#context.transaction?.written.noteStored(this.#options, outcome.baseOffset);
    this.#pipeline.acknowledged(attempt, outcome);
    if (this.#underWay.size === 0) {
      const held = this.#held;
      this.#held = [];
      for (const sending of held) this.#send(sending);
    }
    this.#notifyCapacity();
  }

  #failed(attempt: number, error: WalrusError): void {
    if (!this.#underWay.delete(attempt)) return; // it was given up
    // Waiting attempts were not sent, and must not overtake the one that failed. Put them back as
    // well.
    const held = this.#held;
    this.#held = [];
    for (const sending of held) this.#pipeline.failed(sending.attempt, notSent());
    this.#pipeline.failed(attempt, error);
    this.#notifyCapacity();
  }

  /**
   * Called after everything that may have made room, and last, because it may lead to more batches.
   */
  #notifyCapacity(): void {
    if (!this.#isStopped && this.hasCapacity) this.#options.capacityFreed();
  }

  #needIdentity(): void {
    const { pool, transaction } = this.#context;
    if (transaction !== undefined) {
      this.#claim(transaction);
      return;
    }
    const { requestTimeoutMs: timeoutMs } = this.#options;
    pool.call(APIS.InitProducer, {}, { timeoutMs }).then(
      (identity) => this.#pipeline.setIdentity(identity),
      (error: unknown) => {
        if (!isWalrusError(error)) throw error;
        if (this.#isStopped) return;
        this.#pipeline.identityFailed(error);
        this.#notifyCapacity();
      },
    );
  }

  /** A transaction has one identity. The pipeline asks for another after it gave a batch up. */
  #claim(transaction: SenderTransaction): void {
    if (this.#hasClaimed) {
      const lost = new WalrusError('INVALID_TRANSACTION_STATE', 'An earlier record has failed');
      transaction.fail(this.#pipeline.failure ?? lost);
      return;
    }
    this.#hasClaimed = true;
    this.#pipeline.setIdentity(transaction.claim);
  }

  #onPaused(error: WalrusError): void {
    if (this.#isStopped) return;
    const { world, metadata } = this.#context;
    this.#failures += 1;
    metadata.refreshSoon(this.#options.topic);
    // The first retry after a change of the leader comes quickly.
    const isMoved = error.code === 'NOT_LEADER' || error.code === 'SEGMENT_SEALED';
    const failures = isMoved ? Math.max(1, this.#failures - 2) : this.#failures;
    const maxMs = BUSY_CODES.has(error.code) ? undefined : LEADERLESS_BACK_OFF_MAX_MS;
    const delayMs = backOffMs(world, failures, maxMs);
    let isOver = false;
    const resume = (): void => {
      if (isOver || this.#isStopped) return;
      isOver = true;
      timer.cancel();
      this.#pipeline.resume();
      this.#notifyCapacity();
    };
    const timer = world.clock.setTimer(delayMs, resume);
    if (isMoved && this.#failures === 1) this.#whenLeaderIsNew(resume);
  }

  /** After a rollover there is no reason to wait. Never calls back if the leader is the same. */
  #whenLeaderIsNew(callback: () => void): void {
    const old = this.#route;
    this.#context.metadata.refresh(this.#options.topic).then(
      () => {
        if ((this.#leader() ?? old) !== old) callback();
      },
      () => undefined, // the pause ends by itself
    );
  }

  /** Checks from time to time for batches whose time is over, as long as there are any. */
  #watch(): void {
    if (this.#expiryTimer !== null || this.#isStopped) return;
    const { clock } = this.#context.world;
    this.#expiryTimer = clock.setTimer(EXPIRY_CHECK_MS, () => {
      this.#expiryTimer = null;
      const nowMs = clock.monotonicMs();
      this.#pipeline.expire((batch) => batch.deadlineMs <= nowMs);
      this.#followLeader();
      this.#notifyCapacity();
      if (!this.#pipeline.isIdle) this.#watch();
    });
  }

  /**
   * If there are no answers, the leader may have changed unnoticed. A former leader has until the
   * next check to answer. Then its batches are sent to its successor, with the same sequences.
   */
  #followLeader(): void {
    if (this.#pipeline.isIdle) return;
    const { topic } = this.#options;
    const [oldest] = this.#underWay;
    const isStalled = oldest !== undefined && oldest === this.#awaited;
    this.#awaited = oldest;
    // Also while waiting for a producer id, so that `#explained` knows of a lost quorum.
    this.#context.metadata.refreshSoon(topic, isStalled ? STALLED_CHECK_MS : LEADER_CHECK_MS);
    if (this.#underWay.size === 0) return;
    const leader = this.#leader();
    const isDeposed = ![undefined, this.#routeLeader, this.#route].includes(leader);
    if (isDeposed && this.#isRouteDeposed) {
      const message = `The outcome is unknown: ${this.#route} does not respond, and no longer leads ${topic}`;
      const error = new WalrusError('TIMED_OUT', message);
      for (const attempt of [...this.#underWay]) this.#failed(attempt, error);
    }
    this.#isRouteDeposed = isDeposed;
  }
}

function windowOf({ waiters, sizeBytes }: OutgoingBatch): number {
  const count = waiters.length === 0 ? Math.floor(WIDE_WINDOW_BYTES / sizeBytes) : 0;
  return Math.max(PIPELINE_WINDOW_MAX, Math.min(count, WIDE_WINDOW_MAX));
}

function notSent(): WalrusError {
  return new WalrusError('NOT_LEADER', 'The leader changed before the batch was sent');
}

/**
 * Writes the identity and sequence of this attempt into the batch. Bytes that may be in flight are
 * copied instead of changed.
 */
function stamped(
  { batch, identity, baseSequence, isRepeat }: Sending<OutgoingBatch>,
  isTransactional: boolean,
): Uint8Array {
  const { stamp } = batch;
  const isSame =
    stamp?.baseSequence === baseSequence &&
    stamp.identity.producerId === identity.producerId &&
    stamp.identity.producerEpoch === identity.producerEpoch;
  if (isSame) return batch.bytes;
  if (isRepeat) batch.bytes = batch.bytes.slice();
  stampProducer(batch.bytes, identity, baseSequence, isTransactional);
  batch.stamp = { identity, baseSequence };
  return batch.bytes;
}
