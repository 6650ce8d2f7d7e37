/** Finds children that differ from what is wanted, and those that are no longer wanted. */
import { BOOTSTRAP_DISK_ANNOTATION } from '../api/walrusCluster.ts';
import { isMonitoring } from '../desired/monitoring.ts';
import { FIRST_ORDINAL } from '../desired/names.ts';
import { isMarked, unmarked } from '../desired/object.ts';
import { BUDGET_KIND } from '../desired/policies.ts';
import type { Desired, KubernetesObject } from '../desired/types.ts';
import { placesHeld } from './members.ts';
import type { ChildView, Observed } from '../observe/types.ts';
import { answerOf } from './answers.ts';
import type { Answers } from './answers.ts';
import { contains } from './containment.ts';
import { POLL_MS } from './step.ts';
import type { Finding, Step } from './step.ts';
import type { Write } from './types.ts';

export function keyOf({ kind, name }: { readonly kind: string; readonly name: string }): string {
  return `${kind}/${name}`;
}

/** Kinds that the cluster itself needs. */
function neededOf({ statefulSet, others }: Desired): readonly KubernetesObject[] {
  return [...others.filter((object) => !isMonitoring(object)), statefulSet];
}

/**
 * All wanted objects of kinds that the API server has. Those that only help people to observe the
 * cluster come last.
 */
function wantedOf(desired: Desired, { unserved }: Observed): readonly KubernetesObject[] {
  const extras = desired.others.filter(isMonitoring);
  return [...neededOf(desired), ...extras].filter(({ kind }) => !unserved.has(kind));
}

function existing({ children, statefulSet }: Observed, object: KubernetesObject): ChildView | null {
  if (object.kind === 'StatefulSet') return statefulSet;
  return children.get(keyOf({ kind: object.kind, name: object.metadata.name })) ?? null;
}

/** Names that the cluster needs but others use. Nothing is done until they are free. */
export function namesTaken(desired: Desired, observed: Observed): Step | null {
  const taken = neededOf(desired)
    .map((object) => existing(observed, object))
    .filter((view) => view !== null && view.ownership !== 'Own');
  const foreign = namesOf(taken.filter((view) => view?.ownership === 'Foreign'));
  if (foreign !== '') {
    const message =
      `Objects with names that the cluster needs do not belong to it: ${foreign}. ` +
      'Delete them, or give the WalrusCluster another name';
    const finding: Finding = { type: 'ConfigurationValid', reason: 'ForeignObject', message };
    return { findings: [finding], isLast: true };
  }
  const former = namesOf(taken);
  if (former === '') return null;
  const step = 'waiting until the objects of the deleted cluster of the same name are gone';
  return {
    operation: { kind: 'Bootstrap', ordinal: null, step, blockedBy: former },
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}

function namesOf(views: readonly (ChildView | null)[]): string {
  return views.map((view) => `${view?.kind} ${view?.name}`).join(', ');
}

/** An object that the API server or one of its hooks refuses as the spec has it. */
export function refusal(
  { kind, name }: { readonly kind: string; readonly name: string },
  why: string,
): Finding {
  const isFixedClass = kind === 'Service' && /loadBalancerClass.*may not change/.test(why);
  const remedy = isFixedClass
    ? 'Delete it to get one with the new class and possibly another address, or restore the spec'
    : 'Fix the spec or the admission policy';
  const message = `The API server rejected ${kind} ${name}. ${remedy}: ${why}`;
  return { type: 'ConfigurationValid', reason: 'Refused', message };
}

function isKept({ ownership, isDeleting }: ChildView): boolean {
  return ownership === 'Own' && !isDeleting;
}

function writeOf({ statefulSet }: Desired, observed: Observed, object: KubernetesObject): Write {
  const view = observed.statefulSet;
  if (object !== statefulSet) return { type: 'Apply', object };
  if (view === null) return { type: 'Apply', object: sized(object, observed) };
  if (isMarked(view.object)) return { type: 'Apply', object };
  const { replicas, resourceVersion } = view;
  return { type: 'Apply', object, kept: { replicas, resourceVersion } };
}

/**
 * A new StatefulSet gets its replicas at once. If it had fewer than there are pods, because it was
 * deleted without them, its controller would delete the others. It is created without the checksum,
 * so it is applied once more, without `replicas`. From then on, the plan sets them.
 */
function sized(object: KubernetesObject, observed: Observed): KubernetesObject {
  const { cluster } = observed;
  const { annotations = {} } = cluster.metadata;
  const hasBegun = annotations[BOOTSTRAP_DISK_ANNOTATION] !== undefined;
  const least = hasBegun ? FIRST_ORDINAL : cluster.spec.replicas;
  const replicas = Math.max(least, placesHeld(observed));
  return { ...unmarked(object), spec: { ...(object['spec'] as object), replicas } };
}

/** It exists already, and is not the StatefulSet. */
function isChild(observed: Observed, object: KubernetesObject): boolean {
  return object.kind !== 'StatefulSet' && existing(observed, object) !== null;
}

/**
 * Such a write is left out while the StatefulSet is refused. The pods stay as they are then, and a
 * Service or a policy that is meant for other pods could lock their clients out.
 */
export function followsStatefulSet(observed: Observed, write: Write): boolean {
  return write.type === 'Delete' || (write.type === 'Apply' && isChild(observed, write.object));
}

/** Whether a child is missing, or differs from what is wanted. */
export function isDue(observed: Observed, object: KubernetesObject, answers: Answers): boolean {
  const view = existing(observed, object);
  if (view === null) return true;
  const isDone = contains(view.object, object) || answers.has(answerOf(object, view.object));
  return isKept(view) && !isDone;
}

/** Plans the writes of all children except the budget, which has its own step. */
export function childWrites(
  desired: Desired,
  observed: Observed,
  answers: Answers,
): readonly Write[] {
  const wanted = wantedOf(desired, observed);
  const due = wanted.filter(
    (object) => object.kind !== BUDGET_KIND && isDue(observed, object, answers),
  );
  // What pods need is made before their StatefulSet. What is there changes only after it.
  const follows = (object: KubernetesObject): boolean => isChild(observed, object);
  const applied = [...due.filter((object) => !follows(object)), ...due.filter(follows)].map(
    (object) => writeOf(desired, observed, object),
  );
  const keys = new Set(wanted.map(({ kind, metadata: { name } }) => keyOf({ kind, name })));
  const deleted = [...observed.children.values()]
    .filter((view) => isKept(view) && !keys.has(keyOf(view)))
    .map(({ kind, name, uid }): Write => ({ type: 'Delete', kind, name, uid }));
  return [...applied, ...deleted];
}
