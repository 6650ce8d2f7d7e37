/**
 * What a cluster gets for the fields that `spec.security` leaves out (ADR 0550). The CRD cannot
 * default them, because its defaults would also close the client port of existing clusters.
 */
import { GROUP } from './walrusCluster.ts';
import type { WalrusCluster, WalrusClusterSpec } from './walrusCluster.ts';

/** Recorded once on the cluster. `Closed` is also on its volume claims, which outlive it. */
export const CLIENT_DEFAULT_ANNOTATION = `${GROUP}/client-port-default`;

/** `Open` is for clusters that were created by an operator up to release 0.9.0. */
export type ClientDefault = 'Closed' | 'Open';

type Security = NonNullable<WalrusClusterSpec['security']>;

const CERTIFICATE_LIFETIME = '365d';

/** Returns null until the operator has recorded it. Only the exact word opens a port. */
export function clientDefaultOf({ metadata }: WalrusCluster): ClientDefault | null {
  const recorded = metadata.annotations?.[CLIENT_DEFAULT_ANNOTATION];
  if (recorded === undefined) return null;
  return recorded === 'Open' ? 'Open' : 'Closed';
}

/** Fills in `spec.security`. Everything that the operator decides starts from the result. */
export function withSecurityDefaults(cluster: WalrusCluster): WalrusCluster {
  const given = cluster.spec.security ?? {};
  const { clients, ...access } = clientDefaults(given, clientDefaultOf(cluster) ?? 'Closed');
  const tls = {
    clients,
    nodes: 'Required',
    // The operator and Prometheus use HTTPS. Probes and port forwarding need no CA.
    http: 'Optional',
    certificateLifetime: CERTIFICATE_LIFETIME,
    ...given.tls,
  } as const;
  return { ...cluster, spec: { ...cluster.spec, security: { ...access, ...given, tls } } };
}

/** TLS and authentication follow `accessControl`, so that this one field opens the port. */
function clientDefaults(
  { accessControl = 'Enforced' }: Security,
  clientDefault: ClientDefault,
): Pick<Security, 'accessControl' | 'authentication'> & { clients: 'Disabled' | 'Required' } {
  // `accessControl` may stay absent, which means Disabled: only a given one lowers the mode.
  if (clientDefault === 'Open' || accessControl === 'Disabled') return { clients: 'Disabled' };
  if (accessControl === 'Log') return { clients: 'Required', accessControl };
  return { clients: 'Required', accessControl, authentication: { required: true } };
}
