/** What one connection holds of the node's memory: a request that arrives, and unsent responses. */
import { KIB } from '../../../base/units.ts';
import type { FrameDecoder } from '../../../protocol/frame.ts';
import { OWN_BYTES_MAX } from '../../log/read/responseMemory.ts';
import { type NodeMemory, REVIEW_MS } from './nodeMemory.ts';
import type { Lane, Ticket } from './requestDoor.ts';

/** While others wait, a transfer may take this long, plus its time at the slowest rate. */
const STALL_MS_MAX = 5000;
/** For a request that was in line when a silent sender was closed: outages stall many at once. */
const SUSPECT_SILENT_MS_MAX = 1000;
const BYTES_PER_MS_MIN = (256 * KIB) / 1000;
/** A request that takes longer waits for its sender or its partition, and leaves the window. */
const WINDOW_MS_MAX = 500;

export interface MemoryOwner {
  readonly remoteAddress: string;
  /** Whether the client has yet to authenticate. */
  isStranger(): boolean;
  /** Its request may be read. */
  onAdmitted(): void;
  /** Called at each review while it holds memory, or waits for some. */
  onReview(isWaiting: boolean): void;
  destroy(): void;
}

export type Arrivals = Pick<FrameDecoder, 'pendingBytes' | 'announcedBytes' | 'frameCount'>;

export class ConnectionMemory {
  readonly node: NodeMemory;
  readonly #owner: MemoryOwner;
  /** Of the request that is arriving, which is frame number `#frameCount`. */
  #ticket: Ticket | null = null;
  #frameCount = 0;
  #arrivedBytes = 0;
  #isAdmitted = false;
  #askedMs = 0;
  #admittedMs = 0;
  /** As last reported by the session. */
  #inFlightBytes = 0;
  /** The lane that has last admitted it. */
  #lane: Lane | null = null;
  /** What it has added to that lane's window, and to the pool of responses. */
  #windowBytes = 0;
  #unsentBytes = 0;
  /** Counted in reviews, so that a pause of this node is not held against the client. */
  #arrivingMs = 0;
  #silentMs = 0;
  #unreadMs = 0;
  #isClosed = false;

  constructor(node: NodeMemory, owner: MemoryOwner) {
    this.node = node;
    this.#owner = owner;
    node.connections.add(this);
  }

  /** Whether its request waits at the door. */
  get isWaiting(): boolean {
    return this.#ticket !== null && !this.#isAdmitted;
  }

  /** Whether others wait behind its admitted request, which must then be read in any case. */
  get isAwaited(): boolean {
    return this.#isAdmitted && (this.#ticket?.lane.waiting.size ?? 0) > 0;
  }

  /** Whether the client must read its responses before it gets more. */
  get isBacklogged(): boolean {
    return this.#unsentBytes > 0 && this.node.responses.isFull;
  }

  /** Whether it should allocate no more than has arrived. */
  get isThrifty(): boolean {
    return !this.#isAdmitted && (this.node.isCrowded || this.node.door.waitingCount > 0);
  }

  /** The most that the next read should take from the socket. */
  get readBytesMax(): number {
    if (!this.node.isCrowded) return Infinity;
    if (this.#ticket === null) return OWN_BYTES_MAX;
    return OWN_BYTES_MAX + Math.max(0, this.#ticket.sizeBytes - this.#arrivedBytes);
  }

  /** How long the request that has just arrived had waited at the door. */
  takeQueuedMs(): number {
    if (!this.#isAdmitted) return 0;
    const queuedMs = this.#admittedMs - this.#askedMs;
    this.#askedMs = this.#admittedMs;
    return queuedMs;
  }

  /** A request has been answered, that long after it was begun. */
  noteServed(name: string, sizeBytes: number, tookMs: number): void {
    if (name.startsWith('Produce')) this.node.door.window.noteWrite(sizeBytes, tookMs);
  }

  noteUnsent(pendingBytes: number): void {
    const bytes = pendingBytes <= OWN_BYTES_MAX || this.#isClosed ? 0 : pendingBytes;
    const addedBytes = bytes - this.#unsentBytes;
    if (addedBytes === 0) return;
    if (addedBytes < 0) this.#unreadMs = 0;
    this.#unsentBytes = bytes;
    this.node.responses.add(addedBytes);
  }

  /** @param wantsMore - Nothing else keeps the connection from being read. */
  noteRequests(arrivals: Arrivals, inFlightBytes: number, wantsMore: boolean): void {
    if (this.#isClosed) return;
    const { pendingBytes, frameCount } = arrivals;
    if (frameCount !== this.#frameCount || pendingBytes === 0) this.#leaveDoor();
    if (pendingBytes !== this.#arrivedBytes) this.#silentMs = 0;
    this.#frameCount = frameCount;
    this.#arrivedBytes = pendingBytes;
    this.#inFlightBytes = inFlightBytes;
    if (this.#windowBytes > 0) this.#setWindow(Math.min(this.#windowBytes, this.#requestBytes));
    if (this.#ticket === null && wantsMore && pendingBytes >= OWN_BYTES_MAX)
      this.#ask(arrivals.announcedBytes);
    this.node.door.serve();
    if (this.isWaiting) this.node.planReview();
  }

  review(): void {
    if (this.#windowBytes > 0 && this.#nowMs - this.#admittedMs >= WINDOW_MS_MAX)
      this.#setWindow(0);
    if (this.#ticket === null && this.#unsentBytes === 0) return;
    this.#owner.onReview(this.isWaiting);
    if (this.#unsentBytes > 0) this.#unreadMs += REVIEW_MS;
    if (this.isAwaited) {
      this.#arrivingMs += REVIEW_MS;
      this.#silentMs += REVIEW_MS;
    }
    if (!this.#isStalledReader() && !this.#isStalledWriter()) return;
    if (this.isAwaited && this.#silentMs > STALL_MS_MAX) this.node.silenceFoundMs = this.#nowMs;
    this.node.noteEviction(this.#owner.remoteAddress, this.#unsentBytes + this.#requestBytes);
    this.#owner.destroy();
    this.close();
  }

  close(): void {
    this.#isClosed = true;
    this.node.connections.delete(this);
    this.#leaveDoor();
    this.#setWindow(0);
    this.noteUnsent(0);
    this.node.door.serve();
  }

  #isStalledReader(): boolean {
    if (this.node.isOverdrawnBeside(this.#unsentBytes)) return this.#unreadMs > REVIEW_MS;
    return this.node.needsReaders && this.#unreadMs > transferMsMax(this.#unsentBytes);
  }

  #isStalledWriter(): boolean {
    if (!this.isAwaited) return false;
    const isSuspect = this.#askedMs < this.node.silenceFoundMs;
    const silentMsMax = isSuspect ? SUSPECT_SILENT_MS_MAX : STALL_MS_MAX;
    return this.#silentMs > silentMsMax || this.#arrivingMs > transferMsMax(this.#arrivedBytes);
  }

  get #nowMs(): number {
    return this.node.context.clock.monotonicMs();
  }

  get #requestBytes(): number {
    return this.#inFlightBytes + (this.#isAdmitted ? (this.#ticket?.sizeBytes ?? 0) : 0);
  }

  #ask(sizeBytes: number): void {
    const { door } = this.node;
    const ticket: Ticket = {
      remoteAddress: this.#owner.remoteAddress,
      sizeBytes,
      lane: door.laneFor(sizeBytes + this.#inFlightBytes, this.#owner.isStranger()),
      onAdmitted: () => {
        this.#isAdmitted = true;
        this.#admittedMs = this.#nowMs;
        this.#arrivingMs = 0;
        this.#silentMs = 0;
        this.#setWindow(this.#windowBytes + sizeBytes, ticket.lane);
        this.#owner.onAdmitted();
      },
    };
    this.#ticket = ticket;
    this.#askedMs = this.#nowMs;
    door.enter(ticket);
  }

  #leaveDoor(): void {
    if (this.#ticket === null) return;
    this.node.door.leave(this.#ticket);
    this.#ticket = null;
    this.#isAdmitted = false;
  }

  #setWindow(bytes: number, lane = this.#lane): void {
    if (this.#lane !== null) this.#lane.windowBytes -= this.#windowBytes;
    if (lane !== null) lane.windowBytes += bytes;
    this.#lane = lane;
    this.#windowBytes = bytes;
  }
}

function transferMsMax(bytes: number): number {
  return STALL_MS_MAX + bytes / BYTES_PER_MS_MIN;
}
