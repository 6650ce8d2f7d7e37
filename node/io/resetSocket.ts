/** Closes connections in a way that all clients retry. */
import type net from 'node:net';

/**
 * Closes with a TCP reset. franz-go takes an orderly close before its first response for a wrong
 * TLS or SASL setting, and fails its records.
 */
export function resetSocket(socket: net.Socket): void {
  // Node.js resets only TCP sockets, and has no public way to the one below a TLS socket.
  const tcp = 'encrypted' in socket ? (socket as { _parent?: net.Socket })._parent : socket;
  if (tcp?.destroyed === false && !socket.destroyed && !socket.writableEnded)
    tcp.on('error', () => undefined).resetAndDestroy();
  socket.destroy();
}
