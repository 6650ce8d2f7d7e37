/**
 * Client connections of a simulated cluster: byte streams on virtual time. Bytes arrive later, in
 * order, and in pieces of any size. Connections break when the process of a machine dies, or at
 * random. It is deterministic: cuts, delays and resets are drawn from the injected Random.
 */
import { assert } from '../../base/assert.ts';
import { concatBytes } from '../../base/binary/bytes.ts';
import { WalrusError } from '../../base/errors.ts';
import type { ByteStream, Listener, Network, StreamHandlers } from '../../base/system/network.ts';
import { between, chance } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import type { Scheduler } from './scheduler.ts';
import { type LinkProfile, PIECE_BYTES_MAX, SimLink } from './simLink.ts';
import type { SimProcess } from './simProcess.ts';

/**
 * The possible faults. Probabilities are 0..1 for each piece that is sent, times in virtual
 * milliseconds.
 */
export interface StreamFaults {
  readonly resetProbability: number;
  /** Probability that a piece is cut at a random place. */
  readonly cutProbability: number;
  readonly delayMs: { readonly min: number; readonly max: number };
}

export const CALM_STREAMS: StreamFaults = {
  resetProbability: 0,
  cutProbability: 0.3,
  delayMs: { min: 0.02, max: 0.2 },
};

type Accept = (stream: ByteStream) => StreamHandlers;

interface Host {
  readonly process: SimProcess;
  readonly accept: Accept;
}

/** What a stream needs from the network. */
interface StreamContext {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly faults: () => StreamFaults;
}

export class SimStreams {
  /** May be replaced at any time. */
  faults: StreamFaults = CALM_STREAMS;
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #hosts = new Map<string, Host>();
  #streams: SimStream[] = [];
  #acceptedCount = 0;

  constructor(scheduler: Scheduler, random: Random) {
    this.#scheduler = scheduler;
    this.#random = random;
  }

  /** The network of one process life; null for a client outside of all machines. */
  network(process: SimProcess | null): Network {
    return {
      connect: (address, handlers) => this.#connect(process, address, handlers),
      listen: (host, port, accept) => {
        assert(process !== null, 'Only processes listen');
        return Promise.resolve(this.listen(`${host}:${port}`, process, accept));
      },
    };
  }

  /** Accepts connections to an address. Replaces the listener of an earlier process. */
  listen(address: string, process: SimProcess, accept: Accept): Listener {
    const host = { process, accept };
    this.#hosts.set(address, host);
    return {
      port: Number(address.slice(address.lastIndexOf(':') + 1)),
      close: () => {
        if (this.#hosts.get(address) === host) this.#hosts.delete(address);
        return Promise.resolve();
      },
    };
  }

  #connect(
    process: SimProcess | null,
    address: string,
    handlers: StreamHandlers & { onOpen(): void },
  ): ByteStream {
    const around: StreamContext = {
      scheduler: this.#scheduler,
      random: this.#random,
      faults: () => this.faults,
    };
    const near = new SimStream(around, address, process);
    near.own(handlers);
    this.#scheduler.schedule(this.faults.delayMs.max, () => {
      const host = this.#hosts.get(address);
      if (host?.process.isAlive !== true) {
        near.fail(new WalrusError('CONNECTION_FAILED', `Nobody listens on ${address}`));
        return;
      }
      this.#acceptedCount += 1;
      const far = new SimStream(around, `client:${this.#acceptedCount}`, host.process);
      near.pairWith(far);
      this.#streams = this.#streams.filter((stream) => stream.isOpen);
      this.#streams.push(near);
      host.process.enter(() => far.own(host.accept(far)));
      near.enter(() => handlers.onOpen());
    });
    return near;
  }

  /** Puts a client's connection behind a link, in both directions. */
  shape(stream: ByteStream, profile: LinkProfile): void {
    assert(stream instanceof SimStream, 'Only a simulated stream has a link');
    stream.shape(profile);
  }

  /** Breaks the connections of dead processes. Call it after a kill. */
  breakDead(): void {
    for (const stream of this.#streams) stream.breakIfDead();
  }

  /** Breaks every connection. */
  resetAll(): void {
    for (const stream of this.#streams) stream.reset();
    this.#streams = [];
  }
}

class SimStream implements ByteStream {
  readonly remoteAddress: string;
  readonly #around: StreamContext;
  readonly #process: SimProcess | null;
  #other: SimStream | null = null;
  #handlers: StreamHandlers | null = null;
  /** Written but not sent yet. */
  #unsent: Uint8Array[] = [];
  #unsentBytes = 0;
  /** Called when it is sent. */
  /** On a slow link, writes are released only once it has carried them. */
  readonly #onTaken: { endBytes: number; callbacks: (() => void)[] }[] = [];
  #takenBytes = 0;
  readonly #onReleased: (() => void)[] = [];
  /** Arrived but not read, because this side is paused. */
  #arrived: Uint8Array[] = [];
  /** Sent but not arrived, or arrived but not read by the other side. */
  #underWayBytes = 0;
  #lastArrivalMs = 0;
  #profile: LinkProfile | null = null;
  /** Paces what this side reads. */
  #link: SimLink | null = null;
  #isLinkBusy = false;
  #isSendPlanned = false;
  #isPaused = false;
  #hasEnded = false;
  #isOver = false;
  #otherHasEnded = false;

  constructor(around: StreamContext, remoteAddress: string, process: SimProcess | null) {
    this.#around = around;
    this.remoteAddress = remoteAddress;
    this.#process = process;
  }

  get isOpen(): boolean {
    return !this.#isOver;
  }

  get pendingBytes(): number {
    return this.#unsentBytes + this.#underWayBytes;
  }

  own(handlers: StreamHandlers): void {
    this.#handlers = handlers;
  }

  pairWith(far: SimStream): void {
    this.#other = far;
    far.#other = this;
    if (this.#profile !== null) this.shape(this.#profile);
    this.#sendSoon();
  }

  shape(profile: LinkProfile): void {
    this.#profile = profile;
    this.#link = new SimLink(profile, this.#around.random);
    if (this.#other !== null) this.#other.#link = new SimLink(profile, this.#around.random);
  }

  /** Runs a call to the owner in its process: now, later, or never. */
  enter(callback: () => void): void {
    if (this.#process === null) callback();
    else this.#process.enter(callback);
  }

  write(bytes: Uint8Array, onReleased?: () => void): void {
    if (this.#isOver || this.#hasEnded || bytes.length === 0) return;
    this.#unsent.push(bytes);
    this.#unsentBytes += bytes.length;
    if (onReleased !== undefined) this.#onReleased.push(onReleased);
    this.#sendSoon();
  }

  /** Everything that is written in one turn is sent together, then cut at random. */
  #sendSoon(): void {
    if (this.#isSendPlanned || this.#other === null) return;
    this.#isSendPlanned = true;
    this.#around.scheduler.schedule(0, () => {
      this.#isSendPlanned = false;
      this.#send();
    });
  }

  #send(): void {
    if (this.#isOver) return;
    const { random } = this.#around;
    const { resetProbability, cutProbability } = this.#around.faults();
    let bytes = concatBytes(this.#unsent);
    this.#unsent = [];
    this.#unsentBytes = 0;
    this.#underWayBytes += bytes.length;
    const callbacks = this.#onReleased.splice(0);
    if (this.#link === null) this.#release(callbacks);
    else this.#onTaken.push({ endBytes: this.#takenBytes + this.#underWayBytes, callbacks });
    while (bytes.length > 0) {
      if (chance(random, resetProbability)) {
        this.reset();
        return;
      }
      const isCut = bytes.length > 1 && chance(random, cutProbability);
      const length = isCut ? between(random, 1, bytes.length - 1) : bytes.length;
      this.#arriveLater(bytes.slice(0, length));
      bytes = bytes.slice(length);
    }
    if (this.#hasEnded) this.#arriveLater(null);
  }

  /** Bytes that leave this process may be lost later, and it does not learn of that. */
  #release(released: readonly (() => void)[]): void {
    if (released.length === 0) return;
    this.#around.scheduler.schedule(0, () => {
      this.enter(() => {
        for (const release of released) release();
      });
    });
  }

  /** @param piece - null: the end. Pieces stay in order. */
  #arriveLater(piece: Uint8Array | null): void {
    const { scheduler, random, faults } = this.#around;
    const { min, max } = faults().delayMs;
    const atMs = scheduler.nowMs + min + (random.uint32() / 2 ** 32) * (max - min);
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, atMs);
    scheduler.schedule(this.#lastArrivalMs - scheduler.nowMs, () => {
      this.#other?.enter(() => {
        if (piece === null) this.#other?.ended();
        else this.#other?.arrive(piece);
      });
    });
  }

  private arrive(piece: Uint8Array): void {
    if (this.#isOver) return;
    if (this.#link !== null) {
      for (let at = 0; at < piece.length; at += PIECE_BYTES_MAX)
        this.#arrived.push(piece.subarray(at, at + PIECE_BYTES_MAX));
      this.#takeArrived();
    } else if (this.#isPaused) this.#arrived.push(piece);
    else this.#take(piece);
  }

  #take(piece: Uint8Array): void {
    const { length } = piece;
    this.#handlers?.onData(piece);
    piece.fill(0xdb); // so that a view which is used too long is noticed
    this.#other?.taken(length);
    const { scheduler } = this.#around;
    const waitMs = this.#link?.carry(length, scheduler.nowMs) ?? 0;
    if (waitMs === 0) return;
    this.#isLinkBusy = true;
    scheduler.schedule(waitMs, () => {
      this.#isLinkBusy = false;
      this.enter(() => this.#takeArrived());
    });
  }

  /** The other side has read some of our bytes. */
  private taken(length: number): void {
    if (this.#isOver) return;
    this.#underWayBytes -= length;
    this.#takenBytes += length;
    while ((this.#onTaken[0]?.endBytes ?? Infinity) <= this.#takenBytes)
      this.#release(this.#onTaken.shift()?.callbacks ?? []);
    if (this.pendingBytes > 0) return;
    this.#around.scheduler.schedule(0, () => {
      this.enter(() => {
        if (!this.#isOver && this.pendingBytes === 0) this.#handlers?.onDrain();
      });
    });
  }

  sendProgress(): number {
    return this.#takenBytes;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#around.scheduler.schedule(0, () => {
      this.enter(() => this.#takeArrived());
    });
  }

  #takeArrived(): void {
    while (!this.#isPaused && !this.#isLinkBusy && !this.#isOver) {
      const piece = this.#arrived.shift();
      if (piece === undefined) break;
      this.#take(piece);
    }
    if (this.#arrived.length === 0 && this.#otherHasEnded) this.ended();
  }

  /** The other side sends no more. */
  private ended(): void {
    if (this.#isOver) return;
    this.#otherHasEnded = true;
    if (this.#arrived.length > 0) return;
    if (this.#hasEnded) this.#close(null);
    else if (this.#handlers?.onEnd !== undefined) this.#handlers.onEnd();
    else this.end();
  }

  end(): void {
    if (this.#isOver || this.#hasEnded) return;
    this.#hasEnded = true;
    this.#sendSoon();
    if (this.#otherHasEnded) {
      this.#around.scheduler.schedule(0, () => {
        this.enter(() => this.#close(null));
      });
    }
  }

  destroy(): void {
    this.reset();
  }

  /** Both sides find the connection broken. */
  reset(): void {
    const { scheduler, faults } = this.#around;
    const other = this.#other;
    scheduler.schedule(0, () => {
      this.enter(() =>
        this.#close(new WalrusError('CONNECTION_FAILED', 'The connection was reset')),
      );
    });
    scheduler.schedule(faults().delayMs.max, () => other?.fail(brokenError()));
  }

  fail(error: Error): void {
    this.enter(() => this.#close(error));
  }

  breakIfDead(): void {
    for (const side of [this, this.#other]) {
      if (side === null || side.#process?.isAlive !== false) continue;
      const { scheduler, faults } = this.#around;
      scheduler.schedule(faults().delayMs.max, () => side.#other?.fail(brokenError()));
      side.#isOver = true;
    }
  }

  #close(error: Error | null): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#unsent = [];
    this.#unsentBytes = 0;
    this.#arrived = [];
    this.#handlers?.onClose(error);
  }
}

function brokenError(): WalrusError {
  return new WalrusError('CONNECTION_FAILED', 'The connection was reset by the other side');
}
