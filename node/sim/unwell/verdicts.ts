/** Watches whom the nodes take for degraded (U5, U6). */
import { Violation } from '../history.ts';
import type { Machine, SimCluster } from '../simCluster.ts';
import { metadataLeader } from '../stage.ts';

const DISAGREEMENT_MS_MAX = 4000;

/** As the metadata leader sees it, unless another observer is given. */
export function degradedIn(cluster: SimCluster, observer = metadataLeader(cluster)): Machine[] {
  const { health } = observer?.parts ?? {};
  return cluster.machines.filter(({ nodeId }) => health?.isDegraded(nodeId) === true);
}

export class Verdicts {
  /** All that a metadata leader has degraded so far. */
  readonly degraded = new Set<Machine>();
  readonly #cluster: SimCluster;
  /** When each node last agreed with the leader, or had no contact with it. */
  readonly #agreedMs = new Map<Machine, number>();

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  /** @throws {Violation} RightNodeDegraded if a node with a lease keeps disagreeing. */
  check(when: string): void {
    const cluster = this.#cluster;
    const { nowMs } = cluster.scheduler;
    const idsOf = (machines: Machine[]): string => machines.map(({ nodeId }) => nodeId).join();
    const verdict = degradedIn(cluster);
    for (const machine of verdict) this.degraded.add(machine);
    for (const machine of cluster.machines) {
      const own = idsOf(degradedIn(cluster, machine));
      if (own === idsOf(verdict) || machine.parts?.session.isFresh !== true)
        this.#agreedMs.set(machine, nowMs);
      if (nowMs - (this.#agreedMs.get(machine) ?? nowMs) < DISAGREEMENT_MS_MAX) continue;
      const views = `[${own}] on node ${machine.nodeId}, but [${idsOf(verdict)}] on the leader`;
      throw new Violation('RightNodeDegraded', `the degraded nodes are ${views}, ${when}`);
    }
  }
}
