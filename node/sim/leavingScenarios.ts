/** Nodes that leave the cluster and come back empty, while everything else continues (S6). */
import { isWalrusError } from '../../base/errors.ts';
import { chance, pick } from '../../base/system/random.ts';
import { setLeaving } from '../controller/placement/decommission.ts';
import { metadataLeader, metadataOf } from './stage.ts';
import type { SimCluster } from './simCluster.ts';
import type { Stage } from './stage.ts';

const LEAVE_MS = 4000;
/** How often a decommission is cancelled on its way. */
const CANCEL_PROBABILITY = 0.2;

/**
 * A node is decommissioned. The nemesis starts it again with an empty disk once it has left, which
 * may take longer than the scenario.
 */
export function replaceNode(stage: Stage): number | null {
  const { cluster, random } = stage;
  const leader = metadataLeader(cluster)?.parts;
  if (leader === null || leader === undefined || isAnyLeaving(cluster)) return null;
  const { nodeId } = pick(random, cluster.machines);
  const { metadata, controller } = leader;
  const tell = (isLeaving: boolean): void => {
    const spaceOf = controller.facts.of.bind(controller.facts);
    const options = { metadata, spaceOf, nowMs: Math.floor(cluster.scheduler.nowMs) };
    setLeaving(options, nodeId, isLeaving).catch((error: unknown) => {
      if (!isWalrusError(error)) cluster.bugs.push(error);
    });
  };
  tell(true);
  if (chance(random, CANCEL_PROBABILITY)) stage.later(LEAVE_MS / 4, () => tell(false));
  return LEAVE_MS;
}

/** Whether a decommission has begun and not ended. */
export function isAnyLeaving(cluster: SimCluster): boolean {
  return (metadataOf(cluster)?.leavingNodes.size ?? 0) > 0;
}
