/** Finds the volumes that the operator has retained, and that a waiting pod could use. */
import {
  RETAINED_DISK_ANNOTATION,
  RETAINED_LABEL,
  REUSE_ANNOTATION,
  reuseOf,
} from '../api/retainedVolume.ts';
import { BOOTSTRAP_DISK_ANNOTATION, CLUSTER_ID_ANNOTATION } from '../api/walrusCluster.ts';
import type { KubeApi } from '../kube/api.ts';
import { collectionPath, kindOf } from '../kube/paths.ts';
import { awaitsVolume } from '../plan/volumes/retainedVolumes.ts';
import { takesPods } from './hostFit.ts';
import type { OptionalReads } from './optionalReads.ts';
import type { Observed, RetainedVolume } from './types.ts';
import { hostOfVolume } from './volumes.ts';
import type { Volume } from './locality.ts';

type Requests = Pick<KubeApi, 'request'>;

interface Marked extends Volume {
  readonly metadata: {
    readonly name: string;
    readonly resourceVersion: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: Volume['spec'] & {
    readonly storageClassName?: string;
    readonly claimRef?: { readonly uid?: string };
  };
  readonly status?: { readonly phase?: string };
}

/** Makes no request unless a pod of a started cluster waits for a volume. @throws {KubeError} */
export async function retainedVolumes(
  api: Requests,
  observed: Observed,
  reads: OptionalReads,
): Promise<readonly RetainedVolume[]> {
  const waiting = observed.claims.find((claim) => awaitsVolume(observed, claim));
  const hasStarted =
    observed.cluster.metadata.annotations?.[BOOTSTRAP_DISK_ANNOTATION] !== undefined;
  if (waiting === undefined || !hasStarted) return [];
  const marked = (await reads.attempt(observed.nowMs, () => markedVolumes(api, observed))) ?? [];
  const found: RetainedVolume[] = [];
  for (const volume of marked.filter(isReleased)) {
    if ((volume.spec.storageClassName ?? null) !== waiting.volume.storageClass) continue;
    const host = await freeHostOf(api, observed, volume);
    if (host === null) continue;
    const { name, resourceVersion, annotations = {} } = volume.metadata;
    const diskId = annotations[RETAINED_DISK_ANNOTATION] ?? '';
    found.push({
      name,
      resourceVersion,
      host,
      diskId,
      reuse: reuseOf(annotations[REUSE_ANNOTATION]),
    });
  }
  return found;
}

/** The phase lags behind a new binding, which has no UID at first. */
function isReleased({ spec, status }: Marked): boolean {
  return ['Released', 'Failed'].includes(status?.phase ?? '') && spec.claimRef?.uid !== undefined;
}

async function freeHostOf(
  api: Requests,
  { cluster, pods }: Observed,
  volume: Marked,
): Promise<string | null> {
  const { placement } = cluster.spec;
  const host = await hostOfVolume(api, volume, cluster.spec.storage.locality);
  if (host === undefined || !takesPods(host, placement)) return null;
  const { name } = host.metadata;
  const limit = placement.nodesPerHost ?? (placement.allowSharedHosts ? Infinity : 1);
  return pods.filter(({ nodeName }) => nodeName === name).length < limit ? name : null;
}

async function markedVolumes(api: Requests, { cluster }: Observed): Promise<readonly Marked[]> {
  const id = cluster.metadata.annotations?.[CLUSTER_ID_ANNOTATION] ?? '';
  const path = collectionPath(kindOf('PersistentVolume'), null);
  const query = { labelSelector: `${RETAINED_LABEL}=${id}` };
  return (await api.request({ method: 'GET', path, query }))['items'] as readonly Marked[];
}
