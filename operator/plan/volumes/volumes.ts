/**
 * Reconciles volumes with `spec.storage`, without blocking other steps. Volumes are expanded one at
 * a time where possible, and otherwise replaced (newVolumes.ts). Claim templates are immutable, so
 * the StatefulSet is then re-created around its pods.
 */
import { isMoving } from '../../api/move.ts';
import type { Desired } from '../../desired/types.ts';
import { FIRST_ORDINAL } from '../../desired/names.ts';
import { isSameVolume, newVolumeOf, wantedVolume, withNewVolume } from '../../desired/newVolume.ts';
import type { NewVolume } from '../../desired/newVolume.ts';
import { compareAmounts } from '../../desired/quantity.ts';
import { placesHeld } from '../members.ts';
import { isSmaller } from '../../observe/types.ts';
import type { ClaimView, Observed, StatefulSetView } from '../../observe/types.ts';
import { hasFullDisk, whyFull } from './disks.ts';
import { awaitCopies, replaceVolumes } from './newVolumes.ts';
import {
  claimsOf,
  expandsOnlyOffline,
  mayGrow,
  outdatedVolumes,
  wasRefused,
} from './outdatedVolumes.ts';
import { areTemplatesCurrent, unmovedClaims } from '../move/moveState.ts';
import { restart } from '../rollout/rolling.ts';
import { failingPlace, isPaused, isRevisionKnown } from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import type { Finding, Step } from '../step.ts';
import type { Operation, Write } from '../types.ts';

const HOW_TO_REPLACE =
  'To replace them one node at a time, set spec.storage.replaceVolumes to true. With a host to spare, the annotation walrus.io/move does so without ever missing a replica';

/** Online expansion takes a minute or two. After this long, assume that it needs a pod restart. */
const IN_USE_MS = 300_000;

/** Keeps the current claim template, which is immutable. A new StatefulSet gets the desired one. */
export function keepNewVolume(desired: Desired, { cluster, statefulSet: view }: Observed): Desired {
  const present = view === null ? wantedVolume(cluster) : newVolumeOf(view.object);
  if (present === null) return desired;
  return { ...desired, statefulSet: withNewVolume(desired.statefulSet, present) };
}

/** The rest of this reconcile. */
export interface ReconcileContext {
  /** Rejected writes and actions. */
  readonly remarks: readonly Finding[];
  /** No other operation is in progress. */
  readonly isQuiet: boolean;
}

const ALONE: ReconcileContext = { remarks: [], isQuiet: true };

export function changeVolumes(situation: Situation, context = ALONE): readonly Step[] {
  const { observed, statefulSet, bootstrapDisk } = situation;
  const { remarks, isQuiet } = context;
  const present = statefulSet === null ? null : newVolumeOf(statefulSet.object);
  if (statefulSet === null || present === null) return [];
  const wanted = wantedVolume(observed.cluster);
  const change = isSetCurrent(observed, present)
    ? null
    : replaceSet(situation, statefulSet, remarks.some(isRefusedSet));
  const claims = claimsOf(situation);
  // Before the cluster starts, its claims may still get another volume.
  if (bootstrapDisk === null) return change === null ? dropClaims(situation, wanted) : [change];
  if (isShrinking(situation, { present, wanted })) return [tooSmall(present, wanted)];
  const { growing, steps } = nextGrowth(situation, claims, remarks);
  // A rejected expansion must not keep new nodes from getting the desired volume.
  if (growing !== null && !wasRefused(situation)) return steps;
  const others = change === null ? replaceOthers(situation, wanted, isQuiet) : [change];
  return [...steps, ...others];
}

/** Nodes that move also need the desired pod template, which no rollout can establish. */
function isSetCurrent(observed: Observed, present: NewVolume): boolean {
  if (unmovedClaims(observed).length > 0) return areTemplatesCurrent(observed);
  return isSameVolume(present, wantedVolume(observed.cluster));
}

function nextGrowth(
  situation: Situation,
  claims: readonly ClaimView[],
  remarks: readonly Finding[],
): { readonly growing: ClaimView | null; readonly steps: readonly Step[] } {
  const { size, replaceVolumes: replaces = false } = situation.observed.cluster.spec.storage;
  const { moved } = outdatedVolumes(situation);
  // A volume that is about to be replaced does not grow before that.
  const replaced = [...unmovedClaims(situation.observed), ...(replaces ? moved : [])];
  const kept = claims.filter((claim) => !replaced.includes(claim));
  const able = kept.filter((claim) => isSmaller(claim, size) && mayGrow(situation, claim));
  const growing = nextOf(situation, able);
  const isRefused = remarks.some(({ reason }) => reason === 'VolumesCannotGrow');
  return { growing, steps: growing === null || isRefused ? [] : [grow(situation, growing, size)] };
}

/**
 * Deletes unbound claims of the wrong StorageClass, whose pods would wait indefinitely. A class
 * removed from the spec counts as wrong if Kubernetes cannot find it.
 */
function dropClaims({ observed, places }: Situation, wanted: NewVolume): readonly Step[] {
  const writes = places.flatMap(({ ordinal, pod }): Write[] => {
    const claim = observed.claims.find((each) => each.ordinal === ordinal && !each.isDeleting);
    const name = claim?.volume.storageClass ?? null;
    if (claim === undefined || claim.volumeName !== null || name === null) return [];
    const why = observed.warnings.get(`PersistentVolumeClaim/${claim.name}`) ?? '';
    const isOther =
      wanted.storageClassName === undefined
        ? why.includes(`"${name}" not found`)
        : wanted.storageClassName !== name;
    return isOther && pod?.isUnscheduled === true && !pod.isDeleting
      ? [{ type: 'DropClaim', claim, pod }]
      : [];
  });
  return writes.length === 0 ? [] : [{ writes, isLast: false }];
}

/**
 * Whether volumes would have to shrink. While a growth has not reached all volumes, it can be taken
 * back: those that have grown stay larger. A move replaces them instead.
 */
function isShrinking(
  situation: Situation,
  { present, wanted }: { readonly present: NewVolume; readonly wanted: NewVolume },
): boolean {
  if (unmovedClaims(situation.observed).length > 0) return false;
  const isLess = (compareAmounts(wanted.size, present.size) ?? 0) < 0;
  return isLess && claimsOf(situation).every((claim) => !isSmaller(claim, present.size));
}

function tooSmall(present: NewVolume, wanted: NewVolume): Step {
  const message =
    `The volumes have ${present.size}, and Kubernetes cannot make a volume smaller. ` +
    `Set spec.storage.size back to ${present.size} (it is ${wanted.size}), or move to smaller volumes with the annotation walrus.io/move`;
  return {
    findings: [{ type: 'ConfigurationValid', reason: 'VolumesCannotShrink', message }],
    isLast: false,
  };
}

/**
 * Prefers the volume already expanding, then that of a node too full to catch up (it may need a
 * restart, and blocks all others), then that of a serving node.
 */
function nextOf(situation: Situation, claims: readonly ClaimView[]): ClaimView | null {
  const isUnderWay = ({ volume }: ClaimView): boolean =>
    (compareAmounts(volume.capacity, volume.requested) ?? 0) < 0;
  const serves = ({ ordinal }: ClaimView): boolean => placeOf(situation, ordinal)?.isWhole === true;
  const isStuck = ({ ordinal }: ClaimView): boolean => isHeldByFullDisk(situation, ordinal);
  return (
    claims.find(isUnderWay) ?? claims.find(isStuck) ?? claims.find(serves) ?? claims[0] ?? null
  );
}

function operation(
  ordinal: number | null,
  step: string,
  blockedBy: string | null = null,
): Operation {
  return { kind: 'GrowVolumes', ordinal, step, blockedBy };
}

/** Requests the new size, overriding any pending request. */
function grow(situation: Situation, claim: ClaimView, size: string): Step {
  const { ordinal, name, uid, volume } = claim;
  const isAsked = compareAmounts(volume.requested, size) === 0;
  const writes: readonly Write[] = isAsked ? [] : [{ type: 'GrowClaim', name, uid, size }];
  const step = `growing the volume of node ${ordinal} from ${volume.capacity} to ${size}`;
  const blockedBy = isAsked ? whyNotGrown(situation, claim) : null;
  return {
    writes,
    operation: operation(ordinal, step, blockedBy),
    // Full nodes may be waiting for it.
    ...(hasFullDisk(situation) ? {} : { isAside: true }),
    isLast: false,
  };
}

function whyNotGrown(situation: Situation, { name, volume }: ClaimView): string | null {
  const { warnings } = situation.observed;
  if (volume.problem !== '') return volume.problem;
  if (volume.fileSystemPendingSinceMs !== null) {
    const isHeld = isPaused(situation) && isLongPending(situation, volume);
    return isHeld
      ? 'the file system grows when the pod restarts, and spec.upgrade.strategy is Paused'
      : null;
  }
  return warnings.get(`PersistentVolumeClaim/${name}`) ?? null;
}

function isLongPending(
  { observed }: Situation,
  { fileSystemPendingSinceMs: sinceMs }: ClaimView['volume'],
): boolean {
  return sinceMs !== null && observed.nowMs - sinceMs > IN_USE_MS;
}

/**
 * Restarts the node whose file system only grows when its pod starts. A pod that has started since
 * then is not restarted again.
 */
export function remount(situation: Situation): Step | null {
  const [waiting] = awaitingRestart(situation);
  return waiting === undefined ? null : restartFor(situation, waiting);
}

/**
 * Like `remount`, for a node too full to catch up, which would block a rollout indefinitely.
 * Skipped while there is another revision, which might fail.
 */
export function remountFull(situation: Situation): Step | null {
  if (situation.places.some(({ isCurrent }) => !isCurrent)) return null;
  const waiting = awaitingRestart(situation).find(({ ordinal }) =>
    isHeldByFullDisk(situation, ordinal),
  );
  const step = waiting === undefined ? null : restartFor(situation, waiting);
  return step?.risky === undefined ? null : step;
}

function awaitingRestart(situation: Situation): readonly ClaimView[] {
  if (!isRevisionKnown(situation) || isPaused(situation)) return [];
  return claimsOf(situation).filter(({ ordinal, volume }) => {
    const pod = placeOf(situation, ordinal)?.pod ?? null;
    const isOlder = (pod?.createdAtMs ?? Infinity) < (volume.fileSystemPendingSinceMs ?? 0);
    return isOlder && isLongPending(situation, volume);
  });
}

function restartFor(situation: Situation, { ordinal }: ClaimView): Step {
  const why = 'its file system only grows when the pod starts';
  return restart(situation, placeOf(situation, ordinal), why);
}

function isHeldByFullDisk(situation: Situation, ordinal: number): boolean {
  const isWhole = placeOf(situation, ordinal)?.isWhole ?? true;
  return !isWhole && whyFull(situation, ordinal) !== null;
}

function placeOf({ places }: Situation, ordinal: number): Place | undefined {
  return places[ordinal - FIRST_ORDINAL];
}

/**
 * A new StatefulSet gives the desired template to every pod that is re-created. So all pods must
 * have it already, unless they get it by moving.
 */
function mayAdoptTemplate(situation: Situation, set: StatefulSetView): boolean {
  if (unmovedClaims(situation.observed).length > 0)
    return !isPaused(situation) && failingPlace(situation) === null;
  return set.replacing === null && set.currentRevision === set.updateRevision;
}

/** Waits until the new StatefulSet would get as many replicas. */
function replaceSet(situation: Situation, set: StatefulSetView, isHeld: boolean): Step {
  const step = 'replacing the StatefulSet, so that new nodes get the new volumes';
  const isQuiet =
    isRevisionKnown(situation) &&
    !set.isDeleting &&
    mayAdoptTemplate(situation, set) &&
    // Before the cluster starts, it holds no places yet.
    (situation.bootstrapDisk === null || placesHeld(situation.observed) === set.replicas);
  const { name, uid, resourceVersion } = set;
  const blockedBy = isQuiet || set.isDeleting ? null : 'another rollout is in progress';
  return {
    writes: isQuiet && !isHeld ? [{ type: 'ReplaceSet', name, uid, resourceVersion }] : [],
    operation: operation(null, step, blockedBy),
    isAside: true,
    isLast: false,
  };
}

/** Replaces or reports volumes that Kubernetes cannot modify. */
function replaceOthers(situation: Situation, wanted: NewVolume, isQuiet: boolean): readonly Step[] {
  const { moved, fixed } = outdatedVolumes(situation);
  const dropped = dropClaims(situation, wanted);
  if (isMoving(situation.observed.cluster)) return dropped;
  const [first = fixed[0]] = moved;
  if (first === undefined) return [...dropped, ...awaitCopies(situation)];
  if (situation.observed.cluster.spec.storage.replaceVolumes === true) {
    return [...dropped, ...replaceVolumes(situation, [...moved, ...fixed], isQuiet)];
  }
  const what =
    moved.length > 0
      ? `Not of the StorageClass ${wanted.storageClassName}: ${volumesOf(moved)}. Kubernetes cannot move a volume to another class`
      : `Smaller than ${wanted.size}: ${volumesOf(fixed)}. ${whyFixed(situation, first)}`;
  const finding: Finding = {
    type: 'ConfigurationValid',
    reason: moved.length > 0 ? 'OtherStorageClass' : 'VolumesCannotGrow',
    message: `${what}. ${HOW_TO_REPLACE}`,
  };
  return [...dropped, { findings: [finding], isLast: false }];
}

function whyFixed(situation: Situation, claim: ClaimView): string {
  const name = claim.volume.storageClass ?? '';
  if (expandsOnlyOffline(situation, claim)) {
    return `The driver of the StorageClass ${name} does not expand volumes that are in use`;
  }
  return name === ''
    ? 'Kubernetes does not grow volumes without a StorageClass'
    : `The StorageClass ${name} does not let volumes grow (allowVolumeExpansion)`;
}

function volumesOf(claims: readonly ClaimView[]): string {
  const ids = claims.map(({ ordinal }) => ordinal).sort((a, b) => a - b);
  return `${ids.length === 1 ? 'the volume of node' : 'the volumes of nodes'} ${ids.join(', ')}`;
}

/** @returns whether the StatefulSet is deleted in this pass. */
export function replacesSet({ writes = [] }: Step): boolean {
  return writes.some(({ type }) => type === 'ReplaceSet');
}

function isRefusedSet({ type, reason }: Finding): boolean {
  return type === 'ConfigurationValid' && reason === 'Refused';
}

type VolumeWrite = Extract<Write, { type: 'GrowClaim' | 'ReplaceSet' }>;

export function isOfVolumes(write: Write): write is VolumeWrite {
  return write.type === 'GrowClaim' || write.type === 'ReplaceSet';
}

/** Reports a rejection by the API server while the operator retries. */
export function refusedVolumes({ type, name }: VolumeWrite, why: string): Finding {
  if (type === 'ReplaceSet') {
    const message = `New nodes get volumes of the former kind, because the API server does not let the operator replace StatefulSet ${name}: ${why}`;
    return { type: 'ConfigurationValid', reason: 'Refused', message };
  }
  const message =
    `The API server does not let the volume of ${name} grow: ${why}. The operator retries. ` +
    HOW_TO_REPLACE;
  return { type: 'ConfigurationValid', reason: 'VolumesCannotGrow', message };
}
