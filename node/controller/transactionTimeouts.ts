/**
 * The metadata leader aborts transactions at their timeout (T4), and forgets idle transactional
 * ids. It times a transaction from when it first saw it, by its own monotonic clock, so no wrong
 * clock aborts one early.
 */
import type { Clock } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { TransactionalId } from '../state/transactions.ts';
import type { TransactionStep } from '../state/transactionSteps.ts';
import { Sweep } from './sweep.ts';

const HOUR_MS = 3_600_000;
/** Kafka's `transactional.id.expiration.ms`. */
export const ID_IDLE_MS = 7 * 24 * HOUR_MS;
const INTERVAL_MS = 500;
/** Ids that one pass looks at for their expiry, and the steps of its command. */
const LOOKED_AT_COUNT_MAX = 1000;
const STEP_COUNT_MAX = 250;

export interface TransactionTimeoutsOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metadata: MetadataService;
  /** The time by most nodes' clocks; null when it is not known. */
  readonly wallMs: () => number | null;
}

interface Sighting {
  readonly producerId: number;
  readonly number: number;
  readonly sinceMs: number;
}

export class TransactionTimeouts {
  readonly #options: TransactionTimeoutsOptions;
  readonly #ids = new Sweep<TransactionalId>();
  /** The open transactions, by transactional id. */
  #seen = new Map<string, Sighting>();
  #nextMs = 0;

  constructor(options: TransactionTimeoutsOptions) {
    this.#options = options;
  }

  pass(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + INTERVAL_MS;
    const steps = [...this.#timedOut(nowMs), ...this.#expired()].slice(0, STEP_COUNT_MAX);
    if (steps.length > 0) void this.#propose(steps);
  }

  #timedOut(nowMs: number): TransactionStep[] {
    const { byId, unfinished } = this.#options.metadata.state.transactions;
    const seen = new Map<string, Sighting>();
    const steps: TransactionStep[] = [];
    for (const transactionalId of unfinished) {
      const { open = null, timeoutMs = 0 } = byId.get(transactionalId) ?? {};
      if (open === null) continue;
      const { producerId, number } = open;
      const before = this.#seen.get(transactionalId);
      const sinceMs =
        before?.producerId === producerId && before.number === number ? before.sinceMs : nowMs;
      seen.set(transactionalId, { producerId, number, sinceMs });
      if (nowMs - sinceMs >= timeoutMs)
        steps.push({ type: 'Abort', transactionalId, producerId, number });
    }
    this.#seen = seen;
    return steps;
  }

  #expired(): TransactionStep[] {
    const { byId, unfinished } = this.#options.metadata.state.transactions;
    const nowMs = byId.size === 0 ? null : this.#options.wallMs();
    if (nowMs === null) return [];
    return [...this.#ids.next(byId, LOOKED_AT_COUNT_MAX)]
      .filter(
        ({ transactionalId, usedAtMs }) =>
          nowMs - usedAtMs >= ID_IDLE_MS && !unfinished.has(transactionalId),
      )
      .map(({ transactionalId, usedAtMs }) => ({ type: 'Expire', transactionalId, usedAtMs }));
  }

  async #propose(steps: readonly TransactionStep[]): Promise<void> {
    const { metadata, logger, clock } = this.#options;
    try {
      await metadata.asLeader()({ type: 'Transact', steps, nowMs: Math.floor(clock.wallMs()) });
      for (const { type, transactionalId } of steps) {
        if (type === 'Abort')
          logger.log('info', 'a transaction has timed out', { transactionalId });
      }
    } catch (error) {
      if (!isWalrusError(error)) throw error; // a later pass finds them again
    }
  }
}
