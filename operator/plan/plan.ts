/**
 * Decides the next step for one cluster. Pure: the same observation gives the same plan. Every plan
 * is safe whatever came before it, so an operator may die between any two of its actions.
 */
import { assert } from '../../base/assert.ts';
import { MESSAGE_BYTES_MAX, cutText } from '../api/text.ts';
import type { Budget } from '../desired/policies.ts';
import type { Desired } from '../desired/types.ts';
import type { Observed } from '../observe/types.ts';
import { bootstrap, identify, markClaimsStarted } from './bootstrap.ts';
import type { Answers } from './answers.ts';
import { childWrites, namesTaken } from './children.ts';
import { conditionsOf } from './conditions.ts';
import { drainedEvents } from './drained.ts';
import { budgetWithDrains } from './drains/drains.ts';
import { relocateLaggard } from './drains/laggard.ts';
import { reuseVolume } from './volumes/retainedVolumes.ts';
import { forceRecovery } from './volumes/forcedRecovery.ts';
import { findForeignClaims } from './volumes/foreignClaims.ts';
import { replaceDisk } from './volumes/lostDisk.ts';
import { finishDrain } from './hosts/hostDrain.ts';
import { monitoringEvents } from './monitoring.ts';
import { move } from './move/move.ts';
import { labelSpare } from './move/spare.ts';
import { forgetDisk } from './volumes/newVolumes.ts';
import { budgetFor, budgetOf, keepBudget, locksBudget, underBudget } from './replication/budget.ts';
import { recover } from './rollout/recovery.ts';
import { withRestartOnlyOf, replacedNext, whileReplacing } from './rollout/replacing.ts';
import { withRefusal } from './refusedAction.ts';
import type { RefusedAction } from './refusedAction.ts';
import { roll, carriedOverFindings } from './rollout/rolling.ts';
import { reportForeignMembers } from './scale/foreignMembers.ts';
import { cancelDecommission, withRefusedDeparture } from './scale/scaleIn.ts';
import { scale } from './scale/scaling.ts';
import { situationOf } from './situation.ts';
import type { Situation } from './situation.ts';
import { STEP_BYTES_MAX, withoutAction } from './step.ts';
import type { Finding, Step } from './step.ts';
import type { Departure, Operation, Plan, Write } from './types.ts';
import { followTls } from './security/tls.ts';
import { findUnstatedMode } from './security/unstatedMode.ts';
import {
  changeVolumes,
  keepNewVolume,
  remount,
  remountFull,
  replacesSet,
} from './volumes/volumes.ts';
import { changeVoters } from './scale/voters.ts';
import { clearDisprovedLoss, disprovedLossEvents } from './volumes/disprovedLoss.ts';

export interface PlanInput {
  readonly desired: Desired;
  readonly observed: Observed;
  /** 32 random hex digits, for a cluster that has no id yet. */
  readonly newClusterId: string;
  /** What the API server has made of earlier applies. */
  readonly answers?: Answers;
  /** The API server's answers to the writes of this pass. */
  readonly refusals?: readonly Finding[];
  /** Reported, but delays nothing. */
  readonly remarks?: readonly Finding[];
  /** From the pass before: what it was about to do, and the answer. */
  readonly refusedAction?: RefusedAction | null;
}

/** The order of a pass: steps that repair come before steps that can block. */
const STEPS: readonly ((situation: Situation) => Step | null)[] = [
  reportForeignMembers,
  labelSpare,
  markClaimsStarted,
  forceRecovery,
  bootstrap,
  forgetDisk,
  clearDisprovedLoss,
  replaceDisk,
  reuseVolume,
  finishDrain,
  relocateLaggard,
  recover,
  cancelDecommission,
  scale,
  remountFull,
  move,
  roll,
  remount,
  followTls,
  changeVoters,
];

/**
 * Its children are deleted with it, because it owns them. The policy of the StatefulSet decides
 * about its volumes.
 */
const DELETING: Step = {
  operation: {
    kind: 'Delete',
    ordinal: null,
    step: 'Kubernetes deletes the objects of the cluster',
    blockedBy: null,
  },
  isLast: true,
};

export function plan(input: PlanInput): Plan {
  const { desired, observed, newClusterId } = input;
  const writes = writesOf(input, observed.statefulSet?.replacing ?? null);
  const { metadata, spec } = observed.cluster;
  // While it is paused, each write that is not done counts as a difference from the spec.
  const missing = spec.paused ? writes : writes.filter(isOfTemplate);
  const situation = situationOf(observed, missing.length === 0, input.refusedAction);
  if (metadata.deletionTimestamp !== undefined) return planOf(situation, [DELETING]);
  if (spec.paused)
    return planOf(situation, [
      ...disruptionBudgetSteps(input, situation),
      ...pausedReplacementSteps(situation),
    ]);
  const taken = namesTaken(desired, observed);
  if (taken !== null) return planOf(situation, [...disruptionBudgetSteps(input, situation), taken]);
  const identity = identify(situation, newClusterId);
  if (identity !== null) return planOf(situation, [identity]);
  return planOf(situation, reconcileSteps(input, situation, writes));
}

/** Even while the operator changes nothing else, it keeps the budget, and lets drains finish. */
function disruptionBudgetSteps(
  { observed, answers = new Set() }: PlanInput,
  situation: Situation,
): readonly Step[] {
  if (situation.bootstrapDisk === null || budgetOf(observed) === undefined) return [];
  const drain = finishDrain(situation);
  const steps = drain === null ? [] : [drain];
  const budget = budgetUnder(situation, steps);
  return [
    keepBudget(observed, budget, answers),
    ...steps.map((step) => underBudget(situation, budget, step)),
  ];
}

function budgetUnder(situation: Situation, steps: readonly Step[]): Budget {
  return budgetWithDrains(situation, budgetFor(situation, steps), locksBudget(steps));
}

function reconcileSteps(
  input: PlanInput,
  situation: Situation,
  writes: readonly Write[],
): readonly Step[] {
  const { observed, refusals = [], remarks = [], answers = new Set() } = input;
  const answered = (step: Step): Step =>
    withRefusedDeparture(withRefusal(step, situation.refusedAction), remarks);
  const planned = stepsOf(situation).map(answered);
  const isQuiet = planned.every((step) => step.operation === undefined && step.risky === undefined);
  const volumes = changeVolumes(situation, { remarks, isQuiet }).map(answered);
  const wanted = [
    { findings: remarks, isLast: false },
    // A StatefulSet that is about to be replaced gets no more nodes.
    ...(volumes.some(replacesSet) ? planned.map(withoutAction) : planned),
    ...volumes,
  ];
  const budget = budgetUnder(situation, wanted);
  if (refusals.length > 0) {
    return [
      keepBudget(observed, budget, answers),
      { findings: refusals, isLast: false },
      ...wanted.map(withoutRisk),
    ];
  }
  const steps = wanted.map((step) => underBudget(situation, budget, step));
  // The budget is written first, so that no other write can fail before it.
  return [
    keepBudget(observed, budget, answers),
    ...stepsAfterTemplate(input, situation, { writes, steps }),
  ];
}

function writesOf({ desired, observed, answers }: PlanInput, uid: string | null): readonly Write[] {
  const kept = keepNewVolume(desired, observed);
  return childWrites(whileReplacing(kept, uid), observed, answers ?? new Set());
}

/**
 * The cluster was paused while a pod was being replaced. All other pods still have to be re-created
 * unchanged.
 */
function pausedReplacementSteps(situation: Situation): readonly Step[] {
  const { uid, replacing = null } = situation.statefulSet ?? {};
  // Other changes that wait in the spec do not matter here.
  const next = replacedNext({ ...situation, isApplied: true }, []);
  if (uid === undefined || replacing === null || next !== null) return [];
  return [{ writes: [{ type: 'Keep', uid }], isLast: true }];
}

/** A pod is restarted only once the StatefulSet is known to give it the wanted template. */
function stepsAfterTemplate(
  input: PlanInput,
  situation: Situation,
  { writes, steps }: { readonly writes: readonly Write[]; readonly steps: readonly Step[] },
): readonly Step[] {
  const next = replacedNext(situation, steps);
  const isGiven = next === (situation.statefulSet?.replacing ?? null);
  const written = { writes: isGiven ? writes : writesOf(input, next), isLast: false };
  return [written, ...steps.map((step) => withRestartOnlyOf(step, isGiven ? next : null))];
}

/** The next step is planned as usual, but waits until all children are as wanted. */
function withoutRisk(step: Step): Step {
  if (step.risky === undefined) return step;
  const { operation, ...rest } = withoutAction(step);
  return operation === undefined
    ? rest
    : { ...rest, operation: { ...operation, blockedBy: 'see ConfigurationValid (Refused)' } };
}

function isOfTemplate(write: Write): boolean {
  return write.type === 'Apply' && write.object.kind === 'StatefulSet';
}

function stepsOf(situation: Situation): readonly Step[] {
  const steps: Step[] = [];
  for (const stepOf of STEPS) {
    const step = stepOf(situation);
    if (step === null) continue;
    steps.push(step);
    if (step.isLast) break;
  }
  return steps;
}

function planOf(situation: Situation, steps: readonly Step[]): Plan {
  const risky = steps.flatMap((step) => (step.risky === undefined ? [] : [step.risky]));
  assert(risky.length <= 1, 'one risky action in a pass');
  const findings = steps.flatMap((step) => step.findings ?? []);
  const reported = steps.filter((step) => step.operation !== undefined);
  const operation = truncated(
    (reported.find(({ isAside }) => isAside !== true) ?? reported[0])?.operation,
  );
  const delays = steps.flatMap(({ requeueAfterMs: ms }) => (ms === undefined ? [] : [ms]));
  return {
    writes: steps.flatMap((step) => step.writes ?? []),
    risky: risky[0] ?? null,
    departure: departureOf(situation, steps),
    conditions: conditionsOf(situation, operation, [
      ...findings,
      ...carriedOverFindings(situation, findings),
      ...findForeignClaims(situation),
      ...findUnstatedMode(situation.observed.cluster),
    ]),
    operation,
    events: [
      ...monitoringEvents(situation),
      ...disprovedLossEvents(situation),
      ...drainedEvents(situation),
    ],
    eventsOfRisky: steps.flatMap((step) => step.events ?? []),
    requeueAfterMs: delays.length === 0 ? null : Math.min(...delays),
  };
}

/** No node begins to leave while it is unknown whether another one is leaving. */
function departureOf({ observed }: Situation, steps: readonly Step[]): Departure | null {
  if (observed.admin.isLeavingUnknown === true) return null;
  return steps.find(({ departure }) => departure !== undefined)?.departure ?? null;
}

/** Shortens the texts to what the status may hold. */
function truncated(operation: Operation | undefined): Operation | null {
  if (operation === undefined) return null;
  const { step, blockedBy } = operation;
  return {
    ...operation,
    step: cutText(step, STEP_BYTES_MAX),
    blockedBy: blockedBy === null ? null : cutText(blockedBy, MESSAGE_BYTES_MAX),
  };
}
