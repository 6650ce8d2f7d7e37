/**
 * Chooses the template of a re-created pod: the last one common to all pods, so that a drain or
 * crash never upgrades a node. Only the pod that the operator is restarting, named in a StatefulSet
 * annotation, gets the desired template.
 */
import { isManagedByHost } from '../../api/placement.ts';
import { REPLACING_ANNOTATION } from '../../api/walrusCluster.ts';
import type { Desired } from '../../desired/types.ts';
import type { PodView } from '../../observe/types.ts';
import { isRevisionKnown } from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import { withoutAction } from '../step.ts';
import type { Step } from '../step.ts';

/** Wildcard for when no pod runs the last common template, such as after a bad first image. */
export const ANYBODY = 'anybody';
/** A pod this far past its deletion deadline is on a dead host, and no longer blocks others. */
const OVERDUE_MS = 600_000;

/**
 * @param replacing - UID of the pod that is replaced, or ANYBODY; null: no pod gets the wanted
 *   template.
 */
export function whileReplacing(desired: Desired, replacing: string | null): Desired {
  if (replacing === null) return desired;
  const { metadata, ...content } = desired.statefulSet;
  const annotations = { ...metadata.annotations, [REPLACING_ANNOTATION]: replacing };
  const spec = { ...(content['spec'] as object), updateStrategy: { type: 'OnDelete' } };
  return {
    ...desired,
    statefulSet: { ...content, metadata: { ...metadata, annotations }, spec },
  };
}

/**
 * The pod that the StatefulSet should name: one that is gone and has not been re-created yet, or
 * the next one to restart. If the next one were named too early, it would be moved before it is
 * known whether the new revision runs, and the pod before it would come back unchanged.
 */
export function replacedNext(situation: Situation, steps: readonly Step[]): string | null {
  const uid = situation.statefulSet?.replacing ?? null;
  if (uid !== null && isAwaited(situation, uid)) return uid;
  const next = steps.find(({ risky }) => risky?.type === 'RestartPod')?.risky;
  if (next?.type === 'RestartPod') return next.uid;
  if (uid !== null && isStillNamed(situation, uid)) return uid;
  return isForgotten(situation) ? ANYBODY : null;
}

function isStillNamed(situation: Situation, uid: string): boolean {
  return !isRevisionKnown(situation) || isAway(situation, uid);
}

/** Whether this pod's outcome must be known before the next restart. */
function isAwaited(situation: Situation, uid: string): boolean {
  const old = situation.places.find(({ pod }) => pod?.uid === uid)?.pod ?? null;
  const { cluster, pods, nowMs } = situation.observed;
  const isStopping = ({ goneByMs }: PodView): boolean =>
    goneByMs !== null && nowMs < goneByMs + OVERDUE_MS;
  if (old !== null) return isStopping(old);
  // The pods that were restarted with it may take longer to stop.
  const hasMates = uid !== ANYBODY && isManagedByHost(cluster);
  return isAway(situation, uid) || (hasMates && pods.some(isStopping));
}

function isAway({ observed, places }: Situation, uid: string): boolean {
  const old = places.find(({ pod }) => pod?.uid === uid);
  if (old === undefined) return uid !== ANYBODY && places.some(({ pod }) => pod === null);
  // The node may report it before the API server does.
  const phase = observed.admin.nodes.get(old.ordinal)?.phase;
  return old.pod?.isDeleting === true || phase === 'Draining' || phase === 'Stopping';
}

/**
 * Kubernetes keeps the former revision until all pods are ready with the next one, which may never
 * happen.
 */
function isForgotten({ statefulSet, places }: Situation): boolean {
  const isReady = ({ pod }: Place): boolean => pod?.isReady === true;
  return (
    places.some((place) => place.isCurrent && isReady(place)) &&
    places.some((place) => !place.isCurrent || !isReady(place)) &&
    places.every(({ pod }) => pod?.revision !== statefulSet?.currentRevision)
  );
}

/**
 * @param given - The pod that the StatefulSet is known to give the wanted template to. Others are
 *   restarted once they are named.
 */
export function withRestartOnlyOf(step: Step, given: string | null): Step {
  const { risky } = step;
  return risky?.type === 'RestartPod' && risky.uid !== given ? withoutAction(step) : step;
}
