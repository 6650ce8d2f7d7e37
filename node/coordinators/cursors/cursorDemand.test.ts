import { expect, test } from '@jest/globals';
import { WalrusError } from '../../../base/errors.ts';
import { offset } from '../../../base/units.ts';
import { CursorDemand } from './cursorDemand.ts';
import type { PollResult } from './cursorDemand.ts';
import { ManualClock } from '../../../base/testing/manualClock.ts';

const REQUEST_TIMEOUT_MS = 100;
const UNREACHED = new WalrusError('CONNECTION_FAILED', 'no response');

class World {
  readonly clock = new ManualClock();
  readonly responses: string[] = [];
  /** The record count of each poll. */
  readonly counts: number[] = [];
  /** The disconnected clients. */
  readonly gone = new Set<string>();
  /** The released records. */
  readonly givenBack: number[] = [];
  isIdle = false;
  #looks: ((poll: PollResult) => void)[] = [];
  #pauses: (() => void)[] = [];
  readonly demand = new CursorDemand({
    clock: this.clock,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
    poll: (count) => {
      this.counts.push(count);
      return new Promise((resolve) => this.#looks.push(resolve));
    },
    pause: () => new Promise((resolve) => this.#pauses.push(resolve)),
    onIdle: () => {
      this.isIdle = true;
    },
  });

  request(name: string): void {
    this.demand.add({
      isWanted: () => !this.gone.has(name),
      done: (error, handed) => {
        this.responses.push(`${name} ${error?.code ?? handed?.offset ?? 'end'}`);
      },
    });
  }

  /** Completes the poll in progress. */
  async find(offsets: readonly number[], rest: Partial<PollResult> = {}): Promise<void> {
    const handed = offsets.map((at) => ({
      partition: 0,
      offset: offset(at),
      value: new Uint8Array(0),
      settle: () => void this.givenBack.push(at),
    }));
    this.#looks.shift()?.({ handed, isEnd: false, failure: null, ...rest });
    await new Promise((resolve) => setImmediate(resolve));
  }

  async resume(): Promise<void> {
    this.#pauses.shift()?.();
    await new Promise((resolve) => setImmediate(resolve));
  }
}

test('one poll serves all waiting requests in order', async () => {
  const world = new World();
  world.request('a');
  for (const name of ['b', 'c', 'd']) world.request(name);
  await world.find([5]);
  await world.find([6, 7], { isEnd: true });
  expect(world.counts).toEqual([1, 3]);
  expect(world.responses).toEqual(['a 5', 'd end', 'b 6', 'c 7']);
  expect(world.isIdle).toBe(true);
});

test('a request that got no record goes first in the next poll', async () => {
  const world = new World();
  for (const name of ['a', 'b', 'c']) world.request(name);
  await world.find([0]);
  await world.find([1]);
  world.request('d');
  await world.find([2]);
  await world.find([3], { isEnd: true });
  expect(world.responses).toEqual(['a 0', 'b 1', 'c 2', 'd 3']);
});

test('an unreachable cursor is retried until the timeout', async () => {
  const world = new World();
  world.request('a');
  await world.find([], { failure: UNREACHED });
  world.request('b');
  world.clock.advance(REQUEST_TIMEOUT_MS / 2);
  await world.resume();
  await world.find([0], { failure: UNREACHED });
  world.clock.advance(REQUEST_TIMEOUT_MS);
  await world.resume();
  await world.find([], { failure: UNREACHED });
  expect(world.responses).toEqual(['a 0', 'b CONNECTION_FAILED']);
  expect(world.counts).toEqual([1, 2, 1]);
});

test('a non-retriable error is reported at once', async () => {
  const world = new World();
  world.request('a');
  await world.find([], { failure: new WalrusError('TOPIC_NOT_FOUND', 'gone') });
  expect([world.responses, world.isIdle]).toEqual([['a TOPIC_NOT_FOUND'], true]);
});

test('the record of a disconnected client goes to the next one, or is released', async () => {
  const world = new World();
  for (const name of ['a', 'b', 'c', 'd']) world.request(name);
  await world.find([5]);
  world.gone.add('b');
  await world.find([6, 7, 8]);
  expect(world.responses).toEqual(['a 5', 'b end', 'c 6', 'd 7']);
  expect(world.givenBack).toEqual([8]);
  world.request('e');
  world.gone.add('e');
  await world.find([8]);
  expect([world.givenBack, world.isIdle]).toEqual([[8, 8], true]);
});
