/** One FIFO semaphore for each key, whose waiters can give up. */

export interface Permit {
  /** Never resolves if the permit is released first. */
  readonly granted: Promise<void>;
  /** Gives the permit back, or stops waiting for it. */
  release(): void;
}

interface Queue {
  readonly holders: Set<() => void>;
  readonly waiters: Set<() => void>;
}

export class KeyedSemaphore {
  readonly #countMax: number;
  readonly #queues = new Map<string, Queue>();

  /** @param countMax - The permits of each key. */
  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  request(key = ''): Permit {
    const queue: Queue = this.#queues.getOrInsertComputed(key, () => ({
      holders: new Set(),
      waiters: new Set(),
    }));
    const { holders, waiters } = queue;
    const { promise: granted, resolve } = Promise.withResolvers<undefined>();
    const grant = (): void => {
      waiters.delete(grant);
      holders.add(grant);
      resolve(undefined);
    };
    if (holders.size < this.#countMax) grant();
    else waiters.add(grant);
    const release = (): void => {
      waiters.delete(grant);
      if (!holders.delete(grant)) return;
      const [next] = waiters;
      next?.();
      if (holders.size === 0) this.#queues.delete(key);
    };
    return { granted, release };
  }
}
