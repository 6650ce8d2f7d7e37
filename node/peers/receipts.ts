/**
 * Finds a connection that is stuck while the others to the same peer work. TCP backs off for each
 * connection separately, up to minutes, and a firewall can forget a single one. Receipts count
 * bytes and not messages, so a large message on a slow link shows progress too.
 */
import { untilNextMultiple } from '../../base/scheduling/timeGrid.ts';
import type { Clock, Timer } from '../../base/system/clock.ts';
import type { PeerContext } from './peerContext.ts';

const RECEIPT_INTERVAL_MS = 500;
/** A connection is stuck if its bytes get no receipt for this long. */
export const STUCK_MS = 4000;

/** Runs a callback at the end of each interval in which it was requested. */
class IntervalEnd {
  readonly #clock: Clock;
  readonly #callback: () => void;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(clock: Clock, callback: () => void) {
    this.#clock = clock;
    this.#callback = callback;
  }

  request(): void {
    if (this.#timer !== undefined || this.#isStopped) return;
    this.#timer = this.#clock.setTimer(untilNextMultiple(this.#clock, RECEIPT_INTERVAL_MS), () => {
      this.#timer = undefined;
      this.#callback();
    });
  }

  /** Later requests have no effect either. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}

/** The receiving side of one connection. */
export class ReceiptSender {
  readonly #due: IntervalEnd;
  #receivedBytes = 0;
  #isRequested = false;

  constructor(clock: Clock, send: (receivedBytes: number) => void) {
    this.#due = new IntervalEnd(clock, () => send(this.#receivedBytes));
  }

  /** The other side has asked for receipts. */
  start(): void {
    this.#isRequested = true;
    this.#due.request();
  }

  noteReceived(bytes: number): void {
    this.#receivedBytes += bytes;
    if (this.#isRequested) this.#due.request();
  }

  stop(): void {
    this.#due.stop();
  }
}

/** The sending side of one connection. */
export class ReceiptWatch {
  readonly #check: IntervalEnd;
  #isStarted = false;
  #sentBytes = 0;
  #confirmedBytes = 0;
  /** Counted in intervals, so a pause of this node is no evidence against the connection. */
  #waitedMs = 0;

  constructor(
    context: Pick<PeerContext, 'clock' | 'graceMs'>,
    onStuck: (waitedMs: number) => void,
  ) {
    this.#check = new IntervalEnd(context.clock, () => {
      if (this.#confirmedBytes >= this.#sentBytes) return;
      this.#waitedMs += RECEIPT_INTERVAL_MS;
      if (this.#waitedMs >= STUCK_MS + context.graceMs()) onStuck(this.#waitedMs);
      else this.#check.request();
    });
  }

  get isStarted(): boolean {
    return this.#isStarted;
  }

  /** Call it before writing the request for receipts. */
  start(): void {
    this.#isStarted = true;
  }

  noteSent(bytes: number): void {
    this.#sentBytes += bytes;
    if (this.#isStarted) this.#check.request();
  }

  noteReceipt(receivedBytes: number): void {
    this.#confirmedBytes = receivedBytes;
    this.#waitedMs = 0;
  }

  stop(): void {
    this.#check.stop();
  }
}
