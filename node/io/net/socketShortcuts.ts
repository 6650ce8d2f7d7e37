/**
 * Ways past the streams of Node.js, which cost as much as the system call for a small message.
 *
 * They use parts of a socket that are not public. So each one checks that these parts are there,
 * and its caller falls back on the stream if they are not.
 */
import fs from 'node:fs';
import type net from 'node:net';

/** The parts of a socket that are not in its type. */
interface SocketInside {
  [field: symbol]: unknown;
  readonly _handle?: Handle | null;
}

interface Handle {
  readonly fd?: unknown;
  readonly close?: () => void;
  readonly useUserBuffer?: (buffer: Uint8Array) => void;
  /** With TLS, the handle of the TCP connection. */
  readonly _parent?: Handle | null;
  readonly bytesRead?: number;
  readonly bytesWritten?: number;
  readonly writeQueueSize?: number;
}

/** What has passed to and from the operating system, below TLS and within a write. */
export function transportCounters(socket: net.Socket): {
  readBytes: number;
  writtenBytes: number;
  /** -1 if there is none. */
  fd: number;
} {
  const outer = (socket as unknown as SocketInside)._handle;
  const {
    bytesRead = socket.bytesRead,
    bytesWritten = socket.bytesWritten,
    writeQueueSize = socket.writableLength,
    fd,
  } = outer?._parent ?? outer ?? {};
  return {
    readBytes: bytesRead,
    writtenBytes: bytesWritten - writeQueueSize,
    fd: typeof fd === 'number' ? fd : -1,
  };
}

/**
 * Moves a socket to another thread, or closes it. A move takes a file descriptor, and without a
 * free one, Node.js drops the message silently and keeps the connection open for ever.
 */
export function moveOrClose(socket: net.Socket, post: () => void): void {
  const handle = (socket as unknown as SocketInside)._handle;
  post();
  if (typeof handle?.fd === 'number' && handle.fd >= 0) handle.close?.();
}

/** Where a socket puts what it reads, and whom it tells. */
export interface Reader {
  readonly buffer: Uint8Array;
  readonly callback: (length: number, buffer: Uint8Array) => boolean;
}

/**
 * Makes an accepted socket read into a given buffer, as the option `onread` does for those that
 * connect. Without it, each read takes new memory: with TLS, every 16 KiB.
 * @param next - Asked now and after each read, for the buffer of the next one.
 * @returns false, with `socket` unchanged, if that is not possible.
 */
export function readInto(
  socket: net.Socket,
  { buffer, callback }: Reader,
  next = (): Uint8Array => buffer,
): boolean {
  const inside = socket as unknown as SocketInside;
  const fields = Object.getOwnPropertySymbols(socket);
  const bufferField = fields.find(({ description }) => description === 'kBuffer');
  const callbackField = fields.find(({ description }) => description === 'kBufferCb');
  const handle = inside._handle;
  if (bufferField === undefined || callbackField === undefined) return false;
  if (handle?.useUserBuffer === undefined || socket.readableLength > 0) return false;
  const nextField = fields.find(({ description }) => description === 'kBufferGen');
  const first = nextField === undefined ? buffer : next();
  if (nextField !== undefined) inside[nextField] = next;
  inside[bufferField] = first;
  inside[callbackField] = callback;
  handle.useUserBuffer(first);
  return true;
}

/** Writes to a socket with one system call. The operating system never waits for a socket. */
export class DirectWriter {
  readonly #socket: net.Socket & SocketInside;
  readonly #isEncrypted: boolean;
  /** A descriptor is valid while the socket has its handle. Asking for it is a call into C++. */
  #handle: SocketInside['_handle'] = null;
  #fd = -1;

  constructor(socket: net.Socket) {
    this.#socket = socket as net.Socket & SocketInside;
    this.#isEncrypted = 'encrypted' in socket;
  }

  /**
   * Writes the first `length` bytes. The caller has not ended the socket, and has no older bytes
   * waiting in it.
   * @returns how many the system took. 0 if the socket has TLS, is not connected, or has no room.
   */
  write(bytes: Uint8Array, length: number): number {
    if (this.#isEncrypted) return 0;
    const handle = this.#socket._handle;
    if (handle !== this.#handle) {
      if (this.#socket.readyState !== 'open') return 0;
      this.#handle = handle;
      this.#fd = typeof handle?.fd === 'number' ? handle.fd : -1; // Windows has none
    }
    if (this.#fd < 0) return 0;
    try {
      return fs.writeSync(this.#fd, bytes, 0, length);
    } catch {
      return 0; // the stream waits for room, or reports that the connection is broken
    }
  }
}
