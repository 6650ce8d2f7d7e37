/**
 * The event loop's end of a connection whose socket is in an I/O thread. Its owner cannot tell it
 * from a `TcpStream`. Bytes that arrive during a pause had credit from before it, and are held.
 */
import { assertDefined } from '../../../../base/assert.ts';
import { copyOf } from '../../../../base/binary/copy.ts';
import { WalrusError } from '../../../../base/errors.ts';
import type { StreamHandlers, StreamSecurity } from '../../../../base/system/network.ts';
import type { ReadTurns } from '../readTurns.ts';
import type { ManagedStream, StreamStart } from '../tcpStream.ts';
import type { Received } from './channel.ts';
import { COMMAND, REPORT } from './messages.ts';
import type { ClonedError, Command, Report } from './messages.ts';
import { ThreadReads } from './threadReads.ts';
import { ThreadWrites, type WriteLink } from './threadWrites.ts';

export interface StreamLink extends WriteLink {
  readonly turns: Pick<ReadTurns, 'read'>;
  /** Calls the stream's `flush` once the present callback and its promises are through. */
  planFlush(stream: ThreadStream): void;
}

type Owner = StreamHandlers & { onOpen?(): void };

/** An owner that has ended its stream gets what comes, however much that is. */
const DRAINING: Parameters<ThreadReads['grant']>[0] = {};

export class ThreadStream implements ManagedStream {
  readonly remoteAddress: string;
  readonly security: StreamSecurity | null;
  readonly refusal: WalrusError | null;
  readonly #id: number;
  readonly #link: StreamLink;
  readonly #reads: ThreadReads;
  readonly #writes: ThreadWrites;
  #handlers: Owner | undefined;
  /** 'destroyed' waits for the thread to confirm. Until then, that may use lent buffers. */
  #state: 'open' | 'ending' | 'destroyed' | 'closed' = 'open';
  #isPaused = false;
  #isYielding = false;
  /** What the owner has not got yet. null is the other side's end. */
  readonly #held: (Uint8Array | null)[] = [];
  #hasCommands = false;
  #progress = { sent: 0, received: 0 };
  readonly #closedCallbacks: (() => void)[] = [];

  constructor(id: number, link: StreamLink, start: StreamStart & { readonly address: string }) {
    this.#id = id;
    this.#link = link;
    this.remoteAddress = start.address;
    this.security = start.security;
    this.refusal = start.refusal;
    this.#reads = new ThreadReads(id, link);
    this.#writes = new ThreadWrites(id, link);
  }

  own(handlers: Owner): void {
    this.#handlers = handlers;
  }

  onceClosed(callback: () => void): void {
    this.#closedCallbacks.push(callback);
  }

  get pendingBytes(): number {
    return this.#writes.pendingBytes;
  }

  /** Like `receiveProgress`, it returns what the thread answered to an earlier call. */
  sendProgress(): number {
    this.#command(COMMAND.REPORT_PROGRESS);
    return this.#progress.sent;
  }

  receiveProgress(): number {
    this.#command(COMMAND.REPORT_PROGRESS);
    return this.#progress.received;
  }

  write(bytes: Uint8Array, onReleased?: () => void): void {
    if (this.#state !== 'open' || bytes.length === 0) return;
    this.#writes.add(bytes, onReleased);
    this.#link.planFlush(this);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#link.planFlush(this);
  }

  /** As `Yielding`. */
  setYielding(isYielding: boolean): void {
    this.#isYielding = isYielding;
    if (!isYielding) this.#link.planFlush(this);
  }

  end(): void {
    if (this.#state !== 'open') return;
    this.#state = 'ending';
    this.#isPaused = false;
    this.#writes.handOver(true);
    this.#command(COMMAND.END);
  }

  destroy(): void {
    this.#abort(COMMAND.DESTROY);
  }

  reset(): void {
    this.#abort(COMMAND.RESET);
  }

  /** Delivers what is held, and gives the thread writes and credit. @returns whether it did. */
  flush(): boolean {
    while (this.#held.length > 0 && this.#isReading) this.#deliver(this.#held.shift() ?? null);
    const hasWrites = this.#writes.hasParts && this.#writes.handOver(false);
    const hasCredit =
      this.#isReading && this.#reads.grant(this.#state === 'open' ? this.#owner : DRAINING);
    const hasCommands = this.#hasCommands;
    this.#hasCommands = false;
    return hasWrites || hasCredit || hasCommands;
  }

  /** Takes a report of the thread about this stream. */
  take({ kind, a, b, bytes, value }: Received<Report>): void {
    switch (kind) {
      case REPORT.OPENED:
        if (this.#state === 'open') this.#owner.onOpen?.();
        break;
      case REPORT.DATA:
        this.#reads.noteArrived(bytes.length);
        this.#arrive(this.#mustHold ? copyOf(bytes) : bytes);
        break;
      case REPORT.FILLED:
        this.#arrive(this.#reads.takeFilled(a));
        break;
      case REPORT.ENDED:
        this.#arrive(null);
        break;
      case REPORT.SENT:
        this.#onSent(a);
        break;
      case REPORT.PROGRESS:
        this.#progress = { sent: a, received: b };
        break;
      default:
        this.close(deserializeError(value as ClonedError | null));
    }
  }

  /** The thread no longer uses anything of the stream. */
  close(error: Error | null): void {
    this.#reads.endLoan();
    // A producer without acknowledgements never sends these requests again.
    while (this.#held.length > 0) this.#deliver(this.#held.shift() ?? null);
    this.#state = 'closed';
    this.#writes.close();
    for (const callback of this.#closedCallbacks) callback();
    this.#owner.onClose(error);
  }

  get #isUsable(): boolean {
    return this.#state === 'open' || this.#state === 'ending';
  }

  get #isReading(): boolean {
    return this.#isUsable && !this.#isPaused && !this.#isYielding;
  }

  get #mustHold(): boolean {
    return !this.#isReading || this.#held.length > 0;
  }

  get #owner(): Owner {
    return assertDefined(this.#handlers, 'A stream has an owner before it is used');
  }

  #arrive(chunk: Uint8Array | null): void {
    if (!this.#isUsable) return;
    if (this.#mustHold) this.#held.push(chunk);
    else this.#deliver(chunk);
    this.#link.planFlush(this);
  }

  #deliver(chunk: Uint8Array | null): void {
    const owner = this.#owner;
    if (chunk !== null) {
      if (this.#state === 'ending' && owner.readsAfterEnd?.() !== true) return;
      this.#link.turns.read(this, chunk.length);
      owner.onData(chunk);
    } else if (this.#state === 'open') {
      if (owner.onEnd === undefined) this.end();
      else owner.onEnd();
    }
  }

  #onSent(position: number): void {
    this.#writes.noteSent(position);
    if (this.#writes.hasParts) this.#link.planFlush(this);
    else if (this.#state === 'open' && this.pendingBytes === 0) this.#owner.onDrain();
  }

  #abort(kind: Command): void {
    if (!this.#isUsable) return;
    this.#command(kind);
    this.#state = 'destroyed';
    this.#held.length = 0;
    this.#writes.drop();
  }

  #command(kind: Command): void {
    if (!this.#isUsable) return;
    this.#link.channel.send({ kind, id: this.#id });
    this.#hasCommands = true;
    this.#link.planFlush(this);
  }
}

function deserializeError(error: ClonedError | null): WalrusError | null {
  return error && new WalrusError(error.code, error.message, { details: error.details });
}
