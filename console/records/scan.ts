/** Runs a read, search or tail, page by page. It survives outages by continuing at its cursor. */
import type { Failure } from '../../protocol/http/common.ts';
import type { HttpRecord, Page } from '../../protocol/http/records.ts';
import { ApiError, asApiError, get, request, sleep, topicPath, withQuery } from '../lib/api.ts';
import type { Query } from '../lib/api.ts';
import { Store } from '../lib/store.ts';
import { forgetSchemas } from './decoding.ts';
import { sift, siftEncoded } from './sieve.ts';
import type { Search } from './excerpt.ts';
import type { Sieve, Sifted } from './sieve.ts';
import { PREVIEW_BYTES, truncated } from './truncation.ts';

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

export interface ScanRequest {
  readonly mode: 'forward' | 'newest' | 'tail';
  readonly query: Query;
  /** For `newest`: the `from` that passes offsets without records, as after compaction. */
  readonly gapFrom?: number;
  /** For `tail`: the `from` at which it continues if it falls behind. */
  readonly skipFrom?: number;
}

export interface ScanState {
  readonly status: 'running' | 'paused' | 'done' | 'failed';
  readonly records: readonly HttpRecord[];
  readonly found: number;
  readonly scanned: number;
  readonly remaining: number;
  /** About how many records a tail has left out to keep up. */
  readonly skipped: number;
  /** How many offsets were deleted before they were read. */
  readonly deleted: number;
  /** How many records a filter could not look into. */
  readonly undecoded: number;
  /** In how many the filtered field was of another kind. */
  readonly incomparable: number;
  /** In how many a filtered field was missing. */
  readonly fieldless: number;
  /** Where open transactions have ended the read. */
  readonly held?: Page['held'];
  /** Where older records end; undefined if there are none. */
  readonly previous?: string | undefined;
  readonly error: ApiError | null;
}

export class Scan {
  readonly state = new Store<ScanState>({
    status: 'running',
    records: [],
    found: 0,
    scanned: 0,
    remaining: 0,
    skipped: 0,
    deleted: 0,
    undecoded: 0,
    incomparable: 0,
    fieldless: 0,
    error: null,
  });
  readonly mode: ScanRequest['mode'];
  readonly isSearch: boolean;
  readonly #topic: string;
  readonly #sieve: Sieve | null;
  /** The search that records with a schema must match once they are decoded. */
  readonly #encodedSearch: Search | null;
  readonly #gapFrom: number | undefined;
  readonly #skipFrom: number | undefined;
  /** How far behind a tail was when it skipped ahead, until its next page. */
  #behindCount = 0;
  #query: Query;
  #cursor: string | undefined;
  #controller = new AbortController();

  constructor(sieve: Sieve, { mode, query, gapFrom, skipFrom }: ScanRequest) {
    const decodes = sieve.hasRegistry && Boolean(sieve.search.search) && !('raw' in sieve.search);
    this.#encodedSearch = decodes ? sieve.search : null;
    this.#topic = sieve.topic;
    this.#sieve = sieve.conditions.length > 0 ? sieve : null;
    this.#gapFrom = gapFrom;
    this.#skipFrom = skipFrom;
    this.isSearch = this.#sieve !== null || query['search'] !== '';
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
      // The matches of a filter's last page must not push out those before them.
      const limit =
        (this.#sieve ?? this.#encodedSearch) === null ? wanted : KEPT_COUNT_MAX - RUN.records;
      const page = await get<Page>(this.#url('records', limit), signal);
      forgetSchemas();
      wanted -= await this.#add(page, signal);
      const isAtEnd = page.remaining === 0 || page.held !== undefined;
      if (isAtEnd && !this.#stepBack()) return 'done';
      if (page.scanned === 0) await sleep(RETRY_MS);
      scanned += page.scanned;
    }
    signal.throwIfAborted();
    return 'paused';
  }

  /** Continues with earlier offsets if these have held no record. */
  #stepBack(): boolean {
    const { found, previous } = this.state.get();
    if (this.#gapFrom === undefined || found > 0 || previous === undefined) return false;
    this.#query = { ...this.#query, before: previous, from: this.#gapFrom };
    this.#cursor = undefined;
    return true;
  }

  /** Returns to skip ahead. EventSource is of no use here, because it cannot send a token. */
  async #tail(stopped: AbortSignal): Promise<void> {
    const own = new AbortController();
    const signal = AbortSignal.any([stopped, own.signal]);
    const watch = (): number => window.setTimeout(() => own.abort(), SILENT_MS_MAX);
    let watchdog = watch();
    try {
      const response = await request(this.#url('tail', KEPT_COUNT_MAX), { signal });
      forgetSchemas();
      for await (const page of pagesOf(response)) {
        signal.throwIfAborted();
        clearTimeout(watchdog);
        watchdog = watch();
        await this.#add(page, signal);
        if (page.remaining > BEHIND_COUNT_MAX && !this.isSearch) break;
      }
      // The rows so far are not the last ones, so the newest of each partition replace them.
      this.#cursor = undefined;
      this.#query = { ...this.#query, from: this.#skipFrom };
      this.#behindCount = this.state.get().remaining;
      this.#update({ records: [] });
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
      orEncoded: this.#encodedSearch === null ? undefined : 'true',
      truncate: this.#sieve === null ? PREVIEW_BYTES : undefined,
    });
  }

  /** @returns how many of its records match. */
  async #add(page: Page, signal: AbortSignal): Promise<number> {
    const { matches, undecoded, incomparable, fieldless } = await this.#sift(page, signal);
    const { records, found, scanned, previous, ...counts } = this.state.get();
    const skipped = Math.max(0, this.#behindCount - page.scanned - page.remaining);
    this.#behindCount = 0;
    this.#update({
      skipped: counts.skipped + skipped,
      deleted: counts.deleted + (page.skipped ?? 0),
      incomparable: counts.incomparable + incomparable,
      fieldless: counts.fieldless + fieldless,
      held: page.held ?? counts.held,
      records: [...records, ...matches].slice(-KEPT_COUNT_MAX),
      found: found + matches.length,
      scanned: scanned + page.scanned,
      undecoded: counts.undecoded + undecoded,
      previous: this.#cursor === undefined ? page.previous : previous,
      remaining: page.remaining,
      error: null,
    });
    this.#cursor = page.cursor;
    return matches.length;
  }

  async #sift({ records }: Page, signal: AbortSignal): Promise<Sifted> {
    const search = this.#encodedSearch;
    const found =
      search === null ? records : await siftEncoded(this.#topic, search, records, signal);
    const sifted =
      this.#sieve === null
        ? { matches: found, undecoded: 0, incomparable: 0, fieldless: 0 }
        : await sift(this.#sieve, found, signal);
    return { ...sifted, matches: sifted.matches.map(truncated) };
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
