/** A worker thread that answers calls in their order. It starts with the first one. */
import { Worker } from 'node:worker_threads';
import { withoutPreloads } from './threadOptions.ts';

/** Records are not objects in these threads, so a small heap is enough. */
const YOUNG_HEAP_MIB = 4;

export class CallThread<Call, Result> {
  readonly #file: URL;
  readonly #onError: (error: Error) => void;
  readonly #waiters: ((result?: Result) => void)[] = [];
  #worker: Worker | null = null;
  #hasAnswered = false;
  #isClosed = false;

  /** @param onError - The thread has failed. The next call starts another. */
  constructor(file: URL, onError: (error: Error) => void) {
    this.#file = file;
    this.#onError = onError;
  }

  /** Whether a call would have to wait for the thread's start. */
  get isCold(): boolean {
    return !this.#hasAnswered;
  }

  /** @returns undefined if the thread ends first. */
  call(message: Call, transfer: readonly ArrayBuffer[] = []): Promise<Result | undefined> {
    if (this.#isClosed) return Promise.resolve(undefined);
    this.#worker ??= this.#start();
    this.#worker.postMessage(message, transfer);
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#worker?.terminate();
  }

  #start(): Worker {
    return new Worker(this.#file, {
      ...withoutPreloads(),
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
    })
      .on('message', (result: Result) => {
        this.#hasAnswered = true;
        this.#waiters.shift()?.(result);
      })
      .on('error', this.#onError)
      .on('exit', () => {
        this.#worker = null;
        this.#hasAnswered = false;
        for (const waiter of this.#waiters.splice(0)) waiter();
      });
  }
}
