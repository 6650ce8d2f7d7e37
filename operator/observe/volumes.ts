/**
 * Finds out whether the host of a volume still exists. It asks the API server itself, because a
 * watch may be behind, and a disk is given up on the answer.
 */
import type { WalrusClusterSpec } from '../api/walrusCluster.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { collectionPath, kindOf } from '../kube/paths.ts';
import { readHost } from './hostAddresses.ts';
import { takesPods } from './hostFit.ts';
import type { Host, Placement } from './hostFit.ts';
import { HOSTNAME, NODE_NAME, pinOf } from './locality.ts';
import type { Override, Pin, Volume } from './locality.ts';
import type { ClaimView, PodView, VolumeView } from './types.ts';

type Requests = Pick<KubeApi, 'request'>;

/**
 * The volumes of pods that find no host, by ordinal. The scheduler's message is not used: its words
 * for a volume whose host is gone differ from version to version.
 */
export async function strandedVolumes(
  api: Requests,
  pods: readonly PodView[],
  claims: readonly ClaimView[],
  { placement, storage }: WalrusClusterSpec,
): Promise<ReadonlyMap<number, VolumeView>> {
  const found = new Map<number, VolumeView>();
  for (const { ordinal, trouble, isUnscheduled } of pods) {
    if (!isUnscheduled || trouble !== 'Unschedulable') continue;
    const claim = claims.find((each) => each.ordinal === ordinal && !each.isDeleting);
    if (claim === undefined || claim.volumeName === null) continue;
    const view = await volumeView(api, claim.volumeName, storage.locality);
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
export async function volumeView(
  api: Requests,
  name: string,
  override: Override,
): Promise<VolumeView> {
  try {
    const volume = await readVolume(api, name);
    if (volume === null) return { name, host: null, state: 'Missing' };
    const pin = pinOf(volume, override);
    if (pin === null) return { name, host: null, state: 'Present' };
    const absent = pin.isCertain ? 'HostGone' : 'HostUnmatched';
    return { name, host: pin.host, state: (await isThere(api, pin)) ? 'Present' : absent };
  } catch (error) {
    if (isKubeError(error, 403)) return { name, host: null, state: 'Forbidden' };
    throw error;
  }
}

/** @returns null if it does not exist. @throws {KubeError} */
export async function readVolume(api: Requests, name: string): Promise<Volume | null> {
  try {
    return (await api.request({ method: 'GET', path: volumePath(name) })) as unknown as Volume;
  } catch (error) {
    if (isKubeError(error, 404)) return null;
    throw error;
  }
}

/** Reads the only host that can use a volume, if that is certain. @throws {KubeError} */
export async function hostOfVolume(
  api: Requests,
  volume: Volume,
  override: Override,
): Promise<Host | undefined> {
  const pin = pinOf(volume, override);
  return pin?.isCertain === true ? await hostWith(api, pin.label, pin.host) : undefined;
}

export function volumePath(name: string): string {
  return `${collectionPath(kindOf('PersistentVolume'), null)}/${name}`;
}

/** A Node that registers again lacks a driver's label until that driver runs. */
async function isThere(api: Requests, { label, host }: Pin): Promise<boolean> {
  for (const each of new Set([HOSTNAME, label]))
    if ((await hostWith(api, each, host)) !== undefined) return true;
  return false;
}

async function hostWith(api: Requests, label: string, host: string): Promise<Host | undefined> {
  if (label === NODE_NAME) return await readHost(api, host);
  const path = collectionPath(kindOf('Node'), null);
  const query = { labelSelector: `${label}=${host}`, limit: '1' };
  const { items } = await api.request({ method: 'GET', path, query });
  return (items as readonly Host[])[0];
}
