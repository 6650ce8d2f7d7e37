/** Keeps a PersistentVolume whose claim is about to be deleted, and hands it back (ADR 0391). */
import { FORMER_POLICY_ANNOTATION } from '../api/keptVolume.ts';
import {
  RETAINED_DISK_ANNOTATION,
  RETAINED_LABEL,
  REUSE_ANNOTATION,
} from '../api/retainedVolume.ts';
import type { Reuse } from '../api/retainedVolume.ts';
import { CLUSTER_ID_ANNOTATION } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { MERGE } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { volumePath } from '../observe/volumes.ts';
import type { RiskyAction } from '../plan/types.ts';
import { WITHOUT_NOTES } from './keptVolumes.ts';

type Requests = Pick<KubeApi, 'request'>;

export interface Retention {
  readonly volume: string;
  readonly diskId: string;
  /** Whether other disks hold all its records; null if it is lost already, and nobody can tell. */
  readonly isRedundant: boolean | null;
}

/**
 * Sets a volume aside: whoever finds the disk again can still read it, but no cluster resumes from
 * it. Can be repeated.
 * @throws {KubeError}
 */
export async function retainVolume(
  api: Requests,
  cluster: WalrusCluster,
  { volume, diskId, isRedundant }: Retention,
): Promise<void> {
  const path = volumePath(volume);
  const { metadata, spec } = (await api.request({ method: 'GET', path })) as {
    metadata?: { annotations?: Readonly<Record<string, string>> };
    spec: { persistentVolumeReclaimPolicy?: string };
  };
  const noted = metadata?.annotations ?? {};
  const before = noted[REUSE_ANNOTATION];
  const policy = noted[FORMER_POLICY_ANNOTATION] ?? spec.persistentVolumeReclaimPolicy;
  const wasErasable = policy === 'Delete' || before === 'Erase';
  const reuse: Reuse = wasErasable && isRedundant === true ? 'Erase' : 'Rebind';
  const isSameDisk = noted[RETAINED_DISK_ANNOTATION] === diskId;
  const isDecided = isRedundant === null && (isSameDisk || before === 'Never');
  const annotations = isDecided
    ? {}
    : { [RETAINED_DISK_ANNOTATION]: diskId, [REUSE_ANNOTATION]: reuse };
  const body = {
    metadata: {
      name: volume,
      labels: { ...WITHOUT_NOTES.labels, ...labelsOf(cluster) },
      annotations: { ...WITHOUT_NOTES.annotations, ...annotations },
    },
    spec: { persistentVolumeReclaimPolicy: 'Retain' },
  };
  await api.request({ method: 'PATCH', path, contentType: MERGE, body });
}

function labelsOf({ metadata }: WalrusCluster): Record<string, string> {
  return { [RETAINED_LABEL]: metadata.annotations?.[CLUSTER_ID_ANNOTATION] ?? '' };
}

/** Applies only if the volume is as it was observed. @throws {KubeError} */
export async function reuseVolume(
  api: Requests,
  { metadata: { namespace } }: WalrusCluster,
  { volume, claim, next }: RiskyAction & { readonly type: 'ReuseVolume' },
): Promise<void> {
  const { name, resourceVersion } = volume;
  // A reference without a UID reserves the volume for the claim of that name.
  const spec =
    claim === null
      ? { persistentVolumeReclaimPolicy: 'Delete' }
      : { claimRef: { namespace, name: claim, uid: null, resourceVersion: null } };
  const body = {
    metadata: { name, resourceVersion, annotations: { [REUSE_ANNOTATION]: next } },
    spec,
  };
  await api.request({ method: 'PATCH', path: volumePath(name), contentType: MERGE, body });
}
