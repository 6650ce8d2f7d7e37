/** What the operator writes down of a WalrusCluster. See schema.ts. */
import { Type } from '@sinclair/typebox';
import type { Static, TSchema, TUnsafe } from '@sinclair/typebox';
import { described, listOf, object, oneOf } from './fields.ts';
import { objectStoreStatus, restoredFrom } from './objectStoreSchema.ts';
import { STATUS_QUOTAS_MAX } from '../limits.ts';

const condition = object({
  type: described(
    'The type of the condition: see docs/reference/kubernetes-reference.md.',
    Type.String({ maxLength: 64 }),
  ),
  status: described(
    'Whether the condition holds, or Unknown if that cannot be determined.',
    oneOf(['True', 'False', 'Unknown']),
  ),
  reason: described('A machine-readable reason.', Type.String({ maxLength: 64 })),
  message: described('A human-readable explanation.', Type.String({ maxLength: 1024 })),
  observedGeneration: described(
    'The generation of the spec that the condition is about.',
    Type.Integer(),
  ),
  lastTransitionTime: described(
    'When the status last changed.',
    Type.String({ format: 'date-time' }),
  ),
});

const nodeStatus = object({
  nodeId: described("The node's id. It is also the ordinal of its pod.", Type.Integer()),
  pod: described("The name of the node's pod.", Type.String({ maxLength: 253 })),
  phase: Type.Optional(
    described(
      'The phase that the node reports. Absent if it is unreachable.',
      Type.String({ maxLength: 32 }),
    ),
  ),
  ready: described('Whether the pod is ready.', Type.Boolean()),
  role: Type.Optional(
    described(
      "The node's role in the metadata group: Voter, Learner (becomes a voter once it has caught up) or None.",
      Type.String({ maxLength: 32 }),
    ),
  ),
  version: Type.Optional(
    described('The version that the node runs.', Type.String({ maxLength: 128 })),
  ),
  zone: Type.Optional(described("The node's failure domain.", Type.String({ maxLength: 128 }))),
  diskId: Type.Optional(
    described(
      "The id of the node's disk. Another volume has another id.",
      Type.String({ maxLength: 32 }),
    ),
  ),
  caughtUp: Type.Optional(described('Whether the node has caught up.', Type.Boolean())),
  volume: Type.Optional(
    described(
      'Whether its volume goes with its host (Local) or outlives it. Drains treat Unknown as Local. See spec.storage.locality.',
      oneOf(['Local', 'Network', 'Unknown']),
    ),
  ),
  diskSeen: Type.Optional(
    described(
      'Only the operator of 0.9.0 sets it, and needs the field after a rollback.',
      Type.Boolean(),
    ),
  ),
  diskMissingSince: Type.Optional(
    described(
      "When the operator first saw that the node's host was deleted, or its volume was empty or gone. `spec.storage.lostDiskHold` counts from then.",
      Type.String({ format: 'date-time' }),
    ),
  ),
});

const listener = object({
  name: described('The name of the listener.', Type.String({ maxLength: 63 })),
  bootstrapServers: described(
    'Comma-separated bootstrap servers.',
    Type.String({ maxLength: 1024 }),
  ),
});

const operation = object({
  kind: described('The kind of operation, in one word.', Type.String({ maxLength: 32 })),
  ordinal: Type.Optional(
    described('The ordinal of the pod that the operation is about.', Type.Integer()),
  ),
  step: described(
    'What the operator is doing now, or waiting for.',
    Type.String({ maxLength: 256 }),
  ),
  startedAt: described(
    'When the operation started for this pod.',
    Type.String({ format: 'date-time' }),
  ),
  blockedBy: Type.Optional(
    described('What blocks the operation.', Type.String({ maxLength: 1024 })),
  ),
});

const move = object({
  name: described('The value of the annotation `walrus.io/move`.', Type.String({ maxLength: 253 })),
  movedNodes: described('The number of nodes that have their new volume.', Type.Integer()),
  remainingMinutes: Type.Optional(
    described(
      'An estimate for the whole move. Absent while the copy rate is unknown.',
      Type.Integer(),
    ),
  ),
});

const certificates = object({
  expiresAt: described(
    "When the nodes' certificate expires, unless it is renewed.",
    Type.String({ format: 'date-time' }),
  ),
  caId: Type.Optional(
    described(
      "The id of the key of the operator's CA, for the annotation `walrus.io/confirm-ca`.",
      Type.String({ maxLength: 32 }),
    ),
  ),
  caExpiresAt: Type.Optional(
    described(
      'When that CA expires. It is renewed three years earlier.',
      Type.String({ format: 'date-time' }),
    ),
  ),
  caPhase: Type.Optional(
    described(
      'The phase of a replacement of that CA. Absent when none is in progress.',
      oneOf(['TrustingNewCa', 'AwaitingConfirmation', 'RetiringOldCa']),
    ),
  ),
});

/** Of an object that is declared in a cluster. */
export function readyCondition(): TUnsafe<readonly Static<typeof condition>[]> {
  return described('The condition Ready.', keyed(condition, 'type', 16));
}

/** A list of which each item is known by one of its fields. */
export function keyed<S extends TSchema>(
  item: S,
  key: string,
  maxItems: number,
): TUnsafe<readonly Static<S>[]> {
  return Type.Unsafe({
    type: 'array',
    maxItems,
    items: item,
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': [key],
  });
}

export const observedGeneration = described(
  'The generation of the spec that the operator last reconciled.',
  Type.Integer(),
);

export const storageQuota = object({
  prefix: described('It covers the topics that begin with this.', Type.String({ maxLength: 253 })),
  limit: described('For all replicas together.', Type.String({ maxLength: 32 })),
  usedPercent: described('How much of it they take.', Type.Integer()),
  full: described('Whether their writes are being rejected.', Type.Boolean()),
});

export const status = object({
  observedGeneration,
  replicas: described('The replica count of the StatefulSet.', Type.Integer()),
  readyReplicas: described('The number of pods that are ready.', Type.Integer()),
  selector: described(
    'The label selector of the pods, for the scale subresource.',
    Type.String({ maxLength: 1024 }),
  ),
  version: Type.Optional(
    described(
      'The version that all reachable nodes run. Absent while their versions differ.',
      Type.String({ maxLength: 128 }),
    ),
  ),
  featureLevel: Type.Optional(
    described(
      'The feature level of the data. No version below it can run: 0.10.0 has level 10.',
      Type.Integer(),
    ),
  ),
  targetVersion: Type.Optional(
    described(
      "The version that the nodes should run: `spec.version`, or the operator's own. Absent when `spec.image` decides what runs.",
      Type.String({ maxLength: 128 }),
    ),
  ),
  clusterId: Type.Optional(
    described(
      "The id of the cluster. It is also stored on the cluster's volumes.",
      Type.String({ maxLength: 32 }),
    ),
  ),
  firstUser: Type.Optional(
    described(
      'The WalrusUser that the cluster came with. It is not created again if you delete it.',
      Type.String({ maxLength: 253 }),
    ),
  ),
  leader: Type.Optional(
    described("The name of the metadata leader's pod.", Type.String({ maxLength: 253 })),
  ),
  // There are none while the StatefulSet is missing: server-side apply drops a keyed list that
  // becomes empty.
  nodes: described(
    'The state of each node, as reported by its pod and by the nodes themselves.',
    listOf(nodeStatus, 99),
  ),
  bootstrapServers: Type.Optional(
    described(
      'The bootstrap address for clients inside Kubernetes.',
      Type.String({ maxLength: 253 }),
    ),
  ),
  listeners: Type.Optional(
    described(
      'The bootstrap servers of each external listener that has an address.',
      listOf(listener, 16),
    ),
  ),
  certificates: Type.Optional(
    described('The certificate that the pods mount, and its CA. Absent without TLS.', certificates),
  ),
  objectStore: Type.Optional(
    described(
      'Tiered storage and backups. Updated after each backup, otherwise at most once a minute, and kept while the nodes are down.',
      objectStoreStatus,
    ),
  ),
  storageQuotas: Type.Optional(
    described('The storage quotas with their usage.', listOf(storageQuota, STATUS_QUOTAS_MAX)),
  ),
  restoredFrom: Type.Optional(described('The backup that the cluster began with.', restoredFrom)),
  move: Type.Optional(described('The move to other hosts that is in progress.', move)),
  completedMove: Type.Optional(
    described(
      'The value of the annotation `walrus.io/move`, once all nodes have moved and no replica is missing.',
      Type.String({ maxLength: 253 }),
    ),
  ),
  operation: Type.Optional(
    described('The operation in progress. Informational: do not parse it.', operation),
  ),
  conditions: described(
    'The conditions of the cluster: Ready, Available, Progressing, Degraded and so on.',
    keyed(condition, 'type', 32),
  ),
});
