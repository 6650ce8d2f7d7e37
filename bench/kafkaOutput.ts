/** What Kafka's own load tools print, read as figures. */
export interface Produced {
  readonly count: number;
  readonly recordsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface Consumed {
  readonly count: number;
  readonly recordsPerSecond: number;
}

const SUMMARY =
  /^(\d+) (?:steady state )?records sent, ([\d.]+) records\/sec .* (\d+) ms 50th, .* (\d+) ms 99th,/;
/** The columns of ConsumerPerformance, the last ones without the time to join the group. */
const COUNT_COLUMN = 'data.consumed.in.nMsg';
const RATE_COLUMN = 'fetch.nMsg.sec';

/**
 * The last summary of ProducerPerformance: that of the records after the warm-up, if there was one.
 * @throws {Error} when there is none.
 */
export function parseProduced(printed: string): Produced {
  const found = printed.split('\n').flatMap((line) => SUMMARY.exec(line) ?? []);
  const [count, recordsPerSecond, p50Ms, p99Ms] = found.slice(-4).map(Number);
  if (count === undefined || recordsPerSecond === undefined) throw unknownOutput(printed);
  if (p50Ms === undefined || p99Ms === undefined) throw unknownOutput(printed);
  return { count, recordsPerSecond, p50Ms, p99Ms };
}

/** The line of ConsumerPerformance below its head. @throws {Error} when there is none. */
export function parseConsumed(printed: string): Consumed {
  const lines = printed.trim().split('\n');
  const at = lines.findIndex((line) => line.includes(COUNT_COLUMN));
  const cells = (line = ''): string[] => line.split(',').map((cell) => cell.trim());
  const names = cells(lines[at]);
  const values = cells(lines[at + 1]);
  const valueOf = (name: string): number => Number(values[names.indexOf(name)]);
  const consumed = { count: valueOf(COUNT_COLUMN), recordsPerSecond: valueOf(RATE_COLUMN) };
  if (Object.values(consumed).some(Number.isNaN)) throw unknownOutput(printed);
  return consumed;
}

function unknownOutput(printed: string): Error {
  return new Error(`Kafka's tool printed no figures that are known here: ${printed.slice(-500)}`);
}
