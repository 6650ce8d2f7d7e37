import { describe, expect, test } from '@jest/globals';
import { SeededRandom } from '../../base/system/random.ts';
import { distributionOf } from '../load/distribution.ts';
import { Ledger } from '../load/ledger.ts';
import { parseOptions } from './options.ts';
import { EXTRAS, SHORT_KINDS, extrasOf, planFaults } from './plan.ts';
import type { Extra } from './plan.ts';
import { decodeRecord, encodeRecord } from '../load/record.ts';
import { makeReport, showReport } from './report.ts';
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

test('decodes an encoded record, and detects a changed byte', () => {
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

  test('is deterministic, and begins with one fault of each kind', () => {
    expect(take(5)).toEqual(take(5));
    expect(take(5)).not.toEqual(take(6));
    const first = take(5).slice(0, SHORT_KINDS.length);
    expect(first.map(({ kind }) => kind).sort()).toEqual([...SHORT_KINDS].sort());
  });

  test('upgrades all nodes, then finalizes, then uses new features', () => {
    for (let seed = 0; seed < 20; seed += 1) {
      const kinds = take(seed, EXTRAS).map(({ kind }) => kind);
      const finishAt = kinds.indexOf('finishUpgrade');
      expect(kinds.filter((kind) => kind === 'upgradeNode')).toHaveLength(3);
      expect(kinds.lastIndexOf('upgradeNode')).toBeLessThan(finishAt);
      for (const kind of ['decommission', 'retention', 'fullDisk'] as const)
        expect(kinds.indexOf(kind)).toBeGreaterThan(finishAt);
    }
  });

  test('schedules the long faults of a short run early, and rotates them by seed', () => {
    const turns = [0, 1, 2].map((seed) => extrasOf(seed, true));
    expect(turns.flat().sort()).toEqual([...EXTRAS].sort());
    const early = take(2, turns[2]).slice(0, 4);
    expect(early.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['retention', 'fullDisk']),
    );
  });
});

test('a ledger records pauses, and rejects a second acknowledgement', () => {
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

test('distributionOf() handles small and empty samples', () => {
  expect(distributionOf([3, 1, 2])).toEqual({ count: 3, p50: 2, p90: 3, max: 3 });
  expect(distributionOf([])).toEqual({ count: 0, p50: 0, p90: 0, max: 0 });
});

describe('makeReport()', () => {
  const options = parseOptions(['--seed', '1'], 0);
  if (typeof options === 'string') throw new Error(options);
  const good: RunResult = {
    options,
    loadMs: 1000,
    faults: [{ kind: 'killLeader', nodeIds: [1], startMs: 0, healedMs: 5 }],
    ledgers: [ledgerOf(0, 'exactlyOnce', 5, { 0: 0, 1: 1, 2: 2, 3: 3, 4: 4 })],
    uncertainCount: 0,
    segmentsCount: 9,
    verification: { problems: [], notes: [] },
    failures: [],
  };

  test('passes without anomalies and with enough activity', () => {
    expect(makeReport(good).ok).toBe(true);
    expect(showReport(makeReport(good))).toContain('chaos: ok');
  });

  test.each<[string, Partial<RunResult>]>([
    ['an anomaly', { verification: { problems: ['1 lost'], notes: [] } }],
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

test('parseOptions() applies defaults, and reports invalid values', () => {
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
