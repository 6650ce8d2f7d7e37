/** Whether Kubernetes is deleting objects because something above them is being deleted. */
import { API_VERSION, KIND, PLURAL } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { kindOf, objectPath } from '../kube/paths.ts';

/** Every account may read it, whereas CustomResourceDefinitions need a ClusterRole. */
export const DISCOVERY_PATH = `/apis/${API_VERSION}`;

interface Discovery {
  readonly resources?: readonly { readonly name: string; readonly verbs: readonly string[] }[];
}

interface Deletable {
  readonly metadata?: { readonly uid?: string; readonly deletionTimestamp?: string };
}

/**
 * Whether a cluster, its namespace, its definition or the definition of a kind is being deleted.
 * It asks the API server, because watches of different kinds are not in step.
 * @throws {KubeError} if that cannot be found out.
 */
export async function isTornDown(
  api: Pick<KubeApi, 'request'>,
  { metadata: { namespace, name, uid } }: WalrusCluster,
  kind: string,
): Promise<boolean> {
  const read = (path: string): Promise<Discovery & Deletable> =>
    api.request({ method: 'GET', path }).catch((error: unknown) => {
      if (!isKubeError(error, 404)) throw error;
      return {};
    });
  const { resources = [] } = await read(DISCOVERY_PATH);
  // A definition that is being deleted no longer offers this verb.
  const isDefined = (plural: string): boolean =>
    resources.some((each) => each.name === plural && each.verbs.includes('create'));
  if (!isDefined(PLURAL) || !isDefined(kindOf(kind).plural)) return true;
  const { metadata: ofNamespace } = await read(`/api/v1/namespaces/${namespace}`);
  if (ofNamespace === undefined || ofNamespace.deletionTimestamp !== undefined) return true;
  const { metadata: ofCluster } = await read(objectPath(kindOf(KIND), namespace, name));
  return ofCluster?.uid !== uid || ofCluster.deletionTimestamp !== undefined;
}
