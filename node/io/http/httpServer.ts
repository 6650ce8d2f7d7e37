/**
 * The HTTP port: `/livez`, `/readyz` and `/metrics`. Other routes, such as the admin API, are
 * passed in as a router. Bodies are JSON, also for errors: `{"status":"ok"|"failed"|"error", ...}`.
 */
import express from 'express';
import type { NextFunction, Request, Response, Router } from 'express';
import type { Registry } from 'prom-client';
import { messageOf } from '../../../base/errors.ts';
import { listenForHttp } from './httpListener.ts';
import type { HttpListenerOptions, RunningHttpServer } from './httpListener.ts';
import type { MetricsFilter } from '../metrics/metricsPrivacy.ts';

export type { RunningHttpServer };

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
   * (docs/monitoring.md#health-checks).
   */
  ready(): Check;
}

export interface HttpServerOptions extends HttpListenerOptions {
  readonly health: HealthSource;
  readonly registry: Registry;
  /** Gathers what the registry's collectors cannot wait for. */
  readonly beforeScrape?: () => Promise<void>;
  /** Hides from a scraper what it may not see. Absent: it sees everything. */
  readonly filterMetrics?: MetricsFilter;
  /** More routes. They come before `/metrics`, so that they can guard it. */
  readonly routes?: Router;
}

/** @throws {WalrusError} As `listenForHttp`. */
export function startHttpServer(options: HttpServerOptions): Promise<RunningHttpServer> {
  const app = application(options);
  return listenForHttp(options, {
    serve: (request, response) => void app(request, response),
    describeRejection: (_, message) => ({ status: 'error', message }),
  });
}

function application({
  health,
  registry,
  beforeScrape,
  filterMetrics = (text) => text,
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
  if (routes !== undefined) app.use(routes);
  app.get('/metrics', async ({ socket, headers }, response) => {
    // An idle TLS socket would keep a buffer of the response's size.
    if ('encrypted' in socket) response.set('Connection', 'close');
    await beforeScrape?.();
    const body = filterMetrics(await registry.metrics(), headers);
    response.set('Content-Type', registry.contentType).send(body);
  });
  app.use((request: Request, response: Response) => {
    const message = `There is no ${request.method} ${request.path} here`;
    response.status(404).json({ status: 'error', message });
  });
  // Express recognises an error handler by its four parameters.
  app.use((error: unknown, request: Request, response: Response, next: NextFunction) => {
    const { path } = request;
    logger.log('error', 'A request on the http port failed', { path, reason: messageOf(error) });
    if (response.headersSent) next(error); // closes the connection
    else response.status(statusOf(error)).json({ status: 'error', message: messageOf(error) });
  });
  return app;
}

function answer(response: Response, { isOk, reasons }: Check): void {
  response.set('Cache-Control', 'no-store');
  response.status(isOk ? 200 : 503).json({ status: isOk ? 'ok' : 'failed', reasons });
}

/** Errors of Express itself (a malformed URL) carry a status of their own. */
function statusOf(error: unknown): number {
  const status =
    typeof error === 'object' && error !== null && 'status' in error ? error.status : undefined;
  return typeof status === 'number' && status >= 400 && status < 500 ? status : 500;
}
