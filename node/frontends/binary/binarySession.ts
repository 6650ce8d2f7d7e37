/**
 * One connection that uses the binary protocol. Requests are served concurrently, and each response
 * is sent as soon as it is ready. Produce requests reach their partition in the order in which they
 * arrived.
 */
import type { Timer } from '../../../base/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { sizeAdvice } from '../../../base/frameLimit.ts';
import type { ResponseBuffers } from '../../../base/responseBuffers.ts';
import type { StreamHandlers } from '../../../base/network.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import {
  decodeRequest,
  decodeRequestHeader,
  encodeFailure,
  encodeResponse,
} from '../../../protocol/client/frames.ts';
import type { AnyRequest, RequestHeader } from '../../../protocol/client/frames.ts';
import type { AnyApi } from '../../../protocol/client/codec.ts';
import { FrameDecoder } from '../../../protocol/frame.ts';
import type { Guard } from '../../security/guard.ts';
import { Receipts } from '../../coordinators/cursors/receipts.ts';
import { ResponseBudget } from '../../log/read/responseBudget.ts';
import type { Reservation } from '../../log/read/responseBudget.ts';
import { OVERLOADED_MESSAGE } from '../../start/serverContext.ts';
import type { ServerContext } from '../../start/serverContext.ts';
import type { ClientStream } from '../clientStream.ts';
import { raisedFrameLimit } from '../../log/append/recordLimit.ts';
import { dispatch, handshake } from './dispatch.ts';
import type { Dispatched, DispatchServices, ServedRequest } from './dispatch.ts';

/** The correlation id of what answers no request. */
const NO_REQUEST = 0;
/** The memory that a request takes in addition to its bytes. */
const REQUEST_BYTES = 256;
/**
 * Requests whose response size has nothing to do with their own size. A Fetch reserves its room
 * itself: while it waits for records, it needs none.
 */
const LARGE_RESPONSES: ReadonlySet<AnyRequest['name']> = new Set<AnyRequest['name']>([
  'GetNext',
  'Metadata',
  'DescribeTopic',
  'DescribeCluster',
  'DescribeNodes',
  'ListGroups',
  'DescribeGroup',
  'FetchPositions',
  'ListUsers',
  'ListRules',
  'ListUserLimits',
]);

export class BinarySession implements StreamHandlers {
  readonly #services: DispatchServices;
  readonly #context: ServerContext;
  readonly #stream: ClientStream;
  readonly #guard: Guard;
  readonly #decoder: FrameDecoder;
  readonly #room: ResponseBudget;
  /** The largest response so far of each kind that may be large. */
  readonly #responseBytes = new Map<AnyRequest['name'], number>();
  #inFlightBytes = 0;
  #inFlightCount = 0;
  #isEnding = false;
  readonly #receipts: Receipts;
  /** Requests of the chunk that is being read. */
  #cameCount = 0;
  /** The other side has properly announced that no more requests follow. */
  #hasEnded = false;
  /** While a Produce looks up its topic, the following ones wait behind it. */
  #produceQueue: Promise<unknown> | null = null;

  constructor(services: DispatchServices, stream: ClientStream, guard: Guard) {
    this.#services = services;
    this.#context = services.context;
    this.#stream = stream;
    this.#guard = guard;
    this.#receipts = new Receipts(services.context.clock);
    this.#room = new ResponseBudget({
      limitBytes: services.context.limits.maxConnectionInFlightBytes,
      pool: services.context.buffers,
      requestBytes: () => this.#inFlightBytes,
      unsentBytes: () => stream.pendingBytes,
      isSlowed: () => stream.isSlowed,
      wantedBytesMax: () => stream.replyBytesMax,
    });
    this.#decoder = new FrameDecoder({
      maxFrameBytes: services.context.limits.maxFrameBytes,
      raisedLimit: () => raisedFrameLimit(services.context),
      what: 'request',
      remedy: sizeAdvice('send less at once', services.context.limits.maxFrameBytes),
      pool: services.context.buffers,
      onFrame: (frame) => this.#onFrame(frame),
    });
  }

  /**
   * The node is stopping. Requests that still arrive are not begun, as if the connection had broken
   * before them, and long polls are answered with what there is.
   */
  finish(): void {
    this.#isEnding = true;
    this.#room.endWaits();
    this.#endIfDone();
  }

  get isIdle(): boolean {
    return this.#inFlightCount === 0;
  }

  onData(chunk: Uint8Array): void {
    if (this.#isEnding) return;
    const error = this.#decoder.push(chunk);
    this.#receipts.came(this.#cameCount);
    this.#stream.requested(this.#cameCount);
    this.#cameCount = 0;
    if (error !== null) this.#refuse(error);
    this.#balance();
  }

  onDrain(): void {
    this.#balance();
  }

  /** Clients take this for a sign of life, and wait longer for their answers. */
  onSlowed(): void {
    const sign = encodeResponse(APIS.Handshake, NO_REQUEST, handshake(this.#context));
    for (const part of sign) this.#stream.write(part);
  }

  onEnd(): void {
    this.#hasEnded = true;
    this.#isEnding = true;
    this.#endIfDone();
  }

  onClose(error: Error | null): void {
    this.#stream.closed();
    this.#decoder.stop();
    this.#receipts.closed(this.#hasEnded && error === null);
    this.#room.close();
  }

  #balance(): void {
    this.#room.changed();
    this.#stream.balance(this.#inFlightBytes + this.#room.takenBytes, this.#inFlightCount);
  }

  #endIfDone(): void {
    if (this.#isEnding && this.isIdle) this.#stream.end();
  }

  /**
   * Answers with correlation id 0, because there is no request to answer, and then ends the
   * connection.
   */
  #refuse(error: WalrusError): void {
    this.#fail(NO_REQUEST, error);
    this.#isEnding = true;
    this.#decoder.stop();
    this.#endIfDone();
  }

  #onFrame(frame: Uint8Array): void {
    this.#cameCount += 1;
    let header: RequestHeader;
    try {
      header = decodeRequestHeader(frame);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#refuse(error);
      return;
    }
    const sizeBytes = frame.length + REQUEST_BYTES;
    // The check leaves out this request. Otherwise, one as large as the limit would never be
    // served.
    const { isExhausted } = this.#context.budget;
    this.#began(sizeBytes);
    try {
      const call = decodeRequest(frame, header);
      if (call.name === 'Produce' && isExhausted) {
        throw new WalrusError('OVERLOADED', OVERLOADED_MESSAGE);
      }
      const refusal = this.#guard.refusal(call);
      if (refusal !== null) throw refusal;
      void this.#serve(header, call, sizeBytes);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#fail(header.correlationId, error);
      this.#ended(sizeBytes);
    }
  }

  #began(sizeBytes: number): void {
    this.#inFlightBytes += sizeBytes;
    this.#inFlightCount += 1;
    this.#context.budget.inFlightBytes += sizeBytes;
  }

  #ended(sizeBytes: number): void {
    this.#inFlightBytes -= sizeBytes;
    this.#inFlightCount -= 1;
    this.#context.budget.inFlightBytes -= sizeBytes;
    this.#balance();
    this.#endIfDone();
  }

  async #serve(header: RequestHeader, call: AnyRequest, sizeBytes: number): Promise<void> {
    const { clock, metrics } = this.#context;
    const startMs = clock.monotonicMs();
    const reservation = this.#room.reservation();
    try {
      const dispatched =
        call.name === 'Authenticate'
          ? { response: await this.#guard.signIn.scram(call.request), handed: null }
          : await this.#inOrder(call, reservation);
      this.#respond(header, call, { ...dispatched, buffers: reservation.buffers });
      this.#guard.served(call, 'done');
    } catch (error) {
      if (isWalrusError(error)) {
        this.#fail(header.correlationId, error);
        this.#guard.served(call, error.code);
      } else this.#context.onBug(error);
    }
    reservation.end();
    metrics.requested('binary', clock.monotonicMs() - startMs);
    this.#ended(sizeBytes);
  }

  /** Begins at once, in this turn, unless it is a Produce and others are waiting to begin. */
  #inOrder(call: ServedRequest, reservation: Reservation): Promise<Dispatched> {
    if (LARGE_RESPONSES.has(call.name)) return this.#withRoom(call, reservation);
    if (call.name === 'JoinGroup') return this.#join(call, reservation);
    if (call.name !== 'Produce') return this.#dispatch(call, reservation);
    const isKnown = this.#services.router.knowsPartition(call.request);
    if (this.#produceQueue === null && isKnown) return this.#dispatch(call, reservation);
    const request = { ...call.request, batches: call.request.batches.slice() };
    return this.#queue({ name: 'Produce', request }, reservation);
  }

  /** A rebalance waits for throttled members, which can take longer than this client would. */
  async #join(
    call: Extract<AnyRequest, { name: 'JoinGroup' }>,
    reservation: Reservation,
  ): Promise<Dispatched> {
    const remindLater = (): Timer =>
      this.#context.clock.setTimer(call.request.sessionTimeoutMs, () => {
        this.onSlowed();
        timer = remindLater();
      });
    let timer = remindLater();
    try {
      return await this.#dispatch(call, reservation);
    } finally {
      timer.cancel();
    }
  }

  #dispatch(call: ServedRequest, reservation: Reservation): Promise<Dispatched> {
    return dispatch(this.#services, call, reservation, this.#stream.remoteAddress);
  }

  /**
   * The size of the response is only known when it is ready. Until then, assume that it is as large
   * as the largest one so far, or for the first one, as a frame may be.
   */
  async #withRoom(call: ServedRequest, reservation: Reservation): Promise<Dispatched> {
    const { maxFrameBytes } = this.#context.limits;
    const leastBytes = this.#responseBytes.get(call.name) ?? maxFrameBytes;
    await reservation.take({ leastBytes, wantedBytes: leastBytes });
    return await this.#dispatch(call, reservation);
  }

  /** Looks up the partition, behind the requests that already wait, and then begins in order. */
  async #queue(
    call: Extract<AnyRequest, { name: 'Produce' }>,
    reservation: Reservation,
  ): Promise<Dispatched> {
    const before = this.#produceQueue ?? Promise.resolve();
    const found = before.then(() => this.#services.router.findPartition(call.request));
    const turn = found.catch(() => undefined); // the request for that partition gets the error
    this.#produceQueue = turn;
    try {
      await found;
      return await this.#dispatch(call, reservation);
    } finally {
      if (this.#produceQueue === turn) this.#produceQueue = null;
    }
  }

  #respond(
    header: RequestHeader,
    call: AnyRequest,
    { response, handed, buffers }: Dispatched & { readonly buffers: ResponseBuffers },
  ): void {
    const api: AnyApi = APIS[call.name];
    if (!this.#stream.isOpen) {
      handed?.settle(false);
      return;
    }
    const onTaken = this.#receipts.wrote(1, handed === null ? [] : [handed]);
    const onReleased = (): void => {
      onTaken?.();
      buffers.release();
    };
    const visible = this.#guard.visible(call.name, response);
    const parts = encodeResponse(api, header.correlationId, visible, header.apiVersion);
    const last = parts.length - 1;
    let bytes = 0;
    for (const [index, part] of parts.entries()) {
      bytes += part.length;
      this.#stream.write(part, index === last ? onReleased : undefined);
    }
    if (handed !== null) this.#context.metrics.read(1, handed.value.length);
    if (!LARGE_RESPONSES.has(call.name)) return;
    const before = this.#responseBytes.get(call.name) ?? 0;
    this.#responseBytes.set(call.name, Math.max(before, bytes));
  }

  #fail(correlationId: number, error: WalrusError): void {
    this.#context.metrics.failed('binary', error.code);
    this.#receipts.wrote(1, []);
    for (const part of encodeFailure(correlationId, error)) this.#stream.write(part);
  }
}
