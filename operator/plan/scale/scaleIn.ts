/**
 * Scales in by decommissioning one node at a time, highest ordinal first. The pod and claim are
 * deleted once both the cluster and the node confirm the removal. Until then it can be cancelled.
 */
import { claimName, kubectl } from '../../desired/names.ts';
import type { StatefulSetView } from '../../observe/types.ts';
import { wantedNodes } from '../move/moveState.ts';
import { emptiedFor } from '../volumes/newVolumes.ts';
import { progressOf } from './progress.ts';
import { hasLeft } from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Finding, Step } from '../step.ts';
import type { Departure, Operation } from '../types.ts';

/** The interval between progress updates. Moving replicas may take hours. */
const PROGRESS_MS = 5000;

/** Cancels the decommission of a desired node, unless its volume is being replaced. */
export function cancelDecommission(situation: Situation): Step | null {
  const { observed, leader } = situation;
  const emptied = emptiedFor(situation);
  const ordinal = [...observed.admin.leaving.keys()].find(
    (id) => id <= wantedNodes(observed) && id !== emptied,
  );
  if (ordinal === undefined || leader === null) return null;
  return {
    departure: { ordinal, isLeaving: false, isReturning: false },
    operation: operation(ordinal, `cancelling the removal of node ${ordinal}`),
    requeueAfterMs: POLL_MS,
    isLast: false,
  };
}

/** Plans the removal of the last surplus node. */
export function shrink(situation: Situation, statefulSet: StatefulSetView): Step | null {
  const { places, leader, bootstrapDisk } = situation;
  const last = places.at(-1);
  // Before the cluster has started, no node can leave it.
  if (last === undefined || bootstrapDisk === null) return null;
  const { ordinal } = last;
  if (leader === null) return waiting(ordinal, 'there is no metadata leader');
  if (last.member !== null) return decommission(situation, last);
  if (hasLeft(last)) return removal(situation, statefulSet, last);
  return waiting(ordinal, whyUnknown(situation, last));
}

function operation(ordinal: number, step: string, blockedBy: string | null = null): Operation {
  return { kind: 'ScaleIn', ordinal, step, blockedBy };
}

function waiting(ordinal: number, why: string): Step {
  return {
    operation: operation(ordinal, `removing node ${ordinal}`, why),
    isAside: true,
    requeueAfterMs: PROGRESS_MS,
    isLast: false,
  };
}

function decommission({ observed }: Situation, { ordinal }: Place): Step {
  const leaving = observed.admin.leaving.get(ordinal);
  const begin = { departure: { ordinal, isLeaving: true, isReturning: false } };
  const blockedBy = leaving?.problem ?? '';
  const step = `decommissioning node ${ordinal}${leaving === undefined ? '' : progressOf(leaving)}`;
  return {
    ...(leaving === undefined ? begin : {}),
    operation: operation(ordinal, step, blockedBy === '' ? null : blockedBy),
    isAside: true,
    requeueAfterMs: leaving === undefined ? POLL_MS : PROGRESS_MS,
    isLast: false,
  };
}

/** Also deletes the claim: a later node with this ordinal would reuse it and be rejected. */
function removal(
  { observed }: Situation,
  { replicas, uid, resourceVersion }: StatefulSetView,
  { ordinal }: Place,
): Step {
  const claim = observed.claims.find((each) => each.ordinal === ordinal && !each.isDeleting);
  const message = `Removing node ${ordinal}, which is empty and has left the cluster`;
  const left = claim === undefined ? null : { name: claim.name, uid: claim.uid };
  return {
    risky: { type: 'Scale', from: replicas, to: replicas - 1, uid, resourceVersion, left },
    operation: operation(ordinal, `removing node ${ordinal}, which has left the cluster`),
    events: [{ type: 'Normal', reason: 'ScalingIn', message }],
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}

/** A non-member that does not confirm its removal may still hold data. */
function whyUnknown({ observed }: Situation, { ordinal, pod }: Place): string {
  if (pod?.isUnscheduled !== true) return 'it has not joined yet, and can leave only after that';
  const claim = claimName(observed.cluster, ordinal);
  return (
    'it has a volume, but no host, and is not a member of the cluster. Give it a host, or delete its volume: ' +
    kubectl(observed.cluster, `delete pvc ${claim}`)
  );
}

/** Reports a rejected decommission, which blocks nothing else. */
export function refusedDeparture({ ordinal, isReturning }: Departure, why: string): Finding {
  if (isReturning) {
    const message =
      `The volume of node ${ordinal} cannot be replaced, and the operator retries: ${why}. ` +
      'Fix the cause, or revert spec.storage or cancel the move';
    return { type: 'ConfigurationValid', reason: 'ReplacementRefused', message };
  }
  const message =
    `Node ${ordinal} cannot be removed, and the operator retries: ${why}. ` +
    'Fix the cause, or set spec.replicas back';
  return { type: 'ConfigurationValid', reason: 'ScaleInRefused', message };
}

export function withRefusedDeparture(step: Step, remarks: readonly Finding[]): Step {
  const { operation: refused } = step;
  const reason = refused?.kind === 'ScaleIn' ? 'ScaleInRefused' : 'ReplacementRefused';
  const isRefused = remarks.some((remark) => remark.reason === reason);
  if (refused === undefined || step.departure === undefined || !isRefused) return step;
  const blockedBy = `see ConfigurationValid (${reason})`;
  return { ...step, operation: { ...refused, blockedBy } };
}
