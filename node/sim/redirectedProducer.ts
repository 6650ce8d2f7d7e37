/**
 * An idempotent Kafka producer that looks for a new leader only after a redirect (O9). It retries
 * nothing else, so it suits runs in which no node fails.
 */
import { assertDefined } from '../../base/assert.ts';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { between, pick } from '../../base/system/random.ts';
import { KAFKA_ERROR } from '../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import type { ProducerIdentity } from '../../protocol/producerPipeline.ts';
import { stampProducer } from '../../protocol/producerStamp.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import { PIPELINED_TIMEOUT_MS, type PipelinedBatch } from './checkers/appendOrder.ts';
import type { PipeliningProducerOptions } from './pipeliningProducer.ts';
import { clientAddressOf } from './simClients.ts';
import { SimKafkaClient } from './simKafkaClient.ts';
import { machineOf } from './stage.ts';

const { ApiVersions, InitProducerId, Metadata, Produce } = KAFKA_APIS;
const IN_FLIGHT_MAX = 5;
const PAUSE_MS_MAX = 600;

type Options = Omit<PipeliningProducerOptions, 'idleMs' | 'acks'>;

export class RedirectedProducer {
  /** Each batch with its first response that was not a redirect. */
  readonly sent: PipelinedBatch[] = [];
  readonly named = [];
  readonly #options: Options;
  readonly #connections = new Map<number, SimKafkaClient>();
  #identity: ProducerIdentity = { producerId: -1, producerEpoch: -1 };
  #leaderId = -1;

  constructor(options: Options) {
    this.#options = options;
  }

  get isDone(): boolean {
    return this.sent.length >= this.#options.batchCount;
  }

  start(): void {
    if (this.isDone) return;
    const { cluster, random } = this.#options;
    this.#step().then(
      () => cluster.scheduler.schedule(between(random, 20, PAUSE_MS_MAX), () => this.start()),
      (error: unknown) => cluster.bugs.push(error),
    );
  }

  async #step(): Promise<void> {
    const { cluster, random, topic } = this.#options;
    const anyNode = await this.#connect(pick(random, cluster.machines).nodeId);
    if (this.#leaderId < 0) {
      const { topics } = await anyNode.call(Metadata, 1, { topics: [{ name: topic }] });
      this.#leaderId = topics[0]?.partitions[0]?.leaderId ?? -1;
    } else if (this.#identity.producerId < 0) {
      this.#identity = await anyNode.call(InitProducerId, 1, { transactionalId: null });
    } else await this.#sendBurst(await this.#connect(this.#leaderId));
  }

  async #sendBurst(connection: SimKafkaClient): Promise<void> {
    const length = between(this.#options.random, 1, IN_FLIGHT_MAX);
    const burst = Array.from({ length }, (_, at) => this.#send(connection, this.sent.length + at));
    this.sent.push(...(await Promise.all(burst)).filter((batch) => batch !== null));
  }

  /** @returns null if the batch is redirected. */
  async #send(connection: SimKafkaClient, sequence: number): Promise<PipelinedBatch | null> {
    const { cluster, topic, name } = this.#options;
    const value = `${name}${sequence}`;
    const builder = new RecordBatchBuilder({ maxBytes: 1024 });
    builder.appendValue(encodeUtf8(value), 0);
    const records = builder.finish();
    stampProducer(records, this.#identity, sequence);
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
    const request = { acks: -1, timeoutMs: PIPELINED_TIMEOUT_MS, topicData };
    const sentMs = cluster.scheduler.nowMs;
    const { responses } = await connection.call(Produce, 10, request);
    const partition = assertDefined(responses[0]?.partitionResponses[0], 'A batch has a response');
    if (partition.errorCode === KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER) {
      this.#leaderId = -1;
      return null;
    }
    const response = { ...partition, afterMs: cluster.scheduler.nowMs - sentMs };
    return { value, acks: -1, connection, stint: 0, response };
  }

  async #connect(nodeId: number): Promise<SimKafkaClient> {
    const known = this.#connections.get(nodeId);
    if (known?.isClosed === false) return known;
    const { cluster, clients } = this.#options;
    const machine = assertDefined(machineOf(cluster, nodeId), 'Only nodes are named');
    const connection = new SimKafkaClient(clients.streams, clientAddressOf(machine));
    this.#connections.set(nodeId, connection);
    await connection.call(ApiVersions, 3, { clientSoftwareName: 'apache-kafka-java' });
    return connection;
  }
}
