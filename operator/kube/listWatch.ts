/**
 * Keeps the objects of one kind as the API server has them: first a list, then a watch from there.
 * It continues after any error. A broken watch is resumed where it was; an expired or silent one
 * begins with a new list. Each attempt follows a back-off with jitter. Objects are stored by
 * `namespace/name`.
 */
import { Backoff } from '../../base/scheduling/backoff.ts';
import type { Clock, Timer } from '../../base/system/clock.ts';
import type { LogLevel, Logger } from '../../base/system/log.ts';
import { between } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { isKubeError, KubeError } from './api.ts';
import type { Json, KubeApi } from './api.ts';
import { collectionPath } from './paths.ts';
import type { Kind } from './paths.ts';

/** The parts of an object that are needed to store it. */
export interface Stored extends Json {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly [field: string]: unknown;
  };
}

export interface ListWatchOptions {
  readonly api: KubeApi;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly kind: Kind;
  /** null: all namespaces. */
  readonly namespace: string | null;
  readonly labelSelector?: string;
  /**
   * For an API that may be missing, appear or disappear. Without it there are no objects, and that
   * is no error.
   */
  readonly isOptional?: boolean;
  /** What to tell people if the API server does not have this kind, in sentences. */
  readonly ifMissing?: string;
  /** The API has appeared or disappeared. */
  readonly onServedChange?: () => void;
  /** An object was added, changed or deleted. `before` is its former state if it was changed. */
  readonly onChange: (object: Stored, before?: Stored) => void;
}

const PAGE_SIZE = 500;
/** The server ends a watch after this time at the latest. */
const WATCH_S = 300;
/** A watch that ends sooner has failed. It is resumed after a back-off. */
const WATCH_MS_MIN = 1000;
/**
 * Most servers send bookmarks about once a minute. A watch that is silent for longer is dead, or
 * only a list can show whether it is.
 */
const SILENCE_MS_MAX = 150_000;
/**
 * If nothing has arrived for this long, the stored objects are no longer relied on. It is twice the
 * time that is still normal.
 */
const STALE_MS = 2 * SILENCE_MS_MAX;
const BACKOFF = new Backoff({ minMs: 200, maxMs: 30_000 });
/**
 * An API server that is starting may briefly refuse kinds that it has. A known kind counts as
 * missing only if it still is after this time.
 */
const RECHECK_MS = 5000;
/**
 * After this many failures in a row, within about half a minute, an optional kind that cannot be
 * read is treated as missing.
 */
const OPTIONAL_FAILURES_MAX = 8;
/** How often to look for a missing API. */
const ABSENT_RETRY_MS = 30_000;
/** The same for an API without which the operator can only wait. */
const MISSING_RETRY_MS = 4000;

export class ListWatch {
  readonly #options: ListWatchOptions;
  readonly #objects = new Map<string, Stored>();
  /** Where the next watch begins; null: with a new list. */
  #resourceVersion: string | null = null;
  #isSynced = false;
  #heardMs = Number.NEGATIVE_INFINITY;
  #absence: string | null = null;
  /** The last problem that has not been resolved yet. */
  #problem: string | null = null;
  #failures = 0;
  /** Failures in a row to read an optional kind. */
  #refusals = 0;
  #abort = new AbortController();
  #isStopped = false;
  #timer: Timer | null = null;
  #wake: () => void = () => undefined;

  constructor(options: ListWatchOptions) {
    this.#options = options;
  }

  /** Whether the objects are those of a complete list, and were up to date not long ago. */
  get isSynced(): boolean {
    return this.#isSynced && this.#options.clock.monotonicMs() - this.#heardMs < STALE_MS;
  }

  /** Why it is not synced, in a sentence; null if it is. */
  get problem(): string | null {
    const { kind } = this.#options.kind;
    return this.isSynced ? null : (this.#problem ?? `${kind} objects have not been read yet`);
  }

  /** Nothing waits for it. */
  get isOptional(): boolean {
    return this.#options.isOptional === true;
  }

  /** Why the API of this optional kind cannot be used; null if it can. */
  get absence(): string | null {
    return this.#absence;
  }

  get objects(): ReadonlyMap<string, Stored> {
    return this.#objects;
  }

  /** Runs until `stop`. */
  async run(): Promise<void> {
    while (!this.#stopped()) {
      try {
        if (this.#resourceVersion === null) await this.#list();
        await this.#watch();
      } catch (error) {
        await this.#failed(error);
      }
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#abort.abort();
    this.#timer?.cancel();
    this.#wake();
  }

  #stopped(): boolean {
    return this.#isStopped;
  }

  async #failed(error: unknown): Promise<void> {
    if (this.#isStopped) return;
    if (!isKubeError(error)) throw error;
    // Also for 403: without the permission, the operator works without this kind.
    if (error.status === 404 || (this.isOptional && error.status === 403)) {
      this.#refusals += 1;
      if (this.#refusals === 1) await this.#recheck();
      else if (this.isOptional) await this.#absent(error);
      else await this.#missing();
      return;
    }
    const isLasting = this.isOptional && this.#failures >= OPTIONAL_FAILURES_MAX;
    if (isLasting && this.#resourceVersion === null) await this.#absent(error);
    else await this.#takeUp(error, isLasting);
  }

  async #takeUp(error: KubeError, isLasting: boolean): Promise<void> {
    const isExpired = error.status === 410;
    if (isExpired || isLasting) this.#resourceVersion = null;
    this.#logOnce(isExpired ? 'info' : 'warn', 'restarting a watch', error.message);
    await this.#pause(isExpired && this.#failures === 0 ? 0 : this.#backoffMs());
    this.#failures++;
  }

  async #recheck(): Promise<void> {
    this.#resourceVersion = null;
    await this.#pause(this.#isSynced ? RECHECK_MS : BACKOFF.minMs);
  }

  /** Somebody has to install the definition. Until then there is nothing to manage. */
  async #missing(): Promise<void> {
    const { ifMissing = this.#notServed, random } = this.#options;
    this.#resourceVersion = null;
    this.#isSynced = false;
    this.#logOnce('error', 'the operator waits', ifMissing);
    await this.#pause(between(random, MISSING_RETRY_MS / 2, MISSING_RETRY_MS));
  }

  /** Logs the same problem only once, however often it occurs. */
  #logOnce(level: LogLevel, message: string, reason: string): void {
    const { kind, logger } = this.#options;
    const isKnown = reason === this.#problem;
    this.#problem = reason;
    logger.log(isKnown ? 'debug' : level, message, { kind: kind.kind, reason });
  }

  get #notServed(): string {
    const { apiVersion, kind } = this.#options.kind;
    return `The API server has no ${kind} (${apiVersion})`;
  }

  async #absent({ status, message }: KubeError): Promise<void> {
    const { logger, random } = this.#options;
    this.#resourceVersion = null;
    this.#replaceBy(new Map());
    this.#isSynced = true;
    this.#problem = null;
    this.#heard();
    const { ifMissing = this.#notServed } = this.#options;
    const absence = status === 404 ? ifMissing : message;
    if (this.#absence === null) logger.log('info', 'an API is missing', { reason: absence });
    this.#served(absence);
    await this.#pause(between(random, ABSENT_RETRY_MS / 2, ABSENT_RETRY_MS));
  }

  #served(absence: string | null): void {
    const isChange = (absence === null) !== (this.#absence === null);
    this.#absence = absence;
    if (isChange) this.#options.onServedChange?.();
  }

  #backoffMs(): number {
    return BACKOFF.jitteredMs(this.#failures, this.#options.random);
  }

  async #pause(ms: number): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      this.#timer = this.#options.clock.setTimer(ms, resolve);
    });
  }

  async #list(): Promise<void> {
    const { api } = this.#options;
    const { apiVersion, kind } = this.#options.kind;
    const path = this.#path();
    const found = new Map<string, Stored>();
    let next = '';
    let version = '';
    do {
      const query = { ...this.#query(), limit: String(PAGE_SIZE), ...(next && { continue: next }) };
      const page = await api.request({ method: 'GET', path, query, signal: this.#abort.signal });
      const { metadata, items } = page as {
        metadata: { resourceVersion: string; continue?: string };
        items: readonly Stored[];
      };
      // Lists leave out the fields that all items have in common.
      for (const item of items) found.set(keyOf(item), { apiVersion, kind, ...item });
      version = metadata.resourceVersion;
      next = metadata.continue ?? '';
    } while (next !== '');
    this.#resourceVersion = version;
    this.#refusals = 0;
    this.#replaceBy(found);
    this.#isSynced = true;
    this.#heard();
    this.#served(null);
  }

  #replaceBy(found: ReadonlyMap<string, Stored>): void {
    const gone = [...this.#objects].filter(([key]) => !found.has(key));
    for (const [key, object] of gone) {
      this.#objects.delete(key);
      this.#options.onChange(object);
    }
    for (const object of found.values()) this.#put(object);
  }

  #put(object: Stored): void {
    const key = keyOf(object);
    const before = this.#objects.get(key);
    this.#objects.set(key, object);
    if (before?.metadata.resourceVersion !== object.metadata.resourceVersion) {
      this.#options.onChange(object, before);
    }
  }

  async #watch(): Promise<void> {
    const { api, clock } = this.#options;
    const startedMs = clock.monotonicMs();
    const query = {
      ...this.#query(),
      watch: 'true',
      allowWatchBookmarks: 'true',
      timeoutSeconds: String(WATCH_S),
      resourceVersion: this.#resourceVersion ?? '',
    };
    const abort = new AbortController();
    const signal = AbortSignal.any([abort.signal, this.#abort.signal]);
    let silence = this.#silence(abort);
    try {
      for await (const event of api.watch(this.#path(), query, signal)) {
        silence.cancel();
        silence = this.#silence(abort);
        this.#heard();
        this.#take(event as { type: string; object: Stored });
        this.#failures = 0;
      }
    } finally {
      silence.cancel();
    }
    if (clock.monotonicMs() - startedMs >= WATCH_MS_MIN) this.#failures = 0;
    else throw new KubeError(0, 'Ended', 'The watch ended as soon as it had started');
  }

  #heard(): void {
    const { clock, logger, kind } = this.#options;
    this.#heardMs = clock.monotonicMs();
    if (this.#problem !== null) logger.log('info', 'a watch works again', { kind: kind.kind });
    this.#problem = null;
  }

  #silence(abort: AbortController): Timer {
    return this.#options.clock.setTimer(SILENCE_MS_MAX, () => {
      this.#resourceVersion = null;
      abort.abort();
    });
  }

  #take({ type, object }: { readonly type: string; readonly object: Stored }): void {
    if (type === 'ERROR') {
      const { code, reason, message } = object as unknown as Readonly<Record<string, unknown>>;
      throw new KubeError(Number(code), String(reason), `The watch ended: ${String(message)}`);
    }
    this.#resourceVersion = object.metadata.resourceVersion;
    if (type === 'ADDED' || type === 'MODIFIED') this.#put(object);
    if (type !== 'DELETED') return;
    this.#objects.delete(keyOf(object));
    this.#options.onChange(object);
  }

  #path(): string {
    return collectionPath(this.#options.kind, this.#options.namespace);
  }

  #query(): Readonly<Record<string, string>> {
    const { labelSelector } = this.#options;
    return labelSelector === undefined ? {} : { labelSelector };
  }
}

function keyOf({ metadata: { namespace, name } }: Stored): string {
  return `${namespace}/${name}`;
}
