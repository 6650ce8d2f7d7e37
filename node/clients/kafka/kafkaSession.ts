/**
 * One connection of a Kafka client. Its protocol wants the responses in the order of the requests,
 * and its brokers serve one request after the other. So does this, except that Produce requests
 * which follow each other are served together: their appends begin in order.
 *
 * A client that has many requests under way, or does not read its responses, is not read from until
 * there is room again.
 */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { StreamHandlers } from '../../../base/network.ts';
import { FrameDecoder } from '../../../protocol/frame.ts';
import { encodeResponse } from '../../../protocol/kafka/frames.ts';
import type { KafkaHeader } from '../../../protocol/kafka/frames.ts';
import type { Guard } from '../access/guard.ts';
import type { ClientStream } from '../clientStream.ts';
import { ResponseRoom } from '../responseRoom.ts';
import type { KafkaServices, KafkaSessionState } from './call.ts';
import { receive } from './requests.ts';
import type { ReceivedRequest } from './requests.ts';
import type { Served } from './handlers.ts';

/** The memory that a request takes in addition to its bytes. */
const REQUEST_BYTES = 512;
/** Lengths are signed. */
const FRAME_BYTES_MAX = 2 ** 31 - 1;
const NOTHING = new Uint8Array(0);

/** A request from its arrival until its response is written. */
interface Entry {
  readonly sizeBytes: number;
  /** The node had too many requests under way when it came. */
  readonly isOverloaded: boolean;
  /** The request until it is begun. */
  frame: Uint8Array;
  /** What `frame` says, once somebody has looked. */
  received: ReceivedRequest | null;
  /** null: not answered yet. */
  response: readonly Uint8Array[] | null;
  /** The operating system has taken the answer. */
  onSent: (() => void) | undefined;
}

export class KafkaSession implements StreamHandlers {
  readonly #services: KafkaServices;
  readonly #stream: ClientStream;
  readonly #guard: Guard;
  readonly #decoder: FrameDecoder;
  readonly #room: ResponseRoom;
  readonly #state: KafkaSessionState;
  /** In the order of their arrival. Those that are being served come first. */
  readonly #entries: Entry[] = [];
  #servedCount = 0;
  /** The request that is being served must be answered before the next one begins. */
  #isAlone = false;
  #inFlightBytes = 0;
  /** What a request that has not come whole takes beyond the memory of a connection. */
  #excessBytes = 0;
  /** Requests of the chunk that is being read. */
  #cameCount = 0;
  /** The client sends no more. What it has sent is served. */
  #hasEnded = false;
  /** Nothing more is begun. */
  #isEnding = false;

  constructor(services: KafkaServices, stream: ClientStream, guard: Guard) {
    this.#services = services;
    this.#stream = stream;
    this.#guard = guard;
    const { limits, buffers } = services.context;
    this.#state = { mechanism: null, appender: services.produce.appender() };
    const limitBytes = limits.maxConnectionInFlightBytes;
    this.#room = new ResponseRoom({
      limitBytes,
      pool: buffers,
      requestBytes: () => this.#inFlightBytes,
      unsentBytes: () => stream.pendingBytes,
      isSlowed: () => stream.isSlowed,
      wantedBytesMax: () => stream.replyBytesMax,
    });
    this.#decoder = new FrameDecoder({
      // Some clients send what they have for all partitions at once, whatever the limits.
      maxFrameBytes: Math.min(limits.maxNodeInFlightBytes, FRAME_BYTES_MAX),
      what: 'Kafka request',
      remedy: 'let the client send less at once, or raise --max-node-in-flight-bytes',
      isBigEndian: true,
      pool: buffers,
      onFrame: (frame) => this.#onFrame(frame),
    });
  }

  get isIdle(): boolean {
    return this.#servedCount === 0;
  }

  /**
   * The node is stopping. Requests that have not begun are dropped, as if the connection had broken
   * before them, and long polls are answered with what there is.
   */
  finish(): void {
    this.#end();
    this.#room.endWaits();
    this.#endIfDone();
  }

  onData(chunk: Uint8Array): void {
    if (this.#isEnding) return;
    const error = this.#decoder.push(chunk) ?? this.#excess();
    this.#stream.requested(this.#cameCount);
    this.#cameCount = 0;
    if (error !== null) this.#refuse(error);
    this.#balance();
  }

  onDrain(): void {
    this.#beginNext();
    this.#balance();
  }

  onEnd(): void {
    this.#hasEnded = true;
    this.#endIfDone();
  }

  onClose(): void {
    this.#stream.closed();
    this.#end();
    this.#room.close();
  }

  /** An error when large requests that have not come whole take too much, on all connections. */
  #excess(): WalrusError | null {
    const { budget, limits } = this.#services.context;
    const { pendingBytes } = this.#decoder;
    const bytes = Math.max(0, pendingBytes - limits.maxConnectionInFlightBytes);
    budget.excessBytes += bytes - this.#excessBytes;
    this.#excessBytes = bytes;
    if (bytes === 0 || budget.excessBytes <= limits.maxNodeInFlightBytes) return null;
    const message = `Cannot read a Kafka request of over ${pendingBytes} bytes`;
    return new WalrusError('OVERLOADED', `${message}: too many large ones come at once`);
  }

  #end(): void {
    this.#isEnding = true;
    this.#decoder.stop();
    this.#excess();
    for (const { sizeBytes } of this.#entries.splice(this.#servedCount)) this.#add(-sizeBytes);
  }

  #endIfDone(): void {
    const isDone = this.#entries.length === 0;
    if (isDone && (this.#isEnding || this.#hasEnded)) this.#stream.end();
  }

  #balance(): void {
    this.#room.changed();
    this.#stream.balance(this.#inFlightBytes + this.#room.takenBytes, this.#entries.length);
  }

  #add(bytes: number): void {
    this.#inFlightBytes += bytes;
    this.#services.context.budget.inFlightBytes += bytes;
  }

  /** Ends the connection: the protocol has no answer to a request that cannot be served at all. */
  #refuse(error: WalrusError): void {
    const { logger, metrics } = this.#services.context;
    metrics.failed('kafka', error.code);
    logger.log('info', 'the connection of a Kafka client is closed', {
      peer: this.#stream.remoteAddress,
      reason: error.message,
    });
    this.#end();
    this.#endIfDone();
  }

  #onFrame(frame: Uint8Array): void {
    const { isExhausted: isOverloaded } = this.#services.context.budget;
    const sizeBytes = frame.length + REQUEST_BYTES;
    const entry: Entry = {
      sizeBytes,
      isOverloaded,
      frame,
      received: null,
      response: null,
      onSent: undefined,
    };
    const isNext = this.#entries.length === this.#servedCount;
    this.#entries.push(entry);
    this.#cameCount += 1;
    this.#add(sizeBytes);
    if (isNext && this.#begin(entry)) return;
    entry.frame = frame.slice(); // it is valid during this call only
    entry.received = null;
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
    if (this.#isAlone || this.#stream.isCongested) return false;
    try {
      const received = (entry.received ??= receive(entry.frame));
      const isAlone = received.served.isConcurrent?.(received.request, this.#services) !== true;
      if (isAlone && (this.#servedCount > 0 || this.#stream.isSlowed)) return false;
      const overload = received.served.isSigningIn
        ? null
        : this.#guard.overload(received.served.name);
      if (overload !== null) throw overload;
      this.#isAlone = isAlone;
      this.#servedCount += 1;
      entry.frame = NOTHING;
      entry.received = null;
      void this.#serve(entry, received);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#refuse(error);
    }
    return true;
  }

  async #serve(entry: Entry, { header, served, request }: ReceivedRequest): Promise<void> {
    const { context } = this.#services;
    const startMs = context.clock.monotonicMs();
    const reservation = this.#room.reservation();
    let answer: readonly Uint8Array[] = [];
    try {
      const response = await served.serve(request, {
        services: this.#services,
        guard: this.#guard,
        session: this.#state,
        reservation,
        api: served.name,
        version: header.version,
        client: { id: header.clientId, address: this.#stream.remoteAddress },
        isOverloaded: entry.isOverloaded,
      });
      if (response !== null) answer = this.#encode(served, header, response);
    } catch (error) {
      if (isWalrusError(error)) this.#refuse(error);
      else context.onBug(error);
    }
    entry.response = answer;
    entry.onSent = () => reservation.buffers.release();
    this.#writeReady();
    reservation.end();
    context.metrics.requested('kafka', context.clock.monotonicMs() - startMs);
    this.#beginNext();
    this.#balance();
    this.#endIfDone();
  }

  /** A client whose user takes too much is told how long it has to wait. */
  #encode({ api }: Served, header: KafkaHeader, response: object): readonly Uint8Array[] {
    const parts = encodeResponse(api, header, response);
    const bytes = parts.reduce((sum, { length }) => sum + length, 0);
    const throttleTimeMs = Math.ceil(this.#stream.waitMsAfter(bytes));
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
      const last = response.length - 1;
      for (const [index, part] of response.entries())
        this.#stream.write(part, index === last ? first.onSent : undefined);
    }
    if (this.#servedCount === 0) this.#isAlone = false;
  }
}
