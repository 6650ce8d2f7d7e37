/** Reads the Secrets of a cluster and its users, and writes those that the operator makes. */
import { retainsVolumes } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { child, retained } from '../desired/object.ts';
import type { KubernetesObject } from '../desired/types.ts';
import type { KubeApi } from '../kube/api.ts';
import { readSecret } from '../observe/security.ts';
import type { SecretPlace, SecretTexts } from '../observe/security.ts';
import type { Applier } from './applier.ts';

export type Texts = SecretTexts['texts'];

export interface ClusterSecretsOptions {
  readonly api: Pick<KubeApi, 'request'>;
  readonly applier: Pick<Applier, 'write'>;
}

export class ClusterSecrets {
  readonly #options: ClusterSecretsOptions;

  constructor(options: ClusterSecretsOptions) {
    this.#options = options;
  }

  /** @throws {KubeError} */
  async read(cluster: WalrusCluster, place: SecretPlace): Promise<SecretTexts | null> {
    return await readSecret(this.#options.api, cluster, place);
  }

  /** Writes a Secret that is deleted with the cluster. @throws {KubeError}, {Deposed} */
  async writeOwn(
    cluster: WalrusCluster,
    { name, type = 'Opaque' }: { readonly name: string; readonly type?: string },
    texts: Texts,
  ): Promise<void> {
    await this.write(cluster, child(cluster, ['v1', 'Secret'], { name }, { type }), texts);
  }

  /** Writes a Secret that outlives the cluster if its volumes do. @throws {KubeError}, {Deposed} */
  async writeLasting(
    cluster: WalrusCluster,
    { name, type = 'Opaque' }: { readonly name: string; readonly type?: string },
    texts: Texts,
  ): Promise<void> {
    const owned = child(cluster, ['v1', 'Secret'], { name }, { type });
    await this.write(cluster, retainsVolumes(cluster) ? retained(cluster, owned) : owned, texts);
  }

  /** @throws {KubeError}, {Deposed} */
  async write(cluster: WalrusCluster, secret: KubernetesObject, texts: Texts): Promise<void> {
    const data = Object.fromEntries(
      Object.entries(texts).map(([key, text]) => [key, Buffer.from(text).toString('base64')]),
    );
    await this.#options.applier.write(cluster, { type: 'Apply', object: { ...secret, data } });
  }
}
