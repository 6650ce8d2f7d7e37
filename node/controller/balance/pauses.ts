/** When balancing waits for other work. Each pause ends, even if its cause does not. Pure. */
import type { NodeId } from '../../../base/units.ts';
import { isAvailable } from '../placement/placement.ts';
import type { Candidate } from '../placement/placement.ts';

/** Longer than the gap between two nodes of a rolling restart. */
export const RESTART_PAUSE_MS = 30_000;
/** An overloaded node cannot wait for hours while a disk is refilled or a node keeps crashing. */
export const PAUSE_MS_MAX = 900_000;

export class Pauses {
  /** Each node's boot, or null while it is unavailable. Absent until it is first available. */
  #boots = new Map<NodeId, number | null>();
  #restartedMs = -Infinity;
  #joinedMs = -Infinity;
  #pausedSinceMs: number | null = null;

  /** When a node was last available for the first time. */
  get joinedMs(): number {
    return this.#joinedMs;
  }

  /** Returns why balancing is paused now. */
  observe(
    nodes: readonly Candidate[],
    isRepairing: boolean,
    nowMs: number,
  ): 'Restart' | 'Repair' | null {
    const boots = new Map<NodeId, number | null>();
    for (const node of nodes) {
      const before = this.#boots.get(node.place.nodeId);
      const boot = isAvailable(node) ? node.bootEpoch : null;
      if (before === undefined && boot === null) continue;
      if (before === undefined) this.#joinedMs = nowMs;
      else if (before !== boot) this.#restartedMs = nowMs;
      boots.set(node.place.nodeId, boot);
    }
    this.#boots = boots;
    const hasCause = isRepairing || nowMs - this.#restartedMs < RESTART_PAUSE_MS;
    this.#pausedSinceMs = hasCause ? (this.#pausedSinceMs ?? nowMs) : null;
    if (nowMs - (this.#pausedSinceMs ?? -Infinity) >= PAUSE_MS_MAX) return null;
    return isRepairing ? 'Repair' : 'Restart';
  }
}
