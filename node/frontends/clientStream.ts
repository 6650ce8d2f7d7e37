/**
 * What all protocols do with a connection: they stop reading from it while it has too many
 * requests pending or reads its replies too slowly, and end it once everything has been sent.
 */
import type { ByteStream } from '../../base/system/network.ts';
import type { ConnectionQuota } from '../security/quotas/connectionQuota.ts';
import type { FrontendContext } from '../start/serverContext.ts';
import type { FrameDecoder } from '../../protocol/frame.ts';
import type { ConnectionMemory } from './load/connectionMemory.ts';
import { Descriptions } from './load/descriptions.ts';

/** How many requests of one connection may be pending, however small they are. */
export const IN_FLIGHT_COUNT_MAX = 65_536;

export class ClientStream {
  readonly memory: ConnectionMemory;
  readonly descriptions: Descriptions;
  readonly #context: FrontendContext;
  readonly #stream: ByteStream;
  readonly #quota: ConnectionQuota;
  /** As much is pending as may be. */
  #isFull = false;
  /** Nothing but the node's door keeps the connection from being read. */
  #wantsMore = true;
  #isPaused = false;
  #resumedMs = -Infinity;
  #isOpen = true;

  constructor(
    context: FrontendContext,
    stream: ByteStream,
    quota: ConnectionQuota,
    memory: ConnectionMemory,
  ) {
    this.memory = memory;
    this.descriptions = new Descriptions(memory.node);
    this.#context = context;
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
    return this.#stream.pendingBytes;
  }

  /** Whether replies pile up, so that no request with a large reply should be started. */
  get isCongested(): boolean {
    if (this.memory.isBacklogged) return true;
    return this.#stream.pendingBytes >= this.#context.limits.maxConnectionInFlightBytes;
  }

  /** Whether large replies have to wait, because the user has got too many bytes. */
  get isThrottled(): boolean {
    return !this.#quota.mayRespond;
  }

  /** The most that one reply should have. */
  get replyBytesMax(): number {
    return this.#quota.responseBytesMax;
  }

  /** For Kafka's protocol, which counts only some responses and tells clients how long to wait. */
  get throttle(): Pick<ConnectionQuota, 'waitMs' | 'fetched' | 'defersFetch'> {
    return this.#quota;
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
   */
  write(bytes: Uint8Array, onReleased?: () => void): void {
    if (!this.#isOpen) return;
    this.#quota.take('consumeBytesPerSecond', bytes.length);
    this.writeUncounted(bytes, onReleased);
  }

  /** As `write`, without counting the bytes against a quota. */
  writeUncounted(bytes: Uint8Array, onReleased?: () => void): void {
    if (!this.#isOpen) return;
    this.#stream.write(bytes, onReleased);
    this.memory.noteUnsent(this.#stream.pendingBytes);
  }

  /** As `write`, for replies after which no request is pending. */
  writeLast(bytes: Uint8Array): void {
    if (!this.#isOpen) return;
    this.#quota.take('consumeBytesPerSecond', bytes.length);
    if (this.#stream.writeLast === undefined) this.#stream.write(bytes);
    else this.#stream.writeLast(bytes);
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
    const { pendingBytes } = this.#stream;
    const bytes = inFlightBytes + pendingBytes;
    if (bytes >= max || inFlightCount >= IN_FLIGHT_COUNT_MAX) this.#isFull = true;
    else if (bytes <= max / 2 && inFlightCount <= IN_FLIGHT_COUNT_MAX / 2) this.#isFull = false;
    this.memory.noteUnsent(pendingBytes);
    this.#wantsMore = !isHeld && !this.#isFull && this.#quota.mayRead && !this.memory.isBacklogged;
    this.memory.noteRequests(decoder, inFlightBytes, this.#wantsMore);
    if (this.memory.node.isCrowded) decoder.trim();
    this.updateReading();
  }

  /** Applies the last `balance`, and what the node's door has decided since. */
  updateReading(): void {
    const isPaused = this.memory.isWaiting || !(this.#wantsMore || this.memory.isAwaited);
    if (isPaused === this.#isPaused || !this.#isOpen) return;
    this.#resumedMs = this.pausedMs;
    this.#isPaused = isPaused;
    if (isPaused) this.#stream.pause();
    else this.#stream.resume();
  }

  /** Sends what is written, then closes. */
  end(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#stream.end();
  }

  /** The stream has ended. */
  closed(): void {
    this.#isOpen = false;
    this.#quota.end();
    this.memory.close();
  }
}
