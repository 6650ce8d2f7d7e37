/** A simulated cluster, with shorthands for Kafka requests about topics and their configs. */
import { assertDefined } from '../../base/assert.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { splitBatches } from '../../protocol/recordBatch.ts';
import { clientAddressOf } from '../sim/simClients.ts';
import { SimKafkaClient } from '../sim/simKafkaClient.ts';
import { SecuredNode } from './securedNode.ts';

const { CreateTopics, DescribeConfigs, Fetch, Produce } = KAFKA_APIS;

export type Configs = Readonly<Record<string, string | null>>;

/** Configs as Kafka's requests list them. */
export function listed(configs: Configs): { name: string; value: string | null }[] {
  return Object.entries(configs).map(([name, value]) => ({ name, value }));
}

export class ConfiguredCluster extends SecuredNode {
  #topicCount = 0;

  constructor(nodeCount: number, options: ConstructorParameters<typeof SecuredNode>[1] = {}) {
    super('off', { nodeCount, config: { metadataVoters: 3 }, ...options });
  }

  /** A new connection to a node. */
  connect(index: number): SimKafkaClient {
    const machine = assertDefined(this.cluster.machines[index], 'The node exists');
    return new SimKafkaClient(this.clients.streams, clientAddressOf(machine));
  }

  /** Sends a request over a new connection to a node. */
  via(index = 0): SimKafkaClient['call'] {
    const client = this.connect(index);
    return (api, version, request) => this.wait(client.call(api, version, request));
  }

  /** Creates a topic with a new name. */
  async create(configs: Configs, fields: object = {}) {
    this.#topicCount += 1;
    const topic = {
      name: `topic-${this.#topicCount}`,
      numPartitions: -1,
      replicationFactor: -1,
      configs: listed(configs),
      ...fields,
    };
    const { topics } = await this.via()(CreateTopics, 7, { topics: [topic] });
    return assertDefined(topics[0], 'A topic has a result');
  }

  /** The configs from one source, by default the topic, as another node describes them. */
  async configs(resourceName: string, source = 1, resourceType = 2): Promise<Configs> {
    const resources = [{ resourceType, resourceName, configurationKeys: null }];
    const { results } = await this.via(1)(DescribeConfigs, 4, { resources });
    const found = results
      .flatMap(({ configs }) => configs)
      .filter(({ configSource }) => configSource === source);
    return Object.fromEntries(found.map(({ name, value }) => [name, value]));
  }

  async produce(name: string, records: Uint8Array, { acks = -1, node = 0 } = {}) {
    const topicData = [{ name, partitionData: [{ index: 0, records }] }];
    const { responses } = await this.via(node)(Produce, 9, { acks, timeoutMs: 5000, topicData });
    return assertDefined(responses[0]?.partitionResponses[0], 'A partition has a result');
  }

  /** Fetches batches with a consumer's default limit of 1 MiB. */
  async fetch(topic: string, { fetchOffset = 0, node = 0 } = {}): Promise<Uint8Array[]> {
    const topics = [
      { topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 2 ** 20 }] },
    ];
    const { responses } = await this.via(node)(Fetch, 11, { maxWaitMs: 1000, minBytes: 1, topics });
    return splitBatches(responses[0]?.partitions[0]?.records ?? new Uint8Array(0));
  }
}
