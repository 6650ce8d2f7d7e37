/** Waits for a quiet machine before a leg, and remembers how quiet it was. Needs Linux. */
import fs from 'node:fs';
import os from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { closed, startProgram } from './processes.ts';
import { spreadOf } from './stats.ts';

const SYNC_MS_MAX = 60_000;
const LOOK_MS = 250;
/** Of one core. It leaves room for the clusters that are idle, and for ticks of 10 ms. */
const QUIET_PERCENT_MAX = 25;
const WAIT_MS_MAX = 4000;
/** Of all legs together: a machine that is never quiet does not make the run much longer. */
const ALL_WAITS_MS_MAX = 90_000;
/** So many legs that were not quiet are named in the summary. */
const NAMED_COUNT_MAX = 8;

/** Ticks of all processors together. */
interface Ticks {
  readonly all: number;
  readonly idle: number;
  /** What the host of a virtual machine gave to others. */
  readonly stolen: number;
}

/** Reads the first line of /proc/stat. Waiting for a disk does not count as idle. */
function parseTicks(stat: string): Ticks {
  // user, nice, system, idle, iowait, irq, softirq, steal; those of guests are part of the first.
  const ticks = stat.split(/\s+/, 9).slice(1).map(Number);
  const all = ticks.reduce((sum, each) => sum + each, 0);
  return { all, idle: ticks[3] ?? 0, stolen: ticks[7] ?? 0 };
}

function readTicks(): Ticks {
  return parseTicks(fs.readFileSync('/proc/stat', 'utf8'));
}

/** How busy the machine is for a moment, in percent of one core. */
async function busyPercent(): Promise<number> {
  const before = readTicks();
  await delay(LOOK_MS);
  const after = readTicks();
  const idleShare = (after.idle - before.idle) / Math.max(1, after.all - before.all);
  return 100 * os.cpus().length * (1 - idleShare);
}

export class QuietMachine {
  readonly #say: (line: string) => void;
  readonly #legs: { readonly what: string; readonly busy: number; readonly stolen: number }[] = [];
  #waitedMs = 0;

  constructor(say: (line: string) => void) {
    this.#say = say;
  }

  /** Writes what earlier legs left in the page cache, waits for quiet, and runs the leg. */
  async run<Result>(what: string, leg: () => Promise<Result>): Promise<Result> {
    await closed(startProgram(['sync'], 'ignore', SYNC_MS_MAX), 'sync');
    const busy = await this.#wait();
    if (busy > QUIET_PERCENT_MAX) {
      this.#say(`${what}: the machine is not quiet, ${busy.toFixed(0)} % of a core are in use`);
    }
    const before = readTicks();
    const result = await leg();
    const after = readTicks();
    const stolen = (100 * (after.stolen - before.stolen)) / Math.max(1, after.all - before.all);
    this.#legs.push({ what, busy, stolen });
    return result;
  }

  /** Sentences for the results; none if there was no leg. */
  summary(): string[] {
    const legs = this.#legs;
    if (legs.length === 0) return [];
    const busy = spreadOf(legs.map((leg) => leg.busy)).median.toFixed(0);
    const stolen = spreadOf(legs.map((leg) => leg.stolen));
    const noisy = legs.filter((leg) => leg.busy > QUIET_PERCENT_MAX).map(({ what }) => what);
    const names = [...new Set(noisy)];
    const more = names.length > NAMED_COUNT_MAX ? '; and others' : '';
    const named = `${names.slice(0, NAMED_COUNT_MAX).join('; ')}${more}`;
    return [
      noisy.length === 0
        ? `The machine was quiet before all ${legs.length} legs.`
        : `The machine was NOT quiet before ${noisy.length} of ${legs.length} legs (${named}).`,
      `Before a leg, ${busy} % of a core were in use (median), idle clusters included.`,
      `During a leg, the host gave ${stolen.median.toFixed(0)} % of the processors to other machines (median; at most ${stolen.max.toFixed(0)} %).`,
    ];
  }

  async #wait(): Promise<number> {
    const endMs = this.#waitedMs + WAIT_MS_MAX;
    let busy = await busyPercent();
    while (busy > QUIET_PERCENT_MAX && this.#waitedMs < Math.min(endMs, ALL_WAITS_MS_MAX)) {
      busy = await busyPercent();
      this.#waitedMs += LOOK_MS;
    }
    return busy;
  }
}
