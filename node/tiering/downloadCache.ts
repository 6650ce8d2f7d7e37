/**
 * What a node has downloaded or is downloading, within a budget. An entry that nobody has finished
 * is not evicted for a while: otherwise many readers would evict each other's, and none advance.
 */
import type { Clock } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { KIB } from '../../base/units.ts';

const UNREAD_MS_MAX = 10_000;
/** Shorter, because many readers want only one batch. */
const BEGUN_MS_MAX = 2000;
/** How long readers get a failure before the next attempt. */
const FAILURE_MS = 1000;
/** From then on, readers are told that a download hangs. It continues. */
const OVERDUE_MS = 10_000;
/** How long an unused entry stays. */
const IDLE_MS_MAX = 60_000;
const LOADING_COUNT_MAX = 128;
/** The heap that an entry takes besides its bytes. */
const ENTRY_BYTES = KIB;

export interface CacheEntry<T> {
  readonly sizeBytes: number;
  /** undefined while it loads. */
  outcome: T | WalrusError | undefined;
  /** Resolves once it has an outcome. */
  readonly ready: Promise<void>;
  /** Called when it is evicted, unless it has failed. */
  readonly release: (() => void) | undefined;
  readonly addedAtMs: number;
  usedAtMs: number;
  /** Whether a part of it was read. */
  isBegun: boolean;
}

export class DownloadCache {
  readonly #clock: Clock;
  readonly #budgetBytes: number;
  /** Those that load or are not read to their end. */
  readonly #held = new Map<string, CacheEntry<unknown>>();
  /** The others, least recently used first. */
  readonly #read = new Map<string, CacheEntry<unknown>>();
  #heldBytes = 0;
  #readBytes = 0;
  #loadingCount = 0;

  constructor(clock: Clock, budgetBytes: number) {
    this.#clock = clock;
    this.#budgetBytes = budgetBytes;
  }

  get sizeBytes(): number {
    return this.#heldBytes + this.#readBytes;
  }

  /** Looks an entry up without using it. Each key belongs to one type. */
  peek<T>(key: string): CacheEntry<T> | undefined {
    const entry = this.#held.get(key) ?? this.#read.get(key);
    const isOver = entry?.outcome instanceof WalrusError && this.#ageOf(entry) >= FAILURE_MS;
    if (isOver) this.#remove(key);
    return isOver ? undefined : (entry as CacheEntry<T> | undefined);
  }

  isOverdue({ outcome, addedAtMs }: CacheEntry<unknown>): boolean {
    return outcome === undefined && this.#clock.monotonicMs() - addedAtMs >= OVERDUE_MS;
  }

  /** Notes that an entry was read, so that it may be evicted. */
  use(key: string): void {
    const entry = this.#remove(key);
    if (entry === undefined) return;
    entry.usedAtMs = this.#clock.monotonicMs();
    this.#read.set(key, entry);
    this.#readBytes += entry.sizeBytes;
  }

  /** Notes that a part of an entry was read, whose reader will probably return for the rest. */
  usePart(key: string): void {
    const entry = this.#held.get(key);
    if (entry === undefined) this.use(key);
    else {
      entry.usedAtMs = this.#clock.monotonicMs();
      entry.isBegun = true;
    }
  }

  /** Forgets an entry that has nothing to release. */
  drop(key: string): void {
    this.#remove(key);
  }

  /** Whether a download may begin. Those that nobody waits for yet leave half to the others. */
  admits(sizeBytes: number, isAhead: boolean): boolean {
    const share = isAhead ? 0.5 : 1;
    if (this.#loadingCount >= share * LOADING_COUNT_MAX) return false;
    const needed = isAhead ? sizeBytes : 0; // one batch may exceed the whole budget
    return this.#heldBytes + needed < share * this.#budgetBytes;
  }

  add<T>(
    key: string,
    sizeBytes: number,
    download: Promise<T>,
    release?: () => void,
  ): CacheEntry<T> {
    const settle = (outcome: T | WalrusError): void => {
      this.#loadingCount -= 1;
      entry.outcome = outcome;
      entry.usedAtMs = this.#clock.monotonicMs();
      if (outcome instanceof WalrusError) this.use(key);
    };
    const ready = download.then(settle, (error: unknown) => {
      if (!isWalrusError(error)) throw error;
      settle(error);
    });
    const entry: CacheEntry<T> = {
      sizeBytes: sizeBytes + ENTRY_BYTES,
      outcome: undefined,
      ready,
      release,
      addedAtMs: this.#clock.monotonicMs(),
      usedAtMs: Infinity,
      isBegun: false,
    };
    this.#loadingCount += 1;
    this.#held.set(key, entry);
    this.#heldBytes += entry.sizeBytes;
    this.#evict();
    return entry;
  }

  /** Releases what has been left alone. Called regularly. */
  expire(): void {
    for (const [key, entry] of this.#held) {
      if (this.#ageOf(entry) >= (entry.isBegun ? BEGUN_MS_MAX : UNREAD_MS_MAX)) this.use(key);
    }
    this.#evict();
  }

  #evict(): void {
    for (const [key, entry] of this.#read) {
      if (this.sizeBytes <= this.#budgetBytes && this.#ageOf(entry) < IDLE_MS_MAX) return;
      this.#remove(key);
      if (!(entry.outcome instanceof WalrusError)) entry.release?.();
    }
  }

  #ageOf({ usedAtMs }: CacheEntry<unknown>): number {
    return this.#clock.monotonicMs() - usedAtMs;
  }

  #remove(key: string): CacheEntry<unknown> | undefined {
    const entry = this.#held.get(key) ?? this.#read.get(key);
    if (this.#held.delete(key)) this.#heldBytes -= entry?.sizeBytes ?? 0;
    if (this.#read.delete(key)) this.#readBytes -= entry?.sizeBytes ?? 0;
    return entry;
  }
}
