/**
 * The progress of share groups (ADR 0260), and the commands that change it. An offset below
 * `nextOffset` that is in no pending range is settled, so gaps and finished records take no space.
 * Records are immutable and replaced as a whole.
 */
import { innerMap } from '../../base/innerMap.ts';
import type { LogIndex } from '../../base/units.ts';
import { type OffsetRange, sizeOf } from './offsetRanges.ts';

/** Consecutive records that were handed out and are not settled. */
export interface PendingRange {
  readonly from: number;
  readonly count: number;
  /** InSession: locked, but only while its Kafka session lasts. Dead: owed a dead letter. */
  readonly state: 'Waiting' | 'Locked' | 'InSession' | 'Dead';
  readonly deliveryCount: number;
  /** The id of a lock, or how the last one ended. */
  readonly label: string;
  /** The end of the lock or the backoff, or the start of the delivery delay, in ms since 1970. */
  readonly retryAtMs: number;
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

export interface ShareProgress extends ShareName {
  /** The index of the command that set it last. */
  readonly changedAt: LogIndex;
  /** Tells a proposer whose outcome is unknown whether that command was its own. */
  readonly writeId: string;
  /** The first offset that was never handed out. */
  readonly nextOffset: number;
  /** In order, without overlaps. */
  readonly pending: readonly PendingRange[];
  /** How many records have ever failed, and those that can be redriven, the oldest first. */
  readonly failures?:
    { readonly count: number; readonly kept: readonly FailedRecord[] } | undefined;
  /** The older failed records that can be redriven. Their reasons are not kept. */
  readonly failedRanges?: readonly OffsetRange[] | undefined;
}

/** The difference from the progress that was set at `expectedAt`. */
export interface ShareUpdate extends ShareName {
  readonly expectedAt: LogIndex;
  readonly writeId: string;
  readonly nextOffset: number;
  /** The first offset of each range to remove. */
  readonly removed: readonly number[];
  readonly added: readonly PendingRange[];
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
export function startOffsetOf({
  pending,
  nextOffset,
}: Pick<ShareProgress, 'pending' | 'nextOffset'>): number {
  return pending[0]?.from ?? nextOffset;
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
  let end = 0;
  for (const { from, count } of pending) {
    if (from < end || count === 0) return false;
    end = from + count;
  }
  return end <= nextOffset;
}

/** Returns a key for maps. Topic names have no slash. */
export function shareKey({ group, topic, partition }: ShareName): string {
  return `${topic}/${partition}/${group}`;
}

export class ShareTable {
  readonly #byGroup = new Map<string, Map<string, ShareProgress>>();
  /** By partition and group: the id of a lock that a Kafka session holds, or ''. */
  readonly #sessionLocks = new Map<string, Map<string, string>>();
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

  /** Replaces a record or, without one, removes it. */
  set({ group, topic, partition }: ShareName, progress: ShareProgress | null): void {
    const records = innerMap(this.#byGroup, group);
    const key = `${topic}/${partition}`;
    this.#count += Number(progress !== null) - Number(records.has(key));
    this.#rangeCount += (progress?.pending.length ?? 0) - (records.get(key)?.pending.length ?? 0);
    this.#keptCount += keptIn(progress).length - keptIn(records.get(key)).length;
    this.#failedRangeCount +=
      failedRangesIn(progress).length - failedRangesIn(records.get(key)).length;
    if (progress === null) records.delete(key);
    else records.set(key, progress);
    if (records.size === 0) this.#byGroup.delete(group);
    this.#indexLocks(key, group, progress);
  }

  #indexLocks(key: string, group: string, progress: ShareProgress | null): void {
    const locks = innerMap(this.#sessionLocks, key);
    if (progress === null) locks.delete(group);
    else
      locks.set(
        group,
        progress.pending.findLast(({ state }) => state === 'InSession')?.label ?? '',
      );
    if (locks.size === 0) this.#sessionLocks.delete(key);
  }
}
