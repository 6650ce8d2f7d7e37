/**
 * Combines the fetches of partitions, within the worker's memory and rate limit.
 *
 * Each broker has lanes with one request in flight: one for the partitions that wait at their end,
 * and two for those with a backlog, which therefore never wait for a long poll. Whichever has gone
 * longest without records comes first, because a broker exceeds the limits only for the first.
 */
import { sleep } from '../../base/system/clock.ts';
import type { Clock, Timer } from '../../base/system/clock.ts';
import { KIB, MIB } from '../../base/units.ts';
import { isFailure } from '../source.ts';
import type { Fetched, LedPartition, SourceClient, SourceFailure } from '../source.ts';

/** What has been fetched and not yet acknowledged: in all, and for one node of the destination. */
const HELD_BYTES_MAX = 32 * MIB;
const NODE_BYTES_MAX = 8 * MIB;
/** Set aside for responses on their way. A broker that hangs gives its share back early. */
const RESERVED_BYTES_MAX = 16 * MIB;
const RESERVED_MS_MAX = 1000;
const PARTITION_BYTES = MIB;
const BACKLOG = { maxBytes: 4 * MIB, maxWaitMs: 500, countMax: 128 } as const;
const AT_END = { maxBytes: MIB, maxWaitMs: 250, countMax: Infinity } as const;
const BACKLOG_LANES = 2;
/** The least time between fetches at the end, so that a trickle of records does not take a core. */
const PACE_MS = 10;
const PACE_MS_PER_PARTITION = 0.1;
/** The same after a response without records, as from a broker that throttles. */
const EMPTY_PACE_MS = 100;
/** With a rate limit, one fetch takes the bytes of this time. */
const BURST_MS = 200;

export interface PartitionFetch {
  readonly led: LedPartition;
  readonly offset: number;
  readonly hasBacklog: boolean;
  /** When it last got records. */
  readonly servedAtMs: number;
  /** The node that will get them. */
  readonly address: string;
}

interface Waiting {
  readonly fetch: PartitionFetch;
  readonly resolve: (result: Fetched | SourceFailure | undefined) => void;
  readonly reject: (error: unknown) => void;
}

interface Lane {
  readonly hasBacklog: boolean;
  readonly waiting: Set<Waiting>;
  isBusy: boolean;
  startedAtMs: number;
}

export class SourceFetcher {
  bytesPerSecond = Infinity;
  readonly #clock: Clock;
  readonly #source: SourceClient;
  readonly #lanes = new Map<number, Lane>();
  readonly #heldByNode = new Map<string, number>();
  #heldBytes = 0;
  #reservedBytes = 0;
  /** When the bytes fetched so far are within the rate limit. */
  #paidAtMs = -Infinity;
  #rateTimer: Timer | undefined;
  #turn = 0;
  #isWoken = false;

  constructor(clock: Clock, source: SourceClient) {
    this.#clock = clock;
    this.#source = source;
  }

  fetch(fetch: PartitionFetch): Promise<Fetched | SourceFailure | undefined> {
    const { hasBacklog, led } = fetch;
    if (hasBacklog) this.#turn = (this.#turn + 1) % BACKLOG_LANES;
    const key = led.leaderId * (BACKLOG_LANES + 1) + (hasBacklog ? this.#turn : BACKLOG_LANES);
    const lane = this.#lanes.getOrInsertComputed(key, () => ({
      hasBacklog,
      waiting: new Set(),
      isBusy: false,
      startedAtMs: 0,
    }));
    this.#wake();
    return new Promise((resolve, reject) => lane.waiting.add({ fetch, resolve, reject }));
  }

  /** Counts bytes against the memory limits, until the returned function is called. */
  hold(address: string, sizeBytes: number): () => void {
    const add = (bytes: number): void => {
      this.#heldBytes += bytes;
      this.#heldByNode.set(address, (this.#heldByNode.get(address) ?? 0) + bytes);
    };
    add(sizeBytes);
    return () => {
      add(-sizeBytes);
      this.#wake();
    };
  }

  #wake(): void {
    if (this.#isWoken) return;
    this.#isWoken = true;
    this.#clock.defer(() => {
      this.#isWoken = false;
      this.#startLanes();
    });
  }

  #startLanes(): void {
    const owedMs = this.#paidAtMs - this.#clock.monotonicMs();
    this.#rateTimer?.cancel();
    if (owedMs > 0) this.#rateTimer = this.#clock.setTimer(Math.ceil(owedMs), () => this.#wake());
    if (owedMs > 0 || this.#heldBytes >= HELD_BYTES_MAX) return;
    const idle = [...this.#lanes.values()].filter((lane) => !lane.isBusy);
    for (const lane of idle.sort((a, b) => a.startedAtMs - b.startedAtMs)) {
      if (lane.hasBacklog && this.#reservedBytes >= RESERVED_BYTES_MAX) continue;
      const taken = [...lane.waiting]
        .filter(({ fetch }) => (this.#heldByNode.get(fetch.address) ?? 0) < NODE_BYTES_MAX)
        .sort((a, b) => a.fetch.servedAtMs - b.fetch.servedAtMs)
        .slice(0, (lane.hasBacklog ? BACKLOG : AT_END).countMax);
      if (taken.length > 0) void this.#run(lane, taken);
    }
  }

  async #run(lane: Lane, taken: readonly Waiting[]): Promise<void> {
    for (const each of taken) lane.waiting.delete(each);
    lane.isBusy = true;
    lane.startedAtMs = this.#clock.monotonicMs();
    const release = this.#reserve(lane.hasBacklog ? BACKLOG.maxBytes : 0);
    const sizeBytes = await this.#send(lane, taken).catch((error: unknown) => {
      for (const each of taken) each.reject(error);
      return 0;
    });
    release();
    const nowMs = this.#clock.monotonicMs();
    this.#paidAtMs =
      Math.max(this.#paidAtMs, nowMs - BURST_MS) + (1000 * sizeBytes) / this.bytesPerSecond;
    const paceMs = lane.hasBacklog ? 0 : PACE_MS + PACE_MS_PER_PARTITION * taken.length;
    const leftMs = lane.startedAtMs + (sizeBytes === 0 ? EMPTY_PACE_MS : paceMs) - nowMs;
    if (leftMs > 0) await sleep(this.#clock, leftMs);
    lane.isBusy = false;
    this.#wake();
  }

  /** @returns the bytes that it got. */
  async #send(lane: Lane, taken: readonly Waiting[]): Promise<number> {
    const limits = lane.hasBacklog ? BACKLOG : AT_END;
    const maxBytes = Math.min(
      limits.maxBytes,
      Math.max(KIB, Math.ceil((this.bytesPerSecond * BURST_MS) / 1000)),
    );
    const share = Math.min(
      maxBytes,
      Math.max(PARTITION_BYTES, Math.floor(maxBytes / taken.length)),
    );
    const partitions = taken.map(({ fetch: { led, offset } }) => ({
      ...led,
      offset,
      maxBytes: share,
    }));
    const results = await this.#source.fetch({ partitions, maxBytes, maxWaitMs: limits.maxWaitMs });
    taken.forEach((each, at) => each.resolve(results[at]));
    return results.reduce((sum, each) => sum + (isFailure(each) ? 0 : each.batches.length), 0);
  }

  #reserve(sizeBytes: number): () => void {
    let reserved = sizeBytes;
    this.#reservedBytes += reserved;
    const release = (): void => {
      timer.cancel();
      this.#reservedBytes -= reserved;
      reserved = 0;
      this.#wake();
    };
    const timer = this.#clock.setTimer(RESERVED_MS_MAX, release);
    return release;
  }
}
