/**
 * Reads the Secrets of a cluster. What is secret in them goes to ClusterAccess and nowhere else; a
 * plan gets only facts about them.
 */
import { parseAdminTokens } from '../../client/io/adminToken.ts';
import {
  certificateSource,
  hasAccessControl,
  issuedSecretOf,
  retainsVolumes,
  wantedTls,
} from '../api/security.ts';
import type { PodTls } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { namesOf } from '../desired/names.ts';
import { PASSWORD_KEY, TOKEN_KEY } from '../desired/security.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import type { Stored } from '../kube/listWatch.ts';
import { kindOf, objectPath } from '../kube/paths.ts';
import { authorityView, certificateView, trustView } from './certificates.ts';
import { NO_SECURITY } from './types.ts';
import type { SecurityView } from './types.ts';
import { childView, controllerOf } from './views.ts';

/** What opens the nodes of a cluster to the operator. */
export interface ClusterKeys {
  /** The authorities of their certificates, in PEM; '' without TLS. */
  readonly ca: string;
  readonly token: string;
  /** '' without access control, when the operator has no user. */
  readonly password: string;
}

export const NO_KEYS: ClusterKeys = { ca: '', token: '', password: '' };

export interface Secrets {
  readonly keys: ClusterKeys;
  readonly security: SecurityView;
}

type Requests = Pick<KubeApi, 'request'>;

/** A Secret as it was read. */
export interface SecretTexts {
  readonly isOwn: boolean;
  /** '' without a controller. */
  readonly ownerUid: string;
  readonly version: string;
  readonly texts: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

/** A name in the cluster's namespace, or in another one. */
export type SecretPlace = string | { readonly namespace: string; readonly name: string };

/** @throws {KubeError} */
export async function readSecret(
  api: Requests,
  cluster: WalrusCluster,
  place: SecretPlace,
): Promise<SecretTexts | null> {
  const { namespace, name } =
    typeof place === 'string' ? { ...cluster.metadata, name: place } : place;
  const path = objectPath(kindOf('Secret'), namespace, name);
  try {
    const secret = (await api.request({ method: 'GET', path })) as Stored;
    const data = (secret['data'] ?? {}) as Readonly<Record<string, string>>;
    const texts = Object.entries(data).map(([key, value]) => [
      key,
      Buffer.from(value, 'base64').toString('utf8'),
    ]);
    const { ownership } = childView('Secret', secret, cluster);
    const { uid, resourceVersion } = secret.metadata;
    return {
      isOwn: ownership === 'Own',
      ownerUid: controllerOf(secret)?.uid ?? '',
      version: `${uid}/${resourceVersion}`,
      texts: Object.fromEntries(texts) as SecretTexts['texts'],
      labels: (secret.metadata['labels'] ?? {}) as SecretTexts['labels'],
      annotations: (secret.metadata['annotations'] ?? {}) as SecretTexts['annotations'],
    };
  } catch (error) {
    if (isKubeError(error, 404)) return null;
    throw error;
  }
}

/**
 * @param present - The TLS of the pods: their Secret may be another one than the spec asks for.
 * @throws {KubeError}
 */
export async function readSecrets(
  api: Requests,
  cluster: WalrusCluster,
  present: readonly PodTls[],
): Promise<Secrets> {
  const wanted = wantedTls(cluster).secretName;
  const { access, authority, bundle } = namesOf(cluster);
  const ofTls = [wanted, ...present.map(({ secretName }) => secretName)];
  const own = ownSecrets(cluster, present);
  const ofIssuer = ofTls.includes(issuedSecretOf(cluster)) ? [authority] : [];
  const names = new Set([...ofTls, ...own, ...ofIssuer].filter((name) => name !== ''));
  const found = new Map<string, SecretTexts>();
  try {
    for (const name of names) {
      const secret = await readSecret(api, cluster, name);
      if (secret !== null) found.set(name, secret);
    }
  } catch (error) {
    if (!isKubeError(error, 403)) throw error;
    const problem = `The operator may not read Secrets, so upgrade its chart: ${error.message}`;
    return { keys: NO_KEYS, security: { ...NO_SECURITY, problem } };
  }
  const textOf = (name: string, key: string): string => found.get(name)?.texts[key] ?? '';
  const keys = {
    ca: bundleOf(ofTls.map((name) => textOf(name, 'ca.crt'))),
    token: adminTokenOf(found.get(access)),
    password: hasAccessControl(cluster) ? textOf(access, PASSWORD_KEY) : '',
  };
  const issued = issuedView(cluster, present, found);
  const signer = issued === null ? '' : textOf(authority, 'tls.crt');
  const certificate = found.get(wanted);
  const use = { authority: signer, isForPeers: wantedTls(cluster).nodes !== 'Disabled' };
  const security = {
    certificate: certificate === undefined ? null : certificateView(wanted, certificate.texts, use),
    authority: authorityView(signer),
    issued,
    mounted: firstToExpire(present, found),
    wronglyRetained: [authority, access].filter((name) => {
      const secret = found.get(name);
      return secret?.isOwn === true && (secret.ownerUid === '') !== retainsVolumes(cluster);
    }),
    isBundleDue: own.includes(bundle) && textOf(bundle, 'ca.crt') !== keys.ca,
    hasAccess: keys.token !== '' && textOf(access, PASSWORD_KEY) !== '',
    foreign: own.filter((name) => found.get(name)?.isOwn === false),
    problem: null,
  };
  return { keys, security };
}

type Found = ReadonlyMap<string, SecretTexts>;

/** Pods keep the operator's certificate while the spec names another one that they cannot get. */
function issuedView(
  cluster: WalrusCluster,
  present: readonly PodTls[],
  found: Found,
): SecurityView['issued'] {
  const name = issuedSecretOf(cluster);
  const secret = found.get(name) ?? null;
  const authority = found.get(namesOf(cluster).authority);
  const isNamed = wantedTls(cluster).secretName === name;
  const isWanted = isNamed && certificateSource(cluster) === 'operator';
  const isMounted = present.some(({ secretName }) => secretName === name);
  const isLeftOver = !isNamed && isMounted && secret?.isOwn === true && authority?.isOwn === true;
  if (!isWanted && !isLeftOver) return null;
  return { ...trustView(name, secret, authority?.texts['tls.crt'] ?? ''), isWanted, isMounted };
}

function firstToExpire(present: readonly PodTls[], found: Found): SecurityView['mounted'] {
  const all = [...new Set(present.map(({ secretName }) => secretName))].flatMap((secretName) => {
    const { texts = {} } = found.get(secretName) ?? {};
    const use = { authority: '', isForPeers: false };
    const { fromMs, pathUntilMs: untilMs = 0 } = certificateView(secretName, texts, use);
    return untilMs === 0 ? [] : [{ secretName, fromMs, untilMs }];
  });
  return all.toSorted((a, b) => a.untilMs - b.untilMs)[0] ?? null;
}

/** Returns the token that clients send: during a rotation, the Secret has several. '' if none. */
export function adminTokenOf(access: SecretTexts | null | undefined): string {
  return parseAdminTokens(access?.texts[TOKEN_KEY] ?? '')[0] ?? '';
}

/** The Secrets that the operator must make. */
function ownSecrets(cluster: WalrusCluster, present: readonly PodTls[]): string[] {
  const wanted = wantedTls(cluster).secretName;
  const { access, authority, bundle } = namesOf(cluster);
  const isExchanged = present.some(({ secretName }) => secretName !== '' && secretName !== wanted);
  const ofTls = [
    ...(isExchanged ? [bundle] : []),
    ...(certificateSource(cluster) === 'operator' ? [authority, wanted] : []),
  ];
  return [...(wanted === '' ? [] : ofTls), access];
}

/** Joins the CAs of several Secrets, in the same way whatever their order. */
export function bundleOf(authorities: readonly string[]): string {
  return [...new Set(authorities)].sort().join('\n').trim();
}
