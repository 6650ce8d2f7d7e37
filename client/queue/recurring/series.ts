/**
 * Keeps a worker's recurring jobs going (ADR 0740). The next run of each is stored when the worker
 * starts, after an outage, and before each run's work. So a series neither forks nor ends, whatever
 * that work does.
 */
import type { Producer } from '../../producer/producer.ts';
import type { ClientWorld } from '../../world.ts';
import type { Claim } from '../job.ts';
import type { QueueOptions } from '../queueOptions.ts';
import { type Occurrence, recordOf } from './occurrence.ts';
import type { NextRun } from './schedule.ts';

/**
 * During a deployment, a run that is not on this worker's schedule may be on another's. So it is
 * passed on until it is this late, and only then dropped.
 */
const UNKNOWN_MS_MAX = 300_000;
const PASS_ON_MS = 1000;

export class Series {
  readonly #world: ClientWorld;
  readonly #group: string;
  readonly #schedules: ReadonlyMap<string, NextRun>;
  /** The time of the last run that this worker has stored, by name. */
  readonly #storedMs = new Map<string, number>();
  #producer: Producer | null = null;
  #isInDoubt = false;

  private constructor(world: ClientWorld, group: string, schedules: ReadonlyMap<string, NextRun>) {
    this.#world = world;
    this.#group = group;
    this.#schedules = schedules;
  }

  /** @throws {WalrusError} INVALID_CONFIG */
  static async of(world: ClientWorld, { group, recurring = {} }: QueueOptions): Promise<Series> {
    const schedules = new Map<string, NextRun>();
    for (const [name, schedule] of Object.entries(recurring)) {
      // Most programs have no recurring job, and need not load the cron parser.
      const { parseSchedule } = await import('./schedule.ts');
      schedules.set(name, parseSchedule(name, schedule, world.clock.wallMs()));
    }
    return new Series(world, group, schedules);
  }

  /** Stores the next run of each job. A worker without any needs no right to write. */
  async start(openProducer: () => Promise<Producer>): Promise<void> {
    if (this.#schedules.size === 0) return;
    this.#producer = await openProducer();
    await Promise.all([...this.#schedules].map(([name, next]) => this.#storeNext(name, next, 0)));
  }

  stop(): void {
    this.#producer?.abort();
  }

  /** Notes that a run may have used up its attempts without reaching a handler. */
  doubt(): void {
    this.#isInDoubt = this.#schedules.size > 0;
  }

  /** Once the cluster responds again, starts each series that may have ended meanwhile. */
  restartEnded(onError: (error: unknown) => void): void {
    if (!this.#isInDoubt) return;
    this.#isInDoubt = false;
    for (const [name, next] of this.#schedules) {
      if ((this.#storedMs.get(name) ?? 0) > this.#world.clock.wallMs()) continue;
      this.#storeNext(name, next, 0).catch(onError);
    }
  }

  /**
   * Stores the successor of a run.
   * @returns whether the handler gets the run. Otherwise, it is dropped or postponed.
   */
  async admit(
    claim: Claim,
    { group, name, runAtMs }: Occurrence,
    onError: (error: unknown) => void,
  ): Promise<boolean> {
    if (group !== this.#group) return false;
    const next = this.#schedules.get(name);
    if (next === undefined || !(runAtMs > 0) || next(runAtMs - 1) !== runAtMs) {
      if (this.#world.clock.wallMs() - runAtMs < UNKNOWN_MS_MAX) claim.retryAfterMs = PASS_ON_MS;
      return false;
    }
    try {
      await this.#storeNext(name, next, runAtMs);
      return true;
    } catch (error) {
      onError(error);
      claim.retryAfterMs = PASS_ON_MS;
      return false;
    }
  }

  /** @param lastMs - The run that has come. This worker's clock may still be before it. */
  async #storeNext(name: string, next: NextRun, lastMs: number): Promise<void> {
    const runAtMs = next(Math.max(this.#world.clock.wallMs(), lastMs));
    try {
      await this.#producer?.deliver(recordOf({ group: this.#group, name, runAtMs }));
      this.#storedMs.set(name, runAtMs);
    } catch (error) {
      this.doubt();
      throw error;
    }
  }
}
