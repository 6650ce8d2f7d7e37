/**
 * What Kubernetes warns about objects that a cluster waits for. Some reasons are only in events: a
 * missing StorageClass, a volume that cannot be mounted, a quota that refuses a pod.
 */
import type { Clock } from '../../base/system/clock.ts';
import { claimName } from '../desired/names.ts';
import { compareAmounts } from '../desired/quantity.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { lastSeenMs } from '../kube/eventObject.ts';
import type { EventObject } from '../kube/eventObject.ts';
import { collectionPath, kindOf } from '../kube/paths.ts';
import { oneLine } from './podTrouble.ts';
import type { ClaimView, PodView, StatefulSetView } from './types.ts';

/** One reason is enough to begin with. */
const ASKED_MAX = 3;
/** API servers keep events on disk and search all of a namespace, so they are rarely asked. */
const KEPT_MS = 15_000;
const KNOWN_MAX = 1000;
const EVENTS_MAX = 500;
/** A pod that takes longer to start its container waits for something. */
const STARTING_MS = 20_000;
/** These say why a claim has no volume, although Kubernetes does not count them as warnings. */
const TELLING = new Set(['FailedBinding', 'ExternalProvisioning']);

/** These are over once a claim has its volume, and their events are still there when it grows. */
const OF_BINDING = new Set([...TELLING, 'ProvisioningFailed']);

/** Some kubelets alternate this with the warning that names the cause. */
const MOUNT_TIMEOUT = 'Unable to attach or mount volumes';

interface Subject {
  readonly kind: string;
  readonly name: string;
  readonly isBound?: boolean;
}

interface Waiting {
  readonly nowMs: number;
  readonly statefulSet: StatefulSetView | null;
  readonly pods: readonly PodView[];
  readonly claims: readonly ClaimView[];
}

interface Known {
  readonly atMs: number;
  readonly events: Promise<readonly EventObject[]>;
}

export class Warnings {
  readonly #api: KubeApi;
  readonly #clock: Clock;
  readonly #known = new Map<string, Known>();

  constructor(api: KubeApi, clock: Clock) {
    this.#api = api;
    this.#clock = clock;
  }

  /** By `Kind/name`; without those that have none. */
  async of(cluster: WalrusCluster, waiting: Waiting): Promise<ReadonlyMap<string, string>> {
    const { namespace } = cluster.metadata;
    const found = new Map<string, string>();
    for (const subject of subjectsOf(cluster, waiting).slice(0, ASKED_MAX)) {
      const text = await this.#warningFor(namespace, subject);
      if (text !== '') found.set(`${subject.kind}/${subject.name}`, text);
    }
    return found;
  }

  async #warningFor(namespace: string, { kind, name, isBound = false }: Subject): Promise<string> {
    // One question for all claims and sets of a namespace. Pods may have too many events for that.
    const selected = {
      'involvedObject.kind': kind,
      ...(kind === 'Pod' ? { 'involvedObject.name': name } : {}),
    };
    const fieldSelector = Object.entries(selected)
      .map((entry) => entry.join('='))
      .join(',');
    const key = `${namespace}/${fieldSelector}`;
    const nowMs = this.#clock.monotonicMs();
    let known = this.#known.get(key);
    if (known === undefined || nowMs - known.atMs >= KEPT_MS) {
      known = { atMs: nowMs, events: this.#ask(namespace, fieldSelector) };
      if (this.#known.size >= KNOWN_MAX) this.#known.clear();
      this.#known.set(key, known);
    }
    const events = (await known.events).filter(
      ({ involvedObject, reason = '' }) =>
        involvedObject?.name === name && !(isBound && OF_BINDING.has(reason)),
    );
    return latest(events);
  }

  /** Nothing fails without events: a volume that cannot be mounted is then not replaced. */
  async #ask(namespace: string, fieldSelector: string): Promise<readonly EventObject[]> {
    const path = collectionPath(kindOf('Event'), namespace);
    const query = { fieldSelector, limit: String(EVENTS_MAX) };
    try {
      const { items = [] } = await this.#api.request({ method: 'GET', path, query });
      return (items as readonly EventObject[]).filter(isTelling);
    } catch (error) {
      if (isKubeError(error)) return [];
      throw error;
    }
  }
}

/** Objects whose events may say why a node does not start, while its pod does not. */
function subjectsOf(cluster: WalrusCluster, waiting: Waiting): readonly Subject[] {
  const { nowMs, statefulSet, pods, claims } = waiting;
  const unbound = claims
    .filter(({ volumeName }) => volumeName === null)
    .map(({ name }) => ({ kind: 'PersistentVolumeClaim', name }));
  const isWanted = ({ name }: Subject): boolean =>
    pods.some((pod) => pod.isUnscheduled && claimName(cluster, pod.ordinal) === name);
  const starting = pods
    .filter(({ phase, nodeName, trouble }) => phase === 'Pending' && nodeName !== null && !trouble)
    .filter(({ createdAtMs }) => nowMs - createdAtMs > STARTING_MS)
    .map(({ name }) => ({ kind: 'Pod', name }));
  const isShort = statefulSet !== null && pods.length < statefulSet.replicas;
  const set = isShort ? [{ kind: statefulSet.kind, name: statefulSet.name }] : [];
  const growing = claims
    .filter(({ volume }) => (compareAmounts(volume.capacity, volume.requested) ?? 0) < 0)
    .map(({ name }): Subject => ({ kind: 'PersistentVolumeClaim', name, isBound: true }));
  return [...set, ...unbound.filter(isWanted), ...starting, ...growing];
}

function isTelling({ type, reason = '' }: EventObject): boolean {
  return type === 'Warning' || TELLING.has(reason);
}

function latest(events: readonly EventObject[]): string {
  const sorted = events.toSorted((a, b) => lastSeenMs(a) - lastSeenMs(b));
  const specific = sorted.findLast(({ message = '' }) => !message.startsWith(MOUNT_TIMEOUT));
  return oneLine((specific ?? sorted.at(-1))?.message ?? '');
}
