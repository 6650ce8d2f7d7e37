import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, expect, test } from '@jest/globals';
import type { ContestResult, Side } from '../run.ts';
import { spreadOf } from '../stats.ts';
import { parseReport } from './batches.ts';
import { parseDbBench } from './dbBenchOutput.ts';
import { replaceMarked, writeDocuments } from '../documents.ts';
import { NatsDecoder, checkPubAck } from './natsWire.ts';
import { barChart } from '../svg.ts';
import { showContests } from './table.ts';

describe('what tools print', () => {
  test('db_bench has latencies only with its histogram', () => {
    const rate = 'fillseq      :     462.090 micros/op 2163 ops/sec 0.231 seconds 500 operations;';
    const histogram = 'Percentiles: P50: 250.00 P75: 255.00 P99: 4000.00 P99.9: 27500.00';
    expect(parseDbBench(`DB path: [x]\n${rate}\n`)).toEqual({ rate: 2163 });
    expect(parseDbBench(`${rate}\n${histogram}\n`)).toEqual({ rate: 2163, p50Ms: 0.25, p99Ms: 4 });
    expect(() => parseDbBench('open error')).toThrow('no figures that are known');
  });

  test('a report has latencies only at a given rate', () => {
    const report = (latencyMs: object | null): string =>
      `${JSON.stringify({ records: 6, recordsPerSecond: 2, latencyMs })}\n\n`;
    expect(parseReport(report(null))).toEqual({ records: 6, rate: 2 });
    expect(parseReport(report({ p50: 1, p99: 3 }))).toMatchObject({ p50Ms: 1, p99Ms: 3 });
    expect(() => parseReport('')).toThrow('no figures that are known');
  });

  test('messages of NATS are found wherever the bytes are cut, and a PING is answered', () => {
    const bytes = Buffer.from('INFO {}\r\nMSG a 1 2\r\nhi\r\nPING\r\nMSG a 1 b 6\r\nPING\r\n\r\n');
    for (let cut = 0; cut < bytes.length; cut += 1) {
      const answers: string[] = [];
      const decoder = new NatsDecoder((text) => answers.push(text));
      const payloads = [bytes.subarray(0, cut), bytes.subarray(cut)].flatMap((part) =>
        decoder.push(part),
      );
      expect([payloads, answers]).toEqual([['hi', 'PING\r\n'], ['PONG\r\n']]);
    }
    expect(() => new NatsDecoder(() => 0).push(Buffer.from("-ERR 'x'\r\n"))).toThrow("-ERR 'x'");
  });

  test('a refusal of JetStream is no acknowledgement', () => {
    checkPubAck('{"stream":"s","seq":1}', 's');
    for (const refusal of ['{"error":{},"stream":"s","seq":0}', '{"stream":"s","error":{}}', '']) {
      expect(() => checkPubAck(refusal, 's')).toThrow('a publish to JetStream got');
    }
  });
});

describe('the documents', () => {
  const marked = (content: string): string =>
    `a\n<!-- peers: begin -->${content}<!-- peers: end -->\nb\n`;
  const side = (rate: number, p50Ms: number): Side => ({
    rate: spreadOf([rate]),
    p50Ms,
    p99Ms: 9,
    processorRate: null,
  });
  const names = { name: 'peers-one', title: 'one' };
  const one: ContestResult = {
    ...names,
    figure: 'p50Ms',
    differences: ['Syncs differ.'],
    comparisons: [
      {
        ...names,
        kind: 'comparison',
        unit: 'x/s',
        baselineName: 'B',
        subject: side(200, 1),
        baseline: side(100, 2),
        target: 'T',
        isMet: true,
        ratio: spreadOf([2]),
        p50Ratio: spreadOf([0.5]),
        p99Ratio: null,
        processorRatio: null,
      },
    ],
  };

  test.each([
    [false, false, 'NO, nor by the floor'],
    [false, true, 'NO'],
    [true, false, 'yes'],
  ])('a row has the ratio of the floor (met: %s, by the floor: %s)', (isMet, byFloor, verdict) => {
    const result = one.comparisons[0]!;
    const floor = { ...result, p50Ratio: spreadOf([0.25]), isMet: byFloor };
    const table = showContests([{ ...one, comparisons: [{ ...result, isMet, floor }] }], []);
    expect(table).toContain(`| p50: 0.500 | p50: 0.250 | T | ${verdict} |`);
  });

  test('only what is between the markers is replaced', () => {
    expect(replaceMarked(marked('old'), '$& new\n')).toBe(marked('\n\n$& new\n\n'));
    expect(() => replaceMarked('<!-- peers: begin -->', '')).toThrow('a document lacks');
  });

  test('the page has the markers', () => {
    const document = fs.readFileSync(path.resolve(__dirname, 'README.md'), 'utf8');
    expect(() => replaceMarked(document, '')).not.toThrow();
  });

  test('get the table and the plot, unless nothing was measured', () => {
    const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-documents-'));
    try {
      fs.mkdirSync(path.join(root, 'bench/peers'), { recursive: true });
      const files = ['bench/peers/plots/peers-latencies.svg', 'bench/peers/README.md'];
      for (const file of files.slice(1)) fs.writeFileSync(path.join(root, file), marked('old'));
      const results = { contests: [one], notes: ['It was quiet.'], setting: 'today' };
      expect(writeDocuments(root, { ...results, contests: [{ ...one, comparisons: [] }] })).toEqual(
        [],
      );
      expect(writeDocuments(root, results)).toEqual(files);
      const [plot, page] = files.map((file) => fs.readFileSync(path.join(root, file), 'utf8'));
      expect(plot).toContain('>one, p50, beside B<');
      expect(page).toContain(
        '| B | 200 x/s | 1.00 / 9.00 | 100 x/s | 2.00 / 9.00 | p50: 0.500 |  | T | yes |',
      );
      expect(page).toMatch(
        /- It was quiet\.[^]*- Syncs differ\.[^]*\(plots\/peers-latencies\.svg\)/,
      );
    } finally {
      fs.rmSync(root, { recursive: true });
    }
  });

  test('bars are in proportion within their group, and texts are escaped', () => {
    const bars = (...values: number[]) => values.map((value) => ({ label: '', value, text: '' }));
    const groups = [bars(4, 1), bars(100, 200)].map((each) => ({ title: 'a < b', bars: each }));
    const svg = barChart('', groups);
    const widths = [...svg.matchAll(/class="(ours|peer)" .*? width="(\d+)"/g)];
    expect(widths.map(([, who, width]) => `${who} ${width}`).join()).toBe(
      'ours 360,peer 90,ours 180,peer 360',
    );
    expect(svg).toContain('a &lt; b');
  });
});
