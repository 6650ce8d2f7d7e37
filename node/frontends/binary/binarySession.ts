/**
 * One connection that uses the binary protocol. Requests are served concurrently, and each response
 * is sent as soon as it is ready. Produce requests reach their partition in the order in which they
 * arrived.
 */
import { copyOf } from '../../../base/binary/copy.ts';
import type { Timer } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { requestSizeAdvice } from '../../../base/net/frameLimit.ts';
import type { StreamHandlers } from '../../../base/system/network.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import {
  decodeRequest,
  decodeRequestHeader,
  encodeFailure,
  encodeResponse,
} from '../../../protocol/client/frames.ts';
import type { AnyRequest, RequestHeader } from '../../../protocol/client/frames.ts';
import type { AnyApi } from '../../../protocol/client/codec.ts';
import { FREE_PING_EVERY_MS } from '../../../protocol/client/ping.ts';
import type { ProduceRequest, ProduceResponse } from '../../../protocol/client/produce.ts';
import { FrameDecoder } from '../../../protocol/frame.ts';
import { Receipts } from '../../coordinators/cursors/receipts.ts';
import type { ResponseBudget } from '../../log/read/responseBudget.ts';
import type { Reservation } from '../../log/read/responseBudget.ts';
import type { Principal } from '../../security/principal.ts';
import type { TopicWriter } from '../../services/produceService.ts';
import type { Services } from '../../services/services.ts';
import { OVERLOADED_MESSAGE } from '../../server/serverContext.ts';
import type { FrontendContext } from '../../server/serverContext.ts';
import type { ClientStream } from '../clientStream.ts';
import type { ProduceInTransactionRequest } from '../../../protocol/client/transactions.ts';
import { retryUnenlisted } from './lateBatches.ts';
import { claimOf, dispatch, handshake } from './dispatch.ts';
import type { Dispatched, ServedRequest } from './dispatch.ts';

/** The correlation id of a response to no request. */
const NO_REQUEST = 0;
/** The memory that a request takes in addition to its bytes. */
const REQUEST_BYTES = 256;
/**
 * Requests whose response size has nothing to do with their own size. A Fetch reserves its memory
 * itself: while it waits for records, it needs none.
 */
const LARGE_RESPONSES: ReadonlySet<AnyRequest['name']> = new Set<AnyRequest['name']>([
  'GetNext',
  'Metadata',
  'DescribeTopic',
  'DescribeCluster',
  'DescribeNodes',
  'DescribeLoad',
  'ListGroups',
  'ListClients',
  'TopClients',
  'ListConsumers',
  'DescribeGroup',
  'ListQueues',
  'ListFailed',
  'DescribeQueue',
  'FetchPositions',
  'ListTransactions',
  'DescribeTransaction',
  'ListUsers',
  'ListRules',
  'ListUserLimits',
  'ListStorageQuotas',
  'CallSchemaRegistry',
  'ListMirrors',
  'ListMirroredOffsets',
  'ExportQueue',
  'DescribeMirror',
]);
const APPENDS = new Set<AnyRequest['name']>(['Produce', 'ProduceInTransaction', 'AppendMirrored']);
const BEFORE_LOGIN: ReadonlySet<string> = new Set(['Handshake', 'Authenticate', 'Ping']);

export class BinarySession implements StreamHandlers {
  readonly #services: Services;
  readonly #context: FrontendContext;
  readonly #stream: ClientStream;
  readonly #principal: Principal;
  readonly #decoder: FrameDecoder;
  readonly #budget: ResponseBudget;
  /** The largest response so far of each kind that may be large. */
  readonly #responseBytes = new Map<AnyRequest['name'], number>();
  #inFlightBytes = 0;
  #inFlightCount = 0;
  #isEnding = false;
  readonly #receipts: Receipts;
  /** Requests of the chunk that is being read. */
  #cameCount = 0;
  /** How many of them no quota counts. */
  #freeCount = 0;
  #freePingMs = -Infinity;
  /** The other side has properly announced that no more requests follow. */
  #hasEnded = false;
  /** It has asked a queue for jobs. */
  #isWorker = false;
  /** While a Produce looks up its topic, the following ones wait behind it. */
  #produceQueue: Promise<unknown> | null = null;

  constructor(services: Services, stream: ClientStream, principal: Principal) {
    this.#services = services;
    this.#context = services.context;
    this.#stream = stream;
    this.#principal = principal;
    this.#receipts = new Receipts(services.context.clock);
    this.#budget = stream.createBudget(services.context.buffers, () => this.#inFlightBytes);
    this.#decoder = new FrameDecoder({
      maxFrameBytes: services.context.limits.maxFrameBytes,
      raisedLimit: () => services.node.raisedFrameBytes,
      what: 'request',
      remedy: requestSizeAdvice,
      pool: services.context.buffers,
      isMemoryScarce: () => stream.requests.isMemoryScarce,
      onFrame: (frame) => this.#onFrame(frame),
    });
  }

  /**
   * The node is stopping. Requests that still arrive are not begun, as if the connection had broken
   * before them, and long polls return the records that are available.
   */
  finish(): void {
    this.#isEnding = true;
    this.#decoder.stop();
    this.#budget.endWaits();
    this.#endIfDone();
  }

  get isIdle(): boolean {
    return this.#inFlightCount === 0;
  }

  receiveBuffer(): Uint8Array | null {
    return this.#stream.receiveBufferOf(this.#decoder);
  }

  onData(chunk: Uint8Array): void {
    if (this.#isEnding) return;
    const error = this.#decoder.push(chunk);
    this.#receipts.came(this.#cameCount);
    this.#stream.requested(this.#cameCount - this.#freeCount);
    this.#freeCount = 0;
    this.#cameCount = 0;
    if (error !== null) this.#reject(error);
    this.#balance();
  }

  onDrain(): void {
    this.#balance();
  }

  /** Clients take this for a sign of life, and wait longer for their responses. */
  onThrottled(): void {
    const sign = encodeResponse(APIS.Handshake, NO_REQUEST, handshake(this.#services));
    for (const part of sign) this.#stream.write(part);
  }

  onEnd(): void {
    this.#hasEnded = true;
    this.#budget.pending.noteClientLeft();
    // A worker that has left would get the next job, which would wait for its lock to expire.
    if (this.#isWorker) this.#budget.endWaits();
    this.#isEnding = true;
    this.#endIfDone();
  }

  onClose(error: Error | null): void {
    this.#stream.closed();
    this.#decoder.stop();
    this.#receipts.closed(this.#hasEnded && error === null);
    this.#budget.close();
  }

  #balance(): void {
    this.#budget.changed();
    // Pings and heartbeats must still be read while fetches wait behind other clients.
    const takenBytes = this.#budget.isInLine ? 0 : this.#budget.takenBytes;
    this.#stream.balance(this.#decoder, this.#inFlightBytes + takenBytes, this.#inFlightCount);
  }

  #endIfDone(): void {
    if (this.#isEnding && this.isIdle) this.#stream.end();
  }

  /**
   * Responds with correlation id 0, because no request is at fault, and then ends the
   * connection.
   */
  #reject(error: WalrusError): void {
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
      this.#reject(error);
      return;
    }
    const sizeBytes = frame.length + REQUEST_BYTES;
    // The check leaves out this request. Otherwise, one as large as the limit would never be
    // served.
    const { isExhausted } = this.#context.budget;
    this.#began(sizeBytes);
    try {
      const call = decodeRequest(frame, header);
      if (call.name === 'Ping') this.#notePing();
      const missing = BEFORE_LOGIN.has(call.name) ? null : this.#principal.missingLogin(call.name);
      if (missing !== null) throw missing;
      if (APPENDS.has(call.name) && isExhausted) {
        throw new WalrusError('OVERLOADED', OVERLOADED_MESSAGE);
      }
      void this.#serve(header, call, sizeBytes);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#fail(header.correlationId, error);
      this.#ended(sizeBytes);
    }
  }

  #notePing(): void {
    const nowMs = this.#context.clock.monotonicMs();
    if (nowMs - this.#freePingMs < FREE_PING_EVERY_MS) return;
    this.#freePingMs = nowMs;
    this.#freeCount += 1;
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
    const unreadMs = this.#stream.requests.noteArrived(sizeBytes);
    const startMs = clock.monotonicMs() - unreadMs;
    const reservation = this.#budget.reservation();
    try {
      const dispatched = await this.#inOrder(call, reservation);
      this.#respond(header, call, { ...dispatched, reservation });
    } catch (error) {
      if (isWalrusError(error)) this.#fail(header.correlationId, error);
      else this.#context.onBug(error);
    }
    reservation.end();
    const queuedMs = unreadMs + reservation.queuedMs;
    const durationMs = clock.monotonicMs() - startMs;
    this.#stream.requests.noteServed(call.name, sizeBytes, durationMs - queuedMs);
    metrics.requested('binary', call.name, durationMs, queuedMs);
    this.#ended(sizeBytes);
  }

  /** Begins at once, in this turn, unless it is a Produce and others are waiting to begin. */
  #inOrder(call: AnyRequest, reservation: Reservation): Promise<Dispatched> {
    if (call.name === 'Produce') return this.#produce(call.request);
    if (call.name === 'ProduceInTransaction') return this.#produceIn(call.request, reservation);
    if (call.name === 'Receive') this.#isWorker = true;
    if (call.name === 'JoinGroup') return this.#join(call, reservation);
    if (LARGE_RESPONSES.has(call.name)) return this.#withReservation(call, reservation);
    return this.#dispatch(call, reservation);
  }

  async #produce(request: ProduceRequest): Promise<Dispatched> {
    const writer = this.#services.produce.writer(this.#principal, request.topic);
    const isNext = this.#produceQueue === null && this.#services.node.knowsPartition(request);
    const appended = isNext
      ? writer.append(request)
      : this.#queue(writer, { ...request, batches: copyOf(request.batches) });
    return { response: await appended, handed: null };
  }

  /** Partitions join their transactions concurrently, and the batches still keep their order. */
  async #produceIn(
    { claim: sent, mayEnlistLate = false, ...request }: ProduceInTransactionRequest,
    reservation: Reservation,
  ): Promise<Dispatched> {
    const { produce, node, transactions } = this.#services;
    const claim = claimOf(sent, reservation);
    const writer = produce.writer(this.#principal, request.topic, claim.transactionalId);
    const name = { topic: request.topic, partition: request.partition };
    const isEnlisted = node.isEnlisted(claim, [name]);
    const isLate =
      !isEnlisted && mayEnlistLate && transactions.enlistLate(this.#principal, claim, name);
    const enlisted =
      isEnlisted || isLate ? undefined : transactions.enlist(this.#principal, claim, [name]);
    const held = { ...request, batches: copyOf(request.batches) };
    const stored = this.#queue(writer, held, enlisted);
    return { response: await (isLate ? stored.catch(retryUnenlisted) : stored), handed: null };
  }

  /** A rebalance waits for throttled members, which can take longer than this client would. */
  async #join(
    call: Extract<AnyRequest, { name: 'JoinGroup' }>,
    reservation: Reservation,
  ): Promise<Dispatched> {
    const remindLater = (): Timer =>
      this.#context.clock.setTimer(call.request.sessionTimeoutMs, () => {
        this.onThrottled();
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
    return dispatch(call, { services: this.#services, principal: this.#principal, reservation });
  }

  /**
   * The size of the response is only known when it is ready. Until then, assume that it is as large
   * as the largest one so far, or for the first one, as a frame may be.
   */
  async #withReservation(call: ServedRequest, reservation: Reservation): Promise<Dispatched> {
    const { maxFrameBytes } = this.#context.limits;
    const leastBytes = this.#responseBytes.get(call.name) ?? maxFrameBytes;
    await reservation.take({ leastBytes, wantedBytes: leastBytes });
    const admission = this.#stream.descriptions.admit(call.name, reservation);
    if (admission === null) return await this.#dispatch(call, reservation);
    const release = await admission;
    try {
      return await this.#dispatch(call, reservation);
    } finally {
      release();
    }
  }

  /** Looks up the partition, behind the requests that already wait, and then begins in order. */
  async #queue(
    writer: TopicWriter,
    request: ProduceRequest,
    ready?: Promise<void>,
  ): Promise<ProduceResponse> {
    const before = this.#produceQueue ?? Promise.resolve();
    const found = Promise.all([before, ready]).then(() => writer.findPartition(request.partition));
    const turn = found.catch(() => before); // the request for that partition gets the error
    this.#produceQueue = turn;
    try {
      await found;
      return await writer.append(request);
    } finally {
      if (this.#produceQueue === turn) this.#produceQueue = null;
    }
  }

  #respond(
    header: RequestHeader,
    call: AnyRequest,
    { response, handed, reservation }: Dispatched & { readonly reservation: Reservation },
  ): void {
    const api: AnyApi = APIS[call.name];
    if (!this.#stream.isOpen) {
      handed?.settle(false);
      return;
    }
    const onTaken = this.#receipts.wrote(1, handed === null ? [] : [handed]);
    const onReleased = (): void => {
      onTaken?.();
      reservation.noteSent();
    };
    const parts = encodeResponse(api, header.correlationId, response, header.apiVersion);
    const last = parts.length - 1;
    let bytes = 0;
    for (const [index, part] of parts.entries()) {
      bytes += part.length;
      if (index === last) this.#stream.write(part, onReleased, reservation.buffers);
      else this.#stream.write(part);
    }
    if (!LARGE_RESPONSES.has(call.name)) return;
    this.#stream.descriptions.noteResponse(call.name, parts);
    const before = this.#responseBytes.get(call.name) ?? 0;
    this.#responseBytes.set(call.name, Math.max(before, bytes));
  }

  #fail(correlationId: number, error: WalrusError): void {
    this.#context.metrics.failed('binary', error.code);
    this.#receipts.wrote(1, []);
    for (const part of encodeFailure(correlationId, error)) this.#stream.write(part);
  }
}
