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
  readonly _handle?: {
    readonly fd?: unknown;
    readonly useUserBuffer?: (buffer: Uint8Array) => void;
  } | null;
}

/** Where a socket puts what it reads, and whom it tells. */
export interface Reader {
  readonly buffer: Uint8Array;
  readonly callback: (length: number, buffer: Uint8Array) => boolean;
}

/**
 * Makes an accepted socket read into a given buffer, as the option `onread` does for those that
 * connect. Without it, each read takes new memory: with TLS, every 16 KiB.
 * @returns false, with `socket` unchanged, if that is not possible.
 */
export function readInto(socket: net.Socket, { buffer, callback }: Reader): boolean {
  const inside = socket as unknown as SocketInside;
  const fields = Object.getOwnPropertySymbols(socket);
  const bufferField = fields.find(({ description }) => description === 'kBuffer');
  const callbackField = fields.find(({ description }) => description === 'kBufferCb');
  const handle = inside._handle;
  if (bufferField === undefined || callbackField === undefined) return false;
  if (handle?.useUserBuffer === undefined || socket.readableLength > 0) return false;
  inside[bufferField] = buffer;
  inside[callbackField] = callback;
  handle.useUserBuffer(buffer);
  return true;
}

/**
 * Gives the first `length` bytes to the operating system, which never waits for a socket.
 * @returns how many it took. 0 if the socket has TLS, or older bytes to send, or no room.
 */
export function writeAtOnce(socket: net.Socket, bytes: Uint8Array, length: number): number {
  if ('encrypted' in socket || socket.readyState !== 'open' || socket.writableLength > 0) return 0;
  const fd = (socket as unknown as SocketInside)._handle?.fd;
  if (typeof fd !== 'number' || fd < 0) return 0; // Windows has none
  try {
    return fs.writeSync(fd, bytes, 0, length);
  } catch {
    return 0; // the stream waits for room, or reports that the connection is broken
  }
}
