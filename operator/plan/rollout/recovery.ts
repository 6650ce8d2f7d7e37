/**
 * Replaces a broken pod of an outdated revision, which the StatefulSet never does. This is how
 * reverting a bad change heals the cluster. The pod may be restarting for an unrelated reason, so
 * it is not moved to a failing or unproven revision.
 */
import type { PodView } from '../../observe/types.ts';
import {
  failingPlace,
  findPlaceWithoutHost,
  needsHost,
  isPaused,
  isRevisionKnown,
  servesNothing,
} from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';

/** Twice the kubelet's maximum restart backoff. */
const LASTING_MS = 600_000;
/** Failures that need intervention. Image pulls are excluded: the registry may come back. */
const LASTING_TROUBLES: ReadonlySet<string | null> = new Set([
  'CrashLoopBackOff',
  'CreateContainerConfigError',
  'Error',
  'InvalidImageName',
  'OOMKilled',
]);

export function recover(situation: Situation): Step | null {
  if (!isRevisionKnown(situation) || isPaused(situation)) return null;
  const isHostWanted = findPlaceWithoutHost(situation) !== null;
  const broken = situation.places.find(
    (place) =>
      !place.isCurrent &&
      servesNothing(situation, place) &&
      place.pod?.isDeleting === false &&
      isToBeMoved(situation, place) &&
      (!isHostWanted || needsHost(situation, place)),
  );
  if (broken?.pod === undefined || broken.pod === null) return null;
  const { name, uid, trouble } = broken.pod;
  const { ordinal } = broken;
  const why = `it does not serve (${trouble ?? 'not ready'}) and has an old revision`;
  return {
    risky: {
      type: 'RestartPod',
      ordinal,
      name,
      uid,
      isGated: false,
      isWithinBudget: false,
      epoch: null,
      why,
    },
    operation: { kind: 'Recover', ordinal, step: `restarting ${name}`, blockedBy: null },
    events: [
      {
        type: 'Normal',
        reason: 'RestartingPod',
        message: `Restarting ${name}: ${why}`,
        subject: uid,
      },
    ],
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}

/** Only a pod that cannot recover is moved to a failing or unproven revision. */
function isToBeMoved(situation: Situation, { pod }: Place): boolean {
  if (pod === null) return false;
  const isLong = situation.observed.nowMs - stoppedAtMs(pod) > LASTING_MS;
  if (isLong && LASTING_TROUBLES.has(pod.trouble)) return true;
  const failing = failingPlace(situation);
  if (failing !== null) return isLong && !mayComeBack(pod, failing);
  const coming = situation.places.filter((place) => isComing(situation, place));
  return coming.every((place) => !mayComeBack(pod, place));
}

/**
 * Whether the pod has the desired revision but is unhealthy, perhaps hanging silently. Joining
 * nodes are running, and unscheduled pods say nothing about their revision.
 */
function isComing({ observed, bootstrapDisk }: Situation, place: Place): boolean {
  const { pod, isCurrent, isWhole, member, node } = place;
  if (!isCurrent || isWhole || node?.phase === 'Joining') return false;
  if (pod === null || pod.isUnscheduled) return false;
  return member !== null || (observed.admin.cluster === null && bootstrapDisk !== null);
}

/**
 * It ran when the newer revision was tried, and may run again. After a revert, its own revision is
 * the newer one, or it was already broken.
 */
function mayComeBack(old: PodView, { pod: tried }: Place): boolean {
  if (tried === null || old.createdAtMs > tried.createdAtMs) return false;
  return stoppedAtMs(old) >= tried.createdAtMs || old.trouble === null;
}

function stoppedAtMs({ readyChangedAtMs, createdAtMs }: PodView): number {
  return readyChangedAtMs ?? createdAtMs;
}
