/**
 * Opens and closes the disruption budget (ADR 0300). On a local volume, an eviction may be the loss
 * of that disk, and a pod on an empty disk is ready long before it is refilled. So:
 *
 * - The budget is open only while the cluster can spare any one host, and no move is in progress.
 *   ../drains exempts a single pod from a closed one.
 * - An empty disk is admitted only after Kubernetes has observed the closed budget. An operator
 *   that dies at any later moment leaves it closed.
 */
import { isMoving } from '../../api/move.ts';
import { assert } from '../../../base/assert.ts';
import type { MemberStatus } from '../../../protocol/admin/types.ts';
import { namesOf } from '../../desired/names.ts';
import { marked } from '../../desired/object.ts';
import { BUDGETS, BUDGET_KIND, POD_NAME_LABEL, disruptionBudget } from '../../desired/policies.ts';
import type { Budget, BudgetState } from '../../desired/policies.ts';
import type { ChildView, Observed, PodView } from '../../observe/types.ts';
import type { Answers } from '../answers.ts';
import { isDue, keyOf } from '../children.ts';
import { contains } from '../containment.ts';
import {
  awaitsEvacuation,
  guardsSoleReplicas,
  withoutUnreplicated,
} from '../drains/soleReplicas.ts';
import { cordonedPlaces } from '../drains/spareHosts.ts';
import { replicatedAndSpread, whyHostsUnknown } from '../hosts/hostVerdict.ts';
import { failureCount } from '../hosts/lostHost.ts';
import { catchUpTimeoutMs } from '../rollout/rolling.ts';
import { waitedMs } from '../situation.ts';
import type { Situation } from '../situation.ts';
import { POLL_MS, withoutAction } from '../step.ts';
import type { Step } from '../step.ts';
import type { RiskyAction } from '../types.ts';
import { reportOf, whyNeeded } from './report.ts';

/** A pod that has been unready for this long is not merely restarting. */
const STUCK_MS = 60_000;
/** How often the nodes are asked while drains wait for them. */
const CLOSED_POLL_MS = 5000;
/** How long a rollout waits for the leader's survey of the hosts, before it goes pod by pod. */
const SURVEY_MS = 45_000;
const NOT_OBSERVED = 'Kubernetes has not observed the closed PodDisruptionBudget yet';
const DRAIN_FIRST = 'a cordoned host goes first: drain or uncordon it';

type Restart = Extract<RiskyAction, { type: 'RestartPod' }>;

/** Whether an action lets an empty disk take the place of a member's, or empties a host. */
export function needsClosedBudget({ type }: RiskyAction): boolean {
  return ['ReplaceDisk', 'ForgetDisk', 'RecoverCluster', 'VacateHost', 'AbandonVolume'].includes(
    type,
  );
}

/** Whether one of these steps needs a budget that allows no eviction. */
export function locksBudget(steps: readonly Step[]): boolean {
  return steps.some(({ risky }) => risky !== undefined && needsClosedBudget(risky));
}

/** Chooses the budget for a pass that plans these steps. */
export function budgetFor(situation: Situation, steps: readonly Step[]): BudgetState {
  const { bootstrapDisk, places, observed } = situation;
  if (locksBudget(steps)) return 'Closed';
  const isSingle = observed.cluster.spec.replicas === 1 && places.length <= 1;
  if (bootstrapDisk === null || isSingle) return 'Unguarded';
  if (needsExemption(situation)) return 'Closed';
  const isReplicated = replicatedAndSpread(withoutUnreplicated(situation))[0] === 'True';
  if (isReplicated && !isMoving(observed.cluster) && !guardsSoleReplicas(situation)) return 'Open';
  return canSpareUnready(situation) ? 'UnreadyOnly' : 'Closed';
}

/** Whether a pod has not joined, and is not about to. Kubernetes counts it as disrupted. */
export function hasStuckNewcomer({ pods, admin: { cluster }, nowMs }: Observed): boolean {
  return pods.some(
    ({ ordinal, isReady, trouble, createdAtMs }) =>
      !isReady &&
      (trouble !== null || nowMs - createdAtMs > STUCK_MS) &&
      cluster?.nodes.some(({ nodeId }) => nodeId === ordinal) === false,
  );
}

/** Such a pod uses up an open budget, so a drain gets through only by an exemption. */
function needsExemption(situation: Situation): boolean {
  if (!hasStuckNewcomer(situation.observed)) return false;
  return cordonedPlaces(situation).some(({ pod }) => pod?.isReady === true);
}

/** Whether the unready members are one failure, are stuck, and have disks that can be replaced. */
function canSpareUnready(situation: Situation): boolean {
  const { places, observed } = situation;
  const unready = places.flatMap(({ member, pod }) =>
    member === null || (pod?.isReady === true && !pod.isDeleting) ? [] : [{ member, pod }],
  );
  const members = unready.map(({ member }) => member);
  if (failureCount(situation, members) !== 1) return false;
  const isSpare = ({ diskId }: MemberStatus): boolean =>
    whyNeeded(observed.admin.cluster, diskId, members.length > 1) === null;
  return unready.every(({ pod }) => isStuck(pod, observed.nowMs)) && members.every(isSpare);
}

/** Kubernetes applies budgets only to running pods, so no other pod can block a drain. */
function isStuck(pod: PodView | null, nowMs: number): boolean {
  if (pod?.phase !== 'Running' || pod.isDeleting) return false;
  return nowMs - (pod.readyChangedAtMs ?? pod.createdAtMs) > STUCK_MS;
}

/** Returns the cluster's budget, if it exists. */
export function budgetOf({ cluster, children }: Observed): ChildView | undefined {
  return children.get(keyOf({ kind: BUDGET_KIND, name: namesOf(cluster).disruptionBudget }));
}

/** Writes the budget if it differs. */
export function keepBudget(observed: Observed, budget: Budget, answers: Answers): Step {
  const object = marked(disruptionBudget(observed.cluster, budget));
  return {
    writes: isDue(observed, object, answers) ? [{ type: 'Apply', object }] : [],
    ...(BUDGETS[budget.state].maxUnavailable === 0 ? { requeueAfterMs: CLOSED_POLL_MS } : {}),
    isLast: false,
  };
}

/** Returns the pod that a budget does not select. */
export function exemptPodOf(budget: ChildView['object'] | undefined): string | undefined {
  const { selector } = (budget?.['spec'] ?? {}) as {
    selector?: { matchExpressions?: readonly { key: string; values?: readonly string[] }[] };
  };
  return selector?.matchExpressions?.find(({ key }) => key === POD_NAME_LABEL)?.values?.[0];
}

/** Whether a budget is in this state, and the disruption controller has observed that. */
export function isInForce(budget: ChildView['object'] | undefined, state: BudgetState): boolean {
  if (budget === undefined || !contains(budget, { spec: BUDGETS[state] })) return false;
  if (exemptPodOf(budget) !== undefined) return false;
  const { metadata, status } = budget as {
    metadata: { generation: number; deletionTimestamp?: string };
    status?: { observedGeneration?: number };
  };
  const isObserved = (status?.observedGeneration ?? 0) >= metadata.generation;
  return isObserved && metadata.deletionTimestamp === undefined;
}

/** Holds back the action of a step until the budget is as it needs it. */
export function underBudget(situation: Situation, { state, exemptPod }: Budget, step: Step): Step {
  const { risky } = step;
  if (risky === undefined) return step;
  const isSettled = isInForce(budgetOf(situation.observed)?.object, state);
  if (needsClosedBudget(risky)) {
    assert(state === 'Closed', 'the action has a closed budget');
    return isSettled ? step : held(step, NOT_OBSERVED);
  }
  const isRestart = risky.type === 'RestartPod' && risky.isGated;
  if (!isRestart && risky.type !== 'TransferLeadership') return step;
  if (exemptPod !== undefined) return isRestart ? held(step, DRAIN_FIRST) : step;
  const next = isRestart ? restartUnder(situation, state, { ...step, risky }) : step;
  return isSettled ? next : withoutAction(next);
}

/**
 * A closed budget would reject the operator's own eviction, even of a rollout that fixes the cause.
 * It also rules out a concurrent drain, so the pod is deleted instead.
 */
function restartUnder(
  situation: Situation,
  state: BudgetState,
  step: Step & { readonly risky: Restart },
): Step {
  if (BUDGETS[state].maxUnavailable > 0) return step;
  const drained = cordonedPlaces(situation).filter(
    ({ ordinal, isWhole }) => isWhole && ordinal === step.risky.ordinal,
  );
  if (awaitsEvacuation(situation, drained)) return held(step, DRAIN_FIRST);
  if (awaitsReplicas(withoutUnreplicated(situation), step.risky)) {
    return held(step, `see FullyReplicated (${replicatedAndSpread(situation)[1]})`);
  }
  return { ...step, risky: { ...step.risky, isWithinBudget: false } };
}

/**
 * Deleting a pod lets a blocked drain of its host finish. So a healthy pod stays while the cluster
 * heals: for as long as a rebuild makes progress, and otherwise up to the catch-up timeout.
 */
function awaitsReplicas(situation: Situation, { ordinal, volume }: Restart): boolean {
  const [status, reason] = replicatedAndSpread(situation);
  if (status === 'True') return false; // only a move or sole replicas keep it closed
  if (reason === 'NotSpread')
    return whyHostsUnknown(situation) === null && waitedMs(situation, ordinal) <= SURVEY_MS;
  const report = reportOf(situation.observed.admin.cluster);
  if (report === null || volume !== undefined) return true;
  if (situation.places.some((place) => place.ordinal === ordinal && !place.isWhole)) return false;
  if (report.rebuilding > 0 && report.remainingMs !== null) return true;
  return waitedMs(situation, ordinal) <= catchUpTimeoutMs(situation);
}

function held(step: Step, blockedBy: string): Step {
  const { operation } = step;
  return {
    ...withoutAction(step),
    ...(operation === undefined ? {} : { operation: { ...operation, blockedBy } }),
    requeueAfterMs: POLL_MS,
  };
}
