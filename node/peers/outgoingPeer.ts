/**
 * The connection to one peer address.
 *
 *   idle --send--> connecting --open--> greeting --welcome--> ready
 *     ^                |                    |                   |
 *     |                +------- failure, refusal, close --------+
 *     +---- nothing waits ---- resting (back-off, with jitter) <-+
 */
import { Backoff } from '../../base/scheduling/backoff.ts';
import type { Timer } from '../../base/system/clock.ts';
import { WalrusError } from '../../base/errors.ts';
import type { ByteStream, ConnectHandlers } from '../../base/system/network.ts';
import { hasCapacityFor } from '../../base/scheduling/queueCapacity.ts';
import { FrameDecoder } from '../../protocol/frame.ts';
import {
  HELLO_FRAME_LIMIT_BYTES,
  encodePeerFrame,
  openPeerFrame,
} from '../../protocol/peer/envelope.ts';
import { decodeReceipt, encodeReceiptRequest } from '../../protocol/peer/receipt.ts';
import { Greeting } from './greeting.ts';
import { HELLO_TIMEOUT_MS } from './peerContext.ts';
import type { PeerContext, TroubleLog } from './peerContext.ts';
import { isOtherGeneration } from './generation.ts';
import { ReceiptWatch } from './receipts.ts';

/** The pause after a failure. A peer that comes back is found within the maximum. */
const REST = new Backoff({ minMs: 20, maxMs: 500 });
/** The pause after a refusal, which does not resolve itself soon. */
const REFUSED_REST = new Backoff({ minMs: 20, maxMs: 5000 });
/** If a peer gets messages and says nothing for this long, the connection is replaced. */
const SILENCE_MS = 3_000;
/**
 * How much of a gap between two messages counts as the peer's silence. In a longer one, this node
 * had nothing to say, or got no CPU to read the replies.
 */
const GAP_MS_MAX = 500;

interface Message {
  readonly parts: readonly Uint8Array[];
  readonly onReleased: (() => void) | undefined;
}

interface LaneOptions {
  readonly trouble: TroubleLog;
  readonly onFailed: () => void;
  /** As `ConnectHandlers`. */
  readonly bulkSilenceMs: number | undefined;
}

type State = 'idle' | 'connecting' | 'greeting' | 'ready' | 'resting';

export class OutgoingPeer {
  /** What the peer has sent on its own connections. */
  receivedBytes = 0;
  readonly #address: string;
  readonly #context: PeerContext;
  readonly #trouble: TroubleLog;
  readonly #onFailed: () => void;
  readonly #bulkSilenceMs: number | undefined;
  #state: State = 'idle';
  #stream: ByteStream | undefined;
  /** Of the present connection. */
  #receipts: ReceiptWatch | undefined;
  #greeting: Greeting | undefined;
  #waiting: Message[] = [];
  #waitingBytes = 0;
  #failures = 0;
  #problem: WalrusError | null = null;
  #timer: Timer | undefined;
  #restUntilMs = 0;
  #readySinceMs = 0;
  /** Whether the peer has sent anything since another connection to it last failed. */
  #isHeard = true;
  #silentMs = 0;
  #lastSentMs = 0;
  /**
   * Whether messages from this very address have ever arrived. Other nodes may know the peer by
   * another address.
   */
  #hasSpoken = false;

  constructor(address: string, context: PeerContext, options: LaneOptions) {
    const { trouble, onFailed, bulkSilenceMs } = options;
    this.#bulkSilenceMs = bulkSilenceMs;
    this.#onFailed = onFailed;
    this.#address = address;
    this.#context = context;
    this.#trouble = trouble;
  }

  get isReady(): boolean {
    return this.#state === 'ready';
  }

  /** Why the last attempt to connect failed; null if it succeeded. */
  get problem(): WalrusError | null {
    return this.#problem;
  }

  get queuedBytes(): number {
    return this.#waitingBytes + (this.#stream?.pendingBytes ?? 0);
  }

  /** Sends or queues a message. @returns false when the queue is full. */
  send(parts: readonly Uint8Array[], bytes: number, onReleased?: () => void): boolean {
    this.#checkSilence();
    if (!hasCapacityFor(bytes, this.queuedBytes, this.#context.maxQueueBytes)) return false;
    if (this.#state === 'ready') {
      this.#write(parts, onReleased);
      return true;
    }
    this.#waiting.push({ parts, onReleased });
    this.#waitingBytes += bytes;
    this.open();
    return true;
  }

  /** Connects as soon as it may, unless it has a connection. */
  open(): void {
    if (this.#state === 'idle') this.#connect();
    else if (this.#state === 'resting') this.#planConnect();
  }

  /** The peer has sent something on its own connection. */
  heard(): void {
    this.#hasSpoken = true;
    this.#isHeard = true;
    this.#silentMs = 0;
  }

  /** The peer has connected to this node, so it is up, and there is no need to wait any longer. */
  heardHello(): void {
    if (this.#state !== 'resting') return;
    this.#restUntilMs = 0;
    if (this.#waiting.length > 0) this.#planConnect();
  }

  /**
   * This connection may be stuck, or lead to the peer's former IP address. A recent one is kept, or
   * two nodes whose source addresses vary would make each other reconnect for ever.
   */
  renew(): void {
    const ageMs = this.#context.clock.monotonicMs() - this.#readySinceMs;
    if (this.#state === 'ready' && ageMs >= SILENCE_MS) this.#leave('idle');
  }

  /**
   * Another connection to the peer has failed. After two failures without a word from the peer,
   * this one may be half-open, and TCP would back off for minutes after the peer has returned.
   */
  siblingFailed(): void {
    if (this.#state === 'ready' && this.#hasSpoken && !this.#isHeard) this.#leave('idle');
    this.#isHeard = false;
  }

  stop(): void {
    this.#leave('idle');
  }

  #write(parts: readonly Uint8Array[], onReleased?: () => void): void {
    const frame = encodePeerFrame(parts);
    const last = frame.length - 1; // the stream releases it last
    for (const [i, part] of frame.entries()) {
      this.#receipts?.noteSent(part.length);
      this.#stream?.write(part, i === last ? onReleased : undefined);
    }
  }

  #connect(): void {
    this.#state = 'connecting';
    const helloMs = HELLO_TIMEOUT_MS + this.#context.graceMs();
    this.#setTimer(helloMs, () => {
      this.#fail(connectionFailed(this.#address, `no welcome within ${helloMs} ms`));
    });
    this.#receipts = new ReceiptWatch(this.#context, (waitedMs) => {
      this.#replace('A connection is stuck', `nothing was delivered for ${waitedMs} ms`);
    });
    const handlers = this.#handlers();
    this.#stream = this.#context.network.connect(this.#address, handlers);
    handlers.stream = this.#stream;
  }

  /**
   * The handlers of one connection. They ignore everything once it is no longer the present one.
   */
  #handlers(): ConnectHandlers & { stream: ByteStream | undefined } {
    const decoder = new FrameDecoder({
      maxFrameBytes: HELLO_FRAME_LIMIT_BYTES,
      what: 'peer answer',
      onFrame: (frame) => {
        if (!this.#isPresent(handlers.stream)) return;
        if (this.#receipts?.isStarted === true) this.#onReceipt(frame, this.#receipts);
        else this.#onAnswer(frame);
      },
    });
    const handlers = {
      stream: undefined as ByteStream | undefined,
      bulkSilenceMs: this.#bulkSilenceMs,
      onOpen: () => {
        if (this.#isPresent(handlers.stream)) this.#greet();
      },
      onData: (chunk: Uint8Array) => {
        if (!this.#isPresent(handlers.stream)) return;
        const error = decoder.push(chunk);
        if (error !== null) this.#fail(error);
      },
      onDrain: () => undefined,
      onClose: (error: Error | null) => {
        if (!this.#isPresent(handlers.stream)) return;
        this.#stream = undefined;
        this.#fail(error ?? connectionFailed(this.#address, 'the other side closed it'));
      },
    };
    return handlers;
  }

  #isPresent(stream: ByteStream | undefined): boolean {
    return this.#stream !== undefined && (stream === undefined || this.#stream === stream);
  }

  #greet(): void {
    this.#state = 'greeting';
    this.#greeting = new Greeting(this.#address, this.#context, (payload) =>
      this.#write([payload]),
    );
  }

  #onAnswer(frame: Uint8Array): void {
    if (this.#state !== 'greeting' || this.#greeting === undefined) {
      this.#fail(connectionFailed(this.#address, 'it sent data where only this side may'));
      return;
    }
    const outcome = this.#greeting.take(frame);
    if (outcome.type === 'Welcomed') this.#becomeReady();
    if (outcome.type !== 'Failed') return;
    this.#fail(outcome.error);
    if (outcome.foreignPeer !== undefined) this.#context.onMismatch(outcome.foreignPeer);
  }

  #onReceipt(frame: Uint8Array, receipts: ReceiptWatch): void {
    try {
      receipts.noteReceipt(decodeReceipt(openPeerFrame(frame)));
    } catch (error) {
      if (!(error instanceof WalrusError)) throw error;
      this.#fail(connectionFailed(this.#address, error.message));
    }
  }

  #becomeReady(): void {
    this.#state = 'ready';
    this.#isHeard = true;
    this.#readySinceMs = this.#context.clock.monotonicMs();
    this.#timer?.cancel();
    this.#failures = 0;
    this.#problem = null;
    this.#silentMs = 0;
    if (this.#trouble.clear(this.#address)) {
      this.#context.logger.log('info', 'A peer can be reached again', { peer: this.#address });
    }
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#receipts?.start();
    this.#write([encodeReceiptRequest()]);
    for (const { parts, onReleased } of waiting) this.#write(parts, onReleased);
  }

  #checkSilence(): void {
    if (this.#state !== 'ready' || !this.#hasSpoken) return;
    const nowMs = this.#context.clock.monotonicMs();
    this.#silentMs += Math.min(nowMs - this.#lastSentMs, GAP_MS_MAX);
    this.#lastSentMs = nowMs;
    if (this.#silentMs < SILENCE_MS) return;
    const silenceMs = SILENCE_MS + this.#context.graceMs();
    if (this.#silentMs >= silenceMs)
      this.#replace('A peer is silent', `nothing was heard for ${silenceMs} ms`);
  }

  /** The next message opens a new connection. */
  #replace(problem: string, reason: string): void {
    this.#leave('idle');
    const error = connectionFailed(this.#address, reason);
    this.#trouble.report(this.#address, `${problem}: connecting again`, error);
  }

  #fail(error: Error): void {
    this.#trouble.report(this.#address, 'A peer cannot be reached', error);
    this.#leave('resting');
    this.#failures += 1;
    this.#problem =
      error instanceof WalrusError ? error : connectionFailed(this.#address, error.message);
    const rest = isLasting(error) ? REFUSED_REST : REST;
    const restMs = rest.jitteredMs(this.#failures - 1, this.#context.random);
    this.#restUntilMs = this.#context.clock.monotonicMs() + restMs;
    this.#onFailed();
  }

  #planConnect(): void {
    const restMs = Math.max(0, this.#restUntilMs - this.#context.clock.monotonicMs());
    this.#setTimer(restMs, () => {
      this.#connect();
    });
  }

  #leave(state: 'idle' | 'resting'): void {
    const stream = this.#stream;
    this.#stream = undefined;
    this.#state = state;
    this.#timer?.cancel();
    this.#receipts?.stop();
    this.#receipts = undefined;
    this.#waiting = [];
    this.#waitingBytes = 0;
    stream?.destroy();
  }

  #setTimer(delayMs: number, callback: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#context.clock.setTimer(delayMs, callback);
  }
}

/** Whether a failure is a refusal that stays. Nodes of two generations soon settle theirs. */
function isLasting(error: Error): boolean {
  if (!(error instanceof WalrusError)) return false;
  return error.code !== 'CONNECTION_FAILED' && !isOtherGeneration(error);
}

function connectionFailed(address: string, reason: string): WalrusError {
  return new WalrusError(
    'CONNECTION_FAILED',
    `No connection with the peer at ${address}: ${reason}`,
  );
}
