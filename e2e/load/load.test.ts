import { describe, expect, test } from '@jest/globals';
import fs from 'node:fs/promises';
import { UNKNOWN_RECORD } from '../history/history.ts';
import { latencyOf, longestPauseMs } from './latency.ts';
import { POD_MAIN, podFiles } from './podFiles.ts';
import { acknowledgedLine, endLine, parsePodOutput } from './podLines.ts';
import { encodeRecord, identifyRecord } from './record.ts';

const PLAN = {
  addresses: ['sea:9091'],
  topics: ['t'],
  writers: [
    { writer: 3, topic: 't', kind: 'text' },
    { writer: 4, topic: 't', kind: 'binary' },
  ],
} as const;

describe('the output of clients in a pod', () => {
  const times = { sentMs: 5, nowMs: 17.5, sizeBytes: 40 };
  const outcome = {
    sent: [
      { writer: 3, count: 1 },
      { writer: 4, count: 3 },
    ],
    readers: [{ topic: 't', name: 'consumer', count: 3, hash: 'ab' }],
    failures: ['the consumer of t failed: it is late'],
    failedPuts: 1,
  };

  test('is parsed into their ledgers', () => {
    const said = [
      acknowledgedLine(4, { ...times, sequence: 0, offset: 7 }),
      '(node:1) Warning: something else\n',
      acknowledgedLine(3, { ...times, sequence: 0, offset: null }),
      acknowledgedLine(4, { ...times, sequence: 2, offset: 9 }),
      endLine(outcome),
    ];
    const { ledgers, samples, outcome: told } = parsePodOutput(PLAN, said.join(''));
    expect(told).toEqual(outcome);
    const [text, binary] = ledgers;
    expect([text?.delivery, text?.sentCount, text?.acknowledgedCount]).toEqual(['uncertain', 1, 1]);
    expect([binary?.delivery, binary?.sentCount]).toEqual(['exactlyOnce', 3]);
    expect(binary?.history).toEqual({ id: 4, isIdempotent: true, outcomes: [7, 'unknown', 9] });
    expect(text?.history).toEqual({ id: 3, isIdempotent: false, outcomes: ['acknowledged'] });
    expect(samples.map(({ writer, tookMs }) => [writer, tookMs])).toEqual([
      [4, 12.5],
      [3, 12.5],
      [4, 12.5],
    ]);
  });

  test('has no outcome without its last line', () => {
    const said = acknowledgedLine(4, { ...times, sequence: 0, offset: 7 });
    expect(() => parsePodOutput(PLAN, said)).not.toThrow();
    expect(parsePodOutput(PLAN, said).outcome).toBeNull();
  });
});

test('podFiles() includes every import, and takes the product from the image', async () => {
  const files = await podFiles();
  expect(Object.keys(files)).toContain(POD_MAIN);
  for (const [name, source] of Object.entries(files)) {
    const imports = [...source.matchAll(/ from '([^']+)'/g)].map(([, from = '']) => from);
    for (const from of imports) {
      if (from.startsWith('node:')) continue;
      if (from.startsWith('./')) {
        expect(Object.keys(files)).toContain(from.slice(2));
        continue;
      }
      const [, product = ''] = /^\/app\/dist\/(.+)\.js$/.exec(from) ?? [];
      await expect(fs.access(`${product}.ts`)).resolves.toBeUndefined();
    }
    expect([name, source.includes('../')]).toEqual([name, false]);
  }
});

describe('latencyOf() and longestPauseMs()', () => {
  const samples = Array.from({ length: 100 }, (_, index) => {
    return { writer: index % 2, sentMs: index * 10, tookMs: index + 1 };
  });

  test('count only what was sent within the window', () => {
    expect(latencyOf(samples, { fromMs: 500, toMs: 1000 })).toEqual({
      count: 50,
      p50Ms: 76,
      p99Ms: 100,
      maxMs: 100,
    });
    expect(latencyOf(samples, { fromMs: 2000, toMs: 3000 }).count).toBe(0);
  });

  test('the longest pause is that of one writer, and may reach to the end of the window', () => {
    const others = [1, 2, 3, 900].map((sentMs) => ({ writer: 7, sentMs, tookMs: 0 }));
    expect(longestPauseMs([...samples, ...others], { fromMs: 0, toMs: 1000 })).toBe(897);
    expect(longestPauseMs(samples, { fromMs: 0, toMs: 5000 })).toBe(3921);
  });
});

test('identifies an intact record, but no damaged or empty one', () => {
  const id = { writer: 3, sequence: 5 };
  const bytes = encodeRecord(id, 40);
  expect(identifyRecord(bytes, 7)).toEqual({ type: 'record', ...id, offset: 7, sizeBytes: 40 });
  bytes[39]! ^= 1;
  for (const value of [bytes, new Uint8Array(), null])
    expect(identifyRecord(value)).toMatchObject(UNKNOWN_RECORD);
});
