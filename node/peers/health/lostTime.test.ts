/** What counts as lost time. */
import { expect, test } from '@jest/globals';
import { LinkWatch } from './linkWatch.ts';
import { OUTAGE_MS_MAX, WINDOW_MS } from './lostTime.ts';
import { OwnDelays } from './ownDelays.ts';
import { RoundTrips } from './roundTrips.ts';

test.each([
  ['an idle link', { hasProbes: true, bytesPerMs: 0, isRunning: true }, 0],
  ['a full link', { hasProbes: false, bytesPerMs: 100, isRunning: true }, 0],
  ['a dead peer', { hasProbes: false, bytesPerMs: 0, isRunning: false }, OUTAGE_MS_MAX],
  ['a stuck connection', { hasProbes: false, bytesPerMs: 1, isRunning: true }, 9600],
])('ten seconds of %s', (_, { hasProbes, bytesPerMs, isRunning }, lostMs) => {
  const link = new LinkWatch('');
  for (let nowMs = 200; nowMs <= 10_000; nowMs += 200) {
    if (hasProbes && nowMs % 400 === 0) link.noteProbe(true);
    if (isRunning) link.noteRunning();
    link.sample(bytesPerMs * nowMs, nowMs, { sampleMs: 200, stallMs: 600 });
  }
  expect([link.lost.totalMs(10_000), link.lost.totalMs(10_000 + WINDOW_MS)]).toEqual([lostMs, 0]);
});

test.each([
  ['responses from a distant region', { tookMs: 400, hasProbes: true, bytesPerMs: 0 }, 0],
  ['responses that take 800 ms', { tookMs: 800, hasProbes: true, bytesPerMs: 0 }, 9600],
  ['no responses on a full link', { tookMs: Infinity, hasProbes: true, bytesPerMs: 100 }, 0],
  ['probes without responses', { tookMs: Infinity, hasProbes: true, bytesPerMs: 0 }, 10_000],
  [
    'no responses and no probes',
    { tookMs: Infinity, hasProbes: false, bytesPerMs: 0 },
    OUTAGE_MS_MAX,
  ],
])('ten seconds of %s', (_, { tookMs, hasProbes, bytesPerMs }, lostMs) => {
  const link = new LinkWatch('');
  link.noteReportSent();
  for (let nowMs = 200; nowMs <= 10_000; nowMs += 200) {
    if (hasProbes && nowMs % 400 === 0) link.noteProbe(true);
    link.sample(bytesPerMs * nowMs, nowMs, { sampleMs: 200, stallMs: 600 });
    if (nowMs % tookMs === 0) link.noteResponse();
    if (nowMs % 400 === 0) link.noteReportSent();
  }
  expect(link.lost.totalMs(10_000)).toBe(lostMs);
});

test.each([
  ['a busy process', { lateMs: 800, cpuMs: 900, syncAgeMs: 900 }, [0, 0]],
  ['a paused process', { lateMs: 800, cpuMs: 20, syncAgeMs: 900 }, [800, 0]],
  ['a long sync', { lateMs: 0, cpuMs: 20, syncAgeMs: 900 }, [0, 900]],
  ['a short sync', { lateMs: 0, cpuMs: 20, syncAgeMs: 100 }, [0, 0]],
])('a second of %s', (_, sample, [pausedMs, diskMs]) => {
  const delays = new OwnDelays();
  delays.add({ nowMs: 0, lateMs: 0, cpuMs: 0, syncAgeMs: 0 });
  delays.add({ nowMs: 1000, ...sample });
  expect(delays.totals(1000)).toEqual({ pausedMs, diskMs });
});

test.each([
  ['a link that has become late', 1, [304, 310, 305, 500], 150],
  ['a distant region', 300, [304, 310, 305, 500], 0],
  ['a link that is longer than any', 600, [600, 600, 600, 600], 400],
  ['a busy peer', 1, [304, 310, 305, 5], 0],
  ['an overloaded peer', 1, [200, 700, 350, 500], 0],
])('the round trips of %s', (_, firstMs, laterMs, lostMs) => {
  const trips = new RoundTrips();
  const add = (ms: number): number => trips.add(ms, { intervalMs: 400, followersMs: Infinity });
  expect([firstMs, ...laterMs, ...laterMs].map(add).at(-1)).toBe(lostMs);
});
