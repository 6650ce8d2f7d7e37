/**
 * The children of a WalrusMirror. Workers authenticate as a WalrusUser of their own, and mount none
 * of the nodes' Secrets.
 */
import { hasAccessControl } from '../api/security.ts';
import { API_VERSION, GROUP } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { MIRROR_KIND, PROPERTIES_KEY, cutoverTopics, workersNameOf } from '../api/walrusMirror.ts';
import type { WalrusMirror } from '../api/walrusMirror.ts';
import { USER_ACLS_MAX } from '../api/limits.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import { imageOf } from './desired.ts';
import {
  CLIENT_PORT,
  MANAGER,
  MANAGER_LABEL,
  hasSchemaRegistry,
  mirrorWorkersOf,
} from './names.ts';
import { marked } from './object.ts';
import { CONTAINER_SECURITY, podSecurityContext, withDefaultUser } from './podUser.ts';
import { resourcesOf } from './resources.ts';
import { PASSWORD_KEY, mounted, serverNameOf } from './security.ts';
import { podSettings, pullPolicy } from './statefulSet.ts';
import type { KubernetesObject, OperatorDefaults } from './types.ts';
import { toNodeSize } from '../api/sizes.ts';

const SOURCE_DIR = '/etc/walrus/source';
const USER_DIR = '/etc/walrus/user';
const TOPIC_OPERATIONS = ['Create', 'Write', 'Alter', 'AlterConfigs'];
/** A promotion sets the configs of queues. */
const GROUP_OPERATIONS = ['Read', 'AlterConfigs'];

export interface WorkerSetup {
  readonly cluster: WalrusCluster;
  readonly defaults: OperatorDefaults;
  /** The Secret of the workers' WalrusUser. */
  readonly userSecret: string;
  readonly hasTls: boolean;
  /** Changes with any mounted Secret. */
  readonly secretVersions: string;
}

/** The labels of a mirror's workers. */
export function selectorOf({ metadata, spec }: WalrusMirror): Readonly<Record<string, string>> {
  return { ...mirrorWorkersOf(spec.cluster), [`${GROUP}/mirror`]: metadata.name };
}

/** The labels of all objects that the operator makes for a mirror. */
export function childLabelsOf(mirror: WalrusMirror): Readonly<Record<string, string>> {
  return { ...selectorOf(mirror), [MANAGER_LABEL]: MANAGER };
}

function childOf(
  mirror: WalrusMirror,
  [apiVersion, kind]: readonly [string, string],
  content: object,
): KubernetesObject {
  const { name, namespace, uid } = mirror.metadata;
  const owner = { apiVersion: API_VERSION, kind: MIRROR_KIND, name, uid };
  return marked({
    apiVersion,
    kind,
    metadata: {
      name: workersNameOf(mirror),
      namespace,
      labels: childLabelsOf(mirror),
      ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: false }],
    },
    ...content,
  });
}

function userNameOf({ metadata }: WalrusMirror): string {
  return `walrus-mirror-${metadata.name}`;
}

/** An ACL names a literal or a prefix, so each pattern is cut at its first wildcard. */
function aclsFor(
  resource: string,
  operations: readonly string[],
  patterns: readonly string[] = ['*'],
): object[] {
  const names = new Set(patterns.map((pattern) => pattern.replace(/\*.*/s, '*')));
  return [...names].map((name) => ({ resource, name, operations, effect: 'Allow' }));
}

/** Only for exclusions that an ACL can express exactly. */
function denialsFor(
  resource: string,
  operations: readonly string[],
  patterns: readonly string[] = [],
): object[] {
  const exact = patterns.filter((pattern) => !pattern.slice(0, -1).includes('*'));
  return aclsFor(resource, operations, exact).map((rule) => ({ ...rule, effect: 'Deny' }));
}

/** The schema leaves space for every Allow rule. Denials get what remains. */
export function workerUser(mirror: WalrusMirror, target: WalrusCluster): KubernetesObject {
  const { cluster, topics, groups, excludeTopics, excludeGroups } = mirror.spec;
  const url = mirror.spec.source.schemaRegistryUrl;
  const copiesSchemas = url === undefined ? hasSchemaRegistry(target) : url !== 'none';
  const importing = copiesSchemas ? ['AlterConfigs'] : [];
  const rules = [
    { resource: 'Cluster', operations: ['Describe', ...importing], effect: 'Allow' },
    ...aclsFor('Topic', TOPIC_OPERATIONS, topics),
    ...aclsFor('Group', GROUP_OPERATIONS, groups),
    ...denialsFor('Topic', TOPIC_OPERATIONS, excludeTopics),
    ...denialsFor('Group', GROUP_OPERATIONS, excludeGroups),
  ].slice(0, USER_ACLS_MAX);
  const spec = {
    cluster,
    userName: userNameOf(mirror),
    ...(hasAccessControl(target) && { rules }),
    deletionPolicy: 'Delete',
  };
  return childOf(mirror, [API_VERSION, USER_KIND], { spec });
}

/** The nodes' account may be bound to a cloud role for the object store. */
export function workerAccount(mirror: WalrusMirror): KubernetesObject {
  return childOf(mirror, ['v1', 'ServiceAccount'], { automountServiceAccountToken: false });
}

/** Workers accept no connections. */
export function workerPolicy(mirror: WalrusMirror): KubernetesObject {
  const spec = { podSelector: { matchLabels: selectorOf(mirror) }, policyTypes: ['Ingress'] };
  return childOf(mirror, ['networking.k8s.io/v1', 'NetworkPolicy'], { spec });
}

function argumentsOf(mirror: WalrusMirror): string[] {
  const { metadata, spec } = mirror;
  const flags = {
    name: metadata.name,
    from: spec.source.bootstrapServers,
    'from-config': spec.source.secretName && `${SOURCE_DIR}/${PROPERTIES_KEY}`,
    'from-registry': spec.source.schemaRegistryUrl,
    topics: spec.topics,
    'exclude-topics': spec.excludeTopics,
    groups: spec.groups,
    'exclude-groups': spec.excludeGroups,
    workers: spec.workers,
    rate: spec.bytesPerSecond && toNodeSize(spec.bytesPerSecond),
    promote: cutoverTopics(mirror, 'Promote', 'PromoteWithLosses'),
    'accept-losses': cutoverTopics(mirror, 'PromoteWithLosses'),
  };
  const given = Object.entries(flags).flatMap(([flag, value = '']) => {
    // Kubernetes expands $(NAME) in arguments, and reads $$ as $.
    const text = String(value).replaceAll('$', () => '$$');
    return text === '' ? [] : [`--${flag}=${text}`];
  });
  return ['mirror', 'run', '--worker=$(POD_NAME)', ...given];
}

function environmentOf(mirror: WalrusMirror, { cluster, hasTls }: WorkerSetup): object[] {
  const variables = {
    WALRUS_ADDR: `${serverNameOf(cluster)}:${CLIENT_PORT}`,
    ...(hasTls && {
      WALRUS_TLS: 'true',
      WALRUS_TLS_CA_FILE: `${USER_DIR}/ca.crt`,
      WALRUS_TLS_SERVER_NAME: serverNameOf(cluster),
    }),
    ...(hasAccessControl(cluster) && {
      WALRUS_USER: userNameOf(mirror),
      WALRUS_PASSWORD_FILE: `${USER_DIR}/${PASSWORD_KEY}`,
    }),
  };
  return [
    { name: 'POD_NAME', valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.name' } } },
    ...Object.entries(variables).map(([name, value]) => ({ name, value })),
  ];
}

function podSpec(mirror: WalrusMirror, setup: WorkerSetup): object {
  const { cluster, defaults, userSecret } = setup;
  const { secretName } = mirror.spec.source;
  const secrets = [
    mounted('user', userSecret, USER_DIR),
    ...(secretName === undefined ? [] : [mounted('source', secretName, SOURCE_DIR)]),
  ];
  const container = {
    name: 'worker',
    image: imageOf(cluster, defaults),
    ...pullPolicy(cluster),
    args: argumentsOf(mirror),
    env: environmentOf(mirror, setup),
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: resourcesOf(mirror),
    securityContext: CONTAINER_SECURITY,
    volumeMounts: secrets.map(({ mount }) => mount),
  };
  return {
    serviceAccountName: workersNameOf(mirror),
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: podSecurityContext(withDefaultUser(cluster, defaults)),
    ...podSettings(cluster),
    containers: [container],
    volumes: secrets.map(({ volume }) => volume),
  };
}

/** Workers have no state. The StatefulSet only numbers them. */
export function workerSet(mirror: WalrusMirror, setup: WorkerSetup): KubernetesObject {
  const { labels, annotations } = setup.cluster.spec.podTemplate ?? {};
  const metadata = {
    labels: { ...labels, ...selectorOf(mirror) },
    annotations: { ...annotations, [`${GROUP}/secret-versions`]: setup.secretVersions },
  };
  const spec = {
    replicas: mirror.spec.workers,
    serviceName: workersNameOf(mirror),
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: selectorOf(mirror) },
    template: { metadata, spec: podSpec(mirror, setup) },
  };
  return childOf(mirror, ['apps/v1', 'StatefulSet'], { spec });
}
