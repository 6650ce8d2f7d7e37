/**
 * The progress of share groups (ADR 0260), and the commands that change it. An offset below
 * `nextOffset` that is in no pending range is settled, so gaps and finished records take no space.
 * Records are immutable and replaced as a whole.
 */
import { innerMap } from '../../base/innerMap.ts';
import type { LogIndex, SegmentId } from '../../base/units.ts';
import { type OffsetRange, sizeOf } from './offsetRanges.ts';
import {
  type PendingPages,
  type PendingRange,
  type RangeUpdate,
  countRanges,
  findLastRange,
  fitBetween,
} from './pendingRanges.ts';

/**
 * What an ordered or scheduled queue stores about the jobs that wait in the log (ADR 0700). They
 * are below `nextOffset`, and in no pending range.
 */
export interface WaitingJobs {
  readonly mode: 'ordered' | 'scheduled';
  readonly count: number;
  /** No job waits below this offset. */
  readonly fromOffset: number;
  /** `count` covers the log up to here. */
  readonly countedTo: number;
  /** The time and offset of the last scheduled job that has stopped waiting because it was due. */
  readonly watermarkMs: number;
  readonly watermarkOffset: number;
}

/** Names a share partition: one partition, as one group consumes it. */
export interface ShareName {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
}

/** A record that has failed permanently, and has no dead letter. */
export interface FailedRecord {
  readonly offset: number;
  readonly deliveryCount: number;
  readonly failedAtMs: number;
  readonly reason: string;
}

/** How the failures of a share partition change. */
export interface FailureChanges {
  /** With or without a dead letter. */
  readonly failedCount: number;
  readonly kept: readonly FailedRecord[];
  /** Offsets that are no longer kept, also of `kept`. */
  readonly forgotten: readonly number[];
}

/** The same from feature level 10, which keeps older failed records as ranges. */
export interface RangeChanges extends FailureChanges {
  /** What is removed from those ranges. */
  readonly forgottenRanges: readonly OffsetRange[];
}

/** The same with the jobs that wait in the log. */
export interface JobChanges extends RangeChanges {
  readonly waiting?: WaitingJobs | undefined;
}

/** Says that an update locks records of a segment that may not be committed yet (Q10). */
export interface EarlyLock {
  readonly segmentId: SegmentId;
  /** The offset after the last of them. */
  readonly endOffset: number;
}

/** The changes of an update from feature level 11. */
export interface EarlyChanges extends JobChanges {
  readonly early?: EarlyLock | undefined;
}

export interface ShareProgress extends ShareName {
  /** The index of the command that set it last. */
  readonly changedAt: LogIndex;
  /** Tells a proposer whose outcome is unknown whether that command was its own. */
  readonly writeId: string;
  /** The first offset that was never handed out. */
  readonly nextOffset: number;
  readonly pending: PendingPages;
  /** How many records have ever failed, and those that can be redriven, the oldest first. */
  readonly failures?:
    | { readonly count: number; readonly kept: readonly FailedRecord[] }
    | undefined;
  /** The older failed records that can be redriven. Their reasons are not kept. */
  readonly failedRanges?: readonly OffsetRange[] | undefined;
  readonly waiting?: WaitingJobs | undefined;
  /** Below this offset, any record replaces a scheduled job of its key, as it did at level 10. */
  readonly untimedReplaceTo?: number | undefined;
  /** The last segment in which records were locked before their commit. */
  readonly earlyIn?: SegmentId | undefined;
}

/** The difference from the progress that was set at `expectedAt`. */
export interface ShareUpdate extends ShareName, RangeUpdate {
  readonly expectedAt: LogIndex;
  readonly writeId: string;
}

interface ConfigEntry<Value = string> {
  readonly name: string;
  readonly value: Value;
}

/** The configs that are set for a group, which need not exist. */
export interface GroupConfigRecord {
  readonly changedAt: LogIndex;
  /** In order of their names. */
  readonly entries: readonly ConfigEntry[];
}

export type ShareCommand =
  | {
      readonly type: 'StartShares';
      readonly group: string;
      readonly topic: { readonly name: string; readonly topicId: number };
      readonly starts: readonly { readonly partition: number; readonly offset: number }[];
      /** Also resets existing progress, unless it has changed after this index. */
      readonly resetsSince: LogIndex | null;
      /** Configs for a new group, where it has none. */
      readonly defaults: readonly ConfigEntry[];
    }
  /** Each update is a compare-and-set of its own. */
  | { readonly type: 'UpdateShares'; readonly updates: readonly ShareUpdate[] }
  | {
      readonly type: 'UpdateSharesAndFailures';
      readonly updates: readonly (ShareUpdate & FailureChanges)[];
    }
  | {
      readonly type: 'UpdateSharesAndRanges';
      readonly updates: readonly (ShareUpdate & RangeChanges)[];
    }
  | { readonly type: 'UpdateJobs'; readonly updates: readonly (ShareUpdate & JobChanges)[] }
  | { readonly type: 'UpdateJobsEarly'; readonly updates: readonly (ShareUpdate & EarlyChanges)[] }
  | {
      readonly type: 'DeleteShares';
      readonly group: string;
      readonly topic: string;
      readonly unchangedSince: LogIndex;
    }
  | {
      readonly type: 'AlterGroupConfigs';
      readonly group: string;
      readonly changes: readonly ConfigEntry<string | null>[];
      readonly unchangedSince: LogIndex;
    };

/** The first offset that is not settled. */
export function startOffsetOf({ pending, nextOffset, waiting }: ShareProgress): number {
  return Math.min(pending[0]?.[0]?.from ?? nextOffset, waiting?.fromOffset ?? nextOffset);
}

/** The write id of an offset that a mirror has copied. Any update replaces it. */
export const MIRROR_WRITE_ID = 'mirror';

/** Whether a mirror has set the progress, and no worker has changed it since. */
export function isCopied({ writeId }: ShareProgress): boolean {
  return writeId === MIRROR_WRITE_ID;
}

/** Whether any record that the queue has read is not settled. */
export function hasUnfinished({ pending, waiting }: ShareProgress): boolean {
  return pending.length > 0 || (waiting?.count ?? 0) > 0;
}

/** The latest failed records, which have their reasons. */
export function keptIn(progress: ShareProgress | null | undefined): readonly FailedRecord[] {
  return progress?.failures?.kept ?? [];
}

/** The failed records before those of `keptIn`. */
export function failedRangesIn(progress: ShareProgress | null | undefined): readonly OffsetRange[] {
  return progress?.failedRanges ?? [];
}

/** How many failed records can be redriven. */
export function countRedrivable(progress: ShareProgress): number {
  return keptIn(progress).length + sizeOf(failedRangesIn(progress));
}

/** Marks a dead range in the slices of a topic restore that belongs to `failedRanges`. */
export const FAILED_LABEL = 'failed';

/** Whether ranges are in order, not empty, and below `nextOffset`. */
export function isWellFormed({ pending, nextOffset }: ShareProgress): boolean {
  return fitBetween(pending.flat(), 0, nextOffset);
}

/** Returns a key for maps. Topic names have no slash. */
export function shareKey({ group, topic, partition }: ShareName): string {
  return `${topic}/${partition}/${group}`;
}

export class ShareTable {
  readonly #byGroup = new Map<string, Map<string, ShareProgress>>();
  /** By partition and group: the id of a lock that a Kafka session holds, or ''. */
  readonly #sessionLocks = new Map<string, Map<string, string>>();
  /** By topic, if there are any. */
  readonly #waitingCounts = new Map<string, number>();
  #waitingCount = 0;
  #count = 0;
  #rangeCount = 0;
  #keptCount = 0;
  #failedRangeCount = 0;

  get failedRangeCount(): number {
    return this.#failedRangeCount;
  }

  /** Of failed records. */
  get keptCount(): number {
    return this.#keptCount;
  }

  get count(): number {
    return this.#count;
  }

  get rangeCount(): number {
    return this.#rangeCount;
  }

  /** The jobs that wait in the logs of scheduled queues. */
  get waitingCount(): number {
    return this.#waitingCount;
  }

  /** The same by topic, for the topics that have any. */
  get waitingCounts(): ReadonlyMap<string, number> {
    return this.#waitingCounts;
  }

  /** The progress of all queues in a partition. */
  ofPartition({ topic, partition }: Omit<ShareName, 'group'>): ShareProgress[] {
    const groups = this.#sessionLocks.get(`${topic}/${partition}`)?.keys() ?? [];
    return [...groups].flatMap((group) => this.get({ group, topic, partition }) ?? []);
  }

  groups(): string[] {
    return [...this.#byGroup.keys()];
  }

  has(group: string): boolean {
    return this.#byGroup.has(group);
  }

  get({ group, topic, partition }: ShareName): ShareProgress | undefined {
    return this.#byGroup.get(group)?.get(`${topic}/${partition}`);
  }

  ofGroup(group: string): ShareProgress[] {
    return [...(this.#byGroup.get(group)?.values() ?? [])];
  }

  all(): ShareProgress[] {
    return this.groups().flatMap((group) => this.ofGroup(group));
  }

  /** Whether any queue consumes a partition. */
  isConsumed({ topic, partition }: Omit<ShareName, 'group'>): boolean {
    return this.#count > 0 && this.#sessionLocks.has(`${topic}/${partition}`);
  }

  /** One lock id for each group whose Kafka workers hold records of a partition. */
  sessionLocksIn({ topic, partition }: Omit<ShareName, 'group'>): string[] {
    if (this.#count === 0) return [];
    return [...(this.#sessionLocks.get(`${topic}/${partition}`)?.values() ?? [])].filter(
      (id) => id !== '',
    );
  }

  /**
   * Replaces a record or, without one, removes it.
   * @param added - Its ranges that the replaced record lacks, if the caller knows them.
   */
  set(
    { group, topic, partition }: ShareName,
    progress: ShareProgress | null,
    added: readonly PendingRange[] | undefined = progress?.pending.flat(),
  ): void {
    const records = innerMap(this.#byGroup, group);
    const key = `${topic}/${partition}`;
    this.#count += Number(progress !== null) - Number(records.has(key));
    this.#rangeCount += countRanges(progress?.pending) - countRanges(records.get(key)?.pending);
    this.#keptCount += keptIn(progress).length - keptIn(records.get(key)).length;
    this.#failedRangeCount +=
      failedRangesIn(progress).length - failedRangesIn(records.get(key)).length;
    this.#addWaiting(topic, waitingCountOf(progress) - waitingCountOf(records.get(key)));
    if (progress === null) records.delete(key);
    else records.set(key, progress);
    if (records.size === 0) this.#byGroup.delete(group);
    this.#indexLocks(key, group, progress, added);
  }

  #addWaiting(topic: string, difference: number): void {
    const count = (this.#waitingCounts.get(topic) ?? 0) + difference;
    this.#waitingCount += difference;
    if (count === 0) this.#waitingCounts.delete(topic);
    else this.#waitingCounts.set(topic, count);
  }

  #indexLocks(
    key: string,
    group: string,
    progress: ShareProgress | null,
    added: readonly PendingRange[] = [],
  ): void {
    const locks = innerMap(this.#sessionLocks, key);
    const mayHaveLock = locks.get(group) !== '' || added.some(isInSession);
    if (progress === null) locks.delete(group);
    else if (mayHaveLock)
      locks.set(group, findLastRange(progress.pending, isInSession)?.label ?? '');
    if (locks.size === 0) this.#sessionLocks.delete(key);
  }
}

function isInSession({ state }: PendingRange): boolean {
  return state === 'InSession';
}

function waitingCountOf(progress: ShareProgress | null | undefined): number {
  return progress?.waiting?.mode === 'scheduled' ? progress.waiting.count : 0;
}
