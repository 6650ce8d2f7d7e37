/**
 * The WalrusTopic, declared once, as schema.ts does it for the WalrusCluster. Its settings are
 * those of base/configs/storedConfigs.ts and base/configs/topicConfigs.ts.
 */
import { Type } from '@sinclair/typebox';
import type { TProperties, TUnsafe } from '@sinclair/typebox';
import { TOPIC_PARTITIONS_MAX } from '../../../base/cluster/limits.ts';
import type { NumberKind } from '../../../base/configs/namedNumbers.ts';
import { TOPIC_CONFIGS, isConfigName } from '../../../base/configs/topicConfigs.ts';
import type { TopicConfig } from '../../../base/configs/topicConfigs.ts';
import { CONFIG_LENGTH_MAX } from '../../../base/configs/topicConfigValues.ts';
import { NUMERIC_CONFIGS } from '../../../base/configs/storedConfigs.ts';
import { bytes, duration } from '../../../node/config/kinds.ts';
import { DECLARED_CONFIG_NAMES, UNLIMITED, fieldOf } from '../topicConfigs.ts';
import type { DeclaredConfigs, DeclaredConfigName, ConfigTexts } from '../topicConfigs.ts';
import {
  clusterReference,
  declaredOnce,
  described,
  listOf,
  object,
  oneOf,
  topicName,
} from './fields.ts';
import { optionalAmount } from './nodeSettings.ts';
import { observedGeneration, readyCondition, storageQuota } from './statusSchema.ts';

const REPLICAS = [1, 3, 5] as const;
/** The types of configs that people write without quotes. */
const SCALAR_TYPES: readonly string[] = ['int', 'long', 'double', 'boolean'];

function config({ type, help }: TopicConfig): TUnsafe<string> {
  const { choices } = type;
  if (choices !== undefined && type.name !== 'boolean') return described(help, oneOf(choices));
  const description = `${help} It must be ${type.expected}.`;
  // Kubernetes has no type for "a string, a fraction or a boolean". The nodes check the value.
  if (SCALAR_TYPES.includes(type.name))
    return Type.Unsafe({ description, 'x-kubernetes-preserve-unknown-fields': true });
  return described(description, Type.String({ maxLength: CONFIG_LENGTH_MAX }));
}

function shownSetting(name: DeclaredConfigName): TUnsafe<string> {
  if (!isConfigName(name))
    return described(NUMERIC_CONFIGS[name].help, Type.String({ maxLength: 32 }));
  return described(
    'Present if the topic or the cluster sets it.',
    Type.String({ maxLength: CONFIG_LENGTH_MAX }),
  );
}

function setting(name: DeclaredConfigName): TUnsafe<string> {
  if (isConfigName(name)) return config(TOPIC_CONFIGS[name]);
  const { unit, min, max, mayBeUnlimited, help }: NumberKind = NUMERIC_CONFIGS[name];
  const kind = unit === 'ms' ? duration : bytes;
  // The default is that of the cluster, and not in the schema.
  const amount = kind({ min, max, default: min, description: help });
  return optionalAmount(amount, mayBeUnlimited ? UNLIMITED : undefined);
}

/** An object with a field for each setting. */
function settings<Values>(
  fieldFor: (name: DeclaredConfigName) => TUnsafe<string>,
): TUnsafe<Values> {
  const fields = DECLARED_CONFIG_NAMES.map((name) => [
    fieldOf(name),
    Type.Optional(fieldFor(name)),
  ]);
  return Type.Unsafe<Values>(object(Object.fromEntries(fields) as TProperties));
}

export const topicSpec = object(
  {
    ...clusterReference('topic'),
    topicName: Type.Optional(
      described(
        'The name of the topic, if it cannot be that of the WalrusTopic: Orders_v2, for example. Default: the name of the WalrusTopic.',
        topicName(),
      ),
    ),
    partitions: Type.Optional(
      described(
        'The partition count. It can only grow, and for a compacted topic with records only with the annotation `walrus.io/force-partitions`. Default: 1, or that of an existing topic.',
        Type.Integer({ minimum: 1, maximum: TOPIC_PARTITIONS_MAX }),
      ),
    ),
    replicas: Type.Optional(
      described(
        'The replication factor. A change also applies to existing records. Default: 1, rising to 3 once the cluster has three nodes, or that of an existing topic.',
        oneOf(REPLICAS),
      ),
    ),
    settings: Type.Optional(
      described(
        'Topic configs. Removing one resets it to the cluster default. Configs never listed here are left unchanged.',
        settings<DeclaredConfigs>(setting),
      ),
    ),
    deletionPolicy: described(
      'Whether deleting the WalrusTopic also deletes the topic and its records. If no operator is running at the time, the next one announces the deletion, and carries it out ten minutes later.',
      oneOf(['Retain', 'Delete'], 'Retain'),
    ),
  },
  declaredOnce('WalrusTopic', 'clusterNamespace', 'topicName'),
);

export const topicStatus = object({
  observedGeneration,
  topicName: described('The name of the topic.', Type.String({ maxLength: 253 })),
  topicId: Type.Optional(
    described(
      'The id of the topic in the cluster. A topic that is created again has another id.',
      Type.Integer(),
    ),
  ),
  partitions: Type.Optional(described('The number of partitions.', Type.Integer())),
  replicas: Type.Optional(described('The replication factor.', Type.Integer())),
  settings: Type.Optional(
    described(
      'The effective topic configs, including cluster defaults.',
      settings<ConfigTexts>(shownSetting),
    ),
  ),
  storageQuota: Type.Optional(
    described(
      'The fullest of the storage quotas that cover the topic. The usage is updated in steps of 10 points.',
      storageQuota,
    ),
  ),
  appliedSettings: described(
    'The configs that the operator has set, and resets if they are removed from the spec.',
    listOf(Type.String({ maxLength: 64 }), 128),
  ),
  conditions: readyCondition(),
});
