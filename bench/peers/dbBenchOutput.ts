/** What RocksDB's `db_bench` prints, read as figures. */
import type { Sample } from '../types.ts';

const RATE = /^fillseq\s*:.* (\d+) ops\/sec/m;
/** In microseconds; only with `--histogram`. */
const PERCENTILES = /^Percentiles: P50: ([\d.]+) .*P99: ([\d.]+) /m;

/** The rate counts records, however many a batch has. @throws {Error} when there is none. */
export function parseDbBench(printed: string): Sample {
  const rate = RATE.exec(printed)?.[1];
  if (rate === undefined) {
    throw new Error(`db_bench printed no figures that are known here: ${printed.slice(-500)}`);
  }
  const [, p50, p99] = PERCENTILES.exec(printed) ?? [];
  if (p50 === undefined) return { rate: Number(rate) };
  return { rate: Number(rate), p50Ms: Number(p50) / 1000, p99Ms: Number(p99) / 1000 };
}
