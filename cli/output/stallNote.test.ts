import { afterEach, expect, jest, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { noteReadStalls, noteStalls } from './stallNote.ts';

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

test('noteStalls() names each cause once, when it becomes known', () => {
  jest.useFakeTimers();
  const note = jest.fn();
  const cause = jest.fn<() => WalrusError | null>();
  const stop = noteStalls({ note }, () => 7, cause);
  const full = new WalrusError('DISK_FULL', 'The disk is full');
  for (const each of [null, full, null, full]) {
    cause.mockReturnValue(each);
    jest.advanceTimersByTime(10_000);
  }
  stop();
  expect(note.mock.calls).toEqual([
    ['walrus: still waiting for an acknowledgement; `walrus doctor` may show why'],
    ['walrus: still waiting for an acknowledgement: The disk is full (DISK_FULL)'],
  ]);
});

test('noteReadStalls() reports a persistent cause once, and no transient one', () => {
  jest.useFakeTimers();
  const note = jest.fn();
  const cause = jest.fn<() => WalrusError | null>();
  const stop = noteReadStalls({ note }, cause);
  cause.mockReturnValue(null).mockReturnValueOnce(new WalrusError('NOT_LEADER', 'moved'));
  jest.advanceTimersByTime(10_000);
  cause.mockReturnValue(new WalrusError('CORRUPT_SEGMENT', 'missing'));
  jest.advanceTimersByTime(60_000);
  stop();
  expect(note.mock.calls).toEqual([['walrus: still trying to read: missing (CORRUPT_SEGMENT)']]);
});
