import { afterEach, expect, jest, test } from '@jest/globals';
import { noteStalls } from './stallNote.ts';

afterEach(() => void jest.useRealTimers());

test.each([
  ['stalled', 1, () => 7],
  ['idle', 0, () => null],
  ['progressing', 0, () => Date.now()],
])('noteStalls() for a writer that is %s prints %i notes', (_, count, acknowledged) => {
  jest.useFakeTimers();
  const note = jest.fn();
  const stop = noteStalls({ note }, acknowledged);
  jest.advanceTimersByTime(60_000);
  stop();
  expect([note.mock.calls.length, jest.getTimerCount()]).toEqual([count, 0]);
});
