/** Makes the Secrets of a cluster as a plan orders them (plan/security/certificates.ts). */
import { randomBytes } from 'node:crypto';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { namesOf } from '../desired/names.ts';
import { PASSWORD_KEY, TOKEN_KEY } from '../desired/security.ts';
import { bundleOf } from '../observe/security.ts';
import type { SecretOrder } from '../plan/security/certificates.ts';
import { ClusterSecrets } from './clusterSecrets.ts';
import type { ClusterSecretsOptions, Texts } from './clusterSecrets.ts';
import { Issuer, TLS_TYPE } from './issuer.ts';

const RANDOM_BYTES = 32;

export class SecretMaker {
  readonly #secrets: ClusterSecrets;
  readonly #issuer: Issuer;

  constructor(options: ClusterSecretsOptions) {
    this.#secrets = new ClusterSecrets(options);
    this.#issuer = new Issuer(this.#secrets);
  }

  /** @throws {KubeError}, {Deposed} */
  async make(cluster: WalrusCluster, order: SecretOrder): Promise<void> {
    const { access, authority } = namesOf(cluster);
    switch (order.type) {
      case 'Access': {
        const texts = { [TOKEN_KEY]: secret(), [PASSWORD_KEY]: secret() };
        await this.#secrets.writeLasting(cluster, { name: access }, texts);
        break;
      }
      case 'Retention': {
        const { name } = order;
        const present = await this.#secrets.read(cluster, name);
        const secret = name === authority ? { name, type: TLS_TYPE } : { name };
        if (present !== null) await this.#secrets.writeLasting(cluster, secret, present.texts);
        break;
      }
      case 'Bundle': {
        const found = await Promise.all(
          [...new Set(order.secretNames)].map((name) => this.#read(cluster, name)),
        );
        const texts = { 'ca.crt': bundleOf(found.map((each) => each['ca.crt'] ?? '')) };
        await this.#secrets.writeOwn(cluster, { name: namesOf(cluster).bundle }, texts);
        break;
      }
      case 'Authority':
      case 'RenewAuthority':
      case 'Trust':
      case 'Retire':
      case 'Certificate':
        await this.#issuer.carryOut(cluster, order);
        break;
    }
  }

  async #read(cluster: WalrusCluster, name: string): Promise<Texts> {
    return (await this.#secrets.read(cluster, name))?.texts ?? {};
  }
}

function secret(): string {
  return randomBytes(RANDOM_BYTES).toString('base64url');
}
