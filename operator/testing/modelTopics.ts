/** The topics of model clusters, as the client library shows them to one operator. */
import { assertDefined } from '../../base/assert.ts';
import { WalrusError } from '../../base/errors.ts';
import type { TopicMirror } from '../../base/cluster/mirrors.ts';
import { NUMERIC_CONFIG_NAMES } from '../../base/configs/storedConfigs.ts';
import type { StorageQuota, TopicChanges, TopicConfigUpdates } from '../../client/index.ts';
import type { TopicInfo } from '../../protocol/client/metadata.ts';
import type { MirroredTopic } from '../../protocol/client/mirrors.ts';
import type { TopicClient } from '../observe/topicClient.ts';
import type { ModelNodes } from '../plan/testing/nodes.ts';
import { modelConnection } from './modelConnection.ts';
import type { ConnectingWorld } from './modelConnection.ts';

interface ModelTopic {
  readonly info: TopicInfo;
  readonly configs: TopicConfigUpdates;
}

/** Of all clusters: they outlive operators. */
export class ModelTopics {
  readonly #topics = new Map<ModelNodes, Map<string, ModelTopic>>();
  /** What every change is refused with; null: they are done. */
  refusal: WalrusError | null = null;
  /** What every change fails with after it is done. */
  lostAnswer: WalrusError | null = null;
  /** Whether listings time out. */
  isSilent = false;
  /** Whether topics get more partitions only by force, as compacted ones with records do. */
  needsForce = false;
  /** The nodes' clock, which only tests move. */
  nowMs = 0;
  /** By topic id. */
  readonly mirrors = new Map<number, TopicMirror>();
  /** The limit and the usage of each prefix. */
  readonly quotas = new Map<string, number>();
  readonly usedBytes = new Map<string, number>();
  #lastId = 0;

  /** By name. */
  of(nodes: ModelNodes): Map<string, ModelTopic> {
    return this.#topics.getOrInsertComputed(nodes, () => new Map<string, ModelTopic>());
  }

  create(
    nodes: ModelNodes,
    name: string,
    { partitions = 1, replicas = 3 }: { partitions?: number; replicas?: number } = {},
  ): number {
    this.#lastId += 1;
    const info = { name, topicId: this.#lastId, replicas, ackQuorum: (replicas + 1) / 2 };
    const list = partitionsOf(partitions);
    this.of(nodes).set(name, { info: { ...info, partitions: list }, configs: {} });
    return this.#lastId;
  }

  alter(nodes: ModelNodes, name: string, { partitions, configs, force }: TopicChanges): void {
    if (this.needsForce && partitions !== undefined && force !== true) {
      throw new WalrusError('INVALID_CONFIG', 'Force the change', {
        details: { isForceable: true },
      });
    }
    const { info, configs: before } = topicOf(this.of(nodes), name);
    const grown = partitions === undefined ? info.partitions : partitionsOf(partitions);
    const next = { info: { ...info, partitions: grown }, configs: { ...before, ...configs } };
    this.of(nodes).set(name, next);
  }

  #mirrored(nodes: ModelNodes): MirroredTopic[] {
    return [...this.of(nodes)].flatMap(([topic, { info }]) => {
      const { topicId, partitions } = info;
      const mirror = this.mirrors.get(topicId);
      return mirror === undefined
        ? []
        : { topic, topicId, partitionCount: partitions.length, mirror };
    });
  }

  #list(nodes: ModelNodes): TopicInfo[] {
    if (this.isSilent) throw new WalrusError('TIMED_OUT', 'The nodes do not answer');
    return [...this.of(nodes).values()].map(({ info }) => info);
  }

  #listQuotas(): StorageQuota[] {
    return [...this.quotas].map(([prefix, limitBytes]) => {
      const usedBytes = this.usedBytes.get(prefix) ?? 0;
      return { prefix, limitBytes, usedBytes, isFull: usedBytes >= limitBytes };
    });
  }

  /** A connection of one process. */
  connect(
    addresses: readonly string[],
    world: ConnectingWorld,
    onAct: (what: string, nodes: ModelNodes) => void,
  ): TopicClient {
    const ask = modelConnection(addresses, world);
    const act = async <T>(what: string, action: (nodes: ModelNodes) => T): Promise<T> =>
      ask((nodes) => {
        if (this.refusal !== null) throw this.refusal;
        onAct(what, nodes);
        const result = action(nodes);
        if (this.lostAnswer !== null) throw this.lostAnswer;
        return result;
      });
    return {
      abort: () => undefined,
      admin: {
        listTopics: () => ask((nodes) => this.#list(nodes)),
        describeTopicConfigs: (name) => ask((nodes) => described(topicOf(this.of(nodes), name))),
        describeTopic: (name) => ask((nodes) => describeWhole(topicOf(this.of(nodes), name))),
        listStorageQuotas: () => ask(() => this.#listQuotas()),
        setStorageQuota: (prefix, limitBytes) =>
          act(`set quota ${prefix}`, (nodes) => {
            if (limitBytes === null) this.quotas.delete(prefix);
            else this.quotas.set(prefix, limitBytes);
            nodes.storageQuotas = this.#listQuotas();
          }),
        createTopic: ({ name, configs = {}, partitions = 1, replicationFactor = 3 }) =>
          act(`create topic ${name}`, (nodes) => {
            const topicId = this.create(nodes, name, { partitions, replicas: replicationFactor });
            this.alter(nodes, name, { configs });
            return { topicId, isNew: true };
          }),
        alterTopic: (name, changes) =>
          act(`alter topic ${name}`, (nodes) => this.alter(nodes, name, changes)),
        listMirrors: () => ask((nodes) => ({ nowMs: this.nowMs, topics: this.#mirrored(nodes) })),
        failOverMirror: (name) =>
          act(`fail over ${name}`, (nodes) => {
            const found = assertDefined(
              this.#mirrored(nodes).find(({ topic }) => topic === name),
              'The topic is mirrored',
            );
            this.mirrors.set(found.topicId, { ...found.mirror, state: 'FailedOver' });
            return found;
          }),
        deleteTopic: (name) =>
          act(`delete topic ${name}`, (nodes) => void this.of(nodes).delete(name)),
      },
    };
  }
}

function partitionsOf(count: number): TopicInfo['partitions'] {
  return Array.from({ length: count }, (_, partition) => ({
    partition,
    leader: undefined,
    segmentId: 0 as never,
    logStartOffset: 0 as never,
  }));
}

function topicOf(topics: ReadonlyMap<string, ModelTopic>, name: string): ModelTopic {
  const topic = topics.get(name);
  if (topic === undefined) throw new WalrusError('TOPIC_NOT_FOUND', `No topic ${name}`);
  return topic;
}

function describeWhole(
  topic: ModelTopic,
): Awaited<ReturnType<TopicClient['admin']['describeTopic']>> {
  const partitions = topic.info.partitions.map((each) => ({ ...each, segments: [] }));
  return { ...topic.info, createdAtMs: 0, partitions, settings: described(topic) };
}

function described({
  configs,
}: ModelTopic): Awaited<ReturnType<TopicClient['admin']['describeTopicConfigs']>> {
  const entries = NUMERIC_CONFIG_NAMES.map((name) => {
    const value = configs[name] ?? null;
    const known = value === null ? { value: 1000, source: 'built-in' } : { value, source: 'topic' };
    return [name, known];
  });
  return Object.fromEntries(entries) as Awaited<
    ReturnType<TopicClient['admin']['describeTopicConfigs']>
  >;
}
