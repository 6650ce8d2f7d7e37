/**
 * The idempotent producer with which this node writes the merged PUTs of one partition. It numbers
 * the batches and retries them until their timeout; the append queue finds the leader.
 */
import { Backoff } from '../../../base/scheduling/backoff.ts';
import type { Timer } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { isLasting } from '../../../base/scheduling/lastingFailure.ts';
import { PIPELINE_WINDOW_MAX, ProducerPipeline } from '../../../protocol/producerPipeline.ts';
import type { Sending } from '../../../protocol/producerPipeline.ts';
import { stampProducer } from '../../../protocol/producerStamp.ts';
import type { ProducerIds } from './producerIds.ts';
import type { AppendQueues } from './appendQueues.ts';
import type { PartitionName, Router } from '../router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { PutPattern } from './gathering.ts';

/** How long to wait for a response before a batch is sent again. */
const ATTEMPT_MS_MAX = 5000;
const RETRY_BACKOFF = new Backoff({ minMs: 5, maxMs: 200 });
const EXPIRY_CHECK_MS = 250;

/** The session that sent a PUT. PUTs can finish out of order, so `slot` says which one has. */
export interface PutOwner {
  readonly pattern: PutPattern;
  put(slot: number, error: WalrusError | null): void;
}

/** Records that are sent together. */
export interface PutGroup {
  readonly bytes: Uint8Array;
  readonly owners: readonly PutOwner[];
  readonly slots: readonly number[];
  readonly startMs: number;
  readonly deadlineMs: number;
}

export interface PutServices {
  readonly context: ServerContext<'metadata' | 'session'>;
  readonly router: Router;
  readonly producerIds: ProducerIds;
  readonly queues: AppendQueues;
  /** Tells the owners of a group the outcome. */
  answer(group: PutGroup, error: WalrusError | null): void;
}

export class PutProducer {
  readonly #services: PutServices;
  readonly #name: PartitionName;
  readonly #pipeline: ProducerPipeline<PutGroup, null>;
  readonly #onProgress: () => void;
  #retryMs = RETRY_BACKOFF.minMs;
  #retryTimer: Timer | null = null;
  #expiryTimer: Timer | null = null;
  #isStopped = false;

  constructor(services: PutServices, name: PartitionName, onProgress: () => void) {
    this.#services = services;
    this.#name = name;
    this.#onProgress = onProgress;
    this.#pipeline = new ProducerPipeline<PutGroup, null>({
      windowMax: PIPELINE_WINDOW_MAX,
      send: (sending) => this.#send(sending),
      settled: (group, error) => {
        if (error === null) services.context.traffic.completed('produce', group.startMs);
        else services.context.traffic.failed('produce', name.topic);
        services.answer(group, error === null ? null : this.#explained(error));
      },
      needIdentity: () => void this.#takeIdentity(),
      paused: () => this.#rest(),
    });
  }

  /**
   * The error for a record that could not be stored in time. Without a metadata leader, no node can
   * take the place of a dead leader.
   */
  #explained(error: WalrusError): WalrusError {
    const isExplained = !error.retriable || isLasting(error);
    if (isExplained || this.#services.context.session.isFresh) return error;
    const why =
      'this node knows no metadata leader, perhaps because too few nodes are up for a quorum';
    const { code, message, details } = error;
    return new WalrusError(code, `${message}; ${why}`, { details, cause: error });
  }

  get isIdle(): boolean {
    return this.#pipeline.isIdle;
  }

  add(group: PutGroup): void {
    this.#pipeline.add(group, group.owners.length);
    this.#checkExpiry();
  }

  stop(error: WalrusError): void {
    this.#isStopped = true;
    this.#retryTimer?.cancel();
    this.#expiryTimer?.cancel();
    this.#pipeline.stop(error);
  }

  async #takeIdentity(): Promise<void> {
    try {
      const identity = await this.#services.producerIds.take();
      if (!this.#isStopped) this.#pipeline.setIdentity(identity);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      if (!this.#isStopped) this.#pipeline.identityFailed(error);
    }
  }

  #send({ batch: group, identity, baseSequence, attempt }: Sending<PutGroup>): void {
    stampProducer(group.bytes, identity, baseSequence);
    const { context, queues } = this.#services;
    const leftMs = Math.max(1, Math.ceil(group.deadlineMs - context.clock.monotonicMs()));
    const timeoutMs = Math.min(leftMs, ATTEMPT_MS_MAX);
    const done = (error: WalrusError | null): void => this.#answered(attempt, error);
    queues.recompression.conform(this.#name, [group.bytes], (batches) => {
      if (batches instanceof WalrusError) done(batches);
      else
        for (const batch of batches)
          queues.append(this.#name, { batch, acks: 'quorum', timeoutMs, done });
    });
  }

  #answered(attempt: number, error: WalrusError | null): void {
    if (this.#isStopped) return;
    if (error === null) {
      this.#retryMs = RETRY_BACKOFF.minMs;
      this.#pipeline.acknowledged(attempt, null);
    } else {
      this.#pipeline.failed(attempt, error);
    }
    if (this.#pipeline.isIdle) this.#onProgress();
  }

  #rest(): void {
    if (this.#retryTimer !== null || this.#isStopped) return;
    const delayMs = this.#retryMs;
    this.#retryMs = RETRY_BACKOFF.after(delayMs);
    this.#retryTimer = this.#services.context.clock.setTimer(delayMs, () => this.#resume());
  }

  #resume(): void {
    this.#retryTimer = null;
    this.#pipeline.resume();
  }

  #checkExpiry(): void {
    if (this.#expiryTimer !== null || this.#pipeline.isIdle) return;
    const { clock } = this.#services.context;
    this.#expiryTimer = clock.setTimer(EXPIRY_CHECK_MS, () => {
      this.#expiryTimer = null;
      const nowMs = clock.monotonicMs();
      this.#pipeline.expire((group) => group.deadlineMs <= nowMs);
      if (this.#pipeline.isIdle) this.#onProgress();
      this.#checkExpiry();
    });
  }
}
