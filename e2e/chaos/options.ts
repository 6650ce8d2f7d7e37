/** The command line of `npm run chaos`. */
import { parseArgs } from 'node:util';
import { EXTRAS, extrasOf } from './plan.ts';
import type { Extra } from './plan.ts';
import { FAULT_NAMES, faultOf } from './unwell/faults.ts';
import type { Fault } from './unwell/faults.ts';

export const SCENARIOS = [
  'faults',
  'failover',
  'file',
  'soak',
  'bank',
  'starved',
  'unwell',
] as const;
export type Scenario = (typeof SCENARIOS)[number];

export interface ChaosOptions {
  readonly scenario: Scenario;
  /** How long there is load, faults included. */
  readonly seconds: number;
  readonly seed: number;
  readonly nodes: number;
  /** Of the scenario `faults`: what comes beside the faults of a moment. */
  readonly extras: readonly Extra[];
  /** Idempotent producers of small records; beside them there are text and streaming writers. */
  readonly producers: number;
  /**
   * Where the nodes' data and logs go; undefined for a new directory that is removed after a
   * success.
   */
  readonly dataDir: string | undefined;
  readonly maxSegmentEntries: number;
  /** Kills of a leader in the scenario `failover`. */
  readonly kills: number;
  /** The size of the file in the scenario `file`. */
  readonly megabytes: number;
  /** The share of a core that each node has in the scenario `starved`. */
  readonly cpuPercent: number;
  /** Of the scenario `unwell`, in which `seconds` is the length of each. */
  readonly faults: readonly Fault[];
  /** That scenario runs Kafka instead. */
  readonly isKafka: boolean;
  readonly json: boolean;
  readonly keep: boolean;
}

export const USAGE = `npm run chaos -- [options]: real processes, real faults, every acknowledged record read back

  --seconds N              how long, default 60, or 3600 for a soak; of each fault of an unwell host, default 30
  --short                  the short form of continuous integration: 40 seconds
  --with KIND[,KIND]       upgrade, decommission, retention, fullDisk, or none; default: all, the upgrade
                           with every other seed; with --short one or two by turns
  --seed N                 the faults are drawn from it; default: the time
  --scenario NAME          faults (default), failover (kills leaders, measures), file (a file through walrus),
                           soak (clients come and go; memory, descriptors and disk use must level off),
                           bank (transfers in transactions), and with root on Linux: starved (every node has a
                           CPU quota, and one is killed), unwell (one host half works)
  --cpu-percent N          of --scenario starved: each node's share of a core, default 5
  --faults KIND[,KIND]     of --scenario unwell, default all; KIND:leader hits the metadata leader:
                           ${FAULT_NAMES.join(', ')}
  --kafka                  of --scenario unwell: measures Apache Kafka instead
  --nodes N                3 or 5, default 3
  --producers N            idempotent producers, default 2
  --max-segment-entries N  default 2000, so that segments roll all the time
  --kills N                of --scenario failover, default 20
  --megabytes N            of --scenario file, default 100
  --data-dir DIR           where data and logs go, default: a new temporary directory
  --keep                   leaves data and logs where they are
  --json                   the report as one JSON object on stdout
`;

const SECONDS: Readonly<Record<Scenario, number>> = {
  faults: 60,
  failover: 60,
  file: 60,
  soak: 3600,
  bank: 60,
  starved: 90,
  unwell: 30,
};
/** A fault must outlast the time to settle, and leave enough records for a p99. */
const UNWELL_SECONDS_MIN = 25;
const SHORT_SECONDS = 40;
const SECONDS_MAX = 24 * 3600;

/** The names in `--with`. */
function extrasIn(given: string, problems: string[]): string[] {
  const names = given === 'none' ? [] : given.split(',');
  const unknown = names.find((name) => !EXTRAS.some((extra) => extra === name));
  if (unknown !== undefined) {
    problems.push(`--with takes ${EXTRAS.join(', ')} or none, not "${unknown}"`);
  }
  return names;
}

/** The options that only the scenario `unwell` has. */
function unwellOptions(
  {
    scenario,
    faults,
    kafka,
    nodes,
  }: { scenario: string; faults?: string; kafka: boolean; nodes: string },
  problems: string[],
): Pick<ChaosOptions, 'faults' | 'isKafka'> {
  if (scenario !== 'unwell' && (kafka || faults !== undefined))
    problems.push('--faults and --kafka need --scenario unwell');
  if (scenario === 'unwell' && nodes !== '3') problems.push('--scenario unwell has 3 nodes');
  const names = faults?.split(',').map((name) => name.trim()) ?? FAULT_NAMES;
  for (const name of names.filter((each) => faultOf(each) === undefined))
    problems.push(`--faults takes ${FAULT_NAMES.join(', ')}, also with :leader, not "${name}"`);
  return { faults: names.flatMap((name) => faultOf(name) ?? []), isKafka: kafka };
}

/** Reads the arguments; a string is what to tell the user instead. */
export function parseOptions(argv: readonly string[], nowMs: number): ChaosOptions | string {
  let values;
  try {
    ({ values } = parseArgs({
      args: [...argv],
      options: {
        seconds: { type: 'string' },
        short: { type: 'boolean', default: false },
        seed: { type: 'string', default: String(Math.floor(nowMs) % 1_000_000) },
        scenario: { type: 'string', default: 'faults' },
        with: { type: 'string' },
        nodes: { type: 'string', default: '3' },
        producers: { type: 'string', default: '2' },
        'max-segment-entries': { type: 'string', default: '2000' },
        kills: { type: 'string', default: '20' },
        megabytes: { type: 'string', default: '100' },
        'cpu-percent': { type: 'string', default: '5' },
        'data-dir': { type: 'string' },
        faults: { type: 'string' },
        kafka: { type: 'boolean', default: false },
        keep: { type: 'boolean', default: false },
        json: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    }));
  } catch (error) {
    return `${error instanceof Error ? error.message : String(error)}\n\n${USAGE}`;
  }
  if (values.help) return USAGE;
  const scenario = SCENARIOS.find((name) => name === values.scenario);
  if (scenario === undefined) return `--scenario must be one of ${SCENARIOS.join(', ')}\n`;
  const problems: string[] = [];
  const whole = (name: string, given: string, min: number, max: number): number => {
    const value = Number(given);
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    problems.push(`--${name} must be a whole number in ${min}..${max}, not "${given}"`);
    return min;
  };
  const seconds = values.seconds ?? String(values.short ? SHORT_SECONDS : SECONDS[scenario]);
  const names = values.with === undefined ? null : extrasIn(values.with, problems);
  const seed = whole('seed', values.seed, 0, 2 ** 32 - 1);
  const options: ChaosOptions = {
    scenario,
    seconds: whole('seconds', seconds, scenario === 'unwell' ? UNWELL_SECONDS_MIN : 5, SECONDS_MAX),
    ...unwellOptions(values, problems),
    seed,
    extras:
      names === null
        ? extrasOf(seed, values.short)
        : EXTRAS.filter((extra) => names.includes(extra)),
    nodes: whole('nodes', values.nodes, 3, 5),
    producers: whole('producers', values.producers, 1, 50),
    maxSegmentEntries: whole('max-segment-entries', values['max-segment-entries'], 10, 1e9),
    kills: whole('kills', values.kills, 1, 1000),
    megabytes: whole('megabytes', values.megabytes, 1, 10_000),
    cpuPercent: whole('cpu-percent', values['cpu-percent'], 1, 100),
    dataDir: values['data-dir'],
    keep: values.keep,
    json: values.json,
  };
  return problems.length === 0 ? options : `${problems.join('\n')}\n`;
}
