/** Finds the volumes that are kept for a cluster, or for an earlier one of its name (ADR 0723). */
import {
  CLAIM_ANNOTATIONS,
  CLUSTER_ID_LABEL,
  DISK_ANNOTATION,
  FORMER_POLICY_ANNOTATION,
  NAMESPACE_LABEL,
  NODE_LABEL,
} from '../api/keptVolume.ts';
import { RETAINED_LABEL } from '../api/retainedVolume.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { CLUSTER_LABEL, claimName } from '../desired/names.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { collectionPath, kindOf } from '../kube/paths.ts';
import type { KeptVolume } from './types.ts';

type Texts = Readonly<Record<string, string>>;

export interface StoredVolume {
  readonly metadata: {
    readonly name: string;
    readonly resourceVersion: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Texts;
    readonly annotations?: Texts;
  };
  readonly spec: {
    readonly persistentVolumeReclaimPolicy?: string;
    readonly storageClassName?: string;
    readonly capacity?: { readonly storage?: string };
    readonly claimRef?: {
      readonly namespace?: string;
      readonly name?: string;
      readonly uid?: string;
    };
  };
}

/**
 * Anybody who may create a WalrusCluster can name any cluster id. So a volume counts only if
 * Kubernetes itself says that it was bound to this claim in this namespace.
 * @returns null if the operator may not see volumes, and so has kept none.
 * @throws {KubeError}
 */
export async function listKeptVolumes(
  api: Pick<KubeApi, 'request'>,
  cluster: WalrusCluster,
): Promise<readonly KeptVolume[] | null> {
  const { namespace, name } = cluster.metadata;
  const path = collectionPath(kindOf('PersistentVolume'), null);
  const query = { labelSelector: `${NAMESPACE_LABEL}=${namespace},${CLUSTER_LABEL}=${name}` };
  const list = await api.request({ method: 'GET', path, query }).catch((error: unknown) => {
    if (isKubeError(error, 403)) return null;
    throw error;
  });
  if (list === null) return null;
  return (list['items'] as readonly StoredVolume[]).flatMap((volume) => {
    const view = keptVolumeView(volume);
    const { claimRef } = volume.spec;
    const isOfNode =
      claimRef?.namespace === namespace && claimRef.name === claimName(cluster, view.ordinal);
    return isOfNode && volume.metadata.deletionTimestamp === undefined ? [view] : [];
  });
}

function keptVolumeView({ metadata, spec }: StoredVolume): KeptVolume {
  const { name, resourceVersion, labels = {}, annotations = {} } = metadata;
  const ofClaim = Object.entries(annotations).filter(([key]) =>
    CLAIM_ANNOTATIONS.some((each) => each === key),
  );
  return {
    name,
    resourceVersion,
    clusterId: labels[CLUSTER_ID_LABEL] ?? '',
    ordinal: Number(labels[NODE_LABEL]),
    diskId: annotations[DISK_ANNOTATION] ?? null,
    claimAnnotations: Object.fromEntries(ofClaim),
    claimUid: spec.claimRef?.uid ?? null,
    isRetained: spec.persistentVolumeReclaimPolicy === 'Retain',
    isErasable: annotations[FORMER_POLICY_ANNOTATION] === 'Delete',
    isOfferedForReuse: RETAINED_LABEL in labels,
    storageClassName: spec.storageClassName ?? '',
    capacity: spec.capacity?.storage ?? '',
  };
}
