/**
 * Replaces a lost or unusable disk (ADR 0153). A disk counts as lost when it has been missing for
 * the hold (missingDisk.ts); an unreachable host proves nothing. If several disks are missing, or
 * the other nodes lack replicas, the wait is longer. The last replica of a replicated topic needs
 * confirmation. With `nodesPerHost`, the disks of one host count as one.
 */
import { isManagedByHost } from '../../api/placement.ts';
import { listed } from '../../api/text.ts';
import { LOST_DISK_ANNOTATION } from '../../api/walrusCluster.ts';
import { durationMs } from '../../desired/duration.ts';
import { kubectl } from '../../desired/names.ts';
import type { MemberStatus } from '../../../protocol/admin/types.ts';
import type { ClaimView, PodView } from '../../observe/types.ts';
import { isDrained } from '../drained.ts';
import { isRecovered } from './forcedRecovery.ts';
import { absenceOf, isConclusive, missingSinceMs } from './missingDisk.ts';
import type { Absence } from './missingDisk.ts';
import { awaitsNewHost, failureCount } from '../hosts/lostHost.ts';
import { wantedNodes } from '../move/moveState.ts';
import {
  costOfLosing,
  isCoveredByOthers,
  ofReplicatedTopics,
  whyNeeded,
} from '../replication/report.ts';
import { hasLeft } from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';

/** The default grace period in which the host may return, or more hosts may disappear. */
const HOLD = '5m';
/** How much longer a disk is awaited if it is not the only failure. Hosts often return together. */
const EXTRA_HOLD_MINUTES = 10;

export const CHOWN_ADVICE =
  "on its host, give the volume's directory to the pod's user (by default, chown 10001:10001)";

/** Returns `spec.storage.lostDiskHold`. */
export function holdMs({ observed }: Situation): number {
  return durationMs(observed.cluster.spec.storage.lostDiskHold ?? HOLD);
}

/** A member whose pod cannot return to its disk. */
interface Stranded {
  readonly ordinal: number;
  readonly pod: PodView;
  readonly member: MemberStatus;
  readonly absence: Absence;
  readonly missingMs: number;
}

interface Loss {
  readonly ordinal: number;
  readonly pod: PodView;
  /** null: the cluster no longer counts on the disk. */
  readonly diskId: string | null;
  readonly isByWord: boolean;
  readonly isOverdue?: boolean;
  readonly state?: Absence['state'];
  readonly why: string;
}

export function replaceDisk(situation: Situation): Step | null {
  if (situation.bootstrapDisk === null || situation.leader === null) return null;
  const loss = uselessDisk(situation) ?? lostDisk(situation);
  if (loss === null) return null;
  const { ordinal, pod, diskId, isByWord, state, why } = loss;
  const claim = state === 'Empty' ? null : claimOf(situation, ordinal);
  const { name, uid, resourceVersion } = pod;
  const isPlanned = situation.observed.cluster.status?.operation?.kind === 'ReplaceVolumes';
  return {
    risky: {
      type: 'ReplaceDisk',
      ordinal,
      diskId,
      isByWord,
      isHostGone: state === 'HostGone',
      claim,
      name,
      uid,
      resourceVersion,
      ...(state === 'Unwritable' && { isUnwritable: true }),
      ...(loss.isOverdue === true && { isOverdue: true }),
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
  for (const place of places.slice(0, wantedNodes(observed))) {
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
    const { ordinal, pod, member, absence } = stranded;
    const { state, host } = absence;
    const loss = { ordinal, pod, state, diskId: member.diskId };
    const confirmation = confirmationOf(situation, stranded);
    if (confirmation !== null) return { ...loss, isByWord: true, why: confirmation };
    const why =
      state === 'HostGone'
        ? `its disk is lost with the host ${host}`
        : 'its volume no longer holds its disk';
    if (isConclusive(absence) && whyNotYet(situation, stranded) === null) {
      return { ...loss, isByWord: false, isOverdue: isOverdue(situation, stranded), why };
    }
  }
  return null;
}

/** Says how the loss of this disk has already been decided; null if it has not. */
function confirmationOf(situation: Situation, stranded: Stranded): string | null {
  const { ordinal, member, absence } = stranded;
  // Each new volume may be as unwritable as the last, so the hold paces their replacement.
  if (member.isDiskLost === true && absence.state === 'Unwritable') return null;
  if (hasWord(situation, stranded)) return `${LOST_DISK_ANNOTATION} names its disk`;
  if (!isGone(absence)) return null;
  if (member.role === 'None' && isRecovered(situation)) {
    return 'the cluster was recovered without its disk';
  }
  const isWanted = ordinal <= situation.observed.cluster.spec.replicas;
  return isWanted && member.isDiskLost === true ? 'its disk is marked as lost' : null;
}

/** A stale disk is still there, and somebody may want to read it. */
function isGone(absence: Absence): boolean {
  return absence.state === 'Missing' || (isConclusive(absence) && absence.state !== 'Stale');
}

function strandedOf({ places, observed }: Situation): readonly Stranded[] {
  return places.flatMap((place) => {
    const { ordinal, pod, member } = place;
    const absence = absenceOf(observed, place);
    if (pod === null || member === null || member.isAlive || absence === null) return [];
    const missingMs = observed.nowMs - (missingSinceMs(observed, place) ?? observed.nowMs);
    return [{ ordinal, pod, member, absence, missingMs }];
  });
}

/** Whether the annotation confirms the loss of this disk. */
function hasWord({ observed }: Situation, { member }: Stranded): boolean {
  // Until the node has joined again, the annotation would also apply to its next volume.
  if (member.isDiskLost === true && observed.volumes.get(member.nodeId)?.isHostUsable === true)
    return false;
  const { annotations = {} } = observed.cluster.metadata;
  return annotations[LOST_DISK_ANNOTATION] === member.diskId;
}

/** Why a missing disk is not replaced now; null if it is. */
function whyNotYet(situation: Situation, stranded: Stranded): string | null {
  const { observed, leader } = situation;
  const { ordinal, missingMs } = stranded;
  const { storage } = observed.cluster.spec;
  const gone = strandedOf(situation).filter(({ absence }) => isConclusive(absence));
  const hosts = new Set(gone.flatMap(({ absence }) => absence.host ?? []));
  const back = `Bring back the disks of ${listed([...hosts])}`;
  if (leader === null) {
    return `The metadata has no leader, so no disk can be declared lost. ${back}`;
  }
  const way = wayOut(situation, stranded);
  if (ordinal > wantedNodes(observed))
    return `The node is being removed, and needs no new disk. ${way}`;
  if (isOverdue(situation, stranded)) return null;
  const later = willBeOverdue(situation, stranded)
    ? ` until ${EXTRA_HOLD_MINUTES} minutes after lostDiskHold has passed`
    : '';
  const members = gone.map((each) => each.member);
  if (failureCount(situation, members) > 1) {
    const ids = gone.map((each) => each.ordinal).join(', ');
    return `The disks of nodes ${ids} are missing at the same time, so the operator replaces none${later}. ${back}. ${way}`;
  }
  if (storage.onLostDisk === 'Manual') return `spec.storage.onLostDisk is Manual. ${way}`;
  const obstacle = whyOthersNotReady(situation, stranded.member);
  if (obstacle !== null) return `${obstacle}${later && `, and waits for that${later}`}. ${way}`;
  const hold = storage.lostDiskHold ?? HOLD;
  if (missingMs > durationMs(hold)) return null;
  return `If the disk does not come back within ${hold}, the node gets a new one. ${way}`;
}

/**
 * Whether further failures only delay the replacement, because it would cost no replicated record.
 */
function willBeOverdue(situation: Situation, { member }: Stranded): boolean {
  const { cluster, admin } = situation.observed;
  if (cluster.spec.storage.onLostDisk === 'Manual') return false;
  if (isManagedByHost(cluster) && awaitsNewHost(situation, member)) return false;
  return isCoveredByOthers(admin.cluster, member.diskId);
}

function isOverdue(situation: Situation, stranded: Stranded): boolean {
  const limitMs = holdMs(situation) + durationMs(`${EXTRA_HOLD_MINUTES}m`);
  return stranded.missingMs > limitMs && willBeOverdue(situation, stranded);
}

function whyOthersNotReady(situation: Situation, member: MemberStatus): string | null {
  const { observed, places } = situation;
  const isByHost = isManagedByHost(observed.cluster);
  if (isByHost && awaitsNewHost(situation, member))
    return "The last disk of a host is replaced once one of that host's nodes has returned";
  // By host, the nodes that were replaced first may be refilling, so only the report decides.
  const others = isByHost ? [] : places.filter(({ ordinal }) => ordinal !== member.nodeId);
  const holdsReplicas = (place: Place): boolean =>
    place.isWhole || (isDrained(situation, place) && place.member?.isCaughtUp === true);
  if (others.some((other) => other.member !== null && !holdsReplicas(other))) {
    return 'The operator replaces a disk only while all other nodes serve';
  }
  const need = whyNeeded(ofReplicatedTopics(observed.admin.cluster), member.diskId, isByHost);
  return need === null ? null : `The operator does not replace the disk while ${need}`;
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
  // The cost comes first: a message that is too long loses its end.
  const cost = costOfLosing(observed.admin.cluster, member.diskId);
  return `${cost}. If it is permanently lost: ${command} (first read "A lost disk" in docs/kubernetes-runbook.md)`;
}

/** Why the pod of a node cannot return to its volume; null if that is not what is wrong. */
export function whyStranded(situation: Situation, ordinal: number): string | null {
  const stranded = strandedOf(situation).find((each) => each.ordinal === ordinal);
  if (stranded === undefined) return null;
  const what = whatIsMissing(situation, stranded);
  if (what === null) return null;
  if (situation.observed.cluster.spec.paused)
    return `${what}. It gets no new disk while spec.paused is set`;
  const refusal = whyRefused(situation, stranded);
  const done = refusal ?? 'The node gets a new disk';
  if (situation.leader !== null && confirmationOf(situation, stranded) !== null)
    return `${what}. ${done}`;
  if (!isConclusive(stranded.absence)) return `${what}. ${wayOut(situation, stranded)}`;
  return `${what}. ${whyNotYet(situation, stranded) ?? done}`;
}

function whatIsMissing({ observed }: Situation, { pod, absence }: Stranded): string | null {
  const { state, volumeName, host } = absence;
  const waits = `${pod.name} waits for its volume ${volumeName}`;
  switch (state) {
    case 'Present':
      return null;
    case 'Missing':
      return `${waits}, which no longer exists`;
    case 'Forbidden':
      return `${waits}. The operator is not allowed to see whether its host still exists`;
    case 'HostGone':
      return `${waits}, whose host ${host} is no longer part of Kubernetes`;
    case 'HostUnmatched':
      return `${waits}, whose node affinity (${host}) matches no host. Set spec.storage.locality to Local, and such disks are replaced without confirmation`;
    case 'Empty':
      return `${pod.name} has failed (DISK_REFUSED): its volume ${volumeName} is empty, or not mounted on the host`;
    case 'Unwritable':
      return `${pod.name} has failed (EACCES): its volume ${volumeName} is empty and not writable. To keep it, ${CHOWN_ADVICE}`;
    case 'Stale':
      return `${pod.name} has failed (DISK_REFUSED): its volume ${volumeName} holds a disk that the cluster has given up`;
    case 'PathGone':
    case 'Unmountable':
      return `${pod.name} does not start: ${observed.warnings.get(`Pod/${pod.name}`)}`;
  }
}
