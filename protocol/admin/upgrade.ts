/**
 * How far an upgrade is while an earlier release leads the metadata. That leader knows no higher
 * feature level than its own, so it calls the upgrade final. The nodes' versions tell otherwise.
 */
import { FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN } from '../../base/cluster/features.ts';
import { isOldestPeer, predatesOldestPeer } from '../../base/cluster/oldestPeer.ts';
import type { UpgradeStatus } from './types.ts';

interface VersionedNode {
  readonly nodeId: number;
  readonly version: string;
}

/**
 * Returns the highest feature level that a version understands, of those that this one knows.
 * @returns 0 for a version that is too old to run beside this one.
 */
export function levelOfVersion(version: string): number {
  if (predatesOldestPeer(version)) return 0;
  return isOldestPeer(version) ? FEATURE_LEVEL_MIN : FEATURE_LEVEL_MAX;
}

/**
 * Corrects the metadata leader's status if a node runs a later release than the leader.
 * @param nodes - Those whose disks are not lost, also if they are down.
 */
export function withLaterReleases(
  status: UpgradeStatus,
  nodes: readonly VersionedNode[],
): UpgradeStatus {
  const featureLevelMax = Math.max(...nodes.map(({ version }) => levelOfVersion(version)));
  if (featureLevelMax <= status.featureLevelMax) return status;
  const earlier = nodes.filter(({ version }) => levelOfVersion(version) < featureLevelMax);
  const behind = new Set([...status.nodesBehind, ...earlier.map(({ nodeId }) => nodeId)]);
  const nodesBehind = [...behind].sort((a, b) => a - b);
  return { ...status, featureLevelMax, nodesBehind, finalInMs: null };
}

/** Says what an upgrade waits for, as in "it waits for node 3 to ...". */
export function upgradeWaitText({ nodesBehind }: UpgradeStatus): string {
  // A leader that was just rolled back has not registered its version yet.
  const nodes =
    nodesBehind.length === 0
      ? 'the metadata leader'
      : `${nodesBehind.length === 1 ? 'node' : 'nodes'} ${nodesBehind.join(', ')}`;
  return `waits for ${nodes} to run the new version and to respond`;
}
