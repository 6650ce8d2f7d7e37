/**
 * Cuts a byte stream into length-prefixed frames: the outer layer of all protocols.
 *
 * | at | size | field   | notes                                                  |
 * |----|------|---------|--------------------------------------------------------|
 * | 0  | 4    | length  | u32: bytes that follow; little-endian, Kafka's is not  |
 * | 4  |      | content |                                                        |
 *
 * Memory: a frame that arrives whole is a view of the chunk. One that is cut is collected in a
 * buffer that grows with what has arrived (up to eight times that, and to what is announced
 * alone only for a trusted sender), up to the limit for frames. With a pool, large ones are
 * collected in its buffers, which go back when the frame has been handled.
 */
import { copyBytes } from '../base/binary/copy.ts';
import { assert } from '../base/assert.ts';
import type { BufferPool } from '../base/binary/bufferPool.ts';
import { WalrusError } from '../base/errors.ts';

/** The size of the length field. */
export const FRAME_HEADER_BYTES = 4;

/**
 * The size of the buffer that is kept between frames. Larger ones are passed on with their frame.
 */
const KEPT_BUFFER_BYTES = 64 * 1024;
/** How many times larger than the received part the buffer may be. */
const GROWTH_FACTOR = 8;
const RESERVED_BYTES_MAX = 2 * 1024 * 1024;

export interface FrameDecoderOptions {
  /** The largest content of a frame, in bytes. */
  readonly maxFrameBytes: number;
  /** Called for a larger frame. Returns the limit that applies to it now, which may be higher. */
  readonly raisedLimit?: () => number;
  /** The name of the frames in messages: "command". */
  readonly what: string;
  /** The length is big-endian. */
  readonly isBigEndian?: boolean;
  /**
   * What to do about a frame that is too large, for the error message: "raise --max-frame-bytes".
   */
  readonly remedy?: (sizeBytes: number) => string;
  /** A frame of up to this size gets all its memory at once, because its sender is trusted. */
  readonly trustedBytes?: number;
  /** While true, a buffer is at most twice what has arrived. */
  readonly isMemoryScarce?: () => boolean;
  /** Provides the buffers for large frames, so that no frame is ever `isOwned`. */
  readonly pool?: BufferPool;
  /**
   * Without a pool, makes the buffers for large frames. They need not be cleared: a frame fills all
   * of its buffer before it is passed on.
   */
  readonly allocate?: ((sizeBytes: number) => Uint8Array) | undefined;
  /**
   * Called with the content of a frame. The view is only valid during the call, unless `isOwned` is
   * set: then the buffer belongs to the receiver.
   */
  readonly onFrame: (frame: Uint8Array, isOwned: boolean) => void;
}

/** Turns chunks into frames. One for each connection and direction. */
export class FrameDecoder {
  readonly #options: FrameDecoderOptions;
  readonly #isBigEndian: boolean;
  readonly #onFrame: FrameDecoderOptions['onFrame'];
  #maxFrameBytes: number;
  /** The length field that is being read: its bytes so far and their count. */
  #header = 0;
  #headerLength = 0;
  /** Content of the frame that is being collected. Empty buffer: none yet. */
  #kept: Uint8Array = new Uint8Array(0);
  #buffer: Uint8Array = this.#kept;
  #collected = 0;
  #frameCount = 0;
  #error: WalrusError | null = null;
  #isStopped = false;

  constructor(options: FrameDecoderOptions) {
    this.#options = options;
    this.#isBigEndian = options.isBigEndian === true;
    this.#onFrame = options.onFrame;
    this.#maxFrameBytes = options.maxFrameBytes;
  }

  /** Bytes of an incomplete frame, with its length field. */
  get pendingBytes(): number {
    return this.#headerLength + this.#collected;
  }

  /** The size of the incomplete frame's content; 0 until that is known. */
  get announcedBytes(): number {
    return this.#headerLength < FRAME_HEADER_BYTES ? 0 : this.#header >>> 0;
  }

  /** How many frames have been passed on. */
  get frameCount(): number {
    return this.#frameCount;
  }

  /** Frees the buffer that is kept between frames, unless it is in use. */
  trim(): void {
    if (this.#kept.length > 0 && this.#collected === 0)
      this.#buffer = this.#kept = new Uint8Array(0);
  }

  /**
   * The incomplete frame has been granted its memory. Unless it is very large, it gets all of that
   * now, so that its buffer is not copied as it grows.
   */
  reserve(): void {
    const length = this.announcedBytes;
    const isWanted = this.#collected > 0 && length > KEPT_BUFFER_BYTES;
    if (isWanted && this.#buffer.length < length && length <= RESERVED_BYTES_MAX)
      this.#grow(length);
  }

  /** What has arrived of an incomplete frame's content. Valid until the next chunk. */
  get begun(): Uint8Array {
    return this.#buffer.subarray(0, this.#collected);
  }

  /** Where the rest of a large frame goes. A chunk that is read into it is not copied. */
  get receiveBuffer(): Uint8Array | null {
    const end = Math.min(this.#buffer.length, this.#header >>> 0);
    if (this.#collected === 0 || end - this.#collected < KEPT_BUFFER_BYTES) return null;
    return this.#buffer.subarray(this.#collected, end);
  }

  /** Changes the limit for the next frames, after a handshake. */
  setMaxFrameBytes(maxFrameBytes: number): void {
    assert(maxFrameBytes > 0, 'A frame must be allowed to have content');
    this.#maxFrameBytes = maxFrameBytes;
  }

  /**
   * Drops the rest of the present chunk and everything that follows, because the connection is
   * being closed.
   */
  stop(): void {
    this.#isStopped = true;
    this.#buffer = this.#kept = new Uint8Array(0);
    this.#collected = 0;
    this.#headerLength = 0;
  }

  /**
   * Takes the next chunk and calls `onFrame` for every frame that is now complete.
   * @returns an error (TOO_LARGE) if a frame announces more than the limit, after which the stream
   *   cannot be read any further; else null.
   */
  push(chunk: Uint8Array): WalrusError | null {
    let at = 0;
    while (at < chunk.length && this.#error === null && !this.#isStopped) {
      at =
        this.#headerLength < FRAME_HEADER_BYTES
          ? this.#readHeader(chunk, at)
          : this.#readContent(chunk, at);
    }
    return this.#error;
  }

  #readHeader(chunk: Uint8Array, from: number): number {
    let at = from;
    while (this.#headerLength < FRAME_HEADER_BYTES && at < chunk.length) {
      const place = this.#isBigEndian ? 3 - this.#headerLength : this.#headerLength;
      this.#header |= (chunk[at] as number) << (8 * place);
      this.#headerLength += 1;
      at += 1;
    }
    if (this.#headerLength < FRAME_HEADER_BYTES) return at;
    const length = this.#header >>> 0;
    if (length > this.#maxFrameBytes) {
      const max = this.#options.raisedLimit?.() ?? this.#maxFrameBytes;
      if (length > max) this.#error = this.#tooLarge(length, max);
    } else if (length === 0) {
      this.#deliver(new Uint8Array(0), false);
    }
    return at;
  }

  #readContent(chunk: Uint8Array, at: number): number {
    const length = this.#header >>> 0;
    const missing = length - this.#collected;
    const available = chunk.length - at;
    if (this.#collected === 0 && available >= missing) {
      this.#deliver(chunk.subarray(at, at + length), false);
      return at + length;
    }
    const taken = Math.min(missing, available);
    this.#collect(chunk.subarray(at, at + taken), length);
    if (this.#collected === length) this.#deliverCollected(length);
    return at + taken;
  }

  #collect(part: Uint8Array, length: number): void {
    const needed = this.#collected + part.length;
    if (this.#buffer.length < needed) {
      const isTrusted = length <= (this.#options.trustedBytes ?? 0);
      if (this.#options.isMemoryScarce?.() === true)
        this.#grow(Math.min(length, Math.max(needed, 2 * this.#collected)));
      else this.#grow(capacityFor(length, isTrusted ? length : needed));
    }
    const buffer = this.#buffer;
    const isInPlace =
      part.byteOffset === buffer.byteOffset + this.#collected && part.buffer === buffer.buffer;
    if (!isInPlace) copyBytes(buffer, part, this.#collected);
    this.#collected = needed;
  }

  #grow(capacity: number): void {
    const { pool, allocate } = this.#options;
    const old = this.#buffer;
    const isLarge = capacity > KEPT_BUFFER_BYTES;
    const large = isLarge ? (pool?.take(capacity) ?? allocate?.(capacity)) : undefined;
    this.#buffer = large ?? new Uint8Array(capacity);
    copyBytes(this.#buffer, old.subarray(0, this.#collected));
    if (old !== this.#kept) pool?.give(old);
  }

  #deliverCollected(length: number): void {
    const { pool } = this.#options;
    const buffer = this.#buffer;
    const frame = buffer.subarray(0, length);
    if (length <= KEPT_BUFFER_BYTES) {
      this.#kept = buffer;
      this.#deliver(frame, false);
    } else {
      this.#deliver(frame, pool === undefined);
      pool?.give(buffer);
    }
  }

  /**
   * Prepares for the next frame before it passes this one on, because the receiver may call `stop`
   * or `push`.
   */
  #deliver(frame: Uint8Array, isOwned: boolean): void {
    this.#header = 0;
    this.#headerLength = 0;
    this.#collected = 0;
    this.#buffer = this.#kept;
    this.#frameCount += 1;
    this.#onFrame(frame, isOwned);
  }

  #tooLarge(length: number, max: number): WalrusError {
    const { what, remedy } = this.#options;
    const advice = remedy === undefined ? '' : `; ${remedy(length)}`;
    const message = `Cannot read a ${what} of ${length} bytes: the limit is ${max}${advice}`;
    return new WalrusError('TOO_LARGE', message, {
      details: { sizeBytes: length, limitBytes: max },
    });
  }
}

/**
 * The buffer of a small frame is reused for later frames. That of a large one is never larger than
 * the frame.
 */
function capacityFor(length: number, needed: number): number {
  const roomy = Math.max(GROWTH_FACTOR * needed, 256);
  return Math.min(roomy, Math.max(length, KEPT_BUFFER_BYTES));
}
