/** Topics to create and to change, as programs write them and as requests carry them. */
import {
  BOOLEAN,
  NUMBER,
  OBJECT,
  STRING,
  checkArgument,
  checkOptions,
  required,
  wholeNumber,
} from '../../base/arguments.ts';
import type { Kind, OptionsOf } from '../../base/arguments.ts';
import { WalrusError } from '../../base/errors.ts';
import { TOPIC_PARTITIONS_MAX } from '../../base/cluster/limits.ts';
import type { AlterTopicRequest } from '../../protocol/client/alterTopic.ts';
import type { CreateTopicRequest } from '../../protocol/client/createTopic.ts';
import { checkTopicName } from '../../protocol/topicName.ts';
import { changesToSend, configsToSend } from './topicConfigs.ts';
import type { TopicConfigUpdates, TopicConfigValues } from './topicConfigs.ts';

/** A topic to create. */
export interface NewTopic {
  readonly name: string;
  /** Default 1. */
  readonly partitions?: number;
  /** 1 to 5; 2 and 4 are rounded up. Default: 1, rising to 3 once the cluster has three nodes. */
  readonly replicationFactor?: number;
  /** How many replicas must store a record before it is acknowledged. Default: a majority. */
  readonly ackQuorum?: number;
  /** Succeeds if the topic already exists. */
  readonly ifNotExists?: boolean;
  /** Omitted configs use the cluster defaults. */
  readonly configs?: TopicConfigValues;
}

/** Changes to a topic. */
export interface TopicChanges {
  /** null restores the default; omitted configs are unchanged. */
  readonly configs?: TopicConfigUpdates;
  /** The new partition count, which cannot decrease. */
  readonly partitions?: number;
  /** Adds partitions even if deleted keys would come back, or cancelled jobs would run. */
  readonly force?: boolean;
  /** 1 to 5; null follows the cluster's default. Existing records follow in the background. */
  readonly replicationFactor?: number | null;
}

const REPLICAS_MAX = 5;

const NEW_TOPIC: OptionsOf<NewTopic> = {
  call: 'createTopic()',
  main: 'name',
  kinds: {
    name: required(STRING),
    partitions: NUMBER, // which ones there can be is said with the name of the topic
    replicationFactor: NUMBER,
    ackQuorum: NUMBER,
    ifNotExists: BOOLEAN,
    configs: OBJECT,
  },
};

const FACTOR: Kind = {
  wanted: '1 to 5, or null',
  accepts: (value) => [1, 2, 3, 4, 5, null].includes(value as number | null),
};

const TOPIC_CHANGES: OptionsOf<TopicChanges> = {
  call: 'alterTopic()',
  main: 'configs',
  kinds: {
    configs: OBJECT,
    partitions: wholeNumber(1, TOPIC_PARTITIONS_MAX),
    force: BOOLEAN,
    replicationFactor: FACTOR,
  },
};

/** @throws {WalrusError} INVALID_TOPIC_NAME, INVALID_REPLICATION, INVALID_CONFIG */
export function topicToSend(topic: NewTopic): CreateTopicRequest {
  const wanted = checkOptions(NEW_TOPIC, topic);
  const { name, partitions = 1, ifNotExists = false, replicationFactor: factor } = wanted;
  checkNewTopic(wanted);
  // A majority needs an odd number of replicas.
  const replicas = factor === undefined ? undefined : factor + 1 - (factor % 2);
  const ackQuorum = wanted.ackQuorum ?? (replicas === undefined ? undefined : (replicas + 1) / 2);
  const configs = configsToSend('the configs of createTopic()', wanted.configs);
  return { name, partitions, replicas, ackQuorum, ifNotExists, configs };
}

/** @throws {WalrusError} INVALID_TOPIC_NAME, INVALID_CONFIG */
export function topicChangesToSend(name: string, topicChanges: TopicChanges): AlterTopicRequest {
  checkArgument('The name of alterTopic()', name, STRING);
  checkTopicName(name);
  const wanted = checkOptions(TOPIC_CHANGES, topicChanges);
  const changes = changesToSend('the configs of alterTopic()', wanted.configs);
  const { partitions, force = false, replicationFactor: factor } = wanted;
  if (force && partitions === undefined)
    throw new WalrusError('INVALID_CONFIG', 'The force option of alterTopic() needs partitions');
  return {
    name,
    partitions,
    changes,
    protectsKeys: !force,
    ...(factor !== undefined && { replicationFactor: factor ?? 0 }),
  };
}

/** Refuses what no cluster would accept, before anything is sent. */
function checkNewTopic({
  name,
  partitions = 1,
  replicationFactor: replicas,
  ackQuorum,
}: NewTopic): void {
  checkTopicName(name);
  if (!(Number.isInteger(partitions) && partitions >= 1 && partitions <= TOPIC_PARTITIONS_MAX)) {
    throw new WalrusError(
      'INVALID_CONFIG',
      `Cannot create topic ${name} with ${partitions} partitions: a topic has 1 to ${TOPIC_PARTITIONS_MAX}`,
    );
  }
  for (const count of [replicas, ackQuorum]) {
    if (count === undefined || (Number.isInteger(count) && count >= 1 && count <= REPLICAS_MAX))
      continue;
    throw new WalrusError(
      'INVALID_REPLICATION',
      `Cannot create topic ${name} with replication factor ${replicas ?? '-'} and ack quorum ${ackQuorum ?? '-'}: ` +
        'it must be 1/1, 3/2 or 5/3',
    );
  }
}
