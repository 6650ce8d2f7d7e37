/**
 * What all protocols do with a connection: they stop reading from it while it has too many
 * requests pending or reads its replies too slowly, and end it once everything has been sent.
 */
import type { BufferPool } from '../../base/binary/bufferPool.ts';
import { resetStream } from '../../base/system/network.ts';
import type { ByteStream } from '../../base/system/network.ts';
import type { ConnectionQuota } from '../security/quotas/connectionQuota.ts';
import type { FrameDecoder } from '../../protocol/frame.ts';
import { ResponseBudget } from '../log/read/responseBudget.ts';
import { Descriptions } from './load/descriptions.ts';
import { IncomingRequests, type RequestOwner } from './load/incomingRequests.ts';
import type { MemoryContext, NodeMemory } from './load/nodeMemory.ts';
import type { Releasable } from './load/spilledResponses.ts';
import { UnsentResponses } from './load/unsentResponses.ts';

/** How many requests of one connection may be pending, however small they are. */
export const IN_FLIGHT_COUNT_MAX = 65_536;

export class ClientStream {
  readonly requests: IncomingRequests;
  readonly responses: UnsentResponses;
  readonly descriptions: Descriptions;
  readonly #node: NodeMemory;
  readonly #context: MemoryContext;
  readonly #stream: ByteStream;
  readonly #quota: ConnectionQuota;
  /** As much is pending as may be. */
  #isFull = false;
  #inFlightBytes = 0;
  #isPaused = false;
  #resumedMs = -Infinity;
  #isOpen = true;
  #mayEndInOrder = false;

  constructor(
    node: NodeMemory,
    stream: ByteStream,
    quota: ConnectionQuota,
    connection: Pick<RequestOwner, 'isUnauthenticated' | 'onReview' | 'deliver'>,
  ) {
    const owner: RequestOwner = {
      ...connection,
      stream,
      inFlightBytes: () => this.#inFlightBytes,
      updateReading: () => this.#updateReading(),
    };
    this.requests = new IncomingRequests(node, owner);
    this.responses = new UnsentResponses(node, owner);
    this.descriptions = new Descriptions(node);
    this.#node = node;
    this.#context = node.context;
    this.#stream = stream;
    this.#quota = quota;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Whether the client's requests are not read at the moment. */
  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** When they last were not. */
  get pausedMs(): number {
    return this.#isPaused ? this.#context.clock.monotonicMs() : this.#resumedMs;
  }

  get remoteAddress(): string {
    return this.#stream.remoteAddress;
  }

  /** Bytes that are written, but not passed to the operating system yet. */
  get pendingBytes(): number {
    return this.responses.pendingBytes;
  }

  /** The memory of those, and of the request that is arriving. */
  get transitBytes(): number {
    return this.pendingBytes - this.responses.spilledBytes + this.requests.heldBytes;
  }

  /** Whether replies pile up, so that no request with a large reply should be started. */
  get isCongested(): boolean {
    if (this.responses.isBacklogged) return true;
    return this.pendingBytes >= this.#context.limits.maxConnectionInFlightBytes;
  }

  /** Whether large replies have to wait, because the user has got too many bytes. */
  get isThrottled(): boolean {
    return !this.#quota.mayRespond;
  }

  /** The most that one reply should have. */
  get replyBytesMax(): number {
    return this.#quota.responseBytesMax;
  }

  /** @param requestBytes - The size of the session's pending requests. */
  createBudget(pool: BufferPool, requestBytes: () => number): ResponseBudget {
    return new ResponseBudget({
      limitBytes: this.#context.limits.maxConnectionInFlightBytes,
      pool,
      shared: this.responses,
      requestBytes,
      unsentBytes: () => this.pendingBytes,
      isThrottled: () => this.isThrottled || this.responses.isBacklogged,
      wantedBytesMax: () => this.#quota.responseBytesMax,
    });
  }

  /** For Kafka's protocol, which counts only some responses and tells clients how long to wait. */
  get throttle(): Pick<ConnectionQuota, 'waitMs' | 'fetched' | 'defersFetch'> {
    return this.#quota;
  }

  /** As `StreamHandlers.receiveBuffer`. Only now may the decoder replace its buffer. */
  receiveBufferOf(decoder: FrameDecoder): Uint8Array | null {
    if (this.requests.heldBytes > 0) decoder.reserve();
    return decoder.receiveBuffer;
  }

  /** Bytes have come from the client. */
  received(bytes: number): void {
    this.#quota.take('produceBytesPerSecond', bytes);
  }

  /**
   * Requests have come. Every protocol tells, once for all that came together.
   * @param isUrgent - Membership in a group depends on them.
   */
  requested(count: number, isUrgent = false): void {
    this.#quota.take('requestsPerSecond', count, isUrgent);
  }

  /**
   * Writes bytes. They are dropped if the stream is not open.
   * @param onReleased - Called when the operating system has taken the bytes.
   * @param buffers - What they are made of, in case that can be released earlier.
   */
  write(bytes: Uint8Array, onReleased?: () => void, buffers?: Releasable): void {
    if (!this.#isOpen) return;
    this.#quota.take('consumeBytesPerSecond', bytes.length);
    this.writeUncounted(bytes, onReleased, buffers);
  }

  /** As `write`, without counting the bytes against a quota. */
  writeUncounted(bytes: Uint8Array, onReleased?: () => void, buffers?: Releasable): void {
    if (this.#isOpen) this.responses.write(bytes, onReleased, buffers);
  }

  /** As `write`, for replies after which no request is pending. */
  writeLast(bytes: Uint8Array): void {
    if (!this.#isOpen) return;
    this.#quota.take('consumeBytesPerSecond', bytes.length);
    this.responses.writeLast(bytes);
  }

  /**
   * Pauses or resumes reading, depending on how much is pending and how fast the user is.
   * @param isHeld - The session has a reason of its own to pause.
   */
  balance(
    decoder: FrameDecoder,
    inFlightBytes: number,
    inFlightCount: number,
    isHeld = false,
  ): void {
    if (!this.#isOpen) return;
    const { maxConnectionInFlightBytes: max } = this.#context.limits;
    const bytes = inFlightBytes + this.pendingBytes;
    if (bytes >= max || inFlightCount >= IN_FLIGHT_COUNT_MAX) this.#isFull = true;
    else if (bytes <= max / 2 && inFlightCount <= IN_FLIGHT_COUNT_MAX / 2) this.#isFull = false;
    this.#inFlightBytes = inFlightBytes;
    this.responses.update();
    const wantsMore =
      !isHeld && !this.#isFull && this.#quota.mayRead && !this.responses.isBacklogged;
    this.requests.update(decoder, inFlightBytes, wantsMore);
    if (this.#node.hasManyConnections) decoder.trim();
    this.#updateReading();
  }

  #updateReading(): void {
    const isPaused = !this.requests.mayRead;
    if (isPaused === this.#isPaused || !this.#isOpen) return;
    this.#resumedMs = this.pausedMs;
    this.#isPaused = isPaused;
    if (isPaused) this.#stream.pause();
    else this.#stream.resume();
  }

  /**
   * Until this is called, `end` resets the connection. franz-go takes an orderly end before its
   * first ordinary response for a wrong TLS or SASL setting, and fails its records. So call it once
   * the client has such a response, or if a retry would not help it.
   */
  allowOrderlyEnd(): void {
    this.#mayEndInOrder = true;
  }

  /** Sends what is written, then closes; but see `allowOrderlyEnd`. */
  end(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    if (this.#mayEndInOrder) this.responses.end();
    else this.reset();
  }

  /** Closes at once, in a way that clients retry. */
  reset(): void {
    resetStream(this.#stream);
  }

  /** The stream has ended. */
  closed(): void {
    this.#isOpen = false;
    this.#quota.end();
    this.requests.close();
    this.responses.close();
  }
}
