/**
 * Which connections of other nodes move to an I/O thread. A socket can move only before its first
 * read, so a node that connects for bulk data says so by staying silent for a moment. All others
 * speak at once, also those of earlier releases, and Raft's messages stay on the event loop. A
 * connection that is misjudged on a starved node works all the same.
 */
import type net from 'node:net';

/** The rest of the silence is for an event loop that accepts the connection late. */
const MOVED_AFTER_MS = 50;

interface Places {
  readonly move: (socket: net.Socket) => void;
  /** @param first - What has been read from it. */
  readonly keep: (socket: net.Socket, first: Uint8Array | null) => void;
}

/** Decides where an accepted socket goes. It is paused, and is paused again when it goes there. */
export type Place = (socket: net.Socket, places: Places) => void;

export function moveIfSilent(socket: net.Socket, { move, keep }: Places): void {
  let isDecided = false;
  const decide = (then: () => void): void => {
    if (isDecided) return;
    isDecided = true;
    clearTimeout(timer);
    socket.pause().off('data', onData).off('end', onGone).off('error', onGone);
    then();
  };
  const onData = (first: Uint8Array): void => decide(() => keep(socket, first));
  const onGone = (): void => decide(() => socket.destroy());
  // Timers run before sockets are read, so the bytes of a busy turn get their chance first.
  const timer = setTimeout(() => setImmediate(decide, () => move(socket)), MOVED_AFTER_MS);
  socket.on('data', onData).on('end', onGone).on('error', onGone).resume();
}
