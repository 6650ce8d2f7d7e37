/** Turns objects of the API server into what a plan uses. */
import type { DescribeNodesResponse } from '../../protocol/client/describeNodes.ts';
import { CLIENT_PORT_ANNOTATION } from '../api/clientPort.ts';
import { MOVE_ANNOTATION, SPARE_LABEL } from '../api/move.ts';
import {
  BOOTSTRAP_DISK_ANNOTATION,
  CLUSTER_ID_ANNOTATION,
  REPLACING_ANNOTATION,
} from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import {
  CLIENT_PORT,
  CLUSTER_LABEL,
  DATA,
  FIRST_ORDINAL,
  MANAGER,
  MANAGER_LABEL,
  claimName,
  namesOf,
  podName,
} from '../desired/names.ts';
import { listenersOfPod } from '../desired/listeners.ts';
import { accessOfPod, imageOfPod, tlsOfPod } from '../desired/security.ts';
import type { Stored } from '../kube/listWatch.ts';
import { conditionOf, isHostSilent, lastEndOf, restartsOf, troubleOf } from './podTrouble.ts';
import type { PodStatus } from './podTrouble.ts';
import { claimVolume } from './claimVolume.ts';
import type { ChildView, ClaimView, LeavingNode, PodView, StatefulSetView } from './types.ts';

interface OwnerReference {
  readonly kind?: string;
  readonly name?: string;
  readonly uid: string;
  readonly controller?: boolean;
}

interface Meta {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly generation?: number;
  readonly creationTimestamp: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly OwnerReference[];
}

function metaOf(object: Stored): Meta {
  return object.metadata as unknown as Meta;
}

export function controllerOf(object: Stored): OwnerReference | null {
  return metaOf(object).ownerReferences?.find(({ controller }) => controller === true) ?? null;
}

/**
 * The owner of an object. `Own` also covers objects without an owner that were created for a
 * cluster of this name: the former cluster was deleted with `--cascade=orphan`.
 */
function ownershipOf(object: Stored, { kind, metadata }: WalrusCluster): ChildView['ownership'] {
  const controller = controllerOf(object);
  const { labels = {} } = metaOf(object);
  if (controller === null) {
    const isMade = labels[MANAGER_LABEL] === MANAGER && labels[CLUSTER_LABEL] === metadata.name;
    return isMade ? 'Own' : 'Foreign';
  }
  if (controller.uid === metadata.uid) return 'Own';
  return controller.kind === kind && controller.name === metadata.name ? 'Former' : 'Foreign';
}

export function childView(kind: string, object: Stored, cluster: WalrusCluster): ChildView {
  const { name, uid, resourceVersion, deletionTimestamp } = metaOf(object);
  return {
    kind,
    name,
    uid,
    resourceVersion,
    object,
    ownership: ownershipOf(object, cluster),
    isDeleting: deletionTimestamp !== undefined,
  };
}

export function statefulSetView(object: Stored, cluster: WalrusCluster): StatefulSetView {
  const { spec, status } = object as unknown as {
    spec: { replicas?: number; updateStrategy?: { type?: string } };
    status?: { updateRevision?: string; currentRevision?: string; observedGeneration?: number };
  };
  const { generation = 0, annotations = {} } = metaOf(object);
  const isReleased = spec.updateStrategy?.type === 'OnDelete';
  const { updateRevision = '', currentRevision = '', observedGeneration = 0 } = status ?? {};
  return {
    ...childView('StatefulSet', object, cluster),
    replicas: spec.replicas ?? 1,
    updateRevision,
    currentRevision,
    observedGeneration,
    generation,
    replacing: isReleased ? (annotations[REPLACING_ANNOTATION] ?? null) : null,
  };
}

/**
 * Releasing a pod takes two writes to its StatefulSet. A pass that saw only the first would undo
 * both.
 */
export function isHalfReleased(set: Stored): boolean {
  const { updateStrategy } = set['spec'] as { updateStrategy?: { type?: string } };
  const { annotations = {} } = metaOf(set);
  return updateStrategy?.type === 'OnDelete' && annotations[REPLACING_ANNOTATION] === undefined;
}

/**
 * The `host:port` for clients of each node that is ready. A pod that is ending may belong to a
 * deleted cluster of the same name.
 */
export function clientAddresses(pods: Iterable<Stored>, cluster: WalrusCluster): readonly string[] {
  const within = [...pods].filter(
    ({ metadata }) => metadata.namespace === cluster.metadata.namespace,
  );
  return within
    .flatMap((pod) => podView(pod, cluster) ?? [])
    .filter(({ isDeleting }) => !isDeleting)
    .flatMap(({ ip, isReady }) => (ip === null || !isReady ? [] : [ip]))
    .map((ip) => `${ip.includes(':') ? `[${ip}]` : ip}:${CLIENT_PORT}`);
}

/** `sea-3` -> 3; null for pods of other objects. */
function ordinalOf(name: string, nameOf: (ordinal: number) => string): number | null {
  const ordinal = Number(name.slice(name.lastIndexOf('-') + 1));
  if (!Number.isInteger(ordinal) || ordinal < FIRST_ORDINAL) return null;
  return nameOf(ordinal) === name ? ordinal : null;
}

export function podView(object: Stored, cluster: WalrusCluster): PodView | null {
  const {
    name,
    uid,
    resourceVersion,
    labels = {},
    creationTimestamp,
    deletionTimestamp,
  } = metaOf(object);
  const ordinal = ordinalOf(name, (candidate) => podName(cluster, candidate));
  if (ordinal === null) return null;
  const { spec, status = {} } = object as unknown as {
    spec: { nodeName?: string; schedulingGates?: readonly { readonly name: string }[] };
    status?: PodStatus;
  };
  return {
    ordinal,
    name,
    uid,
    resourceVersion,
    revision: labels['controller-revision-hash'] ?? '',
    isDeleting: deletionTimestamp !== undefined,
    goneByMs: deletionTimestamp === undefined ? null : Date.parse(deletionTimestamp),
    nodeName: spec.nodeName ?? null,
    schedulingGates: (spec.schedulingGates ?? []).map((gate) => gate.name),
    ...(SPARE_LABEL in labels ? { isSpare: true } : {}),
    image: imageOfPod(spec) ?? '',
    tls: tlsOfPod(spec),
    access: accessOfPod(spec),
    listeners: listenersOfPod(spec),
    createdAtMs: Date.parse(creationTimestamp),
    ...statusView(status),
  };
}

type StatusView = Pick<
  PodView,
  | 'phase'
  | 'isReady'
  | 'ip'
  | 'hostIp'
  | 'trouble'
  | 'explanation'
  | 'lastEnd'
  | 'isHostSilent'
  | 'isUnscheduled'
  | 'restarts'
  | 'readyChangedAtMs'
>;

function statusView(status: PodStatus): StatusView {
  const ready = conditionOf(status, 'Ready');
  const changed = ready?.lastTransitionTime;
  return {
    phase: status.phase ?? 'Unknown',
    isReady: ready?.status === 'True',
    ip: status.podIP ?? null,
    hostIp: status.hostIP ?? null,
    ...troubleOf(status),
    lastEnd: lastEndOf(status),
    isHostSilent: isHostSilent(status),
    isUnscheduled: conditionOf(status, 'PodScheduled')?.status === 'False',
    restarts: restartsOf(status),
    readyChangedAtMs: changed === undefined ? null : Date.parse(changed),
  };
}

/**
 * @param set - The UID of the StatefulSet; null if there is none. It owns the claims that are
 *   deleted with it.
 */
export function claimView(
  object: Stored,
  cluster: WalrusCluster,
  set: string | null,
): ClaimView | null {
  const { name, uid, resourceVersion, annotations = {}, deletionTimestamp } = metaOf(object);
  if (!name.startsWith(`${DATA}-`)) return null;
  const ordinal = ordinalOf(name, (candidate) => claimName(cluster, candidate));
  if (ordinal === null) return null;
  const { spec, status } = object as unknown as {
    spec: { volumeName?: string };
    status?: { phase?: ClaimView['phase'] };
  };
  return {
    ordinal,
    name,
    uid,
    resourceVersion,
    phase: status?.phase ?? 'Pending',
    volumeName: spec.volumeName ?? null,
    volume: claimVolume(object),
    move: annotations[MOVE_ANNOTATION],
    clusterId: annotations[CLUSTER_ID_ANNOTATION] ?? null,
    bootstrapDisk: annotations[BOOTSTRAP_DISK_ANNOTATION] ?? null,
    ...(CLIENT_PORT_ANNOTATION in annotations && { portNote: annotations[CLIENT_PORT_ANNOTATION] }),
    isDeleting: deletionTimestamp !== undefined || isOrphan(object, cluster, set),
  };
}

/**
 * Its only owner is an earlier StatefulSet that is gone. The garbage collector has not deleted it
 * yet.
 */
function isOrphan(object: Stored, cluster: WalrusCluster, set: string | null): boolean {
  const { ownerReferences = [] } = metaOf(object);
  const { statefulSet } = namesOf(cluster);
  return (
    ownerReferences.length > 0 &&
    ownerReferences.every(
      ({ kind, name, uid }) => kind === 'StatefulSet' && name === statefulSet && uid !== set,
    )
  );
}

/** @param answer - null: nobody could say. */
export function leavingOf(answer: DescribeNodesResponse | null): ReadonlyMap<number, LeavingNode> {
  const { nodes = [] } = answer ?? {};
  const clusterBytes = nodes.reduce((sum, { usedBytes = 0 }) => sum + usedBytes, 0);
  return new Map(
    nodes.flatMap(({ nodeId, usedBytes = null, departure }) => {
      if (departure === undefined) return [];
      const { openCopies, copies, deletions, remainingMs = null, problem } = departure;
      const left = openCopies + copies + deletions;
      return [[nodeId, { copies: left, usedBytes, clusterBytes, remainingMs, problem }] as const];
    }),
  );
}
