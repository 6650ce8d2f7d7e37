/**
 * One connection of a Kafka client. Its protocol wants the responses in the order of the requests,
 * and its brokers serve one request after the other. So does this, except that Produce requests
 * which follow each other are served together: their appends begin in order.
 *
 * A client that has many requests in flight, or does not read its responses, is not read from until
 * memory is available again. Every request that has arrived whole is served, also after the
 * connection has closed and while the node stops: a producer with `acks=0` never sends it again.
 * Such producers are also read from after the node has sent them away (`lateRequests.ts`).
 */
import { copyOf } from '../../../base/binary/copy.ts';
import { type WalrusError, isWalrusError } from '../../../base/errors.ts';
import { TURN_COST_MAX } from '../../../base/scheduling/workTurns.ts';
import type { Timer } from '../../../base/system/clock.ts';
import type { StreamHandlers } from '../../../base/system/network.ts';
import { FrameDecoder } from '../../../protocol/frame.ts';
import { encodeResponse } from '../../../protocol/kafka/frames.ts';
import type { KafkaHeader } from '../../../protocol/kafka/frames.ts';
import type { Principal } from '../../security/principal.ts';
import type { Services } from '../../services/services.ts';
import type { ClientStream } from '../clientStream.ts';
import type { Reservation, ResponseBudget } from '../../log/read/responseBudget.ts';
import type { KafkaSessionState } from './call.ts';
import { noteDroppedRequest, noteLateRequest } from './droppedRequests.ts';
import { FetchSessionSlot } from './fetchSessionSlot.ts';
import { HANDSHAKE_GRACE_MS, Handshake } from './handshake.ts';
import { LATE_READ_MS_MAX, isFrameLostIfDropped, isLostIfDropped } from './lateRequests.ts';
import { ClientQuirks } from './quirks/clientQuirks.ts';
import { RackRedirects } from './rackRedirects.ts';
import { FetchRedirects } from './redirects/fetchRedirects.ts';
import { ProduceRedirects } from './redirects/produceRedirects.ts';
import { DEFERRED_FETCH, RequestMeter, isConsuming, DEFERRED_SHARE_FETCH } from './metering.ts';
import { BARE_TOKEN, encodeBareToken, receive, receiveBareToken } from './requests.ts';
import type { ReceivedRequest } from './requests.ts';
import type { Served } from './handlers.ts';

/** The memory that a request takes in addition to its bytes. */
const REQUEST_BYTES = 512;
/** Lengths are signed. */
const FRAME_BYTES_MAX = 2 ** 31 - 1;
/** One read can bring thousands of requests. Beyond this many, they take turns with others. */
const UNPACED_COUNT_MAX = 16;
const PIPELINED_COST = TURN_COST_MAX / 32;
/** kafka-python 2 discards a response that it reads together with the close, and then retries. */
const CLOSE_GAP_MS = 250;
const NOTHING = new Uint8Array(0);

/** A request from its arrival until its response is written. */
interface Entry {
  readonly sizeBytes: number;
  readonly isOfHandshake: boolean;
  /** It arrived after the client was sent away, so the close does not wait for its response. */
  readonly isLate: boolean;
  readonly readMs: number;
  /** How long it waited to be read. */
  readonly unreadMs: number;
  /** The request until it is begun. */
  frame: Uint8Array;
  /** What `frame` says, once it is decoded. */
  received: ReceivedRequest | null;
  /** null: no response yet. */
  response: readonly Uint8Array[] | null;
  /** With this response, the client knows how its handshake went. */
  confirmsHandshake: boolean;
  /** What the response holds until the operating system has taken it. */
  reservation: Reservation | null;
  /** It has been begun, or dropped. */
  onBegun?: () => void;
}

export class KafkaSession implements StreamHandlers {
  readonly #services: Services;
  readonly #stream: ClientStream;
  readonly #principal: Principal;
  readonly #decoder: FrameDecoder;
  readonly #budget: ResponseBudget;
  readonly #state: KafkaSessionState;
  /** In the order of their arrival. Those that are being served come first. */
  readonly #entries: Entry[] = [];
  readonly #ended = Promise.withResolvers<undefined>();
  #readBytes = 0;
  #servedCount = 0;
  /** The request that is being served must be answered before the next one begins. */
  #isAlone = false;
  #inFlightBytes = 0;
  readonly #meter = new RequestMeter();
  readonly #handshake: Handshake;
  #graceTimer: Timer | null = null;
  /** Nothing more is read. */
  #isEnding = false;
  /** The client is being sent away, so requests no longer wait for quotas. */
  #isStopping = false;
  /** The client has sent a request that would have been lost if it had been dropped. */
  #needsLateReads = false;
  /** When a Produce request last ended. */
  #producedMs = -Infinity;
  #closeTimer: Timer | null = null;
  #onServed: (() => void) | null = null;

  constructor(services: Services, stream: ClientStream, principal: Principal) {
    this.#services = services;
    this.#stream = stream;
    this.#principal = principal;
    const { limits, buffers, clock } = services.context;
    this.#handshake = new Handshake(clock, principal.authenticator);
    this.#state = {
      mechanism: null,
      quirks: new ClientQuirks(),
      deferredCommit: null,
      fetches: new FetchSessionSlot(services),
      redirects: new RackRedirects(services, principal),
      fetchRedirects: new FetchRedirects(),
      produceRedirects: new ProduceRedirects(),
      whenBegun: () => this.#whenBegun(),
      hasWaitingRequests: () => this.#entries.length > this.#servedCount,
      reading: () => ({ sizeBytes: this.#readBytes, pausedMs: stream.pausedMs }),
      whenEnded: this.#ended.promise,
    };
    this.#budget = stream.createBudget(buffers, () => this.#inFlightBytes);
    this.#decoder = new FrameDecoder({
      // Some clients send what they have for all partitions at once, whatever the limits.
      maxFrameBytes: Math.min(
        limits.maxKafkaRequestBytes ?? limits.maxNodeInFlightBytes,
        FRAME_BYTES_MAX,
      ),
      what: 'Kafka request',
      remedy: () =>
        'let the client send less at once, or raise --max-node-in-flight-bytes and any memory limit that lowers it',
      isBigEndian: true,
      pool: buffers,
      isMemoryScarce: () => stream.requests.isMemoryScarce,
      onFrame: (frame) => this.#onFrame(frame),
    });
  }

  get isIdle(): boolean {
    if (this.#closeTimer !== null) return false;
    return this.#servedCount === 0 && (this.#graceTimer === null || this.#isEnding);
  }

  /** An ended stream applies no backpressure, so reading stops at the connection's limit. */
  readsAfterEnd(): boolean {
    const { maxConnectionInFlightBytes } = this.#services.context.limits;
    if (this.#inFlightBytes >= maxConnectionInFlightBytes) this.#stopReading();
    return !this.#isEnding;
  }

  get isInHandshake(): boolean {
    return !this.#isEnding && this.#handshake.isInProgress;
  }

  /** Closes at once, unless nothing but a handshake is in progress. */
  abort(): void {
    if (this.isInHandshake && this.#entries.every((each) => each.isOfHandshake)) this.finish();
    else this.#stream.reset();
  }

  /** Sends the client away, after its handshake. Long polls return the available records. */
  finish(): void {
    this.#isStopping = true;
    if (this.isInHandshake) this.#stopReadingAfter(HANDSHAKE_GRACE_MS);
    this.#budget.endWaits();
    this.#advance();
  }

  receiveBuffer(): Uint8Array | null {
    return this.#stream.receiveBufferOf(this.#decoder);
  }

  onData(chunk: Uint8Array): void {
    if (this.#isEnding) return;
    this.#readBytes += chunk.length;
    const error = this.#decoder.push(chunk);
    this.#meter.charge(this.#stream, this.#decoder.begun);
    if (error !== null) this.#closeFor(error);
    this.#balance();
  }

  onDrain(): void {
    this.#advance();
  }

  onEnd(): void {
    this.#budget.pending.noteClientLeft();
    this.#stopReading();
    this.#endIfDone();
  }

  onClose(): void {
    this.#stream.closed();
    this.#stopReading();
    this.#budget.close();
    this.#state.fetches.close();
    this.#advance();
  }

  /** After `onClose`: calls back once all requests are served. */
  whenServed(callback: () => void): void {
    this.#onServed = callback;
    this.#endIfDone();
  }

  #stopReading(): void {
    this.#isEnding = true;
    this.#graceTimer?.cancel();
    this.#ended.resolve(undefined);
    this.#decoder.stop();
  }

  #stopReadingAfter(delayMs: number): void {
    this.#graceTimer ??= this.#services.context.clock.setTimer(delayMs, () => {
      this.#stopReading();
      this.#endIfDone();
    });
  }

  /** Stops reading. A client that needs late reads is only told so, after its last response. */
  #sendAway(): void {
    if (!this.#needsLateReads) this.#stopReading();
    else if (!this.#isEnding && this.#entries[0]?.isLate !== false) {
      this.#stream.end();
      this.#stopReadingAfter(LATE_READ_MS_MAX);
    }
  }

  #advance(): void {
    if (this.#isStopping && !this.isInHandshake) this.#sendAway();
    this.#beginNext();
    this.#balance();
    this.#endIfDone();
  }

  #endIfDone(): void {
    if (!this.#isEnding || this.#entries.length > 0 || this.#closeTimer !== null) return;
    const { clock } = this.#services.context;
    const gapMs = Math.ceil(this.#producedMs + CLOSE_GAP_MS - clock.monotonicMs());
    if (this.#isStopping && this.#stream.isOpen && gapMs > 0) {
      this.#closeTimer = clock.setTimer(gapMs, () => {
        this.#closeTimer = null;
        this.#endIfDone();
      });
      return;
    }
    this.#stream.end();
    this.#onServed?.();
    this.#onServed = null;
  }

  /**
   * A node that is short of memory applies backpressure, because a rejected Produce would be lost
   * or overtaken. Each connection still gets one small request through at a time.
   */
  #balance(): void {
    this.#budget.changed();
    const { length } = this.#entries;
    const isHeld = this.#services.context.budget.isExhausted && length > 0;
    this.#stream.balance(
      this.#decoder,
      this.#inFlightBytes + this.#budget.takenBytes,
      length,
      isHeld,
    );
  }

  #add(bytes: number): void {
    this.#inFlightBytes += bytes;
    this.#services.context.budget.inFlightBytes += bytes;
  }

  /** The protocol has no response to a request that cannot be served. Later ones are dropped. */
  #reject(error: WalrusError): void {
    for (const { sizeBytes, frame, onBegun } of this.#entries.splice(this.#servedCount)) {
      noteDroppedRequest(frame, error, { services: this.#services, principal: this.#principal });
      this.#add(-sizeBytes);
      onBegun?.();
    }
    this.#closeFor(error);
  }

  /** Closes the connection after the pending requests. */
  #closeFor(error: WalrusError): void {
    const { logger, metrics } = this.#services.context;
    metrics.failed('kafka', error.code);
    logger.log('info', 'the connection of a Kafka client is closed', {
      peer: this.#stream.remoteAddress,
      reason: error.message,
    });
    if (!error.retriable) this.#stream.allowOrderlyEnd();
    this.#stopReading();
    this.#endIfDone();
  }

  #onFrame(frame: Uint8Array): void {
    const isOfHandshake = this.#handshake.noteRequest(frame);
    if (
      this.#isStopping &&
      !isOfHandshake &&
      !(this.#needsLateReads && isFrameLostIfDropped(frame, this.#state.quirks))
    ) {
      noteLateRequest(frame, { services: this.#services, principal: this.#principal });
      this.#sendAway();
      this.#endIfDone();
      return;
    }
    const sizeBytes = frame.length + REQUEST_BYTES;
    const entry: Entry = {
      sizeBytes,
      isOfHandshake,
      isLate: this.#isStopping && !isOfHandshake,
      readMs: this.#services.context.clock.monotonicMs(),
      unreadMs: this.#stream.requests.noteArrived(frame.length),
      frame,
      received: null,
      response: null,
      confirmsHandshake: false,
      reservation: null,
    };
    const isNext = this.#entries.length === this.#servedCount;
    this.#entries.push(entry);
    this.#meter.add(frame);
    this.#add(sizeBytes);
    if (isNext && this.#begin(entry)) return;
    entry.frame = copyOf(frame); // it is valid during this call only
    entry.received = null;
  }

  #whenBegun(): Promise<void> {
    const last = this.#entries.slice(this.#servedCount).at(-1);
    if (last === undefined) return Promise.resolve();
    const earlier = last.onBegun;
    return new Promise((resolve) => {
      last.onBegun = () => {
        earlier?.();
        resolve();
      };
    });
  }

  /** Begins what waits and may be served now. */
  #beginNext(): void {
    for (;;) {
      const entry = this.#entries[this.#servedCount];
      if (entry === undefined || !this.#begin(entry)) return;
    }
  }

  /** @returns false if the request has to wait for its turn. */
  #begin(entry: Entry): boolean {
    if (this.#isAlone) return false;
    try {
      const received = (entry.received ??= this.#receive(entry.frame));
      const isAlone = received.served.isConcurrent?.(received.request, this.#services) !== true;
      if (this.#mustWait(received, isAlone)) return false;
      this.#principal.setClientId(received.header.clientId);
      this.#state.quirks.noteRequest(received.served.name, received.header, received.request);
      this.#checkConnection(received.served);
      this.#needsLateReads ||= isLostIfDropped(received, this.#state.quirks);
      this.#isAlone = isAlone;
      this.#servedCount += 1;
      entry.frame = NOTHING;
      entry.received = null;
      void this.#serve(entry, this.#orDeferred(received));
      entry.onBegun?.();
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#reject(error);
    }
    return true;
  }

  #receive(frame: Uint8Array): ReceivedRequest {
    return this.#handshake.expectsBareToken ? receiveBareToken(frame) : receive(frame);
  }

  /** @throws {WalrusError} if the client has to connect again. */
  #checkConnection({ name, isBeforeAuthentication }: Served): void {
    const error = isBeforeAuthentication
      ? null
      : (this.#principal.missingLogin(name) ??
        this.#principal.overload(name) ??
        this.#principal.uncertainty());
    if (error !== null) throw error;
  }

  #orDeferred(received: ReceivedRequest): ReceivedRequest {
    const isDeferred = isConsuming(received.header.key) && this.#stream.throttle.defersFetch();
    const served = received.served.name === 'Fetch' ? DEFERRED_FETCH : DEFERRED_SHARE_FETCH;
    return isDeferred ? { ...received, served } : received;
  }

  #mustWait({ header }: ReceivedRequest, isAlone: boolean): boolean {
    const { isOpen, isCongested, isThrottled } = this.#stream;
    if (isAlone && this.#servedCount > 0) return true;
    if (!isOpen) return false;
    if (this.#isStopping) return isAlone && isCongested;
    return isCongested || (isThrottled && isConsuming(header.key));
  }

  async #serve(entry: Entry, { header, served, request }: ReceivedRequest): Promise<void> {
    const { context } = this.#services;
    const startMs = context.clock.monotonicMs();
    const reservation = this.#budget.reservation();
    if (this.#isAlone && this.#entries.length > UNPACED_COUNT_MAX) await this.#takeTurn();
    const admission = this.#stream.descriptions.admit(served.name, reservation);
    const release = admission === null ? null : await admission;
    let answer: readonly Uint8Array[] = [];
    try {
      // A description changes nothing that a client relies on after it has left.
      const isAbandoned = release !== null && !this.#stream.isOpen;
      const response = isAbandoned
        ? null
        : await served.serve(request, {
            services: this.#services,
            principal: this.#principal,
            session: this.#state,
            reservation,
            api: served.name,
            version: header.version,
            readMs: entry.readMs,
            client: { id: header.clientId, address: this.#stream.remoteAddress },
          });
      entry.confirmsHandshake = this.#handshake.noteResponse(served, header.version, response);
      if (response !== null) answer = this.#encode(served, header, response);
    } catch (error) {
      if (isWalrusError(error)) this.#reject(error);
      else context.onBug(error);
    }
    release?.();
    if (served.name === 'Produce') this.#producedMs = context.clock.monotonicMs();
    entry.response = answer;
    entry.reservation = reservation;
    this.#writeReady();
    reservation.end();
    const durationMs = entry.unreadMs + context.clock.monotonicMs() - startMs;
    const queuedMs = entry.unreadMs + reservation.queuedMs;
    this.#stream.requests.noteServed(served.name, entry.sizeBytes, durationMs - queuedMs);
    context.metrics.requested('kafka', served.name, durationMs, queuedMs);
    this.#advance();
  }

  /** The request was queued, so its bytes are a copy and stay valid meanwhile. */
  async #takeTurn(): Promise<void> {
    const { turns } = this.#services.context;
    await turns.wait(true);
    turns.charge(PIPELINED_COST);
  }

  /** Counts the response against the quota, and tells the client how long it has to wait. */
  #encode(served: Served, header: KafkaHeader, response: object): readonly Uint8Array[] {
    if (served === BARE_TOKEN) return [encodeBareToken(response as Uint8Array)];
    const { api } = served;
    const parts = encodeResponse(api, header, response);
    this.#stream.descriptions.noteResponse(served.name, parts);
    const { throttle } = this.#stream;
    const isFetch = isConsuming(header.key);
    if (isFetch && served !== DEFERRED_FETCH && served !== DEFERRED_SHARE_FETCH)
      throttle.fetched(parts.reduce((sum, { length }) => sum + length, 0));
    const throttleTimeMs = Math.ceil(throttle.waitMs(isFetch));
    if (throttleTimeMs === 0) return parts;
    return encodeResponse(api, header, { ...response, throttleTimeMs });
  }

  /** Writes the responses whose turn it is. */
  #writeReady(): void {
    for (;;) {
      const [first] = this.#entries;
      const response = first?.response ?? null;
      if (first === undefined || response === null) break;
      this.#entries.shift();
      this.#servedCount -= 1;
      this.#add(-first.sizeBytes);
      if (first.confirmsHandshake) this.#stream.allowOrderlyEnd();
      const { reservation } = first;
      for (const [index, part] of response.entries()) {
        if (index < response.length - 1) this.#stream.writeUncounted(part);
        else this.#stream.writeUncounted(part, () => reservation?.noteSent(), reservation?.buffers);
      }
    }
    if (this.#servedCount === 0) this.#isAlone = false;
  }
}
