/** Closes connections in a way that all clients retry. */
import type net from 'node:net';

/**
 * Closes with a TCP reset. franz-go takes an orderly close before its first response for a wrong
 * TLS or SASL setting, and fails its records.
 */
export function resetSocket(socket: net.Socket): void {
  // Node.js resets only TCP sockets, and has no public way to the one below a TLS socket.
  const tcp = 'encrypted' in socket ? (socket as { _parent?: net.Socket })._parent : socket;
  // An orderly end that has begun stays one. It begins once the system has taken all bytes.
  const hasEnded = socket.writableEnded && socket.writableLength === 0;
  if (tcp?.destroyed === false && !socket.destroyed && !hasEnded)
    tcp.on('error', () => undefined).resetAndDestroy();
  socket.destroy();
}
