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
import type { OptionsOf } from '../../base/arguments.ts';
import { WalrusError } from '../../base/errors.ts';
import { TOPIC_PARTITIONS_MAX } from '../../base/limits.ts';
import type { AlterTopicRequest } from '../../protocol/client/alterTopic.ts';
import type { CreateTopicRequest } from '../../protocol/client/createTopic.ts';
import { checkTopicName } from '../../protocol/topicName.ts';
import { changesToSend, settingsToSend } from './topicSettings.ts';
import type { TopicSettingUpdates, TopicSettingValues } from './topicSettings.ts';

/** A topic to create. */
export interface NewTopic {
  readonly name: string;
  /** Default 1. */
  readonly partitions?: number;
  /** Needs `ackQuorum`, too. Default: as many as the cluster has nodes for. */
  readonly replicas?: number;
  readonly ackQuorum?: number;
  /** If the topic exists already, this counts as success. */
  readonly ifNotExists?: boolean;
  /** What is absent comes from the cluster's defaults. */
  readonly settings?: TopicSettingValues;
}

/** What is to change about a topic. */
export interface TopicChanges {
  /** null takes a setting back to the default; what is absent stays. */
  readonly settings?: TopicSettingUpdates;
  /** How many there are to be; they cannot be taken away. */
  readonly partitions?: number;
}

const REPLICAS_MAX = 5;

const NEW_TOPIC: OptionsOf<NewTopic> = {
  call: 'createTopic()',
  main: 'name',
  kinds: {
    name: required(STRING),
    partitions: NUMBER, // which ones there can be is said with the name of the topic
    replicas: NUMBER,
    ackQuorum: NUMBER,
    ifNotExists: BOOLEAN,
    settings: OBJECT,
  },
};

const TOPIC_CHANGES: OptionsOf<TopicChanges> = {
  call: 'alterTopic()',
  main: 'settings',
  kinds: { settings: OBJECT, partitions: wholeNumber(1, TOPIC_PARTITIONS_MAX) },
};

/** @throws {WalrusError} INVALID_TOPIC_NAME, INVALID_REPLICATION, INVALID_CONFIG */
export function topicToSend(topic: NewTopic): CreateTopicRequest {
  const wanted = checkOptions(NEW_TOPIC, topic);
  const { partitions = 1, ifNotExists = false } = wanted;
  checkNewTopic(wanted);
  const settings = settingsToSend('the settings of createTopic()', wanted.settings);
  return { ...wanted, partitions, ifNotExists, settings };
}

/** @throws {WalrusError} INVALID_TOPIC_NAME, INVALID_CONFIG */
export function topicChangesToSend(name: string, topicChanges: TopicChanges): AlterTopicRequest {
  checkArgument('The name of alterTopic()', name, STRING);
  checkTopicName(name);
  const { settings, partitions } = checkOptions(TOPIC_CHANGES, topicChanges);
  const changes = changesToSend('the settings of alterTopic()', settings);
  return { name, partitions, changes };
}

/** Refuses what no cluster would accept, before anything is sent. */
function checkNewTopic({ name, partitions = 1, replicas, ackQuorum }: NewTopic): void {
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
      `Cannot create topic ${name} with replicas ${replicas ?? '-'} and ack quorum ${ackQuorum ?? '-'}: ` +
        'it must be 1/1, 3/2 or 5/3',
    );
  }
}
