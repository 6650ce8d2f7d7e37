import { expect, test } from '@jest/globals';
import { segmentId } from '../../../base/units.ts';
import { Scheduler } from '../../sim/scheduler.ts';
import { SimClock, SimProcess } from '../../sim/simProcess.ts';
import { QUEUED_MS_MAX, SharedConfirmations } from './sharedConfirmations.ts';

/** Each end is the number of the request that has confirmed it. */
function start(roundTripMs: number) {
  const scheduler = new Scheduler();
  const clock = new SimClock(scheduler, new SimProcess(), { offsetMs: 0 });
  const sent: number[][] = [];
  const ends: (number | undefined)[] = [];
  const shared = new SharedConfirmations(clock, (_, segments) => {
    const number = sent.push(segments.map((each) => each.segmentId));
    return new Promise<number[]>((resolve) =>
      clock.setTimer(roundTripMs, () => resolve(segments.map(() => number))),
    );
  });
  const request = (id: number, timeoutMs = 1000, address = 'a'): void =>
    void shared
      .request(address, [{ segmentId: segmentId(id) }], timeoutMs)
      .then((found) => ends.push(found.get(segmentId(id))));
  return { scheduler, sent, ends, request };
}

test('calls during a request share the next one, and never get the earlier response', async () => {
  const { scheduler, sent, ends, request } = start(1);
  for (const id of [7, 7, 8, 7]) request(id);
  await scheduler.run(3);
  expect(sent).toEqual([[7], [7, 8]]);
  expect(ends).toEqual([1, 2, 2, 2]);
});

test('a slow request delays the next one briefly, and other leaders not at all', async () => {
  const { scheduler, sent, request } = start(500);
  request(7);
  request(8);
  request(9, 1000, 'b');
  expect(sent).toEqual([[7], [9]]);
  await scheduler.run(QUEUED_MS_MAX + 1);
  expect(sent).toEqual([[7], [9], [8]]);
});

test('each caller keeps its own timeout', async () => {
  const { scheduler, ends, request } = start(500);
  for (const timeoutMs of [1000, 100, 1000]) request(7, timeoutMs);
  await scheduler.run(600);
  expect(ends).toEqual([undefined, 1, 2]);
});
