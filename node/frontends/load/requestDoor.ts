/**
 * Decides when the rest of a partly arrived request is read (docs/adr/0410). Until then it stays in
 * its client's socket, where it takes none of the node's memory and delays no other request.
 */
import type { Clock } from '../../../base/system/clock.ts';
import { KIB } from '../../../base/units.ts';
import type { Budget } from '../../start/serverContext.ts';
import { WriteWindow } from './writeWindow.ts';

/** Shares of the limit. */
const SMALL_SHARE = 1 / 4;
const SMALL_FILL_MAX = 1.25;
const STRANGER_SHARE = 1 / 8;
/** A connection with more in flight is not small. */
const SMALL_BYTES_MAX = 128 * KIB;
const SMALL_CONNECTION_SHARE = 1 / 16;

/** One request, from when it asks until it has arrived. */
export interface Ticket {
  readonly remoteAddress: string;
  readonly sizeBytes: number;
  readonly lane: Lane;
  onAdmitted(): void;
}

export interface Lane {
  /** Oldest first, and at most one for each connection. */
  readonly waiting: Set<Ticket>;
  /** The announced sizes of the admitted requests. */
  arrivingBytes: number;
  /** The requests of connections that were lately admitted here, until they are answered. */
  windowBytes: number;
  readonly isOpen: (arrivingBytes: number) => boolean;
}

export class RequestDoor {
  /** Each lane has a window of this size. */
  readonly window: WriteWindow;
  readonly #small: Lane;
  readonly #large: Lane;
  /** For clients that have yet to authenticate, so that they keep no user waiting. */
  readonly #strangers: Lane;
  readonly #smallBytesMax: number;

  constructor(budget: Budget, limitBytes: number, clock: Clock) {
    this.window = new WriteWindow(limitBytes, clock);
    this.#smallBytesMax = Math.min(SMALL_BYTES_MAX, SMALL_CONNECTION_SHARE * limitBytes);
    this.#small = laneOf(
      (bytes) =>
        bytes < SMALL_SHARE * limitBytes && budget.inFlightBytes < SMALL_FILL_MAX * limitBytes,
    );
    this.#large = laneOf((bytes) => bytes + budget.inFlightBytes < limitBytes);
    this.#strangers = laneOf((bytes) => bytes < STRANGER_SHARE * limitBytes);
  }

  get waitingCount(): number {
    return this.#small.waiting.size + this.#large.waiting.size + this.#strangers.waiting.size;
  }

  get arrivingBytes(): number {
    return this.#small.arrivingBytes + this.#large.arrivingBytes + this.#strangers.arrivingBytes;
  }

  get windowBytes(): number {
    return this.#small.windowBytes + this.#large.windowBytes + this.#strangers.windowBytes;
  }

  /** Whether a client waits here, and with it any heartbeat that it has sent since. */
  delays(address: string): boolean {
    return [this.#small, this.#large].some(({ waiting }) =>
      [...waiting].some(({ remoteAddress }) => remoteAddress === address),
    );
  }

  /** @param bytes - The request, and what its connection already has in flight. */
  laneFor(bytes: number, isStranger: boolean): Lane {
    if (isStranger) return this.#strangers;
    return bytes <= this.#smallBytesMax ? this.#small : this.#large;
  }

  enter(ticket: Ticket): void {
    ticket.lane.waiting.add(ticket);
  }

  /** The request has arrived, or never will. */
  leave(ticket: Ticket): void {
    if (!ticket.lane.waiting.delete(ticket)) ticket.lane.arrivingBytes -= ticket.sizeBytes;
  }

  /** Admits the requests that fit now. */
  serve(): void {
    if (this.waitingCount === 0) return;
    for (const lane of [this.#small, this.#large, this.#strangers]) {
      for (const ticket of lane.waiting) {
        // A request that is alone may have any size.
        const bytes = lane.arrivingBytes === 0 ? 0 : lane.arrivingBytes + ticket.sizeBytes;
        if (!lane.isOpen(bytes) || lane.windowBytes >= this.window.sizeBytes) break;
        lane.waiting.delete(ticket);
        lane.arrivingBytes += ticket.sizeBytes;
        ticket.onAdmitted();
      }
    }
  }
}

function laneOf(isOpen: Lane['isOpen']): Lane {
  return { waiting: new Set(), arrivingBytes: 0, windowBytes: 0, isOpen };
}
