/** The command line of `npm run bench -- --headline`. */
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { ROWS } from './rows.ts';
import type { Row } from './rows.ts';

/** The shape of a cluster. */
export interface Setup {
  readonly nodeCount: number;
  /** Between nodes and to clients. */
  readonly hasTls: boolean;
}

/** What `--scaling`, `--sizing` and `--capped` stand for. */
const SCALING = { setups: '3,6,9,12,3-tls', only: 'commit-1,read-100,write-100,fixed-100' };
const SIZING = { setups: '3,6,12,3-tls', only: 'node-fixed,node-read' };
const CAPPED = { setups: '3,3-tls', only: 'commit-1,capped' };
const PRESETS = { headline: {}, scaling: SCALING, sizing: SIZING, capped: CAPPED };
/** What a node has by default on a host with four cores. */
const CAPPED_ARGS = ['--io-threads=2'];
const NODE_COUNT_MAX = 24;
const MEASURING_OPTIONS = [
  'scaling',
  'sizing',
  'capped',
  'only',
  'setups',
  'no-kafka',
  'side',
  'node-arg',
  'profile',
  'data-dir',
  'rounds',
  'seconds',
  'warm-up',
];

export interface HeadlineOptions {
  readonly mode: keyof typeof PRESETS;
  readonly setups: readonly Setup[];
  readonly rows: readonly Row[];
  readonly hasKafka: boolean;
  /** Other checkouts. */
  readonly sides: readonly string[];
  readonly nodeArgs: readonly string[];
  readonly seconds: number;
  readonly rounds: number;
  readonly warmUpSeconds: number;
  readonly profileDir: string | null;
  readonly dataDir: string;
  readonly writesDocuments: boolean;
  readonly resultsFile: string | undefined;
  /** Whether to stop after one cluster. */
  readonly isStep: boolean;
  /** With every option that decides what is measured, so that it identifies a run. */
  readonly command: string;
}

export const USAGE = `npm run bench -- --headline [options]: Kafka's Java client, default settings on both sides

  --only ROW[,ROW]   only these rows; "write" means all write-*
  --setups N[,N-tls] clusters of so many nodes, with TLS or without; default 3. Kafka runs only on 3
  --scaling          prints the busiest thread, from one pass of
                     --setups ${SCALING.setups} --only ${SCALING.only}
  --sizing           the sizing table, from one pass of
                     --setups ${SIZING.setups} --only ${SIZING.only} --no-kafka
  --capped           an eighth of a core for each thread, as root with cgroup v1. The sides take turns in
                     --setups ${CAPPED.setups} --only ${CAPPED.only} --node-arg=${CAPPED_ARGS.join()}
  --no-kafka         leaves Kafka out
  --side DIR         adds the checkout in DIR as a side; repeatable
  --node-arg=ARG     an argument for the nodes of this checkout; repeatable
  --profile DIR      writes a CPU profile of each Walrus node and row, and a summary of each row
  --seconds N        of one round, default 2
  --rounds N         of each row in each of the two passes, default 2
  --warm-up N        the most seconds of load until a new cluster's rates are level, default 400
  --data-dir DIR     a directory on the disk to be measured, default: the temporary one
  --results FILE     where each pass is saved, default: a new file in .cache/bench. The same command
                     continues after the saved passes, and only renders them if none is missing
  --step             with --results: stops after one cluster
  --no-write         leaves README.md and docs/reference/benchmarks.md alone, as --only, --no-kafka,
                     --scaling, --setups, --node-arg and --profile do

${ROWS.map(({ name, title }) => `  ${name.padEnd(18)} ${title}\n`).join('')}`;

/** Reads the arguments. @throws {Error} with what is wrong. */
export function parseHeadlineOptions(argv: readonly string[]): HeadlineOptions {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      only: { type: 'string' },
      scaling: { type: 'boolean', default: false },
      sizing: { type: 'boolean', default: false },
      capped: { type: 'boolean', default: false },
      setups: { type: 'string' },
      'no-kafka': { type: 'boolean' },
      side: { type: 'string', multiple: true, default: [] },
      'node-arg': { type: 'string', multiple: true },
      profile: { type: 'string' },
      seconds: { type: 'string', default: '2' },
      rounds: { type: 'string', default: '2' },
      'warm-up': { type: 'string', default: '400' },
      'data-dir': { type: 'string' },
      results: { type: 'string' },
      step: { type: 'boolean', default: false },
      'no-write': { type: 'boolean' },
    },
  });
  const number = (name: 'seconds' | 'rounds' | 'warm-up'): number =>
    parseAmount(name, values[name]);
  if (values.step) checkStep(values);
  const unusual = ['only', 'setups', 'no-kafka', 'node-arg', 'profile', 'no-write'] as const;
  const mode =
    (['sizing', 'scaling', 'capped'] as const).find((name) => values[name]) ?? 'headline';
  const { only, setups = '3' } = { ...PRESETS[mode], ...values };
  return {
    mode,
    setups: setups.split(',').map(parseSetup),
    rows:
      only === undefined
        ? ROWS.filter((row) => row.isOfOneNode !== true && row.cappedThreads === undefined)
        : rowsNamed(only.split(',')),
    hasKafka: values['no-kafka'] === undefined && mode !== 'sizing',
    sides: values.side.map((side) => path.resolve(side)),
    nodeArgs: values['node-arg'] ?? (mode === 'capped' ? CAPPED_ARGS : []),
    seconds: number('seconds'),
    rounds: number('rounds'),
    warmUpSeconds: number('warm-up'),
    profileDir: values.profile === undefined ? null : path.resolve(values.profile),
    dataDir: values['data-dir'] ?? os.tmpdir(),
    writesDocuments: unusual.every((name) => values[name] === undefined),
    resultsFile: values.results,
    isStep: values.step,
    command: commandOf(values),
  };
}

function checkStep({ results, capped }: { results?: string; capped: boolean }): void {
  if (results === undefined) throw new Error('--step needs --results');
  if (capped) throw new Error('--capped runs its sides by turns, not by --step');
}

/** Reads a number of seconds or rounds. @throws {Error} */
export function parseAmount(option: string, text: string): number {
  const value = Number(text);
  if (value >= 1 && value <= 600) return value;
  throw new Error(`--${option} must be a number in 1..600, not "${text}"`);
}

function commandOf(
  values: Readonly<Record<string, string | string[] | boolean | undefined>>,
): string {
  const words = ['npm run bench -- --headline'];
  for (const name of MEASURING_OPTIONS) {
    for (const value of [values[name]].flat()) {
      if (value === true) words.push(`--${name}`);
      if (typeof value === 'string')
        words.push(`--${name}${value.startsWith('-') ? '=' : ' '}${value}`);
    }
  }
  return words.join(' ');
}

function parseSetup(word: string): Setup {
  const [, count, tls] = /^(\d+)(-tls)?$/.exec(word) ?? [];
  const nodeCount = Number(count);
  if (nodeCount >= 3 && nodeCount <= NODE_COUNT_MAX)
    return { nodeCount, hasTls: tls !== undefined };
  throw new Error(`a setup has 3 to ${NODE_COUNT_MAX} nodes, as in "6" or "3-tls", not "${word}"`);
}

/** Three nodes without TLS go without saying. */
export function sideName(product: string, { nodeCount, hasTls }: Setup): string {
  return `${product}${nodeCount === 3 ? '' : `, ${nodeCount} nodes`}${hasTls ? ', TLS' : ''}`;
}

function rowsNamed(words: readonly string[]): Row[] {
  const isNamed = ({ name }: Row, word: string): boolean => `${name}-`.startsWith(`${word}-`);
  const unknown = words.find((word) => !ROWS.some((row) => isNamed(row, word)));
  if (unknown !== undefined) throw new Error(`there is no row "${unknown}"`);
  return ROWS.filter((row) => words.some((word) => isNamed(row, word)));
}
