/** The HTTP front end (docs/http-api.md): admits, authenticates and serves requests. */
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { SharedByConnections } from '../connection.ts';
import { authenticate } from './authenticate.ts';
import { Call } from './call.ts';
import { Capacity } from './capacity.ts';
import type { Exchange, HttpApiOptions } from './exchange.ts';
import { failureOf, statusOf } from './failures.ts';
import { bodyOf, match } from './requests.ts';
import type { Route, StreamEvent } from './route.ts';
import { ROUTES } from './routes.ts';

export class HttpApi {
  readonly #shared: SharedByConnections;
  readonly #options: HttpApiOptions;
  readonly #capacity: Capacity;
  readonly #streams = new Set<Call>();
  #isFinishing = false;

  constructor(shared: SharedByConnections, options: HttpApiOptions) {
    this.#shared = shared;
    this.#options = options;
    this.#capacity = new Capacity(shared.services.context, options.connectionCountMax);
  }

  /** Resolves once the response has ended. Rejects only for a bug. */
  async serve(exchange: Exchange): Promise<void> {
    const call = new Call(this.#shared, this.#options, exchange, this.#capacity);
    try {
      await this.#handle(call);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      if (call.budget.isOpen) await fail(call, error);
    } finally {
      this.#streams.delete(call);
      this.#shared.clients.closed(call.principal);
      call.end();
    }
    exchange.end();
  }

  /** Accepts nothing more, and ends the streams, whose clients resume elsewhere. */
  finish(): void {
    this.#isFinishing = true;
    for (const call of this.#streams) call.abort();
  }

  async #handle(call: Call): Promise<void> {
    if (this.#isFinishing) throw new WalrusError('SHUTTING_DOWN', 'The node is stopping');
    const { route, params } = match(ROUTES, call.exchange);
    call.countAs(route.movesRecords === true ? 'records' : 'other');
    await authenticate(call, route.isPublic === true);
    call.principal.client.setSoftware(call.exchange.header('user-agent') ?? '');
    this.#shared.clients.opened(call.principal, 'http');
    const overload = call.principal.overload(`${route.method} ${route.path}`);
    if (overload !== null) throw overload;
    await call.charge('requestsPerSecond', 1);
    call.checkMemory('prompt');
    if ('stream' in route) {
      call.countAs('stream');
      this.#streams.add(call);
      call.principal.authenticator.session.onExpiry(() => call.abort());
      await sendEvents(call, () => route.stream(call, params));
      return;
    }
    await answer(call, route, params);
  }
}

async function answer(
  call: Call,
  route: Extract<Route, { handle: unknown }>,
  params: Readonly<Record<string, unknown>>,
): Promise<void> {
  route.admit?.(call, params);
  const result = await route.handle(call, params, await bodyOf(call, route));
  if (route.response === undefined) call.exchange.begin(204, {});
  else await respond(call, route.isPartial?.(result) === true ? 207 : 200, result);
  call.budget.pending.settleAll(true); // unless the client has left meanwhile
}

async function respond(call: Call, status: number, result: unknown, headers = {}): Promise<void> {
  const isRaw = result instanceof Uint8Array;
  const bytes = isRaw ? result : encodeUtf8(`${JSON.stringify(result)}\n`);
  // The outcome of a change is always told.
  const message = call.reserve(call.exchange.method === 'GET' && status < 400 ? bytes.length : 0);
  call.exchange.begin(status, {
    ...headers,
    'Content-Type': isRaw ? 'application/octet-stream' : 'application/json; charset=utf-8',
    'Content-Length': String(bytes.length),
    ...(isRaw && { 'Content-Disposition': 'attachment' }),
  });
  await call.send(bytes, message);
}

async function fail(call: Call, error: WalrusError): Promise<void> {
  call.services.context.metrics.failed('http', error.code);
  const status = statusOf(error, call.principal.authenticator.isDone);
  await respond(call, status, failureOf(error), {
    // With a Basic challenge, a browser would keep the password and send it unasked.
    ...(status === 401 && { 'WWW-Authenticate': 'Bearer realm="walrus"' }),
    ...((status === 429 || status === 503) && { 'Retry-After': '1' }),
  });
}

/**
 * The next event is made only when the last one is sent, so a slow reader holds one event. One that
 * does not fit is dropped, and made again when its turn has come, so a waiting reader holds none.
 */
async function sendEvents(call: Call, open: () => AsyncIterable<StreamEvent>): Promise<void> {
  const response = { hasBegun: false };
  /** @returns the size of the event that did not fit, or null at the end of the stream. */
  const sendWhileFitting = async (): Promise<number | null> => {
    for await (const { id, data } of open()) {
      const bytes = encodeUtf8(`id: ${id}\ndata: ${JSON.stringify(data)}\n\n`);
      const message = call.tryReserveEvent(bytes.length);
      if (message === null) return bytes.length;
      if (!response.hasBegun)
        call.exchange.begin(200, {
          'Content-Type': 'text/event-stream',
          'X-Accel-Buffering': 'no',
        });
      response.hasBegun = true;
      call.lastEventId = id;
      await call.send(bytes, message);
      call.checkOpen();
    }
    return null;
  };
  try {
    for (let bytes = await sendWhileFitting(); bytes !== null; bytes = await sendWhileFitting())
      await call.awaitEventMemory(bytes);
  } catch (error) {
    if (!response.hasBegun || !isWalrusError(error)) throw error;
    if (call.budget.isOpen)
      await call.send(encodeUtf8(`event: failure\ndata: ${JSON.stringify(failureOf(error))}\n\n`));
  }
}
