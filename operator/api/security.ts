/** What `spec.security`, with its defaults (securityDefaults.ts), means for the nodes. */
import type { WalrusCluster, WalrusClusterSpec } from './walrusCluster.ts';

type TlsSpec = NonNullable<NonNullable<WalrusClusterSpec['security']>['tls']>;
export type TlsMode = NonNullable<TlsSpec['clients']>;
export type AccessMode = NonNullable<NonNullable<WalrusClusterSpec['security']>['accessControl']>;

export const TLS_PORTS = ['clients', 'nodes', 'http'] as const;
export type TlsPort = (typeof TLS_PORTS)[number];
export type TlsModes = Readonly<Record<TlsPort, TlsMode>>;

/** The TLS of a pod. */
export interface PodTls extends TlsModes {
  /** The Secret with its certificate; '' without TLS. */
  readonly secretName: string;
  /** While the Secret is exchanged: the one with the CAs of both, which the pod trusts instead. */
  readonly bundleName?: string;
}

/** Whom the node of a pod lets in. */
export interface PodAccess {
  readonly mode: AccessMode;
  readonly isAuthenticationRequired: boolean;
  readonly hasAdminToken: boolean;
}

/** What new pods get. */
export interface TlsStage extends PodTls {
  /** Whether every pod answers HTTPS, with a certificate of that Secret or of the bundle. */
  readonly isHttps: boolean;
}

const DISABLED: TlsModes = { clients: 'Disabled', nodes: 'Disabled', http: 'Disabled' };
export const NO_TLS: PodTls = { ...DISABLED, secretName: '' };

/** The user of the operator, and of commands in a pod, in clusters with access control. */
export const OPERATOR_USER = 'walrus-operator';

export function hasTls(modes: TlsModes): boolean {
  return TLS_PORTS.some((port) => modes[port] !== 'Disabled');
}

/** What the spec asks for. */
export function wantedTls(cluster: WalrusCluster): PodTls {
  const { issuerRef, ...tls } = { ...DISABLED, ...cluster.spec.security?.tls };
  if (!hasTls(tls)) return NO_TLS;
  const { clients, nodes, http } = tls;
  const { secretName = `${issuedSecretOf(cluster)}${ofIssuer(issuerRef)}` } = tls;
  return { clients, nodes, http, secretName };
}

/** The Secret with the nodes' certificate, if the operator issues it. */
export function issuedSecretOf({ metadata }: WalrusCluster): string {
  return `${metadata.name}-tls`;
}

/** Another issuer has another Secret: the operator exchanges it while pods trust both CAs. */
function ofIssuer(issuer: TlsSpec['issuerRef']): string {
  if (issuer === undefined) return '';
  const kind = issuer.kind === 'Issuer' ? '' : `-${issuer.kind.toLowerCase()}`;
  return `${kind}-${issuer.name}`;
}

/** Who makes and renews the certificates. */
export function certificateSource({ spec }: WalrusCluster): 'operator' | 'cert-manager' | 'user' {
  const { secretName, issuerRef } = spec.security?.tls ?? {};
  if (secretName !== undefined) return 'user';
  return issuerRef === undefined ? 'operator' : 'cert-manager';
}

export function hasAccessControl({ spec }: WalrusCluster): boolean {
  return (spec.security?.accessControl ?? 'Disabled') !== 'Disabled';
}

/** Whose pods the NetworkPolicy admits as clients; undefined for all. */
export function clientNamespacesOf({
  security,
  grants = [],
}: WalrusClusterSpec): readonly string[] | undefined {
  const named = security?.clientNamespaces;
  return named && [...new Set([...named, ...grants.map(({ namespace }) => namespace)])];
}

/** Whether the volumes outlive the WalrusCluster, and with them its CA and admin token. */
export function retainsVolumes({ spec }: WalrusCluster): boolean {
  return spec.storage.retention?.onDelete !== 'Delete';
}
