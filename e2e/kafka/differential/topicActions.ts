/** Random requests that create, change, describe and delete topics. */
import { errorsIn } from './normalize.ts';
import { TIMEOUT_MS, TOPIC_RESOURCE } from './session.ts';
import type { Actions, World } from './world.ts';

const LONG_MAX = '9223372036854775807';
/** Valid and invalid values. None lets retention or compaction delete records during a sequence. */
const CONFIGS: Readonly<Record<string, readonly string[]>> = {
  'retention.ms': ['-1', '604800000', LONG_MAX, '-2', ' 86400000 ', '1e9'],
  'retention.bytes': ['-1', '1073741824', LONG_MAX],
  'segment.ms': ['3153600000000', LONG_MAX, '0'],
  'segment.bytes': ['1048576', '1073741824', '2147483647', '13'],
  'max.message.bytes': ['2000', '1048588', '5242880', '-1'],
  'min.insync.replicas': ['1', '2', '0'],
  'cleanup.policy': ['delete'],
  'compression.type': ['producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd', 'GZIP'],
  'message.timestamp.type': ['CreateTime', 'createtime'],
  'message.timestamp.before.max.ms': [LONG_MAX, '3600000', '-1'],
  'unclean.leader.election.enable': ['false', 'FALSE'],
  'min.cleanable.dirty.ratio': ['0.5', '1.5'],
  'delete.retention.ms': ['0', '86400000', '-1'],
  'flush.messages': ['1', LONG_MAX, '0'],
  'no.such.config': ['1'],
};
const SET = 0;
const DELETE = 1;
const APPEND = 2;
const SUBTRACT = 3;
const SET_ON_TOPIC = 1;

export function topicActions(world: World): Actions {
  return [
    [4, () => createTopic(world)],
    [1, () => deleteTopic(world)],
    [2, () => createPartitions(world)],
    [3, () => metadata(world)],
    [4, () => alterIncrementally(world)],
    [2, () => alterConfigs(world)],
    [3, () => describeConfigs(world)],
  ];
}

function config(world: World): { name: string; value: string | null } {
  const [name, values] = world.pick(Object.entries(CONFIGS));
  return { name, value: world.mostly<string | null>(world.pick(values), ['many', null]) };
}

async function refreshAfter(world: World, name: string, response: unknown): Promise<void> {
  if (errorsIn(response).length > 0) return;
  await world.settle();
  await world.refresh(name);
}

async function createTopic(world: World): Promise<void> {
  const usual = { name: `${world.prefix}new`, numPartitions: 2, replicationFactor: -1 };
  // One doubtful field at a time: which of two errors wins is not specified.
  const topic = world.pick([
    { ...usual, name: world.topicName() },
    { ...usual, name: world.topicName() },
    { ...usual, numPartitions: world.pick([-2, -1, 0, 1]) },
    { ...usual, replicationFactor: world.pick([-2, 0, 1, 32767]) },
    { ...usual, configs: [config(world)] },
  ]);
  const validateOnly = topic.name === usual.name;
  const request = { topics: world.mostly([topic], [[], [usual, usual]]), validateOnly };
  const response = await world.observe('CreateTopics', request, {
    writes: !validateOnly,
    view: ({ topics }) =>
      topics.map((each) => ({
        ...each,
        topicId: validateOnly ? null : each.topicId,
        configs: each.configs
          ?.filter(({ configSource }) => configSource === SET_ON_TOPIC)
          // Only here, Kafka echoes the spelling of the request.
          .map((entry) => ({ ...entry, value: entry.value?.trim().toLowerCase() })),
      })),
  });
  if (!validateOnly) await refreshAfter(world, topic.name, response);
}

async function deleteTopic(world: World): Promise<void> {
  const { name, topicId } = world.place();
  const version = world.pick([world.version('DeleteTopics'), 6]);
  const topics = [world.mostly<object>(world.pick([{ name }, { topicId }]), [{ name, topicId }])];
  const request = { ...(version < 6 ? { topicNames: [name] } : { topics }), timeoutMs: TIMEOUT_MS };
  const response = await world.observe('DeleteTopics', request, { version, writes: true });
  await refreshAfter(world, name, response);
}

async function createPartitions(world: World): Promise<void> {
  const name = world.topicName();
  const topics = [{ name, count: world.pick([-1, 0, 1, 2, 3, 4]), assignments: null }];
  const request = { topics, timeoutMs: TIMEOUT_MS, validateOnly: world.mostly(false, [true]) };
  const response = await world.observe('CreatePartitions', request, { writes: true });
  await refreshAfter(world, name, response);
}

async function metadata(world: World): Promise<void> {
  const { name, topicId } = world.place();
  // Versions below 4 always ask for automatic creation.
  const lowest = world.pick([world.topics.has(name) ? 0 : 4, 12]);
  const version = world.version('Metadata', lowest);
  const byId = version < 12 ? [] : [[{ topicId, name: null }], [{ topicId, name: '' }]];
  const request = {
    topics: world.pick([[{ name }], [{ name }, { name }], ...byId]),
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: world.pick([false, true]),
  };
  await world.observe('Metadata', request, { version });
}

/** An existing topic with random configs, or any name without: never two errors at once. */
function configChange(world: World): {
  resource: { resourceType: number; resourceName: string };
  configs: ReturnType<typeof config>[];
} {
  const resourceName = world.topicName();
  const one = config(world);
  const configs = world.topics.has(resourceName) ? world.mostly([one], [[], [one, one]]) : [];
  return { resource: { resourceType: TOPIC_RESOURCE, resourceName }, configs };
}

async function alterConfigs(world: World): Promise<void> {
  const { resource, configs } = configChange(world);
  const request = {
    resources: [{ ...resource, configs }],
    validateOnly: world.mostly(false, [true]),
  };
  const response = await world.observe('AlterConfigs', request, { writes: true });
  await refreshAfter(world, resource.resourceName, response);
}

async function alterIncrementally(world: World): Promise<void> {
  const { resource, configs } = configChange(world);
  const isList = configs[0]?.name === 'cleanup.policy';
  const edges = [APPEND, isList ? APPEND : SUBTRACT];
  const configOperation = world.mostly(world.pick([SET, SET, SET, DELETE]), edges);
  const request = {
    resources: [{ ...resource, configs: configs.map((each) => ({ ...each, configOperation })) }],
    validateOnly: world.mostly(false, [true]),
  };
  const response = await world.observe('IncrementalAlterConfigs', request, { writes: true });
  await refreshAfter(world, resource.resourceName, response);
}

/** Defaults belong to the cluster, so only the values set on the topic are compared. */
async function describeConfigs(world: World): Promise<void> {
  const configurationKeys = world.pick([null, [], [config(world).name]]);
  const resourceName = world.topicName();
  const resources = [{ resourceType: TOPIC_RESOURCE, resourceName, configurationKeys }];
  await world.observe(
    'DescribeConfigs',
    { resources },
    {
      view: ({ results }) =>
        results.map(({ errorCode, configs }) => ({
          errorCode,
          known: configs.filter(({ name }) => name in CONFIGS).length,
          set: configs.filter(({ configSource }) => configSource === SET_ON_TOPIC),
        })),
    },
  );
}
