import { expect, test } from '@jest/globals';
import { logIndex } from '../../base/units.ts';
import type { Backup } from '../state/tiering/fields.ts';
import { nextExpiry } from './expiry.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Their indexes are 10, 20 and so on. */
function backupsEvery(intervalMs: number, count: number): Backup[] {
  return Array.from({ length: count }, (_, at) => ({
    index: logIndex(10 * (at + 1)),
    atMs: at * intervalMs,
    isFinished: true,
    isRequested: false,
    folders: ['tails'],
  }));
}

function survivors(
  all: Backup[],
  nowMs: number,
  retentionMs: number,
  deletedAt: number[] = [],
): Backup[] {
  const deletedTopics = deletedAt.map((index) => ({
    name: 't',
    topicId: 1,
    deletedAt: logIndex(index),
    seenAtMs: 0,
  }));
  for (const backups = [...all]; ;) {
    const expiry = nextExpiry({ backups, deletedTopics }, retentionMs, nowMs);
    if (expiry === null) return backups;
    backups.splice(backups.indexOf(expiry.backup), 1);
  }
}

test('a year of retention keeps a year: all of a day, hourly for a week, and then daily', () => {
  const nowMs = 400 * DAY_MS;
  const all = backupsEvery(HOUR_MS / 2, 400 * 48).filter(
    ({ atMs }) => nowMs - atMs <= 9 * DAY_MS || atMs % (12 * HOUR_MS) === 0,
  );
  const ages = survivors(all, nowMs, 365 * DAY_MS).map(({ atMs }) => (nowMs - atMs) / DAY_MS);
  const countIn = (from: number, to: number) =>
    ages.filter((age) => age > from && age <= to).length;
  expect([ages[0], countIn(0, 1), countIn(1, 7), countIn(7, 364)]).toEqual([365, 48, 6 * 24, 357]);
});

test('a backup stays while its cuts are within the retention, and the newest always', () => {
  const all = backupsEvery(HOUR_MS, 3);
  expect(survivors(all, 2.5 * HOUR_MS, 2 * HOUR_MS)).toEqual(all);
  expect(survivors(all.with(2, { ...all[2]!, isFinished: false }), DAY_MS, 1)[0]).toEqual(all[1]);
});

test('a requested backup and the last one of a deleted topic are not thinned', () => {
  const all = backupsEvery(HOUR_MS, 10).map((each) => ({
    ...each,
    isRequested: each.index === 30,
  }));
  expect(survivors(all, 20 * DAY_MS, 30 * DAY_MS, [65]).map(({ index }) => index)).toEqual([
    10, 30, 60, 100,
  ]);
});

test('a backup is thinned only in favour of a finished one', () => {
  const all = backupsEvery(HOUR_MS, 3).map((each) => ({ ...each, isFinished: each.index < 30 }));
  expect(survivors(all, 20 * DAY_MS, 30 * DAY_MS)).toEqual(all);
});

test('the only finished backup stays, however old', () => {
  const all = backupsEvery(HOUR_MS, 2).map((each) => ({
    ...each,
    folders: [],
    isFinished: each.index < 20,
  }));
  expect(survivors(all, DAY_MS, 1)).toEqual(all);
});

test('very frequent backups are thinned, not shortened', () => {
  const kept = survivors(backupsEvery(1000, 5200), 5200 * 1000, DAY_MS);
  expect([kept.length, kept[0]?.atMs, kept[2]!.atMs - kept[1]!.atMs]).toEqual([5000, 0, 15_000]);
});
