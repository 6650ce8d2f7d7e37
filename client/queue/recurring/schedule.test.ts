import { expect, test } from '@jest/globals';
import { type Schedule, parseSchedule } from './schedule.ts';

const NOW_MS = Date.parse('2027-01-01T00:00Z');
const timeZone = 'Europe/Berlin';

test.each<[string, Schedule, string, string[]]>([
  [
    'a time that summer time skips runs after the gap',
    { cron: '30 2 * * *', timeZone },
    '2027-03-27T00:00Z',
    ['03-27T01:30', '03-28T01:00', '03-29T00:30'],
  ],
  [
    'a time that comes twice runs once',
    { cron: '30 2,14 * * *', timeZone },
    '2027-10-30T20:00Z',
    ['10-31T00:30', '10-31T13:30', '11-01T01:30'],
  ],
  [
    'a worker that starts in the repeated hour does not run it again',
    { cron: '30 2 * * *', timeZone },
    '2027-10-31T01:10Z',
    ['11-01T01:30'],
  ],
  [
    'an hourly job runs through the repeated hour',
    { cron: '0 * * * *', timeZone },
    '2027-10-30T23:10Z',
    ['10-31T00:00', '10-31T01:00', '10-31T02:00'],
  ],
  ['the default zone is UTC', { cron: '0 9 1 1 *' }, '2027-06-01T00:00Z', ['01-01T09:00']],
  [
    'an interval does not depend on when a worker starts',
    { everyMs: 900_000 },
    '2027-06-01T10:07Z',
    ['06-01T10:15', '06-01T10:30'],
  ],
])('%s', (_, schedule, from, expected) => {
  const next = parseSchedule('job', schedule, NOW_MS);
  let atMs = Date.parse(from);
  const times = expected.map(() => (atMs = next(atMs)));
  expect(times.map((each) => new Date(each).toISOString().slice(5, 16))).toEqual(expected);
  // That is how a worker recognizes a run as its own.
  expect(times.map((each) => next(each - 1))).toEqual(times);
});

test.each([
  [{}, 'give either cron'],
  [{ cron: '* * * * *', everyMs: 1000 }, 'give either cron'],
  [{ everyMs: 1000, timeZone }, 'give either cron'],
  [{ everyMs: 60 }, 'from 1000'],
  [{ pattern: '* * * * *' }, 'Unknown option "pattern"'],
  [{ cron: '61 * * * *' }, 'Invalid schedule of the recurring job'],
  [{ cron: '* * * * *', timeZone: 'Mars/Olympus' }, 'Mars/Olympus'],
  [{ cron: '0 0 29 2 *' }, 'at least once a year'],
  [{ cron: '0 0 30 2 *' }, 'at least once a year'],
  [{ cron: '2027-02-01T00:00:00' }, 'at least once a year'],
])('%j is rejected', (schedule, message) => {
  expect(() => parseSchedule('job', schedule as Schedule, NOW_MS)).toThrow(message);
});
