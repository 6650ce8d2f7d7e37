import { beforeEach, describe, expect, test } from '@jest/globals';
import { HostAddresses } from './hostAddresses.ts';
import type { AskSystem, HostAddress } from './hostAddresses.ts';
import { ManualClock } from '../testing/manualClock.ts';

const FIRST: HostAddress = { address: '10.0.0.1', family: 4 };
const SECOND: HostAddress = { address: '10.0.0.2', family: 4 };

describe('the addresses of a host', () => {
  let clock: ManualClock;
  let asked: Parameters<AskSystem>[2][];
  let hosts: HostAddresses;

  beforeEach(() => {
    clock = new ManualClock();
    asked = [];
    hosts = new HostAddresses((_host, _options, done) => asked.push(done), clock);
  });

  function connect(all = true): unknown[] {
    const answers: unknown[] = [];
    const lookup = hosts.lookupFor(({ message }) => answers.push(message));
    lookup('sea-1', { all }, (...answer) => answers.push(answer));
    return answers;
  }

  function failure(code: string): Error {
    return Object.assign(new Error(code), { code });
  }

  test('are resolved for each connection, so that a host may move', () => {
    const before = connect();
    asked.shift()?.(null, [FIRST]);
    const after = connect(false);
    asked.shift()?.(null, [SECOND, FIRST]);
    clock.advance(5000);
    expect([before, after]).toEqual([[[null, [FIRST]]], [[null, '10.0.0.2', 4]]]);
  });

  test('come from the cache while a lookup hangs, and no second lookup starts', () => {
    connect();
    asked.shift()?.(null, [FIRST]);
    const first = connect();
    clock.advance(49);
    expect(first).toEqual([]);
    clock.advance(1);
    const next = connect();
    clock.advance(0);
    expect([first, next]).toEqual([[[null, [FIRST]]], [[null, [FIRST]]]]);
    expect(asked).toHaveLength(1);
    asked.shift()?.(null, [SECOND]);
    const last = connect();
    clock.advance(2000);
    expect([first, next, last]).toEqual([
      [[null, [FIRST]], 'sea-1 has a new address'],
      [[null, [FIRST]], 'sea-1 has a new address'],
      [[null, [SECOND]]],
    ]);
  });

  test.each([
    ['confirms one of them', null, [SECOND, FIRST], []],
    ['is a timeout', failure('EAI_AGAIN'), [], []],
    ['names others', null, [SECOND], ['sea-1 has a new address']],
    ['is that the name is gone', failure('ENOTFOUND'), [], ['ENOTFOUND']],
  ])('are withdrawn only if wrong, when a late response %s', (_what, error, addresses, told) => {
    connect();
    asked.shift()?.(null, [FIRST]);
    const guessed = connect();
    clock.advance(1000);
    asked.shift()?.(error, addresses);
    expect(guessed).toEqual([[null, [FIRST]], ...told]);
  });

  test('come from the cache when no DNS server is reachable', () => {
    const unknown = connect();
    asked.shift()?.(failure('EAI_AGAIN'), []);
    connect();
    asked.shift()?.(null, [FIRST]);
    const known = connect();
    asked.shift()?.(failure('EAI_AGAIN'), []);
    expect([unknown, known]).toEqual([[[failure('EAI_AGAIN'), []]], [[null, [FIRST]]]]);
  });

  test('are forgotten when the name is gone', () => {
    connect();
    asked.shift()?.(null, [FIRST]);
    const gone = connect();
    asked.shift()?.(failure('ENOTFOUND'), []);
    const after = connect();
    clock.advance(5000);
    expect([gone, after]).toEqual([[[failure('ENOTFOUND'), []]], []]);
  });
});
