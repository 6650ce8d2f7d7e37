/**
 * Decides whether a cluster is too old for this operator. Its nodes and new ones would refuse each
 * other, and a restarted pod gets the new template, so only the status of such a cluster is
 * written. Pure, and it reads only what nodes of every release report.
 */
import { OLDEST_PEER_VERSION, predatesOldestPeer } from '../../../base/cluster/oldestPeer.ts';
import type { Condition } from '../../api/conditions.ts';
import { INITIAL_STATUS, withoutInitialStatus } from '../../api/initialStatus.ts';
import { BOOTSTRAP_DISK_ANNOTATION } from '../../api/walrusCluster.ts';
import type { WalrusCluster, WalrusClusterStatus } from '../../api/walrusCluster.ts';
import { FIRST_ORDINAL, podName } from '../../desired/names.ts';
import type { Observed } from '../../observe/types.ts';

const REASONS = ['VersionTooOld', 'VersionUnknown'] as const;
const CONSEQUENCE = 'This operator leaves the cluster untouched, so it does not heal';

export interface Untouched {
  readonly reason: (typeof REASONS)[number];
  readonly message: string;
}

/** Returns null if the operator may manage the cluster. */
export function whyUntouched(observed: Observed): Untouched | null {
  const versions = listNodes(observed).flatMap(({ version }) => version ?? []);
  const old = [...new Set(versions.filter(predatesOldestPeer))].sort();
  if (old.length > 0) {
    const message = `Nodes run ${old.join(' and ')}, and a cluster can only be upgraded from ${OLDEST_PEER_VERSION}. ${CONSEQUENCE}. Install the operator of ${OLDEST_PEER_VERSION}, upgrade the cluster with it, and then return to this one`;
    return { reason: 'VersionTooOld', message };
  }
  if (versions.length > 0 || !isInherited(observed)) return null;
  const message = `No node responds, so they may run a version before ${OLDEST_PEER_VERSION}. ${CONSEQUENCE} until one responds. If none can start, go back to the previous operator to repair the cluster`;
  return { reason: 'VersionUnknown', message };
}

/** Returns the message of a cluster whose status says that it is left untouched, or null. */
export function findUntouchedMessage({ status }: WalrusCluster): string | null {
  const ready = status?.conditions.find(({ type }) => type === 'Ready');
  return REASONS.some((reason) => reason === ready?.reason) ? (ready?.message ?? '') : null;
}

/** Whether it ran under an earlier operator, and this one has not taken it over yet. */
export function isOfEarlierOperator(cluster: WalrusCluster): boolean {
  const { metadata, status } = withoutInitialStatus(cluster);
  const hasBegun = metadata.annotations?.[BOOTSTRAP_DISK_ANNOTATION] !== undefined;
  // Every operator that runs supported nodes writes this condition.
  return hasBegun && status?.conditions.every(({ type }) => type !== 'PortsClosed') === true;
}

function isInherited({ cluster, statefulSet, pods }: Observed): boolean {
  return isOfEarlierOperator(cluster) && (statefulSet !== null || pods.length > 0);
}

/**
 * A node that does not respond has the version that it last registered with, or else the one in
 * the status. One whose disk is lost starts again without data, so its version does not count.
 */
function listNodes(observed: Observed): WalrusClusterStatus['nodes'] {
  const { cluster, statefulSet, pods, admin } = observed;
  const count = Math.max(statefulSet?.replicas ?? 0, ...pods.map(({ ordinal }) => ordinal));
  return Array.from({ length: count }, (_, index) => {
    const nodeId = FIRST_ORDINAL + index;
    const { version: shown, ...last } =
      cluster.status?.nodes.find((node) => node.nodeId === nodeId) ?? {};
    const member = admin.cluster?.nodes.find((node) => node.nodeId === nodeId);
    const remembered = member?.isDiskLost === true ? undefined : (member?.version ?? shown);
    const version = admin.nodes.get(nodeId)?.version ?? remembered;
    const ready = pods.some(({ ordinal, isReady }) => ordinal === nodeId && isReady);
    const pod = podName(cluster, nodeId);
    return { ...last, nodeId, pod, ready, ...(version !== undefined && { version }) };
  });
}

/**
 * Keeps what the previous operator has noted, because it will continue from there. The other
 * conditions are removed: nobody checks them any more.
 */
export function toUntouchedStatus(observed: Observed, why: Untouched): WalrusClusterStatus {
  const { metadata, status: last = INITIAL_STATUS.WalrusCluster } = observed.cluster;
  const toCondition = (type: Condition['type'], status: Condition['status']): Condition => {
    const before = last.conditions.find((each) => each.type === type && each.status === status);
    const lastTransitionTime = before?.lastTransitionTime ?? new Date(observed.nowMs).toISOString();
    return { type, status, ...why, observedGeneration: metadata.generation, lastTransitionTime };
  };
  const nodes = listNodes(observed);
  return {
    ...last,
    observedGeneration: metadata.generation,
    replicas: nodes.length,
    readyReplicas: nodes.filter(({ ready }) => ready).length,
    nodes,
    conditions: [toCondition('Ready', 'False'), toCondition('UpgradeBlocked', 'True')],
  };
}
