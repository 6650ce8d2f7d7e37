/** A node's settings, as the environment of its container (docs/reference/configuration.md). */
import type { PodTls } from '../api/security.ts';
import { CLUSTER_ID_ANNOTATION } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { loginSettings, openListeners } from './logins.ts';
import {
  CLIENT_PORT,
  FIRST_ORDINAL,
  HTTP_PORT,
  PEER_PORT,
  namesOf,
  nodeHost,
  podName,
} from './names.ts';
import { listenerVariables } from './listeners.ts';
import { storeVariables } from './objectStore.ts';
import { firstStage, offeredBy, securityVariables } from './security.ts';
import { sharesHosts } from '../api/placement.ts';
import { toNodeSize } from '../api/sizes.ts';

/**
 * A cluster with several nodes never has fewer than this many, so new nodes can always join through
 * these (ADR 0150).
 */
const JOIN_ORDINALS = 3;
export const DATA_DIR = '/var/lib/walrus';
/** For IPv4 and IPv6: a pod may have either. */
const EVERY_INTERFACE = '::';

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: Readonly<Record<string, unknown>>;
}

function fromField(name: string, fieldPath: string): Variable {
  return { name, valueFrom: { fieldRef: { fieldPath } } };
}

/** `maxFrameBytes` -> `WALRUS_MAX_FRAME_BYTES` */
function variableOf(setting: string): string {
  return `WALRUS_${setting.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`;
}

/** The name of every size has its unit. */
function toText(setting: string, value: string | number | boolean | readonly string[]): string {
  return setting.includes('Bytes') ? toNodeSize(String(value)) : String(value);
}

/** The HTTP API is also reached by the names of the admin Service. */
function configOf(cluster: WalrusCluster): NonNullable<WalrusCluster['spec']['config']> {
  const { config = {} } = cluster.spec;
  if (config.httpApi !== true) return config;
  const { admin } = namesOf(cluster);
  const qualified = ['', '.svc', '.svc.cluster.local'].map(
    (end) => `${admin}.${cluster.metadata.namespace}${end}`,
  );
  return { ...config, httpAllowedHosts: [admin, ...qualified, ...(config.httpAllowedHosts ?? [])] };
}

function joinAddresses(cluster: WalrusCluster): string {
  return Array.from({ length: JOIN_ORDINALS }, (_, index) => {
    const pod = podName(cluster, FIRST_ORDINAL + index);
    return `${nodeHost(cluster, pod)}:${PEER_PORT}`;
  }).join(',');
}

/**
 * In a fixed order, because a change of the order would restart the nodes. The number of metadata
 * voters is not set here: the operator asks the cluster for it (plan/voters.ts).
 */
export function environmentOf(
  cluster: WalrusCluster,
  tls: PodTls = firstStage(cluster),
): readonly Variable[] {
  const { spec, metadata } = cluster;
  const host = nodeHost(cluster, '$(POD_NAME)');
  const settings = Object.entries(configOf(cluster)).sort(([a], [b]) => (a < b ? -1 : 1));
  const listeners = openListeners(cluster, offeredBy(cluster, tls));
  const logins = Object.entries(loginSettings(cluster, listeners));
  const fixed: Readonly<Record<string, string>> = {
    WALRUS_CLUSTER_ID: metadata.annotations?.[CLUSTER_ID_ANNOTATION] ?? '',
    WALRUS_DATA_DIR: DATA_DIR,
    WALRUS_JOIN: joinAddresses(cluster),
    WALRUS_CLIENT_HOST: EVERY_INTERFACE,
    WALRUS_CLIENT_PORT: String(CLIENT_PORT),
    WALRUS_CLIENT_ADVERTISE_HOST: host,
    WALRUS_PEER_HOST: EVERY_INTERFACE,
    WALRUS_PEER_PORT: String(PEER_PORT),
    WALRUS_PEER_ADVERTISE_HOST: host,
    WALRUS_HTTP_HOST: EVERY_INTERFACE,
    WALRUS_HTTP_PORT: String(HTTP_PORT),
    WALRUS_HTTP_ADVERTISE_HOST: host,
    WALRUS_SHUTDOWN_TIMEOUT: spec.drainTimeout,
    ...securityVariables(cluster, tls),
    ...listenerVariables(listeners),
    ...Object.fromEntries(logins.map(([name, value]) => [variableOf(name), value])),
    ...storeVariables(cluster),
  };
  const own = [
    fromField('POD_NAME', 'metadata.name'),
    fromField('WALRUS_NODE_ID', "metadata.labels['apps.kubernetes.io/pod-index']"),
    fromField('WALRUS_ZONE', `metadata.labels['${spec.placement.topologyKey}']`),
    ...(sharesHosts(cluster) ? [fromField('K8S_NODE_NAME', 'spec.nodeName')] : []),
    ...Object.entries(fixed).map(([name, value]) => ({ name, value })),
    ...settings.map(([name, value]) => ({ name: variableOf(name), value: toText(name, value) })),
  ];
  // The schema lets these override only the variables of the AWS SDK.
  const added = spec.podTemplate?.env ?? [];
  return [...own.filter(({ name }) => !added.some((each) => each.name === name)), ...added];
}
