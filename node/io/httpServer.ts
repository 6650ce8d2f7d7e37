/**
 * The HTTP port: `/livez`, `/readyz` and `/metrics`. Other routes, such as the admin API, are
 * passed in as a router. Bodies are JSON, also for errors: `{"status":"ok"|"failed"|"error", ...}`.
 */
import express from 'express';
import type { NextFunction, Request, Response, Router } from 'express';
import http from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Registry } from 'prom-client';
import { messageOf } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { errnoOf } from './errno.ts';
import { HttpAdmission } from './httpAdmission.ts';
import { HEADER_BYTES_MAX, HttpConnections } from './httpConnections.ts';
import { listen } from './listen.ts';
import { transportCounters } from './socketShortcuts.ts';
import type { TlsGate } from './tls/tlsGate.ts';

/** The result of a health check. */
export interface Check {
  readonly isOk: boolean;
  /** The problems, one sentence each, for people; empty if there are none. */
  readonly reasons: readonly string[];
}

/** Knows the state of the node. */
export interface HealthSource {
  /** False only when a restart would help. */
  live(): Check;
  /**
   * True when this node serves what it can. Problems of the whole cluster do not count
   * (docs/health.md).
   */
  ready(): Check;
}

export interface HttpServerOptions {
  readonly host: string;
  readonly port: number;
  readonly health: HealthSource;
  readonly registry: Registry;
  /** Gathers what the registry's collectors cannot wait for. */
  readonly beforeScrape?: () => Promise<void>;
  readonly logger: Logger;
  /** More routes, tried before the answer is 404. */
  readonly routes?: Router;
  /** The address for the other protocols, `host:port`, for users who have confused the ports. */
  readonly clientAddress?: string;
  /** For HTTPS. It decides whether HTTP is served as well. */
  readonly gate?: TlsGate | null;
  readonly connectionCountMax?: number;
  /** Called when a connection is closed to keep a bound. */
  readonly onBound?: () => void;
}

export interface RunningHttpServer {
  readonly port: number;
  connectionCount(): number;
  /**
   * Finishes pending requests and closes idle connections. The others are closed after
   * `CLOSE_TIMEOUT_MS`.
   */
  close(): Promise<void>;
}

/** For the headers, and for a body that makes no progress. */
const REQUEST_TIMEOUT_MS = 30_000;
/** Longer than the minute for which proxies commonly reuse an idle connection. */
const KEEP_ALIVE_MS = 75_000;
const HEADER_COUNT_MAX = 200;
const LISTEN_BACKLOG = 4096;
const CLOSE_TIMEOUT_MS = 2_000;
const DEFAULT_CONNECTION_COUNT_MAX = 256;
/**
 * The status of requests that the HTTP parser refuses for another reason than that they are not
 * HTTP.
 */
const REFUSAL_STATUS: Readonly<Record<string, number>> = {
  HPE_HEADER_OVERFLOW: 431,
  ERR_HTTP_REQUEST_TIMEOUT: 408,
};

/**
 * Starts the server.
 * @throws {WalrusError} ADDRESS_IN_USE; INVALID_CONFIG when the address cannot be used for another
 *   reason.
 */
export async function startHttpServer(options: HttpServerOptions): Promise<RunningHttpServer> {
  const { connectionCountMax = DEFAULT_CONNECTION_COUNT_MAX, gate = null } = options;
  const connections = new HttpConnections(connectionCountMax, () => options.onBound?.());
  const admission = new HttpAdmission(connections);
  const app = application(options);
  const server = http.createServer(
    {
      headersTimeout: REQUEST_TIMEOUT_MS,
      requestTimeout: 0, // it would also end a body that is only slow
      keepAliveTimeout: KEEP_ALIVE_MS,
      maxHeaderSize: HEADER_BYTES_MAX,
    },
    (request, response) => {
      watchBody(request, response);
      if (request.rawHeaders.length > 2 * HEADER_COUNT_MAX)
        say(request.socket, 431, `A request has at most ${HEADER_COUNT_MAX} headers`);
      else admission.admit(request, response, () => void app(request, response));
    },
  );
  server.maxHeadersCount = HEADER_COUNT_MAX + 1;
  server.on('clientError', (error, socket) => refuse(socket, error, options.clientAddress));
  intercept(server, admission, gate);
  await listen(server, { host: options.host, port: options.port, backlog: LISTEN_BACKLOG });
  server.on('error', (error) => {
    options.logger.log('warn', 'The http port had an error', { reason: error.message });
  });
  const { port } = server.address() as AddressInfo;
  return {
    port,
    connectionCount: () => connections.count,
    close: () => {
      gate?.close();
      return closeServer(server);
    },
  };
}

/** Ends a request whose body has stopped, or still arrives long after its response. */
function watchBody(request: http.IncomingMessage, response: http.ServerResponse): void {
  const { socket, headers } = request;
  if (!('content-length' in headers || 'transfer-encoding' in headers)) return;
  let { readBytes } = transportCounters(socket);
  const timer = setTimeout(() => {
    if (request.complete || socket.destroyed) return;
    const beforeBytes = readBytes;
    readBytes = transportCounters(socket).readBytes;
    const isHeldBack = request.readableLength > 0;
    if (response.headersSent) socket.destroy();
    else if (readBytes > beforeBytes || isHeldBack) timer.refresh();
    else say(socket, 408, `No byte of the body has arrived for ${REQUEST_TIMEOUT_MS / 1000} s`);
  }, REQUEST_TIMEOUT_MS).unref();
  request.once('close', () => clearTimeout(timer));
}

/** Counts each new connection, and passes it through the gate before the server gets it. */
function intercept(server: http.Server, admission: HttpAdmission, gate: TlsGate | null): void {
  const listeners = server.listeners('connection');
  server.removeAllListeners('connection');
  server.on('connection', (connection) => {
    const watch = admission.accept(connection);
    const serve = (socket: Socket): void => {
      for (const each of listeners) each.call(server, socket);
      watch(socket);
    };
    if (gate === null) {
      serve(connection);
      return;
    }
    gate.admit(connection, (socket, { security, refusal, first }) => {
      if (refusal !== null) {
        say(socket, 400, refusal.message);
        return;
      }
      if (security === null) socket.on('close', gate.countPlain());
      if (first !== null) socket.unshift(first);
      serve(socket);
      // The gate has paused it, and what it has read would wait.
      socket.resume();
    });
  });
}

function application({
  health,
  registry,
  beforeScrape,
  logger,
  routes,
}: HttpServerOptions): express.Express {
  const app = express();
  app.disable('x-powered-by');
  app.disable('etag');
  app.get('/livez', (_request, response) => {
    answer(response, health.live());
  });
  app.get('/readyz', (_request, response) => {
    answer(response, health.ready());
  });
  app.get('/metrics', async ({ socket }, response) => {
    // An idle TLS socket would keep a buffer of the response's size.
    if ('encrypted' in socket) response.set('Connection', 'close');
    await beforeScrape?.();
    const body = await registry.metrics();
    response.set('Content-Type', registry.contentType).send(body);
  });
  if (routes !== undefined) app.use(routes);
  app.use((request: Request, response: Response) => {
    const message = `There is no ${request.method} ${request.path} here`;
    response.status(404).json({ status: 'error', message });
  });
  // Express recognises an error handler by its four parameters.
  app.use((error: unknown, request: Request, response: Response, next: NextFunction) => {
    const { path } = request;
    logger.log('error', 'A request on the http port failed', { path, reason: messageOf(error) });
    if (response.headersSent)
      next(error); // closes the connection
    else response.status(statusOf(error)).json({ status: 'error', message: messageOf(error) });
  });
  return app;
}

/** Answers input that is not HTTP, or invalid, in words: often, somebody has confused the ports. */
function refuse(socket: Duplex, error: Error, clientAddress: string | undefined): void {
  if (!socket.writable) {
    socket.destroy();
    return;
  }
  const status = REFUSAL_STATUS[String(errnoOf(error))] ?? 400;
  const where = clientAddress === undefined ? '' : `; clients connect to ${clientAddress}`;
  const problem =
    status === 400 ? 'the request is not valid HTTP' : String(http.STATUS_CODES[status]);
  say(socket, status, `This is an HTTP port: ${problem}${where}`);
}

/** The last answer on a connection. */
function say(socket: Duplex, status: number, message: string): void {
  const body = `${JSON.stringify({ status: 'error', message })}\n`;
  const head = [
    `HTTP/1.1 ${status} ${String(http.STATUS_CODES[status])}`,
    'Content-Type: application/json; charset=utf-8',
    'Connection: close',
    `Content-Length: ${Buffer.byteLength(body)}`,
  ];
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`, () => socket.destroy());
}

function answer(response: Response, { isOk, reasons }: Check): void {
  response.set('Cache-Control', 'no-store');
  response.status(isOk ? 200 : 503).json({ status: isOk ? 'ok' : 'failed', reasons });
}

/** Errors of Express itself (a malformed URL) carry a status of their own. */
function statusOf(error: unknown): number {
  const status: unknown =
    typeof error === 'object' && error !== null && 'status' in error ? error.status : undefined;
  return typeof status === 'number' && status >= 400 && status < 500 ? status : 500;
}

function closeServer(server: http.Server): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      server.closeAllConnections();
    }, CLOSE_TIMEOUT_MS);
    server.close(() => {
      clearTimeout(timer);
      resolve();
    });
    server.closeIdleConnections();
  });
}
