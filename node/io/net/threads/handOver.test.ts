import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { RunningChecksum } from '../../../../base/binary/runningChecksums.ts';
import { SharedRegion } from '../../../../base/binary/sharedRegion.ts';
import { effort } from '../../../../base/testing/effort.ts';
import { Channel } from './channel.ts';
import { COMMAND } from './messages.ts';
import { runHandOver } from './testing/handOver.ts';
import { ThreadStream } from './threadStream.ts';

type Method = (this: unknown, ...args: unknown[]) => unknown;

function runSeeds(count: number): number {
  let wholeCount = 0;
  for (let seed = 1; seed <= count; seed += 1) wholeCount += runHandOver(seed);
  return wholeCount;
}

/** Puts a bug around a method. */
function plant<Args extends unknown[]>(
  prototype: object,
  name: string,
  bug: (call: (...args: Args) => unknown, ...args: Args) => unknown,
): void {
  const methods = prototype as Record<string, Method>;
  const original = methods[name] as Method;
  jest.spyOn(methods, name).mockImplementation(function (this: unknown, ...args: unknown[]) {
    return bug((...passed) => original.apply(this, passed), ...(args as Args));
  });
}

function plantEarlyRelease(): void {
  plant<[Uint8Array, (() => void)?]>(ThreadStream.prototype, 'write', (write, bytes, release) => {
    write(bytes);
    release?.();
  });
}

afterEach(() => void jest.restoreAllMocks());

describe('the hand-over between the event loop and an I/O thread', () => {
  test('keeps every byte through delays, pauses, closes and full buffers', () => {
    const count = effort(40, 1000);
    expect(runSeeds(count)).toBeGreaterThan(2 * count);
  });

  test('a loan adds no credit that is smaller than the read that a socket has prepared', () => {
    expect(runHandOver(68) + runHandOver(458)).toBeGreaterThan(0);
  });

  test('catches a buffer that is reused early, by the assertions of the region', () => {
    plantEarlyRelease();
    expect(() => runSeeds(10)).toThrow(/A buffer is not used after|A client gets its own bytes/);
  });

  test('catches it without those assertions, by the bytes that a client gets', () => {
    plantEarlyRelease();
    plant<[Uint8Array]>(SharedRegion.prototype, 'lend', () => false);
    expect(() => runSeeds(10)).toThrow('A client gets its own bytes');
  });

  test('catches bytes that are reported before their checksums are noted', () => {
    plant<[number]>(RunningChecksum.prototype, 'extendTo', (extend, end) => extend(end - 1024));
    expect(() => runSeeds(10)).toThrow('The noted checksums are right');
  });

  test('catches a lost credit', () => {
    let count = 0;
    plant<[{ kind: number }]>(Channel.prototype, 'send', (send, message) => {
      const isCredit = message.kind === COMMAND.CREDIT && 'a' in message;
      if (!isCredit || (count += 1) % 50 > 0) send(message);
    });
    expect(() => runSeeds(10)).toThrow('No stream is left waiting');
  });

  test('catches credit that the owner has not given', () => {
    plant<[{ kind: number; a?: number }]>(Channel.prototype, 'send', (send, message) => {
      const { kind, a } = message;
      send(kind === COMMAND.CREDIT && a !== undefined ? { ...message, a: a + 1000 } : message);
    });
    expect(() => runSeeds(10)).toThrow('A thread reads within its credit');
  });
});
