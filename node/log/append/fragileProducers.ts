/**
 * Tracks the producers that can lose, duplicate or reorder records if this node closes their
 * connection. A decommission waits for them (ADR 0450).
 */
import type { Clock } from '../../../base/system/clock.ts';
import type { ProducerConnection } from './handovers.ts';

/** A producer that is silent for this long has moved, or is unlikely to have a batch in flight. */
export const PRODUCER_QUIET_MS = 30_000;

type Connection = Pick<ProducerConnection, 'whenEnded'>;

export class FragileProducers {
  readonly #clock: Clock;
  /** The time of the last acknowledgement on each open connection. */
  readonly #writtenMs = new Map<Connection, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  noteWrite(connection: Connection): void {
    if (!this.#writtenMs.has(connection))
      void connection.whenEnded.then(() => this.#writtenMs.delete(connection));
    this.#writtenMs.set(connection, this.#clock.monotonicMs());
  }

  countActive(): number {
    const sinceMs = this.#clock.monotonicMs() - PRODUCER_QUIET_MS;
    return [...this.#writtenMs.values()].filter((atMs) => atMs > sinceMs).length;
  }
}
