/** One HTTP request in progress: its principal, quotas, memory and waits. */
import { type Wakeup, firstOf } from '../../../base/scheduling/firstOf.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { Permit } from '../../../base/scheduling/keyedSemaphore.ts';
import { REVIEW_MS } from '../../../base/scheduling/transferPace.ts';
import { MIB, sizeText } from '../../../base/units.ts';
import { ResponseBudget } from '../../log/read/responseBudget.ts';
import type { Principal } from '../../security/principal.ts';
import type { Rate } from '../../security/quotas/usage.ts';
import type { Services } from '../../services/services.ts';
import type { SharedByConnections } from '../connection.ts';
import type { Transfer } from '../load/nodeMemory.ts';
import { authenticate } from './authenticate.ts';
import type { Capacity, RequestClass } from './capacity.ts';
import type { Exchange, HttpApiOptions } from './exchange.ts';
import { Body, HTTP_IDLE_MS_MAX, Reply } from './message.ts';

/** A request whose body takes longer counts as waiting. */
const SLOW_BODY_MS = 1000;
/** The longest wait for a permit. */
const PERMIT_MS_MAX = 30_000;
/** About the size of a response with records. */
const PAGE_BYTES = MIB;
const ATTEMPT_COUNT_MAX = 5;

export class Call {
  readonly services: Services;
  readonly options: HttpApiOptions;
  readonly exchange: Exchange;
  /** Each request counts as one connection of its user. */
  readonly principal: Principal;
  /** For fetches. It closes when the client is gone. */
  readonly budget: ResponseBudget;
  /** Where a stream continues. */
  lastEventId: string | undefined;
  readonly #capacity: Capacity;
  #counted: { readonly name: RequestClass; readonly release: () => void } | null = null;
  readonly #clients: SharedByConnections['clients'];
  /** How often a response has found no memory, although the spill file had space. */
  #shortageCount = 0;
  readonly #body: Body;
  readonly #owner: Transfer['owner'];

  constructor(
    shared: SharedByConnections,
    options: HttpApiOptions,
    exchange: Exchange,
    capacity: Capacity,
  ) {
    const { limits, buffers } = shared.services.context;
    const { remoteAddress, isPrivate, certificateName = null } = exchange;
    this.services = shared.services;
    this.options = options;
    this.exchange = exchange;
    this.#capacity = capacity;
    this.#clients = shared.clients;
    this.#owner = {
      stream: { remoteAddress, pendingBytes: 0, destroy: () => this.abort() },
      inFlightBytes: () => 0,
    };
    this.#body = new Body(capacity, capacity.memory.requests, this.#owner);
    this.lastEventId = exchange.header('last-event-id');
    this.principal = shared.principalOf(
      { remoteAddress, security: isPrivate ? { certificateName } : null },
      { listener: null, login: options.login, resumed: () => undefined, slowed: () => undefined },
    );
    // A request fetches, sends and is throttled in turn, so nothing else competes for this budget.
    this.budget = new ResponseBudget({
      limitBytes: limits.maxConnectionInFlightBytes,
      pool: buffers,
      wantedBytesMax: () => this.principal.quota.responseBytesMax,
    });
    exchange.onClosed(() => this.budget.close());
  }

  /** Authenticates the request, and applies its user's limits. @throws {WalrusError} */
  async admit(name: string, isPublic: boolean): Promise<void> {
    const { principal } = this;
    await authenticate(this, isPublic);
    principal.client.setSoftware(this.exchange.header('user-agent') ?? '');
    this.#clients.opened(principal, 'http');
    const overload = principal.overload(name);
    if (overload !== null) throw overload;
    await this.charge('requestsPerSecond', 1);
    this.#checkMemory();
  }

  /** @throws {WalrusError} CONNECTION_FAILED if the client is gone, or the node has stopped. */
  checkOpen(): void {
    if (!this.budget.isOpen)
      throw new WalrusError('CONNECTION_FAILED', 'The request was cancelled');
  }

  /** Moves the request to a class's budget. A stream stays one. @throws {WalrusError} OVERLOADED */
  countAs(name: RequestClass, weight = 1): void {
    if (this.#counted?.name === 'stream' || (this.#counted?.name === name && weight === 1)) return;
    const release = this.#capacity.take(name, weight);
    this.#counted?.release();
    this.#counted = { name, release };
  }

  /** Counts something against the user's quota, and waits while that is exceeded. */
  async charge(rate: Rate, amount: number): Promise<void> {
    this.principal.quota.take(rate, amount);
    await this.#throttle();
  }

  /** Waits while the user's quota is exceeded. @throws {WalrusError} OVERLOADED */
  async #throttle(): Promise<void> {
    const { quota } = this.principal;
    while (!quota.mayRead || !quota.mayRespond) {
      this.countAs('waiting');
      await this.pause(Math.max(1, quota.waitMs(true)));
      this.checkOpen();
    }
  }

  /**
   * Runs a read, which must not long-poll, once the quota and the node's other reads allow it. So
   * polls that wake together take neither all memory nor one long turn of the event loop.
   * @throws {WalrusError} OVERLOADED, CONNECTION_FAILED
   */
  async read<Result>(topic: string, work: () => Promise<Result>): Promise<Result> {
    // Waiting afterwards would hold the records in memory, and use up their locks.
    this.principal.quota.inheritConsumeDebt();
    await this.#throttle();
    const held: Permit[] = [];
    try {
      await this.#acquire(this.#capacity.topicReads.request(topic), held);
      await this.#acquire(this.#capacity.reads.request(), held);
      this.#checkMemory(PAGE_BYTES);
      // A tail or a long poll reads many times.
      this.principal.authenticator.checkStillValid();
      return await work();
    } finally {
      // By the next turn, the response counts against the memory.
      this.services.context.clock.defer(() => held.forEach((each) => each.release()));
    }
  }

  /**
   * Runs work once this node's earlier requests with the same key have finished theirs.
   * @throws {WalrusError} OVERLOADED, CONNECTION_FAILED
   */
  async runExclusively<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    const held: Permit[] = [];
    try {
      await this.#acquire(this.#capacity.exclusive.request(key), held);
      return await work();
    } finally {
      for (const permit of held) permit.release();
    }
  }

  async #acquire(permit: Permit, held: Permit[]): Promise<void> {
    held.push(permit);
    const isInTime = await this.#until(PERMIT_MS_MAX, permit.granted);
    this.checkOpen();
    if (!isInTime) throw this.#capacity.overloaded();
  }

  /** Waits, but no longer than the client does. */
  async pause(delayMs: number): Promise<void> {
    await this.#until(delayMs);
  }

  /**
   * @param remedy - What to do about a body that is too large.
   * @throws {WalrusError} TOO_LARGE, OVERLOADED, CONNECTION_FAILED
   */
  async readBody(
    bytesMax: number,
    remedy = 'send less at once, or use a Kafka client or the library',
  ): Promise<Uint8Array> {
    const checkSize = (sizeBytes: number): void => {
      if (sizeBytes > bytesMax)
        throw new WalrusError(
          'TOO_LARGE',
          `The body is larger than ${sizeText(bytesMax)}, a fixed limit: ${remedy}`,
        );
    };
    const announcedBytes = Number(this.exchange.header('content-length') ?? bytesMax);
    checkSize(announcedBytes);
    if ((this.exchange.header('content-encoding') ?? 'identity') !== 'identity')
      throw new WalrusError('MALFORMED', 'Compressed bodies are not supported');
    const slow = this.services.context.clock.setTimer(SLOW_BODY_MS, () => {
      if (this.#capacity.fits('waiting', 1)) this.countAs('waiting');
    });
    try {
      let sizeBytes = 0;
      for await (const chunk of this.exchange.body()) {
        sizeBytes += chunk.length;
        checkSize(sizeBytes);
        await this.#body.append(chunk, announcedBytes);
      }
      const body = await this.#body.finish((granted) =>
        this.#until(Infinity, granted).then(() => this.checkOpen()),
      );
      await this.charge('produceBytesPerSecond', body.length);
      return body;
    } finally {
      slow.cancel();
    }
  }

  /**
   * Refuses a change before it is made, since its outcome is always told. The response to a GET
   * can be withheld once its size is known, so a small one passes.
   * @param expectedBytes - Of a large response, which must leave prompt clients their part.
   * @throws {WalrusError} OVERLOADED
   */
  #checkMemory(expectedBytes = 0): void {
    const { responses } = this.#capacity.memory;
    if (this.exchange.method === 'GET') return;
    const isShort = expectedBytes > 0 && responses.isContended;
    if (responses.isFull || (isShort && !this.#capacity.canSpill(expectedBytes)))
      throw this.#capacity.overloaded();
  }

  /** Takes memory or spill space at once. Pass the result to `send`. */
  prepare(bytes: Uint8Array): Reply {
    return this.#createReply().fill(bytes);
  }

  /** As `prepare`. @returns null if the bytes do not fit. */
  tryPrepare(bytes: Uint8Array): Reply | null {
    const reply = this.#createReply();
    return reply.tryHold(bytes.length) ? reply.fill(bytes) : null;
  }

  /** The outcome of a change is always told. @throws {WalrusError} OVERLOADED for any other. */
  prepareResponse(status: number, bytes: Uint8Array): Reply {
    if (this.exchange.method !== 'GET' || status >= 400) return this.prepare(bytes);
    const reply = this.tryPrepare(bytes);
    if (reply !== null) return reply;
    if (this.#capacity.canSpill(bytes.length)) this.#shortageCount += 1;
    throw this.#capacity.overloaded();
  }

  /** Runs a GET again if its response finds the memory full of messages that are being spilled. */
  async repeating<Result>(work: () => Promise<Result>): Promise<Result> {
    for (let count = 1; ; count += 1) {
      try {
        return await work();
      } catch (error) {
        if (this.#shortageCount < count || count === ATTEMPT_COUNT_MAX) throw error;
      }
      await this.pause(REVIEW_MS);
      this.checkOpen();
    }
  }

  /** Waits until a reply of this size would fit. @throws {WalrusError} CONNECTION_FAILED */
  async awaitMemory(sizeBytes: number): Promise<void> {
    const probe = this.#createReply();
    while (this.budget.isOpen && !probe.tryHold(sizeBytes)) await this.pause(REVIEW_MS);
    probe.release();
    this.checkOpen();
  }

  /** Resolves once the reply is sent, or the connection is closed. */
  async send(reply: Reply): Promise<void> {
    for await (const piece of reply.pieces(() => this.#review(reply))) {
      if (piece === null) this.abort();
      else
        await this.#until(Infinity, new Promise<void>((sent) => this.exchange.write(piece, sent)));
      if (!this.budget.isOpen) break;
    }
    reply.release();
  }

  #createReply(): Reply {
    return new Reply(this.#capacity, this.#capacity.memory.responses, this.#owner);
  }

  /** Other requests are rejected instead of waiting, so a stalled one makes way before that. */
  #review(reply: Reply): void {
    const { pace } = reply;
    reply.noteProgress(this.exchange.sendProgress());
    if (pace.idleMs < HTTP_IDLE_MS_MAX) return;
    const { responses, context } = this.#capacity.memory;
    const isHalfFull = responses.usedBytes > context.limits.maxNodeInFlightBytes / 2;
    const isInTheWay = isHalfFull && responses.heldBytes(pace) > 0;
    if (!isInTheWay && !this.#capacity.isScarce(this.#counted?.name ?? 'other')) return;
    context.noteBound('HttpRequests');
    this.abort();
  }

  /** Disconnects the client. */
  abort(): void {
    this.budget.close();
    this.exchange.abort();
  }

  /** Releases what the request holds. */
  end(): void {
    this.#clients.closed(this.principal);
    this.#counted?.release();
    this.#body.release();
    this.principal.quota.end();
    this.principal.authenticator.session.end();
  }

  /** @returns false if the time ran out before an event, or the end of the connection. */
  #until(timeoutMs: number, ...events: readonly Wakeup[]): Promise<boolean> {
    const closed: Wakeup = (wake) => this.budget.onWaitsEnd(wake);
    return firstOf(this.services.context.clock, timeoutMs, [...events, closed]);
  }
}
