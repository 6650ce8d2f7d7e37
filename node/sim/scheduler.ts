/**
 * Everything that happens in a simulated cluster is an event in one queue. All microtasks run
 * between two events, so promises are settled before time advances. Neither this file nor the code
 * that it runs reads a real clock.
 */
import { VirtualTime } from '../../base/testing/virtualTime.ts';

export class Scheduler extends VirtualTime {
  /** Runs events until virtual time `untilMs`, or until `isDone` returns true after an event. */
  async run(untilMs: number, isDone: () => boolean = () => false): Promise<void> {
    await drainMicrotasks(); // the caller's code may be about to schedule the first event
    while (this.step(untilMs)) {
      await drainMicrotasks();
      if (isDone()) return;
    }
    this.skipTo(untilMs);
  }
}

/**
 * Waits for one real turn of the event loop, before which every microtask has run. This adds no
 * real time to the simulation.
 */
function drainMicrotasks(): Promise<void> {
  // oxlint-disable-next-line no-restricted-globals -- the only way to let all microtasks run
  return new Promise((resolve) => setImmediate(resolve));
}
