/** Checks the Secrets of `spec.objectStore`. Pods start without them, so no event names them. */
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { CA_KEY } from '../desired/objectStore.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { readSecret } from './security.ts';
import type { Observed } from './types.ts';

const NEEDED = [
  ['secretName', ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']],
  ['caSecretName', [CA_KEY]],
] as const;

/** @throws {KubeError} */
export async function checkStoreSecrets(
  api: Pick<KubeApi, 'request'>,
  cluster: WalrusCluster,
): Promise<Pick<Observed, 'storeSecretProblem'>> {
  try {
    for (const [field, keys] of NEEDED) {
      const name = cluster.spec.objectStore?.[field];
      if (name === undefined) continue;
      const secret = await readSecret(api, cluster, name);
      const missing = keys.filter((key) => (secret?.texts[key] ?? '').trim() === '').join(' and ');
      if (missing === '') continue;
      const what = secret === null ? 'does not exist. Create it with' : 'lacks';
      return {
        storeSecretProblem: `The Secret ${name} (spec.objectStore.${field}) ${what} ${missing}`,
      };
    }
  } catch (error) {
    if (!isKubeError(error, 403)) throw error; // the nodes still report what they lack
  }
  return {};
}
