/** A rolling upgrade, node by node among the other faults, from the latest release. */
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { PREVIOUS_COMMIT, isKnown, previousCommand } from '../upgrade/released.ts';
import { finishUpgrade as askToFinish } from '../launcher/adminPort.ts';
import { WHOLE_MS_MAX } from '../launcher/cluster.ts';
import type { Cluster } from '../launcher/cluster.ts';
import type { LongFault } from './longFaults.ts';
import { waitFor } from '../../scripts/tools/wait.ts';

/** @returns the arguments of node for the latest release; null when the history lacks it. */
export async function releasedCommand(): Promise<string[] | null> {
  return isKnown(PREVIOUS_COMMIT) ? await previousCommand('node') : null;
}

/** Restarts one of the nodes that still run the release. */
export const upgradeNode: LongFault = async ({ cluster, present }, { choice }) => {
  const old = cluster.nodes.filter(({ command }) => command !== present);
  const node = old[choice % old.length];
  if (node === undefined) return [];
  await node.stop();
  cluster.startNode(node, { command: present });
  return [node];
};

/** From then on all that is new may be used, and no node can go back. */
export const finishUpgrade: LongFault = async ({ cluster }) => {
  await reachLevel(cluster);
  return [];
};

/** Waits until all that is new may be used. A cluster whose nodes restart early would wait long. */
export async function reachLevel(cluster: Cluster): Promise<void> {
  await waitFor('the upgrade can be finished', WHOLE_MS_MAX, async () => {
    return (await askToFinish(cluster)) === FEATURE_LEVEL_MAX;
  });
}
