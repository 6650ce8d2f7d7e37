/**
 * Tells a slow link from a hung request. A request does not time out while its own bytes, or bytes
 * ahead of it on the connection, are moving.
 *
 * - Receiving: the time between the chunks of one response does not count. So a response that
 *   arrives at once, such as a ping's, gives no other request any time.
 * - Sending: while a backlog moves, the time begins again for requests that the node may not have
 *   read yet. It reads in order, so a response shows that it has all earlier requests.
 */
import type { Clock, Timer } from '../../base/system/clock.ts';
import type { ByteStream } from '../../base/system/network.ts';
import { KIB } from '../../base/units.ts';

/** Requests of this size can keep a ping waiting on a slow link. */
export const UPLOAD_BYTES_MIN = 16 * KIB;
const POLL_MS = 250;

export interface Timing {
  /** The request's place on the connection. Unlike a correlation id, it never wraps. */
  readonly order: number;
  readonly sizeBytes: number;
  readonly timeoutMs: number;
  /** When the node's time begins: at the call, or at the last `restart`. */
  sentMs: number;
  /** How long responses ahead of it have been arriving since then. */
  excusedMs: number;
}

interface Owner {
  readonly stream: Pick<ByteStream, 'pendingBytes' | 'sendProgress'>;
  /** The open requests, oldest first. */
  timings(): Timing[];
  onUploadMoved(): void;
}

export class Transfers {
  readonly #clock: Clock;
  readonly #owner: Owner;
  #sentCount = 0;
  /** How many requests the node is known to have read. */
  #readCount = 0;
  /** The request whose response is incomplete, and when its last chunk came. */
  #arriving: { readonly timing: Timing; readonly atMs: number } | null = null;
  #uploadDueMs = -Infinity;
  #timer: Timer | null = null;

  constructor(clock: Clock, owner: Owner) {
    this.#clock = clock;
    this.#owner = owner;
  }

  noteRequest(sizeBytes: number, timeoutMs: number): Timing {
    if (this.#timer === null && this.#owner.stream.pendingBytes + sizeBytes >= UPLOAD_BYTES_MIN)
      this.#timer = this.#clock.setTimer(POLL_MS, () => this.#watchBacklog());
    this.#sentCount += 1;
    const sentMs = this.#clock.monotonicMs();
    return { order: this.#sentCount, sizeBytes, timeoutMs, sentMs, excusedMs: 0 };
  }

  /** Called before a chunk is decoded. */
  noteChunk(): void {
    const arriving = this.#arriving;
    if (arriving === null) return;
    this.#arriving = null;
    const nowMs = this.#clock.monotonicMs();
    for (const each of this.#owner.timings()) {
      if (mayBeAhead(arriving.timing, each))
        each.excusedMs += nowMs - Math.max(arriving.atMs, each.sentMs);
    }
  }

  /** A chunk has ended inside the response to a request. */
  noteIncomplete(timing: Timing): void {
    this.noteResponse(timing);
    this.#arriving = { timing, atMs: this.#clock.monotonicMs() };
  }

  noteResponse({ order }: Timing): void {
    this.#readCount = Math.max(this.#readCount, order);
  }

  /** When a request times out, unless more bytes move. */
  dueMs(timing: Timing): number {
    const { order, sentMs, timeoutMs, excusedMs } = timing;
    const arriving = this.#arriving;
    const isBehind = arriving !== null && mayBeAhead(arriving.timing, timing);
    return Math.max(
      sentMs + timeoutMs + excusedMs,
      isBehind ? arriving.atMs + timeoutMs : -Infinity,
      order > this.#readCount ? this.#uploadDueMs : -Infinity,
    );
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Without a backlog, the operating system takes bytes even for a dead node. */
  #watchBacklog(): void {
    const { stream } = this.#owner;
    this.#timer = null;
    if (stream.pendingBytes === 0) return;
    const progress = stream.sendProgress?.();
    const readCount = this.#readCount;
    this.#timer = this.#clock.setTimer(POLL_MS, () => {
      if (stream.sendProgress?.() !== progress) this.#onUploadMoved(readCount === this.#readCount);
      this.#watchBacklog();
    });
  }

  /** @param isSlow - No request has got through since the last poll. */
  #onUploadMoved(isSlow: boolean): void {
    const nowMs = this.#clock.monotonicMs();
    const unread = this.#owner.timings().filter(({ order }) => order > this.#readCount);
    for (const each of unread) restart(each, nowMs);
    if (!isSlow) return;
    // Progress shows in steps, and not for the bytes in the system's buffer. A request with a short
    // timeout must not end the upload ahead of it meanwhile.
    const upload = unread.find(({ sizeBytes }) => sizeBytes >= UPLOAD_BYTES_MIN);
    if (upload !== undefined) this.#uploadDueMs = nowMs + upload.timeoutMs;
    this.#owner.onUploadMoved();
  }
}

/** Gives a request its whole time again. */
export function restart(timing: Timing, nowMs: number): void {
  timing.sentMs = nowMs;
  timing.excusedMs = 0;
}

/**
 * Responses come in any order. But a request that was sent after the node's time for another had
 * ended can only overtake that one if it hangs.
 */
function mayBeAhead(arriving: Timing, other: Timing): boolean {
  return arriving.sentMs < other.sentMs + other.timeoutMs;
}
