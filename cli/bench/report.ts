/** The result of a benchmark, for programs and for people. Pure. */
import { sizeText } from '../../base/units.ts';
import type { Percentiles } from './histogram.ts';
import type { LoadResult } from './load.ts';

/** What was measured. Reading has no latencies. */
export interface Measurement extends Partial<LoadResult> {
  readonly mode: 'produce' | 'consume' | 'latency';
  readonly topic: string;
  readonly records: number;
  readonly bytes: number;
  readonly seconds: number;
  readonly targetRate: number | null;
  /** Written before the measurement. */
  readonly warmUpRecords?: number;
}

/** What `--json` prints. `bytes` counts the values, and a megabyte is 1,000,000 of them. */
export interface Report extends Omit<Required<Measurement>, 'timerDelayMs'> {
  readonly recordsPerSecond: number;
  readonly megabytesPerSecond: number;
}

const COLUMN_WIDTH = 10;
const LABEL_WIDTH = 13;

/** Returns the object that `--json` prints. */
export function reportOf(measurement: Measurement): Report {
  const { mode, topic, records, bytes, seconds, targetRate } = measurement;
  const perSecond = (count: number): number => (seconds === 0 ? 0 : count / seconds);
  return {
    mode,
    topic,
    records,
    bytes,
    seconds: rounded(seconds, 6),
    recordsPerSecond: rounded(perSecond(records), 1),
    megabytesPerSecond: rounded(perSecond(bytes) / 1e6, 3),
    latencyMs: measurement.latencyMs ?? null,
    uncorrectedLatencyMs: measurement.uncorrectedLatencyMs ?? null,
    targetRate,
    isRateReached: measurement.isRateReached ?? null,
    warmUpRecords: measurement.warmUpRecords ?? 0,
  };
}

/** Returns the lines for people. */
export function reportLines(measurement: Measurement): string[] {
  const report = reportOf(measurement);
  const { mode, records, bytes, seconds, recordsPerSecond, megabytesPerSecond } = report;
  const amount = `${grouped(records)} ${records === 1 ? 'record' : 'records'} (${sizeText(bytes)})`;
  const speed = `${grouped(recordsPerSecond)} records/s, ${megabytesPerSecond.toFixed(2)} MB/s`;
  return [
    `${mode === 'consume' ? 'Read' : 'Wrote'} ${amount} in ${seconds.toFixed(2)} s: ${speed}`,
    ...warmUpLines(report),
    ...rateLines(report),
    ...latencyLines(report),
    ...timerLines(measurement.timerDelayMs ?? null),
  ];
}

function warmUpLines({ warmUpRecords }: Report): string[] {
  return warmUpRecords === 0
    ? []
    : [`The warm-up wrote ${grouped(warmUpRecords)} more before that.`];
}

function rateLines({ targetRate, isRateReached }: Report): string[] {
  if (targetRate === null) return [];
  const rate = `The rate of ${grouped(targetRate)} records/s`;
  if (isRateReached === true) return [`${rate} was reached.`];
  return [
    `${rate} was NOT reached. Records queued up, so the corrected latencies include that queue.`,
  ];
}

function latencyLines({ latencyMs, uncorrectedLatencyMs, targetRate }: Report): string[] {
  if (latencyMs === null || uncorrectedLatencyMs === null) return [];
  const cells = ({ p50, p90, p99, p999, max }: Percentiles): string[] =>
    [p50, p90, p99, p999, max].map((ms) => ms.toFixed(2));
  const row = (label: string, values: readonly string[]): string =>
    label.padEnd(LABEL_WIDTH) + values.map((value) => value.padStart(COLUMN_WIDTH)).join('');
  return [
    '',
    row('latency in ms', ['p50', 'p90', 'p99', 'p99.9', 'max']),
    row('corrected', cells(latencyMs)),
    row('uncorrected', cells(uncorrectedLatencyMs)),
    '',
    targetRate === null
      ? 'Corrected values add an estimate for the records that slow responses held back.'
      : 'Corrected values count from when a record was due, uncorrected ones from when it was sent.',
  ];
}

function timerLines(delayMs: Percentiles | null): string[] {
  if (delayMs === null) return [];
  const [p50, p99] = [delayMs.p50, delayMs.p99].map((ms) => ms.toFixed(2));
  return [`Corrected values include how late the timer here fired: p50 ${p50}, p99 ${p99} ms.`];
}

function grouped(count: number): string {
  return Math.round(count).toLocaleString('en-US');
}

function rounded(value: number, digits: number): number {
  return Number(value.toFixed(digits));
}
