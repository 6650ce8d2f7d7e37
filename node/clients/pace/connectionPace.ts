/**
 * Slows one connection down when its user exceeds a limit: what it sent too fast delays the next
 * read, what it got too fast delays the next answers. It is never an error to be fast.
 *
 * Bytes are counted for every protocol (connection.ts, clientStream.ts). A session says how many
 * requests came (`ClientStream.requested`), and asks the guard about each of them, which counts the
 * connection.
 */
import type { Clock, Timer } from '../../../base/clock.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { Caller } from '../access/accessControl.ts';
import type { ServerContext } from '../serverContext.ts';
import type { Rate, UserPace } from './userPaces.ts';

/** How often a client that waits is told so. */
const TELL_EVERY_MS = 1000;

export interface PaceOwner {
  /** A wait is over. */
  resumed(): void;
  /** The client has to wait, or still has to. */
  slowed(): void;
}

export class ConnectionPace {
  readonly #context: Pick<ServerContext, 'clock' | 'paces'>;
  readonly #caller: Pick<Caller, 'user'>;
  readonly #reading: Wait;
  readonly #answering: Wait;
  /** null before the first request that needs to know who sends it. */
  #user: UserPace | null = null;
  #hasEnded = false;
  /** Most connections never wait, and need not look at their waits for each request. */
  #hasWaited = false;
  /** What was taken before. */
  readonly #early: Record<Rate, number> = {
    produceBytesPerSecond: 0,
    consumeBytesPerSecond: 0,
    requestsPerSecond: 0,
  };

  constructor(
    context: Pick<ServerContext, 'clock' | 'paces'>,
    caller: Pick<Caller, 'user'>,
    owner: PaceOwner,
  ) {
    this.#context = context;
    this.#caller = caller;
    this.#reading = new Wait(context.clock, owner);
    this.#answering = new Wait(context.clock, owner);
  }

  /** Whether more may be read. */
  get mayRead(): boolean {
    return !this.#hasWaited || !this.#reading.isOn;
  }

  /** Whether large answers may be made. */
  get mayAnswer(): boolean {
    return !this.#hasWaited || !this.#answering.isOn;
  }

  /** The most that one answer should have: what the user may get in a second. */
  get answerBytesMax(): number {
    return this.#user?.limitOf('consumeBytesPerSecond') ?? Infinity;
  }

  /** How long the client will have to wait after an answer of this size. */
  waitMsAfter(answerBytes: number): number {
    return this.#user?.waitMsAfter(answerBytes) ?? 0;
  }

  /** Counts the connection at its first request; an error if the user has too many. */
  refusal(): WalrusError | null {
    const isCounted = this.#user?.name === this.#caller.user;
    // A request that outlives its connection must not count it again: nobody would undo that.
    if (isCounted || this.#hasEnded) return null;
    const { paces } = this.#context;
    const user = paces.enter(this.#caller.user);
    if (user instanceof WalrusError) return user;
    if (this.#user !== null) paces.leave(this.#user);
    this.#user = user;
    for (const rate of Object.keys(this.#early) as Rate[]) {
      this.take(rate, this.#early[rate]);
      this.#early[rate] = 0;
    }
    return null;
  }

  take(rate: Rate, amount: number): void {
    if (this.#user === null) {
      this.#early[rate] += amount;
      return;
    }
    const waitMs = this.#user.take(rate, amount);
    if (waitMs <= 0) return;
    const wait = rate === 'consumeBytesPerSecond' ? this.#answering : this.#reading;
    if (wait.isOn) return; // it has a new look at the debt afterwards, with the next bytes
    this.#hasWaited = true;
    wait.begin(waitMs);
    this.#user.waits(rate, waitMs);
  }

  /** The connection has ended. */
  end(): void {
    this.#hasEnded = true;
    this.#reading.end();
    this.#answering.end();
    if (this.#user !== null) this.#context.paces.leave(this.#user);
    this.#user = null;
  }
}

class Wait {
  readonly #clock: Clock;
  readonly #owner: PaceOwner;
  #timer: Timer | null = null;

  constructor(clock: Clock, owner: PaceOwner) {
    this.#clock = clock;
    this.#owner = owner;
  }

  get isOn(): boolean {
    return this.#timer !== null;
  }

  begin(waitMs: number): void {
    // Not at once: a response may be half written.
    if (waitMs > TELL_EVERY_MS) this.#clock.defer(() => this.#owner.slowed());
    this.#timer = this.#clock.setTimer(Math.min(waitMs, TELL_EVERY_MS), () => {
      this.#timer = null;
      if (waitMs > TELL_EVERY_MS) this.begin(waitMs - TELL_EVERY_MS);
      else this.#owner.resumed();
    });
  }

  end(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
