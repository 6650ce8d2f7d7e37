import { describe, expect, test } from '@jest/globals';
import { SeededRandom } from '../../base/system/random.ts';
import { offset } from '../../base/units.ts';
import { checkCursor } from './cursorCheck.ts';
import type { CursorEvent } from './cursorCheck.ts';
import { distributionOf } from '../load/distribution.ts';
import { Ledger } from '../load/ledger.ts';
import { LogCheck, TROUBLES } from '../load/logCheck.ts';
import type { Trouble } from '../load/logCheck.ts';
import { parseOptions } from './options.ts';
import { EXTRAS, SHORT_KINDS, extrasOf, planFaults } from './plan.ts';
import type { Extra } from './plan.ts';
import { decodeRecord, encodeRecord } from '../load/record.ts';
import { makeReport, showReport } from './report.ts';
import { RetainedReader } from './retained.ts';
import type { RunResult } from './report.ts';

const SIZE = 40;

/** A writer that sent `sent` records; `acknowledged` maps sequences to offsets. */
function ledgerOf(
  writer: number,
  delivery: Ledger['delivery'],
  sent: number,
  acknowledged: Readonly<Record<number, number>>,
): Ledger {
  const ledger = new Ledger(writer, { kind: 'test', topic: 't', delivery });
  for (let i = 0; i < sent; i += 1) ledger.next();
  for (const [sequence, offset] of Object.entries(acknowledged)) {
    const ack = { sentMs: 0, nowMs: 0, sizeBytes: SIZE };
    ledger.acknowledge(Number(sequence), delivery === 'exactlyOnce' ? { ...ack, offset } : ack);
  }
  return ledger;
}

/** What is wrong with a log of one writer's records, without the zeros. */
function troublesOf(ledger: Ledger, log: readonly number[]): Partial<Record<Trouble, number>> {
  const check = new LogCheck('t', [ledger]);
  for (const [offset, sequence] of log.entries()) {
    check.add(offset, encodeRecord({ writer: ledger.writer, sequence }, SIZE));
  }
  const { counts } = check.finish();
  return Object.fromEntries(
    TROUBLES.filter((name) => counts[name] > 0).map((name) => [name, counts[name]]),
  );
}

describe('LogCheck of an idempotent producer', () => {
  const ledger = ledgerOf(3, 'exactlyOnce', 6, { 0: 0, 1: 1, 2: 2, 3: 3 });

  test('takes what is complete, in order, with or without what was not acknowledged', () => {
    expect(troublesOf(ledger, [0, 1, 2, 3])).toEqual({});
    expect(troublesOf(ledger, [0, 1, 2, 3, 4, 5])).toEqual({});
  });

  test.each<[string, number[], Partial<Record<Trouble, number>>]>([
    ['a lost suffix', [0, 1, 2], { lostSuffix: 1 }],
    ['a lost prefix', [1, 2, 3], { lostPrefix: 1, moved: 3 }],
    ['a lost middle', [0, 1, 3], { lostMiddle: 1, moved: 1 }],
    ['everything lost', [], { lostSuffix: 4 }],
    ['a duplicate', [0, 1, 2, 3, 3], { duplicate: 1 }],
    ['another order', [0, 2, 1, 3], { reordered: 1, moved: 2 }],
    ['a hole among what was not acknowledged', [0, 1, 2, 3, 5], { gap: 1 }],
    ['a record that nobody sent', [0, 1, 2, 3, 6], { foreign: 1 }],
  ])('finds %s', (_, log, troubles) => {
    expect(troublesOf(ledger, log)).toEqual(troubles);
  });

  test('finds a gap in the offsets, damaged bytes and records of others', () => {
    const check = new LogCheck('t', [ledger]);
    const bytes = encodeRecord({ writer: 3, sequence: 0 }, SIZE);
    check.add(0, bytes);
    bytes[SIZE - 1] = (bytes[SIZE - 1] ?? 0) ^ 1;
    check.add(2, bytes);
    check.add(3, encodeRecord({ writer: 4, sequence: 0 }, SIZE));
    check.add(4, null);
    expect(check.finish().counts).toMatchObject({ gap: 1, foreign: 3, lostSuffix: 3 });
  });
});

describe('LogCheck of a log whose begin is deleted', () => {
  const ledger = ledgerOf(3, 'exactlyOnce', 6, { 0: 0, 1: 1, 2: 2, 3: 3, 4: 4 });
  const troublesFrom2 = (...log: number[]) => {
    const check = new LogCheck('t', [ledger], 2);
    for (const sequence of log) check.add(sequence, encodeRecord({ writer: 3, sequence }, SIZE));
    return check.finish().counts;
  };

  test('wants what comes after it', () => {
    expect(troublesFrom2(2, 3, 4)).toMatchObject({ lostPrefix: 0, gap: 0 });
    expect(troublesFrom2(3, 4)).toMatchObject({ lostPrefix: 1, gap: 1 });
  });
});

describe('LogCheck of a writer that never sends again', () => {
  const ledger = ledgerOf(0, 'uncertain', 5, { 0: 0, 2: 0, 4: 0 });

  test('lets what was not acknowledged be anywhere, or nowhere, but not twice', () => {
    expect(troublesOf(ledger, [0, 2, 4])).toEqual({});
    expect(troublesOf(ledger, [3, 0, 2, 4, 1])).toEqual({});
    expect(troublesOf(ledger, [0, 1, 2, 1, 4])).toEqual({ duplicate: 1 });
  });

  test('wants what was acknowledged, in order', () => {
    expect(troublesOf(ledger, [0, 4])).toEqual({ lostMiddle: 1 });
    expect(troublesOf(ledger, [2, 0, 4])).toEqual({ reordered: 1 });
  });
});

describe('checkCursor()', () => {
  const offsets = new Map([10, 11, 12, 13].map((key, offset) => [key, offset]));
  let isLastAcknowledged = true;
  const record = (key: number): CursorEvent => ({ type: 'record', key });
  const check = (...events: CursorEvent[]) => {
    const { skippedCount, missingAtEndCount, redeliveredCount, foreignCount } = checkCursor(
      events,
      offsets,
      (key) => key !== 13 || isLastAcknowledged,
    );
    return [skippedCount, missingAtEndCount, redeliveredCount, foreignCount];
  };

  test('takes everything in order, and again after a step back', () => {
    expect(check(...[10, 11, 12, 13].map(record))).toEqual([0, 0, 0, 0]);
    expect(check(...[10, 11, 12, 11, 12, 13].map(record))).toEqual([0, 0, 2, 0]);
  });

  test('finds what was left out, at the end too, and what is not in the log', () => {
    expect(check(...[10, 12, 13].map(record))).toEqual([1, 0, 0, 0]);
    expect(check(...[10, 11].map(record))).toEqual([0, 2, 0, 0]);
    expect(check(...[10, 11, 12, 13, 14].map(record))).toEqual([0, 0, 0, 1]);
  });

  test('does not want at the end what nobody was told to be stored', () => {
    isLastAcknowledged = false;
    expect(check(...[10, 11, 12].map(record))).toEqual([0, 0, 0, 0]);
    expect(check(...[10, 11].map(record))).toEqual([0, 1, 0, 0]);
    expect(check(...[10, 11, 13].map(record))).toEqual([1, 0, 0, 0]);
    isLastAcknowledged = true;
  });

  test('lets a lost reply explain one record, once', () => {
    const lost: CursorEvent = { type: 'unanswered', count: 1 };
    expect(check(record(10), lost, record(12), record(13))).toEqual([0, 0, 0, 0]);
    expect(check(record(10), lost, record(13))).toEqual([1, 0, 0, 0]);
    expect(check(record(10), record(12), record(13), lost)).toEqual([1, 0, 0, 0]);
  });
});

test('a record comes back as it was, and not when a byte is another', () => {
  for (const sizeBytes of [12, 13, 1000, 65_536]) {
    const name = { writer: 7, sequence: sizeBytes };
    const bytes = encodeRecord(name, sizeBytes);
    expect(decodeRecord(bytes)).toEqual(name);
    const at = sizeBytes >> 1;
    bytes[at] = (bytes[at] ?? 0) ^ 0x40;
    expect(decodeRecord(bytes)).not.toEqual(name);
  }
  expect(decodeRecord(Buffer.alloc(5))).toBeNull();
});

describe('planFaults()', () => {
  const take = (seed: number, extras: readonly Extra[] = []) => {
    const plan = planFaults(new SeededRandom(seed), { extras, nodesCount: 3 });
    return Array.from({ length: 40 }, () => plan.next().value);
  };

  test('gives the same for the same seed, and first one of each kind', () => {
    expect(take(5)).toEqual(take(5));
    expect(take(5)).not.toEqual(take(6));
    const first = take(5).slice(0, SHORT_KINDS.length);
    expect(first.map(({ kind }) => kind).sort()).toEqual([...SHORT_KINDS].sort());
  });

  test('upgrades each node before the upgrade is final, and what needs that comes after it', () => {
    for (let seed = 0; seed < 20; seed += 1) {
      const kinds = take(seed, EXTRAS).map(({ kind }) => kind);
      const finishAt = kinds.indexOf('finishUpgrade');
      expect(kinds.filter((kind) => kind === 'upgradeNode')).toHaveLength(3);
      expect(kinds.lastIndexOf('upgradeNode')).toBeLessThan(finishAt);
      for (const kind of ['decommission', 'retention', 'fullDisk'] as const)
        expect(kinds.indexOf(kind)).toBeGreaterThan(finishAt);
    }
  });

  test('has the extras of a short run early, and by turns all of them', () => {
    const turns = [0, 1, 2].map((seed) => extrasOf(seed, true));
    expect(turns.flat().sort()).toEqual([...EXTRAS].sort());
    const early = take(2, turns[2]).slice(0, 4);
    expect(early.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['retention', 'fullDisk']),
    );
  });
});

describe('the reader of a topic with retention', () => {
  const valueOf = (sequence: number) => encodeRecord({ writer: 6, sequence }, SIZE);
  const problemsOf = (steps: (reader: RetainedReader) => void): string => {
    const reader = new RetainedReader([], 6);
    reader.read(0, valueOf(0));
    steps(reader);
    return reader.problems.join('; ');
  };

  test('takes records in order, and gaps that it is told of', () => {
    const problems = problemsOf((reader) => {
      reader.skipped({ from: offset(1), to: offset(5) });
      reader.read(5, valueOf(5));
    });
    expect(problems).toBe('');
  });

  test('finds a gap that nobody told of, a wrong one, and another record', () => {
    expect(problemsOf((reader) => reader.read(2, valueOf(2)))).toContain('nobody told why');
    expect(problemsOf((reader) => reader.skipped({ from: offset(2), to: offset(5) }))).toContain(
      'where 1 comes next',
    );
    expect(problemsOf((reader) => reader.read(1, valueOf(2)))).toContain('holds record 2');
  });
});

test('a ledger notes pauses, and refuses to count a record twice', () => {
  const ledger = ledgerOf(1, 'exactlyOnce', 3, {});
  const ack = (sequence: number, nowMs: number): void =>
    ledger.acknowledge(sequence, { sentMs: nowMs - 1, nowMs, sizeBytes: 1, offset: sequence });
  ack(0, 1000);
  ack(1, 1050);
  ack(2, 4000);
  expect(ledger.pauses).toEqual([{ fromMs: 1050, toMs: 4000 }]);
  expect(ledger.lastAckedSentMs).toBe(3999);
  expect(() => ack(2, 4001)).toThrow('acknowledged twice');
});

test('distributionOf() of few and of none', () => {
  expect(distributionOf([3, 1, 2])).toEqual({ count: 3, p50: 2, p90: 3, max: 3 });
  expect(distributionOf([])).toEqual({ count: 0, p50: 0, p90: 0, max: 0 });
});

describe('makeReport()', () => {
  const options = parseOptions(['--seed', '1'], 0);
  if (typeof options === 'string') throw new Error(options);
  const noTrouble = Object.fromEntries(TROUBLES.map((name) => [name, 0])) as Record<
    Trouble,
    number
  >;
  const good: RunResult = {
    options,
    loadMs: 1000,
    faults: [{ kind: 'killLeader', nodeIds: [1], startMs: 0, healedMs: 5 }],
    ledgers: [ledgerOf(0, 'exactlyOnce', 5, { 0: 0, 1: 1, 2: 2, 3: 3, 4: 4 })],
    uncertainCount: 0,
    segmentsCount: 9,
    verification: {
      troubles: noTrouble,
      cursor: checkCursor([], new Map(), () => true),
      recordsCounts: {},
      problems: [],
    },
    failures: [],
  };

  test('is a success when all is there and enough was done', () => {
    expect(makeReport(good).ok).toBe(true);
    expect(showReport(makeReport(good))).toContain('chaos: ok');
  });

  test.each<[string, Partial<RunResult>]>([
    [
      'a loss',
      { verification: { ...good.verification!, troubles: { ...noTrouble, lostMiddle: 1 } } },
    ],
    ['another problem', { verification: { ...good.verification!, problems: ['other bytes'] } }],
    ['no verification', { verification: null }],
    ['a failure of a process', { failures: ['node 1 ended by itself'] }],
    ['too few faults', { faults: [] }],
    ['too few acknowledgements', { ledgers: [ledgerOf(0, 'uncertain', 4, { 0: 0 })] }],
    ['too few segments', { segmentsCount: 1 }],
  ])('is a failure with %s', (_, change) => {
    const report = makeReport({ ...good, ...change });
    expect(report.ok).toBe(false);
    expect(showReport(report)).toContain('chaos: FAILED');
  });
});

test('parseOptions() reads, has defaults, and says what is wrong', () => {
  expect(parseOptions(['--short', '--seed', '9'], 0)).toMatchObject({ seconds: 40, seed: 9 });
  expect(parseOptions([], 123)).toMatchObject({ seconds: 60, seed: 123, scenario: 'faults' });
  expect(parseOptions(['--seconds', 'x', '--nodes', '2'], 0)).toBe(
    '--seconds must be a whole number in 5..86400, not "x"\n' +
      '--nodes must be a whole number in 3..5, not "2"\n',
  );
  expect(parseOptions(['--scenario', 'none'], 0)).toContain('must be one of');
  expect(parseOptions(['--with', 'none'], 0)).toMatchObject({ extras: [] });
  expect(parseOptions(['--with', 'fullDisk,upgrade'], 0)).toMatchObject({
    extras: ['upgrade', 'fullDisk'],
  });
  expect(parseOptions(['--with', 'rain'], 0)).toContain('not "rain"');
  expect(parseOptions(['--what'], 0)).toContain('--what');
});
