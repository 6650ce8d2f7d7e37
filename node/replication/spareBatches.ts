/**
 * The small batches that a node's leaders hold back for spare members without readers
 * (docs/adr/0113). They leave with the next batch that any segment sends to the same node, and so
 * share its message, wake-up and sync.
 */
import { untilNextMultiple } from '../../base/scheduling/timeGrid.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { NodeId } from '../../base/units.ts';

/** Without such a batch, they leave at the next multiple of this time. */
export const SPARE_INTERVAL_MS = 25;

/** A segment with such batches. */
export interface SpareHolder {
  sendHeld(nodeId: NodeId): void;
}

export class SpareBatches {
  readonly #clock: Clock;
  readonly #holders = new Map<NodeId, Set<SpareHolder>>();
  #hasTimer = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(nodeId: NodeId, holder: SpareHolder): void {
    this.#holders.set(nodeId, (this.#holders.get(nodeId) ?? new Set<SpareHolder>()).add(holder));
    if (this.#hasTimer) return;
    this.#hasTimer = true;
    this.#clock.setTimer(untilNextMultiple(this.#clock, SPARE_INTERVAL_MS), () => {
      this.#hasTimer = false;
      for (const each of this.#holders.keys()) this.flush(each);
    });
  }

  /** Sends all that is held back for a node. */
  flush(nodeId: NodeId): void {
    const holders = this.#holders.get(nodeId);
    if (holders === undefined) return;
    this.#holders.delete(nodeId);
    for (const holder of holders) holder.sendHeld(nodeId);
  }
}
