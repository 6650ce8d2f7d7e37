/** The headline workloads, and what is measured of each. */

export interface Row {
  readonly name: string;
  readonly title: string;
  /** A command of HeadlineDriver.java. `failover` kills a node, and times a `touch`. */
  readonly load: 'write' | 'steady' | 'read' | 'tail' | 'commit' | 'failover';
  readonly partitions: number;
  /** The command's rate, or its number of consumers. */
  readonly amount?: number;
  readonly compression?: string;
}

/** One row on one side. */
export interface Figures {
  /** Of each round: a rate, or milliseconds if the row `isTimed`. */
  readonly values: readonly number[];
  readonly p99Ms: number;
  /** Of all nodes together, per record or commit. */
  readonly cpuMicros: number;
  /** What one node writes to its disk per byte of keys and values. */
  readonly amplification: number;
  readonly recordBytes: number;
}

/** By row. A row that failed or did not run is missing. */
export interface SideResults {
  readonly name: string;
  readonly rows: Readonly<Record<string, Figures>>;
}

/** Whether a row's figure is a time, so that less is better. */
export function isTimed({ load }: Row): boolean {
  return load === 'steady' || load === 'tail' || load === 'failover';
}

function rowOf(load: Row['load'], partitions: number, title: string): Row {
  return { name: `${load}-${partitions}`, title, load, partitions };
}

/** In running order: many partitions leave work behind, and `failover` a dead node. */
export const ROWS: readonly Row[] = [
  rowOf('write', 1, 'write, 1 partition'),
  rowOf('write', 16, 'write, 16 partitions'),
  { ...rowOf('write', 16, 'write, 16 partitions, lz4'), name: 'lz4-16', compression: 'lz4' },
  rowOf('write', 100, 'write, 100 partitions'),
  rowOf('read', 16, 'read, 16 partitions'),
  { ...rowOf('steady', 1, '5,000 records/s, 1 partition, p50'), amount: 5000 },
  { ...rowOf('steady', 100, '5,000 records/s, 100 partitions, p50'), amount: 5000 },
  { ...rowOf('commit', 1, 'offset commits, 1 consumer'), amount: 1 },
  { ...rowOf('commit', 16, 'offset commits, 16 consumers of one group'), amount: 16 },
  rowOf('write', 1000, 'write, 1,000 partitions'),
  rowOf('tail', 1000, 'end to end, 1 busy partition of 1,000, p50'),
  rowOf('failover', 10_000, 'failover, 10,000 partitions'),
];
