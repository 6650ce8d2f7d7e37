/**
 * One connection to one node: the handshake, then pipelined requests, which are matched with their
 * answers by correlation id.
 *
 * - Requests are written in the order of the calls, including those made before the handshake.
 * - If a node does not answer within a request's time, it counts as dead. The connection closes, so
 *   that everything on it fails together and is sent elsewhere. So it does if the node stays
 *   silent altogether (liveness.ts). A slow link does not use up that time (transfers.ts).
 */
import { predatesOldestPeer } from '../../base/cluster/oldestPeer.ts';
import type { Timer } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError, messageOf } from '../../base/errors.ts';
import type { ByteStream } from '../../base/system/network.ts';
import { OpenRequests } from '../../base/net/openRequests.ts';
import { MIB } from '../../base/units.ts';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type {
  AuthenticateRequest,
  AuthenticateResponse,
} from '../../protocol/client/authenticate.ts';
import type { AnyApi, Api } from '../../protocol/client/codec.ts';
import {
  begunResponse,
  correlationIdOf,
  decodeResponse,
  encodeRequest,
} from '../../protocol/client/frames.ts';
import type { HandshakeResponse } from '../../protocol/client/handshake.ts';
import { CLIENT_MAGIC } from '../../protocol/dialect.ts';
import { FRAME_HEADER_BYTES, FrameDecoder } from '../../protocol/frame.ts';
import {
  connectionError,
  oldNodeError,
  rejectionError,
  tooLargeError,
  wrongProtocolError,
} from './connectionErrors.ts';
import type { ConnectionOptions } from './connectionOptions.ts';
import { authenticate } from './credentials.ts';
import type { ClientWorld } from '../world.ts';
import { TokenAuthenticator } from './tokenAuthenticator.ts';
import { Liveness } from './liveness.ts';
import type { Watched } from './liveness.ts';
import type { HeadWatch, RequestOptions } from './requestOptions.ts';
import { type Timing, Transfers, UPLOAD_BYTES_MIN, restart } from './transfers.ts';
import { asSpoken, versionProblem } from './versions.ts';

/** The largest response: the most that a node may return for a fetch, with room for its header. */
const RESPONSE_BYTES_MAX = 272 * MIB;
/** Responses up to this size are not copied while they arrive. */
const USUAL_RESPONSE_BYTES_MAX = 8 * MIB;
/** How many requests may wait for an answer on one connection. */
const IN_FLIGHT_COUNT_MAX = 4096;
/** Timers count whole milliseconds, and the clock does not. */
const TIMER_ERROR_MS = 1;
const CORRELATION_MODULUS = 2 ** 32;
/** How long a node can keep a request waiting because the user exceeds a limit. */
export const THROTTLED_MS_MAX = 10 * 60_000;
/**
 * No request has the id 0. A node uses it to say why it ends the connection, or that requests wait
 * because the user exceeds a limit.
 */
const FIRST_CORRELATION_ID = 1;

interface Waiting {
  readonly api: AnyApi;
  readonly timing: Timing;
  readonly deadlineMs: number;
  /** The latest that the node can make it wait. */
  readonly untilMs: number;
  timer: Timer;
  head: HeadWatch | undefined;
  readonly resolve: (response: unknown) => void;
  readonly reject: (error: WalrusError) => void;
}

export class Connection {
  readonly address: string;
  readonly #world: ClientWorld;
  readonly #options: ConnectionOptions;
  readonly #stream: ByteStream;
  readonly #decoder: FrameDecoder;
  readonly #waiting = new OpenRequests<Waiting>();
  /** Requests from before the handshake, in order. */
  #unsent: (() => void)[] = [];
  #node: HandshakeResponse | null = null;
  #error: WalrusError | null = null;
  #tokenAuthenticator: TokenAuthenticator | null = null;
  readonly #connectTimer: Timer;
  readonly #closed = Promise.withResolvers<undefined>();
  readonly #liveness: Liveness;
  readonly #transfers: Transfers;
  #nextCorrelationId = FIRST_CORRELATION_ID;

  constructor(world: ClientWorld, options: ConnectionOptions) {
    this.#world = world;
    this.#options = options;
    this.address = options.address;
    this.#liveness = new Liveness(world.clock, options.connectTimeoutMs, this.#watched());
    this.#decoder = new FrameDecoder({
      maxFrameBytes: RESPONSE_BYTES_MAX,
      trustedBytes: USUAL_RESPONSE_BYTES_MAX,
      allocate: world.allocate,
      what: 'response',
      onFrame: (frame, isOwned) => this.#onFrame(frame, isOwned),
    });
    this.#stream = world.network.connect(options.address, {
      onOpen: () => this.#handshake(),
      onData: (chunk) => this.#onData(chunk),
      receiveBuffer: () => this.#decoder.receiveBuffer,
      onDrain: () => undefined,
      onClose: (error) =>
        this.#fail(isWalrusError(error) ? error : this.#failed('the node closed it', error)),
    });
    this.#transfers = new Transfers(world.clock, {
      stream: this.#stream,
      timings: () => this.#waiting.ids().map((id) => (this.#waiting.get(id) as Waiting).timing),
      onUploadMoved: () => this.#liveness.noteHeard(),
    });
    const { connectTimeoutMs } = options;
    this.#connectTimer = world.clock.setTimer(connectTimeoutMs, () => {
      this.#fail(this.#failed(`no response within ${connectTimeoutMs} ms`, null));
    });
  }

  /** Whether the handshake is complete and the connection is open. */
  get isOpen(): boolean {
    return this.#node !== null && this.#error === null;
  }

  get isClosed(): boolean {
    return this.#error !== null;
  }

  /** Whether a request or a response is partly on its way. */
  get isTransferring(): boolean {
    return this.isOpen && this.#decoder.pendingBytes + this.#stream.pendingBytes > 0;
  }

  /** What the node reported about itself; null before the handshake. */
  get node(): HandshakeResponse | null {
    return this.#node;
  }

  /**
   * Sends a request.
   * @param timeoutMs - After this time, the connection is closed, unless the link is just slow.
   * @throws {WalrusError} the node's answer, CONNECTION_FAILED, TIMED_OUT, UNSUPPORTED_VERSION,
   *   OVERLOADED.
   */
  request<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
    timeoutMs: number,
    { head, deadlineMs }: RequestOptions = {},
  ): Promise<Response> {
    if (this.#error !== null) return Promise.reject(this.#error);
    if (this.#waiting.size + this.#unsent.length >= IN_FLIGHT_COUNT_MAX) {
      const message = `${IN_FLIGHT_COUNT_MAX} requests to ${this.address} are already in flight`;
      return Promise.reject(new WalrusError('OVERLOADED', message));
    }
    const exchange = (): Promise<Response> =>
      new Promise((resolve, reject) => {
        const send = (): void => {
          const spoken = asSpoken(api, this);
          const problem = this.#error ?? versionProblem(spoken, this);
          if (problem !== null) reject(problem);
          else
            this.#send<Request, Response>(spoken, request, {
              timeoutMs,
              head,
              deadlineMs,
              resolve: (each) => resolve(each),
              reject,
            });
        };
        if (this.#node === null) this.#unsent.push(send);
        else send();
      });
    const span = { api: api.name, address: this.address };
    return this.#world.tracer?.trace('request', span, exchange) ?? exchange();
  }

  /** Closes the connection. Requests that wait for an answer fail. */
  close(error = this.#failed('it was closed by the client', null)): void {
    this.#fail(error);
  }

  #handshake(): void {
    const { clientName, connectTimeoutMs: timeoutMs } = this.#options;
    const greeting = { clientName, clientVersion: SOFTWARE_VERSION };
    this.#connectTimer.cancel();
    this.#stream.write(CLIENT_MAGIC.slice());
    this.#send(APIS.Handshake, greeting, {
      timeoutMs,
      resolve: (node) => {
        if (predatesOldestPeer(node.softwareVersion)) this.#fail(oldNodeError(this.address, node));
        else if (this.#accepts(node)) this.#authenticate(node);
      },
      reject: (error) => this.#fail(error),
    });
  }

  #accepts(node: HandshakeResponse): boolean {
    const objection = this.#options.objection?.(node) ?? null;
    if (objection !== null) this.#fail(objection);
    return objection === null;
  }

  #authenticate(node: HandshakeResponse): void {
    const { credentials, connectTimeoutMs: timeoutMs } = this.#options;
    if (credentials === undefined) {
      this.#onReady(node);
      return;
    }
    const ask = (request: AuthenticateRequest): Promise<AuthenticateResponse> =>
      new Promise((resolve, reject) => {
        this.#send(APIS.Authenticate, request, { timeoutMs, resolve, reject });
      });
    const authenticated =
      'token' in credentials
        ? (this.#tokenAuthenticator = new TokenAuthenticator(
            this.#world,
            credentials.token,
            ask,
          )).run()
        : authenticate(this.#world, credentials, { ask, closed: this.#closed.promise });
    authenticated.then(
      () => this.#onReady(node),
      (error: unknown) =>
        this.#fail(
          isWalrusError(error)
            ? rejectionError(this.address, error)
            : this.#failed(messageOf(error), error),
        ),
    );
  }

  #onReady(node: HandshakeResponse): void {
    if (this.#error !== null || !this.#accepts(node)) return;
    this.#node = node;
    this.#options.onOpen(node);
    const unsent = this.#unsent;
    this.#unsent = [];
    for (const send of unsent) send();
  }

  #watched(): Watched {
    return {
      isWaiting: () => this.#waiting.size > 0,
      ping: () => this.#ping(),
      probe: (onAlive) => this.#probe(onAlive),
      onSilent: (silentMs) => {
        this.#fail(this.#failed(`no response within ${silentMs} ms`, null));
        this.#options.onSilent?.();
      },
    };
  }

  #ping(): Promise<unknown> {
    return new Promise((done) => {
      const resolve = ({ isUnwell }: { readonly isUnwell: boolean }): void => {
        done(null);
        if (isUnwell) this.#options.onUnwell?.();
      };
      this.#send(APIS.Ping, {}, { timeoutMs: THROTTLED_MS_MAX, resolve, reject: done });
    });
  }

  #probe(onAlive: () => void): Connection {
    const isUploading = (id: number): boolean =>
      (this.#waiting.get(id)?.timing.sizeBytes ?? 0) >= UPLOAD_BYTES_MIN;
    return new Connection(this.#world, {
      address: this.address,
      clientName: this.#options.clientName,
      connectTimeoutMs: THROTTLED_MS_MAX,
      // A Service may lead to another node. Then the ping decides, unless an upload delays it.
      onOpen: ({ nodeId }) => {
        if (nodeId === this.#node?.nodeId || this.#waiting.ids().some(isUploading)) onAlive();
      },
      // A rejection is a response too: the node may be at its connection limit, or stopping.
      onClosed: ({ code, details }) => {
        if (code !== 'CONNECTION_FAILED' || details['errno'] === 'ECONNREFUSED') onAlive();
      },
    });
  }

  /** A frame beyond the node's limit would end the connection, with all its pending requests. */
  #sizeProblem(api: AnyApi, sizeBytes: number): WalrusError | null {
    const limitBytes = Math.max(
      this.#node?.maxFrameBytes ?? Infinity,
      this.#options.topicFrameBytes?.() ?? 0,
    );
    return sizeBytes <= limitBytes ? null : tooLargeError(this.address, api, sizeBytes, limitBytes);
  }

  #send<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
    options: RequestOptions & {
      readonly timeoutMs: number;
      readonly resolve: (response: Response) => void;
      readonly reject: (error: WalrusError) => void;
    },
  ): void {
    const { head, deadlineMs = Infinity, resolve, reject } = options;
    const timeoutMs = Math.ceil(options.timeoutMs);
    const id = this.#nextCorrelationId;
    const parts = encodeRequest(api, id, request);
    const sizeBytes = parts.reduce((sum, part) => sum + part.length, -FRAME_HEADER_BYTES);
    const problem = this.#sizeProblem(api, sizeBytes);
    if (problem !== null) {
      reject(problem);
      return;
    }
    this.#nextCorrelationId = id + 1 < CORRELATION_MODULUS ? id + 1 : FIRST_CORRELATION_ID;
    const untilMs = this.#world.clock.monotonicMs() + Math.max(timeoutMs, THROTTLED_MS_MAX);
    this.#waiting.add(id, {
      api,
      timing: this.#transfers.noteRequest(sizeBytes, timeoutMs),
      deadlineMs,
      untilMs,
      head,
      reject,
      timer: this.#world.clock.setTimer(timeoutMs, () => this.#timedOut(id)),
      resolve: (value) => resolve(value as Response),
    });
    if (this.isOpen) this.#liveness.noteSent();
    for (const part of parts) this.#stream.write(part);
  }

  #timedOut(id: number): void {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return;
    const { clock } = this.#world;
    const { api, timing, deadlineMs, reject } = waiting;
    const nowMs = clock.monotonicMs();
    const leftMs = this.#transfers.dueMs(timing) - nowMs;
    const isHung = leftMs < TIMER_ERROR_MS;
    const isAwaited = deadlineMs - nowMs >= TIMER_ERROR_MS;
    if (isHung || !isAwaited) {
      const message = `The outcome of ${api.name} is unknown: ${this.address} did not respond within ${timing.timeoutMs} ms`;
      reject(new WalrusError('TIMED_OUT', message));
    }
    if (isHung) {
      this.#waiting.take(id);
      this.#fail(this.#failed(`no response within ${timing.timeoutMs} ms`, null));
      return;
    }
    const waitMs = isAwaited ? Math.min(leftMs, deadlineMs - nowMs) : leftMs;
    waiting.timer = clock.setTimer(Math.ceil(waitMs), () => this.#timedOut(id));
  }

  /** The node makes all requests wait, so their times begin again. */
  #waitLonger(): void {
    const { clock } = this.#world;
    const nowMs = clock.monotonicMs();
    for (const id of this.#waiting.ids()) {
      const waiting = this.#waiting.get(id) as Waiting;
      const waitMs = Math.max(0, Math.min(waiting.timing.timeoutMs, waiting.untilMs - nowMs));
      if (waitMs === waiting.timing.timeoutMs) restart(waiting.timing, nowMs);
      waiting.timer.cancel();
      waiting.timer = clock.setTimer(waitMs, () => this.#timedOut(id));
    }
  }

  #onData(chunk: Uint8Array): void {
    this.#liveness.noteHeard();
    this.#transfers.noteChunk();
    let error: WalrusError | null;
    try {
      error = this.#decoder.push(chunk);
      if (this.#decoder.pendingBytes > 0) this.#onBegun(this.#decoder.begun);
    } catch (thrown) {
      if (!isWalrusError(thrown)) throw thrown;
      error = thrown;
    }
    if (error === null) return;
    // Before the handshake, this is not a Walrus node at all. After it, the outcome of the pending
    // requests is unknown.
    this.#fail(
      this.#node === null
        ? wrongProtocolError(this.address, error)
        : this.#failed(error.message, error),
    );
  }

  #onBegun(begun: Uint8Array): void {
    const response = begunResponse(begun);
    if (response === null) return;
    const waiting = this.#waiting.get(response.correlationId);
    if (waiting !== undefined) this.#transfers.noteIncomplete(waiting.timing);
    if (waiting?.head === undefined || response.body.length < waiting.head.sizeBytes) return;
    const { head } = waiting;
    waiting.head = undefined;
    head.onArrived(response.body);
  }

  #onFrame(frame: Uint8Array, isOwned: boolean): void {
    const id = correlationIdOf(frame);
    if (id < FIRST_CORRELATION_ID) this.#onNotice(frame);
    const waiting = this.#waiting.take(id);
    if (waiting === undefined) return; // it was given up in the meantime
    waiting.timer.cancel();
    this.#transfers.noteResponse(waiting.timing);
    // The decoded answer has views of the frame.
    let response: unknown;
    try {
      response = decodeResponse(waiting.api, isOwned ? frame : frame.slice());
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      const message = `The outcome of ${waiting.api.name} is unknown: the response from ${this.address} cannot be read`;
      waiting.reject(
        this.#node === null ? error : new WalrusError('TIMED_OUT', message, { cause: error }),
      );
      throw error;
    }
    if (response instanceof WalrusError) waiting.reject(response);
    else waiting.resolve(response);
  }

  /**
   * The node says why it ends the connection: pending requests may or may not have taken effect. Or
   * it only makes them wait.
   */
  #onNotice(frame: Uint8Array): void {
    const reason = decodeResponse(APIS.Handshake, frame);
    if (!(reason instanceof WalrusError)) this.#waitLonger();
    else if (this.#node === null) this.#fail(rejectionError(this.address, reason));
    else this.#fail(this.#failed(`${reason.message} (${reason.code})`, reason));
  }

  #failed(reason: string, cause: unknown): WalrusError {
    return connectionError(this.address, reason, cause);
  }

  #fail(error: WalrusError): void {
    if (this.#error !== null) return;
    this.#error = error;
    this.#connectTimer.cancel();
    this.#liveness.stop();
    this.#transfers.stop();
    this.#tokenAuthenticator?.stop();
    this.#closed.resolve(undefined);
    this.#decoder.stop();
    this.#stream.destroy();
    const waiting = this.#waiting.ids().flatMap((id) => this.#waiting.take(id) ?? []);
    const unsent = this.#unsent;
    this.#unsent = [];
    for (const each of waiting) {
      each.timer.cancel();
      each.reject(error);
    }
    for (const send of unsent) send();
    this.#options.onClosed(error);
  }
}
