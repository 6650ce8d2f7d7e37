/** Runs a read, search or tail, page by page. It survives outages by continuing at its cursor. */
import type { Failure } from '../../protocol/http/common.ts';
import type { HttpRecord, Page } from '../../protocol/http/records.ts';
import { ApiError, asApiError, get, request, sleep, topicPath, withQuery } from '../lib/api.ts';
import type { Query } from '../lib/api.ts';
import { Store } from '../lib/store.ts';

const PREVIEW_BYTES = 1024;
/** Earlier records are dropped beyond this. */
export const KEPT_COUNT_MAX = 2000;
/** A run pauses at any of these, until the user continues. */
const RUN = { records: 200, scanned: 10_000_000, ms: 60_000 };
const RETRY_MS = 1000;
/** The node sends an event every 5 s. */
const SILENT_MS_MAX = 20_000;
/** A tail that is this far behind skips ahead: nobody can read at that rate. */
const BEHIND_COUNT_MAX = 50_000;
const PAINT_MS = 50;

export interface ScanState {
  readonly status: 'running' | 'paused' | 'done' | 'failed';
  readonly records: readonly HttpRecord[];
  readonly found: number;
  readonly scanned: number;
  readonly remaining: number;
  readonly hasSkipped: boolean;
  readonly error: ApiError | null;
}

export class Scan {
  readonly state = new Store<ScanState>({
    status: 'running',
    records: [],
    found: 0,
    scanned: 0,
    remaining: 0,
    hasSkipped: false,
    error: null,
  });
  readonly mode: 'forward' | 'newest' | 'tail';
  readonly #topic: string;
  readonly #query: Query;
  #cursor: string | undefined;
  #controller = new AbortController();

  constructor(topic: string, mode: Scan['mode'], query: Query) {
    this.#topic = topic;
    this.mode = mode;
    this.#query = query;
  }

  /** Begins or continues. */
  start(): void {
    this.#controller = new AbortController();
    this.#update({ status: 'running' });
    void this.#run(this.#controller.signal);
  }

  /** Cancels the request in progress, and keeps the cursor. */
  stop(): void {
    this.#controller.abort();
    this.#update({ status: 'paused', error: null });
  }

  async #run(signal: AbortSignal): Promise<void> {
    for (;;) {
      try {
        while (this.mode === 'tail') await this.#tail(signal);
        this.#update({ status: await this.#read(signal) });
        return;
      } catch (thrown) {
        if (signal.aborted) return;
        const error = asApiError(thrown);
        this.#update({ error, status: error.retriable ? 'running' : 'failed' });
        if (!error.retriable) return;
      }
      await sleep(RETRY_MS);
    }
  }

  async #read(signal: AbortSignal): Promise<'done' | 'paused'> {
    const untilMs = Date.now() + RUN.ms;
    let wanted = this.mode === 'newest' ? KEPT_COUNT_MAX : RUN.records;
    for (let scanned = 0; wanted > 0 && scanned < RUN.scanned && Date.now() < untilMs;) {
      const page = await get<Page>(this.#url('records', wanted), signal);
      this.#add(page);
      if (page.remaining === 0) return 'done';
      if (page.scanned === 0) await sleep(RETRY_MS);
      wanted -= page.records.length;
      scanned += page.scanned;
    }
    signal.throwIfAborted();
    return 'paused';
  }

  /** Returns to skip ahead. EventSource is of no use here, because it cannot send a token. */
  async #tail(stopped: AbortSignal): Promise<void> {
    const own = new AbortController();
    const signal = AbortSignal.any([stopped, own.signal]);
    const watch = (): number => window.setTimeout(() => own.abort(), SILENT_MS_MAX);
    let watchdog = watch();
    try {
      for await (const page of pagesOf(
        await request(this.#url('tail', KEPT_COUNT_MAX), { signal }),
      )) {
        signal.throwIfAborted();
        clearTimeout(watchdog);
        watchdog = watch();
        this.#add(page);
        if (page.remaining > BEHIND_COUNT_MAX && this.#query['search'] === '') break;
      }
      this.#cursor = undefined;
      this.#update({ hasSkipped: true });
    } finally {
      clearTimeout(watchdog);
      own.abort();
    }
  }

  #url(route: string, limit: number): string {
    return withQuery(`${topicPath(this.#topic)}/${route}`, {
      ...this.#query,
      cursor: this.#cursor,
      limit,
      truncate: PREVIEW_BYTES,
    });
  }

  #add(page: Page): void {
    const { records, found, scanned } = this.state.get();
    this.#cursor = page.cursor;
    this.#update({
      records: [...records, ...page.records].slice(-KEPT_COUNT_MAX),
      found: found + page.records.length,
      scanned: scanned + page.scanned,
      remaining: page.remaining,
      error: null,
    });
  }

  #update(changes: Partial<ScanState>): void {
    this.state.set({ ...this.state.get(), ...changes });
  }
}

/** Parses server-sent events. The stream only ever ends with an error. */
async function* pagesOf({ body }: Response): AsyncGenerator<Page> {
  const reader = body?.getReader();
  const decoder = new TextDecoder();
  for (let rest = ''; ;) {
    await sleep(PAINT_MS);
    const chunk = (await reader?.read())?.value;
    if (chunk === undefined) throw new Error('The stream has ended');
    const events = (rest + decoder.decode(chunk, { stream: true })).split('\n\n');
    rest = events.pop() ?? '';
    for (const event of events) {
      const [head, line = ''] = event.split('\n');
      const data: unknown = JSON.parse(line.slice('data: '.length));
      if (head === 'event: failure') throw new ApiError(data as Failure);
      yield data as Page;
    }
  }
}
