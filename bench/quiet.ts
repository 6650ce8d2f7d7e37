/**
 * Waits for a quiet machine before a leg, repeats a leg that the host has disturbed, and remembers
 * how quiet it was. Needs Linux.
 */
import fs from 'node:fs';
import os from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { run } from '../scripts/tools/commands.ts';
import { spreadOf } from './stats.ts';

const SYNC_MS_MAX = 60_000;
const LOOK_MS = 250;
/** Of one core. It leaves room for ticks of 10 ms. */
const QUIET_PERCENT_MAX = 25;
const WAIT_MS_MAX = 4000;
/** Of all legs together: a machine that is never quiet does not make the run much longer. */
const ALL_WAITS_MS_MAX = 90_000;
/** Of all processors. The host takes time only from a busy machine, so no wait can show it. */
const STOLEN_PERCENT_MAX = 5;
const ATTEMPTS_MAX = 3;
/** Of all repeated legs together. */
const ALL_REPEATS_MS_MAX = 360_000;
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

/** What is needed of the system. */
export interface Machine {
  ticks(): Ticks;
  nowMs(): number;
  sleep(ms: number): Promise<void>;
  /** Writes what is left in the page cache. */
  sync(): Promise<unknown>;
}

const LINUX: Machine = {
  ticks: () => parseTicks(fs.readFileSync('/proc/stat', 'utf8')),
  nowMs: () => performance.now(),
  sleep: (ms) => delay(ms),
  async sync() {
    await run('sync', [], { timeoutMs: SYNC_MS_MAX });
  },
};

/** Of an attempt. */
interface Disturbance {
  /** Before it, in percent of one core. */
  readonly busy: number;
  /** During it, in percent of all processors. */
  readonly stolen: number;
}

interface Attempt<Result> extends Disturbance {
  readonly result: Result;
}

export class QuietMachine {
  readonly #say: (line: string) => void;
  readonly #machine: Machine;
  readonly #legs: (Disturbance & { readonly what: string })[] = [];
  #waitedMs = 0;
  #repeatedMs = 0;
  #repeatsCount = 0;

  constructor(say: (line: string) => void, machine = LINUX) {
    this.#say = say;
    this.#machine = machine;
  }

  /**
   * @returns the result of the attempt from which the host took least, whatever that result is.
   */
  async run<Result>(what: string, leg: () => Promise<Result>): Promise<Result> {
    let best = await this.#attempt(leg);
    for (let count = 1; count < ATTEMPTS_MAX && this.#wantsRepeat(best); count += 1) {
      this.#say(`${what}: the host took ${best.stolen.toFixed(0)} % of the processors; repeating`);
      const startMs = this.#machine.nowMs();
      const attempt = await this.#attempt(leg);
      this.#repeatedMs += this.#machine.nowMs() - startMs;
      this.#repeatsCount += 1;
      if (attempt.stolen < best.stolen) best = attempt;
    }
    if (isNoisy(best)) this.#say(`${what}: the machine was not quiet`);
    this.#legs.push({ what, busy: best.busy, stolen: best.stolen });
    return best.result;
  }

  /** Sentences for the results; none if there was no leg. */
  summary(): string[] {
    const legs = this.#legs;
    if (legs.length === 0) return [];
    const stolen = spreadOf(legs.map((leg) => leg.stolen));
    const noisy = legs.filter(isNoisy).map(({ what }) => what);
    const names = [...new Set(noisy)];
    const more = names.length > NAMED_COUNT_MAX ? '; and others' : '';
    const named = `${names.slice(0, NAMED_COUNT_MAX).join('; ')}${more}`;
    return [
      noisy.length === 0
        ? `The machine was quiet for all ${legs.length} runs.`
        : `The machine was NOT quiet for ${noisy.length} of ${legs.length} runs (${named}).`,
      `CPU steal time was ${stolen.median.toFixed(0)} % (median; at most ${stolen.max.toFixed(0)} %). ` +
        `Attempts that were discarded for that reason: ${this.#repeatsCount}.`,
    ];
  }

  #wantsRepeat({ stolen }: Disturbance): boolean {
    return stolen > STOLEN_PERCENT_MAX && this.#repeatedMs < ALL_REPEATS_MS_MAX;
  }

  async #attempt<Result>(leg: () => Promise<Result>): Promise<Attempt<Result>> {
    await this.#machine.sync();
    const busy = await this.#wait();
    const before = this.#machine.ticks();
    const result = await leg();
    return { result, busy, stolen: 100 * shareOf('stolen', before, this.#machine.ticks()) };
  }

  async #wait(): Promise<number> {
    const endMs = Math.min(this.#waitedMs + WAIT_MS_MAX, ALL_WAITS_MS_MAX);
    while (true) {
      const before = this.#machine.ticks();
      await this.#machine.sleep(LOOK_MS);
      const busyShare = 1 - shareOf('idle', before, this.#machine.ticks());
      const busy = 100 * os.cpus().length * busyShare;
      if (busy <= QUIET_PERCENT_MAX || this.#waitedMs >= endMs) return busy;
      this.#waitedMs += LOOK_MS;
    }
  }
}

function shareOf(kind: 'idle' | 'stolen', before: Ticks, after: Ticks): number {
  return (after[kind] - before[kind]) / Math.max(1, after.all - before.all);
}

function isNoisy({ busy, stolen }: Disturbance): boolean {
  return busy > QUIET_PERCENT_MAX || stolen > STOLEN_PERCENT_MAX;
}
