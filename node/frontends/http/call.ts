/** One HTTP request in progress: its principal, quotas, memory and waits. */
import { ByteWriter } from '../../../base/binary/bytes.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { Permit } from '../../../base/scheduling/keyedSemaphore.ts';
import { OWN_BYTES_MAX } from '../../../base/scheduling/transferMemory.ts';
import type { Pace } from '../../../base/scheduling/transferPace.ts';
import { sizeText } from '../../../base/units.ts';
import { ResponseBudget } from '../../log/read/responseBudget.ts';
import type { Principal } from '../../security/principal.ts';
import type { Rate } from '../../security/quotas/usage.ts';
import type { Services } from '../../services/services.ts';
import { OVERLOADED_MESSAGE } from '../../start/serverContext.ts';
import type { SharedByConnections } from '../connection.ts';
import type { Capacity, Paces, RequestClass } from './capacity.ts';
import type { Exchange, HttpApiOptions } from './exchange.ts';
import { Message } from './message.ts';
import type { MessageMemory } from './messageMemory.ts';

/** A request whose body takes longer counts as waiting. */
const SLOW_BODY_MS = 1000;
/** The longest wait for a permit to read, or for memory. */
const PERMIT_MS_MAX = 30_000;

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
  readonly #paces: Paces;
  readonly #body: Message;
  readonly #event: Message;

  constructor(
    shared: SharedByConnections,
    options: HttpApiOptions,
    exchange: Exchange,
    capacity: Capacity,
  ) {
    const { limits, buffers } = shared.services.context;
    const { remoteAddress, isPrivate } = exchange;
    this.services = shared.services;
    this.options = options;
    this.exchange = exchange;
    this.#capacity = capacity;
    this.#paces = capacity.borrowPaces(exchange.connection);
    this.#body = new Message('body', capacity.memory, this.#paces.bodies);
    this.#event = new Message('event', capacity.memory, this.#paces.responses);
    this.lastEventId = exchange.header('last-event-id');
    this.principal = shared.principalOf(
      { remoteAddress, security: isPrivate ? { certificateName: null } : null },
      { listener: null, login: options.login, resumed: () => undefined, slowed: () => undefined },
    );
    // A request fetches, sends and is throttled in turn, so nothing else competes for this budget.
    this.budget = new ResponseBudget({
      limitBytes: limits.maxConnectionInFlightBytes,
      pool: buffers,
      requestBytes: () => 0,
      unsentBytes: () => 0,
      isThrottled: () => false,
      wantedBytesMax: () => this.principal.quota.responseBytesMax,
    });
    exchange.onClosed(() => this.budget.close());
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

  /** What the response counts against. */
  get #memory(): MessageMemory {
    return this.#counted?.name === 'waiting' ? this.#capacity.waitingMemory : this.#capacity.memory;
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
      // The size is unknown, so only a client that has read promptly may use the last part.
      this.checkMemory(this.#paces.responses.provenBytes > OWN_BYTES_MAX ? 'prompt' : 'unproven');
      return await work();
    } finally {
      // By the next turn, the response counts against the memory.
      this.services.context.clock.defer(() => held.forEach((each) => each.release()));
    }
  }

  async #acquire(permit: Permit, held: Permit[]): Promise<void> {
    held.push(permit);
    await this.#awaitTurn((done) => void permit.granted.then(done));
  }

  /** @throws {WalrusError} OVERLOADED, CONNECTION_FAILED */
  async #awaitTurn(start: (done: () => void) => void): Promise<void> {
    const isInTime = await this.#within(PERMIT_MS_MAX, start);
    this.checkOpen();
    if (!isInTime) throw this.#capacity.overloaded(OVERLOADED_MESSAGE);
  }

  /** Waits, but no longer than the client does. */
  async pause(delayMs: number): Promise<void> {
    await this.#within(delayMs, () => undefined);
  }

  /** @throws {WalrusError} TOO_LARGE, OVERLOADED, CONNECTION_FAILED */
  async readBody(bytesMax: number): Promise<Uint8Array> {
    const checkSize = (sizeBytes: number): void => {
      if (sizeBytes > bytesMax)
        throw new WalrusError(
          'TOO_LARGE',
          `The body is larger than ${sizeText(bytesMax)}, a fixed limit: send less at once, or use a Kafka client or the library`,
        );
    };
    checkSize(Number(this.exchange.header('content-length') ?? 0));
    if ((this.exchange.header('content-encoding') ?? 'identity') !== 'identity')
      throw new WalrusError('MALFORMED', 'Compressed bodies are not supported');
    const slow = this.services.context.clock.setTimer(SLOW_BODY_MS, () => {
      if (this.#capacity.fits('waiting', 1)) this.countAs('waiting');
    });
    try {
      const body = await this.#collectBody(checkSize);
      await this.charge('produceBytesPerSecond', body.length);
      return body;
    } finally {
      slow.cancel();
    }
  }

  /** Only bytes that have arrived take memory, since announced ones may never come. */
  async #collectBody(checkSize: (sizeBytes: number) => void): Promise<Uint8Array> {
    // A list of tiny chunks would take far more memory than their bytes.
    const body = new ByteWriter();
    let sizeBytes = 0;
    const finish = this.#body.watch(this.services.context.clock, () => sizeBytes);
    try {
      for await (const chunk of this.exchange.body()) {
        sizeBytes += chunk.length;
        checkSize(sizeBytes);
        if (!this.#body.tryHold(sizeBytes)) await this.#awaitBodyMemory(sizeBytes);
        body.raw(chunk);
      }
    } finally {
      finish();
    }
    return body.finish();
  }

  #awaitBodyMemory(sizeBytes: number): Promise<void> {
    return this.#awaitTurn((done) => this.#body.wait(sizeBytes, done));
  }

  /**
   * Refuses a change before it is made, since its outcome is always told. The response to a GET
   * can be withheld once its size is known, so a small one passes.
   * @throws {WalrusError} OVERLOADED
   */
  checkMemory(pace: Pace): void {
    if (this.exchange.method !== 'GET' && !this.#memory.hasRoom(pace))
      throw this.#capacity.overloaded(OVERLOADED_MESSAGE);
  }

  /** @returns what to pass to `send`, or null if the event has to wait. */
  tryReserveEvent(sizeBytes: number): Message | null {
    return this.#event.tryHold(sizeBytes) ? this.#event : null;
  }

  /** Waits for as long as the client does. @throws {WalrusError} CONNECTION_FAILED */
  async awaitEventMemory(sizeBytes: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    const forget = this.budget.onWaitsEnd(() => resolve(undefined));
    this.#event.release();
    // The event may be a little larger when it is made again.
    this.#event.wait(sizeBytes + OWN_BYTES_MAX, () => resolve(undefined));
    await promise;
    forget();
    this.checkOpen();
  }

  /**
   * For a response that may be withheld. Pass the result to `send`.
   * @throws {WalrusError} OVERLOADED
   */
  reserve(sizeBytes: number): Message {
    const message = new Message('response', this.#memory, this.#paces.responses);
    if (!message.tryHold(sizeBytes)) throw this.#capacity.overloaded(OVERLOADED_MESSAGE);
    return message;
  }

  /** Resolves once the bytes are sent, or the connection is closed. */
  async send(bytes: Uint8Array, message = this.reserve(0)): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    message.hold(bytes.length);
    const finish = message.watch(
      this.services.context.clock,
      () => this.exchange.sendProgress(),
      () => this.abort(),
    );
    const forget = this.budget.onWaitsEnd(() => resolve(undefined));
    this.exchange.write(bytes, () => resolve(undefined));
    await promise;
    forget();
    finish();
    message.release();
  }

  /** Disconnects the client. */
  abort(): void {
    this.budget.close();
    this.exchange.abort();
  }

  /** Releases what the request holds. */
  end(): void {
    this.#counted?.release();
    this.#body.release();
    this.#event.release();
    this.#capacity.returnPaces(this.exchange.connection, this.#paces);
    this.principal.quota.end();
    this.principal.authenticator.session.end();
  }

  /** @returns false if the time ran out before the work or the connection ended. */
  async #within(timeoutMs: number, start: (done: () => void) => void): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const timer = this.services.context.clock.setTimer(timeoutMs, () => resolve(false));
    const forget = this.budget.onWaitsEnd(() => resolve(true));
    start(() => resolve(true));
    const isInTime = await promise;
    timer.cancel();
    forget();
    return isInTime;
  }
}
