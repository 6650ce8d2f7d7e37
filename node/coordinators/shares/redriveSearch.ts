/**
 * Reads the log after redriven jobs, since they may have been cancelled while they were failed.
 * Jobs that are redriven during one search share the next. The other jobs continue meanwhile.
 */
import { sleep } from '../../../base/system/clock.ts';
import type { ChunkRecord } from './chunk.ts';
import type { DispatcherHost } from './dispatcher.ts';
import { END_CHECK_MS } from './shareLog.ts';

interface Searcher {
  /** The later records reach the schedule anyway. */
  readonly endOffset: () => number;
  readonly visit: (records: readonly ChunkRecord[]) => void;
  readonly onEnd: (offset: number, atMs: number) => void;
}

export class RedriveSearch {
  isBusy = false;
  readonly #host: DispatcherHost;
  readonly #searcher: Searcher;
  /** When each job of the next search is due, by offset. */
  #next = new Map<number, number>();
  #isClosed = false;

  constructor(host: DispatcherHost, searcher: Searcher) {
    this.#host = host;
    this.#searcher = searcher;
  }

  add(offset: number, atMs: number): void {
    this.#next.set(offset, atMs);
    if (!this.isBusy) this.#run().catch((bug: unknown) => this.#host.context.onBug(bug));
  }

  async #run(): Promise<void> {
    const { context, wakeAt } = this.#host;
    this.isBusy = true;
    await new Promise<void>((resolve) => context.clock.defer(resolve));
    while (this.#next.size > 0) {
      const jobs = this.#next;
      this.#next = new Map();
      await this.#read(jobs.keys().reduce((a, b) => Math.min(a, b)) + 1);
      if (this.#isClosed) return;
      for (const [offset, atMs] of jobs) this.#searcher.onEnd(offset, atMs);
      wakeAt(context.clock.monotonicMs());
    }
    this.isBusy = false;
  }

  async #read(start: number): Promise<void> {
    const { context, log, logStartOffset } = this.#host;
    const to = this.#searcher.endOffset();
    for (let from = start; Math.max(from, logStartOffset()) < to;) {
      const found = await log.scan(Math.max(from, logStartOffset()));
      if (this.#isClosed) return;
      if (found === null) continue;
      this.#searcher.visit(found.chunk.records.filter(({ offset }) => offset < to));
      if (found.chunk.to <= from) await sleep(context.clock, END_CHECK_MS);
      from = found.chunk.to;
    }
  }

  close(): void {
    this.#isClosed = true;
  }
}
