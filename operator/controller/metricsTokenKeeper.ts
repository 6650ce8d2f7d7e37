/** Keeps the Secret with which Prometheus sees the names in a cluster's metrics. */
import { deriveMetricsToken } from '../../client/io/metricsToken.ts';
import { hasAccessControl } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { ClusterSecrets } from '../apply/clusterSecrets.ts';
import type { ClusterSecretsOptions } from '../apply/clusterSecrets.ts';
import { namesOf } from '../desired/names.ts';
import { TOKEN_KEY } from '../desired/security.ts';
import { isRefusal } from '../kube/api.ts';
import type { ClusterAccess } from '../observe/clusterAccess.ts';
import type { Observed } from '../observe/types.ts';
import { refusal } from '../plan/children.ts';
import type { Finding } from '../plan/step.ts';

/** Only this operator writes the Secret, so passes share a read while the token stays the same. */
const REUSE_MS = 300_000;

export class MetricsTokenKeeper {
  readonly #secrets: ClusterSecrets;
  readonly #access: ClusterAccess;
  /** When each token was last found in its Secret, by `UID/token`. */
  readonly #foundAtMs = new Map<string, number>();

  constructor(options: ClusterSecretsOptions & { readonly access: ClusterAccess }) {
    this.#secrets = new ClusterSecrets(options);
    this.#access = options.access;
  }

  /** @returns why the Secret could not be written. @throws {KubeError}, {Deposed} */
  async keep({ cluster, nowMs }: Observed): Promise<readonly Finding[]> {
    const adminToken = this.#access.adminToken(cluster);
    const isLeftAlone = cluster.spec.paused || cluster.metadata.deletionTimestamp !== undefined;
    if (isLeftAlone || adminToken === '' || !hasAccessControl(cluster)) return [];
    for (const [key, atMs] of this.#foundAtMs)
      if (Math.abs(nowMs - atMs) >= REUSE_MS) this.#foundAtMs.delete(key);
    const token = deriveMetricsToken(adminToken);
    const key = `${cluster.metadata.uid}/${token}`;
    if (this.#foundAtMs.has(key)) return [];
    const problems = await this.#write(cluster, token);
    if (problems.length === 0) this.#foundAtMs.set(key, nowMs);
    return problems;
  }

  async #write(cluster: WalrusCluster, token: string): Promise<readonly Finding[]> {
    const name = namesOf(cluster).metricsToken;
    try {
      const secret = await this.#secrets.read(cluster, name);
      if (secret?.isOwn === false) {
        const message = `The Secret ${name} does not belong to the cluster. Delete it`;
        return [{ type: 'Monitored', reason: 'ForeignObject', message }];
      }
      if (secret?.texts[TOKEN_KEY] !== token)
        await this.#secrets.writeOwn(cluster, { name }, { [TOKEN_KEY]: token });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const { message } = refusal({ kind: 'Secret', name }, error.message);
      return [{ type: 'Monitored', reason: 'Refused', message }];
    }
    return [];
  }
}
