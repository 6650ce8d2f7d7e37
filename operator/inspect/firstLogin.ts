/** The credentials with which the plugin saves people a step on a closed cluster. */
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { createdFirstUserOf } from '../desired/firstUser.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { readSecret } from '../observe/security.ts';

export interface Login {
  readonly username: string;
  readonly password: string;
  /** In PEM; '' without TLS for clients. */
  readonly ca: string;
}

/** @returns null if the cluster has no first user, or you may not read its Secret. */
export async function readFirstLogin(
  api: Pick<KubeApi, 'request'>,
  cluster: WalrusCluster,
): Promise<Login | null> {
  const name = createdFirstUserOf(cluster);
  if (name === undefined) return null;
  const secret = await readSecret(api, cluster, name).catch((error: unknown) => {
    if (isKubeError(error, 403)) return null;
    throw error;
  });
  const { username, password, 'ca.crt': ca = '' } = secret?.texts ?? {};
  return username === undefined || password === undefined ? null : { username, password, ca };
}
