/** The share partitions that this node leads: loads them, and serves long polls across them. */
import { assertDefined } from '../../../base/assert.ts';
import type { Timer } from '../../../base/system/clock.ts';
import { WalrusError } from '../../../base/errors.ts';
import { quoted } from '../../../base/text/quoting.ts';
import type { SegmentId } from '../../../base/units.ts';
import {
  type FailJobRequest,
  type FailedAction,
  type FailedJob,
  type FailedResolution,
  JOB_PAGE_COUNT,
  type ShareAck,
} from '../../../protocol/client/queues.ts';
import { asWalrusError } from '../../log/append/appender.ts';
import type { FetchServices } from '../../log/read/fetchState.ts';
import type { Fetcher } from '../../log/read/fetcher.ts';
import type { OffsetLookup } from '../../log/read/offsetLookup.ts';
import type { Reservation } from '../../log/read/responseBudget.ts';
import { groupRecordOf } from '../../state/groupQueries.ts';
import { partitionRecord } from '../../state/queries.ts';
import { type ShareName, type ShareProgress, isCopied, shareKey } from '../../state/shares.ts';
import { type FailedSelection, hasFailedBefore } from './failedRecords.ts';
import type { DeadLetters } from './deadLetters.ts';
import type { Dispatcher } from './dispatcher.ts';
import { type Demand, OpenDemand } from './demand.ts';
import { EarlyRecords } from './earlyRecords.ts';
import { IdleShares } from './idleShares.ts';
import { shareLeaderOf } from './shareLeader.ts';
import { type ReadAllowance, ShareReads } from './shareLog.ts';
import {
  type LockOwner,
  type LockedDelivery,
  SharePartition,
  type ShareServices,
} from './sharePartition.ts';
import { ShareStore } from './shareStore.ts';
import { ShareWatch } from './shareWatch.ts';
import { type Failure, type Outcome, withErrors } from './storedErrors.ts';

/** A long poll checks this often whether its partitions were moved, reset or deleted. */
const CHECK_MS = 1000;
/** Even a request that does not wait for new records waits this long for a read in progress. */
const READ_WAIT_MS = 1000;
/** How often partitions without workers are checked, and when they are unloaded. */
const SWEEP_MS = 15_000;
/** Workers on a quiet topic write this often, so that their queue is not evicted as idle. */
const KEEP_ALIVE_MS = 24 * 3_600_000;
/** Deferred reads that a request starts at once when the cache has nothing for it. */
const COLD_READ_COUNT = 2;
/** Acknowledgements in one request. */
const ACK_COUNT_MAX = 20_000;

/** How long a request waits for records. */
export interface ShareWait {
  readonly maxWaitMs: number;
  /** Whether an empty result must mean that the log had nothing more. */
  readonly confirmsEnd: boolean;
  /** Of the client's connection, if that is on this node. */
  readonly reservation?: Reservation;
}

export interface LockRequest extends LockOwner, Demand, ShareWait {
  /** @returns what to call if the locks are reported as failed, since they may have been stored. */
  readonly onLocked: (name: ShareName, delivery: LockedDelivery) => () => void;
  /** Why the client may no longer read a partition: a long poll can outlast that right. */
  readonly denialOf?: (name: ShareName) => WalrusError | null;
}

interface AcknowledgeOptions {
  /** Applies none unless all are valid. */
  readonly isAtomic?: boolean;
  readonly mayLinger?: boolean | undefined;
}

interface LockResult {
  /** The partitions that have records or a failure. */
  readonly results: ReadonlyMap<ShareName, LockedDelivery | WalrusError>;
  /** Whether the first record did not fit into the node's memory. */
  readonly lacksMemory: boolean;
  readonly lacksSlots: boolean;
}

/** What a long poll looks for. */
interface Search {
  readonly reads: ReadAllowance;
  /** @returns whether the poll has a result. */
  readonly visit: (name: ShareName, partition: SharePartition | WalrusError) => boolean;
  /** Whether a poll with a result needs no more. */
  readonly isMet: () => boolean;
}

export class LocalShares {
  /** The lock ids of the Kafka sessions on this node. */
  readonly sessionIds = new Set<string>();
  readonly #services: ShareServices;
  readonly #loaded = new Map<string, SharePartition>();
  readonly #idle: IdleShares;
  #sweepTimer: Timer | null = null;
  #isStopped = false;

  constructor(
    { context, progress }: FetchServices,
    fetcher: Fetcher,
    offsets: OffsetLookup,
    deadLetters: DeadLetters,
  ) {
    this.#services = {
      context,
      progress,
      reads: new ShareReads(context, fetcher),
      early: new EarlyRecords(context, progress),
      store: new ShareStore(context),
      offsets,
      deadLetters,
      waitingCounts: new Map(),
      hasSession: (lockId) => this.sessionIds.has(lockId),
    };
    this.#idle = new IdleShares(context, progress, (share) => {
      if (!this.#loaded.has(shareKey(share)) && this.#mayServe(share)) this.#open(share);
    });
    context.drain.waitForJobs(() =>
      [...this.#loaded.values()].some((each) => each.hasRunningJobs && each.isCurrent),
    );
    context.host.onAppended((segmentId) => this.#offerEarly(segmentId));
    context.metadata.onApplied(() => this.#sweepLater());
    this.#sweepLater();
  }

  /** Wakes the workers that wait for a partition, which may lock its new records early (Q10). */
  #offerEarly(segmentId: SegmentId): void {
    if (this.#loaded.size === 0) return;
    const { segments, shares } = this.#services.context.metadata.state;
    const segment = segments.get(segmentId);
    if (segment === undefined || !shares.isConsumed(segment)) return;
    for (const share of shares.ofPartition(segment)) {
      const partition = this.#loaded.get(shareKey(share));
      if (partition?.dispatcher === null) for (const waiter of partition.waiters) waiter();
    }
  }

  newLockId(): string {
    return this.#services.store.newId();
  }

  /** An unregistered start shares its boot epoch, and so its lock and write ids, with the next. */
  #mayServe(name: ShareName): boolean {
    const { storage, self } = this.#services.context;
    return (
      !this.#isStopped &&
      storage.isRegistered &&
      shareLeaderOf(this.#services.context, name) === self.nodeId
    );
  }

  #open(name: ShareName): SharePartition | WalrusError {
    const { metadata, clock } = this.#services.context;
    const key = shareKey(name);
    let partition = this.#loaded.get(key);
    if (partition?.isCurrent !== true) {
      partition?.close();
      const stored = metadata.state.shares.get(name);
      if (stored === undefined || !this.#mayServe(name)) return notShareLeader(name);
      partition = new SharePartition(this.#services, stored);
      this.#loaded.set(key, partition);
    }
    partition.usedMs = clock.monotonicMs();
    const { idleSinceMs } = groupRecordOf(metadata.state, name.group);
    if (idleSinceMs !== null && clock.wallMs() - idleSinceMs > KEEP_ALIVE_MS)
      void partition.store();
    return partition;
  }

  /** Locks records, from the first partitions that have any. */
  async acquire(names: readonly ShareName[], request: LockRequest): Promise<LockResult> {
    const reads = { leftCount: 0, deferredCount: 0 };
    const demand = new OpenDemand(request, reads, request.reservation);
    const results = new Map<ShareName, LockedDelivery | WalrusError>();
    const writes: Promise<unknown>[] = [];
    const visit: Search['visit'] = (name, opened) => {
      const partition = request.denialOf?.(name) ?? opened;
      if (request.state === 'InSession' && !this.sessionIds.has(request.lockId)) return true;
      if (request.reservation?.hasClientLeft === true) return true;
      if (partition instanceof WalrusError) {
        results.set(name, partition);
        return true;
      }
      const delivery = partition.acquire(request, demand);
      if (delivery !== null) {
        const onUnconfirmed = request.onLocked(name, delivery);
        writes.push(
          this.#confirm(partition, delivery).then((result) => {
            if (result !== null) results.set(name, result);
            if (result !== delivery) onUnconfirmed();
          }),
        );
      } else if (partition.log.failure !== null) results.set(name, partition.log.failure);
      return delivery !== null || demand.records === 0 || demand.lacksSlots;
    };
    await this.#poll(names, request, { reads, visit, isMet: () => demand.records === 0 });
    await Promise.all(writes);
    const lacksMemory = demand.records === 0 && demand.takenCount === 0;
    return { results, lacksMemory, lacksSlots: demand.lacksSlots };
  }

  /**
   * Waits until a delivery's locks are stored (Q1), and its records committed (Q10).
   * @returns null if those are not, so that the worker keeps waiting.
   */
  async #confirm(
    partition: SharePartition,
    delivery: LockedDelivery,
  ): Promise<LockedDelivery | WalrusError | null> {
    const { name } = partition;
    const [isStored, isCommitted] = await Promise.all([
      partition.store(),
      delivery.early === null || this.#services.early.whenCommitted(name, delivery.early),
    ]);
    if (!isCommitted) return null;
    return isStored ? delivery : notShareLeader(name);
  }

  /**
   * Resolves once a record is available, or after the wait.
   * @throws {WalrusError} NOT_LEADER
   */
  async whenAvailable(names: readonly ShareName[], maxWaitMs: number): Promise<void> {
    const reads = { leftCount: 0, deferredCount: 0 };
    const visit: Search['visit'] = (_, partition) => {
      if (partition instanceof WalrusError) throw partition;
      return partition.hasAvailable(reads);
    };
    await this.#poll(names, { maxWaitMs, confirmsEnd: false }, { reads, visit, isMet: () => true });
  }

  /** Visits the partitions, and then those that change, until there is a result. */
  async #poll(
    names: readonly ShareName[],
    { maxWaitMs, confirmsEnd, reservation }: ShareWait,
    search: Search,
  ): Promise<void> {
    const { clock } = this.#services.context;
    const startMs = clock.monotonicMs();
    const watch = new ShareWatch(clock);
    const unsubscribe = reservation?.onWaitsEnd(() => watch.wake());
    const check = (name: ShareName): boolean => {
      const partition = this.#open(name);
      if (partition instanceof SharePartition && watch.add(name, partition) && confirmsEnd)
        partition.moved();
      return search.visit(name, partition);
    };
    try {
      for (let due = names; reservation?.mayWait !== false;) {
        const deferred = visitAll(due, check, search);
        if (deferred === null) return;
        const leftMs =
          startMs +
          Math.max(maxWaitMs, watch.isReading(confirmsEnd) ? READ_WAIT_MS : 0) -
          clock.monotonicMs();
        if (leftMs <= 0) return;
        const changed = await watch.changed(Math.min(Math.ceil(leftMs), CHECK_MS));
        due = changed === null ? names : [...new Set([...changed, ...deferred])];
      }
    } finally {
      unsubscribe?.();
      watch.close();
    }
  }

  /**
   * Applies acknowledgements in this turn, and resolves once they are stored.
   * @returns the positions of those whose lock is gone.
   * @throws {WalrusError} NOT_LEADER, after which the outcome is unknown; MALFORMED.
   */
  async acknowledge(
    name: ShareName,
    acks: readonly ShareAck[],
    { isAtomic = false, mayLinger = false }: AcknowledgeOptions = {},
  ): Promise<number[]> {
    if (
      acks.length > ACK_COUNT_MAX ||
      acks.reduce((sum, { count }) => sum + count, 0) > ACK_COUNT_MAX
    ) {
      throw new WalrusError(
        'MALFORMED',
        `A request can acknowledge at most ${ACK_COUNT_MAX} records of a partition`,
      );
    }
    const hasReasons = acks.some(({ reason }) => reason !== '');
    const outcomes = hasReasons ? await this.#withErrors(name, acks) : acks;
    const partition = this.#open(name);
    if (partition instanceof WalrusError) throw partition;
    const lost = partition.acknowledge(outcomes, isAtomic);
    const isApplied = await (mayLinger ? partition.storeSoon() : partition.store());
    if (!isApplied) throw notShareLeader(name);
    return lost;
  }

  /** The partition may close meanwhile, so the caller opens it afterwards. */
  async #withErrors<Each extends Outcome>(
    name: ShareName,
    outcomes: readonly Each[],
  ): Promise<(Each & Failure)[]> {
    const opened = this.#open(name);
    if (opened instanceof WalrusError) throw opened;
    return await withErrors(outcomes, opened.log, this.#services.context.clock);
  }

  /**
   * Redrives or discards failed records.
   * @throws {WalrusError} NOT_LEADER, after which the outcome is unknown; CONFLICT.
   */
  async resolveFailed(
    name: ShareName,
    action: FailedAction,
    selection: FailedSelection = {},
  ): Promise<FailedResolution> {
    const opened = this.#open(name);
    if (opened instanceof WalrusError) throw opened;
    const result = opened.resolveFailed(action, selection);
    if (!(await opened.store())) throw notShareLeader(name);
    return result;
  }

  /**
   * Fails one job, as if its worker had rejected it.
   * @throws {WalrusError} NOT_LEADER, after which the outcome is unknown; OFFSET_OUT_OF_RANGE.
   */
  async fail(request: FailJobRequest): Promise<FailedJob> {
    const { topic, partition, offset, reason } = request;
    const [failure] = await this.#withErrors(request, [{ from: offset, count: 1, reason }]);
    const opened = this.#open(request);
    if (opened instanceof WalrusError) throw opened;
    const withinMs = opened.fail(offset, assertDefined(failure, 'Each outcome has a result'));
    if (!(await opened.store())) throw notShareLeader(request);
    if (withinMs !== null) return { withinMs };
    throw new WalrusError(
      'OFFSET_OUT_OF_RANGE',
      `Cannot fail offset ${offset} of ${topic}/${partition}: the job has ended, or is not due yet`,
    );
  }

  /** @throws {WalrusError} NOT_LEADER, also until a new leader has read the log. */
  upcoming(name: ShareName, key?: Uint8Array): ReturnType<Dispatcher['upcoming']> {
    const stored = this.#services.context.metadata.state.shares.get(name);
    if (stored !== undefined && isCopied(stored)) return [];
    const opened = this.#open(name);
    if (opened instanceof WalrusError) throw opened;
    if (opened.dispatcher?.isLoaded === false) throw notShareLeader(name);
    return opened.dispatcher?.upcoming(JOB_PAGE_COUNT, key) ?? [];
  }

  /** Any node can read a queue's records. */
  get reads(): ShareReads {
    return this.#services.reads;
  }

  /** A failed record is kept for as long as its topic has it. The next sweep retries. */
  #discardDeleted(stored: ShareProgress): void {
    const metadata = this.#services.context.metadata.state;
    const start = partitionRecord(metadata, stored.topic, stored.partition)?.logStartOffset ?? 0;
    if (isCopied(stored) || !hasFailedBefore(stored, start)) return;
    const { logger, bounds } = this.#services.context;
    const { group, topic, partition } = stored;
    const report = ({ discarded: count }: FailedResolution): void => {
      bounds.note('JobRetention');
      const fields = { group, topic, partition, count };
      logger.log('warn', 'failed records were deleted before their redrive', fields);
    };
    void this.resolveFailed(stored, 'discard', { endOffset: start }).then(report, asWalrusError);
  }

  /** Releases the locks of a Kafka session. */
  endSession(group: string, lockId: string): void {
    this.sessionIds.delete(lockId);
    for (const name of this.#services.context.metadata.state.shares.ofGroup(group)) {
      const partition = this.#loaded.get(shareKey(name));
      if (partition?.isCurrent === true)
        partition.release(
          ({ status }) => status.type === 'InSession' && status.lockId === lockId,
          'The consumer closed its session.',
        );
    }
  }

  #sweepLater(): void {
    const { clock, metadata } = this.#services.context;
    if (this.#sweepTimer !== null || this.#isStopped || metadata.state.shares.count === 0) return;
    this.#sweepTimer = clock.setTimer(SWEEP_MS, () => {
      this.#sweepTimer = null;
      this.#sweep();
      this.#sweepLater();
    });
  }

  /** Locks must expire, dead letters be written and jobs become due, even if no worker comes. */
  #sweep(): void {
    const { clock, metadata, self } = this.#services.context;
    const led: ShareProgress[] = [];
    for (const stored of metadata.state.shares.all()) {
      const isLed = shareLeaderOf(this.#services.context, stored) === self.nodeId;
      if (isLed) led.push(stored);
      if (isLed && this.#idle.needsLeader(stored)) this.#open(stored);
      this.#discardDeleted(stored);
    }
    this.#idle.watch(led);
    for (const [key, partition] of this.#loaded) {
      if (partition.isCurrent && clock.monotonicMs() - partition.usedMs < SWEEP_MS) continue;
      partition.close();
      this.#loaded.delete(key);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#sweepTimer?.cancel();
    this.#idle.watch([]);
    for (const partition of this.#loaded.values()) partition.close();
  }
}

/** @returns null if there is a result, or else the partitions whose reads were deferred. */
function visitAll(
  names: readonly ShareName[],
  visit: (name: ShareName) => boolean,
  { reads, isMet }: Search,
): ShareName[] | null {
  const deferred: ShareName[] = [];
  let hasResult = false;
  reads.leftCount = 0;
  for (const name of names) {
    const { deferredCount } = reads;
    if (visit(name)) hasResult = true;
    if (hasResult && isMet()) break;
    if (reads.deferredCount > deferredCount) deferred.push(name);
  }
  reads.leftCount = COLD_READ_COUNT;
  return hasResult || deferred.slice(0, COLD_READ_COUNT).some(visit) ? null : deferred;
}

/** The error after which a worker looks for the leader again. */
export function notShareLeader({ group, topic, partition }: ShareName): WalrusError {
  return new WalrusError(
    'NOT_LEADER',
    `Cannot serve ${topic}/${partition} for group ${quoted(group)}: its leader is changing, try again`,
  );
}
