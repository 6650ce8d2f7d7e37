/**
 * Decides when to issue certificates, tokens and passwords, and validates supplied ones. Pure. CA
 * rotation has two phases: all nodes trust the new CA before it signs a certificate.
 */
import { certificateSource, retainsAuthority, wantedTls } from '../../api/security.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import { CERTIFICATE_KIND } from '../../desired/certificate.ts';
import { durationMs } from '../../desired/duration.ts';
import { hostKey } from '../../../base/net/ipAddress.ts';
import { FIRST_ORDINAL, nodeHost, podName } from '../../desired/names.ts';
import { certificateNames, serverNameOf } from '../../desired/security.ts';
import type { CertificateView, Observed, SecurityView } from '../../observe/types.ts';
import { advertisedHosts } from '../listeners.ts';
import { wantedNodes } from '../move/moveState.ts';
import type { Finding } from '../step.ts';

const DAY_MS = 86_400_000;
const AUTHORITY_MS = 3650 * DAY_MS;
/** Exceeds the lifetime of any certificate that the CA signs. */
const AUTHORITY_LEFT_MS = 1095 * DAY_MS;
/** A certificate is renewed when this part of its life is left. */
const RENEWAL_SHARE = 1 / 3;
/** The kubelet and the nodes have read a changed Secret by then. */
const SPREAD_MS = 10 * 60_000;
/** Certificates are backdated to tolerate clock skew. */
const CLOCK_SKEW_MS = 5 * 60_000;

interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Secrets to create or update, in this order. */
export type SecretOrder =
  | { readonly type: 'Access' }
  | ({ readonly type: 'Authority' } & Validity)
  /** Give the CA the retention of the volumes. */
  | { readonly type: 'Retention' }
  /** Put the CAs of these Secrets into one, for a change of the issuer. */
  | { readonly type: 'Bundle'; readonly secretNames: readonly string[] }
  /** Add the CA to the trust bundle. */
  | { readonly type: 'Trust' }
  | ({
      readonly type: 'Certificate';
      /** Nodes may still have a certificate from the previous CA. */
      readonly keepsFormer: boolean;
      readonly hosts: readonly string[];
    } & Validity);

export function secretOrders(seen: Observed): readonly SecretOrder[] {
  const { cluster, security } = seen;
  const { metadata, spec } = cluster;
  const isLeftAlone = spec.paused || metadata.deletionTimestamp !== undefined;
  if (isLeftAlone || security.problem !== null || security.foreign.length > 0) return [];
  const isOwn = wantedTls(cluster).secretName !== '' && certificateSource(cluster) === 'operator';
  return [
    ...(security.hasAccess ? [] : [{ type: 'Access' } as const]),
    ...retentionOrders(cluster, security),
    ...(isOwn ? certificateOrders(seen) : []),
    ...bundleOrders(seen),
  ];
}

/** A CA that cannot be read must not get into the file that the nodes depend on. */
function bundleOrders(seen: Observed): readonly SecretOrder[] {
  if (!seen.security.isBundleDue || !isUsable(seen)) return [];
  const all = [wantedTls(seen.cluster), ...seen.pods.map(({ tls }) => tls)];
  return [
    {
      type: 'Bundle',
      secretNames: all.map(({ secretName }) => secretName).filter((name) => name !== ''),
    },
  ];
}

function retentionOrders(
  cluster: WalrusCluster,
  { authority, isAuthorityRetained }: SecurityView,
): readonly SecretOrder[] {
  const isDone = authority === null || isAuthorityRetained === retainsAuthority(cluster);
  return isDone ? [] : [{ type: 'Retention' }];
}

function certificateOrders(seen: Observed): readonly SecretOrder[] {
  const { cluster, security, nowMs } = seen;
  const { authority, certificate } = security;
  const names = certificateNames(cluster);
  const hosts = [...names, ...advertisedHosts(seen).filter((host) => !covers(names, host))];
  const lifetimeMs = lifetimeOf(cluster);
  const fromMs = nowMs - CLOCK_SKEW_MS;
  const keepsFormer = certificate?.isOfAuthority === false;
  const next = {
    type: 'Certificate',
    keepsFormer,
    hosts,
    fromMs,
    untilMs: nowMs + lifetimeMs,
  } as const;
  if (authority === null || authority.untilMs - nowMs < AUTHORITY_LEFT_MS) {
    const made = { type: 'Authority', fromMs, untilMs: nowMs + AUTHORITY_MS } as const;
    return [made, isValid(certificate, nowMs) ? { type: 'Trust' } : next];
  }
  if (!isValid(certificate, nowMs)) return [next];
  if (!certificate.trustsAuthority) return [{ type: 'Trust' }];
  return isChanged(hosts, certificate, { authority, lifetimeMs, nowMs }) ? [next] : [];
}

function isValid(
  certificate: CertificateView | null,
  nowMs: number,
): certificate is CertificateView {
  return certificate?.problem === null && certificate.untilMs > nowMs;
}

interface Times {
  readonly authority: Pick<CertificateView, 'fromMs'>;
  readonly lifetimeMs: number;
  readonly nowMs: number;
}

function lifetimeOf({ spec }: WalrusCluster): number {
  return durationMs(spec.security?.tls?.certificateLifetime ?? '');
}

/** Whether a certificate that can be used is to be replaced. */
function isChanged(hosts: readonly string[], certificate: CertificateView, times: Times): boolean {
  const { authority, lifetimeMs, nowMs } = times;
  if (certificate.isOfAuthority) return isDue(hosts, certificate, times);
  const trustedMs = nowMs - authority.fromMs - CLOCK_SKEW_MS;
  return trustedMs > Math.min(SPREAD_MS, lifetimeMs / 4);
}

/** Whether the certificate is expiring, has the wrong lifetime, or lacks a name. */
function isDue(
  hosts: readonly string[],
  { fromMs, untilMs, names }: CertificateView,
  { nowMs, lifetimeMs }: Omit<Times, 'authority'>,
): boolean {
  const leftMs = untilMs - nowMs;
  const isOld = leftMs < (untilMs - fromMs) * RENEWAL_SHARE || leftMs > lifetimeMs;
  const present = new Set(names.map(hostKey));
  return isOld || hosts.some((host) => !present.has(hostKey(host)));
}

/**
 * Returns the validity of a user's next certificate; null while the present one will do. Users
 * move to a new CA after the nodes, which all trust it by then.
 */
export function nextUserValidity(
  cluster: WalrusCluster,
  { present, ofNodes }: Readonly<Record<'present' | 'ofNodes', CertificateView>>,
  nowMs: number,
): Validity | null {
  const lifetimeMs = lifetimeOf(cluster);
  const isCurrent = present.isOfAuthority && !isDue([], present, { lifetimeMs, nowMs });
  if (isValid(present, nowMs) && (isCurrent || !ofNodes.isOfAuthority)) return null;
  return { fromMs: nowMs - CLOCK_SKEW_MS, untilMs: nowMs + lifetimeMs };
}

/** Whether pods may get the certificate that the spec names. */
export function isUsable(seen: Observed): boolean {
  return wantedTls(seen.cluster).secretName === '' || problemOf(seen) === null;
}

/** Reports certificate problems that need intervention. */
export function securityFindings(seen: Observed): readonly Finding[] {
  const { security } = seen;
  if (security.foreign.length > 0) {
    const message = `Secrets with names that the cluster needs do not belong to it: ${security.foreign.join(', ')}. Delete them, or give the WalrusCluster another name`;
    return [{ type: 'ConfigurationValid', reason: 'ForeignObject', message }];
  }
  const problem = isUsable(seen) ? security.problem : problemOf(seen);
  // The operator's own certificates exist by the next reconcile.
  if (problem === null || secretOrders(seen).length > 0) return [];
  const message = `${problem}. Until then, TLS settings are not tightened`;
  return [{ type: 'ConfigurationValid', reason: 'CertificateUnusable', message }];
}

function problemOf(observed: Observed): string | null {
  const { cluster, security, nowMs, unserved } = observed;
  const { certificate, problem } = security;
  const { secretName } = wantedTls(cluster);
  if (problem !== null) return problem;
  if (certificate === null)
    return `There is no Secret ${secretName} yet. ${whose(cluster, unserved)}`;
  const about = `The certificate in the Secret ${secretName} cannot be used`;
  if (certificate.problem !== null) return `${about}: ${certificate.problem}`;
  if (certificate.untilMs <= nowMs) return `${about}: it has expired. Renew it`;
  const missing = neededNames(cluster, wantedNodes(observed)).find(
    (name) => !covers(certificate.names, name),
  );
  return missing === undefined ? null : `${about}: it is not valid for ${missing}. Add that name`;
}

function whose(cluster: WalrusCluster, unserved: Observed['unserved']): string {
  const absence = unserved.get(CERTIFICATE_KIND);
  if (certificateSource(cluster) === 'cert-manager' && absence !== undefined) {
    return `cert-manager cannot issue it: ${absence}`;
  }
  return certificateSource(cluster) === 'cert-manager'
    ? `cert-manager issues it: see kubectl describe certificate ${cluster.metadata.name}`
    : 'Create it with tls.crt, tls.key and ca.crt';
}

/** The names that peers, the operator and clients verify. */
function neededNames(cluster: WalrusCluster, nodeCount: number): readonly string[] {
  const hosts = Array.from({ length: nodeCount }, (_, index) =>
    nodeHost(cluster, podName(cluster, FIRST_ORDINAL + index)),
  );
  return [serverNameOf(cluster), ...hosts];
}

/** A wildcard stands for one label. */
function covers(names: readonly string[], host: string): boolean {
  return names.includes(host) || names.includes(`*${host.slice(host.indexOf('.'))}`);
}
