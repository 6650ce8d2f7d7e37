/** What the batched legs of all products have in common. */
import type { Sample } from '../types.ts';

export const BATCH_BYTES = 256 * 1024;
export const LINGER_MS = 5;
/** Before the time of a leg, in the same client. */
export const WARM_UP_MS = 2000;

/** What a producer writes. */
export interface Batches {
  readonly recordBytes: number;
  readonly lingerMs: number;
  /** Records a second; without it, as many as there can be. */
  readonly rate?: number | undefined;
}

/** A leg, with the number of its records. */
export interface Report extends Sample {
  readonly records: number;
}

/** Reads a topic from its start to its end. */
export type Reader = () => Promise<Report>;

interface Printed {
  readonly records?: unknown;
  readonly recordsPerSecond?: unknown;
  readonly latencyMs?: { readonly p50: number; readonly p99: number } | null;
}

/**
 * Reads what `walrus bench --json` prints, and KafkaDriver.java in the same way.
 * @throws {Error} when it has no figures.
 */
export function parseReport(printed: string): Report {
  const line = printed.split('\n').findLast((each) => each.startsWith('{')) ?? '{}';
  const { records, recordsPerSecond: rate, latencyMs } = JSON.parse(line) as Printed;
  if (typeof records !== 'number' || typeof rate !== 'number') {
    throw new Error(`a load printed no figures that are known here: ${printed.slice(-500)}`);
  }
  return { records, rate, ...(latencyMs ? { p50Ms: latencyMs.p50, p99Ms: latencyMs.p99 } : {}) };
}
