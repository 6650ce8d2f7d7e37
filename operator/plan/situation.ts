/** The observation, arranged by node, and the questions that the steps of a plan ask about it. */
import type { MemberStatus, NodeStatus, Verdict } from '../../protocol/admin/types.ts';
import { BOOTSTRAP_DISK_ANNOTATION, CLUSTER_ID_ANNOTATION } from '../api/walrusCluster.ts';
import { FIRST_ORDINAL } from '../desired/names.ts';
import { isIdle } from '../observe/types.ts';
import type { Observed, PodView, StatefulSetView } from '../observe/types.ts';
import type { RefusedAction } from './refusedAction.ts';

/** One place of the StatefulSet, and the node of the same number. */
export interface Place {
  readonly ordinal: number;
  readonly pod: PodView | null;
  /** The node's own answer; null if it cannot be asked. */
  readonly node: NodeStatus | null;
  /** The cluster's answer about it; null while it is no member. */
  readonly member: MemberStatus | null;
  readonly canRestart: Verdict | null;
  /** Up, ready and caught up: nothing has to be waited for. */
  readonly isWhole: boolean;
  /** It has the revision that new pods get. */
  readonly isCurrent: boolean;
}

export interface Situation {
  readonly observed: Observed;
  readonly statefulSet: StatefulSetView | null;
  /** The StatefulSet matches the spec, so it is not about to be written. */
  readonly isApplied: boolean;
  /** The places of the StatefulSet's replicas, in order; without one, those of the pods. */
  readonly places: readonly Place[];
  /** The ordinal of the metadata leader. */
  readonly leader: number | null;
  /** The annotations of ADR 0150. */
  readonly clusterId: string | null;
  readonly bootstrapDisk: string | null;
  /** What the pass before was about to do, and the answer; null: nothing was refused. */
  readonly refusedAction: RefusedAction | null;
}

export function situationOf(
  observed: Observed,
  isApplied = true,
  refusedAction: RefusedAction | null = null,
): Situation {
  const { cluster, statefulSet, admin } = observed;
  const { annotations = {} } = cluster.metadata;
  const leader = admin.cluster?.leader;
  return {
    observed,
    statefulSet,
    isApplied,
    places: Array.from({ length: statefulSet?.replicas ?? podsLeft(observed) }, (_, index) =>
      placeOf(observed, FIRST_ORDINAL + index),
    ),
    leader: leader?.isFresh === true ? leader.nodeId : null,
    clusterId: annotations[CLUSTER_ID_ANNOTATION] ?? null,
    bootstrapDisk: annotations[BOOTSTRAP_DISK_ANNOTATION] ?? null,
    refusedAction,
  };
}

/** While the StatefulSet is replaced, its pods run on. */
function podsLeft({ pods }: Observed): number {
  return Math.max(0, ...pods.filter(({ isDeleting }) => !isDeleting).map(({ ordinal }) => ordinal));
}

function placeOf({ pods, admin, statefulSet }: Observed, ordinal: number): Place {
  const pod = pods.find((candidate) => candidate.ordinal === ordinal) ?? null;
  const node = admin.nodes.get(ordinal) ?? null;
  const member = admin.cluster?.nodes.find(({ nodeId }) => nodeId === ordinal) ?? null;
  return {
    ordinal,
    pod,
    node,
    member,
    canRestart: admin.canRestart.get(ordinal) ?? null,
    isWhole: isUp(pod) && node?.phase === 'Serving' && isInStep(member),
    isCurrent: pod !== null && pod.revision === statefulSet?.updateRevision,
  };
}

/** Its node was decommissioned, is empty, and waits to be stopped. */
export function hasLeft({ member, node }: Place): boolean {
  return member === null && node?.phase === 'Removed';
}

function isUp(pod: PodView | null): boolean {
  return pod?.isReady === true && !pod.isDeleting;
}

function isInStep(member: MemberStatus | null): boolean {
  return member?.isAlive === true && member.isCaughtUp;
}

/**
 * Whether the status of the StatefulSet is about the wanted template. Before that, it is not known
 * which pods are outdated.
 */
export function isRevisionKnown({ statefulSet, isApplied }: Situation): boolean {
  return (
    isApplied && statefulSet !== null && statefulSet.observedGeneration === statefulSet.generation
  );
}

/**
 * How long the present operation has been about this node, in ms; null if it is about no node in
 * particular.
 */
export function waitedMs({ observed }: Situation, ordinal: number | null): number {
  const { operation } = observed.cluster.status ?? {};
  if (operation === undefined || (operation.ordinal ?? null) !== ordinal) return 0;
  return observed.nowMs - Date.parse(operation.startedAt);
}

/**
 * Without a leader, nobody knows who has caught up. Then those that do not answer are waited for,
 * if there are any.
 */
export function awaited(
  { observed, leader }: Situation,
  missing: readonly number[],
): readonly number[] {
  if (leader !== null) return missing;
  const silent = missing.filter((ordinal) => !observed.admin.nodes.has(ordinal));
  return silent.length === 0 ? missing : silent;
}

/**
 * The node is known to serve nothing, so a restart costs nothing. A pod that is not ready proves
 * little: its host, or all hosts, may only be cut off from the API server and the operator, and
 * still serve.
 */
export function servesNothing({ leader }: Situation, { pod, node, member }: Place): boolean {
  if (pod === null || pod.isReady || member?.isAlive === true) return false;
  if (node !== null) return isIdle(node);
  return pod.trouble !== null || pod.phase === 'Pending' || leader !== null;
}

/** spec.upgrade.strategy: all pods keep their present template. */
export function isPaused({ observed }: Situation): boolean {
  return observed.cluster.spec.upgrade?.strategy === 'Paused';
}

/**
 * The pod has no host, and none to return to. It would take the host of a pod that is restarted.
 * That pod, whose volume is there, could then not come back.
 */
export function needsHost({ observed }: Situation, { ordinal, pod, member }: Place): boolean {
  if (pod !== null && (pod.phase !== 'Pending' || pod.nodeName !== null)) return false;
  const claim = observed.claims.find((candidate) => candidate.ordinal === ordinal);
  const neverJoined = observed.admin.cluster !== null && member === null;
  return neverJoined || (claim?.volumeName ?? null) === null;
}

/**
 * The pod that would take the host of a restarted one. Before the cluster has started, that does no
 * harm.
 */
export function findPlaceWithoutHost(situation: Situation): Place | null {
  if (situation.bootstrapDisk === null) return null;
  return situation.places.find((place) => needsHost(situation, place)) ?? null;
}

/** A pod of the new revision that does not run; null if none is known. */
export function failingPlace(situation: Situation): Place | null {
  const isFailing = ({ isCurrent, pod }: Place): boolean => {
    if (!isCurrent || pod === null || pod.trouble === null || pod.isReady) return false;
    // A pod without a host has not run. One that was told to end, or that its host has ended, comes
    // back as a new pod.
    return !pod.isUnscheduled && !pod.isDeleting && pod.phase !== 'Failed';
  };
  return situation.places.find(isFailing) ?? stillFailing(situation);
}

/**
 * Between two crashes, its container runs for a moment. So it counts as failing until it is ready,
 * or another template is wanted.
 */
export function stillFailing({ places, observed }: Situation): Place | null {
  const said = lastFailure(observed);
  const isStill = ({ pod, isCurrent }: Place): boolean =>
    isCurrent && pod?.isReady === false && said?.startsWith(failureOf(pod)) === true;
  return places.find(isStill) ?? null;
}

/**
 * The beginning of the message about it. It identifies the message later, whatever else was
 * reported in between.
 */
export function failureOf({ name }: PodView): string {
  return `${name} of the new revision does not run`;
}

/** The last message about a revision that does not run. */
export function lastFailure({ cluster }: Observed): string | null {
  const blocked = cluster.status?.conditions.find(({ type }) => type === 'UpgradeBlocked');
  const isFailure = blocked?.status === 'True' && blocked.reason === 'NewRevisionFails';
  return isFailure ? blocked.message : null;
}
