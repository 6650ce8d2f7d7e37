import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { WalrusError } from '../base/errors.ts';
import type { ErrorCode } from '../base/errors.ts';
import { SeededRandom, between, chance } from '../base/system/random.ts';
import { effort } from '../base/testing/effort.ts';
import { ProducerPipeline } from './producerPipeline.ts';
import type { Sending } from './producerPipeline.ts';

interface Setup {
  readonly pipeline: ProducerPipeline<string, null>;
  readonly sent: Sending<string>[];
  readonly settled: string[];
  readonly log: string[];
  /** Fails the latest sending of a batch. */
  readonly fail: (batch: string, code: ErrorCode) => void;
  readonly acknowledge: (batch: string) => void;
}

function setup(windowMax = 5): Setup {
  const sent: Sending<string>[] = [];
  const settled: string[] = [];
  const log: string[] = [];
  let nextId = 1;
  const pipeline: ProducerPipeline<string, null> = new ProducerPipeline<string, null>({
    windowMax,
    send: (sending) => {
      sent.push(sending);
      log.push(`${sending.batch}@${sending.identity.producerId}:${sending.baseSequence}`);
    },
    settled: (batch, error) => settled.push(`${batch} ${error?.code ?? 'OK'}`),
    needIdentity: () => {
      pipeline.setIdentity({ producerId: nextId, producerEpoch: 0 });
      nextId += 1;
    },
    paused: () => log.push('pause'),
  });
  const latest = (batch: string): number =>
    sent.findLast((sending) => sending.batch === batch)?.attempt ?? -1;
  return {
    pipeline,
    sent,
    settled,
    log,
    fail: (batch, code) => pipeline.failed(latest(batch), new WalrusError(code, code)),
    acknowledge: (batch) => pipeline.acknowledged(latest(batch), null),
  };
}

describe('ProducerPipeline', () => {
  test('sends up to its window, with sequences without gaps', () => {
    const { pipeline, log, acknowledge } = setup(2);
    pipeline.add('a', 3);
    pipeline.add('b', 2);
    pipeline.add('c', 1);
    expect(log).toEqual(['a@1:0', 'b@1:3']);
    acknowledge('b'); // behind one that is not settled: the window stays where it is
    expect(log).toHaveLength(2);
    acknowledge('a');
    expect(log).toEqual(['a@1:0', 'b@1:3', 'c@1:5']);
  });

  test('after a failure waits for requests in flight, then sends again in order', () => {
    const { pipeline, log, fail, acknowledge, settled } = setup();
    for (const batch of ['a', 'b', 'c']) pipeline.add(batch, 1);
    fail('a', 'NOT_LEADER');
    pipeline.add('d', 1);
    fail('b', 'OUT_OF_ORDER_SEQUENCE');
    expect(log).toHaveLength(3);
    fail('c', 'OUT_OF_ORDER_SEQUENCE');
    expect(log.at(-1)).toBe('pause');
    pipeline.resume();
    expect(log.slice(4)).toEqual(['a@1:0', 'b@1:1', 'c@1:2', 'd@1:3']);
    for (const batch of ['a', 'b', 'c', 'd']) acknowledge(batch);
    expect(settled).toEqual(['a OK', 'b OK', 'c OK', 'd OK']);
    expect(pipeline.isIdle).toBe(true);
  });

  test('never sends further past a retried batch than the log can deduplicate', () => {
    const { pipeline, log, fail, acknowledge } = setup();
    for (const batch of ['a', 'b', 'c', 'd', 'e', 'f', 'g']) pipeline.add(batch, 1);
    acknowledge('c');
    acknowledge('d');
    for (const batch of ['a', 'b', 'e']) fail(batch, 'CONNECTION_FAILED');
    pipeline.resume();
    expect(log.slice(6)).toEqual(['a@1:0', 'b@1:1', 'e@1:4']);
    acknowledge('a');
    expect(log.slice(9)).toEqual(['f@1:5']);
  });

  test('retries with the same sequence after a lost response', () => {
    const { pipeline, log, fail, acknowledge } = setup();
    pipeline.add('a', 1);
    pipeline.add('b', 1);
    fail('a', 'TIMED_OUT');
    acknowledge('b');
    pipeline.resume();
    expect(log).toEqual(['a@1:0', 'b@1:1', 'pause', 'a@1:0']);
  });

  test('a batch that fails permanently retires the producer id; the others continue under a new one', () => {
    const { pipeline, log, fail, settled } = setup();
    pipeline.add('a', 1);
    pipeline.add('b', 1);
    fail('a', 'TOO_LARGE');
    fail('b', 'OUT_OF_ORDER_SEQUENCE');
    pipeline.resume();
    expect(log).toEqual(['a@1:0', 'b@1:1', 'pause', 'b@2:0']);
    expect(settled).toEqual(['a TOO_LARGE']);
  });

  test('a batch that may be stored under a lost producer id is not resent', () => {
    const { pipeline, log, fail, settled } = setup();
    pipeline.add('a', 1);
    pipeline.add('b', 1);
    fail('a', 'TIMED_OUT');
    fail('b', 'NOT_LEADER');
    pipeline.resume();
    fail('a', 'UNKNOWN_PRODUCER');
    fail('b', 'UNKNOWN_PRODUCER');
    pipeline.resume();
    expect(settled).toEqual(['a TIMED_OUT']);
    expect(log.at(-1)).toBe('b@2:0');
  });

  test('a batch that is abandoned with an unknown outcome reports that once', () => {
    const messages: string[] = [];
    const pipeline = new ProducerPipeline<string, null>({
      windowMax: 1,
      send: ({ attempt }) => {
        const why = 'The outcome of Produce is unknown: b:1 did not answer in time';
        pipeline.failed(attempt, new WalrusError('TIMED_OUT', why));
      },
      settled: (_batch, error) => messages.push(error?.message ?? 'ok'),
      needIdentity: () => undefined,
      paused: () => undefined,
    });
    pipeline.add('a', 1);
    pipeline.setIdentity({ producerId: 1, producerEpoch: 0 });
    pipeline.expire(() => true);
    expect(messages).toEqual(['The outcome is unknown: b:1 did not answer in time']);
  });

  test('expired batches are given up; later responses to them are ignored', () => {
    const { pipeline, log, acknowledge, settled } = setup(1);
    for (const batch of ['a', 'b', 'c']) pipeline.add(batch, 1);
    pipeline.expire((batch) => batch === 'a' || batch === 'c');
    expect(settled).toEqual(['a TIMED_OUT', 'c TIMED_OUT']);
    acknowledge('a');
    pipeline.resume();
    expect(settled).toHaveLength(2);
    expect(log).toEqual(['a@1:0', 'pause', 'b@2:0']);
  });

  test('a batch that expires during backoff leaves no sequence gap', () => {
    const { pipeline, log, fail } = setup();
    pipeline.add('a', 1);
    pipeline.add('b', 1);
    fail('a', 'NOT_LEADER');
    fail('b', 'NOT_LEADER');
    pipeline.expire((batch) => batch === 'a');
    pipeline.resume();
    expect(log.at(-1)).toBe('b@2:0');
  });
});

describe('a wide window', () => {
  const NAMES = 'abcdefgh'.split('');

  /** Eight batches are in flight, and the connection breaks. */
  function inDoubt(): Setup {
    const made = setup();
    for (const batch of NAMES) made.pipeline.add(batch, 1, 8);
    for (const batch of NAMES) made.fail(batch, 'CONNECTION_FAILED');
    made.pipeline.resume();
    return made;
  }

  test('ends five batches after one that needs its offset', () => {
    const { pipeline, sent, acknowledge } = setup();
    for (const batch of NAMES) pipeline.add(batch, 1, batch === 'b' ? undefined : 8);
    expect(sent.map(({ batch }) => batch).join('')).toBe('abcdef');
    acknowledge('b');
    expect(sent).toHaveLength(8);
  });

  test('batches that the log has forgotten are stored if it knows a later one', () => {
    const { pipeline, fail, acknowledge, settled, log } = inDoubt();
    for (const batch of 'abc') fail(batch, 'OUT_OF_ORDER_SEQUENCE');
    for (const batch of 'defgh') acknowledge(batch);
    expect(settled.sort()).toEqual(NAMES.map((batch) => `${batch} OK`));
    pipeline.add('i', 1);
    expect(log.at(-1)).toBe('i@1:8');
  });

  test('they keep their producer id while the later ones have no response', () => {
    const { pipeline, fail, settled, log } = inDoubt();
    for (const batch of 'abc') fail(batch, 'OUT_OF_ORDER_SEQUENCE');
    for (const batch of 'defgh') fail(batch, 'NOT_LEADER');
    pipeline.resume();
    expect(settled).toEqual([]);
    expect(log.at(-8)).toBe('a@1:0');
  });

  test('if two leaders have rejected them for opposite reasons, the next round stores them', () => {
    const { pipeline, fail, acknowledge, settled } = inDoubt();
    for (const batch of NAMES) fail(batch, 'OUT_OF_ORDER_SEQUENCE');
    pipeline.resume();
    for (const batch of NAMES) acknowledge(batch);
    expect(settled).toEqual(NAMES.map((batch) => `${batch} OK`));
  });

  test('if the log rejects all of them twice, their outcome is unknown', () => {
    const { pipeline, fail, settled, log } = inDoubt();
    for (const batch of NAMES) fail(batch, 'OUT_OF_ORDER_SEQUENCE');
    pipeline.resume();
    for (const batch of NAMES) fail(batch, 'OUT_OF_ORDER_SEQUENCE');
    expect(settled).toEqual(NAMES.map((batch) => `${batch} TIMED_OUT`));
    pipeline.add('i', 1);
    expect(log.at(-1)).toBe('i@2:0');
  });
});

/** Requests and answers overtake each other. */
function deliverOne(network: (() => void)[], random: SeededRandom): void {
  if (network.length === 0) return;
  const [event] = network.splice(between(random, 0, Math.min(2, network.length - 1)), 1);
  event?.();
}

/**
 * A log that remembers a producer's last five batches, and a network that loses requests and
 * answers.
 */
function runAgainstLog(seed: number): void {
  const random = new SeededRandom(seed);
  const wideShare = [0, 0.9, 1][seed % 3] ?? 0;
  const faultsOneIn = chance(random, 0.5) ? 10 : 40;
  const needsOutcome = new Set<string>();
  let hasExpired = false;
  const stored: string[] = [];
  const producers = new Map<number, { next: number; recent: number[] }>();
  const settled = new Map<string, string>();
  const network: (() => void)[] = [];
  let nextId = 1;
  const append = (sending: Sending<string>): ErrorCode | null => {
    const id = sending.identity.producerId;
    const known = producers.get(id) ?? { next: 0, recent: [] };
    if (known.recent.includes(sending.baseSequence)) return null;
    if (sending.baseSequence !== known.next) return 'OUT_OF_ORDER_SEQUENCE';
    stored.push(sending.batch);
    known.recent = [...known.recent, sending.baseSequence].slice(-5);
    known.next += 1;
    producers.set(id, known);
    return null;
  };
  const pipeline: ProducerPipeline<string, true> = new ProducerPipeline<string, true>({
    windowMax: 5,
    send: (sending) => {
      const fate = between(random, 0, faultsOneIn - 1);
      const answer = (code: ErrorCode | null): void => {
        network.push(() => {
          if (code === null) pipeline.acknowledged(sending.attempt, true);
          else pipeline.failed(sending.attempt, new WalrusError(code, 'x'));
        });
      };
      if (fate === 0) answer('NOT_LEADER');
      else if (fate === 1) answer('TIMED_OUT');
      else {
        network.push(() => {
          const code = append(sending);
          answer(fate === 2 ? 'TIMED_OUT' : code);
        });
      }
    },
    settled: (batch, error, outcome) => {
      if (error === null && needsOutcome.has(batch)) expect(outcome).toBe(true);
      settled.set(batch, error?.code ?? 'OK');
    },
    needIdentity: () => {
      pipeline.setIdentity({ producerId: nextId, producerEpoch: 0 });
      nextId += 1;
    },
    paused: () => network.push(() => pipeline.resume()),
  });
  for (let i = 0; i < 40; i += 1) {
    const isWide = chance(random, wideShare);
    if (!isWide) needsOutcome.add(`b${i}`);
    pipeline.add(`b${i}`, 1, isWide ? 16 : undefined);
    if (chance(random, 0.02)) {
      hasExpired = true;
      pipeline.expire(() => true);
    }
    while (chance(random, 0.6)) deliverOne(network, random);
  }
  while (network.length > 0) deliverOne(network, random);
  expect(settled.size).toBe(40);
  expect(new Set(stored).size).toBe(stored.length); // none twice
  const acked = [...settled].filter(([, outcome]) => outcome === 'OK').map(([batch]) => batch);
  expect(acked.filter((batch) => !stored.includes(batch))).toEqual([]); // none lost
  if (!hasExpired) expect(acked).toHaveLength(40); // none given up
  const order = stored.map((batch) => Number(batch.slice(1)));
  expect(order).toEqual([...order].sort((a, b) => a - b)); // in order
}

test('a pipeline neither loses, nor duplicates, nor reorders over a bad network', async () => {
  await fc.assert(
    fc.property(fc.nat(), (seed) => runAgainstLog(seed)),
    { numRuns: effort(150, 1500) },
  );
});

test.each([
  ['is resent reduced, under a new id', ['TOO_LARGE'], ['1:0', 'reduced', '2:0', '2:2']],
  [
    'is not resent if it may be stored',
    ['TIMED_OUT', 'TOO_LARGE'],
    ['1:0', '1:0', 'failed', '2:0'],
  ],
] as const)('a rejected batch %s', (_, codes, expected) => {
  const events: string[] = [];
  let producerId = 0;
  const pipeline: ProducerPipeline<string, null> = new ProducerPipeline({
    windowMax: 5,
    send: ({ identity, baseSequence }) => events.push(`${identity.producerId}:${baseSequence}`),
    settled: () => events.push('failed'),
    reduce: () => {
      events.push('reduced');
      return 2;
    },
    needIdentity: () => pipeline.setIdentity({ producerId: (producerId += 1), producerEpoch: 0 }),
    paused: () => pipeline.resume(),
  });
  pipeline.add('rejected', 3);
  codes.forEach((code, at) => pipeline.failed(at + 1, new WalrusError(code, code)));
  pipeline.add('next', 1);
  expect(events).toEqual(expected);
});
