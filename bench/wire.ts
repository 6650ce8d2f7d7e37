/** The connections of a load. */
import { once } from 'node:events';
import net from 'node:net';

/** A connection that is ready for requests. Its replies come in the order of the requests. */
export interface Wire {
  readonly socket: net.Socket;
  readonly request: Uint8Array;
  /**
   * Takes the first `length` bytes of `input`, which are valid during the call only.
   * @returns how many replies they complete. @throws {Error} when one is wrong.
   */
  readonly countReplies: (input: Buffer, length: number) => number;
}

/** Connects to `host:port`, without Nagle's delay. */
export async function openSocket(address: string): Promise<net.Socket> {
  const at = address.lastIndexOf(':');
  const socket = net.connect({ host: address.slice(0, at), port: Number(address.slice(at + 1)) });
  socket.setNoDelay(true);
  await once(socket, 'connect');
  return socket;
}
