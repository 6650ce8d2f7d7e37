/**
 * The memory that the responses of one connection may take. A request with a possibly large
 * response reserves room before the response is made, and frees it when the response is written;
 * from then on, the stream's unsent bytes count. So a client that asks for much and reads nothing
 * cannot make the node hold more than its limit.
 *
 * - Room is given in the order of the requests. The exception is room for the answer of another
 *   node, which may take as long as a long poll: such shares have a queue of their own and half of
 *   the room, so they delay nothing else.
 * - One response of each kind can always be made when nothing is unsent, however small the limit
 *   is.
 */
import { assert } from '../../../base/assert.ts';
import type { BufferPool } from '../../../base/bufferPool.ts';
import { ResponseBuffers } from '../../../base/responseBuffers.ts';

export interface CapacityRequest {
  /**
   * The minimum: the size of the largest single batch or record, or of the largest response of this
   * kind so far.
   */
  readonly leastBytes: number;
  /** What can be used if there is enough room. */
  readonly wantedBytes: number;
}

interface Waiting extends CapacityRequest {
  readonly give: (bytes: number) => void;
}

export interface ResponseBudgetOptions {
  readonly limitBytes: number;
  /** Where responses take their large buffers from. */
  readonly pool: BufferPool;
  /** Room of requests that are pending. */
  requestBytes(): number;
  /** Room of responses that are written. */
  unsentBytes(): number;
  /** Whether responses have to wait, whatever room there is. */
  isSlowed(): boolean;
  /** The most that one response should have. */
  wantedBytesMax(): number;
}

export class ResponseBudget {
  readonly #options: ResponseBudgetOptions;
  readonly #ownWaiting: Waiting[] = [];
  readonly #shareWaiting: Waiting[] = [];
  readonly #waitListeners = new Set<() => void>();
  /** The largest response that took more than it had reserved. Later ones reserve as much. */
  #outgrownBytes = 0;
  #takenBytes = 0;
  #shareBytes = 0;
  #isOpen = true;
  #mayWait = true;

  constructor(options: ResponseBudgetOptions) {
    this.#options = options;
  }

  /** Whether any request can be answered. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Whether a response may wait for room that it has not got yet. */
  get mayWait(): boolean {
    return this.#mayWait;
  }

  get wantedBytesMax(): number {
    return this.#options.wantedBytesMax();
  }

  get takenBytes(): number {
    return this.#takenBytes;
  }

  /** The room of one response. */
  reservation(): Reservation {
    return new Reservation(this, new ResponseBuffers(this.#options.pool));
  }

  /** Some room may have become free. */
  changed(): void {
    serve(this.#ownWaiting, (need) => this.#tryOwn(need));
    serve(this.#shareWaiting, (need) => this.#tryShare(need));
  }

  /** From now on, responses get the room that there is, and nothing waits any longer. */
  endWaits(): void {
    this.#mayWait = false;
    for (const listener of [...this.#waitListeners]) listener();
    this.#waitListeners.clear();
  }

  /** The connection is gone, so nothing waits any longer. */
  close(): void {
    this.#isOpen = false;
    this.endWaits();
    for (const { give } of [...this.#ownWaiting.splice(0), ...this.#shareWaiting.splice(0)]) {
      give(0);
    }
  }

  /** @returns a function that removes the listener. */
  onWaitsEnd(listener: () => void): () => void {
    if (this.#mayWait) this.#waitListeners.add(listener);
    else listener();
    return () => void this.#waitListeners.delete(listener);
  }

  take(need: CapacityRequest, isShare: boolean): Promise<number> {
    if (!this.#isOpen) return Promise.resolve(0);
    return new Promise((give) => {
      const leastBytes = Math.max(need.leastBytes, this.#outgrownBytes);
      (isShare ? this.#shareWaiting : this.#ownWaiting).push({ ...need, leastBytes, give });
      this.changed();
    });
  }

  /** A response is larger than the room that was reserved for it. */
  outgrew(bytes: number): void {
    this.#outgrownBytes = Math.max(this.#outgrownBytes, bytes);
  }

  give(bytes: number, isShare: boolean): void {
    this.#takenBytes -= bytes;
    if (isShare) this.#shareBytes -= bytes;
    assert(this.#takenBytes >= 0, 'Room is given back once');
  }

  #tryOwn(need: CapacityRequest): number {
    return this.#grant(need, this.#takenBytes === this.#shareBytes);
  }

  /** Half of the room that is left for shares, so that a second one finds some. */
  #tryShare({ leastBytes, wantedBytes }: CapacityRequest): number {
    const leftBytes = this.#options.limitBytes / 2 - this.#shareBytes;
    const isFirst = this.#shareBytes === 0;
    if (leftBytes < leastBytes && !isFirst) return 0;
    const halfBytes = Math.min(wantedBytes, Math.floor(leftBytes / 2));
    const bytes = this.#grant({ leastBytes, wantedBytes: halfBytes }, isFirst);
    this.#shareBytes += bytes;
    return bytes;
  }

  #grant({ leastBytes, wantedBytes }: CapacityRequest, isFirst: boolean): number {
    const { limitBytes } = this.#options;
    const unsentBytes = this.#options.unsentBytes();
    if (this.#mayWait && this.#options.isSlowed()) return 0;
    const freeBytes = limitBytes - this.#takenBytes - unsentBytes - this.#options.requestBytes();
    const mayExceed = isFirst && unsentBytes === 0;
    if (freeBytes < leastBytes && !mayExceed) return 0;
    const bytes = Math.max(leastBytes, Math.min(wantedBytes, freeBytes));
    this.#takenBytes += bytes;
    return bytes;
  }
}

/** What one response has taken. */
export class Reservation {
  readonly buffers: ResponseBuffers;
  readonly #room: ResponseBudget;
  #ownBytes = 0;
  #shareBytes = 0;

  constructor(room: ResponseBudget, buffers: ResponseBuffers) {
    this.buffers = buffers;
    this.#room = room;
  }

  get isOpen(): boolean {
    return this.#room.isOpen;
  }

  get mayWait(): boolean {
    return this.#room.mayWait;
  }

  /** The most that the response should have, apart from one larger batch. */
  get wantedBytesMax(): number {
    return this.#room.wantedBytesMax;
  }

  onWaitsEnd(listener: () => void): () => void {
    return this.#room.onWaitsEnd(listener);
  }

  /**
   * @returns the bytes that the response may have, once there is room for the minimum; 0 if the
   *   connection is gone.
   */
  async take(need: CapacityRequest): Promise<number> {
    const bytes = await this.#room.take(need, false);
    this.#ownBytes += bytes;
    return bytes;
  }

  /** The same while another node is asked. */
  async takeShare(need: CapacityRequest): Promise<number> {
    const bytes = await this.#room.take(need, true);
    this.#shareBytes += bytes;
    return bytes;
  }

  /** The response has this size. A stored batch may be larger than what the limits allow now. */
  noteSize(bytes: number): void {
    if (bytes > this.#ownBytes + this.#shareBytes) this.#room.outgrew(bytes);
  }

  /** The response certainly takes this much. What was reserved beyond it is freed. */
  keep(bytes: number): void {
    this.#room.give(this.#shareBytes, true);
    this.#shareBytes = 0;
    const kept = Math.min(bytes, this.#ownBytes);
    this.#room.give(this.#ownBytes - kept, false);
    this.#ownBytes = kept;
    this.#room.changed();
  }

  /** The response is written, or there is none. */
  end(): void {
    this.keep(0);
  }
}

function serve(waiting: Waiting[], attempt: (need: CapacityRequest) => number): void {
  for (;;) {
    const [first] = waiting;
    const bytes = first === undefined ? 0 : attempt(first);
    if (bytes === 0) return;
    waiting.shift();
    first?.give(bytes);
  }
}
