/** The command lines of `.ci/run`, `.ci/verify`, `.ci/explore` and `npm run check`. Pure. */
import { parseArgs } from 'node:util';

const COMMON = `  --only NAME...   only these suites or groups, such as lint, kafka/tools or sim
  --list           list the suites instead of running them
  --help           print this text`;

const DEFAULT_MINUTES = 25;
/** Well below the longest delay of a timer. */
const MINUTES_MAX = 7 * 24 * 60;
const MINUTES = `  --minutes N      stop after N minutes; default: ${DEFAULT_MINUTES}`;

export const USAGE = {
  run: `Usage: .ci/run [options]
Runs the gate: the same checks and seeds for every commit.
${COMMON}`,

  check: `Usage: npm run check -- [options]
Runs the first part of the gate, which needs only Node.js.
  --skip-tests     only the static checks
${COMMON}`,

  verify: `Usage: .ci/verify [options]
Runs the suites that are too long for the gate, and continues where the last run stopped.
Exit codes: 0 all have passed, 1 one has failed, 2 wrong usage, 3 some are left.
${MINUTES}
  --restart        first forget the results of the selected suites
${COMMON}`,

  explore: `Usage: .ci/explore [options]
Gives new seeds to the simulator's scenarios, the property tests and the fuzzers.
Exit codes: 0 all have passed, 1 a failure is open, 2 wrong usage, 3 some have not finished a turn.
${MINUTES}
  --close ID       close a fixed failure instead
${COMMON}`,
} as const;

export type Command = keyof typeof USAGE;

export interface Options {
  readonly only: readonly string[];
  readonly minutes: number;
  readonly wantsList: boolean;
  readonly wantsHelp: boolean;
  readonly wantsRestart: boolean;
  readonly skipsTests: boolean;
  /** The id of a failure. */
  readonly close: string | null;
}

const FLAG = { type: 'boolean' } as const;
const TEXT = { type: 'string' } as const;
const FLAGS = {
  only: { type: 'string', multiple: true },
  list: FLAG,
  help: FLAG,
  restart: FLAG,
  'skip-tests': FLAG,
  minutes: TEXT,
  close: TEXT,
} as const;

/** @throws {Error} that says what is wrong with the arguments. */
export function parseOptions(command: Command, args: string[]): Options {
  const { values, positionals } = parseArgs({ args, options: FLAGS, allowPositionals: true });
  const { only = [], close = null } = values;
  const foreign = Object.keys(values).find((flag) => !USAGE[command].includes(`  --${flag} `));
  if (foreign !== undefined) throw new Error(`Unknown option '--${foreign}'`);
  if (only.length === 0 && positionals.length > 0) throw new Error('Select suites with --only');
  return {
    only: [...only, ...positionals].flatMap((names) => names.split(',')),
    minutes: parseMinutes(values.minutes),
    wantsList: values.list === true,
    wantsHelp: values.help === true,
    wantsRestart: values.restart === true,
    skipsTests: values['skip-tests'] === true,
    close,
  };
}

function parseMinutes(text = String(DEFAULT_MINUTES)): number {
  const minutes = Number(text);
  if (minutes > 0 && minutes <= MINUTES_MAX) return minutes;
  throw new Error(`--minutes takes a number above 0 and up to ${MINUTES_MAX}, not "${text}"`);
}
