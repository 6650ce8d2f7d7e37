/**
 * Throttles one connection when its user exceeds a quota: what it sent too fast delays the next
 * read, what it got too fast delays the next responses. It is never an error to be fast.
 *
 * Bytes and requests are counted through ClientStream; for Kafka, see kafka/metering.ts. The
 * connection counts against its user from the first request on (principal.ts).
 */
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { Caller } from '../authorizer.ts';
import { DEBT_MS_MAX } from './tokenBucket.ts';
import type { FetchTurn, Rate } from './usage.ts';
import type { AppliedQuota, CandidateQuota, UserQuota, UserQuotas } from './userQuotas.ts';

/** How often a client that waits is told so. */
const TELL_EVERY_MS = 1000;
/** How long urgent requests wait for the debts of the user's other connections. */
const URGENT_WAIT_MS_MAX = 1000;

export interface QuotaOwner {
  /** A wait is over. */
  resumed(): void;
  /** The client has to wait, or still has to. */
  slowed(): void;
}

interface QuotaContext {
  readonly clock: Clock;
  readonly quotas: UserQuotas;
}

export class ConnectionQuota {
  readonly #context: QuotaContext;
  readonly #caller: Pick<Caller, 'user' | 'address'>;
  readonly #reading: Wait;
  readonly #responding: Wait;
  /** null before the first request that needs to know who sends it. */
  #user: UserQuota | null = null;
  #clientId = '';
  /** null after the user or the client id has changed. */
  #candidates: readonly CandidateQuota[] | null = null;
  #fetchTurn: FetchTurn | null = null;
  #hasEnded = false;
  /** Most connections never wait, and need not look at their waits for each request. */
  #hasWaited = false;
  /** What was taken before. */
  readonly #early: Record<Rate, number> = {
    produceBytesPerSecond: 0,
    consumeBytesPerSecond: 0,
    requestsPerSecond: 0,
  };
  #used: Record<Rate, number> | null = null;

  constructor(context: QuotaContext, caller: Pick<Caller, 'user' | 'address'>, owner: QuotaOwner) {
    this.#context = context;
    this.#caller = caller;
    this.#reading = new Wait(context.clock, owner);
    this.#responding = new Wait(context.clock, owner);
  }

  /** A Kafka client names its id in each request. */
  setClientId(clientId: string): void {
    if (clientId === this.#clientId) return;
    this.#clientId = clientId;
    this.#candidates = null;
  }

  #applied(rate: Rate): AppliedQuota | null {
    if (this.#user === null) return null;
    const { quotas } = this.#context;
    this.#candidates ??= quotas.candidatesOf(this.#user.name, this.#clientId);
    return quotas.applied(this.#user, this.#candidates, rate);
  }

  /** Whether more may be read. */
  get mayRead(): boolean {
    return !this.#hasWaited || !this.#reading.isOn;
  }

  /** Whether large responses may be made. */
  get mayRespond(): boolean {
    return !this.#hasWaited || !this.#responding.isOn;
  }

  /** The most that one response should have: what the user may get in a second. */
  get responseBytesMax(): number {
    return this.#applied('consumeBytesPerSecond')?.perSecond ?? Infinity;
  }

  /** How long the client has to wait before its next request, or before its next Fetch. */
  waitMs(isFetching: boolean): number {
    if (!this.#hasWaited) return 0;
    return Math.max(this.#reading.remainingMs, isFetching ? this.#responding.remainingMs : 0);
  }

  /** Counts a Fetch response to a Kafka client. */
  fetched(bytes: number): void {
    this.take('consumeBytesPerSecond', bytes);
    const quota = this.#applied('consumeBytesPerSecond');
    this.#fetchTurn =
      quota?.usage.nextFetchTurn(bytes, quota.perSecond, this.#context.clock.monotonicMs()) ?? null;
  }

  /** If a Fetch comes before its turn, begins another wait and returns true: it gets no records. */
  defersFetch(): boolean {
    const turn = this.#fetchTurn;
    if (turn === null) return false;
    const earlyMs = turn.atMs - this.#context.clock.monotonicMs();
    if (earlyMs < 1 || turn.perSecond !== this.responseBytesMax) return false;
    this.#wait('consumeBytesPerSecond', Math.min(earlyMs, DEBT_MS_MAX));
    return true;
  }

  /** Counts the connection at its first request; an error if the user has too many. */
  refusal(): WalrusError | null {
    const isCounted = this.#user?.name === this.#caller.user;
    // A request that outlives its connection must not count it again: nobody would undo that.
    if (isCounted || this.#hasEnded) return null;
    const { quotas } = this.#context;
    const user = quotas.enter(this.#caller.user);
    if (user instanceof WalrusError) return user;
    if (this.#user !== null) quotas.leave(this.#user);
    this.#user = user;
    this.#candidates = null;
    for (const rate of Object.keys(this.#early) as Rate[]) {
      this.#chargeOrKeep(rate, this.#early[rate], rate === 'requestsPerSecond');
      this.#early[rate] = 0;
    }
    return null;
  }

  /** @param isUrgent - The connection pays for this amount, but hardly waits for older debts. */
  take(rate: Rate, amount: number, isUrgent = false): void {
    if (amount === 0) return;
    this.#used ??= { produceBytesPerSecond: 0, consumeBytesPerSecond: 0, requestsPerSecond: 0 };
    this.#used[rate] += amount;
    this.#chargeOrKeep(rate, amount, isUrgent);
  }

  /** What the connection has used since the last call, with or without a quota; null if nothing. */
  takeUsed(): Record<Rate, number> | null {
    const used = this.#used;
    this.#used = null;
    return used;
  }

  /** Keeps the amount for later while the user is unknown. */
  #chargeOrKeep(rate: Rate, amount: number, isUrgent: boolean): void {
    if (amount === 0) return;
    if (this.#user === null) {
      this.#early[rate] += amount;
      return;
    }
    this.#charge(rate, amount, isUrgent);
  }

  #charge(rate: Rate, amount: number, isUrgent: boolean): void {
    const quota = this.#applied(rate);
    if (quota === null) return;
    const { usage, perSecond } = quota;
    const debtMs = usage.buckets[rate].take(amount, perSecond, this.#context.clock.monotonicMs());
    if (debtMs <= 0) return;
    const ownMs = (1000 * amount) / perSecond;
    const waitMs = isUrgent ? Math.min(debtMs, Math.max(ownMs, URGENT_WAIT_MS_MAX)) : debtMs;
    this.#wait(rate, waitMs);
  }

  /** Begins to wait for what the user has consumed too fast on any connection. */
  inheritConsumeDebt(): void {
    this.#charge('consumeBytesPerSecond', 0, false);
  }

  #wait(rate: Rate, waitMs: number): void {
    const wait = rate === 'consumeBytesPerSecond' ? this.#responding : this.#reading;
    if (wait.isOn) return; // it has a new look at the debt afterwards, with the next bytes
    this.#hasWaited = true;
    wait.begin(waitMs);
    this.#context.quotas.throttles(this.#caller, rate, waitMs);
  }

  /** The connection has ended. */
  end(): void {
    this.#hasEnded = true;
    this.#reading.end();
    this.#responding.end();
    if (this.#hasWaited) this.#context.quotas.closed(this.#caller.address);
    if (this.#user !== null) this.#context.quotas.leave(this.#user);
    this.#user = null;
  }
}

class Wait {
  readonly #clock: Clock;
  readonly #owner: QuotaOwner;
  #timer: Timer | null = null;
  #untilMs = 0;
  /** Waiting since the client was last told: many short waits delay a backlog like a long one. */
  #unreportedMs = 0;

  constructor(clock: Clock, owner: QuotaOwner) {
    this.#clock = clock;
    this.#owner = owner;
  }

  get isOn(): boolean {
    return this.#timer !== null;
  }

  get remainingMs(): number {
    return this.isOn ? Math.max(0, this.#untilMs - this.#clock.monotonicMs()) : 0;
  }

  begin(waitMs: number): void {
    this.#untilMs = this.#clock.monotonicMs() + waitMs;
    this.#unreportedMs += waitMs;
    if (this.#unreportedMs > TELL_EVERY_MS) {
      this.#unreportedMs = Math.min(waitMs, TELL_EVERY_MS);
      // Not at once: a response may be half written.
      this.#clock.defer(() => this.#owner.slowed());
    }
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
