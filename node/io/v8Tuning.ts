/** Prevents work of V8 that would stall a node at its CPU limit for seconds. */
import v8 from 'node:v8';

/** From this utilization on, a pause of the event loop causes a backlog. */
const BUSY_MIN = 0.5;
/** V8's default. */
const REDUCER_RUN_COUNT = 2;

/**
 * V8 compiles `for...of` on the assumption that no iterator result's `value` is ever assigned.
 * prom-client's `{ value, labels }` shares that field, so the second increment of any counter, as
 * at a rollover, would discard most optimized code. Call this before there is any.
 */
export function keepLoopsOptimized(): void {
  const result = [0].values().next();
  result.value = 1;
}

/**
 * V8's memory reducer compacts and shrinks an idle heap. After 100 s without a full collection, it
 * also does that to a busy one, which then needs several more to grow back. This lets it run only
 * while the event loop has time to spare. Ordinary collections are not affected.
 */
export class MemoryReducer {
  #runCount = REDUCER_RUN_COUNT;

  noteUtilization(utilization: number): void {
    const runCount = utilization < BUSY_MIN ? REDUCER_RUN_COUNT : 0;
    // Unlike `--memory-reducer`, V8 reads this flag before each run.
    if (runCount !== this.#runCount) v8.setFlagsFromString(`--memory-reducer-gc-count=${runCount}`);
    this.#runCount = runCount;
  }
}
