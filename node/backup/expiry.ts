/** Decides which backup goes next: the oldest when its time is over, others to thin them. Pure. */
import { firstPosition } from '../state/queries.ts';
import type { Backup, TieringRecord } from '../state/tiering/fields.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** From each age on, the last backup of each period stays. */
const THINNING = [
  { ageMs: 7 * DAY_MS, periodMs: DAY_MS },
  { ageMs: DAY_MS, periodMs: HOUR_MS },
];
/** With more backups than this, recent ones are thinned too, and none is exempt. */
const DENSE_COUNT = 5000;
const DENSE_THINNING = [...THINNING, { ageMs: HOUR_MS / 4, periodMs: 15_000 }];

export interface BackupExpiry {
  readonly backup: Backup;
  /** The later backup that takes over its tombstones, because an earlier one stays (C2). */
  readonly successor: Backup | null;
}

type Kept = Pick<TieringRecord, 'backups' | 'deletedTopics'>;

/** The newest finished backup always stays. */
export function nextExpiry(kept: Kept, retentionMs: number, nowMs: number): BackupExpiry | null {
  const [oldest, ...later] = kept.backups;
  const finished = later.filter(({ isFinished }) => isFinished);
  if (oldest === undefined || finished.length === 0) return null;
  // Its cuts reach up to the next one. And one from the future goes once a later one is old.
  const ends = oldest.folders.length > 0 ? finished : kept.backups;
  if (ends.some(({ atMs }) => nowMs - atMs >= retentionMs))
    return { backup: oldest, successor: null };
  return thinned(kept, nowMs);
}

function thinned(kept: Kept, nowMs: number): BackupExpiry | null {
  const { backups } = kept;
  const hasTooMany = backups.length > DENSE_COUNT;
  for (const [at, backup] of backups.entries()) {
    const endOf = (periodMs: number): number => (Math.floor(backup.atMs / periodMs) + 1) * periodMs;
    const rule = (hasTooMany ? DENSE_THINNING : THINNING).find(
      ({ ageMs, periodMs }) => nowMs - endOf(periodMs) >= ageMs,
    );
    if (at === 0 || rule === undefined || (!hasTooMany && isExempt(kept, at))) continue;
    const successor = lastBefore(backups, at, endOf(rule.periodMs));
    if (successor !== null) return { backup, successor };
  }
  return null;
}

/** The last finished backup that follows a position, up to the first from after a time. */
function lastBefore(backups: readonly Backup[], position: number, endMs: number): Backup | null {
  let last: Backup | null = null;
  for (let at = position + 1, next = backups[at]; next && next.atMs < endMs; next = backups[++at]) {
    if (next.isFinished) last = next;
  }
  return last;
}

/** Whether an administrator has taken a backup, or it is the last one of a deleted topic. */
function isExempt({ backups, deletedTopics }: Kept, at: number): boolean {
  const { index = 0, isRequested = false } = backups[at] ?? {};
  const deletedAt = (position: number): number => deletedTopics[position]?.deletedAt ?? Infinity;
  const next = deletedAt(firstPosition(deletedTopics.length, (each) => deletedAt(each) > index));
  return isRequested || next < (backups[at + 1]?.index ?? 0);
}
