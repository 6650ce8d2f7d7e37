/**
 * Moves all nodes to new volumes, wherever the scheduler puts them, without ever lacking a replica
 * (ADR 0301). Other steps do most of the work:
 *
 * 1. volumes.ts re-creates the StatefulSet, so that new pods and claims are as desired.
 * 2. scaling.ts adds the spare.
 * 3. This step decommissions one node at a time, and lostDisk.ts gives it a new volume.
 * 4. scaleIn.ts removes the spare.
 *
 * Rollouts wait meanwhile, because a restarted pod could not return to its old host.
 */
import { isMoving } from '../../api/move.ts';
import type { ClaimView } from '../../observe/types.ts';
import { comingUp } from '../rollout/rolling.ts';
import { isPaused, isRevisionKnown } from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';
import { emptiedFor, emptying, nextOf, whyIncomplete, whyNotNow } from '../volumes/newVolumes.ts';
import { areTemplatesCurrent, unmovedClaims, wantedNodes } from './moveState.ts';
import { haveAllMoved, isMoveComplete } from './moveStatus.ts';

/** Plans the next step of a move; null if there is none in progress. */
export function move(situation: Situation): Step | null {
  const { observed, bootstrapDisk } = situation;
  if (!isMoving(observed.cluster) || bootstrapDisk === null || isMoveComplete(situation))
    return null;
  // The template has changed on the way, and a rollout does the rest.
  if (haveAllMoved(situation) && situation.places.some(({ isCurrent }) => !isCurrent)) return null;
  const step = moveStranded(situation) ?? awaitNodes(situation) ?? moveNext(situation);
  return { ...step, isLast: true };
}

/** Nodes may lag while replicas are copied. Only one that is down hides the progress. */
function awaitNodes(situation: Situation): Step | null {
  const { observed, places } = situation;
  const areUp = places.every(
    ({ pod, member }) => pod?.isReady === true && member?.isAlive === true,
  );
  return areUp && observed.admin.leaving.size > 0 ? null : comingUp(situation, false);
}

function moveNext(situation: Situation): Step {
  const emptied = emptiedFor(situation);
  if (emptied !== undefined) return emptying(situation, emptied);
  const claim = nextOf(situation, unmovedClaims(situation.observed));
  if (claim === undefined) return waiting('finishing the move', whyIncomplete(situation));
  const why = whyNotNow(situation);
  if (why === null && isPrepared(situation)) return emptying(situation, claim.ordinal);
  return waiting(`preparing to move node ${claim.ordinal}`, why);
}

/** Whether the spare exists, and a node that leaves now would return as desired. */
function isPrepared(situation: Situation): boolean {
  const { observed, places } = situation;
  const isSized = places.length === wantedNodes(observed) && observed.admin.leaving.size === 0;
  return isSized && isRevisionKnown(situation) && areTemplatesCurrent(observed);
}

/**
 * A pod that was deleted during the move cannot return to its old host, so its node moves next. The
 * other nodes provide its records.
 */
function moveStranded(situation: Situation): Step | null {
  const { observed, places, leader } = situation;
  const [place, ...others] = places.filter(({ isWhole }) => !isWhole);
  if (leader === null || others.length > 0 || place?.pod?.trouble !== 'Unschedulable') return null;
  const claim = unmovedClaims(observed).find(({ ordinal }) => ordinal === place.ordinal);
  return claim === undefined ? null : moveWithoutPod(situation, place, claim);
}

function moveWithoutPod(situation: Situation, place: Place, claim: ClaimView): Step | null {
  const { ordinal, pod, member } = place;
  const emptied = emptiedFor(situation);
  if (emptied !== undefined) return emptied === ordinal ? emptying(situation, ordinal) : null;
  if (pod === null || !isPrepared(situation) || isPaused(situation)) return null;
  if (member !== null) return emptying(situation, ordinal);
  // The node cannot confirm its removal, so the others must prove that nothing is missing.
  if (whyIncomplete(situation) !== null) return null;
  const { name, uid, resourceVersion } = pod;
  const step = `giving node ${ordinal} a new disk`;
  return {
    risky: {
      type: 'ReplaceDisk',
      ordinal,
      diskId: null,
      isByWord: false,
      isHostGone: false,
      claim,
      name,
      uid,
      resourceVersion,
    },
    operation: { kind: 'ReplaceVolumes', ordinal, step, blockedBy: null },
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}

function waiting(step: string, blockedBy: string | null): Step {
  return {
    operation: { kind: 'ReplaceVolumes', ordinal: null, step, blockedBy },
    isAside: true,
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}
