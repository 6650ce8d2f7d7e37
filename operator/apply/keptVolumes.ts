/** Keeps a bound volume beyond its claim, frees it, and binds it to a new claim (ADR 0723). */
import {
  CLAIM_ANNOTATIONS,
  CLUSTER_ID_LABEL,
  DISK_ANNOTATION,
  FORMER_POLICY_ANNOTATION,
  NAMESPACE_LABEL,
  NODE_LABEL,
} from '../api/keptVolume.ts';
import { RETAINED_DISK_ANNOTATION, RETAINED_LABEL } from '../api/retainedVolume.ts';
import { CLUSTER_ID_ANNOTATION } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { CLUSTER_LABEL, claimLabelsOf, claimName } from '../desired/names.ts';
import { wantedVolume, withTemplate } from '../desired/newVolume.ts';
import { MERGE, isKubeError } from '../kube/api.ts';
import type { Json, KubeApi } from '../kube/api.ts';
import type { Stored } from '../kube/listWatch.ts';
import { collectionPath, kindOf, objectPath } from '../kube/paths.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import { listKeptVolumes } from '../observe/keptVolumes.ts';
import type { StoredVolume } from '../observe/keptVolumes.ts';
import type { KeptVolume, Observed } from '../observe/types.ts';
import { volumePath } from '../observe/volumes.ts';
import { resumable } from '../plan/volumes/keptVolumes.ts';
import type { VolumeNote } from '../plan/volumes/keptVolumes.ts';

type Requests = Pick<KubeApi, 'request'>;

const CLAIM = kindOf('PersistentVolumeClaim');

/** The part of a merge patch that removes the notes. */
export const WITHOUT_NOTES = {
  labels: removalOf([NAMESPACE_LABEL, CLUSTER_LABEL, CLUSTER_ID_LABEL, NODE_LABEL]),
  annotations: removalOf([DISK_ANNOTATION, FORMER_POLICY_ANNOTATION, ...CLAIM_ANNOTATIONS]),
};

/** @throws {KubeError} */
export async function keepVolume(
  api: Requests,
  { metadata: { namespace, name } }: WalrusCluster,
  note: VolumeNote,
): Promise<void> {
  // The watch may not show yet that the operator has just freed the volume and deleted its claim.
  const claim = await readClaim(api, namespace, note.claim.name);
  if (claim?.metadata.uid !== note.claim.uid || 'deletionTimestamp' in claim.metadata) return;
  const { metadata, spec } = await readStored(api, note.volume);
  const policy = spec.persistentVolumeReclaimPolicy;
  const isOfOther = metadata.labels?.[CLUSTER_ID_LABEL] !== note.clusterId;
  const labels = {
    [NAMESPACE_LABEL]: namespace,
    [CLUSTER_LABEL]: name,
    [CLUSTER_ID_LABEL]: note.clusterId,
    [NODE_LABEL]: String(note.ordinal),
  };
  const annotations = {
    ...removalOf(CLAIM_ANNOTATIONS),
    ...note.claimAnnotations,
    ...((note.diskId !== null || isOfOther) && { [DISK_ANNOTATION]: note.diskId }),
    ...(policy !== 'Retain' && { [FORMER_POLICY_ANNOTATION]: policy }),
  };
  await patchVolume(api, metadata, {
    metadata: { labels, annotations },
    spec: { persistentVolumeReclaimPolicy: 'Retain' },
  });
}

/**
 * Gives a kept volume its own reclaim policy back. Any other volume stays as it is, as do all for
 * an operator that may not see them, which has kept none.
 * @throws {KubeError}
 */
export async function freeVolume(api: Requests, name: string): Promise<void> {
  const volume = await readStored(api, name).catch((error: unknown) => {
    if (isKubeError(error, 403, 404)) return null;
    throw error;
  });
  if (volume?.metadata.labels?.[CLUSTER_ID_LABEL] === undefined) return;
  const former = volume.metadata.annotations?.[FORMER_POLICY_ANNOTATION];
  const { labels, annotations } = WITHOUT_NOTES;
  // An erased volume has no disk to offer.
  const isErased = former !== undefined;
  await patchVolume(api, volume.metadata, {
    metadata: { labels: { ...labels, ...(isErased && { [RETAINED_LABEL]: null }) }, annotations },
    spec: isErased ? { persistentVolumeReclaimPolicy: former } : {},
  });
}

/** The last check before a cluster starts empty. @throws {AdminRefusal}, {KubeError} */
export async function checkNoKeptDisk(api: Requests, observed: Observed): Promise<void> {
  const [volume] = resumable(observed, (await listKeptVolumes(api, observed.cluster)) ?? []);
  if (volume === undefined) return;
  throw new AdminRefusal(
    'HasVolumes',
    `the volume ${volume.name} holds a disk of a cluster with this id. See "Resume from the volumes" in docs/kubernetes-runbook.md`,
  );
}

/** Lets the volume's node have it back if that finds no other (retainedVolumes.ts). */
export async function offerVolume(api: Requests, volume: KeptVolume): Promise<void> {
  const labels = { [RETAINED_LABEL]: volume.clusterId };
  const annotations = { [RETAINED_DISK_ANNOTATION]: volume.diskId };
  await patchVolume(api, volume, { metadata: { labels, annotations }, spec: {} });
}

/** @returns null if there is none. @throws {KubeError} */
export async function readClaim(
  api: Requests,
  namespace: string,
  name: string,
): Promise<Stored | null> {
  try {
    const path = objectPath(CLAIM, namespace, name);
    return (await api.request({ method: 'GET', path })) as Stored;
  } catch (error) {
    if (isKubeError(error, 404)) return null;
    throw error;
  }
}

/**
 * Creates the claim that the StatefulSet would, but for this very volume, whatever size and class
 * the spec has by now.
 * @throws {KubeError}
 */
export async function createClaim(
  api: Requests,
  cluster: WalrusCluster,
  volume: KeptVolume,
): Promise<Stored> {
  const { namespace } = cluster.metadata;
  const annotations = { ...volume.claimAnnotations, [CLUSTER_ID_ANNOTATION]: volume.clusterId };
  const own = { labels: claimLabelsOf(cluster), annotations };
  const name = claimName(cluster, volume.ordinal);
  const body = {
    apiVersion: CLAIM.apiVersion,
    kind: CLAIM.kind,
    metadata: { ...withTemplate(own, wantedVolume(cluster).template), namespace, name },
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: volume.storageClassName,
      resources: { requests: { storage: volume.capacity } },
      volumeName: volume.name,
    },
  };
  const path = collectionPath(CLAIM, namespace);
  return (await api.request({ method: 'POST', path, body })) as Stored;
}

/** Points a released volume to the new claim of the same name. @throws {KubeError} */
export async function bindVolume(api: Requests, volume: KeptVolume, uid: string): Promise<void> {
  const claimRef = { uid, resourceVersion: null };
  await patchVolume(api, volume, { metadata: {}, spec: { claimRef } });
}

async function readStored(api: Requests, name: string): Promise<StoredVolume> {
  return (await api.request({ method: 'GET', path: volumePath(name) })) as unknown as StoredVolume;
}

/** Applies only if the volume is as it was read. */
async function patchVolume(
  api: Requests,
  { name, resourceVersion }: Pick<KeptVolume, 'name' | 'resourceVersion'>,
  { metadata, spec }: { readonly metadata: Json; readonly spec: Json },
): Promise<void> {
  const body = { metadata: { ...metadata, name, resourceVersion }, spec };
  await api.request({ method: 'PATCH', path: volumePath(name), contentType: MERGE, body });
}

function removalOf(keys: readonly string[]): Record<string, null> {
  return Object.fromEntries(keys.map((key) => [key, null]));
}
