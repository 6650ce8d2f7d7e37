/** A simulated cluster of five nodes with one partition, for tests through Kafka's protocol. */
import { assert, assertDefined } from '../../base/assert.ts';
import type { AnyKafkaApi } from '../../protocol/kafka/api.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import type { AnswerOf, SentBy } from '../../protocol/kafka/clientFrames.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import { SimClients, clientAddressOf } from '../sim/simClients.ts';
import { SimCluster } from '../sim/simCluster.ts';
import type { Machine } from '../sim/simCluster.ts';
import { SimKafkaClient } from '../sim/simKafkaClient.ts';
import type { SegmentRecord } from '../state/types.ts';
import { SERVED } from '../frontends/kafka/handlers.ts';

export const TOPIC = 'orders';
const NODE_COUNT = 5;

export class KafkaCluster {
  readonly cluster = new SimCluster({
    seed: 1,
    nodeCount: NODE_COUNT,
    config: { maxSegmentEntries: 4 },
  });
  readonly clients = new SimClients(this.cluster, { autoCreateTopics: true });
  readonly machines = this.cluster.machines;

  /** @param recordCount - The record at offset N has the timestamp 1000 + 10 N. */
  async start(recordCount: number, replicationFactor = 3): Promise<this> {
    await this.cluster.startAll();
    const knowsAll = ({ parts }: Machine): boolean =>
      parts?.session.aliveNodeIds.size === NODE_COUNT;
    await this.cluster.runUntil(() => this.machines.every(knowsAll), 10_000);
    await this.call(KAFKA_APIS.CreateTopics, {
      topics: [{ name: TOPIC, numPartitions: 1, replicationFactor }],
    });
    for (let i = 0; i < recordCount; i += 1) await this.produce(1000 + 10 * i);
    await this.cluster.run(200);
    return this;
  }

  /** The node with this id, or any that runs. */
  node(id?: number): Machine {
    const found = this.machines.find(({ nodeId, isRunning }) =>
      id === undefined ? isRunning : nodeId === id,
    );
    return assertDefined(found, 'The node exists');
  }

  segments(): SegmentRecord[] {
    const metadata = assertDefined(this.node().parts, 'The node runs').metadata.state;
    return [...metadata.segments.values()].filter(({ topic }) => topic === TOPIC);
  }

  /** Sends a request, by default in the newest version. */
  async call<Api extends AnyKafkaApi>(
    api: Api,
    request: SentBy<Api>,
    { to = this.node(), version = SERVED.get(api.key)?.versions[1] ?? 0 } = {},
  ): Promise<AnswerOf<Api>> {
    const client = new SimKafkaClient(this.clients.streams, clientAddressOf(to));
    const response = await this.cluster.settled(client.call(api, version, request));
    client.stream.end();
    return response;
  }

  async produce(timestampMs: number, to = this.node()): Promise<void> {
    const builder = new RecordBatchBuilder({ maxBytes: 1000 });
    builder.appendValue(new Uint8Array(100), timestampMs);
    const topicData = [{ name: TOPIC, partitionData: [{ records: builder.finish() }] }];
    const { responses } = await this.call(
      KAFKA_APIS.Produce,
      { acks: -1, timeoutMs: 5000, topicData },
      { to, version: 12 },
    );
    assert(responses[0]?.partitionResponses[0]?.errorCode === 0, 'The record is stored');
  }
}
