/**
 * How TLS and access control get into the pods: settings of the node, files of Secrets, and what
 * `walrus` needs for commands in a pod.
 */
import { NO_TLS, OPERATOR_USER, hasAccessControl, hasTls, wantedTls } from '../api/security.ts';
import type { PodAccess, PodTls, TlsMode, TlsModes, TlsStage } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { listenerNames } from './listeners.ts';
import { CLIENT_CA_DIR, MODES, hasMappingRules, openListeners } from './logins.ts';
import type { Offered } from './logins.ts';
import { NODE, namesOf } from './names.ts';
import { issuerVariables, issuerVolumes } from './tokenIssuers.ts';
import { CERTIFICATE_PREFIX } from '../api/walrusUser.ts';

const TLS_DIR = '/etc/walrus/tls';
const ACCESS_DIR = '/etc/walrus/access';
const BUNDLE_DIR = '/etc/walrus/bundle';
const CLIENT_CA = 'client-ca';
const TLS = 'tls';
const BUNDLE = 'bundle';
const ACCESS = 'access';
/** Only the user and the group of the node may read the files. */
export const FILE_MODE = 0o440;

/** Keys of the Secret of the operator. */
export const TOKEN_KEY = 'token';
export const PASSWORD_KEY = 'password';

export const WEAKER_ACCESS_VARIABLE = 'WALRUS_ALLOW_WEAKER_ACCESS_CONTROL';

const ACCESS_MODES = { Disabled: 'off', Log: 'log', Enforced: 'on' } as const;
const VARIABLES = {
  clients: 'WALRUS_CLIENT_TLS',
  nodes: 'WALRUS_PEER_TLS',
  http: 'WALRUS_HTTP_TLS',
} as const;

const OWN_CERTIFICATE = {
  WALRUS_TLS_CERT_FILE: `${TLS_DIR}/tls.crt`,
  WALRUS_TLS_KEY_FILE: `${TLS_DIR}/tls.key`,
};
const CLIENT_CA_VARIABLES = {
  WALRUS_TLS_CLIENT_CERTIFICATES: 'optional',
  WALRUS_TLS_CLIENT_CA_FILE: `${CLIENT_CA_DIR}/ca.crt`,
  // Otherwise, that CA could issue a certificate for the operator's user.
  WALRUS_TLS_CLIENT_USER_PREFIX: CERTIFICATE_PREFIX,
};

type Variables = Readonly<Record<string, string>>;

/** The TLS of a cluster that has no pods yet. */
export function firstStage(cluster: WalrusCluster): TlsStage {
  const tls = wantedTls(cluster);
  return { ...tls, isHttps: tls.http !== 'Disabled' };
}

/** The name by which whoever knows the cluster, and not one node, checks its certificates. */
export function serverNameOf(cluster: WalrusCluster): string {
  return `${namesOf(cluster).client}.${cluster.metadata.namespace}.svc`;
}

/** Every name of the pods and of the Services, as seen from other namespaces, too. */
export function certificateNames(cluster: WalrusCluster): readonly string[] {
  const { client, nodes, admin } = namesOf(cluster);
  const { namespace } = cluster.metadata;
  const hosts = [client, admin, nodes, `*.${nodes}`];
  const ends = [`.${namespace}.svc`, `.${namespace}.svc.cluster.local`, `.${namespace}`, ''];
  const own = hosts.flatMap((host) => ends.map((end) => `${host}${end}`));
  return [...own, ...listenerNames(cluster), ...(cluster.spec.security?.tls?.dnsNames ?? [])];
}

/** Whether a certificate with these names is valid for a host. A wildcard stands for one label. */
export function covers(names: readonly string[], host: string): boolean {
  return names.includes(host) || names.includes(`*${host.slice(host.indexOf('.'))}`);
}

export function securityVariables(cluster: WalrusCluster, tls: PodTls): Variables {
  return {
    ...tlsVariables(cluster, tls),
    ...accessVariables(cluster),
    ...issuerVariables(cluster),
  };
}

function tlsVariables(cluster: WalrusCluster, tls: PodTls): Variables {
  if (!hasTls(tls)) return {};
  return {
    [VARIABLES.clients]: MODES[tls.clients],
    [VARIABLES.nodes]: MODES[tls.nodes],
    [VARIABLES.http]: MODES[tls.http],
    ...(clientCaOf(cluster, tls) === undefined ? OWN_CERTIFICATE : CLIENT_CA_VARIABLES),
    WALRUS_TLS_CA_FILE: `${tls.bundleName === undefined ? TLS_DIR : BUNDLE_DIR}/ca.crt`,
    ...(tls.clients === 'Disabled' ? {} : { WALRUS_TLS: 'true' }),
    ...(acceptsCertificates(cluster, tls) ? { WALRUS_TLS_CLIENT_CERTIFICATES: 'optional' } : {}),
    WALRUS_TLS_SERVER_NAME: serverNameOf(cluster),
  };
}

function clientCaOf({ spec }: WalrusCluster, { clients }: TlsModes): string | undefined {
  return clients === 'Disabled' ? undefined : spec.security?.tls?.clientCaSecretName;
}

/**
 * With a client CA, the node gets its certificate by flags. From the environment, `walrus` in the
 * pod would present it as a client certificate, and be rejected.
 */
export function certificateFlags(cluster: WalrusCluster, tls: TlsModes): readonly string[] {
  if (clientCaOf(cluster, tls) === undefined) return [];
  const { WALRUS_TLS_CERT_FILE: certificate, WALRUS_TLS_KEY_FILE: key } = OWN_CERTIFICATE;
  return ['--tls-cert-file', certificate, '--tls-key-file', key];
}

/** Not while a pod still trusts a former CA, whose owner could name any user. */
function acceptsCertificates(cluster: WalrusCluster, tls: PodTls): boolean {
  const isAsked = cluster.spec.security?.tls?.clientCertificates === true;
  const hasOwnCa = tls.bundleName === undefined && tls.secretName === wantedTls(cluster).secretName;
  return isAsked && hasOwnCa && tls.clients !== 'Disabled';
}

/** Returns what a pod with this TLS can offer its listeners. */
export function offeredBy(cluster: WalrusCluster, tls: PodTls): Offered {
  return {
    hasTls: tls.clients !== 'Disabled',
    verifiesClients: clientCaOf(cluster, tls) !== undefined || acceptsCertificates(cluster, tls),
  };
}

function accessVariables(cluster: WalrusCluster): Variables {
  const { accessControl = 'Disabled', superUsers = [] } = cluster.spec.security ?? {};
  const token = { WALRUS_ADMIN_TOKEN_FILE: `${ACCESS_DIR}/${TOKEN_KEY}` };
  // Also when it is off: a node is open to the network only if it is told so.
  const mode = { WALRUS_ACCESS_CONTROL: ACCESS_MODES[accessControl] };
  if (!hasAccessControl(cluster)) return { ...mode, ...token };
  const isSubject = (name: string): boolean => name.includes(hasMappingRules(cluster) ? '=' : ',');
  const names = superUsers.map((name) => (isSubject(name) ? `"${name}"` : name));
  return {
    ...mode,
    WALRUS_SUPER_USERS: [OPERATOR_USER, ...names].join(','),
    ...token,
    WALRUS_USER: OPERATOR_USER,
    WALRUS_PASSWORD_FILE: `${ACCESS_DIR}/${PASSWORD_KEY}`,
  };
}

/** Lets the nodes start with less access control than their cluster remembers. */
export function withWeakerAccess(cluster: WalrusCluster): WalrusCluster {
  const { podTemplate = {} } = cluster.spec;
  const env = [...(podTemplate.env ?? []), { name: WEAKER_ACCESS_VARIABLE, value: 'true' }];
  return { ...cluster, spec: { ...cluster.spec, podTemplate: { ...podTemplate, env } } };
}

/** The preStop hook reaches the http port, which may have TLS while that of clients has none. */
export function drainFlags({ clients, http }: TlsModes): readonly string[] {
  return clients === 'Disabled' && http !== 'Disabled' ? ['--tls'] : [];
}

/** Volumes of a pod, and their mounts in its container. */
export interface Mounted {
  readonly volumes: readonly object[];
  readonly mounts: readonly object[];
}

/** The kubelet renews the files when the Secrets change, and nodes read them again. */
export function securityVolumes(cluster: WalrusCluster, tls: PodTls): Mounted {
  const { secretName, bundleName } = tls;
  const parts = [
    ...(secretName === '' ? [] : [mounted(TLS, secretName, TLS_DIR)]),
    ...(bundleName === undefined ? [] : [mounted(BUNDLE, bundleName, BUNDLE_DIR)]),
    mounted(ACCESS, namesOf(cluster).access, ACCESS_DIR),
    ...clientCaVolume(cluster, tls),
    ...issuerVolumes(cluster),
  ];
  return {
    volumes: parts.map(({ volume }) => volume),
    mounts: parts.map(({ mount }) => mount),
  };
}

/** One volume has all client CAs, because any other name may be that of a user's volume. */
function clientCaVolume(cluster: WalrusCluster, tls: PodTls): ReturnType<typeof mounted>[] {
  // A Secret may also hold the key of its CA.
  const onlyCa = (path: string): object => ({ items: [{ key: 'ca.crt', path }] });
  const source = (name: string | undefined, path: string): object[] =>
    name === undefined ? [] : [{ secret: { name, ...onlyCa(path) } }];
  const shared = clientCaOf(cluster, tls);
  const own = openListeners(cluster, offeredBy(cluster, tls)).flatMap(({ name, security }) =>
    source(security?.clientCaSecretName, `${name}/ca.crt`),
  );
  // As in earlier releases, so that upgrading the operator restarts no pod.
  if (own.length === 0)
    return shared === undefined
      ? []
      : [mounted(CLIENT_CA, shared, CLIENT_CA_DIR, onlyCa('ca.crt'))];
  const projected = { defaultMode: FILE_MODE, sources: [...source(shared, 'ca.crt'), ...own] };
  const mount = { name: CLIENT_CA, mountPath: CLIENT_CA_DIR, readOnly: true };
  return [{ volume: { name: CLIENT_CA, projected }, mount }];
}

/** Returns the volume of a Secret, and its read-only mount. */
export function mounted(
  name: string,
  secretName: string,
  mountPath: string,
  options: object = {},
): { volume: object; mount: object } {
  return {
    volume: { name, secret: { secretName, defaultMode: FILE_MODE, ...options } },
    mount: { name, mountPath, readOnly: true },
  };
}

interface PodSpec {
  readonly containers?: readonly {
    readonly name: string;
    readonly image?: string;
    readonly env?: readonly { readonly name: string; readonly value?: string }[];
  }[];
  readonly volumes?: readonly {
    readonly name: string;
    readonly secret?: { readonly secretName?: string };
  }[];
}

/** Returns the image in the spec of a pod, or of a template. */
export function imageOfPod(spec: object): string | undefined {
  return (spec as PodSpec).containers?.find(({ name }) => name === NODE)?.image;
}

/** Returns the value of a variable in the spec of a pod, or of a template. */
export function variableOf(spec: object, variable: string): string | undefined {
  const { containers = [] } = spec as PodSpec;
  return containers.flatMap(({ env = [] }) => env).find(({ name }) => name === variable)?.value;
}

/** The access control that the spec of a pod, or of a template, gives to its node. */
export function accessOfPod(spec: object): PodAccess {
  const mode = variableOf(spec, 'WALRUS_ACCESS_CONTROL');
  return {
    mode: mode === 'on' ? 'Enforced' : mode === 'log' ? 'Log' : 'Disabled',
    isAuthenticationRequired: variableOf(spec, 'WALRUS_CLIENT_AUTHENTICATION') === 'required',
    hasAdminToken: variableOf(spec, 'WALRUS_ADMIN_TOKEN_FILE') !== undefined,
  };
}

/** The TLS that the spec of a pod, or of a template, gives to its node. */
export function tlsOfPod(spec: object): PodTls {
  const { volumes = [] } = spec as PodSpec;
  const modeOf = (variable: string): TlsMode => {
    const value = variableOf(spec, variable);
    return value === 'required' ? 'Required' : value === 'optional' ? 'Optional' : 'Disabled';
  };
  const [secretName, bundleName] = [TLS, BUNDLE].map(
    (wanted) => volumes.find(({ name }) => name === wanted)?.secret?.secretName,
  );
  if (secretName === undefined) return NO_TLS;
  return {
    clients: modeOf(VARIABLES.clients),
    nodes: modeOf(VARIABLES.nodes),
    http: modeOf(VARIABLES.http),
    secretName,
    ...(bundleName !== undefined && { bundleName }),
  };
}
