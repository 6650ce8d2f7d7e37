/** Decides which nodes need relief, from the measured utilization of their event loops. Pure. */
import type { NodeId } from '../../../base/units.ts';
import { MovingMedian } from './movingMedian.ts';

/** Below this, requests rarely wait for the loop, so a move costs clients more than it gains. */
export const STRAINED_PERCENT = 50;

interface Measurement {
  readonly nodeId: NodeId;
  readonly busyPercent: number | undefined;
}

export class Pressure {
  readonly #utilizations = new Map<NodeId, MovingMedian>();

  /** The nodes that were strained in most of their recent samples. */
  get pressuredIds(): NodeId[] {
    return [...this.#utilizations].flatMap(([id, { value }]) =>
      value >= STRAINED_PERCENT ? id : [],
    );
  }

  /** A node without a measurement keeps its samples: overload can make it miss a report. */
  addSample(measurements: readonly Measurement[]): void {
    for (const { nodeId, busyPercent } of measurements) {
      if (busyPercent === undefined) continue;
      const utilization = this.#utilizations.getOrInsertComputed(nodeId, () => new MovingMedian());
      utilization.add(busyPercent);
      utilization.endSample();
    }
  }

  /** Forgets all other nodes. */
  keepNodes(ids: readonly NodeId[]): void {
    for (const id of this.#utilizations.keys())
      if (!ids.includes(id)) this.#utilizations.delete(id);
  }
}
