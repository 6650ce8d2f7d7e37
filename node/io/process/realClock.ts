/** Real time (`base/system/clock.ts`). */
// Not the global: with a test's fake timers, no write of an embedded store would ever finish.
import { setImmediate } from 'node:timers';
import type { Clock, Timer } from '../../../base/system/clock.ts';

/** The longest delay that setTimeout takes; a longer one would fire at once. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** The CPU time that this process has used so far. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/**
 * Calls back once the present callback and its promises are through: a tick that is requested in a
 * microtask runs after all microtasks.
 */
export function afterCallback(callback: () => void): void {
  void Promise.resolve().then(() => process.nextTick(callback));
}

/** The machine's clocks and the event loop's timers. */
export class RealClock implements Clock {
  readonly #keepsAlive: boolean;

  /** @param options - `keepsAlive`: whether the process waits for its timers before it ends. */
  constructor({ keepsAlive = true } = {}) {
    this.#keepsAlive = keepsAlive;
  }

  monotonicMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const dueMs = performance.now() + delayMs;
    let handle: NodeJS.Timeout;
    const arm = (restMs: number): void => {
      handle =
        restMs <= MAX_DELAY_MS
          ? setTimeout(callback, restMs)
          : setTimeout(() => {
              arm(dueMs - performance.now());
            }, MAX_DELAY_MS);
      if (!this.#keepsAlive) handle.unref();
    };
    arm(delayMs);
    return {
      cancel: () => {
        clearTimeout(handle);
      },
    };
  }

  defer(callback: () => void): void {
    setImmediate(callback);
  }
}
