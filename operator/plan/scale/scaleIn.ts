/**
 * Removes nodes, one after the other, the last one first. The cluster moves everything that a node
 * has to the others. Its pod and its volume go once the cluster no longer knows the node, and the
 * node itself says that it has left. If it is wanted again before that, it stays.
 */
import { claimName, kubectl } from '../../desired/names.ts';
import type { StatefulSetView } from '../../observe/types.ts';
import { emptiedFor } from '../volumes/newVolumes.ts';
import { progressOf } from './progress.ts';
import { hasLeft } from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Finding, Step } from '../step.ts';
import type { Departure, Operation } from '../types.ts';

/** The progress is shown this often. Moving the copies may take hours. */
const PROGRESS_MS = 5000;

/**
 * A node that the spec asks for does not leave, whoever has begun that, but for one that comes back
 * on a new volume.
 */
export function keep(situation: Situation): Step | null {
  const { observed, leader } = situation;
  const { spec } = observed.cluster;
  const emptied = emptiedFor(situation);
  const ordinal = [...observed.admin.leaving.keys()].find(
    (id) => id <= spec.replicas && id !== emptied,
  );
  if (ordinal === undefined || leader === null) return null;
  return {
    departure: { ordinal, isLeaving: false, isReturning: false },
    operation: operation(ordinal, `keeping node ${ordinal} after all`),
    requeueAfterMs: POLL_MS,
    isLast: false,
  };
}

/** There are more nodes than wanted. */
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

/**
 * The volume has nothing left that the cluster needs, and no node can use it again. If its claim
 * stayed, a later node of this number would find it, and be refused.
 */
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

/** It is no member and does not say that it has left, so its volume may hold anything. */
function whyUnknown({ observed }: Situation, { ordinal, pod }: Place): string {
  if (pod?.isUnscheduled !== true) return 'it has not joined yet, and can leave only after that';
  const claim = claimName(observed.cluster, ordinal);
  return (
    'it has a volume, but no host, and is no member of the cluster. Give it a host, or delete its volume: ' +
    kubectl(observed.cluster, `delete pvc ${claim}`)
  );
}

/** The nodes have refused a departure. Everything else continues. */
export function refusedDeparture({ ordinal, isReturning }: Departure, why: string): Finding {
  if (isReturning) {
    const message =
      `The volume of node ${ordinal} cannot be replaced, and the operator retries: ${why}. ` +
      'Fix the cause, or change spec.storage back';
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
