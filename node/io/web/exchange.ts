/** Adapts express's request and response to the HTTP front end. */
import type { Request, Response } from 'express';
import { WalrusError } from '../../../base/errors.ts';
import { KIB } from '../../../base/units.ts';
import type { Exchange } from '../../frontends/http/exchange.ts';
import { sendProgressOf } from '../net/sendProgress.ts';
import type { Sender } from './proxies.ts';

/** A path on the same host, so a client that sends one misleads only itself. */
const PREFIX = /^((?:\/[\w~-][\w.~-]*)+)\/?$/;

/** Where the request's router is for the client, with the prefix that a proxy has stripped. */
export function basePathOf(request: Request): string {
  return (PREFIX.exec(request.get('x-forwarded-prefix') ?? '')?.[1] ?? '') + request.baseUrl;
}

const TLS_RECORD_BYTES = 16 * KIB;

/** @param request - Of a router that is mounted at the API's path. */
export function exchangeOf(request: Request, response: Response, sender: Sender): Exchange {
  const { socket } = request;
  return {
    method: request.method,
    url: request.url,
    basePath: basePathOf(request),
    ...sender,
    sendProgress: () => sendProgressOf(socket),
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
    write: (bytes, onSent) => {
      // Node.js also calls back for a write that has failed. 'close' follows then.
      const onWritten = (): void => {
        if (!socket.destroyed && socket.errored === null) onSent();
      };
      if ('encrypted' in socket) writeInRecords(response, bytes, onWritten);
      else response.write(bytes, onWritten);
    },
    end() {
      request.resume(); // discards the rest, for as long as the server's request timeout allows
      response.end();
    },
    abort: () => void socket.destroy(),
    onClosed: (listener) => void response.once('close', listener),
  };
}

/** A TLS socket keeps a buffer of the size of its largest write, also while it is idle. */
export function writeInRecords(response: Response, bytes: Uint8Array, onSent: () => void): void {
  response.write(bytes.subarray(0, TLS_RECORD_BYTES), (error) => {
    if (error || bytes.length <= TLS_RECORD_BYTES) onSent();
    else writeInRecords(response, bytes.subarray(TLS_RECORD_BYTES), onSent);
  });
}
