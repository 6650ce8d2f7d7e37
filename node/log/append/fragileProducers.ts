/**
 * Tracks the producers that fail if this node goes away. A decommission waits for them (ADR 0450).
 */
import type { Clock } from '../../../base/system/clock.ts';
import type { ProducerConnection } from './handovers.ts';

/** A producer that is silent for this long has moved, or is unlikely to have a batch in flight. */
export const PRODUCER_QUIET_MS = 30_000;

type Connection = Pick<ProducerConnection, 'whenEnded'>;

export class FragileProducers {
  readonly #clock: Clock;
  /** The time of the last use of each open connection. */
  readonly #usedMs = new Map<Connection, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  noteUse(connection: Connection): void {
    if (!this.has(connection))
      void connection.whenEnded.then(() => this.#usedMs.delete(connection));
    this.#usedMs.set(connection, this.#clock.monotonicMs());
  }

  has(connection: Connection): boolean {
    return this.#usedMs.has(connection);
  }

  countActive(): number {
    const sinceMs = this.#clock.monotonicMs() - PRODUCER_QUIET_MS;
    return [...this.#usedMs.values()].filter((atMs) => atMs > sinceMs).length;
  }
}
