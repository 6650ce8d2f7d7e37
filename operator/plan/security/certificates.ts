/** Decides which Secrets a cluster needs, and validates a supplied certificate. Pure. */
import { certificateSource, wantedTls } from '../../api/security.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import { CERTIFICATE_KIND } from '../../desired/certificate.ts';
import { FIRST_ORDINAL, nodeHost, podName } from '../../desired/names.ts';
import { covers, serverNameOf } from '../../desired/security.ts';
import type { Observed } from '../../observe/types.ts';
import { wantedNodes } from '../move/moveState.ts';
import type { Finding } from '../step.ts';
import { issuanceOrders } from './issuance.ts';
import type { IssuanceOrder } from './issuance.ts';

/** Secrets to create or update, in this order. */
export type SecretOrder =
  | { readonly type: 'Access' }
  /** Give a Secret the retention of the volumes. */
  | { readonly type: 'Retention'; readonly name: string }
  /** Put the CAs of these Secrets into one, for a change of the issuer. */
  | { readonly type: 'Bundle'; readonly secretNames: readonly string[] }
  | IssuanceOrder;

export function secretOrders(seen: Observed): readonly SecretOrder[] {
  const { cluster, security } = seen;
  const { metadata, spec } = cluster;
  const isDeleting = metadata.deletionTimestamp !== undefined;
  if (isDeleting || security.problem !== null || security.foreign.length > 0) return [];
  // Certificates expire during a pause, too.
  if (spec.paused) return issuanceOrders(seen);
  return [
    ...(security.hasAccess ? [] : [{ type: 'Access' } as const]),
    ...security.wronglyRetained.map((name) => ({ type: 'Retention', name }) as const),
    ...issuanceOrders(seen),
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
