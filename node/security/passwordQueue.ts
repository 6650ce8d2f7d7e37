/**
 * Schedules the checks of passwords that clients send (PLAIN, AUTH). Each takes milliseconds, in
 * which the node does nothing else, so they run one at a time and get at most half of its time. A
 * wrong password delays the next check for the same name, and nobody else.
 */
import type { Clock } from '../../base/clock.ts';
import { WalrusError } from '../../base/errors.ts';

const PAUSE_MS_MIN = 1;
/** Bounds the pause after a check during which the process was suspended. */
const PAUSE_MS_MAX = 100;
export const GUESS_INTERVAL_MS = 50;
/** Clients give up after about 10 s. With one check per connection, this also bounds the queue. */
export const QUEUE_MS_MAX = 8000;

export class PasswordQueue {
  readonly #clock: Clock;
  readonly #cpu = new Turns<null>();
  readonly #names = new Turns<string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Runs a check in its turn, and returns its result.
   * @throws {WalrusError} OVERLOADED if its turn comes too late.
   */
  async run(userName: string, check: () => boolean): Promise<boolean> {
    const clock = this.#clock;
    const queuedMs = clock.monotonicMs();
    const releaseName = await this.#names.take(userName);
    const releaseCpu = await this.#cpu.take(null);
    const startMs = clock.monotonicMs();
    if (startMs - queuedMs > QUEUE_MS_MAX) {
      releaseCpu();
      releaseName();
      throw new WalrusError('OVERLOADED', 'overloaded: too many clients authenticate, try again');
    }
    const isRight = check();
    const spentMs = Math.min(clock.monotonicMs() - startMs, PAUSE_MS_MAX);
    clock.setTimer(Math.max(PAUSE_MS_MIN, spentMs), releaseCpu);
    if (isRight) releaseName();
    else clock.setTimer(GUESS_INTERVAL_MS, releaseName);
    return isRight;
  }
}

/** A first-come, first-served lock for each key. */
class Turns<Key> {
  readonly #last = new Map<Key, Promise<null>>();

  /** @returns the function that ends the turn. */
  async take(key: Key): Promise<() => void> {
    const before = this.#last.get(key);
    const { promise, resolve } = Promise.withResolvers<null>();
    this.#last.set(key, promise);
    await before;
    return () => {
      if (this.#last.get(key) === promise) this.#last.delete(key);
      resolve(null);
    };
  }
}
