/** When balancing waits for other work. Each pause ends, even if its cause does not. Pure. */
import type { NodeId } from '../../../base/units.ts';
import { isAvailable } from '../placement/placement.ts';
import type { Candidate } from '../placement/placement.ts';

/** Longer than the gap between two nodes of a rolling restart. */
export const RESTART_PAUSE_MS = 30_000;
/** An overloaded node cannot wait for hours while a disk is refilled or a node keeps crashing. */
export const PAUSE_MS_MAX = 900_000;

export class Pauses {
  /** When each node was last available, and with which boot. */
  readonly #seen = new Map<NodeId, { diskId: string; bootEpoch: number; atMs: number }>();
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
    for (const node of nodes.filter(isAvailable)) this.#noteAvailable(node, nowMs);
    // An overloaded node may miss heartbeats. Once it is back, its relief must not wait.
    const leftMs = nodes
      .filter((node) => !isAvailable(node))
      .map(({ place }) => this.#seen.get(place.nodeId)?.atMs ?? -Infinity);
    const hasCause =
      isRepairing || nowMs - Math.max(this.#restartedMs, ...leftMs) < RESTART_PAUSE_MS;
    this.#pausedSinceMs = hasCause ? (this.#pausedSinceMs ?? nowMs) : null;
    if (nowMs - (this.#pausedSinceMs ?? -Infinity) >= PAUSE_MS_MAX) return null;
    return isRepairing ? 'Repair' : 'Restart';
  }

  #noteAvailable({ place, bootEpoch }: Candidate, atMs: number): void {
    const before = this.#seen.get(place.nodeId);
    if (before?.diskId !== place.diskId) this.#joinedMs = atMs;
    else if (before.bootEpoch !== bootEpoch) this.#restartedMs = atMs;
    this.#seen.set(place.nodeId, { diskId: place.diskId, bootEpoch, atMs });
  }
}
