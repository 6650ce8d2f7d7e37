/**
 * Repairs a pod that serves nothing and has another revision than new pods get. Its own template
 * keeps it from running, and the StatefulSet replaces no pod by itself. So reverting a bad change
 * heals the cluster. But the pod may also be restarting for another reason, so it does not get a
 * revision that does not run, or is not known to run yet.
 */
import type { PodView } from '../../observe/types.ts';
import {
  failingPlace,
  homelessPlace,
  isHomeless,
  isPaused,
  isRevisionKnown,
  servesNothing,
} from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';

/** Twice as long as the kubelet ever waits before it starts a container again. */
const LASTING_MS = 600_000;
/**
 * A pod with this trouble does not recover by itself. An image that cannot be pulled may become
 * available when its registry is back.
 */
const LASTING_TROUBLES: ReadonlySet<string | null> = new Set([
  'CrashLoopBackOff',
  'CreateContainerConfigError',
  'Error',
  'InvalidImageName',
  'OOMKilled',
]);

export function recover(situation: Situation): Step | null {
  if (!isRevisionKnown(situation) || isPaused(situation)) return null;
  const isHostWanted = homelessPlace(situation) !== null;
  const broken = situation.places.find(
    (place) =>
      !place.isCurrent &&
      servesNothing(situation, place) &&
      place.pod?.isDeleting === false &&
      isToBeMoved(situation, place) &&
      (!isHostWanted || isHomeless(situation, place)),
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

/**
 * A revision that does not run, or is not known to, is given only to a pod that does not recover
 * with its present one.
 */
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
 * It has the wanted revision but is not healthy. It may hang for ever without showing any trouble.
 * A node that waits to join is running, and a pod without a host says nothing about its revision.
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
