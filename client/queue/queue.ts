/**
 * A worker of a queue: receives jobs, runs a handler for each, and renews their locks meanwhile.
 */
import { FUNCTION, checkArgument } from '../../base/arguments.ts';
import { type Timer, sleep } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { within } from '../../base/scheduling/within.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { ReceiveResponse, ShareAck } from '../../protocol/client/queues.ts';
import { onAbort } from '../abort.ts';
import { type CloseOptions, timeoutMsOf } from '../closing.ts';
import { closed } from '../net/pool.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import { SentRecords } from '../producer/sentRecords.ts';
import { type ClientWorld, backOffMs } from '../world.ts';
import { AcceptBarrier } from './acceptBarrier.ts';
import { Acknowledger } from './acknowledger.ts';
import { failureLog } from './failureLog.ts';
import { type Claim, type Job, claimsOf, jobOf, recurringJobOf } from './job.ts';
import { withTimeout } from './jobTimeout.ts';
import { QueueLink } from './queueLink.ts';
import type { QueueOptions } from './queueOptions.ts';
import { reasonOf } from './reason.ts';
import { type Occurrence, occurrenceOf } from './recurring/occurrence.ts';
import type { Series } from './recurring/series.ts';
import { traceJob } from './traceJob.ts';

/** Also how long `close` may wait for a poll. */
const POLL_MS = 1000;
const TICK_MS = 100;
/** A worker fetches ahead as many jobs as it ends in one tick, so slow handlers hoard nothing. */
const PREFETCH_COUNT_MAX = 500;
/** A prefetched job that has not started by then goes back to the other workers. */
const PREFETCHED_MS_MAX = 500;
/** How long a suspect job waits for the running ones, and then how long new ones wait for it. */
const ALONE_MS_MAX = 300_000;
/** How long a worker whose time is up tries to give its jobs back. That outlasts a poll. */
const GIVE_BACK_MS_MAX = 2 * POLL_MS;
/**
 * How often a job runs again, alone, before a failed send costs it an attempt. The first time, its
 * `send` may only throw the earlier failure.
 */
const RERUN_COUNT_MAX = 2;

/** Returning accepts the job, and throwing releases it for another attempt. */
export type JobHandler<Value = Buffer, Key = Buffer> = (job: Job<Value, Key>) => unknown;

export class Queue<Value = Buffer, Key = Buffer> {
  readonly #world: ClientWorld;
  readonly #options: QueueOptions<Value, Key>;
  readonly #link: QueueLink;
  readonly #acks: Acknowledger;
  readonly #sent: SentRecords;
  readonly #barrier: AcceptBarrier;
  readonly #series: Series;
  readonly #running = new Set<Claim>();
  /** Jobs that wait to run again, because a send has failed that may be another job's. */
  readonly #reruns: Claim[] = [];
  readonly #prefetched: Claim[] = [];
  readonly #ended = Promise.withResolvers<undefined>();
  readonly #cleanups: (() => void)[];
  /** How many jobs ended in this tick, and in the one before. */
  #endedCounts: [number, number] = [0, 0];
  #wake: (() => void) | null = null;
  #timer: Timer | null = null;
  #state: 'New' | 'Running' | 'Closing' | 'Ended' = 'New';
  #receiving = Promise.resolve();
  #failure: Error | null = null;

  /** Created by `client.queue`. */
  constructor(
    context: SenderContext & { readonly series: Series },
    options: QueueOptions<Value, Key>,
    onEnd: () => void,
  ) {
    this.#world = context.world;
    this.#options = {
      ...options,
      onError: options.onError ?? failureLog(context.world, options.group),
    };
    this.#series = context.series;
    this.#link = new QueueLink(context);
    this.#acks = new Acknowledger({
      ...options,
      world: context.world,
      link: this.#link,
      onLost: (claim) => this.#lose(claim),
      onFailure: (error) => this.#onFailure(error),
    });
    this.#sent = context.sent ?? new SentRecords();
    this.#barrier = new AcceptBarrier(this.#sent, (claim, error) => this.#settled(claim, error));
    this.#ended.promise.catch(() => undefined); // `run` and `close` report it
    this.#cleanups = [onEnd, () => this.#series.stop()];
    this.#cleanups.push(onAbort(options.signal, (reason) => this.#end(reason)));
  }

  /**
   * Runs a handler for each job, until the worker is closed. It outlasts outages of any length.
   * @throws {WalrusError} TOPIC_NOT_FOUND or GROUP_NOT_FOUND after a deletion, NOT_AUTHORIZED.
   */
  async run(handler: JobHandler<Value, Key>): Promise<void> {
    checkArgument('The argument of run()', handler, FUNCTION);
    if (this.#state === 'Running')
      throw new WalrusError('INVALID_CONFIG', 'This worker already runs a handler');
    if (this.#state === 'New') {
      this.#state = 'Running';
      this.#tick();
      void this.#work(handler);
    }
    await this.#ended.promise;
  }

  /**
   * Takes no more jobs, and waits for the running ones and the records that they have sent. So a
   * handler must not await it.
   * @throws {WalrusError} if their outcomes could not be stored; TIMED_OUT after `timeoutMs`. The
   *   jobs that still run are then aborted, and given back with their attempts unused.
   */
  async close(options: CloseOptions = {}): Promise<void> {
    const timeoutMs = timeoutMsOf(options);
    if (this.#state === 'Ended') return;
    if (this.#state === 'New') this.#end(null);
    else this.#stop();
    if (
      timeoutMs < Infinity &&
      !(await within(this.#world.clock, timeoutMs, this.#ended.promise))
    ) {
      await Queue.interrupt(this);
      throw new WalrusError('TIMED_OUT', `The worker was still busy after ${timeoutMs} ms`);
    }
    await this.#ended.promise;
  }

  /** Ends a worker that is closing, and gives its jobs to the others. It never rejects. */
  static async interrupt<Value, Key>(queue: Queue<Value, Key>): Promise<void> {
    if (queue.#state === 'Ended') return;
    queue.#stop();
    queue.#giveBack(Infinity);
    for (const claim of queue.#heldClaims) {
      if (!claim.isLost) queue.#finish(claim, 'return');
      claim.controller.abort(closed());
    }
    // A poll that is still open may get the very jobs that go back.
    const flushed = queue.#receiving.then(() => queue.#acks.flush());
    await within(queue.#world.clock, GIVE_BACK_MS_MAX, flushed);
    queue.#end(null);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Ends at once. The running jobs are delivered again when their locks expire. */
  abort(): void {
    this.#end(null);
  }

  async #work(handler: JobHandler<Value, Key>): Promise<void> {
    this.#receiving = this.#receive(handler)
      .catch((error: unknown) => this.#fail(error))
      .then(() => this.#giveBack(Infinity));
    await this.#receiving;
    while (this.#busyCount > 0) await this.#changed();
    for (const claim of this.#reruns.splice(0)) this.#finish(claim, 'return');
    await this.#acks.flush();
    this.#end(this.#failure);
  }

  get #heldClaims(): Set<Claim> {
    return new Set([...this.#running, ...this.#barrier.claims, ...this.#reruns]);
  }

  get #busyCount(): number {
    return this.#running.size + this.#barrier.claims.size;
  }

  async #receive(handler: JobHandler<Value, Key>): Promise<void> {
    const { group, topic, concurrency = 1 } = this.#options;
    const { clock } = this.#world;
    for (let failures = 0, lacksSlots = false; this.#state === 'Running';) {
      const rerun = this.#reruns.shift();
      if (rerun !== undefined) {
        await this.#runAlone(rerun, handler);
        continue;
      }
      // A last attempt is never prefetched, so prefetching pauses while one waits.
      const aheadCount: number = lacksSlots
        ? 0
        : Math.min(Math.max(...this.#endedCounts), PREFETCH_COUNT_MAX);
      const freeSlots = concurrency - this.#running.size - this.#prefetched.length;
      const maxRecords = freeSlots + aheadCount;
      if (maxRecords <= aheadCount / 2) {
        await this.#changed();
        continue;
      }
      const askedMs = clock.monotonicMs();
      const response: ReceiveResponse | WalrusError = await this.#link.send(APIS.Receive, {
        group,
        topic,
        maxRecords,
        maxWaitMs: POLL_MS,
        mayCreate: false,
        freeSlots: Math.max(0, freeSlots),
      });
      failures = response instanceof WalrusError ? failures + 1 : 0;
      if (response instanceof WalrusError) {
        if (!response.retriable) throw response;
        this.#report(response);
        this.#series.doubt();
        await sleep(clock, backOffMs(this.#world, failures));
      } else {
        this.#series.restartEnded((error) => this.#report(error));
        lacksSlots = response.lacksSlots === true;
        if (response.deliveries.length > 0) await this.#take(response, askedMs, handler);
      }
    }
  }

  async #take(
    response: ReceiveResponse,
    askedMs: number,
    handler: JobHandler<Value, Key>,
  ): Promise<void> {
    this.#link.prefer(response.nodeId);
    const claims = claimsOf(this.#world, this.#options, response, askedMs);
    // After a long poll or a slow response the locks are probably fresh, and after a freeze they
    // are gone. Only the node can tell which.
    if (claims[0]?.needsRenewal(this.#world.clock.monotonicMs()) === true) {
      for (const claim of claims) this.#acks.renew(claim);
      await this.#acks.flush();
    }
    if (claims[0]?.isSuspect === true) await this.#runAlone(claims[0], handler);
    else this.#start(claims, handler);
  }

  #start(claims: readonly Claim[], handler: JobHandler<Value, Key>): void {
    const freeCount = (this.#options.concurrency ?? 1) - this.#running.size;
    for (let left = Math.min(freeCount, this.#prefetched.push(...claims)); left > 0; left -= 1)
      void this.#runJobs(handler);
  }

  /** If this job kills the worker or sends a bad record, no other is running or unacknowledged. */
  async #runAlone(claim: Claim, handler: JobHandler<Value, Key>): Promise<void> {
    await this.#waitUntil(() => !this.#running.has(claim)); // its last run may still hold a slot
    this.#running.add(claim); // which renews its lock
    await this.#waitUntil(() => this.#busyCount === 1);
    await this.#acks.flush();
    this.#running.delete(claim);
    this.#start([claim], handler);
    await this.#waitUntil(() => !this.#running.has(claim) && !this.#barrier.claims.has(claim));
  }

  async #waitUntil(isMet: () => boolean): Promise<void> {
    const { clock } = this.#world;
    const untilMs = clock.monotonicMs() + ALONE_MS_MAX;
    while (this.#state === 'Running' && !isMet() && clock.monotonicMs() < untilMs)
      await within(clock, TICK_MS, this.#changed());
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  /** Runs prefetched jobs one after the other. */
  async #runJobs(handler: JobHandler<Value, Key>): Promise<void> {
    while (this.#state === 'Running') {
      const claim = this.#prefetched.shift();
      if (claim === undefined) return;
      const startMs = this.#world.clock.monotonicMs();
      if (!this.#holdsLock(claim, startMs)) {
        this.#finish(claim, 'return');
        this.#wake?.();
        continue;
      }
      this.#running.add(claim);
      let failure: string | null = null;
      let isSendFailure = false;
      claim.earlierFailure = this.#sent.lastFailure;
      try {
        await withTimeout(
          this.#world.clock,
          this.#options.jobTimeoutMs,
          claim,
          this.#runJob(claim, handler),
        );
        // The node may still hold the lock, and would accept a job that was given up.
        if (claim.isLost && claim.isSignalTaken) failure = reasonOf(claim.controller.signal.reason);
      } catch (error) {
        failure = reasonOf(error);
        isSendFailure = this.#sent.isLastReport(error);
        if (!claim.hasEnded && claim.retryAfterMs === null) this.#report(error, claim);
      }
      this.#conclude(claim, failure, isSendFailure);
      if (this.#world.clock.monotonicMs() - startMs < TICK_MS) this.#endedCounts[0] += 1;
      // A handler that only computes would keep outcomes and timers waiting for the whole prefetch.
      else await sleep(this.#world.clock, 0);
      this.#running.delete(claim);
      this.#wake?.();
      this.#wake = null;
    }
  }

  #conclude(claim: Claim, failure: string | null, isSendFailure: boolean): void {
    if (claim.hasEnded) return;
    if (claim.rejection !== null) this.#finish(claim, 'reject', claim.rejection);
    else if (claim.retryAfterMs !== null) this.#finish(claim, 'postpone', failure ?? '');
    else if (failure === null) this.#barrier.add(claim);
    else if (isSendFailure) this.#rerun(claim, failure);
    else this.#finish(claim, 'release', failure);
  }

  #settled(claim: Claim, error: WalrusError | null): void {
    if (error === null) this.#finish(claim, 'accept');
    else {
      this.#report(error, claim);
      this.#rerun(claim, reasonOf(error));
    }
    this.#wake?.();
  }

  #rerun(claim: Claim, reason: string): void {
    claim.rerunCount += 1;
    if (claim.rerunCount > RERUN_COUNT_MAX) this.#finish(claim, 'release', reason);
    // Its reruns follow each other, or each `send` could throw the failure of another job's rerun.
    else if (claim.rerunCount > 1) this.#reruns.unshift(claim);
    else this.#reruns.push(claim);
  }

  #finish(claim: Claim, outcome: ShareAck['outcome'], reason = ''): void {
    if (claim.hasEnded) return;
    claim.hasEnded = true;
    this.#acks.add(claim, outcome, reason);
  }

  #runJob(claim: Claim, handler: JobHandler<Value, Key>): unknown {
    const occurrence = occurrenceOf(claim.record);
    const job = occurrence === null ? jobOf(claim, this.#options) : this.#admit(claim, occurrence);
    if (!(job instanceof Promise)) return traceJob(this.#world, this.#options, job, handler);
    return job.then((ready) => {
      if (ready === null) return undefined;
      // The lock may have been lost, or the worker aborted, while the job was prepared.
      this.#holdsLock(claim, this.#world.clock.monotonicMs());
      claim.controller.signal.throwIfAborted();
      return traceJob(this.#world, this.#options, ready, handler);
    });
  }

  async #admit(claim: Claim, occurrence: Occurrence): Promise<Job<Value, Key> | null> {
    const onError = (error: unknown): void => this.#report(error, claim);
    const isAdmitted = await this.#series.admit(claim, occurrence, onError);
    return isAdmitted ? recurringJobOf(claim, occurrence) : null;
  }

  #tick(): void {
    const nowMs = this.#world.clock.monotonicMs();
    this.#timer = this.#world.clock.setTimer(TICK_MS, () => this.#tick());
    this.#endedCounts = [0, this.#endedCounts[0]];
    this.#giveBack(nowMs - PREFETCHED_MS_MAX);
    for (const claim of [...this.#heldClaims, ...this.#prefetched]) {
      if (!claim.hasEnded && this.#holdsLock(claim, nowMs) && claim.needsRenewal(nowMs))
        this.#acks.renew(claim);
    }
  }

  /** Gives a job up if its lock may have expired. */
  #holdsLock(claim: Claim, nowMs: number): boolean {
    if (claim.mayHaveExpired(nowMs)) this.#lose(claim);
    return !claim.isLost;
  }

  /** Returns the prefetched jobs that arrived before a time. */
  #giveBack(beforeMs: number): void {
    const count = this.#prefetched.findLastIndex(({ arrivedMs }) => arrivedMs < beforeMs) + 1;
    for (const claim of this.#prefetched.splice(0, count)) this.#finish(claim, 'return');
  }

  #lose(claim: Claim): void {
    if (claim.isLost) return;
    claim.isLost = true;
    this.#series.doubt();
    const { topic, partition, offset } = claim.record;
    const error = new WalrusError(
      'FENCED',
      `The lock on offset ${offset} of ${topic}/${partition} is lost: the job may run again`,
    );
    claim.controller.abort(error);
    this.#report(error, claim);
  }

  #report(error: unknown, claim?: Claim): void {
    try {
      if (this.#state !== 'Ended') this.#options.onError?.(error, claim?.place);
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  #onFailure(error: unknown): void {
    if (this.#state === 'Running' && isWalrusError(error) && error.retriable) this.#report(error);
    else this.#fail(error);
  }

  #fail(error: unknown): void {
    this.#failure ??= error as Error;
    this.#stop();
  }

  #stop(): void {
    if (this.#state === 'Running') this.#state = 'Closing';
    this.#wake?.();
  }

  #end(failure: Error | null): void {
    this.#state = 'Ended';
    this.#timer?.cancel();
    this.#acks.stop();
    for (const { controller } of this.#running) controller.abort(failure ?? closed());
    for (const cleanup of this.#cleanups.splice(0)) cleanup();
    if (failure === null) this.#ended.resolve(undefined);
    else this.#ended.reject(failure);
  }
}
