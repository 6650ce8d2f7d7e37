/**
 * Which disks have turned slow: their syncs take far longer than those of the other nodes, for some
 * time. Compared with the others, because what is slow on one machine is normal on another. Pure.
 */
import type { NodeId } from '../../../base/units.ts';

/** A sync that takes less is not slow, however fast the others are. */
export const SLOW_MS_MIN = 100;
/** How many times longer than on the others. */
const SLOW_FACTOR = 8;
/** How long a disk must be slow before it counts as such... */
export const SLOW_AFTER_MS = 5000;
/** ...and be clearly faster before it counts no more; also one that syncs nothing any more. */
export const FAST_AFTER_MS = 60_000;
/** It must be so many times faster than where slow begins. */
const RETURN_FACTOR = 2;

export class SlowDisks {
  readonly #slow = new Set<NodeId>();
  /** Since when a disk has looked different from what it counts as. */
  readonly #changingMs = new Map<NodeId, number>();

  begin(): void {
    this.#slow.clear();
    this.#changingMs.clear();
  }

  /**
   * Takes how long a sync takes on each node that has said so.
   * @param busyIds - A node that is short of CPU sees its syncs end late on any disk, so it is
   *   compared only with others like it, and not with idle ones that have just joined.
   * @returns the nodes that count as something else now.
   */
  note(
    syncMs: ReadonlyMap<NodeId, number>,
    nowMs: number,
    busyIds: readonly NodeId[] = [],
  ): readonly NodeId[] {
    const changed: NodeId[] = [];
    const busySyncMs = new Map([...syncMs].filter(([id]) => busyIds.includes(id)));
    for (const id of new Set([...syncMs.keys(), ...this.#slow])) {
      const wasSlow = this.#slow.has(id);
      if (this.#looksSlow(id, busySyncMs.has(id) ? busySyncMs : syncMs) === wasSlow) {
        this.#changingMs.delete(id);
        continue;
      }
      const sinceMs = this.#changingMs.getOrInsert(id, nowMs);
      if (nowMs - sinceMs < (wasSlow ? FAST_AFTER_MS : SLOW_AFTER_MS)) continue;
      this.#changingMs.delete(id);
      if (wasSlow) this.#slow.delete(id);
      else this.#slow.add(id);
      changed.push(id);
    }
    return changed;
  }

  isSlow(id: NodeId): boolean {
    return this.#slow.has(id);
  }

  #looksSlow(id: NodeId, syncMs: ReadonlyMap<NodeId, number>): boolean {
    const own = syncMs.get(id);
    const others = [...syncMs].filter(([other]) => other !== id).map(([, ms]) => ms);
    const typical = others.sort((a, b) => a - b)[Math.floor((others.length - 1) / 2)];
    if (own === undefined || typical === undefined) return false;
    const mark = Math.max(SLOW_MS_MIN, SLOW_FACTOR * typical);
    return own >= (this.#slow.has(id) ? mark / RETURN_FACTOR : mark);
  }
}
