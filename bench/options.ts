/** The command line of `npm run bench`. */
import { parseArgs } from 'node:util';

export interface BenchOptions {
  /** Names of items, or the beginnings of names; empty for all. */
  readonly only: readonly string[];
  /** Whether to run the items `peers-*` when none is named. */
  readonly peers: boolean;
  /** Whether the results replace those in the documents. */
  readonly writesDocuments: boolean;
  /** The same for the table of the `spool` items. */
  readonly writesSpool: boolean;
  /** The same for the table and the chart of `kafka-scale-out`. */
  readonly writesScaleOut: boolean;
  readonly seconds: number;
  readonly rounds: number;
  readonly kills: number;
  readonly days: number;
  readonly logMegabytes: number;
  readonly partitions: number;
  readonly json: boolean;
  readonly dataDir: string | undefined;
}

/** @param items - One line for each item. */
export function usage(items: readonly string[]): string {
  return `npm run bench -- [options]: each item beside its baseline, by turns, in one run

  --headline           as the first option: beside Kafka, with its Java client; has its own --help
  --everyday           the same for many small producers, and consumers that wait at the tail
  --only NAME[,NAME]   only these items, or those whose names begin so; default: all but fleet-*, kafka-* and peers-*
  --peers              the items peers-*; writes bench/peers/README.md, unless with --only
  --no-write           with --peers, spool or kafka-scale-out: leaves the documents as they are
  --seconds N          about how long one leg lasts, default 3
  --rounds N           legs of each side, default 5; 3 for the items peers-*
  --kills N            of the item failover, default 20
  --days N             how many of its 3,650 days the item years runs live, default 100
  --log-megabytes N    how much log the item restart has, default 1024
  --partitions N       of each topic of the batched peers-* items, default 1
  --data-dir DIR       a directory on the disk to be measured, default: the temporary one
  --json               the results as one JSON object on stdout

${items.map((line) => `  ${line}\n`).join('')}`;
}

/** Reads the arguments; a string is what to tell the user instead. */
export function parseOptions(argv: readonly string[]): BenchOptions | string {
  let values;
  try {
    ({ values } = parseArgs({
      args: [...argv],
      options: {
        only: { type: 'string', multiple: true, default: [] },
        seconds: { type: 'string', default: '3' },
        rounds: { type: 'string' },
        peers: { type: 'boolean', default: false },
        'no-write': { type: 'boolean', default: false },
        kills: { type: 'string', default: '20' },
        days: { type: 'string', default: '100' },
        'log-megabytes': { type: 'string', default: '1024' },
        partitions: { type: 'string', default: '1' },
        'data-dir': { type: 'string' },
        json: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    }));
  } catch (error) {
    return `${error instanceof Error ? error.message : String(error)}\n`;
  }
  if (values.help) return '';
  const problems: string[] = [];
  const number = (name: string, given: string, min: number, max: number): number => {
    const value = Number(given);
    if (given !== '' && value >= min && value <= max) return value;
    problems.push(`--${name} must be a number in ${min}..${max}, not "${given}"\n`);
    return min;
  };
  const only = values.only.flatMap((list) => list.split(','));
  const isOfPeers =
    only.length === 0 ? values.peers : only.every((name) => name.startsWith('peers'));
  const options: BenchOptions = {
    only,
    peers: values.peers,
    writesDocuments: values.peers && only.length === 0 && !values['no-write'],
    writesSpool: only.join() === 'spool' && !values['no-write'],
    writesScaleOut: only.join() === 'kafka-scale-out' && !values['no-write'],
    seconds: number('seconds', values.seconds, 0.1, 600),
    rounds: Math.round(number('rounds', values.rounds ?? (isOfPeers ? '3' : '5'), 1, 1000)),
    kills: Math.round(number('kills', values.kills, 1, 1000)),
    days: Math.round(number('days', values.days, 1, 36_500)),
    logMegabytes: Math.round(number('log-megabytes', values['log-megabytes'], 1, 10_000)),
    partitions: Math.round(number('partitions', values.partitions, 1, 1000)),
    json: values.json,
    dataDir: values['data-dir'],
  };
  return problems.length === 0 ? options : problems.join('');
}
