/** When a recurring job runs. Every worker computes the same times. Pure. */
import { Cron } from 'croner';
import {
  NON_EMPTY_STRING,
  type OptionsOf,
  checkOptions,
  wholeNumber,
} from '../../../base/arguments.ts';
import { WalrusError, messageOf } from '../../../base/errors.ts';
import { quoted } from '../../../base/text/quoting.ts';
import { RUN_AHEAD_MS_MAX } from '../../../protocol/jobTime.ts';

/** The schedule of a recurring job: a cron expression or an interval. */
export interface Schedule {
  /** Five fields, or six with seconds first. */
  readonly cron?: string;
  /** The IANA time zone of `cron`. Default: UTC. */
  readonly timeZone?: string;
  /** Runs at each multiple of this since 1970, so restarts do not shift it. At least 1000. */
  readonly everyMs?: number;
}

/** Returns the first time after the given one, in ms since 1970. */
export type NextRun = (afterMs: number) => number;

const EVERY_MS_MIN = 1000;
/** So many gaps between runs are checked against the furthest time that a job can have. */
const CHECKED_RUN_COUNT = 8;

/** @throws {WalrusError} INVALID_CONFIG */
export function parseSchedule(name: string, schedule: Schedule, nowMs: number): NextRun {
  const options: OptionsOf<Schedule> = {
    call: `the recurring job ${quoted(name)}`,
    main: 'cron',
    kinds: {
      cron: NON_EMPTY_STRING,
      timeZone: NON_EMPTY_STRING,
      everyMs: wholeNumber(EVERY_MS_MIN, RUN_AHEAD_MS_MAX),
    },
  };
  try {
    return nextRunOf(checkOptions(options, schedule), nowMs);
  } catch (cause) {
    if (cause instanceof WalrusError) throw cause;
    const message = `Invalid schedule of ${options.call}: ${messageOf(cause)}`;
    throw new WalrusError('INVALID_CONFIG', message, { cause });
  }
}

function nextRunOf({ cron, timeZone, everyMs }: Schedule, nowMs: number): NextRun {
  if (everyMs !== undefined && cron === undefined && timeZone === undefined)
    return (afterMs) => (Math.floor(afterMs / everyMs) + 1) * everyMs;
  if (cron === undefined || everyMs !== undefined)
    throw new RangeError('give either cron, optionally with timeZone, or everyMs');
  // Without a callback, it sets no timer. Daylight saving time is treated as in Vixie cron.
  const parsed = new Cron(cron, {
    timezone: timeZone ?? 'UTC',
    mode: '5-or-6-parts',
    fixedTimeRule: 'no-wildcard',
  });
  const nextRun: NextRun = (afterMs) => parsed.nextRun(new Date(afterMs))?.getTime() ?? Infinity;
  for (let count = 0, lastMs = nowMs; count < CHECKED_RUN_COUNT; count += 1) {
    const atMs = nextRun(lastMs);
    if (atMs - lastMs > RUN_AHEAD_MS_MAX) throw new RangeError('it must run at least once a year');
    lastMs = atMs;
  }
  return nextRun;
}
