/** Writes a cluster's CA and the nodes' certificate, as plan/security/issuance.ts orders them. */
import { X509Certificate } from 'node:crypto';
import { pemBlocks } from '../../base/certificates/pem.ts';
import type { KeyPair } from '../../client/io/makeCertificate.ts';
import { isIssuer } from '../../client/io/tlsFiles.ts';
import { TRUSTED_SINCE_ANNOTATION } from '../api/certificates.ts';
import { issuedSecretOf } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { namesOf } from '../desired/names.ts';
import { child } from '../desired/object.ts';
import { certificateView } from '../observe/certificates.ts';
import type { IssuanceOrder } from '../plan/security/issuance.ts';
import { makeAuthority, makeNodeCertificate, renewAuthority } from './certificates.ts';
import type { ClusterSecrets, Texts } from './clusterSecrets.ts';

export const TLS_TYPE = 'kubernetes.io/tls';
/** Of RFC 5280, appendix A: ub-common-name. */
const COMMON_NAME_LENGTH_MAX = 64;
/** More than two are trusted only if the CA is deleted again during its replacement. */
const AUTHORITIES_MAX = 4;

export class Issuer {
  readonly #secrets: ClusterSecrets;

  constructor(secrets: ClusterSecrets) {
    this.#secrets = secrets;
  }

  /** @throws {KubeError}, {Deposed} */
  async carryOut(cluster: WalrusCluster, order: IssuanceOrder): Promise<void> {
    const { name, namespace } = cluster.metadata;
    if (order.type === 'Authority') {
      const called = `${name} in ${namespace}`.slice(0, COMMON_NAME_LENGTH_MAX);
      await this.#writeAuthority(cluster, makeAuthority(called, order));
      return;
    }
    const signer = await this.#secrets.read(cluster, namesOf(cluster).authority);
    // It has been deleted since the plan was made. The next pass replaces it.
    if (signer === null) return;
    const { 'tls.crt': certificate = '', 'tls.key': key = '' } = signer.texts;
    const authority = { certificate, key };
    const { texts = {} } = (await this.#secrets.read(cluster, issuedSecretOf(cluster))) ?? {};
    const trusting = { ...texts, 'ca.crt': trustedWith(certificate, texts) };
    switch (order.type) {
      case 'RenewAuthority':
        await this.#writeAuthority(cluster, renewAuthority(authority, order));
        break;
      case 'Trust': {
        const since = new Date(order.nowMs).toISOString();
        await this.#writeIssued(cluster, trusting, { [TRUSTED_SINCE_ANNOTATION]: since });
        break;
      }
      case 'Retire':
        await this.#writeIssued(cluster, { ...texts, 'ca.crt': certificate });
        break;
      case 'Certificate': {
        const made = makeNodeCertificate({ name, ...order }, authority);
        await this.#writeIssued(cluster, { ...trusting, ...toTexts(made) });
        break;
      }
    }
  }

  async #writeAuthority(cluster: WalrusCluster, authority: KeyPair): Promise<void> {
    const name = namesOf(cluster).authority;
    await this.#secrets.writeLasting(cluster, { name, type: TLS_TYPE }, toTexts(authority));
  }

  async #writeIssued(cluster: WalrusCluster, texts: Texts, annotations: Texts = {}): Promise<void> {
    const name = issuedSecretOf(cluster);
    const secret = child(cluster, ['v1', 'Secret'], { name }, { type: TLS_TYPE });
    const metadata = {
      ...secret.metadata,
      annotations: { ...secret.metadata.annotations, ...annotations },
    };
    await this.#secrets.write(cluster, { ...secret, metadata }, texts);
  }
}

function toTexts({ certificate, key }: KeyPair): Texts {
  return { 'tls.crt': certificate, 'tls.key': key };
}

/**
 * Returns the next `ca.crt` of the nodes' Secret: the present CA, then the signer of their
 * certificate, then the other CAs that they trust. A damaged Secret contributes nothing.
 */
function trustedWith(authority: string, texts: Texts): string {
  if (certificateView('', texts, { authority, isForPeers: true }).problem !== null)
    return authority;
  const { publicKey } = new X509Certificate(authority);
  const own = new X509Certificate(texts['tls.crt'] ?? '');
  const others = pemBlocks('certificate', 'ca.crt', Buffer.from(texts['ca.crt'] ?? ''))
    .map((block) => new X509Certificate(block))
    .filter((each) => !each.publicKey.equals(publicKey))
    .toSorted((a, b) => Number(isIssuer(b, own)) - Number(isIssuer(a, own)));
  return [authority, ...others.map(String)].slice(0, AUTHORITIES_MAX).join('');
}
