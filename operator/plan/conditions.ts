/** The conditions of a WalrusCluster: its present state, for people and for `kubectl wait`. */
import { SYMPTOMS } from '../../doctor/findings/unwell.ts';
import { replacedVolumeOf } from '../api/replacedVolume.ts';
import type { Condition, ConditionType, Judgement, ReasonOf } from '../api/conditions.ts';
import { CONDITION_TYPES } from '../api/conditions.ts';
import { MESSAGE_BYTES_MAX, cutText, nodesOf } from '../api/text.ts';
import { whatToDo, whyDown, whyNobodyServes } from './causes.ts';
import { grantsEnforced } from './grants/enforcement.ts';
import { paused } from './pauses.ts';
import { blockedByFullDisks, worstDisk } from './volumes/disks.ts';
import { recoveryAdvice } from './volumes/forcedRecovery.ts';
import { drainBlocked } from './drains/drainBlocked.ts';
import { toldOutside } from './listeners.ts';
import { monitored } from './monitoring.ts';
import { objectStoreReady, restored } from './objectStore.ts';
import {
  fullyReplicated,
  isLongUnknown,
  unreadableRecords,
} from './replication/fullyReplicated.ts';
import { certificatesValid } from './security/certificateStatus.ts';
import { portsClosed } from './security/openPorts.ts';
import { isRoutine } from './routine.ts';
import { saturated } from './saturation.ts';
import { isRejoining } from './volumes/rejoining.ts';
import { awaited, hasLeft, isRevisionKnown } from './situation.ts';
import type { Situation } from './situation.ts';
import { staysReady } from './steadiness.ts';
import type { Finding } from './step.ts';
import { hasZones, isCyclingNodes, survival } from './survival.ts';
import type { Operation } from './types.ts';
import { replicatedAndSpread } from './hosts/hostVerdict.ts';

export type PlannedCondition = Omit<Condition, 'lastTransitionTime'>;
const NOT_BEGUN = 'The cluster has not started yet';
const STATE_UNKNOWN = 'Nodes respond, but none of them knows the state of the cluster';
const LOOK_BETWEEN = 'Check the pods and the network policies between them and the operator';
const LOOK_AT_ACCESS = 'The network works: check spec.security and the Secrets of the cluster';
const IN_PROGRESS = {
  Bootstrap: 'Bootstrapping',
  ScaleOut: 'ScalingOut',
  ScaleIn: 'ScalingIn',
  Roll: 'Rolling',
  ChangeVoters: 'ChangingVoters',
  GrowVolumes: 'GrowingVolumes',
  ReplaceVolumes: 'ReplacingVolumes',
  Recover: 'Recovering',
  Delete: 'Deleting',
} as const satisfies Record<Operation['kind'], ReasonOf<'Progressing'>>;

export function conditionsOf(
  situation: Situation,
  operation: Operation | null,
  findings: readonly Finding[],
): readonly PlannedCondition[] {
  const isCycling = isCyclingNodes(operation, findings);
  // null: the cluster does not use the feature.
  const judgements: { readonly [T in ConditionType]: Judgement<T> | null } = {
    Ready: ready(situation, operation, findings),
    Available: available(situation),
    Progressing: progressing(operation),
    Degraded: degraded(situation, operation),
    FullyReplicated: replicatedAndSpread(situation),
    DrainBlocked: drainBlocked(situation),
    UpgradeBlocked: found(findings, 'UpgradeBlocked', 'True') ?? ['False', 'NotBlocked', ''],
    ConfigurationValid: found(findings, 'ConfigurationValid', 'False') ?? ['True', 'Valid', ''],
    VolumesRetained: situation.observed.volumeRetention ?? null,
    Saturated: saturated([...situation.observed.admin.nodes.values()]),
    PortsClosed: portsClosed(situation.observed),
    CertificatesValid: certificatesValid(situation.observed),
    GrantsEnforced: grantsEnforced(situation.observed),
    Monitored: found(findings, 'Monitored', 'False') ?? monitored(situation),
    ListenersReady: toldOutside(situation),
    ObjectStoreReady: objectStoreReady(situation),
    Restored: restored(situation),
    SurvivesZoneLoss: hasZones(situation) ? survival(situation, 'zone', isCycling) : null,
    SurvivesHostLoss: survival(situation, 'host', isCycling),
    Paused: paused(situation.observed),
  };
  const { generation: observedGeneration } = situation.observed.cluster.metadata;
  return CONDITION_TYPES.flatMap((type) => {
    const judgement = judgements[type];
    if (judgement === null) return [];
    const [status, reason, message] = judgement;
    const cut = cutText(message, MESSAGE_BYTES_MAX);
    return { type, status, reason, message: cut, observedGeneration };
  });
}

function found<T extends ConditionType>(
  findings: readonly Finding[],
  type: T,
  status: Condition['status'],
): Judgement<T> | null {
  const finding = findings.find((candidate) => candidate.type === type);
  return finding === undefined ? null : [status, finding.reason as ReasonOf<T>, finding.message];
}

function ready(
  situation: Situation,
  operation: Operation | null,
  findings: readonly Finding[],
): Judgement<'Ready'> {
  const { metadata } = situation.observed.cluster;
  if (metadata.deletionTimestamp !== undefined) return ['False', 'Deleting', ''];
  const failing = findings.find(({ reason }) => reason === 'NewRevisionFails');
  if (failing !== undefined) return ['False', 'NewRevisionFails', failing.message];
  const isLost = findings.some(({ reason }) => reason === 'BootstrapDiskLost');
  const unready = isLost ? heldUp(situation, findings) : notServing(situation, operation);
  if (unready !== null) return unready;
  const outage = outageOf(situation);
  if (outage !== null) return outage;
  // Objects that only Prometheus reads delay nothing.
  const isHeldUp = findings.some(({ type }) => type !== 'Monitored');
  const isDone = operation === null && !isHeldUp && isAsSpecified(situation);
  if (isDone) return ['True', 'AllNodesServe', ''];
  return heldUp(situation, findings) ?? inProgress(situation, operation);
}

/** What fails for clients even if all nodes serve. */
function outageOf(situation: Situation): (Judgement<'Ready'> & Judgement<'Available'>) | null {
  const unreadable = unreadableRecords(situation);
  if (unreadable !== null) return ['False', ...unreadable];
  const full = blockedByFullDisks(situation);
  return full === null ? null : ['False', 'DisksFull', full];
}

function inProgress(situation: Situation, operation: Operation | null): Judgement<'Ready'> {
  if (situation.bootstrapDisk === null) {
    const why = whyNobodyServes(situation);
    return ['False', 'NotBootstrapped', why === null ? NOT_BEGUN : `${NOT_BEGUN}. ${why}`];
  }
  const otherwise = isRevisionKnown(situation)
    ? 'The cluster does not match the spec yet'
    : 'Kubernetes is applying a change';
  return ['False', 'InProgress', operation?.step ?? otherwise];
}

/** For a cluster that has started. */
function notServing(situation: Situation, operation: Operation | null): Judgement<'Ready'> | null {
  const { observed, places, bootstrapDisk } = situation;
  const missing = places
    .filter((place) => !place.isWhole && !hasLeft(place))
    .map(({ ordinal }) => ordinal);
  if (bootstrapDisk === null || missing.length === 0 || staysReady(situation)) return null;
  const { problem, isReached } = observed.admin;
  if (problem !== null) {
    const why = whyNobodyServes(situation) ?? (isReached === true ? LOOK_AT_ACCESS : LOOK_BETWEEN);
    const mayServe = places.every(({ pod }) => pod?.isReady === true);
    return [mayServe ? 'Unknown' : 'False', 'NodesUnreachable', `${problem}. ${why}`];
  }
  const step = whatIsDone(situation, operation, missing) ?? routineStep(situation, operation);
  // No operation makes progress without a quorum.
  if (step !== null && recoveryAdvice(situation) === '') return ['False', 'InProgress', step];
  return ['False', 'NodesNotReady', whoDoesNotServe(situation, missing)];
}

function routineStep(situation: Situation, operation: Operation | null): string | null {
  const missing = situation.places.filter((place) => !place.isWhole && !hasLeft(place));
  return operation !== null && isRoutine(situation, operation, missing) ? operation.step : null;
}

/** The nodes do not serve because the operator changes them; null: for another reason. */
function whatIsDone(
  situation: Situation,
  operation: Operation | null,
  ordinals: readonly number[],
): string | null {
  if (operation === null) return null;
  const isRestart = operation.kind === 'Roll' && operation.blockedBy === null;
  const isOwn = ordinals.every(
    (ordinal) => isComing(operation, ordinal) || (isRestart && operation.ordinal === ordinal),
  );
  return isOwn && whyDown(situation, ...ordinals) === null ? operation.step : null;
}

function whoDoesNotServe(situation: Situation, missing: readonly number[]): string {
  const named = awaited(situation, missing);
  const isLeaderless = named !== missing;
  const what = `Not serving or not caught up: ${nodesOf(named)}`;
  const more = isLeaderless ? '. Without them, the metadata has no leader: bring them back' : '';
  const why = whatToDo(situation, named);
  return `${what}${more}${recoveryAdvice(situation)}. ${why}`;
}

/**
 * The operator starts the cluster, adds the node, or gives it a new volume. It is no loss that it
 * does not serve.
 */
function isComing(operation: Operation | null, nodeId: number): boolean {
  if (operation?.kind === 'Bootstrap' || isRejoining(operation, nodeId)) return true;
  const isOfNew = operation?.kind === 'ScaleOut' || operation?.kind === 'ReplaceVolumes';
  return isOfNew && operation.ordinal === nodeId;
}

/**
 * Whether the cluster matches the spec, also while the operator does nothing about it: it has
 * started, it has the wanted number of pods, and all of them have the wanted template.
 */
function isAsSpecified(situation: Situation): boolean {
  const { observed, places, bootstrapDisk } = situation;
  const hasAll = bootstrapDisk !== null && places.length === observed.cluster.spec.replicas;
  return hasAll && isRevisionKnown(situation) && places.every(({ isCurrent }) => isCurrent);
}

/** What keeps the cluster from matching the spec when waiting does not help. */
function heldUp({ observed }: Situation, findings: readonly Finding[]): Judgement<'Ready'> | null {
  if (observed.cluster.spec.paused) {
    return [
      'False',
      'Paused',
      'spec.paused is set: the cluster does not match the spec until you unset it',
    ];
  }
  const invalid = findings.find(({ type }) => type === 'ConfigurationValid');
  if (invalid === undefined) return null;
  const message = `See ConfigurationValid (${invalid.reason}): ${invalid.message}`;
  return ['False', 'ConfigurationInvalid', message];
}

function available(situation: Situation): Judgement<'Available'> {
  const { observed, bootstrapDisk, leader } = situation;
  const { cluster, problem } = observed.admin;
  if (bootstrapDisk === null) return ['False', 'NotBootstrapped', NOT_BEGUN];
  if (cluster === null)
    return ['Unknown', 'NodesUnreachable', (problem ?? STATE_UNKNOWN) + recoveryAdvice(situation)];
  if (leader === null)
    return [
      'False',
      'NoLeader',
      `The metadata has no leader. If this persists, too few voters are up: bring nodes back${recoveryAdvice(situation)}`,
    ];
  const outage = outageOf(situation);
  if (outage !== null) return outage;
  const { unavailable } = cluster.segments;
  if (unavailable === 0) return ['True', 'QuorumServes', ''];
  return [
    'False',
    'SegmentsUnavailable',
    `Open segments without a quorum: ${unavailable}. Bring their nodes back`,
  ];
}

function progressing(operation: Operation | null): Judgement<'Progressing'> {
  if (operation === null) return ['False', 'Stable', ''];
  const { kind, step, blockedBy } = operation;
  if (blockedBy === null) return ['True', IN_PROGRESS[kind], step];
  return ['True', 'Waiting', `${step}: ${blockedBy}`];
}

function degraded(situation: Situation, operation: Operation | null): Judgement<'Degraded'> {
  const { observed, places, bootstrapDisk } = situation;
  const { cluster, problem } = observed.admin;
  if (bootstrapDisk === null) return ['Unknown', 'NotBootstrapped', NOT_BEGUN];
  if (cluster === null) return ['Unknown', 'NodesUnreachable', problem ?? STATE_UNKNOWN];
  const down = downNodes(situation).filter((nodeId) => !isNew(situation, operation, nodeId));
  if (down.length > 0) {
    const step = whatIsDone(situation, operation, down);
    const why = step === null ? whatToDo(situation, down) : `In progress: ${step}`;
    return ['True', 'NodesDown', `Down: ${nodesOf(down)}. ${why}`];
  }
  const unreadable = unreadableRecords(situation);
  if (unreadable !== null) return ['True', ...unreadable];
  // The state of a disk is unknown until the leader has heard from its node.
  const failed = places.filter(({ member }) => member?.isAlive === true && !member.isDiskWritable);
  if (failed.length > 0) {
    const ids = nodesOf(failed.map(({ ordinal }) => ordinal));
    const message = `Disk accepts no writes: ${ids}. Replace the disk or free space; the log says what is wrong`;
    return ['True', 'DiskReadOnly', message];
  }
  return worstDisk(situation) ?? unwellNodes(situation) ?? missingReplicas(situation);
}

function unwellNodes({ places }: Situation): Judgement<'Degraded'> | null {
  const causes = places.flatMap(({ ordinal, member }) => {
    if (member?.degraded === undefined) return [];
    const { what, advice } = SYMPTOMS[member.degraded.symptom];
    return `Node ${ordinal} leads nothing, because ${what}: ${advice}`;
  });
  return causes.length === 0 ? null : ['True', 'NodesUnwell', causes.join('. ')];
}

function missingReplicas(situation: Situation): Judgement<'Degraded'> {
  const [, reason, message] = fullyReplicated(situation);
  if (reason === 'UnderReplicated') return ['True', reason, message];
  return isLongUnknown(situation) ? ['Unknown', 'NotReported', message] : ['False', 'AsWanted', ''];
}

/** It has joined, and has not been heard from since. Nobody counts on its disk yet. */
function isNew({ observed }: Situation, operation: Operation | null, ordinal: number): boolean {
  const { status } = observed.cluster;
  const wasWhole = status?.nodes.some(({ nodeId, caughtUp }) => nodeId === ordinal && caughtUp);
  const member = observed.admin.cluster?.nodes.find(({ nodeId }) => nodeId === ordinal);
  const isFormer = member?.diskId === replacedVolumeOf(observed.cluster)?.diskId;
  return isComing(operation, ordinal) && wasWhole !== true && !isFormer;
}

/**
 * A node that cannot ask the leader answers from memory, and a new leader begins every session
 * again. So a node that was down counts as up only when its pod is ready, too, or the node itself
 * says so.
 */
function downNodes({ observed, places, leader }: Situation): readonly number[] {
  const { cluster, admin } = observed;
  const last = cluster.status?.conditions.find(({ type }) => type === 'Degraded');
  const wereDown = last?.reason === 'NodesDown';
  const isSilent = (nodeId: number): boolean =>
    places.some(
      ({ ordinal, pod, node }) =>
        ordinal === nodeId && pod?.isReady !== true && node?.phase !== 'Serving',
    );
  // Without a leader, the other nodes take those that are gone for alive.
  const isLost = (nodeId: number): boolean =>
    leader === null &&
    places.some(({ ordinal, pod }) => ordinal === nodeId && pod?.isHostSilent === true);
  return (admin.cluster?.nodes ?? [])
    .filter(({ nodeId, isAlive }) => !isAlive || isLost(nodeId) || (wereDown && isSilent(nodeId)))
    .map(({ nodeId }) => nodeId)
    .sort((a, b) => a - b);
}
