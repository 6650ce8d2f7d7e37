/**
 * A transactional Kafka producer in a simulated cluster. It retries nothing, and returns error
 * codes.
 */
import { assertDefined } from '../../base/assert.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { keyedBatch } from '../compaction/testing/keyedBatches.ts';
import type { ConfiguredCluster } from './configuredCluster.ts';

const { AddOffsetsToTxn, AddPartitionsToTxn, EndTxn, InitProducerId, Produce, TxnOffsetCommit } =
  KAFKA_APIS;

export class KafkaTransactor {
  readonly transactionalId: string;
  /** The index of the node that gets its requests. */
  node = 0;
  producer = { producerId: -1, producerEpoch: -1 };
  readonly #world: ConfiguredCluster;
  /** Of KIP-890. */
  readonly #isVersion2: boolean;
  readonly #sequences = new Map<string, number>();

  constructor(world: ConfiguredCluster, transactionalId: string, version: number) {
    this.#world = world;
    this.transactionalId = transactionalId;
    this.#isVersion2 = version === 2;
  }

  get #claim() {
    return { transactionalId: this.transactionalId, ...this.producer };
  }

  #adopt({
    errorCode,
    producerId,
    producerEpoch,
  }: { errorCode: number } & KafkaTransactor['producer']): number {
    if (errorCode !== 0 || producerId < 0) return errorCode;
    this.producer = { producerId, producerEpoch };
    this.#sequences.clear();
    return 0;
  }

  async init(transactionTimeoutMs = 60_000): Promise<number> {
    return this.#adopt(
      await this.#world.via(this.node)(InitProducerId, 5, { ...this.#claim, transactionTimeoutMs }),
    );
  }

  /** Writes a record, given as `key=value`, to partition 0. */
  async send(topic: string, pair: string): Promise<number> {
    const added = this.#isVersion2 ? 0 : await this.add(topic);
    return added === 0 ? await this.produce(topic, this.batch(topic, pair)) : added;
  }

  async add(name: string): Promise<number> {
    const { resultsByTopicV3AndBelow: results } = await this.#world.via(this.node)(
      AddPartitionsToTxn,
      3,
      {
        v3AndBelowTransactionalId: this.transactionalId,
        v3AndBelowProducerId: this.producer.producerId,
        v3AndBelowProducerEpoch: this.producer.producerEpoch,
        v3AndBelowTopics: [{ name, partitions: [0] }],
      },
    );
    return assertDefined(results[0]?.resultsByPartition[0], 'A partition has a result')
      .partitionErrorCode;
  }

  /** The next batch for a topic. */
  batch(topic: string, pair: string): Uint8Array {
    const [key = '', value = null] = pair.split('=');
    const baseSequence = this.#sequences.get(topic) ?? 0;
    this.#sequences.set(topic, baseSequence + 1);
    return keyedBatch([{ key, value }], { ...this.producer, baseSequence, isTransactional: true });
  }

  async produce(name: string, records: Uint8Array): Promise<number> {
    const topicData = [{ name, partitionData: [{ index: 0, records }] }];
    const request = { transactionalId: this.transactionalId, acks: -1, timeoutMs: 5000, topicData };
    const { responses } = await this.#world.via(this.node)(
      Produce,
      this.#isVersion2 ? 12 : 11,
      request,
    );
    return assertDefined(responses[0]?.partitionResponses[0], 'A partition has a result').errorCode;
  }

  async sendOffset(groupId: string, name: string, committedOffset: number): Promise<number> {
    const call = this.#world.via(this.node);
    if (!this.#isVersion2) await call(AddOffsetsToTxn, 4, { ...this.#claim, groupId });
    const request = {
      ...this.#claim,
      groupId,
      topics: [{ name, partitions: [{ committedOffset }] }],
    };
    const { topics } = await call(TxnOffsetCommit, this.#isVersion2 ? 5 : 4, request);
    return assertDefined(topics[0]?.partitions[0], 'A partition has a result').errorCode;
  }

  async end(outcome: 'commit' | 'abort', client = this.#world.connect(this.node)): Promise<number> {
    const request = { ...this.#claim, committed: outcome === 'commit' };
    const response = client.call(EndTxn, this.#isVersion2 ? 5 : 4, request);
    return this.#adopt(await this.#world.wait(response));
  }
}
