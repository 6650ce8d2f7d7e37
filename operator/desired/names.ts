/** Names and labels of a cluster's children. */
import { GROUP } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';

export const CLIENT_PORT = 9091;
export const PEER_PORT = 6001;
export const HTTP_PORT = 9191;
/** The nodes' default for `schemaRegistryPort`. */
export const REGISTRY_PORT = 8081;

/** The number of the first pod, and so the id of the first node (ADR 0150). */
export const FIRST_ORDINAL = 1;
/** The name of the volume claim template, and of the container. */
export const DATA = 'data';
export const NODE = 'node';

export interface Names {
  readonly statefulSet: string;
  readonly serviceAccount: string;
  /** Headless: the nodes' own names. */
  readonly nodes: string;
  /** For clients; named as the cluster. */
  readonly client: string;
  readonly admin: string;
  readonly disruptionBudget: string;
  readonly networkPolicy: string;
  readonly podMonitor: string;
  readonly prometheusRule: string;
  /** The Secret with the authority that signs the certificates of the nodes. */
  readonly authority: string;
  /** The Secret with both authorities while the issuer changes. */
  readonly bundle: string;
  /** The Secret with what the operator, and commands in a pod, show to the nodes. */
  readonly access: string;
  /** The Secret with which Prometheus sees the names in the metrics. */
  readonly metricsToken: string;
  /** Ledgers: generated passwords, and which namespace has made which user and topic. */
  readonly passwords: string;
  readonly teamUsers: string;
  readonly teamTopics: string;
  /** The prefixes whose storage quotas come from grants. */
  readonly storageQuotas: string;
}

export function namesOf({ metadata: { name } }: WalrusCluster): Names {
  return {
    statefulSet: name,
    serviceAccount: `${name}-node`,
    nodes: `${name}-nodes`,
    client: name,
    admin: `${name}-admin`,
    disruptionBudget: name,
    networkPolicy: name,
    podMonitor: name,
    prometheusRule: name,
    authority: `${name}-ca`,
    bundle: `${name}-ca-bundle`,
    access: `${name}-access`,
    metricsToken: `${name}-metrics-token`,
    passwords: `${name}-passwords-ledger`,
    teamUsers: `${name}-users-ledger`,
    teamTopics: `${name}-topics-ledger`,
    storageQuotas: `${name}-quotas-ledger`,
  };
}

export function podName(cluster: WalrusCluster, ordinal: number): string {
  return `${cluster.metadata.name}-${ordinal}`;
}

export function claimName(cluster: WalrusCluster, ordinal: number): string {
  return `${DATA}-${podName(cluster, ordinal)}`;
}

/** A command for people who look into the cluster's namespace. */
export function kubectl({ metadata }: WalrusCluster, command: string): string {
  // What follows `--` goes to the program in the pod.
  return `kubectl ${command.replace(/(?= -- )|$/, ` -n ${metadata.namespace}`)}`;
}

/** Where clients inside Kubernetes connect first. */
export function bootstrapAddressOf(cluster: WalrusCluster): string {
  return `${clientHostOf(cluster)}:${CLIENT_PORT}`;
}

export function hasSchemaRegistry({ spec }: WalrusCluster): boolean {
  return spec.config?.schemaRegistry === true;
}

/** Where clients inside Kubernetes reach the schema registry, if it is on. */
export function registryAddressOf(cluster: WalrusCluster): string | undefined {
  return hasSchemaRegistry(cluster) ? `${clientHostOf(cluster)}:${REGISTRY_PORT}` : undefined;
}

function clientHostOf(cluster: WalrusCluster): string {
  return `${namesOf(cluster).client}.${cluster.metadata.namespace}.svc`;
}

/** A node's host name, which stays the same when its pod moves. */
export function nodeHost(cluster: WalrusCluster, pod: string): string {
  return `${pod}.${namesOf(cluster).nodes}.${cluster.metadata.namespace}.svc`;
}

/** The name of the WalrusCluster. */
export const CLUSTER_LABEL = `${GROUP}/cluster`;
/** For pods that share their host with no other such pod. */
export const OWN_HOST_LABEL = `${GROUP}/own-host`;
export const MANAGER_LABEL = 'app.kubernetes.io/managed-by';
export const MANAGER = 'walrus-operator';

/**
 * The selector for the pods of a cluster. It never changes, because that of a StatefulSet cannot.
 */
export function selectorOf(cluster: WalrusCluster): Readonly<Record<string, string>> {
  return {
    'app.kubernetes.io/name': 'walrus',
    'app.kubernetes.io/component': NODE,
    [CLUSTER_LABEL]: cluster.metadata.name,
  };
}

/**
 * The labels of volume claims, which outlive the cluster. They do not include the name of an
 * instance: by that label, Argo CD takes objects without an owner for a part of an application that
 * was removed from its repository, and deletes them.
 */
export function claimLabelsOf(cluster: WalrusCluster): Readonly<Record<string, string>> {
  return { ...selectorOf(cluster), [MANAGER_LABEL]: MANAGER };
}

export function labelsOf(cluster: WalrusCluster): Readonly<Record<string, string>> {
  return { ...claimLabelsOf(cluster), 'app.kubernetes.io/instance': cluster.metadata.name };
}

/** Selects the workers of all mirrors into a cluster. It shares no label with the nodes. */
export function mirrorWorkersOf(clusterName: string): Readonly<Record<string, string>> {
  return { 'app.kubernetes.io/name': 'walrus-mirror', [`${GROUP}/destination`]: clusterName };
}
