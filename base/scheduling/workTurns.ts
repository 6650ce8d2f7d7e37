/**
 * Bounds the costly work in one turn of the event loop, so that timers and small messages get
 * through between turns. Cost is in bytes of records that take as long to serve. Work that was
 * light the last time goes first, and heavy work takes turns.
 */
import type { Clock } from '../system/clock.ts';
import { KIB, MIB } from '../units.ts';

export const TURN_COST_MAX = MIB;
/** About how long work of that cost takes. */
export const TURN_MS = 2;
/** Less is not worth counting. */
const COST_MIN = 16 * KIB;

export class WorkTurns {
  readonly #clock: Pick<Clock, 'defer'>;
  /** At most one entry for each pending request. */
  readonly #light: (() => void)[] = [];
  readonly #heavy: (() => void)[] = [];
  /** Of this turn. While it is above 0, the next turn is planned. */
  #cost = 0;

  constructor(clock: Pick<Clock, 'defer'>) {
    this.#clock = clock;
  }

  /**
   * The caller awaits the result directly, and calls `charge` before its next await.
   * @returns null if the work may run now.
   */
  wait(isHeavy: boolean): Promise<void> | null {
    const line = isHeavy ? this.#heavy : this.#light;
    if (this.#cost < TURN_COST_MAX && line.length === 0) return null;
    return new Promise((resolve) => line.push(resolve));
  }

  charge(cost: number): void {
    if (cost < COST_MIN) return;
    if (this.#cost === 0) this.#clock.defer(() => void this.#nextTurn());
    this.#cost += cost;
  }

  async #nextTurn(): Promise<void> {
    this.#cost = 0;
    let hasRunHeavy = false;
    while (this.#cost < TURN_COST_MAX) {
      hasRunHeavy ||= this.#light.length === 0;
      const resume = this.#light.shift() ?? this.#heavy.shift();
      if (resume === undefined) return;
      resume();
      await Promise.resolve(); // lets it run, and charge
    }
    if (!hasRunHeavy) this.#heavy.shift()?.();
  }
}
