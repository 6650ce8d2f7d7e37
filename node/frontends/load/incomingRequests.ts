/**
 * The request that one connection is sending. Once more than its own allowance has arrived, the
 * rest waits in the socket: first for the write window, then for memory of the announced size. If
 * slow clients hold that, the rest gathers in the spill file, and takes memory once it is complete.
 */
import { resetStream } from '../../../base/system/network.ts';
import { assertDefined } from '../../../base/assert.ts';
import {
  OWN_BYTES_MAX,
  SMALL_BYTES_MAX,
  type TransferMemory,
} from '../../../base/scheduling/transferMemory.ts';
import { PROMPT_MS_MAX, TransferPace } from '../../../base/scheduling/transferPace.ts';
import { FRAME_HEADER_BYTES, type FrameDecoder } from '../../../protocol/frame.ts';
import type { Sender } from './admissionQueue.ts';
import type { NodeMemory, Transfer, TransferOwner } from './nodeMemory.ts';
import { SpilledRequest } from './spilledRequest.ts';

export interface RequestOwner extends TransferOwner {
  isUnauthenticated(): boolean;
  /** `mayRead` may have changed. */
  updateReading(): void;
  /** Passes on bytes that were spilled. */
  deliver(chunk: Uint8Array): void;
}

type Arrivals = Pick<FrameDecoder, 'pendingBytes' | 'announcedBytes' | 'frameCount'>;

interface PartialRequest {
  readonly sizeBytes: number;
  readonly pool: TransferMemory;
  readonly askedMs: number;
  /** null while it waits. */
  admittedMs: number | null;
  stopWaiting: (() => void) | null;
  /** It has waited for memory long enough to gather in the socket. */
  wasBuffered: boolean;
  spilled: SpilledRequest | null;
}

export class IncomingRequests implements Sender, Transfer {
  readonly pace = new TransferPace();
  readonly owner: RequestOwner;
  readonly stallReason = 'its client has stopped in the middle of a request';
  readonly #node: NodeMemory;
  /** It is frame number `#frameCount`. */
  #request: PartialRequest | null = null;
  #frameCount = 0;
  #arrivedBytes = 0;
  #wantsMore = true;
  /** It has made a large write. */
  #isBulkWriter = false;

  constructor(node: NodeMemory, owner: RequestOwner) {
    this.#node = node;
    this.owner = owner;
  }

  get isWaiting(): boolean {
    return this.#request?.admittedMs === null;
  }

  get spilledBytes(): number {
    return this.#request?.spilled ? this.#request.sizeBytes : 0;
  }

  /** What it holds of the node's memory. */
  get heldBytes(): number {
    return this.#request?.pool.heldBytes(this.pace) ?? 0;
  }

  /** A request whose memory others wait for is read even if the session wants no more. */
  get mayRead(): boolean {
    if (this.#request === null) return this.#wantsMore;
    if (this.#node.admission.isPaused(this)) return false;
    const { spilled } = this.#request;
    if (spilled !== null) return spilled.missingBytes > 0 && !spilled.isWriting;
    return !this.isWaiting && (this.#wantsMore || this.#request.pool.waitingCount > 0);
  }

  /** Whether it should allocate no more than has arrived. */
  get isMemoryScarce(): boolean {
    if (this.#request !== null) return this.isWaiting;
    return this.#node.hasManyConnections || this.#node.hasWaitingRequests;
  }

  /** The most that the next read should take from the socket. */
  get readBytesMax(): number {
    if (this.#request?.spilled) return this.#request.spilled.pieceBytes;
    if (!this.#node.hasManyConnections) return Infinity;
    return OWN_BYTES_MAX + Math.max(0, (this.#request?.sizeBytes ?? 0) - this.#arrivedBytes);
  }

  /** @returns false if the chunk goes straight to the session. */
  trySpill(chunk: Uint8Array): boolean {
    const spilled = this.#request?.spilled;
    if (!spilled) return false;
    spilled.push(chunk);
    this.owner.updateReading();
    return true;
  }

  /** Calls back once the session has all requests that have arrived whole. */
  whenDelivered(callback: () => void): void {
    const spilled = this.#request?.spilled;
    if (spilled?.missingBytes === 0) spilled.onDelivered.push(callback);
    else callback();
  }

  /** A request is complete. @returns how long it had waited to be read. */
  noteArrived(sizeBytes: number): number {
    const request = this.#request;
    if (request === null) {
      this.pace.finish(sizeBytes);
      return 0;
    }
    this.#finish();
    return (request.admittedMs ?? this.#nowMs) - request.askedMs;
  }

  /** A request has been answered, that long after it was begun. */
  noteServed(name: string, sizeBytes: number, tookMs: number): void {
    if (!name.startsWith('Produce')) return;
    const { admission, context } = this.#node;
    this.#isBulkWriter ||= sizeBytes > SMALL_BYTES_MAX;
    if (!this.#isBulkWriter) context.smallWriters.noteWrite();
    admission.window.noteWrite(sizeBytes, tookMs, context.budget.inFlightBytes + sizeBytes);
  }

  /** @param wantsMore - Nothing else keeps the connection from being read. */
  update(arrivals: Arrivals, inFlightBytes: number, wantsMore: boolean): void {
    const { pendingBytes, frameCount } = arrivals;
    const { admission, requests } = this.#node;
    if (frameCount !== this.#frameCount || pendingBytes === 0) this.#finish();
    this.#frameCount = frameCount;
    this.#arrivedBytes = pendingBytes;
    this.#wantsMore = wantsMore;
    admission.noteInFlight(this, inFlightBytes);
    if (this.#request === null && wantsMore && pendingBytes >= OWN_BYTES_MAX)
      this.#ask(arrivals.announcedBytes, inFlightBytes);
    admission.serve();
    if (this.#request === null) requests.serveSoon();
  }

  onTurn(): boolean {
    const request = assertDefined(this.#request, 'Only a request waits for the window');
    const { pool, sizeBytes } = request;
    if (pool.tryTake(this.pace, sizeBytes)) {
      this.#admit(request);
      return !this.pace.isExpectedSlow(sizeBytes);
    }
    const sinceMs = this.#nowMs;
    request.stopWaiting = pool.wait(this.pace, sizeBytes, () => {
      request.wasBuffered = this.#nowMs - sinceMs > PROMPT_MS_MAX;
      this.#admit(request);
    });
    return false;
  }

  onPauseChanged(): void {
    this.owner.updateReading();
  }

  review(): void {
    this.owner.onReview(this.isWaiting);
    // Time in which the node does not read is not the client's fault.
    if (this.#request === null || !this.mayRead) return;
    const { sizeBytes, spilled } = this.#request;
    const progress = this.#arrivedBytes - (spilled?.missingBytes ?? 0);
    this.pace.review(sizeBytes, progress + (this.owner.stream.receiveProgress?.() ?? 0));
    this.#request.pool.reclassify(this.pace);
  }

  close(): void {
    this.#finish();
    this.#node.admission.leave(this);
    this.#node.admission.serve();
  }

  get #nowMs(): number {
    return this.#node.context.clock.monotonicMs();
  }

  #ask(sizeBytes: number, inFlightBytes: number): void {
    const node = this.#node;
    const isUnauthenticated = this.owner.isUnauthenticated();
    this.#request = {
      sizeBytes,
      pool: isUnauthenticated ? node.unauthenticatedRequests : node.requests,
      askedMs: this.#nowMs,
      admittedMs: null,
      stopWaiting: null,
      wasBuffered: false,
      spilled: null,
    };
    node.watch(this);
    if (isUnauthenticated) this.onTurn();
    else node.admission.enter(this, sizeBytes, inFlightBytes);
  }

  #admit(request: PartialRequest): void {
    request.admittedMs = this.#nowMs;
    if (request.pool.mustSpill(this.pace)) this.#spill(request);
    this.owner.updateReading();
  }

  #spill(request: PartialRequest): void {
    const { pool, sizeBytes } = request;
    const missingBytes = FRAME_HEADER_BYTES + sizeBytes - this.#arrivedBytes;
    const message = this.#node.spillFile.allocate(missingBytes);
    const onWritten = (isStored: boolean): void => {
      if (this.#request !== request) return;
      if (!isStored) this.#abandon();
      else if (spilled.missingBytes > 0 || spilled.isWriting) this.owner.updateReading();
      else
        request.stopWaiting = pool.waitToUnspill(this.pace, sizeBytes, () => {
          void this.#unspill(spilled);
        });
    };
    const spilled = new SpilledRequest(
      assertDefined(message, 'The grant has found space'),
      missingBytes,
      onWritten,
    );
    request.spilled = spilled;
    pool.add(this.pace, -sizeBytes);
  }

  async #unspill(spilled: SpilledRequest): Promise<void> {
    const chunks = await spilled.readAll();
    if (this.#request?.spilled !== spilled) return;
    if (chunks === null) {
      this.#abandon();
      return;
    }
    this.#request.spilled = null;
    for (const chunk of chunks) this.owner.deliver(chunk);
    spilled.end();
  }

  /** The disk has lost a part of the request. The client sends it again on a new connection. */
  #abandon(): void {
    resetStream(this.owner.stream);
    this.#finish();
  }

  /** The request has arrived, or never will. */
  #finish(): void {
    const request = this.#request;
    if (request === null) return;
    this.#request = null;
    this.#node.unwatch(this);
    this.#node.admission.arrive(this, request.sizeBytes);
    this.pace.finish(request.sizeBytes, request.wasBuffered);
    request.stopWaiting?.();
    request.pool.add(this.pace, -request.pool.heldBytes(this.pace));
    request.spilled?.end();
  }
}
