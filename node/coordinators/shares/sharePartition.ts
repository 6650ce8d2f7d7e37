/**
 * A share partition on its leader (ADR 0260). It changes its window at once, and a worker hears of
 * a change only when the metadata has it (Q1). If a write does not win, the partition closes, and
 * the next request continues from whatever is stored.
 */
import { assert } from '../../../base/assert.ts';
import { LogThrottle } from '../../../base/scheduling/logThrottle.ts';
import type { Timer } from '../../../base/system/clock.ts';
import type { Random } from '../../../base/system/random.ts';
import {
  ALONE_SUFFIX,
  type FailedAction,
  type FailedResolution,
  type ShareAck,
  type ShareDelivery,
} from '../../../protocol/client/queues.ts';
import type { OffsetLookup } from '../../log/read/offsetLookup.ts';
import type { LogProgress } from '../../log/read/progress.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { partitionRecord } from '../../state/queries.ts';
import type { EarlyLock, ShareName, ShareProgress } from '../../state/shares.ts';
import type { Metadata } from '../../state/types.ts';
import { shareConfigsOf } from '../groups/groupConfigs.ts';
import { batchesOf } from './chunk.ts';
import type { DeadLetters } from './deadLetters.ts';
import { DeliveryDelay } from './deliveryDelay.ts';
import { OpenDemand } from './demand.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { EarlyRecords, EarlyRun } from './earlyRecords.ts';
import { type FailedSelection, resolveFailed } from './failedRecords.ts';
import { FailureHandler } from './failureHandler.ts';
import { HandoverPause } from './handoverPause.ts';
import { failJob, requeueJob } from './jobActions.ts';
import { type HeldRange, type RunningStatus, isBehindKey, isWaiting } from './jobStatus.ts';
import { KeyOrder } from './keyOrder.ts';
import {
  type ShareRules,
  abandoned,
  afterOutcome,
  afterPartialOutcome,
  endOfWait,
  holdsLock,
  interrupted,
  restoredRange,
} from './outcomes.ts';
import { isFullOfFailures, pendingCountMaxOf } from './pendingLimit.ts';
import { Schedule } from './schedule.ts';
import { Selection } from './selection.ts';
import { shareLeaderOf } from './shareLeader.ts';
import { type ReadAllowance, ShareLog, type ShareReads } from './shareLog.ts';
import { type ShareStore, hasLockEnds, withLockEnds } from './shareStore.ts';
import { ShareWindow } from './shareWindow.ts';
import { ShareWriter } from './shareWriter.ts';
import { WaitingBudget, type WaitingCounts } from './waitingBudget.ts';
import { type Failure, ownFailure } from './storedErrors.ts';
import { toStored } from './storedRanges.ts';
import { runsSuspectElsewhere } from './suspects.ts';

type Context = ServerContext<'bounds' | 'drain' | 'metadata' | 'self' | 'session' | 'storage'>;

/** How often running Kafka jobs are checked for a pending move. No lock is shorter. */
const HANDOVER_CHECK_MS = 1000;
const WARNING_INTERVAL_MS = 60_000;
/** Longer waits take several timers, since the longest delays overflow one. */
const TIMER_MS_MAX = 3_600_000;
/** The jobs that a dispatcher keeps ready for workers. So many also fit into one command. */
const READY_COUNT_MAX = 4000;
const DISPATCHERS = { ordered: KeyOrder, scheduled: Schedule } as const;

/** What the share partitions of a node are built on. */
export interface ShareServices {
  readonly context: Context;
  readonly progress: LogProgress;
  readonly reads: ShareReads;
  readonly early: EarlyRecords;
  readonly offsets: OffsetLookup;
  readonly store: ShareStore;
  readonly deadLetters: DeadLetters;
  readonly waitingCounts: WaitingCounts;
  readonly hasSession: (lockId: string) => boolean;
}

/** Who locks records. */
export interface LockOwner {
  readonly lockId: string;
  readonly state: 'Locked' | 'InSession';
  /** For operators. */
  readonly worker?: string | undefined;
  /** Whether it may lock records before their commit, and wait for that (Q10). */
  readonly mayLockEarly?: boolean;
}

/** Locked records, and the id that acknowledges them. */
export interface LockedDelivery extends ShareDelivery {
  readonly lockId: string;
  /** With it, they may be sent only once they are committed. */
  readonly early: EarlyLock | null;
}

export class SharePartition {
  readonly name: ShareName;
  /** Each is called whenever a record may have become available. */
  readonly waiters = new Set<() => void>();
  readonly log: ShareLog;
  /** Only in an ordered or scheduled queue. */
  readonly dispatcher: Dispatcher | null;
  usedMs = 0;
  readonly #services: ShareServices;
  readonly #window: ShareWindow;
  readonly #writer: ShareWriter;
  readonly #failures: FailureHandler;
  readonly #unsubscribe: () => void;
  #timer: Timer | null = null;
  #timerAtMs = Infinity;
  /** No lock ends before this. */
  #lockEndMs = -Infinity;
  #isWakePlanned = false;
  readonly #random: Random;
  readonly #handover: HandoverPause;
  readonly #logThrottle = new LogThrottle(WARNING_INTERVAL_MS);
  #isClosed = false;

  constructor(services: ShareServices, stored: ShareProgress) {
    const { group, topic, partition, nextOffset } = stored;
    const { context, store } = services;
    this.name = { group, topic, partition };
    this.#services = services;
    const random = (this.#random = store.newRandom());
    this.#handover = new HandoverPause(context, this.name);
    const rules = this.#rules();
    const { mode, isCommitted } = rules.configs;
    const pending = withLockEnds(stored, endOfWait(rules.configs.lockMs, rules).untilMs);
    const window = (this.#window = new ShareWindow({ nextOffset, pending }, (each) =>
      restoredRange(each, rules, services.hasSession),
    ));
    if (!hasLockEnds(stored)) for (const range of [...window.locked]) window.put(range);
    const wakeAt = (atMs: number): void => this.#wakeAt(atMs);
    const log = (this.log = new ShareLog({ ...services, name: this.name, wakeAt }));
    log.trim(0, isCommitted);
    const writer = (this.#writer = new ShareWriter(stored, {
      store,
      window,
      clock: context.clock,
      encode: (range) => toStored(range, this.#metadata),
      waiting: () => this.dispatcher?.waiting,
      onEnd: (isStored) => (isStored ? this.#continue() : this.close()),
    }));
    const host = { ...services, stored, window, log, writer, random, wakeAt };
    this.#failures = new FailureHandler({ ...host, warn: (...args) => this.#warn(...args) });
    const logStartOffset = (): number => this.#logStartOffset;
    if (mode === 'plain') this.dispatcher = null;
    else {
      const budget = new WaitingBudget(context, services.waitingCounts, this.name, mode);
      this.dispatcher = new DISPATCHERS[mode]({ ...host, budget, logStartOffset });
    }
    this.#unsubscribe = services.progress.onMove(topic, (moved) => {
      if (moved !== null && moved !== partition) return;
      this.moved();
      this.#wake();
    });
    if (pending.some(({ state }) => state === 'InSession')) void this.store();
    this.#tick();
  }

  get #metadata(): Metadata {
    return this.#services.context.metadata.state;
  }

  get #logStartOffset(): number {
    const { topic, partition } = this.name;
    return partitionRecord(this.#metadata, topic, partition)?.logStartOffset ?? 0;
  }

  /** Whether this node still leads, and nobody else has changed or deleted the progress. */
  get isCurrent(): boolean {
    const { self } = this.#services.context;
    const stored = this.#metadata.shares.get(this.name);
    const own = this.#writer;
    const isOwn = stored?.changedAt === own.stored.changedAt || stored?.writeId === own.writeId;
    return (
      !this.#isClosed && isOwn && shareLeaderOf(this.#services.context, this.name) === self.nodeId
    );
  }

  /** Whether a Kafka worker holds a record, or its outcome is not stored yet. */
  get hasRunningJobs(): boolean {
    return (
      this.#window.counts.InSession > 0 ||
      this.#writer.stored.pending.flat().some(({ state }) => state === 'InSession')
    );
  }

  #rules(): ShareRules {
    const { clock } = this.#services.context;
    return {
      configs: shareConfigsOf(this.#metadata, this.name.group),
      nowMs: clock.monotonicMs(),
      wallMs: clock.wallMs(),
      random: this.#random,
    };
  }

  /** The log may have grown. */
  moved(): void {
    this.log.moved();
    this.dispatcher?.moved();
    this.#dispatch();
  }

  /** Whether `acquire` would find a record. */
  hasAvailable(reads: ReadAllowance): boolean {
    const demand = new OpenDemand({ records: 1, bytes: 1 }, reads);
    return this.#select(demand, this.#rules(), true).records.length > 0;
  }

  /** Locks available records. They may be sent only after `store`. */
  acquire(owner: LockOwner, demand: OpenDemand): LockedDelivery | null {
    const { lockId, state, worker, mayLockEarly = false } = owner;
    assert(!this.#isClosed, 'A closed share partition locks nothing');
    if (state === 'InSession' && this.#handover.isPaused) return null;
    const rules = this.#rules();
    const { runs, records, earlyIn } = this.#select(demand, rules, mayLockEarly);
    if (records.length === 0) return null;
    const { dueMs, untilMs } = endOfWait(rules.configs.lockMs, rules);
    const isAlone = runs[0]?.suspicion === 'suspect' && state === 'Locked';
    const status = { type: state, lockId: isAlone ? lockId + ALONE_SUFFIX : lockId, untilMs };
    const lock = { status, dueMs, worker, sinceMs: Math.floor(rules.wallMs) };
    for (const run of runs) this.#window.lock({ ...run, ...lock });
    const { Locked, InSession } = this.#window.counts;
    assert(Locked + InSession <= rules.configs.lockCountMax, 'A delivery keeps the lock limit');
    this.#lockEndMs = Math.min(this.#lockEndMs, dueMs);
    this.#tickAt(state === 'InSession' ? rules.nowMs + HANDOVER_CHECK_MS : dueMs);
    const ranges = runs.map(({ from, count, deliveryCount }) => ({ from, count, deliveryCount }));
    const { partition } = this.name;
    const early = earlyIn === null ? null : this.#writer.noteEarlyLock(earlyIn);
    return { partition, ranges, batches: batchesOf(records), lockId: status.lockId, early };
  }

  #readEarly(): EarlyRun | null {
    const run = this.#services.early.read(this.name, this.#window.nextOffset);
    return run !== null && this.#writer.mayLockEarlyIn(run.segmentId) ? run : null;
  }

  /** How many more records may become pending. */
  get #freeCount(): number {
    const { Waiting, Locked, InSession, Dead } = this.#window.counts;
    return pendingCountMaxOf(this.#metadata) - (Waiting + Locked + InSession + Dead);
  }

  get #newCountMax(): number {
    return isFullOfFailures(this.#metadata, this.#writer.stored) ? 0 : this.#freeCount;
  }

  #select(demand: OpenDemand, rules: ShareRules, mayLockEarly: boolean): Selection {
    this.#followRetention(rules);
    const { log, dispatcher } = this;
    const delay = new DeliveryDelay(this.#metadata, this.name);
    const selection = new Selection(
      {
        window: this.#window,
        log,
        rules,
        newCountMax: this.#newCountMax,
        delay,
        dispatcher,
        runsSuspectElsewhere: () => runsSuspectElsewhere(this.#metadata, this.name, rules.wallMs),
        readEarly: () => (mayLockEarly ? this.#readEarly() : null),
      },
      demand,
    );
    if (this.#window.hasChanges) void this.storeSoon();
    this.#tickAt(selection.dueMs);
    return selection;
  }

  #dispatch(): void {
    if (this.dispatcher === null || this.#isClosed) return;
    const window = this.#window;
    const rules = this.#rules();
    this.#followRetention(rules);
    window.due.advance(rules);
    const readyCount = READY_COUNT_MAX - Math.max(window.due.newCount, window.revivedCount);
    this.dispatcher.dispatch(rules, { newCount: this.#newCountMax, readyCount });
    if (this.#writer.hasChanges) void this.store();
  }

  /** Settles what retention has deleted. Locks, dead letters and markers run their course. */
  #followRetention({ configs }: ShareRules): void {
    const window = this.#window;
    const start = this.#logStartOffset;
    const isLost = (range: HeldRange): boolean => isWaiting(range) && !isBehindKey(range);
    if (window.nextOffset < start || window.overlapping(0, start).some(isLost)) {
      this.#services.context.bounds.note('JobRetention');
      this.#warn('records were deleted before their queue had finished them', {});
      window.nextOffset = Math.max(window.nextOffset, start);
      window.edit(0, start, (range) => (isLost(range) ? null : range));
      void this.store();
    }
    this.log.trim(window.startOffset, configs.isCommitted);
  }

  /**
   * Applies acknowledgements. The result may be sent only after `store`.
   * @param isAtomic - Applies none unless all are valid.
   * @returns the positions of those that are not.
   */
  acknowledge(acks: readonly (ShareAck & Failure)[], isAtomic: boolean): number[] {
    const window = this.#window;
    const rules = this.#rules();
    const isValid = (ack: ShareAck): boolean =>
      (ack.outcome !== 'renew' || rules.configs.mayRenew) && holdsLock(window, ack);
    if (isAtomic && !acks.every(isValid)) return [...acks.keys()];
    const lost: number[] = [];
    for (const [at, ack] of acks.entries()) {
      if (ack.outcome === 'requeue') {
        if (ack.count === 1 && this.#requeue(ack.from)) this.#writer.failures.forget(ack.from);
        else lost.push(at);
        continue;
      }
      const apply = isValid(ack) ? afterOutcome : afterPartialOutcome;
      if (apply !== afterOutcome) lost.push(at);
      window.edit(ack.from, ack.from + ack.count, (range) => apply(range, ack, rules));
    }
    // A renewal shortens a lock if the config has.
    this.#lockEndMs = Math.min(this.#lockEndMs, rules.nowMs + rules.configs.lockMs);
    this.#wake();
    return lost;
  }

  #requeue(offset: number): boolean {
    return requeueJob(this.#window, offset, this.#freeCount > 0);
  }

  /** As `failJob`. The result may be sent only after `store`. */
  fail(offset: number, failure: Failure): number | null {
    const withinMs = failJob(this.#window, offset, failure, this.#rules().nowMs);
    this.#wake();
    return withinMs;
  }

  /** Redrives or discards failed records. The result may be sent only after `store`. */
  resolveFailed(action: FailedAction, selection: FailedSelection): FailedResolution {
    this.#followRetention(this.#rules());
    const result = resolveFailed(this.#writer.stored, {
      endOffset: Infinity,
      ...selection,
      action,
      logStartOffset: this.#logStartOffset,
      notes: this.#writer.failures,
      requeue: (offset) => this.#requeue(offset),
      onDiscarded: ({ from, count }) =>
        this.#window.edit(from, from + count, (range) =>
          range.status.type === 'Blocking' ? null : range,
        ),
    });
    this.#wake();
    return result;
  }

  /** Releases the locks that meet a condition. */
  release(isOver: (range: HeldRange<RunningStatus>) => boolean, reason: string): void {
    const over = [...this.#window.locked].filter(isOver);
    if (over.length === 0) return;
    const rules = this.#rules();
    for (const range of over)
      for (const part of abandoned(range, ownFailure(reason), rules)) this.#window.put(part);
    this.#wake();
    void this.store();
  }

  /** @returns whether the metadata has all changes so far. That also confirms this leader. */
  store(): Promise<boolean> {
    return this.#writer.store();
  }

  /** As `store`, but shares the next write if that comes soon, so that no lock waits behind it. */
  storeSoon(): Promise<boolean> {
    return this.#writer.storeSoon();
  }

  /** A write makes space for more jobs, and a selection may have failed some. */
  #continue(): void {
    if (this.dispatcher !== null || this.#window.counts.Dead > 0) this.#wake();
  }

  /** A dispatcher may read for a long time, so it continues in a later turn. */
  #wakeAt(atMs: number): void {
    const { clock } = this.#services.context;
    if (atMs > clock.monotonicMs()) this.#tickAt(atMs);
    else if (this.dispatcher === null) this.#wake();
    else if (!this.#isWakePlanned) {
      this.#isWakePlanned = true;
      clock.defer(() => {
        this.#isWakePlanned = false;
        if (this.isCurrent) this.#wake();
        else this.close();
      });
    }
  }

  #wake(): void {
    this.#dispatch();
    for (const waiter of [...this.waiters]) waiter();
    if (this.#window.counts.Dead === 0 || this.#failures.isBusy || this.#isClosed) return;
    this.#handleFailures().catch((bug: unknown) => this.#services.context.onBug(bug));
  }

  async #handleFailures(): Promise<void> {
    if (!(await this.#failures.handleSome(this.#rules(), this.#logStartOffset))) return;
    if (this.isCurrent) this.#wake();
    else this.close();
  }

  #tickAt(atMs: number): void {
    if (atMs >= this.#timerAtMs || this.#isClosed) return;
    const { clock } = this.#services.context;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    this.#timer = clock.setTimer(
      Math.min(Math.max(1, atMs - clock.monotonicMs()), TIMER_MS_MAX),
      () => {
        this.#timerAtMs = Infinity;
        if (this.isCurrent) this.#tick();
        else this.close();
      },
    );
  }

  #tick(): void {
    const nowMs = this.#services.context.clock.monotonicMs();
    if (nowMs >= this.#lockEndMs) {
      this.release(({ dueMs }) => dueMs <= nowMs, 'The lock expired.');
      const ends = [...this.#window.locked].map(({ dueMs }) => dueMs);
      this.#lockEndMs = ends.reduce((a, b) => Math.min(a, b), Infinity);
    }
    this.#limitHandover(nowMs);
    this.#tickAt(this.#lockEndMs);
    this.#wake();
  }

  /** Q5: a worker that renews its lock forever does not keep its node from leaving. */
  #limitHandover(nowMs: number): void {
    const window = this.#window;
    const { bounds, logger } = this.#services.context;
    const jobCount = window.counts.InSession;
    if (jobCount === 0) return;
    this.#tickAt(nowMs + HANDOVER_CHECK_MS);
    if (!this.#handover.isOverdue) return;
    bounds.note('RunningJobs');
    logger.log('warn', 'a leader moves before its jobs have finished', { ...this.name, jobCount });
    for (const range of [...window.locked])
      if (range.status.type === 'InSession') window.put(interrupted(range));
    void this.store();
  }

  #warn(message: string, fields: Readonly<Record<string, string>>): void {
    const { clock, logger } = this.#services.context;
    if (!this.#logThrottle.allows(clock.monotonicMs())) return;
    logger.log('warn', message, { ...this.name, ...fields });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#unsubscribe();
    this.#writer.close();
    this.dispatcher?.close();
    this.log.close();
    this.#wake();
  }
}
