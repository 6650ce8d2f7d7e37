import { describe, expect, test } from '@jest/globals';
import { replaceMarked } from './documents.ts';
import { Latencies, percentile, shortNumber, spreadOf } from './stats.ts';
import type { BenchContext, Comparison, Peer, Sample } from './types.ts';
import { Unavailable } from './types.ts';
import { compare, contest, measure } from './run.ts';
import { showResults } from './report.ts';
import { parseOptions } from './options.ts';

const context: BenchContext = {
  directory: '',
  seconds: 1,
  rounds: 3,
  sides: [],
  hasKafka: true,
  quietly: (_item, _side, leg) => leg(),
  say: () => undefined,
  note: () => undefined,
};

describe('statistics', () => {
  test('interpolates medians and percentiles', () => {
    expect(spreadOf([4, 1, 3, 2])).toEqual({ median: 2.5, min: 1, max: 4 });
    const hundred = Float64Array.from({ length: 101 }, (_, i) => i);
    expect([percentile(hundred, 0.5), percentile(hundred, 0.99)]).toEqual([50, 99]);
    expect(percentile([], 0.5)).toBeNaN();
  });

  test('keeps the latest latencies up to its capacity', () => {
    const latencies = new Latencies(10);
    for (const ms of [5, 1, 3]) latencies.add(ms);
    expect(latencies.summary().p50).toBe(3);
    for (let i = 0; i < 10; i += 1) latencies.add(7);
    expect([latencies.count, latencies.summary()]).toEqual([13, { p50: 7, p99: 7 }]);
  });

  test('numbers are shortened to three figures', () => {
    expect([0.0314, 3.14159, 31.4159, 3141.59, 31_415.9, 3_141_592].map(shortNumber)).toEqual([
      '0.031',
      '3.14',
      '31.4',
      '3142',
      '31.4 k',
      '3.14 M',
    ]);
  });
});

describe('comparisons', () => {
  const scripted = (extra: Partial<Comparison>): { item: Comparison; order: string[] } => {
    const order: string[] = [];
    const baselineRates = [10, 20, 10];
    const subjectRates = [5, 20, 8];
    const item: Comparison = {
      kind: 'comparison',
      name: 'a',
      title: 'A',
      unit: 'x/s',
      baselineName: 'B',
      baseline() {
        order.push('B');
        return Promise.resolve({ rate: baselineRates.shift() ?? 0 });
      },
      subject() {
        order.push('A');
        return Promise.resolve({ rate: subjectRates.shift() ?? 0, p50Ms: 1, p99Ms: 2 });
      },
      ...extra,
    };
    return { item, order };
  };

  test('alternate the sides, and take the ratio within each round', async () => {
    const { item, order } = scripted({ targetRatio: 0.8 });
    const result = await compare(item, context);
    expect(order.join('')).toBe('BAABBA');
    expect(result.ratio).toEqual({ median: 0.8, min: 0.5, max: 1 });
    expect(result.subject.p99Ms).toBe(2);
    expect([result.target, result.isMet]).toEqual(['ratio 0.8', true]);
    expect(showResults([result], [])).toContain('| 0.800 (0.500-1.00) |');
  });

  test.each([
    [{ targetRatio: 0.81 }, false],
    [{ targetRatio: 0.8, targetRate: 9 }, false],
    [{ targetRate: 8 }, true],
    [{}, null],
  ])('are judged by %j', async (targets, isMet) => {
    expect((await compare(scripted(targets).item, context)).isMet).toBe(isMet);
  });
});

test('compares one Walrus run with all peers, and skips an unavailable one', async () => {
  const order: string[] = [];
  const notes: string[] = [];
  const leg = (name: string, sample: Sample) => () => {
    order.push(name);
    return Promise.resolve(sample);
  };
  const peer = (name: string, extra: Partial<Peer>): Peer => ({
    baselineName: name,
    prepare: () => Promise.resolve(),
    baseline: leg(name, { rate: 10, p50Ms: 2, p99Ms: 4 }),
    ...extra,
  });
  const { comparisons } = await contest(
    {
      kind: 'contest',
      name: 'a',
      title: 'A',
      unit: 'x/s',
      subject: leg('W', { rate: 30, p50Ms: 1, p99Ms: 4 }),
      peers: [
        peer('A', { targetRatio: 3 }),
        peer('B', { prepare: () => Promise.reject(new Unavailable('B needs Go')) }),
        peer('C', { targetRatio: 4 }),
      ],
    },
    { ...context, rounds: 2, note: (line) => notes.push(line) },
  );
  expect([order.join(''), notes]).toEqual(['ACWWCA', ['Skipped: B needs Go']]);
  expect(comparisons.map(({ target, isMet }) => [target, isMet])).toEqual([
    ['ratio 3', true],
    ['ratio 4', false],
  ]);
});

test.each([
  ['--only bullmq', 'bullmq'],
  ['--only bullmq --no-write', undefined],
  ['--only bullmq-1', undefined],
  ['--only spool', undefined],
])('writes the manual only after a whole run: %s', (line, documented) => {
  expect(parseOptions(line.split(' '))).toMatchObject({ documented });
});

test('replaces only the text between the markers', () => {
  const marked = (text: string): string => `a <!-- m: begin -->${text}<!-- m: end --> z`;
  expect(replaceMarked(marked('old'), '$& new\n', 'm')).toBe(marked('\n\n$& new\n\n'));
  expect(() => replaceMarked('<!-- m: begin -->', '', 'm')).toThrow('a document lacks');
});

test('a limit holds for every value of a measurement', async () => {
  const figure = { label: 'l', unit: 'ms', values: [1, 5, 2] };
  const item = {
    kind: 'measurement' as const,
    name: 'm',
    title: 'M',
    measure: () => Promise.resolve([{ ...figure, limit: 5 }, { ...figure, limit: 4 }, figure]),
  };
  const result = await measure(item, context);
  expect(result.figures.map(({ isMet }) => isMet)).toEqual([true, false, null]);
  expect(showResults([], [result])).toContain('| `m` | l | 2.00 (1.00-5.00) ms | 4 ms | NO |');
});

test('parses options, and reports invalid ones', () => {
  expect(parseOptions(['--only', 'a,b', '--rounds', '2'])).toMatchObject({
    only: ['a', 'b'],
    rounds: 2,
    seconds: 3,
  });
  expect(parseOptions(['--seconds', '0'])).toContain('--seconds must be a number in 0.1..600');
  expect(parseOptions(['--only', 'bullmq', '--no-kafka'])).toContain('need --only backlog or');
  expect(parseOptions(['--only', 'backlog', '--side', '/old'])).toMatchObject({ sides: ['/old'] });
  expect(parseOptions(['--what'])).toContain('--what');
});
