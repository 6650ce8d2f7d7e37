/**
 * Verifies and unpacks old records in a worker thread, which starts with the first read of a
 * backlog. Buffers are shared, or moved there and back. It never touches a disk, so it cannot
 * hang.
 */
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { messageOf } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import { unpackSlices } from '../../storage/read/batchUnpacker.ts';
import type { UnpackJob, Unpacked, Unpacker } from '../../storage/read/batchUnpacker.ts';
import { movedWith } from './sharedCopy.ts';
import { withoutPreloads } from './threadOptions.ts';

const YOUNG_HEAP_MIB = 2;

export class UnpackerThread implements Unpacker {
  readonly #logger: Logger;
  readonly #file: URL;
  /** In the order of the calls. */
  readonly #waiters: ((unpacked: Unpacked | null) => void)[] = [];
  #worker: Worker | null = null;
  /** While the thread starts, and after it has ended, the caller's thread unpacks. */
  #isRunning = false;
  #mayStart = true;

  /** @param file - The thread's code. The npm package runs compiled files. */
  constructor(
    logger: Logger,
    file = new URL(`./unpackerWorker${path.extname(import.meta.url)}`, import.meta.url),
  ) {
    this.#logger = logger;
    this.#file = file;
  }

  unpack(job: UnpackJob): Promise<Unpacked | null> {
    if (this.#mayStart) this.#start();
    if (!this.#isRunning) return Promise.resolve(unpackSlices(job));
    const { buffer } = job;
    const moved = movedWith(buffer);
    this.#worker?.postMessage(job, moved);
    const { promise, resolve } = Promise.withResolvers<Unpacked | null>();
    // The region knows a shared buffer only by the view that it has given out.
    this.#waiters.push((reply) =>
      resolve(reply && moved.length === 0 ? { ...reply, buffer } : reply),
    );
    return promise;
  }

  async close(): Promise<void> {
    this.#mayStart = false;
    await this.#worker?.terminate();
  }

  #start(): void {
    this.#mayStart = false;
    try {
      this.#worker = this.#createWorker();
    } catch (error) {
      this.#logFailure(error); // at the limit of threads, the constructor throws
    }
  }

  #logFailure(error: unknown): void {
    const message = 'the thread that verifies old records has failed: the event loop does that';
    this.#logger.log('error', message, { reason: messageOf(error) });
  }

  #createWorker(): Worker {
    return new Worker(this.#file, {
      ...withoutPreloads(),
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
    })
      .on('message', (reply: Unpacked | 'started') => {
        if (reply === 'started') this.#isRunning = true;
        else this.#waiters.shift()?.(reply);
      })
      .on('error', (error) => this.#logFailure(error))
      .on('exit', () => {
        this.#isRunning = false;
        for (const waiter of this.#waiters.splice(0)) waiter(null);
      });
  }
}
