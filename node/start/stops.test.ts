import { expect, test } from '@jest/globals';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { BoundedStops, CLOSE_MS_MAX, Stops } from './stops.ts';

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

test('Stops runs in reverse, in one turn, and only once', () => {
  const stopped: string[] = [];
  const stops = new Stops();
  stops.defer(() => stopped.push('storage'));
  for (const name of ['raft', 'segments']) stops.add({ stop: () => stopped.push(name) });
  stops.run();
  expect([stops.hasRun, stopped]).toEqual([true, ['segments', 'raft', 'storage']]);
  stops.run();
  expect(stopped).toHaveLength(3);
});

test('Stops reports a stop that throws, after it has run the others', () => {
  const stopped: string[] = [];
  const stops = new Stops();
  stops.defer(() => stopped.push('storage'));
  stops.defer(() => {
    throw new Error('a bug');
  });
  expect(() => stops.run()).toThrow('a bug');
  expect(stopped).toEqual(['storage']);
});

test('BoundedStops waits for each stop, and gets past those that hang or throw', async () => {
  const clock = new ManualClock();
  const events: unknown[] = [];
  const stops = new BoundedStops(clock, {
    log: (level, _, fields) => events.push([level, fields]),
  });
  stops.add('closing the port', { close: () => void events.push('port') });
  stops.defer('ending a thread', () => {
    throw new Error('it is gone');
  });
  stops.add('closing the disk', { close: () => new Promise<void>(() => undefined) });
  void stops.run();
  const secondRun = stops.run().then(() => events.push('ended'));
  await nextTurn();
  expect([stops.hasBegun, events]).toEqual([true, []]);
  clock.advance(CLOSE_MS_MAX);
  await secondRun;
  expect(events).toEqual([
    ['warn', { step: 'closing the disk', waitedMs: CLOSE_MS_MAX }],
    ['error', { step: 'ending a thread', reason: 'it is gone' }],
    'port',
    'ended',
  ]);
});
