/** Makes the Secrets of a cluster as a plan orders them (plan/certificates.ts). */
import { randomBytes } from 'node:crypto';
import { pemBlocks } from '../../base/certificates/pem.ts';
import { wantedTls } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { namesOf } from '../desired/names.ts';
import { PASSWORD_KEY, TOKEN_KEY } from '../desired/security.ts';
import { bundleOf } from '../observe/security.ts';
import type { SecretOrder } from '../plan/security/certificates.ts';
import { makeAuthority, makeNodeCertificate } from './certificates.ts';
import { ClusterSecrets } from './clusterSecrets.ts';
import type { ClusterSecretsOptions, Texts } from './clusterSecrets.ts';

const TLS_TYPE = 'kubernetes.io/tls';
const RANDOM_BYTES = 32;
/** Of RFC 5280, appendix A: ub-common-name. */
const COMMON_NAME_LENGTH_MAX = 64;
/** The present authority and the former one. */
const AUTHORITIES_MAX = 2;

export class SecretMaker {
  readonly #secrets: ClusterSecrets;

  constructor(options: ClusterSecretsOptions) {
    this.#secrets = new ClusterSecrets(options);
  }

  /** @throws {KubeError}, {Deposed} */
  async make(cluster: WalrusCluster, order: SecretOrder): Promise<void> {
    const { access, authority } = namesOf(cluster);
    const { secretName } = wantedTls(cluster);
    switch (order.type) {
      case 'Access': {
        const texts = { [TOKEN_KEY]: secret(), [PASSWORD_KEY]: secret() };
        await this.#secrets.writeOwn(cluster, { name: access }, texts);
        break;
      }
      case 'Authority': {
        const { name, namespace } = cluster.metadata;
        const called = `${name} in ${namespace}`.slice(0, COMMON_NAME_LENGTH_MAX);
        const { certificate, key } = makeAuthority(called, order);
        const texts = { 'tls.crt': certificate, 'tls.key': key };
        await this.#writeAuthority(cluster, texts);
        break;
      }
      case 'Retention': {
        const present = await this.#secrets.read(cluster, authority);
        if (present !== null) await this.#writeAuthority(cluster, present.texts);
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
      case 'Trust': {
        const texts = await this.#read(cluster, secretName);
        const signer = await this.#read(cluster, authority);
        const trusted = { ...texts, 'ca.crt': authoritiesOf(signer, texts) };
        await this.#writeTls(cluster, secretName, trusted);
        break;
      }
      case 'Certificate': {
        const { 'tls.crt': certificate = '', 'tls.key': key = '' } = await this.#read(
          cluster,
          authority,
        );
        const wanted = { name: cluster.metadata.name, ...order };
        const made = makeNodeCertificate(wanted, { certificate, key });
        const texts = {
          'tls.crt': made.certificate,
          'tls.key': made.key,
          'ca.crt': authoritiesOf(
            { 'tls.crt': certificate },
            order.keepsFormer ? await this.#read(cluster, secretName) : {},
          ),
        };
        await this.#writeTls(cluster, secretName, texts);
        break;
      }
    }
  }

  async #read(cluster: WalrusCluster, name: string): Promise<Texts> {
    return (await this.#secrets.read(cluster, name))?.texts ?? {};
  }

  async #writeAuthority(cluster: WalrusCluster, texts: Texts): Promise<void> {
    const name = namesOf(cluster).authority;
    await this.#secrets.writeLasting(cluster, { name, type: TLS_TYPE }, texts);
  }

  async #writeTls(cluster: WalrusCluster, name: string, texts: Texts): Promise<void> {
    await this.#secrets.writeOwn(cluster, { name, type: TLS_TYPE }, texts);
  }
}

function secret(): string {
  return randomBytes(RANDOM_BYTES).toString('base64url');
}

/** The present authority first, then the one that nodes may still have a certificate of. */
function authoritiesOf(signer: Texts, { 'ca.crt': known = '' }: Texts): string {
  const present = signer['tls.crt'] ?? '';
  const blocks = [present, known].flatMap((text) =>
    text === '' ? [] : pemBlocks('certificate', 'ca.crt', Buffer.from(text)),
  );
  return [...new Set(blocks)].slice(0, AUTHORITIES_MAX).join('');
}
