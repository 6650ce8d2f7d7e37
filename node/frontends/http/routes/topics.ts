/** Topics, their configs and their segments. */
import { TOPIC_PARTITIONS_MAX } from '../../../../base/cluster/limits.ts';
import { inTurns, visitEach } from '../../../../base/scheduling/sliced.ts';
import {
  HONOURED_CONFIGS,
  TOPIC_CONFIGS,
  TOPIC_CONFIG_NAMES,
} from '../../../../base/configs/topicConfigs.ts';
import { changedConfigs, textIn } from '../../../../base/configs/storedConfigs.ts';
import type { ConfigChanges, StoredConfigs } from '../../../../base/configs/storedConfigs.ts';
import {
  CONFIG_CHANGES,
  type ConfigChanges as ConfigTexts,
} from '../../../../protocol/http/common.ts';
import {
  boolean,
  count,
  invalid,
  integer,
  object,
  optional,
} from '../../../../protocol/http/schema.ts';
import { CONFIGS, SEGMENTS, TOPIC, TOPICS } from '../../../../protocol/http/topics.ts';
import type { Configs, Segments, Topic, Topics } from '../../../../protocol/http/topics.ts';
import { orNull } from '../../../../base/orNull.ts';
import type { SegmentStatus } from '../../../services/topicView.ts';
import { factorOf } from '../../../state/replicationFactor.ts';
import { builtInOf, canonicalValue, invalidConfig } from '../../kafka/configs.ts';
import { replicationOf } from '../../kafka/replicaAssignments.ts';
import type { Call } from '../call.ts';
import { TOPIC_NAME, partitionsOf } from '../names.ts';
import { route } from '../route.ts';

const SEGMENT_COUNT_MAX = 1000;
const NAMED = { topic: TOPIC_NAME };
const CHANGES = {
  partitions: optional(integer(1, TOPIC_PARTITIONS_MAX)),
  replicationFactor: optional(integer(1, 5)),
  configs: optional(CONFIG_CHANGES, 'By their Kafka names. null restores the default.'),
};

export const TOPIC_ROUTES = {
  listTopics: route({
    method: 'GET',
    path: '/topics',
    summary: 'Lists the topics that the caller may describe.',
    response: TOPICS,
    handle: listTopics,
  }),
  createTopic: route({
    method: 'POST',
    path: '/topics',
    summary: 'Creates a topic.',
    body: object({ name: TOPIC_NAME, ...CHANGES }),
    async handle({ services, principal }, _, { name, partitions, replicationFactor, configs }) {
      await services.topics.creator(principal, name).create({
        partitions: partitions ?? services.context.limits.defaultPartitions ?? 1,
        ...(replicationFactor !== undefined &&
          replicationOf(services.node.metadata, replicationFactor)),
        configs: changedConfigs({}, changesOf(configs)),
        ifNotExists: false,
      });
    },
  }),
  describeTopic: route({
    method: 'GET',
    path: '/topics/{topic}',
    summary: 'Describes a topic and its partitions.',
    params: NAMED,
    response: TOPIC,
    handle: (call, { topic }) => describeTopic(call, topic),
  }),
  alterTopic: route({
    method: 'PATCH',
    path: '/topics/{topic}',
    summary: 'Changes configs, the partition count or the replication factor.',
    params: NAMED,
    body: object({
      ...CHANGES,
      force: optional(
        boolean,
        'Adds partitions even if deleted keys would come back, or cancelled jobs would run.',
      ),
    }),
    async handle({ services, principal }, { topic }, { configs, force = false, ...layout }) {
      if (force && layout.partitions === undefined)
        throw invalid('body.force needs more partitions');
      const changes = changesOf(configs);
      await services.topics.alter(principal, {
        name: topic,
        ...layout,
        changes,
        protectsKeys: !force,
      });
    },
  }),
  deleteTopic: route({
    method: 'DELETE',
    path: '/topics/{topic}',
    summary: 'Deletes a topic and its records.',
    params: NAMED,
    async handle({ services, principal }, { topic }) {
      await services.topics.delete(principal, topic);
    },
  }),
  describeConfigs: route({
    method: 'GET',
    path: '/topics/{topic}/configs',
    summary: 'Lists the configs that apply to a topic.',
    params: NAMED,
    response: CONFIGS,
    async handle(call, { topic }) {
      await call.services.node.catchUp();
      return configsOf(call, await call.services.topics.overrides(call.principal, topic));
    },
  }),
  listSegments: route({
    method: 'GET',
    path: '/topics/{topic}/partitions/{partition}/segments',
    summary: 'Lists the newest segments of a partition, and where their replicas are.',
    params: {
      ...NAMED,
      partition: count,
      limit: optional(integer(1, SEGMENT_COUNT_MAX), 'Default: 100.'),
    },
    response: SEGMENTS,
    async handle({ services: { topics }, principal }, { topic, partition, limit = 100 }) {
      const view = topics.view(principal, topic);
      const found = await view.find();
      const { nodes } = await topics.metadata(principal, { topics: [] });
      return {
        nodes: nodes.map(({ nodeId, zone, isAlive }) => ({ nodeId, zone, isAlive })),
        total: found.partitions[partition]?.segments.length ?? 0,
        segments: partitionsOf(found, partition)
          .flatMap((each) => view.segments(each, limit))
          .map(segmentOf),
      };
    },
  }),
  describeDefaults: route({
    method: 'GET',
    path: '/topic-defaults',
    summary: 'Lists the configs of topics that set none of their own.',
    response: CONFIGS,
    async handle(call) {
      await call.services.node.catchUp();
      return configsOf(call, {});
    },
  }),
  alterDefaults: route({
    method: 'PATCH',
    path: '/topic-defaults',
    summary: 'Changes the default configs of all topics.',
    body: object({ configs: CHANGES.configs }),
    handle: ({ services, principal }, _, { configs }) =>
      services.topics.configEditor(principal, undefined).alter({ changes: changesOf(configs) }),
  }),
};

async function listTopics({ services, principal }: Call): Promise<Topics> {
  await services.node.catchUp();
  const topics: Topics['topics'][number][] = [];
  const listing = visitEach(
    services.topics.list(principal),
    (view) => {
      const layout = view.layout();
      if (layout === undefined) return;
      const { name, partitions, factor } = layout;
      topics.push({
        name,
        partitionCount: partitions.length,
        replicationFactor: factor,
        offlinePartitions: partitions.filter((each) => each.advertisedLeader === null).length,
      });
    },
    () => topics.at(-1)?.partitionCount ?? 1,
  );
  await inTurns(services.context.clock, listing);
  return { topics };
}

async function describeTopic({ services, principal }: Call, topic: string): Promise<Topic> {
  const view = services.topics.view(principal, topic);
  await services.node.catchUp();
  const found = await view.find();
  const partitions = (view.layout()?.partitions ?? []).map(
    async ({ partition, leader, advertisedLeader, replicaNodes, logStartOffset }) => {
      const offsets = services.fetch.offsets(principal, { topic, partition });
      const end = advertisedLeader === null ? null : await orNull(offsets.at({ type: 'latest' }));
      return {
        partition,
        leader: leader ?? null,
        replicas: replicaNodes,
        logStartOffset,
        highWatermark: end?.offset ?? null,
        offsetCount: end && offsets.count(logStartOffset, end.offset),
      };
    },
  );
  return {
    name: topic,
    replicationFactor: factorOf(found),
    createdAtMs: found.createdAtMs,
    operations: services.access.operations(principal, 'topic', topic),
    partitions: await Promise.all(partitions),
  };
}

function configsOf({ services }: Call, own: StoredConfigs): Configs {
  const configs = TOPIC_CONFIG_NAMES.map((name): Configs['configs'][number] => {
    const set = textIn(own, name);
    const common = textIn(services.node.metadata.topicDefaults, name);
    return {
      name,
      value: set ?? common ?? builtInOf(services, name) ?? '',
      source: set !== undefined ? 'topic' : common !== undefined ? 'cluster' : 'built-in',
      hasEffect: name in HONOURED_CONFIGS,
      help: TOPIC_CONFIGS[name].help,
    };
  });
  return { configs };
}

function changesOf(configs: ConfigTexts = {}): ConfigChanges {
  return Object.fromEntries(
    Object.entries(configs).map(([name, value]) => {
      if (value !== null) return [name, canonicalValue(name, String(value))];
      if (!Object.hasOwn(TOPIC_CONFIGS, name))
        throw invalidConfig(`there is no topic config ${name}`);
      return [name, null];
    }),
  );
}

function segmentOf(segment: SegmentStatus): Segments['segments'][number] {
  const { segmentId, state, baseOffset, endOffset, sizeBytes, openedAtMs, isUnderReplicated } =
    segment;
  return {
    segmentId,
    state,
    baseOffset,
    endOffset,
    sizeBytes,
    openedAtMs,
    isUnderReplicated,
    leader: segment.leader.nodeId,
    replicas: segment.ensemble.map(({ nodeId }) => nodeId),
    incomplete: segment.partialPlaces.map(({ nodeId }) => nodeId),
    damaged: segment.damagedNodes,
  };
}
