/**
 * Finds out whether the host of a volume still exists. It asks the API server itself, because a
 * watch may be behind, and a disk is given up on the answer.
 */
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { collectionPath, kindOf } from '../kube/paths.ts';
import { takesPods } from './hostFit.ts';
import type { Host, Placement } from './hostFit.ts';
import type { ClaimView, PodView, VolumeView } from './types.ts';

const HOSTNAME = 'kubernetes.io/hostname';
/** The Node labels by which drivers of local volumes name one host. */
const HOST_LABELS = [
  HOSTNAME,
  'topology.topolvm.io/node',
  'topology.topolvm.cybozu.com/node',
  'openebs.io/nodename',
];
const ZONE_LABEL = /\/(?:zone|region)$/;

type Requests = Pick<KubeApi, 'request'>;

interface Term {
  readonly matchExpressions?: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values?: readonly string[];
  }[];
}

export interface Volume {
  readonly spec: {
    readonly csi?: object;
    readonly nodeAffinity?: {
      readonly required?: { readonly nodeSelectorTerms?: readonly Term[] };
    };
  };
}

/**
 * The volumes of pods that find no host, by ordinal. The scheduler's message is not used: its words
 * for a volume whose host is gone differ from version to version.
 */
export async function strandedVolumes(
  api: Requests,
  pods: readonly PodView[],
  claims: readonly ClaimView[],
  placement: Placement,
): Promise<ReadonlyMap<number, VolumeView>> {
  const found = new Map<number, VolumeView>();
  for (const { ordinal, trouble, isUnscheduled } of pods) {
    if (!isUnscheduled || trouble !== 'Unschedulable') continue;
    const claim = claims.find((each) => each.ordinal === ordinal && !each.isDeleting);
    if (claim === undefined || claim.volumeName === null) continue;
    const view = await volumeView(api, claim.volumeName);
    found.set(
      ordinal,
      (await isHostUsable(api, view, placement)) ? { ...view, isHostUsable: true } : view,
    );
  }
  return found;
}

async function isHostUsable(
  api: Requests,
  { state, host }: VolumeView,
  placement: Placement,
): Promise<boolean> {
  if (state !== 'Present' || host === null) return false;
  const found = await hostWith(api, HOSTNAME, host);
  return found !== undefined && takesPods(found, placement);
}

/** @throws {KubeError} if the API server does not answer. */
export async function volumeView(api: Requests, name: string): Promise<VolumeView> {
  try {
    const volume = await api.request({ method: 'GET', path: volumePath(name) });
    for (const label of HOST_LABELS) {
      const host = hostOf(volume as unknown as Volume, label);
      if (host === null) continue;
      // A Node that registers again lacks a driver's label until that driver runs.
      const isPresent =
        (await isThere(api, HOSTNAME, host)) ||
        (label !== HOSTNAME && (await isThere(api, label, host)));
      return { name, host, state: isPresent ? 'Present' : 'HostGone' };
    }
    return { name, host: null, state: 'Present' };
  } catch (error) {
    if (isKubeError(error, 404)) return { name, host: null, state: 'Missing' };
    if (isKubeError(error, 403)) return { name, host: null, state: 'Forbidden' };
    throw error;
  }
}

/**
 * Says whether a volume is tied to one host, or is a cloud's network disk; null if that is unknown.
 * @throws {KubeError}
 */
export async function volumeScope(api: Requests, name: string): Promise<'Host' | 'Zone' | null> {
  try {
    const volume = (await api.request({
      method: 'GET',
      path: volumePath(name),
    })) as unknown as Volume;
    if (HOST_LABELS.some((label) => hostOf(volume, label) !== null)) return 'Host';
    const { nodeAffinity, csi } = volume.spec;
    const keys = (nodeAffinity?.required?.nodeSelectorTerms ?? []).flatMap(
      ({ matchExpressions = [] }) => matchExpressions.map(({ key }) => key),
    );
    const isZonal = keys.length > 0 && keys.every((key) => ZONE_LABEL.test(key));
    return isZonal && csi !== undefined ? 'Zone' : null;
  } catch (error) {
    if (isKubeError(error, 404)) return null;
    throw error;
  }
}

/** Reads the only host that can use a volume, if there is one. @throws {KubeError} */
export async function hostOfVolume(api: Requests, volume: Volume): Promise<Host | undefined> {
  for (const label of HOST_LABELS) {
    const name = hostOf(volume, label);
    if (name !== null) return await hostWith(api, label, name);
  }
  return undefined;
}

export function volumePath(name: string): string {
  return `${collectionPath(kindOf('PersistentVolume'), null)}/${name}`;
}

/**
 * The only host that can use the volume; null if there may be others. A zone without hosts, for
 * example, gets new ones, and they find the volume as it was.
 */
function hostOf({ spec }: Volume, label: string): string | null {
  const terms = spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const hosts = terms.map(({ matchExpressions = [] }) => {
    const named = matchExpressions.find(({ key, operator }) => key === label && operator === 'In');
    return named?.values?.length === 1 ? named.values[0] : undefined;
  });
  const [host, ...others] = new Set(hosts);
  return others.length === 0 ? (host ?? null) : null;
}

/** The name of a Kubernetes node may differ from its host name, which volumes refer to. */
async function isThere(api: Requests, label: string, host: string): Promise<boolean> {
  return (await hostWith(api, label, host)) !== undefined;
}

async function hostWith(api: Requests, label: string, host: string): Promise<Host | undefined> {
  const path = collectionPath(kindOf('Node'), null);
  const query = { labelSelector: `${label}=${host}`, limit: '1' };
  const { items } = await api.request({ method: 'GET', path, query });
  return (items as readonly Host[])[0];
}
