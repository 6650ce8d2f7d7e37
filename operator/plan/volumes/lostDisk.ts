/**
 * Replaces a lost or unusable disk. A disk counts as lost when its pod is unschedulable and its
 * only host was deleted from Kubernetes; an unreachable host proves nothing. If several disks seem
 * lost, each needs confirmation.
 */
import { listed } from '../../api/text.ts';
import { LOST_DISK_ANNOTATION } from '../../api/walrusCluster.ts';
import { kubectl } from '../../desired/names.ts';
import type { MemberStatus } from '../../../protocol/admin/types.ts';
import type { ClaimView, PodView, VolumeView } from '../../observe/types.ts';
import { isRecovered } from './forcedRecovery.ts';
import { hasLeft } from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';

/** The grace period in which the host may return, or more hosts may disappear. */
const HOLD_MS = 300_000;

/** A member whose pod cannot return to its volume. */
interface Stranded {
  readonly ordinal: number;
  readonly pod: PodView;
  readonly member: MemberStatus;
  readonly volume: VolumeView;
}

interface Loss {
  readonly ordinal: number;
  readonly pod: PodView;
  /** null: the cluster no longer counts on the disk. */
  readonly diskId: string | null;
  readonly isByWord: boolean;
  readonly why: string;
}

export function replaceDisk(situation: Situation): Step | null {
  if (situation.bootstrapDisk === null || situation.leader === null) return null;
  const loss = uselessDisk(situation) ?? lostDisk(situation);
  if (loss === null) return null;
  const { ordinal, pod, diskId, isByWord, why } = loss;
  const claim = claimOf(situation, ordinal);
  const { name, uid, resourceVersion } = pod;
  const isPlanned = situation.observed.cluster.status?.operation?.kind === 'ReplaceVolumes';
  return {
    risky: {
      ...{ type: 'ReplaceDisk', ordinal, diskId, isByWord, claim },
      ...{ name, uid, resourceVersion },
    },
    operation: {
      kind: isPlanned ? 'ReplaceVolumes' : 'Recover',
      ordinal,
      step: `giving node ${ordinal} a new disk`,
      blockedBy: null,
    },
    events: [
      {
        type: 'Normal',
        reason: 'ReplacingDisk',
        message: `Giving node ${ordinal} a new disk: ${why}`,
        subject: uid,
      },
    ],
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}

function claimOf({ observed }: Situation, ordinal: number): ClaimView | null {
  return observed.claims.find((each) => each.ordinal === ordinal && !each.isDeleting) ?? null;
}

/** Finds a desired node that was already decommissioned, or whose claim was deleted. */
function uselessDisk(situation: Situation): Loss | null {
  const { places, observed } = situation;
  for (const place of places.slice(0, observed.cluster.spec.replicas)) {
    const { ordinal, pod } = place;
    if (pod === null || pod.isDeleting) continue;
    const loss = { ordinal, pod, diskId: null, isByWord: false };
    if (hasLeft(place)) return { ...loss, why: 'it had left the cluster, and is wanted again' };
    const isBare = pod.isUnscheduled && claimOf(situation, ordinal) === null;
    if (isBare) return { ...loss, why: 'its volume claim is gone' };
  }
  return null;
}

function lostDisk(situation: Situation): Loss | null {
  for (const stranded of strandedOf(situation)) {
    const { ordinal, pod, member, volume } = stranded;
    const loss = { ordinal, pod, diskId: member.diskId };
    if (hasWord(situation, stranded)) {
      return { ...loss, isByWord: true, why: `${LOST_DISK_ANNOTATION} names its disk` };
    }
    const isGone = volume.state === 'HostGone' || volume.state === 'Missing';
    if (isGone && member.role === 'None' && isRecovered(situation)) {
      return { ...loss, isByWord: true, why: 'the cluster was recovered without its disk' };
    }
    const why = `its disk is lost with the host ${volume.host}`;
    if (volume.state === 'HostGone' && whyNotYet(situation, stranded) === null) {
      return { ...loss, isByWord: false, why };
    }
  }
  return null;
}

function strandedOf({ places, observed }: Situation): readonly Stranded[] {
  return places.flatMap(({ ordinal, pod, member }: Place) => {
    const volume = observed.volumes.get(ordinal);
    if (pod === null || pod.isDeleting || member === null || volume === undefined) return [];
    return member.isAlive ? [] : [{ ordinal, pod, member, volume }];
  });
}

/** Whether the annotation confirms the loss of this disk. */
function hasWord({ observed }: Situation, { member }: Stranded): boolean {
  const { annotations = {} } = observed.cluster.metadata;
  return annotations[LOST_DISK_ANNOTATION] === member.diskId;
}

/** Why a disk whose host is gone is not replaced now; null if it is. */
function whyNotYet(situation: Situation, stranded: Stranded): string | null {
  const { observed, places, leader } = situation;
  const { ordinal, pod } = stranded;
  const { storage, replicas } = observed.cluster.spec;
  const gone = strandedOf(situation).filter(({ volume }) => volume.state === 'HostGone');
  const back = `Bring hosts back: ${listed(gone.flatMap(({ volume }) => volume.host ?? []))}`;
  if (leader === null) {
    return `The metadata has no leader, so no disk can be declared lost. ${back}`;
  }
  const way = wayOut(situation, stranded);
  if (ordinal > replicas) return `The node is being removed, and needs no new disk. ${way}`;
  if (gone.length > 1) {
    const ids = gone.map((each) => each.ordinal).join(', ');
    return `The hosts of nodes ${ids} are gone at the same time, so the operator replaces no disk. ${back}. ${way}`;
  }
  if (storage.onLostDisk === 'Manual') return `spec.storage.onLostDisk is Manual. ${way}`;
  const others = places.filter((place) => place.ordinal !== ordinal);
  if (others.some(({ isWhole }) => !isWhole)) {
    return `The operator replaces a disk only while all other nodes serve. ${way}`;
  }
  if (observed.nowMs - pod.createdAtMs > HOLD_MS) return null;
  return `If the host does not come back, the node gets a new disk after ${HOLD_MS / 60_000} minutes. ${way}`;
}

/** Why the last replacement was rejected; null if it was not. */
function whyRefused(situation: Situation, stranded: Stranded): string | null {
  const { action, message } = situation.refusedAction ?? {};
  if (action?.type !== 'ReplaceDisk' || action.ordinal !== stranded.ordinal) return null;
  return `The node waits for a new disk, and the operator retries: ${message}. ${wayOut(situation, stranded)}`;
}

function wayOut({ observed }: Situation, { member }: Stranded): string {
  const { cluster } = observed;
  const word = `${LOST_DISK_ANNOTATION}=${member.diskId}`;
  const command = kubectl(cluster, `annotate wc ${cluster.metadata.name} --overwrite ${word}`);
  return `If the disk is permanently lost: ${command} (first read "A lost disk" in docs/kubernetes.md)`;
}

/** Why the pod of a node cannot return to its volume; null if that is not what is wrong. */
export function whyStranded(situation: Situation, ordinal: number): string | null {
  const stranded = strandedOf(situation).find((each) => each.ordinal === ordinal);
  if (stranded === undefined) return null;
  const { pod, volume } = stranded;
  const what = `${pod.name} waits for its volume ${volume.name}`;
  const way = wayOut(situation, stranded);
  switch (volume.state) {
    case 'Present':
      return null;
    case 'Missing':
      return `${what}, which no longer exists. ${way}`;
    case 'Forbidden':
      return `${what}. The operator is not allowed to see whether its host still exists. ${way}`;
    case 'HostGone': {
      const next =
        whyNotYet(situation, stranded) ??
        whyRefused(situation, stranded) ??
        'The node gets a new disk';
      return `${what}, whose host ${volume.host} is no longer part of Kubernetes. ${next}`;
    }
  }
}
