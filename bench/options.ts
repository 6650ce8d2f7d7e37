/** The command line of `npm run bench`. */
import path from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { messageOf } from '../base/errors.ts';

const DOCUMENTED = ['bullmq', 'backlog'] as const;
/** The items that `--side` and `--no-kafka` apply to. */
const WITH_SIDES = ['backlog', 'replace-node'];

export interface BenchOptions {
  /** Names of items, or the beginnings of names; empty for the default ones. */
  readonly only: readonly string[];
  /** The items whose results replace those in the manual, if any. */
  readonly documented: (typeof DOCUMENTED)[number] | undefined;
  /** Other checkouts. */
  readonly sides: readonly string[];
  readonly hasKafka: boolean;
  readonly seconds: number;
  readonly rounds: number;
  readonly json: boolean;
  readonly dataDir: string | undefined;
}

/** @param items - One line for each item. */
export function usage(items: readonly string[]): string {
  return `npm run bench -- [options]: each item beside its baseline, by turns, in one run

  --headline           as the first option: beside Kafka, with its Java client; has its own --help
  --everyday           the same for many small producers, and consumers that wait at the tail
  --capacity           the same at rising rates, until latency bends
  --interfaces         as the first option: each feature through each interface; has its own --help
  --lone               as the first option: the latency of one record, job or transaction; has its own --help
  --only NAME[,NAME]   only these items, or those whose names begin so; default: append, durable and topics
  --no-write           with bullmq or backlog: leaves the manual as it is
  --side DIR           with ${WITH_SIDES.join(' or ')}: adds the checkout in DIR as a side; repeatable
  --no-kafka           with the same items: leaves Kafka out, and the manual as it is
  --seconds N          about how long one leg lasts, default 3
  --rounds N           legs of each side, default 5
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
        rounds: { type: 'string', default: '5' },
        side: { type: 'string', multiple: true, default: [] },
        'no-kafka': { type: 'boolean', default: false },
        'no-write': { type: 'boolean', default: false },
        'data-dir': { type: 'string' },
        json: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    }));
  } catch (error) {
    return `${messageOf(error)}\n`;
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
  const hasKafka = !values['no-kafka'];
  const takesSides = only.length > 0 && only.every((name) => WITH_SIDES.includes(name));
  if ((values.side.length > 0 || !hasKafka) && !takesSides)
    problems.push(`--side and --no-kafka need --only ${WITH_SIDES.join(' or ')}\n`);
  const options: BenchOptions = {
    only,
    documented: DOCUMENTED.find((name) => name === only.join() && hasKafka && !values['no-write']),
    sides: values.side.map((side) => path.resolve(side)),
    hasKafka,
    seconds: number('seconds', values.seconds, 0.1, 600),
    rounds: Math.round(number('rounds', values.rounds, 1, 1000)),
    json: values.json,
    dataDir: values['data-dir'],
  };
  return problems.length === 0 ? options : problems.join('');
}

/** Parses the arguments of a mode. @returns null once it has printed the usage instead. */
export function parseOrExplain<Options>(
  args: readonly string[],
  parse: (args: readonly string[]) => Options,
  usageText: string,
): Options | null {
  try {
    return parse(args);
  } catch (error) {
    const isHelp = args.includes('--help');
    if (isHelp) process.stdout.write(usageText);
    else process.stderr.write(`${messageOf(error)}\n${usageText}`);
    process.exitCode = isHelp ? 0 : 2;
    return null;
  }
}
