/** What is read of a cluster to tell people how it is. */
import { KIND, operatorOf } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { CLUSTER_LABEL } from '../desired/names.ts';
import { isKubeError } from '../kube/api.ts';
import type { Json, KubeApi, KubeRequest } from '../kube/api.ts';
import { lastSeenMs } from '../kube/eventObject.ts';
import type { EventObject } from '../kube/eventObject.ts';
import type { Stored } from '../kube/listWatch.ts';
import { collectionPath, kindOf, objectPath } from '../kube/paths.ts';
import { podView } from '../observe/views.ts';
import type { PodView } from '../observe/types.ts';

const EVENTS_MAX = 5000;

export interface ToldEvent {
  readonly atMs: number;
  readonly type: string;
  readonly reason: string;
  /** `Kind/name`. */
  readonly about: string;
  readonly message: string;
}

export interface Findings {
  readonly nowMs: number;
  readonly cluster: WalrusCluster;
  readonly pods: readonly PodView[];
  /** The oldest first. */
  readonly events: readonly ToldEvent[];
  /** When the operator last renewed its lease; null: unknown, or there is none. */
  readonly operatorSeenMs: number | null;
  /** The operator has given up its lease, or it does not exist. */
  readonly isOperatorGone: boolean;
  /** What could not be read, and why. */
  readonly leftOut: readonly string[];
}

interface LeaseSpec {
  readonly renewTime?: string;
  readonly holderIdentity?: string;
}

/** Whoever may read the cluster may not be allowed to read everything else. */
export async function findingsOf(
  api: Pick<KubeApi, 'request'>,
  cluster: WalrusCluster,
  nowMs: number,
): Promise<Findings> {
  const leftOut: string[] = [];
  const [leaseNamespace = '', lease = ''] = (operatorOf(cluster) ?? '').split('/');
  const { namespace, name } = cluster.metadata;
  // null: there is no such object.
  const read = async (path: string, query: KubeRequest['query'] = {}): Promise<Json | null> => {
    try {
      return await api.request({ method: 'GET', path, query });
    } catch (error) {
      if (isKubeError(error, 404)) return null;
      if (!isKubeError(error)) throw error;
      leftOut.push(error.message);
      return {};
    }
  };
  const labelSelector = `${CLUSTER_LABEL}=${name}`;
  const pods = await read(collectionPath(kindOf('Pod'), namespace), { labelSelector });
  const limit = String(EVENTS_MAX);
  const events = await read(collectionPath(kindOf('Event'), namespace), { limit });
  const held = lease === '' ? {} : await read(objectPath(kindOf('Lease'), leaseNamespace, lease));
  const { renewTime = '', holderIdentity } = (held?.['spec'] ?? {}) as LeaseSpec;
  return {
    nowMs,
    cluster,
    pods: itemsOf(pods)
      .flatMap((pod) => podView(pod as Stored, cluster) ?? [])
      .sort((a, b) => a.ordinal - b.ordinal),
    events: (itemsOf(events) as readonly EventObject[])
      .filter((event) => isAbout(event, name))
      .map(told)
      .sort((a, b) => a.atMs - b.atMs),
    operatorSeenMs: Date.parse(renewTime) || null,
    isOperatorGone: held === null || holderIdentity === '',
    leftOut,
  };
}

export function itemsOf(list: Json | null): readonly Json[] {
  return (list?.['items'] ?? []) as readonly Json[];
}

/** The names of all its objects begin with its own, and those of its volume claims with `data-`. */
function isAbout({ involvedObject = {} }: EventObject, name: string): boolean {
  const { kind, name: about = '' } = involvedObject;
  if (kind === KIND || about === name) return about === name;
  const rest = about.replace(/^data-/, '');
  return (
    rest.startsWith(`${name}-`) && /^(?:\d+|nodes|node|admin)$/.test(rest.slice(name.length + 1))
  );
}

function told(event: EventObject): ToldEvent {
  const { type = '', reason = '', message = '', involvedObject: about = {} } = event;
  return {
    type,
    reason,
    message: message.replaceAll(/\s+/g, ' '),
    atMs: lastSeenMs(event),
    about: `${about.kind}/${about.name}`,
  };
}
