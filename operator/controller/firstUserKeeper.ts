/** Creates the first user of a cluster, once. */
import type { WalrusCluster } from '../api/walrusCluster.ts';
import type { Applier } from '../apply/applier.ts';
import {
  FIRST_USER_ANNOTATION,
  FIRST_USER_OWED,
  firstUser,
  isFirstUserDue,
} from '../desired/firstUser.ts';
import type { KubernetesObject } from '../desired/types.ts';
import { isKubeError, isRefusal } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { kindOf, objectPath } from '../kube/paths.ts';
import { refusal } from '../plan/children.ts';
import type { Finding } from '../plan/step.ts';

interface FirstUserTools {
  readonly api: Pick<KubeApi, 'request'>;
  readonly applier: Pick<Applier, 'write'>;
}

/**
 * @returns null if the cluster was annotated, so that the pass must start over. Otherwise, why the
 *   user could not be created, if it is due.
 * @throws {KubeError}, {Deposed}
 */
export async function keepFirstUser(
  { api, applier }: FirstUserTools,
  cluster: WalrusCluster,
): Promise<readonly Finding[] | null> {
  if (!isFirstUserDue(cluster)) return [];
  const object = firstUser(cluster);
  const { name } = object.metadata;
  const { resourceVersion, annotations: noted = {} } = cluster.metadata;
  const note = async (value: string): Promise<null> => {
    const annotations = { [FIRST_USER_ANNOTATION]: value };
    await applier.write(cluster, { type: 'Annotate', annotations, resourceVersion });
    return null;
  };
  try {
    if (!(await exists(api, object))) await applier.write(cluster, { type: 'Apply', object });
  } catch (error) {
    // 404: the definition of WalrusUser is missing.
    if (!isRefusal(error) && !isKubeError(error, 404)) throw error;
    if (noted[FIRST_USER_ANNOTATION] !== FIRST_USER_OWED) return await note(FIRST_USER_OWED);
    return [refusal({ kind: object.kind, name }, (error as Error).message)];
  }
  return await note(name);
}

async function exists(
  api: FirstUserTools['api'],
  { kind, metadata: { namespace, name } }: KubernetesObject,
): Promise<boolean> {
  try {
    await api.request({ method: 'GET', path: objectPath(kindOf(kind), namespace, name) });
    return true;
  } catch (error) {
    if (isKubeError(error, 404)) return false;
    throw error;
  }
}
