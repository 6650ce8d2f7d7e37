/**
 * Whether Kafka producers still write through this node. Some lose or duplicate records if their
 * connection closes, so a decommission waits for all of them (ADR 0450).
 */
import type { Clock } from '../../../base/system/clock.ts';

/** A producer that is silent for this long has moved, or is unlikely to have a batch in flight. */
export const PRODUCER_QUIET_MS = 30_000;

export class ProducerActivity {
  readonly #clock: Clock;
  #storedMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  noteStoredBatch(): void {
    this.#storedMs = this.#clock.monotonicMs();
  }

  get isRecent(): boolean {
    return this.#clock.monotonicMs() - this.#storedMs < PRODUCER_QUIET_MS;
  }
}
