/**
 * Backs off when degrading does not help (U6). A node that still loses time without its work has a
 * fault of its own. One that recovers at once may only have been overloaded, and then the node that
 * took its work is next. So other nodes wait for a cooldown, which doubles while stalls move on.
 * Every node derives it from the verdicts, so it survives a change of the metadata leader.
 */
import { Backoff } from '../../../base/scheduling/backoff.ts';
import type { DegradedNode } from '../../../protocol/peer/health.ts';
import { WINDOW_MS } from './lostTime.ts';

export const COOLDOWN = new Backoff({ minMs: 60_000, maxMs: 1_800_000 });
/**
 * Work takes this long to move and to make another node unwell. Nodes that are degraded within this
 * time of each other share a fault, such as that of their host.
 */
const SAME_FAULT_MS = 4000;

interface Cause extends Pick<DegradedNode, 'nodeId' | 'bootEpoch'> {
  readonly beganMs: number;
  /** 0 once the node has shown that the fault is its own. */
  cooldownMs: number;
}

export class Cooldown {
  #last: Cause | null = null;

  /** Takes the current verdict. */
  note(degraded: readonly DegradedNode[], nowMs: number): void {
    for (const { nodeId, bootEpoch, ageMs, wellMs } of degraded) {
      const beganMs = nowMs - ageMs;
      if (this.#last === null || beganMs >= this.#last.beganMs + SAME_FAULT_MS)
        this.#last = { nodeId, bootEpoch, beganMs, cooldownMs: this.#nextMs(nodeId, beganMs) };
      // By then, what it had lost before its degradation has left the window.
      if (this.#last.nodeId === nodeId && ageMs - wellMs >= WINDOW_MS + SAME_FAULT_MS)
        this.#last.cooldownMs = 0;
    }
  }

  /** @returns the degradation whose cooldown is running, if there is one. */
  cause(nowMs: number): Readonly<Cause> | null {
    if (this.#last === null) return null;
    const ageMs = nowMs - this.#last.beganMs;
    return ageMs >= SAME_FAULT_MS && ageMs < this.#last.cooldownMs ? this.#last : null;
  }

  /** If another node follows soon after a cooldown, the last degradation did not help. */
  #nextMs(nodeId: number, beganMs: number): number {
    const last = this.#last;
    if (last === null || beganMs - last.beganMs >= 2 * last.cooldownMs) return COOLDOWN.minMs;
    return last.nodeId === nodeId ? last.cooldownMs : COOLDOWN.after(last.cooldownMs);
  }
}
