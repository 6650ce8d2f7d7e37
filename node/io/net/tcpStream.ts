/**
 * One TCP connection as a `ByteStream`.
 *
 * - Writes are gathered until the present callback and its promises are through, then leave in one
 *   system call: small ones copied together, large ones as they are.
 * - `end` lingers: what still arrives is read until the other side closes, too, and dropped
 *   unless the owner wants it. To close with unread bytes would send a reset, which may overtake
 *   the last reply (the `ERR` that says why).
 */
import type net from 'node:net';
import { isSharedArrayBuffer } from 'node:util/types';
import { assertDefined } from '../../../base/assert.ts';
import { copyBytes } from '../../../base/binary/copy.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { ByteStream, StreamHandlers, StreamSecurity } from '../../../base/system/network.ts';
import { tlsProblem } from '../../../base/certificates/tlsProblem.ts';
import type { TlsError } from '../../../base/certificates/tlsProblem.ts';
import { KIB } from '../../../base/units.ts';
import { errnoOf } from '../process/errno.ts';
import { afterCallback } from '../process/realClock.ts';
import type { ReadTurns } from './readTurns.ts';
import { resetSocket } from './resetSocket.ts';
import { sendProgressOf } from './sendProgress.ts';
import { DirectWriter, transportCounters } from './socketShortcuts.ts';

/** Smaller parts are copied together. */
const SMALL_PART_BYTES = 4 * KIB;
/** The largest part that is made by copying. */
const GATHER_BYTES = 64 * KIB;
/** The size of an accepted connection's first read, which is set before it has an owner. */
const FIRST_READ_BYTES = 16 * KIB;
/** How long `end` waits for another side that takes no bytes, before it closes permanently. */
const LINGER_MS = 5_000;

/** What TLS has decided before the stream begins. */
export interface StreamStart {
  readonly security: StreamSecurity | null;
  readonly refusal: WalrusError | null;
}

/** The same for an accepted socket. */
export interface Arrival extends StreamStart {
  /** What has been read from a plain connection. */
  readonly first: Uint8Array | null;
}

export const PLAIN: StreamStart = { security: null, refusal: null };

/** What a network needs of its streams, in whichever thread their sockets are. */
export interface ManagedStream extends ByteStream {
  /** Sets the owner, before the first event. */
  own(handlers: StreamHandlers): void;
  /** Registers what the network does when the stream has ended. */
  onceClosed(callback: () => void): void;
  reset(): void;
}

/** Where the parts of a small write are joined. The system has copied them when it returns. */
const JOINED = new Uint8Array(GATHER_BYTES);

export class TcpStream implements ManagedStream {
  /** The streams with bytes that leave at the end of the present callback. */
  static #planned: TcpStream[] = [];

  readonly remoteAddress: string;
  readonly security: StreamSecurity | null;
  readonly refusal: WalrusError | null;
  #socket: net.Socket | undefined;
  #direct: DirectWriter | undefined;
  #handlers: StreamHandlers | undefined;
  #parts: Uint8Array[] = [];
  #partBytes = 0;
  /** Called when the parts are sent. */
  #onReleased: (() => void)[] | null = null;
  /** Writes that were given to the socket and are not complete. */
  #queuedCount = 0;
  #isFlushPlanned = false;
  #state: 'open' | 'ending' | 'closed' = 'open';
  #isPaused = false;
  #isYielding = false;
  readonly #turns: ReadTurns;
  #readsByEvents = false;
  #error: Error | null = null;
  #timer: NodeJS.Timeout | undefined;
  readonly #closedCallbacks: (() => void)[] = [];

  constructor(remoteAddress: string, turns: ReadTurns, { security, refusal } = PLAIN) {
    this.remoteAddress = remoteAddress;
    this.#turns = turns;
    this.security = security;
    this.refusal = refusal;
  }

  /**
   * Connects the stream to its socket, before the owner may use it. `readsByEvents`: with 'data'
   * events. A second call replaces the socket with the TLS socket around it.
   */
  attach(socket: net.Socket, options: { readsByEvents?: boolean } = {}): void {
    this.#socket = socket;
    this.#direct = new DirectWriter(socket);
    this.#readsByEvents = options.readsByEvents ?? false;
    socket.on('error', (error) => {
      this.#error ??= connectionError(this.remoteAddress, error.message, error);
    });
    socket.on('end', () => {
      this.#onRemoteEnd();
    });
    socket.on('close', () => {
      if (socket === this.#socket) this.#onClosed();
    });
  }

  own(handlers: StreamHandlers): void {
    this.#handlers = handlers;
  }

  /**
   * Calls back once the connection is established: at `event` of the socket. Fails it if that takes
   * too long.
   */
  openWithin(timeoutMs: number, event: 'connect' | 'secureConnect', onOpen: () => void): void {
    this.#timer = setTimeout(() => {
      this.#fail(connectionError(this.remoteAddress, `no response within ${timeoutMs} ms`));
    }, timeoutMs);
    this.#open().once(event, () => {
      clearTimeout(this.#timer);
      if (this.#state === 'open') onOpen();
    });
  }

  /** Calls back after a while, unless the stream is closed or ended before. */
  wait(delayMs: number, callback: () => void): void {
    this.#timer = setTimeout(() => {
      if (this.#state === 'open') callback();
    }, delayMs);
  }

  /**
   * Starts to read from an accepted connection, unless the owner has already paused or closed it.
   */
  startReading(): void {
    if (this.#readsByEvents) {
      this.#open().on('data', (chunk: Uint8Array) => {
        this.receive(chunk);
      });
    }
    if (this.#state === 'open' && this.#isPaused) this.#open().pause();
    else this.#open().resume();
  }

  onceClosed(callback: () => void): void {
    this.#closedCallbacks.push(callback);
  }

  /** Where the next read goes: the owner's room, which saves a copy, or else the shared buffer. */
  nextBuffer(shared: Uint8Array): Uint8Array {
    if (this.#handlers === undefined) return shared.subarray(0, FIRST_READ_BYTES);
    const own = this.#handlers.receiveBuffer?.() ?? shared;
    // Node.js throws after a read if the next one is to go into memory that threads share.
    const buffer = own !== shared && isSharedArrayBuffer(own.buffer) ? shared : own;
    const sizeBytes = Math.min(shared.length, this.#handlers.readBytesMax?.() ?? Infinity);
    return sizeBytes < buffer.length ? buffer.subarray(0, sizeBytes) : buffer;
  }

  /** Takes bytes from the socket. */
  receive(chunk: Uint8Array): void {
    if (this.#state === 'closed') return;
    if (this.#state === 'ending' && this.#owner().readsAfterEnd?.() !== true) return;
    this.#turns.read(this, chunk.length);
    this.#owner().onData(chunk);
  }

  /** As `Yielding`. */
  setYielding(isYielding: boolean): void {
    this.#isYielding = isYielding;
    this.#updateReading();
  }

  #updateReading(): void {
    if (this.#state === 'closed') return;
    if (this.#isPaused || this.#isYielding) this.#socket?.pause();
    else this.#socket?.resume();
  }

  get pendingBytes(): number {
    return this.#partBytes + (this.#queuedCount === 0 ? 0 : this.#open().writableLength);
  }

  sendProgress(): number {
    return sendProgressOf(this.#open());
  }

  receiveProgress(): number {
    return transportCounters(this.#open()).readBytes;
  }

  write(bytes: Uint8Array, onReleased?: () => void): void {
    if (this.#state !== 'open' || bytes.length === 0) return;
    if (this.#partBytes === 0) this.#parts = [bytes]; // a push would reserve room for many
    else this.#parts.push(bytes);
    this.#partBytes += bytes.length;
    if (onReleased !== undefined) (this.#onReleased ??= []).push(onReleased);
    if (this.#isFlushPlanned) return;
    this.#isFlushPlanned = true;
    if (TcpStream.#planned.push(this) === 1) afterCallback(() => TcpStream.#flushPlanned());
  }

  writeLast(bytes: Uint8Array): void {
    const isIdle = this.#state === 'open' && this.#partBytes === 0 && this.#queuedCount === 0;
    const count = isIdle ? (this.#direct?.write(bytes, bytes.length) ?? 0) : 0;
    if (count < bytes.length) this.write(count === 0 ? bytes : bytes.subarray(count));
  }

  static #flushPlanned(): void {
    const streams = TcpStream.#planned;
    TcpStream.#planned = [];
    for (const stream of streams) {
      stream.#isFlushPlanned = false;
      if (!stream.#flushSmall()) stream.#flush();
    }
  }

  /** @returns whether the system has taken all parts. The rest stays queued. */
  #flushSmall(): boolean {
    const length = this.#partBytes;
    if (length === 0 || length > JOINED.length || this.#queuedCount > 0) return false;
    let at = 0;
    for (const part of this.#parts) {
      copyBytes(JOINED, part, at);
      at += part.length;
    }
    const count = this.#direct?.write(JOINED, length) ?? 0;
    if (count < length) {
      if (count > 0) this.#parts = [JOINED.slice(count, length)];
      return false;
    }
    const released = this.#onReleased;
    this.#parts = [];
    this.#partBytes = 0;
    this.#onReleased = null;
    this.#sent(released);
    return true;
  }

  #sent(released: readonly (() => void)[] | null): void {
    if (released !== null) for (const release of released) release();
    if (this.#state === 'open' && this.pendingBytes === 0) this.#owner().onDrain();
  }

  #flush(): void {
    const socket = this.#open();
    const parts = this.#parts;
    if (parts.length === 0 || this.#state === 'closed') return;
    const released = this.#onReleased;
    this.#parts = [];
    this.#partBytes = 0;
    this.#onReleased = null;
    const gathered = gather(parts);
    const last = gathered.length - 1;
    this.#queuedCount += 1;
    socket.cork();
    for (let i = 0; i < last; i += 1) socket.write(gathered[i] as Uint8Array);
    socket.write(gathered[last] as Uint8Array, (error) => {
      this.#queuedCount -= 1;
      // After a failure, the system may still be using them.
      if (!error) this.#sent(released);
    });
    socket.uncork();
  }

  pause(): void {
    this.#isPaused = true;
    this.#updateReading();
  }

  resume(): void {
    this.#isPaused = false;
    this.#updateReading();
  }

  end(): void {
    if (this.#state !== 'open') return;
    this.#flush();
    this.#state = 'ending';
    const socket = this.#open();
    socket.end();
    this.#isPaused = false;
    socket.resume(); // reads to the end, see above
    clearTimeout(this.#timer);
    this.#linger();
  }

  #linger(): void {
    const before = this.pendingBytes > 0 ? this.sendProgress() : null;
    this.#timer = setTimeout(() => {
      if (before === null || before === this.sendProgress()) this.reset();
      else this.#linger();
    }, LINGER_MS);
  }

  destroy(): void {
    if (this.#state === 'closed') return;
    this.#state = 'ending';
    this.#parts = [];
    this.#partBytes = 0;
    this.#socket?.destroy();
  }

  reset(): void {
    resetSocket(this.#open());
    this.destroy();
  }

  #fail(error: Error): void {
    this.#error ??= error;
    this.destroy();
  }

  #onRemoteEnd(): void {
    if (this.#state !== 'open') return;
    const owner = this.#owner();
    if (owner.onEnd === undefined) this.end();
    else owner.onEnd();
  }

  #onClosed(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    clearTimeout(this.#timer);
    this.#parts = [];
    this.#partBytes = 0;
    for (const callback of this.#closedCallbacks) callback();
    this.#owner().onClose(this.#error);
  }

  #open(): net.Socket {
    return assertDefined(this.#socket, 'A stream is attached before it is used');
  }

  #owner(): StreamHandlers {
    return assertDefined(this.#handlers, 'A stream is attached before it is used');
  }
}

/** Copies small neighbouring parts together. Large ones stay as they are. */
function gather(parts: readonly Uint8Array[]): Uint8Array[] {
  if (parts.length === 1) return [parts[0] as Uint8Array];
  const gathered: Uint8Array[] = [];
  let run: Uint8Array[] = [];
  let runBytes = 0;
  const closeRun = (): void => {
    if (run.length > 0)
      gathered.push(run.length === 1 ? (run[0] as Uint8Array) : Buffer.concat(run));
    run = [];
    runBytes = 0;
  };
  for (const part of parts) {
    if (part.length >= SMALL_PART_BYTES || runBytes + part.length > GATHER_BYTES) closeRun();
    if (part.length >= SMALL_PART_BYTES) {
      gathered.push(part);
      continue;
    }
    run.push(part);
    runBytes += part.length;
  }
  closeRun();
  return gathered;
}

/** The error of a connection, for the owner. */
export function connectionError(address: string, reason: string, cause?: unknown): WalrusError {
  const errno = errnoOf(cause);
  const problem = cause === undefined ? null : tlsProblem(cause as TlsError);
  if (problem !== null) {
    const message = `No secure connection with ${address}: ${problem}`;
    return new WalrusError('TLS_FAILED', message, { details: { address }, cause });
  }
  return new WalrusError('CONNECTION_FAILED', `The connection with ${address} failed: ${reason}`, {
    details: errno === undefined ? { address } : { address, errno },
    cause,
  });
}
