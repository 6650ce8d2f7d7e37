/**
 * The WalrusCluster, declared once: its TypeScript types (operator/api/walrusCluster.ts) and its
 * CustomResourceDefinition (crd.ts) both follow from here. A structural schema of OpenAPI v3 as
 * Kubernetes wants it: every list, map and string is bounded, so that the cost of its CEL rules is.
 * No field without a function.
 */
import { Type } from '@sinclair/typebox';
import { duration } from '../../../node/config/kinds.ts';
import { SETTINGS } from '../../../node/config/settings.ts';
import {
  amounts,
  annotations,
  defaulted,
  described,
  imageName,
  labels,
  listOf,
  namespaceName,
  object,
  objectName,
  oneOf,
  quantity,
  tagName,
  topicName,
} from './fields.ts';
import type { Rule } from './fields.ts';
import { GRANTS_NEED_ACLS, grants } from './grantSchema.ts';
import { KAFKA_FIELDS } from './kafkaSchema.ts';
import { REGISTRY_PORT_IS_FREE, listeners } from './listenerSchema.ts';
import { LISTENER_NEEDS } from './loginSchema.ts';
import { security } from './securitySchema.ts';
import {
  CONFIG_RULES,
  amount,
  amountSetting,
  optionalAmount,
  numberSetting,
} from './nodeSettings.ts';
import { OBJECT_STORE_RULES, objectStore, restore } from './objectStoreSchema.ts';
import { HTTP_API_FIELDS } from './httpApiSchema.ts';
import { withOtherSettings } from './otherSettings.ts';
import { placement } from './placementSchema.ts';
import { podTemplate } from './podTemplateSchema.ts';

const PAUSED_MAX = 256;

const SECOND = 1000;
const HOUR = 3_600_000;
/** Of the operator, but of the same kind as the settings of the nodes. */
const CATCH_UP_TIMEOUT = duration({
  default: HOUR / 6,
  min: 10 * SECOND,
  max: 24 * HOUR,
  description: 'How long a restarted node may take to catch up before UpgradeBlocked reports it.',
});

const LOST_DISK_HOLD = duration({
  default: HOUR / 12,
  min: 10 * SECOND,
  max: 24 * HOUR,
  description:
    'How long a deleted host or a missing disk may take to return before the operator replaces the disk. Default: 5m.',
});

/** Enough for whatever scrapes, and few enough to be read. */
const NAMESPACES_MAX = 16;

const storage = object(
  {
    storageClassName: Type.Optional(
      described(
        "The StorageClass of the nodes' volumes. Local NVMe is best. Default: the default class of Kubernetes. A change applies to new volumes, and to the others with replaceVolumes.",
        objectName(),
      ),
    ),
    size: described(
      "The size of each node's volume. A larger size also applies to existing volumes if their StorageClass has allowVolumeExpansion. A smaller size takes a move (the annotation `walrus.io/move`).",
      quantity('10Gi'),
    ),
    retention: Type.Optional(
      described(
        'What happens to the volume claims.',
        object({
          onDelete: described(
            'Retain keeps the volume claims when the WalrusCluster is deleted, and the volumes when their claims or the namespace are. With Delete, the claims go with the cluster, and also when you delete only its StatefulSet by hand, unless you use --cascade=orphan.',
            oneOf(['Retain', 'Delete'], 'Retain'),
          ),
        }),
      ),
    ),
    claimTemplate: Type.Optional(
      described(
        'Metadata of new volume claims. Existing claims keep theirs.',
        object({
          labels: Type.Optional(described("Further labels. The operator's own win.", labels())),
          annotations: Type.Optional(described('Further annotations.', annotations())),
        }),
      ),
    ),
    locality: Type.Optional(
      described(
        "Overrides status.nodes[].volume. Local also lets the operator replace a disk whose host is gone, whatever label the volume names it by. Default: decided from each volume's node affinity and driver.",
        oneOf(['Local', 'Network']),
      ),
    ),
    onLostDisk: Type.Optional(
      described(
        'What to do when a local disk is lost with its host, or a volume comes back empty. Automatic: replace the disk after `lostDiskHold`, or ten minutes later if other nodes are down or lack replicas, unless a replicated topic would lose records. Topics with one replica do not delay it. Manual: wait for confirmation; the Degraded condition gives the command. Default: Automatic.',
        oneOf(['Automatic', 'Manual']),
      ),
    ),
    lostDiskHold: Type.Optional(optionalAmount(LOST_DISK_HOLD)),
    replaceVolumes: Type.Optional(
      described(
        'Lets the operator replace volumes that have the wrong StorageClass or cannot be expanded, one node at a time. Default: false; the ConfigurationValid condition lists such volumes.',
        Type.Boolean(),
      ),
    ),
  },
  [
    {
      rule: "!isQuantity(self.size) || !quantity(self.size).isLessThan(quantity('256Mi'))",
      message: 'size must be at least 256Mi',
    },
  ],
);

/** Settings that the cluster takes once, when it begins. */
const AT_THE_BEGINNING = ['maxSegmentEntries', 'maxSegmentBytes', 'maxSegmentAge'] as const;

const config = object(
  withOtherSettings({
    maxSegmentEntries: Type.Optional(
      numberSetting(
        'maxSegmentEntries',
        'Records per segment. Read only when the cluster is created.',
      ),
    ),
    maxSegmentBytes: Type.Optional(
      amountSetting('maxSegmentBytes', {
        description: 'Bytes per segment. Read only when the cluster is created.',
      }),
    ),
    maxSegmentAge: Type.Optional(
      amountSetting('maxSegmentAge', {
        description:
          'A segment that is not empty is sealed at this age. Read only when the cluster is created.',
      }),
    ),
    sessionTimeout: Type.Optional(
      amountSetting('sessionTimeout', {
        description: 'The time without a heartbeat after which a node is considered down.',
      }),
    ),
    requestTimeout: Type.Optional(
      amountSetting('requestTimeout', {
        description: 'The request timeout.',
      }),
    ),
    maxFrameBytes: Type.Optional(
      amountSetting('maxFrameBytes', {
        description: 'The largest request that a client may send.',
      }),
    ),
    maxConnections: Type.Optional(
      numberSetting('maxConnections', 'The maximum number of client connections per node.'),
    ),
    maxConnectionInFlightBytes: Type.Optional(
      amountSetting('maxConnectionInFlightBytes', {
        description: 'The memory limit for requests and responses per connection.',
      }),
    ),
    maxNodeInFlightBytes: Type.Optional(
      amountSetting('maxNodeInFlightBytes', {
        description:
          "The memory limit for requests and responses per node. If unset, a sixteenth of the pod's memory limit, up to 256MiB, replaces the default.",
      }),
    ),
    maxPeerQueueBytes: Type.Optional(
      amountSetting('maxPeerQueueBytes', {
        description: 'The size of the send queue to each peer.',
      }),
    ),
    maxFetchBytes: Type.Optional(
      amountSetting('maxFetchBytes', {
        description: 'The maximum size of a fetch response. A larger record is returned alone.',
      }),
    ),
    ...KAFKA_FIELDS,
    ...HTTP_API_FIELDS,
    directWrites: Type.Optional(
      described('Whether a node may bypass a slow page cache for large appends.', Type.Boolean()),
    ),
    scrubInterval: Type.Optional(
      amountSetting('scrubInterval', {
        description: 'The interval between scrubs, which verify the replicas on a disk.',
      }),
    ),
    scrubBytesPerSecond: Type.Optional(
      amountSetting('scrubBytesPerSecond', {
        description: 'The scrub read rate. 0 disables scrubbing.',
      }),
    ),
    moveBytesPerSecond: Type.Optional(
      amountSetting('moveBytesPerSecond', {
        description:
          'Caps the replicas that move to a node, per second. By default, they use the bandwidth that clients do not need.',
      }),
    ),
    groupRetention: Type.Optional(
      amountSetting('groupRetention', {
        description: 'How long an idle consumer group keeps its committed offsets. 0s keeps them.',
      }),
    ),
    topicMetricsMax: Type.Optional(
      numberSetting(
        'topicMetricsMax',
        'How many topics get metrics of their own. 0 disables them.',
      ),
    ),
    groupMetricsMax: Type.Optional(
      numberSetting(
        'groupMetricsMax',
        'How many consumer groups get lag metrics, highest lag first. 0 disables them.',
      ),
    ),
    logLevel: Type.Optional(described('The minimum log level.', oneOf(SETTINGS.logLevel.values))),
  }),
  CONFIG_RULES,
);

/** A rule of the whole spec: one of `config` alone would not see it come, or go, as a whole. */
function takenOnce(field: string): Rule {
  const has = (self: string): string => `(has(${self}.config) && has(${self}.config.${field}))`;
  return {
    rule: `${has('self')} == ${has('oldSelf')} && (!${has('self')} || self.config.${field} == oldSelf.config.${field})`,
    message: `${field} cannot be changed after the cluster is created`,
  };
}

const resources = object(
  {
    requests: Type.Optional(
      described(
        'Resource requests per node. Defaults: cpu 250m and memory 256Mi, or the limit where that is lower.',
        amounts,
      ),
    ),
    limits: Type.Optional(
      described(
        'Resource limits per node. The memory limit must be at least 256Mi. Its default is 1Gi, or the request where that is higher. By default, there is no CPU limit.',
        amounts,
      ),
    ),
  },
  [
    {
      // As texts once each: see the costs of an amount in fields.ts.
      rule: '!has(self.requests) || !has(self.limits) || self.requests.all(name, !(name in self.limits) || [string(self.requests[name])].all(request, [string(self.limits[name])].all(limit, !isQuantity(request) || !isQuantity(limit) || !quantity(request).isGreaterThan(quantity(limit)))))',
      message: 'a request cannot be higher than its limit',
    },
    {
      rule: "!has(self.limits) || !('memory' in self.limits) || !isQuantity(string(self.limits['memory'])) || !quantity(string(self.limits['memory'])).isLessThan(quantity('256Mi'))",
      message: 'limits.memory must be at least 256Mi: with less, a node can run out of memory',
    },
  ],
);

export const spec = object(
  {
    replicas: described(
      'The number of nodes: 1, or 3 and more. Two are not allowed, because losing either would stop the cluster.',
      Type.Integer({ minimum: 1, maximum: 99, default: 3 }),
    ),
    version: Type.Optional(
      described(
        "The version of Walrus. It is the tag of the image, unless `image` is set. Default: the operator's own version and, without `image`, the operator's own image.",
        tagName(),
      ),
    ),
    image: Type.Optional(
      described(
        'The full name of the image, instead of the one that `version` selects.',
        imageName(),
      ),
    ),
    imagePullPolicy: Type.Optional(
      described('When the image is pulled.', oneOf(['Always', 'IfNotPresent', 'Never'])),
    ),
    imagePullSecrets: Type.Optional(
      described(
        'The Secrets with the credentials for pulling the image.',
        listOf(
          object({
            name: described('The name of a Secret in the namespace of the cluster.', objectName()),
          }),
          8,
        ),
      ),
    ),
    metadataVoters: Type.Optional(
      described(
        'How many nodes vote on the metadata. Three voters tolerate the loss of one, five of two, and seven of three. Default: the cluster keeps its number, but at least 3. A new cluster has 5, or 3 if only that survives the loss of a zone. Fewer vote while there are fewer nodes. A change restarts no pod.',
        oneOf(SETTINGS.metadataVoters.values.filter((count) => count !== 'auto')),
      ),
    ),
    storage: described("The nodes' volumes.", defaulted(storage)),
    objectStore: Type.Optional(described('The bucket: see docs/tiered-storage.md.', objectStore)),
    restore: Type.Optional(described('The backup to begin with: see docs/backup.md.', restore)),
    listeners: Type.Optional(described('How clients reach the nodes.', listeners)),
    config: Type.Optional(described('Node settings. A change triggers a rolling restart.', config)),
    placement: described('Where the nodes run.', defaulted(placement)),
    resources: Type.Optional(described('The resources of each node.', resources)),
    podTemplate: Type.Optional(
      described('Additions to the pods. A change triggers a rolling restart.', podTemplate),
    ),
    priorityClassName: Type.Optional(described('The PriorityClass of the pods.', objectName())),
    upgrade: Type.Optional(
      described(
        'How a change is rolled out to the pods.',
        object({
          strategy: described(
            'Rolling: a change restarts one pod at a time, when the nodes allow it. Paused: no pod gets the change until you set Rolling again.',
            oneOf(['Rolling', 'Paused'], 'Rolling'),
          ),
          catchUpTimeout: amount(CATCH_UP_TIMEOUT),
        }),
      ),
    ),
    drainTimeout: amountSetting('shutdownTimeout', {
      description: 'How long a stopping node may take to hand over leadership.',
      default: '30s',
    }),
    security: Type.Optional(
      described(
        'TLS, authentication and ACLs. By default, all ports are closed: see docs/kubernetes-security.md.',
        security,
      ),
    ),
    grants: Type.Optional(
      described(
        'Other namespaces that may declare WalrusTopics and WalrusUsers: see docs/kubernetes-topics-users.md#teams. Default: none.',
        grants,
      ),
    ),
    networkPolicy: described(
      'Create a NetworkPolicy. It admits clients from everywhere (see security.clientNamespaces), and peers only from the cluster. It opens the http port to the cluster, the operator and Prometheus (see monitoring.namespaces).',
      Type.Boolean({ default: false }),
    ),
    monitoring: Type.Optional(
      described(
        'Objects for the Prometheus operator. They are created when the API server has their kinds: see the condition Monitored.',
        object({
          podMonitor: described(
            'Create a PodMonitor, through which Prometheus finds the nodes.',
            Type.Boolean({ default: false }),
          ),
          prometheusRule: described(
            'Create a PrometheusRule with the alerts of docs/operations.md for this cluster.',
            Type.Boolean({ default: false }),
          ),
          namespaces: Type.Optional(
            described(
              'With networkPolicy, additional namespaces whose pods labelled app.kubernetes.io/name=prometheus may reach the http port. That port also serves the admin API.',
              listOf(namespaceName(), NAMESPACES_MAX),
            ),
          ),
          labels: Type.Optional(
            described(
              'Labels of the PodMonitor and the PrometheusRule, by which your Prometheus selects them.',
              labels(),
            ),
          ),
        }),
      ),
    ),
    pausedTopics: Type.Optional(
      described(
        'Topics that the operator neither creates, changes nor deletes, whichever WalrusTopic declares them.',
        listOf(topicName(), PAUSED_MAX),
      ),
    ),
    pausedUsers: Type.Optional(
      described(
        'Users whose credentials, quotas and denials the operator leaves alone, and who gain no rights. Revocations still apply.',
        listOf(Type.String({ minLength: 1, maxLength: 512 }), PAUSED_MAX),
      ),
    ),
    paused: described(
      'Pauses reconciliation, so lost disks are not replaced either. The status and the PodDisruptionBudget are still updated.',
      Type.Boolean({ default: false }),
    ),
  },
  [
    {
      rule: 'self.replicas != 2',
      message:
        'replicas must be 1, or 3 and more: with two nodes, losing either would stop the cluster',
    },
    {
      rule: '!has(self.metadataVoters) || self.metadataVoters <= self.replicas',
      message: 'metadataVoters cannot be higher than replicas',
    },
    {
      rule: '!has(self.placement) || !has(self.placement.nodesPerHost) || self.placement.nodesPerHost == 1 || self.replicas > 2 * self.placement.nodesPerHost',
      message:
        'replicas counts all nodes, and must be more than twice placement.nodesPerHost, so that they need three hosts. For fewer hosts, use placement.allowSharedHosts instead',
    },
    GRANTS_NEED_ACLS,
    REGISTRY_PORT_IS_FREE,
    ...LISTENER_NEEDS,
    ...AT_THE_BEGINNING.map(takenOnce),
    ...OBJECT_STORE_RULES,
  ],
);
