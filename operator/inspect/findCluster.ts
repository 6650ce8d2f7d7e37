/** Finds the cluster that a user means, and says in plain words why it cannot be read. */
import { withoutInitialStatus } from '../api/initialStatus.ts';
import { API_VERSION, KIND } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { collectionPath, kindOf } from '../kube/paths.ts';

/** For people: how to continue. */
const NAMED_MAX = 20;

export interface Question {
  /** null: the only one in the namespace. */
  readonly name: string | null;
  readonly namespace: string;
}

/** @throws {Error} with what to do. */
export async function findCluster(
  api: KubeApi,
  { name, namespace }: Question,
): Promise<WalrusCluster> {
  const clusters = await list(api, namespace);
  const wanted =
    name === null ? clusters : clusters.filter(({ metadata }) => metadata.name === name);
  const [first, ...others] = wanted;
  if (first === undefined) throw await missing(api, { name, namespace }, clusters);
  if (others.length === 0) return withoutInitialStatus(first);
  throw new Error(`There are several WalrusClusters in ${namespace}. Name one: ${namesOf(wanted)}`);
}

/**
 * Whether a word names one of several clusters, so that it says which one is meant. Otherwise, it
 * may be the name of a file.
 */
export async function isChoice(api: KubeApi, word: string, namespace: string): Promise<boolean> {
  const clusters = await list(api, namespace);
  return clusters.length > 1 && clusters.some(({ metadata }) => metadata.name === word);
}

async function missing(
  api: KubeApi,
  { name, namespace }: Question,
  there: readonly WalrusCluster[],
): Promise<Error> {
  const what = name === null ? 'no WalrusCluster' : `no WalrusCluster "${name}"`;
  if (there.length > 0) {
    return new Error(
      `There is ${what} in the namespace ${namespace}. There are: ${namesOf(there)}`,
    );
  }
  // A user who may read only one namespace gets the short answer.
  const elsewhere = await list(api, null).catch(() => []);
  const places = elsewhere
    .slice(0, NAMED_MAX)
    .map(({ metadata }) => `${metadata.name} -n ${metadata.namespace}`);
  const hint =
    places.length === 0 ? 'Give its namespace with -n' : `There are: ${places.join(', ')}`;
  return new Error(`There is ${what} in the namespace ${namespace}. ${hint}`);
}

function namesOf(clusters: readonly WalrusCluster[]): string {
  return clusters
    .slice(0, NAMED_MAX)
    .map(({ metadata }) => metadata.name)
    .join(', ');
}

async function list(api: KubeApi, namespace: string | null): Promise<readonly WalrusCluster[]> {
  try {
    const path = collectionPath(kindOf(KIND), namespace);
    const { items = [] } = await api.request({ method: 'GET', path });
    // The items of a list do not repeat their kind.
    return (items as WalrusCluster[]).map((item) => ({
      ...item,
      apiVersion: API_VERSION,
      kind: KIND,
    }));
  } catch (error) {
    throw explained(error, namespace);
  }
}

function explained(error: unknown, namespace: string | null): unknown {
  const where = namespace === null ? 'all namespaces' : `the namespace ${namespace}`;
  const say = (message: string): Error => new Error(message, { cause: error });
  if (isKubeError(error, 401)) {
    return say('The API server does not accept your credentials. Log in again, as for kubectl');
  }
  if (isKubeError(error, 403)) {
    return say(
      `You may not list WalrusClusters in ${where}. Ask for that permission (${error.message})`,
    );
  }
  if (isKubeError(error, 404)) {
    return say(
      'The WalrusCluster CRD is missing: the operator is not installed there. Check kubectl config current-context',
    );
  }
  return error;
}
