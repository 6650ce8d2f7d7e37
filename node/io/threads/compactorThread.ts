/** Runs the compactor in a worker thread, which exists only while there is work for it. */
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { ErrorCode } from '../../../base/errors.ts';
import type { Compactor, CompactorPort } from '../../compaction/compactor.ts';
import { withoutPreloads } from './threadOptions.ts';

/** How long the thread stays after a pass. */
const IDLE_MS = 30_000;
/** Records are not objects here, so a small heap is enough. */
const YOUNG_HEAP_MIB = 4;

export interface WorkerCall {
  readonly name: keyof Compactor;
  readonly args: unknown[];
}

export type WorkerReply =
  | { readonly value: unknown }
  | { readonly code: ErrorCode; readonly message: string };

interface Waiter {
  resolve(value: unknown): void;
  reject(error: Error): void;
}

export class CompactorThread implements CompactorPort {
  readonly #clock: Clock;
  #worker: Worker | null = null;
  #waiters: Waiter[] = [];
  #idleTimer: Timer | null = null;
  /** Set once the thread is closed or has failed. */
  #failure: Error | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  call<Name extends keyof Compactor>(
    name: Name,
    ...given: Parameters<Compactor[Name]>
  ): Promise<ReturnType<Compactor[Name]>> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    this.#idleTimer?.cancel();
    const args = given.map((arg) => (arg instanceof Uint8Array ? new Uint8Array(arg) : arg));
    const moved = args.flatMap((arg) => (arg instanceof Uint8Array ? [arg.buffer] : []));
    this.#worker ??= this.#start();
    this.#worker.postMessage({ name, args } satisfies WorkerCall, moved);
    if (name === 'end') this.#idleTimer = this.#clock.setTimer(IDLE_MS, () => void this.#retire());
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  /** Ends the thread. Calls fail from now on. */
  async close(): Promise<void> {
    this.#idleTimer?.cancel();
    this.#failure = new WalrusError('SHUTTING_DOWN', 'The node is stopping');
    await this.#retire();
  }

  #start(): Worker {
    // The npm package runs compiled files.
    const file = new URL(`./compactorWorker${path.extname(import.meta.url)}`, import.meta.url);
    const worker = new Worker(file, {
      ...withoutPreloads(),
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
    });
    worker.on('message', (reply: WorkerReply) => {
      const waiter = worker === this.#worker ? this.#waiters.shift() : undefined;
      if ('value' in reply) waiter?.resolve(reply.value);
      else waiter?.reject(new WalrusError(reply.code, reply.message));
    });
    // A bug there is passed on as one, to whoever calls next.
    worker.on('error', (error: Error) => {
      this.#failure = error;
      void this.#retire();
    });
    return worker;
  }

  async #retire(): Promise<void> {
    const worker = this.#worker;
    this.#worker = null;
    const error = this.#failure ?? new WalrusError('TIMED_OUT', 'The compactor did not respond');
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error);
    await worker?.terminate();
  }
}
