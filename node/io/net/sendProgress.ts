/**
 * Tells whether the other end of a socket is taking bytes. A write's callback comes only after its
 * last byte. Linux also asks for more only once a third of the socket's buffer is free, which can
 * take a slow reader minutes. So the bytes in the kernel's own queue do not count.
 */
import type net from 'node:net';
import { sendQueueBytes } from '../process/linuxCalls.ts';
import { transportCounters } from './socketShortcuts.ts';

/** Returns a count that changes when bytes move. Poll it. */
export function sendProgressOf(socket: net.Socket): number {
  const { writtenBytes, fd } = transportCounters(socket);
  return fd < 0 ? writtenBytes : writtenBytes - sendQueueBytes(fd);
}
