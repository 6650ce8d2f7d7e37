/** Adapts express's request and response to the HTTP front end. */
import type { Request, Response } from 'express';
import { WalrusError } from '../../../base/errors.ts';
import type { Exchange } from '../../frontends/http/exchange.ts';

const LOOPBACK = /^(::1$|(::ffff:)?127\.)/;

/** @param request - Of a router that is mounted at the API's path. */
export function exchangeOf(request: Request, response: Response): Exchange {
  const { socket } = request;
  const { remoteAddress = '', remotePort = 0 } = socket;
  return {
    method: request.method,
    url: request.url,
    remoteAddress: `${remoteAddress}:${remotePort}`,
    isPrivate: 'encrypted' in socket || LOOPBACK.test(remoteAddress),
    header: (name) => request.get(name),
    async *body() {
      try {
        // The connection must outlive a body that is rejected, to carry the reason.
        yield* request.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
      } catch (cause) {
        throw new WalrusError('CONNECTION_FAILED', 'The body is incomplete', { cause });
      }
    },
    begin: (status, headers) => void response.writeHead(status, headers),
    write: (bytes, onSent) => void response.write(bytes, onSent),
    end() {
      request.resume(); // discards the rest, for as long as the server's request timeout allows
      response.end();
    },
    abort: () => void socket.destroy(),
    onClosed: (listener) => void response.once('close', listener),
  };
}
