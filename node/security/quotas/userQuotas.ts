/**
 * What users take of this node, each with all its connections together, and whether that is more
 * than their quotas allow (`walrus quota set`). Each node counts separately.
 */
import type { Clock, Timer } from '../../../base/clock.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { UserLimitName } from '../../../base/userLimits.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { Metrics } from '../../metrics/metrics.ts';
import { userLimitOf } from '../../state/access.ts';
import { DEBT_MS_MAX, TokenBucket } from './tokenBucket.ts';

/** How long after a wait a connection still counts as throttled: its backlog is being read. */
const THROTTLE_GRACE_MS = 2000;
const FETCH_TURN_MS_MAX = 300_000;

/** When a connection may get records again, unless the quota changes. */
export interface FetchTurn {
  readonly perSecond: number;
  readonly atMs: number;
}

/** What is limited for a second. */
export type Rate = Exclude<UserLimitName, 'connections'>;

export interface UserQuotasOptions {
  readonly clock: Clock;
  readonly metadata: Pick<MetadataService, 'metadata'>;
  readonly metrics: Metrics;
}

export class UserQuotas {
  readonly #options: UserQuotasOptions;
  /** Users with connections, and those who have just closed the last one. */
  readonly #users = new Map<string, UserQuota>();
  /** Open connections that have been throttled, by client address: when their last wait ends. */
  readonly #throttledUntilMs = new Map<string, number>();

  constructor(options: UserQuotasOptions) {
    this.#options = options;
  }

  /** Adds a connection of a user; an error if there are as many as its limit allows. */
  enter(name: string): UserQuota | WalrusError {
    const user = this.#users.get(name) ?? new UserQuota(name, this.#options);
    const limit = userLimitOf(this.#options.metadata.metadata, name, 'connections');
    if (user.connectionCount >= limit) return tooManyConnections(name, limit);
    user.connectionCount += 1;
    user.forgotten?.cancel();
    this.#users.set(name, user);
    return user;
  }

  /** Removes a connection. The debts of the user stay until they are paid. */
  leave(user: UserQuota): void {
    user.connectionCount -= 1;
    if (user.connectionCount > 0) return;
    const forget = (): void => void this.#users.delete(user.name);
    user.forgotten = this.#options.clock.setTimer(DEBT_MS_MAX, forget);
  }

  /** The connection from this address begins to wait. */
  throttles(address: string, waitMs: number): void {
    const untilMs = this.#options.clock.monotonicMs() + waitMs;
    const before = this.#throttledUntilMs.get(address) ?? untilMs;
    this.#throttledUntilMs.set(address, Math.max(before, untilMs));
  }

  /** The connection from this address has closed. */
  closed(address: string): void {
    this.#throttledUntilMs.delete(address);
  }

  /** Whether a quota may be the reason why a client (`host:port`) has not been heard from. */
  isThrottled(address: string): boolean {
    const untilMs = this.#throttledUntilMs.get(address) ?? Number.NEGATIVE_INFINITY;
    return this.#options.clock.monotonicMs() < untilMs + THROTTLE_GRACE_MS;
  }
}

/** One user. */
export class UserQuota {
  readonly name: string;
  readonly #options: UserQuotasOptions;
  readonly #buckets: Readonly<Record<Rate, TokenBucket>> = {
    produceBytesPerSecond: new TokenBucket(),
    consumeBytesPerSecond: new TokenBucket(),
    requestsPerSecond: new TokenBucket(),
  };
  #fetches: { readonly perSecond: number; readonly bucket: TokenBucket } | null = null;
  connectionCount = 0;
  /** Runs while there is no connection. */
  forgotten: Timer | null = null;

  constructor(name: string, options: UserQuotasOptions) {
    this.name = name;
    this.#options = options;
  }

  /** What the user may take in a second; Infinity without a limit. */
  limitOf(rate: Rate): number {
    return userLimitOf(this.#options.metadata.metadata, this.name, rate);
  }

  /** The user has taken something. @returns how long the connection has to wait. */
  take(rate: Rate, amount: number): number {
    const perSecond = this.limitOf(rate);
    if (perSecond === Infinity) return 0;
    return this.#buckets[rate].take(amount, perSecond, this.#options.clock.monotonicMs());
  }

  /**
   * Queues a Kafka connection that has fetched so many bytes behind the user's others. Unlike a
   * wait, a turn can be far off, so the quota holds for many consumers of large batches, too.
   */
  nextFetchTurn(bytes: number): FetchTurn | null {
    const perSecond = this.limitOf('consumeBytesPerSecond');
    if (perSecond === Infinity) return null;
    if (this.#fetches?.perSecond !== perSecond) {
      this.#fetches = { perSecond, bucket: new TokenBucket(FETCH_TURN_MS_MAX) };
    }
    const nowMs = this.#options.clock.monotonicMs();
    const waitMs = this.#fetches.bucket.take(bytes, perSecond, nowMs);
    return waitMs > DEBT_MS_MAX ? { perSecond, atMs: nowMs + waitMs } : null;
  }

  /** A connection waits because of a limit. */
  waits(rate: Rate, waitMs: number): void {
    this.#options.metrics.userSlowed(this.name, rate, waitMs);
  }
}

function tooManyConnections(name: string, limit: number): WalrusError {
  const message =
    `overloaded: the user ${name} already has as many connections to this node as its quota ` +
    `allows: ${limit}; close one of them, or use another node`;
  return new WalrusError('OVERLOADED', message, { details: { user: name, limit } });
}
