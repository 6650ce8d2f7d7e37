/**
 * Planted bugs of the operator: each breaks one of its promises, to show that the scenarios notice.
 */
import type { SourceChange } from '../../base/testing/plant.ts';
import { CONSENT_BUGS } from './consentBugs.ts';
import { HOST_BUGS } from './hostBugs.ts';
import { POOL_BUGS } from './poolBugs.ts';

export type ScenarioName =
  | (typeof CONSENT_BUGS)[number]['scenario']
  | (typeof HOST_BUGS)[number]['scenario']
  | (typeof POOL_BUGS)[number]['scenario']
  | 'boundMeanwhile'
  | 'changedMinds'
  | 'cutOff'
  | 'drained'
  | 'fewer'
  | 'forgotten'
  | 'hanging'
  | 'hostWanted'
  | 'hostsLost'
  | 'hung'
  | 'joinedMeanwhile'
  | 'madeAgain'
  | 'moved'
  | 'orphaned'
  | 'plans'
  | 'refused'
  | 'renewed'
  | 'sideBySide'
  | 'smaller'
  | 'startingAgain'
  | 'troubled'
  | 'undisturbed';

export interface OperatorBug {
  readonly name: string;
  /** Which finds it. */
  readonly scenario: ScenarioName;
  readonly what: string;
  /** Any of these shows it. */
  readonly foundBy: readonly string[];
  readonly changes: readonly SourceChange[];
}

/**
 * The nodes' verdict is asked again before the restart; without that a plan that ignores it is
 * refused there.
 */
const NOT_ASKED_AGAIN: SourceChange = {
  file: 'operator/apply/applier.ts',
  find: 'if (isGated) await this.#askAgain(observed, ordinal);',
  replace: 'if (isGated) void observed;',
};

export const OPERATOR_BUGS: readonly OperatorBug[] = [
  {
    name: 'RollIgnoresCanRestart',
    scenario: 'refused',
    what: 'a roll restarts a node that the nodes refuse to let go',
    foundBy: ['NoRefusedRestart'],
    changes: [
      {
        file: 'operator/plan/rollout/rolling.ts',
        find: 'if (!canRestart.isAllowed) return notYet(situation, ordinal, canRestart);',
        replace: '',
      },
      NOT_ASKED_AGAIN,
    ],
  },
  {
    name: 'RollTakesTheLeader',
    scenario: 'undisturbed',
    what: 'the metadata leader is restarted without handing over',
    foundBy: ['LeaderMovesFirst'],
    changes: [
      {
        file: 'operator/plan/rollout/rolling.ts',
        find: 'if (ordinal === term.leader && hasSuccessor(situation, ordinal))',
        replace: 'if (ordinal < 0)',
      },
    ],
  },
  {
    name: 'TransfersWithoutHeir',
    scenario: 'plans',
    what: 'the only voter is asked for ever to hand over what nobody can take',
    foundBy: ['Converges'],
    changes: [
      {
        file: 'operator/plan/rollout/rolling.ts',
        find: 'if (ordinal === term.leader && hasSuccessor(situation, ordinal))',
        replace: 'if (ordinal === term.leader && situation.places.length > 1)',
      },
    ],
  },
  {
    name: 'NewPodsAreMoved',
    scenario: 'startingAgain',
    what: 'a pod that is made anew while a change is stopped gets what does not run',
    foundBy: ['StopsWhereItFails'],
    changes: [
      {
        file: 'operator/desired/statefulSet.ts',
        find: 'updateStrategy: KEEPS_REVISIONS,',
        replace:
          "updateStrategy: { type: 'OnDelete' }, minReadySeconds: 0 * Object.keys(KEEPS_REVISIONS).length,",
      },
    ],
  },
  {
    name: 'RecoversOntoFailure',
    scenario: 'startingAgain',
    what: 'a node that starts again is moved to a revision that does not run',
    foundBy: ['StopsWhereItFails'],
    changes: [
      {
        file: 'operator/plan/rollout/recovery.ts',
        find: 'if (failing !== null) return isLong && !mayComeBack(pod, failing);',
        replace: 'if (failing !== null) return true;',
      },
    ],
  },
  {
    name: 'RecoversWherePulled',
    scenario: 'startingAgain',
    what: 'a node whose image cannot be pulled for long is moved to a revision that does not run',
    foundBy: ['StopsWhereItFails'],
    changes: [
      {
        file: 'operator/plan/rollout/recovery.ts',
        find: 'if (isLong && LASTING_TROUBLES.has(pod.trouble)) return true;',
        replace: 'if (isLong && LASTING_TROUBLES.size > 0) return true;',
      },
    ],
  },
  {
    name: 'RecoversOntoHanging',
    scenario: 'hanging',
    what: 'a node that starts again is moved to a revision that is not seen to run',
    foundBy: ['StopsWhereItFails'],
    changes: [
      {
        file: 'operator/plan/rollout/recovery.ts',
        find: 'return coming.every((place) => !mayComeBack(pod, place));',
        replace: 'return coming.every((place) => place.isCurrent);',
      },
    ],
  },
  {
    name: 'NextOneTooEarly',
    scenario: 'hanging',
    what: 'a node is moved to a revision that another one is only about to try',
    foundBy: ['StopsWhereItFails'],
    changes: [
      {
        file: 'operator/plan/rollout/replacing.ts',
        find: 'if (uid !== null && isAwaited(situation, uid)) return uid;',
        replace: 'void isAwaited;',
      },
    ],
  },
  {
    name: 'FailureForgotten',
    scenario: 'startingAgain',
    what: 'a revision whose container runs for a moment between two crashes is taken for one that runs',
    foundBy: ['FailureStaysTold'],
    changes: [
      {
        file: 'operator/plan/situation.ts',
        find: 'return places.find(isStill) ?? null;',
        replace: 'return places.find(isStill) === undefined ? null : null;',
      },
    ],
  },
  {
    name: 'RecoversWhilePaused',
    scenario: 'startingAgain',
    what: 'a node that starts again is upgraded while upgrades are paused',
    foundBy: ['PausedRestartsNobody'],
    changes: [
      {
        file: 'operator/plan/rollout/recovery.ts',
        find: 'if (!isRevisionKnown(situation) || isPaused(situation)) return null;',
        replace: 'if (!isRevisionKnown(situation)) return null;',
      },
    ],
  },
  {
    name: 'ReadyTooEarly',
    scenario: 'plans',
    what: 'a change that is only written is called Ready',
    foundBy: ['ReadyIsTrue'],
    changes: [
      {
        file: 'operator/plan/conditions.ts',
        find: 'return hasAll && isRevisionKnown(situation) && places.every(({ isCurrent }) => isCurrent);',
        replace: 'return hasAll && typeof isRevisionKnown === "function";',
      },
    ],
  },
  {
    name: 'VerdictNotAskedAgain',
    scenario: 'changedMinds',
    what: 'a restart is done on a verdict that is old by then',
    foundBy: ['NoRefusedRestart'],
    changes: [NOT_ASKED_AGAIN],
  },
  {
    name: 'RestartsPastTheBudget',
    scenario: 'drained',
    what: 'a restart takes no heed of the drain of a host at the same time',
    foundBy: ['OneAtATime'],
    changes: [
      {
        file: 'operator/apply/applier.ts',
        find: 'if (isWithinBudget) await this.evict({ namespace, name }, uid);',
        replace: 'if (isWithinBudget === null) await this.evict({ namespace, name }, uid);',
      },
    ],
  },
  {
    name: 'JoinedMeanwhile',
    scenario: 'joinedMeanwhile',
    what: 'a node that waited to join is restarted for it after it has joined',
    foundBy: ['NoRefusedRestart'],
    changes: [
      {
        file: 'operator/apply/applier.ts',
        find: 'else await this.#askWhetherItServes(observed, ordinal);',
        replace: '',
      },
    ],
  },
  {
    name: 'BootstrapTwice',
    scenario: 'plans',
    what: 'a first node with a new disk begins the cluster again',
    foundBy: ['BeginsOnce'],
    changes: [
      {
        file: 'operator/plan/bootstrap.ts',
        find: 'if (bootstrapDisk === first.diskId) return',
        replace: 'if (bootstrapDisk !== ON_EXISTING_VOLUMES) return',
      },
    ],
  },
  {
    name: 'BeginsWithoutNotes',
    scenario: 'plans',
    what: 'a cluster begins before its volume claims say so',
    foundBy: ['NotesThatItBegins'],
    changes: [
      {
        file: 'operator/plan/bootstrap.ts',
        find: 'if (writes.length > 0) {',
        replace: 'if (writes.length < 0) {',
      },
    ],
  },
  {
    name: 'StoppingHasBegun',
    scenario: 'madeAgain',
    what: 'a node that stops before it has joined is taken for one that knows the cluster',
    foundBy: ['Converges'],
    changes: [
      {
        file: 'operator/plan/bootstrap.ts',
        find: 'MEMBERS.has(phase)',
        replace: '(MEMBERS.has(phase) || phase === "Stopping")',
      },
    ],
  },
  {
    name: 'BeginningForgotten',
    scenario: 'forgotten',
    what: 'a cluster whose annotation is lost is taken for one that has not begun',
    foundBy: ['BeginsOnce', 'GrowsWhole'],
    changes: [
      {
        file: 'operator/plan/bootstrap.ts',
        find: 'return isProven(situation) ? notingAgain(situation) : null;',
        replace: 'return situation.places.length < 0 ? notingAgain(situation) : null;',
      },
    ],
  },
  {
    name: 'NotesNotRead',
    scenario: 'madeAgain',
    what: 'volumes of a cluster that had begun are taken for fresh ones',
    foundBy: ['BeginsOnce'],
    changes: [
      {
        file: 'operator/plan/bootstrap.ts',
        find: 'flatMap((claim) => claim.bootstrapDisk ?? [])',
        replace: 'flatMap((): string[] => [])',
      },
      {
        file: 'operator/plan/bootstrap.ts',
        find: 'noted !== ON_EXISTING_VOLUMES || isNoted',
        replace: 'noted !== ON_EXISTING_VOLUMES || isNoted === undefined',
      },
    ],
  },
  {
    name: 'BeginsUnasked',
    scenario: 'madeAgain',
    what: 'volumes without a note are taken for fresh ones before all of their nodes have said so',
    foundBy: ['BeginsOnce'],
    changes: [
      {
        file: 'operator/plan/bootstrap.ts',
        find: 'if (silent.length === 0) return',
        replace: 'if (silent.length >= 0) return',
      },
    ],
  },
  {
    name: 'StatusEachPass',
    scenario: 'undisturbed',
    what: 'the status is written although nothing of it has changed',
    foundBy: ['IdleWritesNothing'],
    changes: [
      {
        file: 'operator/controller/reconciler.ts',
        find: 'if (!isDeepStrictEqual(status, cluster.status))',
        replace: '',
      },
    ],
  },
  {
    name: 'AppliesEachPass',
    scenario: 'undisturbed',
    what: 'children are applied although they are as they should be',
    foundBy: ['Converges', 'IdleWritesNothing'],
    changes: [
      {
        file: 'operator/plan/children.ts',
        find: 'isKept(view) && !isDone',
        replace: 'isKept(view)',
      },
    ],
  },
  {
    name: 'SizeFromMembers',
    scenario: 'undisturbed',
    what: 'the wanted size is what members are seen',
    foundBy: ['Converges', 'NeverShrinks'],
    changes: [
      {
        file: 'operator/plan/scale/scaling.ts',
        find: 'const wanted = wantedNodes(observed);',
        replace:
          'const wanted = observed.admin.cluster?.nodes.length ?? observed.cluster.spec.replicas;',
      },
    ],
  },
  {
    name: 'FenceIgnored',
    scenario: 'hung',
    what: 'an operator that does not hold the lease any more writes on',
    foundBy: ['DeposedWritesNothing', 'NoRefusedRestart'],
    changes: [
      {
        file: 'operator/kube/lease.ts',
        find: 'if (!isHeld) throw new Deposed(',
        replace: 'if (isHeld === undefined) throw new Deposed(',
      },
    ],
  },
  {
    name: 'LeaseTakenAtOnce',
    scenario: 'undisturbed',
    what: 'the lease of another is taken before it has expired',
    foundBy: ['DeposedWritesNothing'],
    changes: [
      {
        file: 'operator/kube/lease.ts',
        find: 'return nowMs - this.#seen.atMs > (spec.leaseDurationSeconds ?? LEASE_S) * 1000;',
        replace: 'return true;',
      },
    ],
  },
  {
    name: 'ApplyResetsReplicas',
    scenario: 'undisturbed',
    what: 'the generic apply of the StatefulSet sets its replicas',
    foundBy: ['GrowsWhole', 'NeverShrinks'],
    changes: [
      {
        file: 'operator/desired/statefulSet.ts',
        find: 'serviceName: namesOf(cluster).nodes,',
        replace: 'serviceName: namesOf(cluster).nodes, replicas: cluster.spec.replicas,',
      },
    ],
  },
  {
    name: 'MadeWithOneReplica',
    scenario: 'orphaned',
    what: 'a StatefulSet that is made again around its pods begins with one of them',
    foundBy: ['NeverShrinks'],
    changes: [
      {
        file: 'operator/plan/children.ts',
        find: 'Math.max(least, placesHeld(observed))',
        replace: 'Math.max(least, 0 * placesHeld(observed))',
      },
    ],
  },
  {
    name: 'ReplicasTakenBack',
    scenario: 'orphaned',
    what: 'the replicas with which a StatefulSet was made are owned by nobody once it is applied without them',
    foundBy: ['NeverShrinks'],
    changes: [
      {
        file: 'operator/apply/applier.ts',
        find: 'if (kept !== undefined) await this.#keepReplicas(object, kept);',
        replace: 'void kept;',
      },
    ],
  },
  {
    name: 'TakesVolumesBack',
    scenario: 'fewer',
    what: 'a place is taken back although its pod has had a volume',
    foundBy: ['NeverShrinks'],
    changes: [
      {
        file: 'operator/plan/scale/scaling.ts',
        find: 'places.length > placesKept(observed);',
        replace: 'placesKept(observed) > 0;',
      },
    ],
  },
  {
    name: 'TakesMembersBack',
    scenario: 'fewer',
    what: 'any last place is taken back, whoever is there',
    foundBy: ['NeverShrinks'],
    changes: [
      {
        file: 'operator/plan/scale/scaling.ts',
        find: 'return isTakenBack(situation)',
        replace: 'return typeof isTakenBack === "function"',
      },
    ],
  },
  {
    name: 'RemovesWhatIsLeaving',
    scenario: 'smaller',
    what: 'a node that still has data is removed while it is leaving',
    foundBy: ['NeverShrinks'],
    changes: [
      {
        file: 'operator/plan/scale/scaleIn.ts',
        find: 'if (hasLeft(last)) return removal(situation, statefulSet, last);',
        replace: 'if (typeof hasLeft !== "function") return null;',
      },
      {
        file: 'operator/plan/scale/scaleIn.ts',
        find: 'if (last.member !== null) return decommission(situation, last);',
        replace:
          'if (!situation.observed.admin.leaving.has(ordinal)) return decommission(situation, last); else return removal(situation, statefulSet, last);',
      },
    ],
  },
  {
    name: 'NotReadyIsLost',
    scenario: 'hostsLost',
    what: 'a disk is given up although its host only does not answer',
    foundBy: ['GivesUpOnlyLost'],
    changes: [
      {
        file: 'operator/plan/volumes/lostDisk.ts',
        find: 'if (isConclusive(absence) && whyNotYet(situation, stranded) === null) {',
        replace: 'if (whyNotYet(situation, { ...stranded, missingMs: Infinity }) === null) {',
      },
    ],
  },
  {
    name: 'GivesUpTwoAtOnce',
    scenario: 'hostsLost',
    what: 'two hosts are gone at once, and their disks are given up',
    foundBy: ['GivesUpOnlyLost'],
    changes: [
      {
        file: 'operator/plan/volumes/lostDisk.ts',
        find: 'if (failureCount(situation, members) > 1) {',
        replace: 'if (gone.length > situation.places.length) {',
      },
      {
        file: 'operator/plan/volumes/lostDisk.ts',
        find: 'if (others.some((other) => other.member !== null && !holdsReplicas(other))) {',
        replace: 'if (others.length === 0) {',
      },
      {
        file: 'operator/plan/volumes/lostDisk.ts',
        find: 'return need === null ? null :',
        replace: 'return others.length > 0 ? null :',
      },
    ],
  },
  {
    name: 'GivesUpAtOnce',
    scenario: 'hostsLost',
    what: 'a disk is given up before its host had the time to come back',
    foundBy: ['GivesUpOnlyLost'],
    changes: [
      {
        file: 'operator/plan/volumes/lostDisk.ts',
        find: 'if (missingMs > durationMs(hold)) return null;',
        replace: 'if (missingMs >= 0) return null;',
      },
    ],
  },
  {
    name: 'HostTaken',
    scenario: 'hostWanted',
    what: 'a pod is restarted while another one waits for a host, which takes its',
    foundBy: ['KeepsItsHost'],
    changes: [
      {
        file: 'operator/plan/rollout/rolling.ts',
        find: 'if (unscheduled !== null) return hostWanted(situation, ordinal, unscheduled);',
        replace: 'if (unscheduled?.ordinal === 0) return hostWanted(ordinal, unscheduled);',
      },
    ],
  },
  {
    name: 'BoundMeanwhile',
    scenario: 'boundMeanwhile',
    what: 'a place is taken back although its pod has found a host meanwhile',
    foundBy: ['NeverShrinks'],
    changes: [
      {
        file: 'operator/apply/applier.ts',
        find: 'if (to < from) await checkUnused(this.#options.api, cluster, from);',
        replace: '',
      },
    ],
  },
  {
    name: 'GrowsBeforeCaughtUp',
    scenario: 'undisturbed',
    what: 'a node is added while another one has not caught up',
    foundBy: ['GrowsWhole'],
    changes: [
      {
        file: 'operator/plan/scale/scaling.ts',
        find: 'if (missing !== undefined)',
        replace: 'if (missing?.ordinal === -1)',
      },
    ],
  },
  {
    name: 'VotersBeforeNodes',
    scenario: 'plans',
    what: 'more voters are asked for before the nodes are there, and whole',
    foundBy: ['VotersAreThere'],
    changes: [
      {
        file: 'operator/plan/scale/voters.ts',
        find: 'if (!areThere) return waiting(`waiting for the nodes before changing from ${change}`);',
        replace: '',
      },
    ],
  },
  {
    name: 'NotReadyServesNothing',
    scenario: 'cutOff',
    what: 'a pod that is not ready is taken for one that serves nothing',
    foundBy: ['NoRefusedRestart'],
    changes: [
      {
        file: 'operator/plan/situation.ts',
        find: 'if (node !== null) return isIdle(node);',
        replace: 'if (node === null) return true;',
      },
    ],
  },
  {
    name: 'ExpiredWatchGoesOn',
    scenario: 'troubled',
    what: 'a watch that has expired is taken up where it was, for ever',
    foundBy: ['Converges'],
    changes: [
      {
        file: 'operator/kube/listWatch.ts',
        find: 'if (isExpired || isLasting) this.#resourceVersion = null;',
        replace: '',
      },
    ],
  },
  {
    name: 'VolumeGoesWhileCopiesLack',
    scenario: 'renewed',
    what: 'a node gives up its volume before the one before it has all its copies again',
    foundBy: ['OneCopyMissing'],
    changes: [
      {
        file: 'operator/plan/volumes/newVolumes.ts',
        find: "return status === 'True' ?",
        replace: "return status !== 'Unknown' ?",
      },
      {
        file: 'operator/apply/volumeReplacement.ts',
        find: "if (report.state !== 'Complete') {",
        replace: "if (report.state === 'Unknown') {",
      },
      {
        file: 'operator/plan/replication/budget.ts',
        find: 'report === null || volume !== undefined) return true;',
        replace: 'report === null || volume !== undefined) return false;',
      },
    ],
  },
  {
    name: 'VolumeGoesBeforeItsCopies',
    scenario: 'renewed',
    what: 'a node gives up its volume although the others could take its copies before',
    foundBy: ['EmptiesFirst'],
    changes: [
      {
        file: 'operator/plan/volumes/newVolumes.ts',
        find: 'if (nodes.length > replicasMax) return',
        replace: 'if (nodes.length < replicasMax) return',
      },
    ],
  },
  {
    name: 'RollsDuringMove',
    scenario: 'moved',
    what: 'a rollout restarts a pod that cannot return to its old host',
    foundBy: ['KeepsAllReplicas'],
    changes: [
      {
        file: 'operator/plan/move/move.ts',
        find: 'return { ...step, isLast: true };',
        replace: 'return { ...step, isLast: false };',
      },
    ],
  },
  {
    name: 'MovesBeforeCopying',
    scenario: 'moved',
    what: 'a node gets its new volume while it is still being emptied',
    foundBy: ['KeepsAllReplicas'],
    changes: [
      {
        file: 'operator/plan/volumes/lostDisk.ts',
        find: 'if (hasLeft(place))',
        replace: 'if (observed.admin.leaving.has(ordinal))',
      },
    ],
  },
  {
    name: 'MoveCompleteEarly',
    scenario: 'moved',
    what: 'a move is reported as complete while nodes are on old volumes',
    foundBy: ['CompleteIsTrue'],
    changes: [
      {
        file: 'operator/plan/move/moveStatus.ts',
        find: '[movedCount(observed), places',
        replace: '[places',
      },
    ],
  },
  {
    name: 'ClaimIgnored',
    scenario: 'sideBySide',
    what: 'an operator acts on a cluster that another installation looks after',
    foundBy: ['OneInstallationActs'],
    changes: [
      {
        file: 'operator/controller/reconciler.ts',
        find: 'if (operator !== null && operator !== lease) {',
        replace: 'if (operator === "") {',
      },
    ],
  },
  {
    name: 'ClaimTakenOver',
    scenario: 'sideBySide',
    what: 'of two installations that claim a cluster at once, the later one takes it from the other',
    foundBy: ['OneInstallationActs'],
    changes: [
      {
        file: 'operator/apply/applier.ts',
        find: 'const metadata = { annotations, resourceVersion };',
        replace: 'const metadata = { annotations, ...(resourceVersion === null && {}) };',
      },
    ],
  },
  {
    name: 'SilentWatchLives',
    scenario: 'troubled',
    what: 'a watch that says nothing is waited for, for ever',
    foundBy: ['Converges'],
    changes: [
      {
        file: 'operator/kube/listWatch.ts',
        find: 'setTimer(SILENCE_MS_MAX, () => {',
        replace: 'setTimer(SILENCE_MS_MAX, () => { return;',
      },
    ],
  },
  ...POOL_BUGS,
  ...CONSENT_BUGS,
  ...HOST_BUGS,
];
