/** What is wrong with a pod, from its status: in one word, and in the words of Kubernetes. */
import { cutText } from '../api/text.ts';
import { NODE } from '../desired/names.ts';
import { exitReason } from './exitReason.ts';
import type { ContainerEnd, PodView } from './types.ts';

interface Terminated {
  readonly reason?: string;
  readonly exitCode?: number;
  readonly message?: string;
  /** null: the kubelet does not know it. */
  readonly finishedAt?: string | null;
}

interface ContainerState {
  readonly waiting?: { readonly reason?: string; readonly message?: string };
  readonly running?: { readonly startedAt?: string };
  readonly terminated?: Terminated;
}

interface ContainerStatus {
  readonly name: string;
  readonly restartCount?: number;
  readonly state?: ContainerState;
  readonly lastState?: ContainerState;
}

interface PodCondition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
}

export interface PodStatus {
  readonly phase?: PodView['phase'];
  /** The trouble of a pod that its host has ended or refused. */
  readonly reason?: string;
  readonly message?: string;
  readonly podIP?: string;
  readonly hostIP?: string;
  readonly conditions?: readonly PodCondition[];
  readonly initContainerStatuses?: readonly ContainerStatus[];
  readonly containerStatuses?: readonly ContainerStatus[];
}

/** States that every pod goes through. They are no trouble. */
const ORDINARY = new Set(['ContainerCreating', 'PodInitializing', 'Completed']);
/**
 * What containerd reports of a container that was running when its host went down. No node ends
 * with this code.
 *
 * @see https://github.com/containerd/containerd/blob/main/internal/cri/server/restart.go
 */
const LOST_CODE = 255;
/**
 * What the kubelet reports if the container runtime no longer knows the container.
 *
 * @see https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/kubelet_pods.go
 */
const LOST_REASON = 'ContainerStatusUnknown';
/** Its message says only how long the kubelet waits. How the container ended says why. */
const CRASHING = 'CrashLoopBackOff';
/** The kubelet reports within this time that a pod whose container has ended is not ready. */
const NOTICED_MS = 60_000;
/** The limit for a text of Kubernetes within a condition. */
const SAID_BYTES_MAX = 300;
/** The same for a node's last words, which end with their advice. */
const WORDS_BYTES_MAX = 600;

export function conditionOf({ conditions }: PodStatus, type: string): PodCondition | null {
  return conditions?.find((condition) => condition.type === type) ?? null;
}

/**
 * Others may have added containers to the pod, such as the proxy of a mesh, and the order in the
 * status is not defined.
 */
function ownContainer({ containerStatuses }: PodStatus): ContainerStatus | undefined {
  return containerStatuses?.find(({ name }) => name === NODE);
}

export function restartsOf(status: PodStatus): number {
  return ownContainer(status)?.restartCount ?? 0;
}

interface Trouble {
  readonly trouble: string | null;
  /** One line. */
  readonly explanation: string;
}

export function troubleOf(status: PodStatus): Trouble {
  const { reason, message } = worstOf(status) ?? {};
  if (reason === undefined) return { trouble: null, explanation: '' };
  return { trouble: reason, explanation: reason === CRASHING ? '' : oneLine(message ?? '') };
}

function worstOf(status: PodStatus): { reason?: string; message?: string } | null {
  if (status.phase === 'Failed' && status.reason !== undefined) return status;
  const container = containerTroubleOf(status);
  if (container !== undefined) return container;
  const scheduled = conditionOf(status, 'PodScheduled');
  return scheduled?.status === 'False' ? { reason: 'Unschedulable', ...scheduled } : null;
}

function containerTroubleOf(status: PodStatus): { reason?: string; message?: string } | undefined {
  const { waiting, terminated } = ownContainer(status)?.state ?? {};
  const hasFailed = terminated?.reason !== undefined && !isLost(terminated);
  const ended = hasFailed ? { reason: terminated.reason } : undefined;
  const own = waiting?.reason === undefined ? ended : waiting;
  const before = (status.initContainerStatuses ?? []).map(({ state }) => state?.waiting);
  return [own, ...before].find(
    (candidate) => candidate?.reason !== undefined && !ORDINARY.has(candidate.reason),
  );
}

/** The host has restarted. It starts the container again. */
function isLost({ exitCode, reason }: Terminated): boolean {
  return exitCode === LOST_CODE || reason === LOST_REASON;
}

/** How the node's container failed, if that is why the pod is not ready; else null. */
export function lastEndOf(status: PodStatus): ContainerEnd | null {
  const { state = {}, lastState = {} } = ownContainer(status) ?? {};
  const end = state.terminated ?? lastState.terminated ?? {};
  const { exitCode = 0, reason = '', message = '', finishedAt } = end;
  if (exitCode === 0) return null;
  if (isFromBefore(status, state, finishedAt)) return null;
  return {
    exitCode,
    reason,
    words: oneLine(exitReason(message), WORDS_BYTES_MAX),
    isLost: isLost(end),
  };
}

/** Its container runs, and the pod was ready after that. So it is not ready for another reason. */
function isFromBefore(
  status: PodStatus,
  { running }: ContainerState,
  finishedAt: Terminated['finishedAt'],
): boolean {
  const unreadySince = conditionOf(status, 'Ready')?.lastTransitionTime;
  const endedAt = finishedAt ?? running?.startedAt;
  if (running === undefined || unreadySince === undefined || endedAt === undefined) return false;
  return Date.parse(unreadySince) - Date.parse(endedAt) > NOTICED_MS;
}

/**
 * Kubernetes has not heard from the host for a while. It then takes the pod for not ready, and
 * leaves what the host had said of the containers.
 */
export function isHostSilent(status: PodStatus): boolean {
  const ready = conditionOf(status, 'Ready');
  const isGated = ready?.reason === 'ReadinessGatesNotReady';
  const wereReady = conditionOf(status, 'ContainersReady')?.status === 'True';
  return ready?.status === 'False' && wereReady && !isGated;
}

/** As much of a text as a condition has room for, without the scheduler's remarks on preemption. */
export function oneLine(text: string, bytesMax = SAID_BYTES_MAX): string {
  const [said = ''] = text.split(/\.? preemption: /);
  return cutText(said.replaceAll(/\s+/g, ' ').trim(), bytesMax);
}
