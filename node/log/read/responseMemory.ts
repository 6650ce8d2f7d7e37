/**
 * What one response holds of the node's memory for responses (docs/adr/0410). The size of a fetch
 * is known only once it is read. So a connection whose last read was large waits for a grant first.
 * Any other reads at once, and starts over with a grant if the result does not fit.
 */
import { assert } from '../../../base/assert.ts';
import { MemoryPool } from '../../../base/scheduling/memoryPool.ts';
import { KIB } from '../../../base/units.ts';

/** What a connection may hold in each direction without asking the node. */
export const OWN_BYTES_MAX = 16 * KIB;
const SMALL_BYTES_MAX = 64 * KIB;
/** A fetch gets this share of the free memory, so fetches shrink before any has to wait. */
const FREE_SHARE = 1 / 8;
const FETCH_BYTES_MIN = 256 * KIB;
/** How full the pool may be for a batch that exceeds its grant, and for a small response. */
const GRANTED_FILL_MAX = 1.25;
const SMALL_FILL_MAX = 1.5;

/** What the responses of one connection share. */
export interface ResponseFlow {
  readonly pool: MemoryPool;
  /** Ends each wait for a grant, when the connection closes. */
  readonly cancels: Set<() => void>;
  /** The size of its last read; null before the first. */
  lastBytes: number | null;
}

export class ResponseMemory {
  /** How long the request has waited for memory and for its turns. */
  queuedMs = 0;
  readonly #flow: ResponseFlow;
  #heldBytes = 0;
  /** The most that did not fit. Further grants cover it, so that the retries end. */
  #refusedBytes = 0;
  #isGranted = false;

  constructor(flow: ResponseFlow) {
    this.#flow = flow;
  }

  /** Whether the response is expected to be small. */
  get isLight(): boolean {
    return !this.wasRefused && (this.#flow.lastBytes ?? Infinity) <= SMALL_BYTES_MAX;
  }

  get wasRefused(): boolean {
    return this.#refusedBytes > 0;
  }

  /** The most that a fetch should read now. */
  get shareBytes(): number {
    const { limitBytes, usedBytes } = this.#flow.pool;
    const othersBytes = usedBytes - this.#heldBytes;
    if (othersBytes === 0) return limitBytes;
    return Math.max(FETCH_BYTES_MIN, Math.floor(FREE_SHARE * (limitBytes - othersBytes)));
  }

  /** Reserves memory if the response is expected to be large. @returns null unless it must wait. */
  reserve(wantedBytes: number): Promise<void> | null {
    const { pool, cancels, lastBytes } = this.#flow;
    assert(this.#heldBytes === 0, 'A response holds no memory while it waits for some');
    if (this.isLight || lastBytes === null) return null;
    const take = (): void => {
      this.#set(Math.max(Math.min(wantedBytes, this.shareBytes), lastBytes, this.#refusedBytes));
      this.#isGranted = true;
    };
    if (!pool.isFull) {
      take();
      return null;
    }
    return new Promise((resolve) => {
      const leave = (): void => {
        pool.cancel(grant);
        cancels.delete(leave);
        resolve();
      };
      const grant = (): void => {
        take();
        leave();
      };
      cancels.add(leave);
      pool.enqueue(grant);
    });
  }

  /** Holds at least `bytes`. @returns false if the caller must drop them and reserve again. */
  tryHold(bytes: number): boolean {
    if (bytes <= Math.max(this.#heldBytes, OWN_BYTES_MAX)) return true;
    const { limitBytes, usedBytes } = this.#flow.pool;
    const largeFillMax = this.#isGranted ? GRANTED_FILL_MAX : 1;
    const fillMax = bytes <= SMALL_BYTES_MAX ? SMALL_FILL_MAX : largeFillMax;
    if (usedBytes - this.#heldBytes < fillMax * limitBytes) {
      this.#set(bytes);
      return true;
    }
    this.#refusedBytes = Math.max(this.#refusedBytes, bytes);
    this.#flow.lastBytes = bytes;
    return false;
  }

  /** A read is complete, and has this size. */
  settle(bytes: number): void {
    this.#flow.lastBytes = bytes;
    this.#refusedBytes = 0;
    this.shrink(bytes);
  }

  /** Gives up the grant, and all but `bytes`. */
  shrink(bytes: number): void {
    this.#isGranted = false;
    if (bytes < this.#heldBytes) this.#set(bytes);
  }

  #set(bytes: number): void {
    const addedBytes = bytes - this.#heldBytes;
    this.#heldBytes = bytes;
    this.#flow.pool.add(addedBytes);
  }
}

/** For the fetch of a peer, which has reserved the memory and waited in line on its side. */
export function unlimitedMemory(): ResponseMemory {
  return new ResponseMemory({ pool: new MemoryPool(Infinity), cancels: new Set(), lastBytes: 0 });
}
