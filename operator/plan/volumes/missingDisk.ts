/** The evidence that a node's disk is missing, and since when. lostDisk.ts acts on it. */
import type { Observed, PodView, VolumeView } from '../../observe/types.ts';
import type { Place } from '../situation.ts';

/** What a node exits with when it starts on a new disk (node/state/handlers/registerNode.ts). */
const OTHER_DISK = /is registered with disk (?<diskId>[\w-]+), not with/;
/** What the kubelet reports about a local volume whose directory or device is gone. */
const NO_PATH = /path ".*" does not exist/;
/** A hostPath that the kubelet has re-created belongs to root (node/io/disk/realDisk.ts). */
const UNWRITABLE = /as data directory: it is empty and not writable/;
/** What a node exits with on a disk that the cluster has given up, its own or another node's. */
const STALE_DISK = /was declared lost and cannot come back|belongs to node \d+/;

/** Why a pod does not get to its node's disk. */
export interface Absence {
  /**
   * The state of an unschedulable pod's volume, or one of these. Empty: the node found a new disk
   * on its volume. PathGone: the host no longer has the volume. Unmountable: any other mount error.
   * Unwritable: it is empty, and the node may not write to it. Stale: it holds a disk that is lost.
   */
  readonly state:
    | VolumeView['state']
    | 'Empty'
    | 'PathGone'
    | 'Unmountable'
    | 'Unwritable'
    | 'Stale';
  readonly volumeName: string;
  readonly host: string | null;
}

/** Returns null if nothing is known to keep the pod from its disk. */
export function absenceOf(observed: Observed, place: Place): Absence | null {
  const { ordinal, pod } = place;
  if (pod === null || pod.isDeleting || pod.isReady) return null;
  const volume = observed.volumes.get(ordinal);
  if (volume !== undefined)
    return { state: volume.state, volumeName: volume.name, host: volume.host };
  const { volumeName = null } = observed.claims.find((claim) => claim.ordinal === ordinal) ?? {};
  if (volumeName === null) return null;
  return onHost(observed, { ...place, pod }, volumeName);
}

type Occupied = Place & { readonly pod: PodView };

function onHost({ warnings }: Observed, place: Occupied, volumeName: string): Absence | null {
  const { name, phase, nodeName: host } = place.pod;
  if (hasNewDisk(place)) return { state: 'Empty', volumeName, host };
  const found = whyUnusable(place);
  if (found !== null) return { state: found, volumeName, host };
  const warning = warnings.get(`Pod/${name}`) ?? '';
  const isOfMount = warning.includes('MountVolume') && warning.includes(`"${volumeName}"`);
  if (phase !== 'Pending' || !isOfMount) return null;
  return { state: NO_PATH.test(warning) ? 'PathGone' : 'Unmountable', volumeName, host };
}

function whyUnusable({ pod, node, member }: Occupied): 'Unwritable' | 'Stale' | null {
  const { words = '' } = pod.lastEnd ?? {};
  if (STALE_DISK.test(words) && member?.isDiskLost === true) return 'Stale';
  // Since that failure, somebody may have fixed the permissions.
  const mayRun = pod.isHostSilent || typeof node?.diskId === 'string';
  return UNWRITABLE.test(words) && !mayRun ? 'Unwritable' : null;
}

function hasNewDisk({ pod, node, member }: Occupied): boolean {
  const { diskId } = OTHER_DISK.exec(pod.lastEnd?.words ?? '')?.groups ?? {};
  // Since that failure, the old disk may have been mounted, or the new one admitted.
  if (diskId === undefined || node?.diskId === diskId) return false;
  return member === null || member.diskId === diskId;
}

/** Whether the evidence is enough to replace the disk without confirmation, after the hold. */
export function isConclusive({ state }: Absence): boolean {
  return ['HostGone', 'Empty', 'PathGone', 'Unwritable', 'Stale'].includes(state);
}

/**
 * Returns when the operator first saw conclusive evidence; null if there is none now. The status
 * keeps that time across restarts of the operator.
 */
export function missingSinceMs(observed: Observed, place: Place): number | null {
  const absence = absenceOf(observed, place);
  if (place.pod === null || absence === null || !isConclusive(absence)) return null;
  const last = observed.cluster.status?.nodes.find(({ nodeId }) => nodeId === place.ordinal);
  if (last?.diskMissingSince === undefined) return observed.nowMs;
  // A newer pod means that the disk may have been back while no operator was watching.
  return Math.max(Date.parse(last.diskMissingSince), place.pod.createdAtMs);
}
