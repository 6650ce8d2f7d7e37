/** Issues and renews the client certificates of WalrusUsers, with the operator's CA. */
import { X509Certificate } from 'node:crypto';
import { issuedSecretOf } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { ownSecretOf, userNameOf } from '../api/walrusUser.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import { REGISTRY_KEYS, clientProperties } from '../desired/clientProperties.ts';
import { bootstrapAddressOf, namesOf, registryAddressOf } from '../desired/names.ts';
import { certificateView, trustView } from '../observe/certificates.ts';
import { nextUserValidity } from '../plan/security/issuance.ts';
import { makeClientCertificate } from './certificates.ts';
import { ClusterSecrets } from './clusterSecrets.ts';
import type { ClusterSecretsOptions, Texts } from './clusterSecrets.ts';
import { beside, contactOf, isForeign, isUpToDate, secretOf } from './userSecrets.ts';

export class UserCertificates {
  readonly #secrets: ClusterSecrets;

  constructor(options: ClusterSecretsOptions) {
    this.#secrets = new ClusterSecrets(options);
  }

  /**
   * Keeps a valid certificate in the user's Secret.
   * @returns why that is impossible, or null.
   * @throws {KubeError}, {Deposed}
   */
  async keep(cluster: WalrusCluster, user: WalrusUser, nowMs: number): Promise<string | null> {
    const name = ownSecretOf(user);
    const secret = await this.#secrets.read(cluster, beside(user, name));
    if (isForeign(secret, user)) return `The Secret ${name} belongs to something else. Delete it`;
    const signer = await this.#read(cluster, namesOf(cluster).authority);
    const { 'tls.crt': authority = '', 'tls.key': key = '' } = signer;
    const nodes = await this.#secrets.read(cluster, issuedSecretOf(cluster));
    const ofNodes = trustView(issuedSecretOf(cluster), nodes, authority);
    if (ofNodes.certificate?.trustsAuthority !== true) return "The cluster's CA is not ready yet";
    let texts = { ...secret?.texts, ...contactOf(cluster, user, nodes?.texts['ca.crt'] ?? '') };
    const present = certificateView(name, texts, { authority, isForPeers: false });
    const validity = nextUserValidity(cluster, { present, ofNodes }, nowMs);
    if (validity !== null) {
      const content = { name: userNameOf(user), ...validity };
      const made = makeClientCertificate(content, { certificate: authority, key });
      texts = { ...texts, 'tls.crt': made.certificate, 'tls.key': made.key };
    }
    texts = withProperties(cluster, texts);
    if (!isUpToDate(secret, secretOf(cluster, user), texts))
      await this.#secrets.write(cluster, secretOf(cluster, user), texts);
    return null;
  }

  /**
   * Like `keep`, but only for a certificate that the CA has already issued to this very user. It
   * grants nothing new, so it needs no check of the user's spec.
   * @throws {KubeError}, {Deposed}
   */
  async renew(cluster: WalrusCluster, user: WalrusUser, nowMs: number): Promise<void> {
    const name = ownSecretOf(user);
    const { texts = {} } = (await this.#secrets.read(cluster, beside(user, name))) ?? {};
    const { 'tls.crt': authority = '' } = await this.#read(cluster, namesOf(cluster).authority);
    if (!certificateView(name, texts, { authority, isForPeers: false }).isOfAuthority) return;
    const { subject } = new X509Certificate(texts['tls.crt'] ?? '').toLegacyObject();
    if (subject.CN === userNameOf(user)) await this.keep(cluster, user, nowMs);
  }

  async #read(cluster: WalrusCluster, name: string): Promise<Texts> {
    return (await this.#secrets.read(cluster, name))?.texts ?? {};
  }
}

function withProperties(cluster: WalrusCluster, texts: Texts): Texts {
  const { 'ca.crt': ca = '', 'tls.crt': certificate = '', 'tls.key': key = '' } = texts;
  const endpoint = {
    address: bootstrapAddressOf(cluster),
    registryAddress: registryAddressOf(cluster),
    ca,
  };
  // The registry may have been turned off.
  const kept = Object.entries(texts).filter(
    ([name]) => !REGISTRY_KEYS.some((each) => each === name),
  );
  return { ...Object.fromEntries(kept), ...clientProperties(endpoint, { certificate, key }) };
}
