/** The headline workloads, and what is measured of each. */

export interface Row {
  readonly name: string;
  readonly title: string;
  /** A command of HeadlineDriver.java. `failover` kills a node, and times a `touch`. */
  readonly load:
    | 'write'
    | 'fixed'
    | 'steady'
    | 'read'
    | 'tail'
    | 'commit'
    | 'transact'
    | 'failover';
  readonly partitions: number;
  /** The command's rate, or its number of consumers or of records per transaction or batch. */
  readonly amount?: number;
  readonly compression?: string;
  /** Its topic has not rolled over yet. */
  readonly isNew?: boolean;
  /** It writes into the space of a deleted topic, which has left the page cache. */
  readonly reusesSpace?: boolean;
  /**
   * It measures the last node as if the cluster were fully loaded: the topic has `partitions` for
   * each node, only those that this node holds get load, and it has a core to itself.
   */
  readonly isOfOneNode?: boolean;
  /** Each thread of the servers has an eighth of a core. */
  readonly cappedThreads?: 'all' | 'main';
}

/** One row on one side. */
export interface Figures {
  /** Of each round: a rate, or milliseconds if the row `isTimed`. */
  readonly values: readonly number[];
  readonly p99Ms: number;
  /** Of all nodes together, per record, commit or transaction. */
  readonly cpuMicros: number;
  /** The same of the one thread that has worked most, which limits a host with enough cores. */
  readonly threadMicros: number;
  /** What is written to one replica's disk per byte of keys and values. */
  readonly amplification: number;
  readonly recordBytes: number;
}

/** By row. A row that failed or did not run is missing. */
export interface SideResults {
  readonly name: string;
  readonly nodeCount: number;
  readonly rows: Readonly<Record<string, Figures>>;
}

/** Whether a row's figure is a time, so that less is better. */
export function isTimed({ load }: Row): boolean {
  return load === 'steady' || load === 'tail' || load === 'failover';
}

/** What a row counts. */
export function operationOf({ load }: Row): string {
  if (load === 'commit') return 'commit';
  return load === 'transact' ? 'transaction' : 'record';
}

/** The unit of a row's `values`. */
export function unitOf(row: Row): string {
  if (row.load === 'failover') return 'ms';
  return isTimed(row) ? 'ms, p50' : `${operationOf(row)}s/s`;
}

function rowOf(load: Row['load'], partitions: number, title: string): Row {
  return { name: `${load}-${partitions}`, title, load, partitions };
}

function steady(partitions: number): Row {
  const title = `latency at 5,000/s, ${partitions} partition${partitions === 1 ? '' : 's'}`;
  return { ...rowOf('steady', partitions, title), amount: 5000 };
}

function onNewTopic(row: Row): Row {
  return { ...row, name: `new-${row.name}`, title: `${row.title}, new topic`, isNew: true };
}

function ofOneNode(load: Row['load'], title: string): Row {
  return { name: `node-${load}`, title, load, partitions: 33, isNew: true, isOfOneNode: true };
}

/**
 * In running order. Neighbours share a topic where they can, and its heavy writes come last. Many
 * partitions leave work behind, and `failover` a dead node.
 */
export const ROWS: readonly Row[] = [
  steady(1),
  { ...rowOf('commit', 1, 'offset commits, 1 consumer'), amount: 1 },
  rowOf('write', 1, 'write, 1 partition'),
  steady(16),
  { ...rowOf('commit', 16, 'offset commits, 16 consumers of one group'), amount: 16 },
  { ...rowOf('transact', 16, 'transactions of 10 records, 16 partitions'), amount: 10 },
  rowOf('read', 16, 'read, 16 partitions'),
  rowOf('write', 16, 'write, 16 partitions'),
  onNewTopic(steady(16)),
  onNewTopic(rowOf('write', 16, 'write, 16 partitions')),
  { ...rowOf('write', 16, 'write, 16 partitions, lz4'), name: 'lz4-16', compression: 'lz4' },
  steady(100),
  rowOf('read', 100, 'read, 100 partitions'),
  rowOf('write', 100, 'write, 100 partitions'),
  { ...rowOf('fixed', 100, 'write, 100 partitions, batches of 30 records'), amount: 30 },
  {
    ...rowOf('fixed', 100, 'write, 100 partitions, batches of 30, reused space'),
    name: 'reused-100',
    amount: 30,
    isNew: true,
    reusesSpace: true,
  },
  {
    ...rowOf('write', 100, 'write, 100 partitions, an eighth of a core for each thread'),
    name: 'capped-100',
    isNew: true,
    cappedThreads: 'all',
  },
  {
    ...rowOf('write', 100, 'the same for each event loop alone, which does not limit Kafka'),
    name: 'loops-100',
    isNew: true,
    cappedThreads: 'main',
  },
  {
    ...ofOneNode('fixed', 'write, one node of a loaded cluster, batches of 30 records'),
    amount: 30,
  },
  ofOneNode('read', 'read, one node of a loaded cluster'),
  rowOf('tail', 1000, 'end to end, 1 busy partition of 1,000'),
  rowOf('write', 1000, 'write, 1,000 partitions'),
  { ...rowOf('fixed', 1000, 'write, 1,000 partitions, batches of 2 records'), amount: 2 },
  { ...rowOf('failover', 10_000, 'failover, 10,000 partitions'), isNew: true },
];

/** Joins the passes of each side: their rounds, and the means of their other figures. */
export function joinPasses(passes: readonly SideResults[]): SideResults[] {
  return [...Map.groupBy(passes, ({ name }) => name)].map(([name, own]) => {
    const byRow = Map.groupBy(
      own.flatMap(({ rows }) => Object.entries(rows)),
      ([row]) => row,
    );
    const rows = [...byRow].map(
      ([row, all]) => [row, joined(all.map(([, each]) => each))] as const,
    );
    return { name, nodeCount: own[0]?.nodeCount ?? 0, rows: Object.fromEntries(rows) };
  });
}

function joined(all: readonly Figures[]): Figures {
  const mean = (key: Exclude<keyof Figures, 'values'>): number =>
    all.reduce((sum, each) => sum + each[key], 0) / all.length;
  return {
    values: all.flatMap(({ values }) => values),
    p99Ms: mean('p99Ms'),
    cpuMicros: mean('cpuMicros'),
    threadMicros: mean('threadMicros'),
    amplification: mean('amplification'),
    recordBytes: mean('recordBytes'),
  };
}
