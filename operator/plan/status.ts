/** The status to write: the last one with what has changed. */
import type { Condition } from '../api/conditions.ts';
import type { WalrusClusterStatus } from '../api/walrusCluster.ts';
import { createdFirstUserOf } from '../desired/firstUser.ts';
import { bootstrapAddressOf, podName, selectorOf } from '../desired/names.ts';
import type { Desired } from '../desired/types.ts';
import type { Observed } from '../observe/types.ts';
import { toClusterStatus } from './grants/storageQuotas.ts';
import { bootstrapServers } from './listeners.ts';
import { moveStatusOf } from './move/moveStatus.ts';
import { storeStatusOf } from './objectStore.ts';
import { certificateStatusOf } from './security/certificateStatus.ts';
import { situationOf } from './situation.ts';
import type { Place } from './situation.ts';
import type { Plan } from './types.ts';
import { missingSinceMs } from './volumes/missingDisk.ts';

export function statusOf(desired: Desired, observed: Observed, plan: Plan): WalrusClusterStatus {
  const { cluster, nowMs } = observed;
  const situation = situationOf(observed);
  const { places, leader, clusterId } = situation;
  const now = new Date(nowMs).toISOString();
  const versions = new Set(places.flatMap(({ node }) => node?.version ?? []));
  const [version] = versions;
  return {
    observedGeneration: cluster.metadata.generation,
    replicas: places.length,
    readyReplicas: places.filter(({ pod }) => pod?.isReady === true).length,
    selector: Object.entries(selectorOf(cluster))
      .map(([key, value]) => `${key}=${value}`)
      .join(','),
    ...(version === undefined || versions.size > 1 ? {} : { version }),
    ...(desired.version === null ? {} : { targetVersion: desired.version }),
    ...featureLevelOf(observed),
    ...(clusterId === null ? {} : { clusterId }),
    ...firstUserOf(observed),
    ...(leader === null ? {} : { leader: podName(cluster, leader) }),
    nodes: places.map((place) => ({
      ...nodeStatus(observed, place),
      ...volumeOf(observed, place),
      ...holdOf(observed, place),
    })),
    bootstrapServers: bootstrapAddressOf(cluster),
    ...listenersOf(observed),
    ...certificateStatusOf(observed),
    ...storeStatusOf(observed),
    ...toClusterStatus(observed.admin.cluster?.storageQuotas),
    ...moveStatusOf(situation),
    ...operationOf(cluster.status, plan, now),
    conditions: conditions(cluster.status, plan, now),
  };
}

/** It never falls, so a node that lags, or none at all, leaves it as it was. */
function featureLevelOf({ admin, cluster }: Observed): Pick<WalrusClusterStatus, 'featureLevel'> {
  const reported = admin.cluster?.featureLevel ?? 0;
  const featureLevel = Math.max(reported, cluster.status?.featureLevel ?? 0);
  return featureLevel === 0 ? {} : { featureLevel };
}

function firstUserOf({ cluster }: Observed): Pick<WalrusClusterStatus, 'firstUser'> {
  const firstUser = createdFirstUserOf(cluster);
  return firstUser === undefined ? {} : { firstUser };
}

/** Those that have an address. */
function listenersOf(observed: Observed): Pick<WalrusClusterStatus, 'listeners'> {
  const listeners = bootstrapServers(observed);
  return listeners.length === 0 ? {} : { listeners };
}

function nodeStatus(
  { cluster }: Observed,
  { ordinal, pod, node, member }: Place,
): WalrusClusterStatus['nodes'][number] {
  return {
    nodeId: ordinal,
    pod: podName(cluster, ordinal),
    ready: pod?.isReady === true,
    ...(node === null ? {} : { phase: node.phase, version: node.version }),
    ...(node === null || node.diskId === null ? {} : { diskId: node.diskId }),
    ...(member === null ? {} : { role: member.role, caughtUp: member.isCaughtUp }),
    ...(member === null || member.zone === '' ? {} : { zone: member.zone }),
  };
}

function volumeOf(
  { localities }: Observed,
  { ordinal }: Place,
): Pick<WalrusClusterStatus['nodes'][number], 'volume'> {
  const found = localities?.get(ordinal);
  return found === undefined ? {} : { volume: found.verdict };
}

function holdOf(observed: Observed, place: Place): { readonly diskMissingSince?: string } {
  const sinceMs = missingSinceMs(observed, place);
  return sinceMs === null ? {} : { diskMissingSince: new Date(sinceMs).toISOString() };
}

function operationOf(
  last: WalrusClusterStatus | undefined,
  { operation }: Plan,
  now: string,
): Pick<WalrusClusterStatus, 'operation'> {
  if (operation === null) return {};
  const { kind, ordinal, step, blockedBy } = operation;
  const before = last?.operation;
  const isSame = before?.kind === kind && before.ordinal === (ordinal ?? undefined);
  const startedAt = isSame ? before.startedAt : now;
  return {
    operation: {
      kind,
      ...(ordinal === null ? {} : { ordinal }),
      step,
      startedAt,
      ...(blockedBy === null ? {} : { blockedBy }),
    },
  };
}

/** The time of a condition is that of its last change of status, as in Kubernetes. */
function conditions(
  last: WalrusClusterStatus | undefined,
  plan: Plan,
  now: string,
): readonly Condition[] {
  return plan.conditions.map((condition) => {
    const before = last?.conditions.find(({ type }) => type === condition.type);
    const isSame = before?.status === condition.status;
    return { ...condition, lastTransitionTime: isSame ? before.lastTransitionTime : now };
  });
}
