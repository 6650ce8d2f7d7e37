/** Keeps a restart from stranding a pod, whose volume is on a host that it could not return to. */
import { MOVE_ANNOTATION } from '../api/move.ts';
import { kubectl } from '../desired/names.ts';
import type { KubeApi } from '../kube/api.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import { visibleHost } from '../observe/hostAddresses.ts';
import { whyUnfit } from '../observe/hostFit.ts';
import type { Observed } from '../observe/types.ts';
import { volumeView } from '../observe/volumes.ts';

type Requests = Pick<KubeApi, 'request'>;

/**
 * Checks that a pod could return to its volume. An operator that may not read hosts assumes so.
 * @throws {AdminRefusal}, {KubeError}
 */
export async function checkReturn(
  api: Requests,
  observed: Observed,
  ordinal: number,
): Promise<void> {
  const { cluster, pods, claims } = observed;
  const { nodeName = null } = pods.find((pod) => pod.ordinal === ordinal) ?? {};
  if (nodeName === null) return;
  const { volumeName = null } = claims.find((claim) => claim.ordinal === ordinal) ?? {};
  if (volumeName === null) return;
  await checkSlot(api, observed, { nodeName, volumeName });
  const host = await visibleHost(api, nodeName);
  const why = host === undefined ? null : whyUnfit(host, cluster.spec.placement);
  if (why === null || observed.localities?.get(ordinal)?.verdict !== 'Local') return;
  throw new AdminRefusal(
    'WouldBeStranded',
    `its volume is on the host ${nodeName}, which ${why}. Undo that, or ${moveAdvice(cluster)}`,
  );
}

/** A host with more pods than `spec.placement` allows takes none back. */
async function checkSlot(
  api: Requests,
  { cluster, pods }: Observed,
  { nodeName, volumeName }: Readonly<Record<'nodeName' | 'volumeName', string>>,
): Promise<void> {
  const count = pods.filter((pod) => pod.nodeName === nodeName).length;
  const { nodesPerHost, allowSharedHosts } = cluster.spec.placement;
  if (count <= (nodesPerHost ?? (allowSharedHosts ? Infinity : 1))) return;
  const { host, state } = await volumeView(api, volumeName, cluster.spec.storage.locality);
  // Without the field, an unreadable volume must not keep a cluster from ending allowSharedHosts.
  const isPresumedLocal = state === 'Forbidden' && nodesPerHost !== undefined;
  if (host === null && !isPresumedLocal) return;
  const limitAndAdvice =
    nodesPerHost === undefined
      ? 'but each needs its own. Set spec.placement.nodesPerHost or allowSharedHosts'
      : 'more than spec.placement.nodesPerHost. Raise that';
  throw new AdminRefusal(
    'WouldBeStranded',
    `its host ${nodeName} has ${count} nodes, ${limitAndAdvice}, or ${moveAdvice(cluster)}`,
  );
}

function moveAdvice(cluster: Observed['cluster']): string {
  const command = `annotate wc ${cluster.metadata.name} --overwrite ${MOVE_ANNOTATION}=NEW-NAME`;
  return `move the cluster to other hosts: ${kubectl(cluster, command)}`;
}
