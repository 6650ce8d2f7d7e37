/**
 * Gives up the disk of a node: the cluster marks it as lost, its PersistentVolume is kept, its
 * claim and its pod are deleted, and Kubernetes creates both again. After a crash at any point, the
 * same steps can be repeated.
 */
import { MERGE, isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { kindOf, objectPath } from '../kube/paths.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { AdminClient } from '../observe/adminClient.ts';
import type { ClusterStatus } from '../../protocol/admin/types.ts';
import type { Observed } from '../observe/types.ts';
import { volumePath, volumeView } from '../observe/volumes.ts';
import type { RiskyAction } from '../plan/types.ts';

/** Of a deletion. */
export interface Preconditions {
  readonly uid: string;
  readonly resourceVersion?: string;
}

type Replacement = RiskyAction & { readonly type: 'ReplaceDisk' };

export interface ReplacementTools {
  readonly api: Pick<KubeApi, 'request'>;
  readonly admin: AdminClient;
  /** The address of the metadata leader. */
  readonly leader: string;
  /** Deletes an object if it still is as it was seen. */
  readonly remove: (path: string, seen: Preconditions) => Promise<void>;
}

/** @throws {AdminRefusal}, {KubeError} */
export async function replaceDisk(
  tools: ReplacementTools,
  { cluster, admin }: Observed,
  action: Replacement,
): Promise<void> {
  const { name, uid, resourceVersion, diskId, claim } = action;
  const { namespace } = cluster.metadata;
  if (diskId !== null) await giveUp(tools, action, { diskId, status: admin.cluster });
  if (claim !== null) {
    const path = objectPath(kindOf('PersistentVolumeClaim'), namespace, claim.name);
    await tools.remove(path, { uid: claim.uid });
  }
  await tools.remove(objectPath(kindOf('Pod'), namespace, name), { uid, resourceVersion });
}

async function giveUp(
  tools: ReplacementTools,
  action: Replacement,
  { diskId, status }: { readonly diskId: string; readonly status: ClusterStatus | null },
): Promise<void> {
  const { api, admin, leader } = tools;
  const { isByWord, claim } = action;
  const volume = claim?.volumeName ?? null;
  if (!isByWord) await checkLost(tools, action, { diskId, status });
  if (volume !== null) await retain(api, volume, isByWord);
  await admin.markDiskLost(leader, diskId, true);
}

/** Without a person's word, the proofs are looked at once more. @throws {AdminRefusal} */
async function checkLost(
  { api, admin, leader }: ReplacementTools,
  action: Replacement,
  { diskId, status }: { readonly diskId: string; readonly status: ClusterStatus | null },
): Promise<void> {
  const volume = action.claim?.volumeName ?? null;
  const found = volume === null ? null : await volumeView(api, volume);
  if (found?.state !== 'HostGone') {
    throw new AdminRefusal('HostIsBack', `the host of node ${action.ordinal} is back`);
  }
  const { isLost, blocked } = await admin.markDiskLost(leader, diskId, false);
  if (blocked > 0) throw new AdminRefusal('LastCopies', lastCopies(action, diskId, blocked));
  // After a crash in the midst of this, the copies on this very disk are missing.
  if (!isLost && status !== null && canRepair(status)) {
    throw new AdminRefusal('CopiesMissing', 'under-replicated segments must be repaired first');
  }
}

/**
 * Whether copies are missing that the nodes can add automatically. With fewer nodes than copies,
 * those wait for the new disk.
 */
function canRepair({ nodes, replicasMax = 1, segments }: ClusterStatus): boolean {
  const upCount = nodes.filter(({ isAlive }) => isAlive).length;
  return segments.underReplicated > 0 && upCount >= replicasMax;
}

function lastCopies({ ordinal }: Replacement, diskId: string, count: number): string {
  return (
    `the disk of node ${ordinal} has replicas of ${count} segments that the other disks cannot replace. ` +
    `\`walrus cluster mark-disk-lost ${diskId}\` says what would be lost`
  );
}

/** Whoever finds the disk again can still read it. */
async function retain(
  api: ReplacementTools['api'],
  volume: string,
  isByWord: boolean,
): Promise<void> {
  const spec = { persistentVolumeReclaimPolicy: 'Retain' };
  const body = { metadata: { name: volume }, spec };
  try {
    await api.request({ method: 'PATCH', path: volumePath(volume), contentType: MERGE, body });
  } catch (error) {
    // An operator of a single namespace may not change volumes. The person has decided.
    if (!isKubeError(error, 404) && !(isByWord && isKubeError(error, 403))) throw error;
  }
}
