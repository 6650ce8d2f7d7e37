/**
 * Decides which volumes outlive their claims, and which a cluster resumes from (ADR 0723). Pure.
 * A volume is freed only on the spec's word, or when other disks hold all its records.
 */
import { CLIENT_PORT_ANNOTATION, formatPortNote } from '../../api/clientPort.ts';
import { CLUSTER_ID_LABEL, NAMESPACE_LABEL, NODE_LABEL } from '../../api/keptVolume.ts';
import { retainsVolumes } from '../../api/security.ts';
import { listed } from '../../api/text.ts';
import { BOOTSTRAP_DISK_ANNOTATION, CLUSTER_ID_ANNOTATION } from '../../api/walrusCluster.ts';
import { kubectl } from '../../desired/names.ts';
import type { ClaimView, KeptVolume, Observed } from '../../observe/types.ts';
import { whyNeeded } from '../replication/report.ts';
import { situationOf } from '../situation.ts';
import type { Situation } from '../situation.ts';
import type { Event, RiskyAction } from '../types.ts';
import { isRecovered } from './forcedRecovery.ts';

/** What the volume of a claim should say. */
export interface VolumeNote {
  readonly volume: string;
  readonly claim: Pick<ClaimView, 'name' | 'uid'>;
  readonly clusterId: string;
  readonly ordinal: number;
  /** null while its node does not confirm it. An earlier note then stays. */
  readonly diskId: string | null;
  readonly claimAnnotations: Readonly<Record<string, string>>;
}

/** What happens to a kept volume that no claim has any more. */
export type Fate =
  /** Other disks hold all its records, so it gets its own reclaim policy back. */
  | 'Free'
  /** The cluster no longer counts on it, but it may have records that exist nowhere else. */
  | 'SetAside'
  /** The cluster still counts on it, so its node gets it back if it finds no other. */
  | 'Offer'
  | 'Wait';

/** Returns the note about the client port that the claims should have; null for none. */
export function wantedPortNote({ cluster: { running } }: Observed): string | null {
  return running === undefined ? null : formatPortNote(running.port);
}

export function wantedNotes(observed: Observed): readonly VolumeNote[] {
  const { clusterId, bootstrapDisk, places } = situationOf(observed);
  if (clusterId === null || !retainsVolumes(observed.cluster)) return [];
  const portNote = wantedPortNote(observed);
  const claimAnnotations = {
    ...(bootstrapDisk !== null && { [BOOTSTRAP_DISK_ANNOTATION]: bootstrapDisk }),
    ...(portNote !== null && { [CLIENT_PORT_ANNOTATION]: portNote }),
  };
  return observed.claims.flatMap(({ name, uid, ordinal, volumeName: volume, ...claim }) => {
    const isOfOther = (claim.clusterId ?? clusterId) !== clusterId;
    if (volume === null || claim.phase !== 'Bound' || claim.isDeleting || isOfOther) return [];
    const { node, member } = places.find((place) => place.ordinal === ordinal) ?? {};
    const diskId = member?.diskId === node?.diskId ? (member?.diskId ?? null) : null;
    return [{ volume, claim: { name, uid }, clusterId, ordinal, diskId, claimAnnotations }];
  });
}

export function isNoted(note: VolumeNote, volumes: readonly KeptVolume[]): boolean {
  const volume = volumes.find(({ name }) => name === note.volume);
  return (
    volume?.isRetained === true &&
    volume.clusterId === note.clusterId &&
    volume.diskId === (note.diskId ?? volume.diskId) &&
    JSON.stringify(Object.entries(volume.claimAnnotations).sort()) ===
      JSON.stringify(Object.entries(note.claimAnnotations).sort())
  );
}

/** Returns the volumes of this cluster whose claims somebody else has deleted. */
export function unclaimed(observed: Observed, volumes: readonly KeptVolume[]): KeptVolume[] {
  const { clusterId } = situationOf(observed);
  return volumes.filter(
    (volume) =>
      volume.clusterId === clusterId &&
      observed.claims.every(({ volumeName }) => volumeName !== volume.name),
  );
}

/**
 * Deleting a claim is also how people replace a failed disk. The node's new claim tells that from a
 * teardown, in which Kubernetes creates nothing.
 */
export function fateOf(observed: Observed, volume: KeptVolume): Fate {
  const situation = situationOf(observed);
  const { leader, statefulSet } = situation;
  if (leader === null || statefulSet === null) return 'Wait';
  const member = observed.admin.cluster?.nodes.find(({ diskId }) => diskId === volume.diskId);
  if (member === undefined || member.isDiskLost === true) return 'SetAside';
  const claim = observed.claims.find(({ ordinal }) => ordinal === volume.ordinal);
  const isReplaced = claim !== undefined && !claim.isDeleting && claim.uid !== volume.claimUid;
  if (!isReplaced || member.isAlive) return 'Wait';
  if (isSpare(situation, member.diskId)) return 'Free';
  return volume.isOfferedForReuse ? 'Wait' : 'Offer';
}

/** After a forced recovery, the cluster does not know what its other disks hold. */
function isSpare(situation: Situation, diskId: string): boolean {
  return !isRecovered(situation) && whyNeeded(situation.observed.admin.cluster, diskId) === null;
}

/** Whether an action frees a volume first, which must be kept again if the action fails. */
export function deletesClaim(action: RiskyAction): boolean {
  if (action.type === 'Scale') return action.left !== null;
  if (action.type === 'RestartPod') return action.volume !== undefined;
  return action.type === 'ReplaceDisk' || action.type === 'AbandonVolume';
}

/** Whether a StatefulSet is about to create the missing claims. */
export function mayResume({ cluster, statefulSet }: Observed): boolean {
  const isIdle = cluster.spec.paused || cluster.metadata.deletionTimestamp !== undefined;
  return !isIdle && statefulSet === null;
}

/**
 * Returns the volumes with the disks of this cluster's nodes. Only a cluster that names their id
 * gets them: a new one of the same name may be meant to start empty.
 */
export function resumable(observed: Observed, volumes: readonly KeptVolume[]): KeptVolume[] {
  const { clusterId } = situationOf(observed);
  return volumes.filter((volume) => volume.clusterId === clusterId && volume.diskId !== null);
}

/**
 * Says why a node cannot get its volume back; null if it can, or if it runs on a newer one.
 * Continuing without the volume would start an empty cluster under the same id.
 */
export function whyTaken({ cluster, claims, pods }: Observed, volume: KeptVolume): string | null {
  const claim = claims.find(({ ordinal, isDeleting }) => ordinal === volume.ordinal && !isDeleting);
  if (claim === undefined || claim.volumeName === volume.name) return null;
  const isRunning = pods.some(({ isDeleting }) => !isDeleting);
  if (isRunning && claim.clusterId === volume.clusterId) return null;
  return (
    `The volume ${volume.name} holds the disk of node ${volume.ordinal}, but the claim ${claim.name} is for another volume. ` +
    `To resume from it, run: ${kubectl(cluster, `delete pvc ${claim.name}`)}. To do without it, remove its label ${NODE_LABEL}`
  );
}

/** Says which of several volumes of one node a person must choose from; null if there are none. */
export function whyAmbiguous(volumes: readonly KeptVolume[]): string | null {
  const groups = Map.groupBy(volumes, ({ ordinal }) => ordinal);
  const [ordinal, rivals = []] = [...groups].find(([, each]) => each.length > 1) ?? [];
  if (ordinal === undefined) return null;
  const names = listed(rivals.map(({ name }) => name));
  return `The volumes ${names} each hold a disk of node ${ordinal}. Remove the label ${NODE_LABEL} from all but the newest`;
}

/** Tells a cluster that starts empty about the records that an earlier one has left. */
export function earlierVolumesEvent(
  observed: Observed,
  volumes: readonly KeptVolume[],
): Event | null {
  const { namespace } = observed.cluster.metadata;
  const own = resumable(observed, volumes);
  const ids = new Set(
    volumes.flatMap(({ diskId, clusterId }) => (diskId === null ? [] : clusterId)),
  );
  if (own.length > 0 || ids.size === 0 || observed.claims.length > 0) return null;
  const message =
    `This cluster starts empty, but the volumes of an earlier one of its name still exist, with ${CLUSTER_ID_ANNOTATION} ${listed([...ids])}. ` +
    `List them with: kubectl get pv -l ${NAMESPACE_LABEL}=${namespace} -L ${CLUSTER_ID_LABEL}. ` +
    'To resume from them or free them, see "Volumes outlive their claims" in docs/kubernetes-runbook.md';
  return { type: 'Warning', reason: 'EarlierVolumes', message };
}
