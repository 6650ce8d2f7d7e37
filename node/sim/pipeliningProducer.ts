/**
 * A Kafka producer without idempotence that has many batches in flight, as librdkafka has by
 * default. It never retries, so the log shows exactly what the nodes did. It refreshes its metadata
 * at any time, and changes leaders in the middle of a burst.
 */
import { assertDefined } from '../../base/assert.ts';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { isWalrusError } from '../../base/errors.ts';
import { between, chance, pick } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import { DISAGREEMENT_MS_MAX } from '../log/append/leaderHistory.ts';
import { PIPELINED_TIMEOUT_MS } from './checkers/appendOrder.ts';
import type { NamedLeader, PipelinedBatch } from './checkers/appendOrder.ts';
import { clientAddressOf } from './simClients.ts';
import type { SimClients } from './simClients.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import { SimKafkaClient } from './simKafkaClient.ts';
import { machineOf } from './stage.ts';

const BURST_COUNT_MAX = 8;
const PAUSE_MS_MAX = 300;
const REFRESH_PROBABILITY = 0.3;

export interface PipeliningProducerOptions {
  readonly cluster: SimCluster;
  readonly clients: SimClients;
  readonly random: Random;
  readonly topic: string;
  readonly name: string;
  /** How long it stays idle after its first Metadata response. */
  readonly idleMs: number;
  readonly acks: PipelinedBatch['acks'];
  readonly batchCount: number;
  /** With the name of a library, it does not refresh its metadata, and relies on redirects (O9). */
  readonly software?: string;
}

export class PipeliningProducer {
  readonly sent: PipelinedBatch[] = [];
  /** What Metadata has said. */
  readonly named: NamedLeader[] = [];
  readonly #options: PipeliningProducerOptions;
  readonly #connections = new Map<Machine, SimKafkaClient>();
  /** The leader according to Metadata. */
  #leader: Machine | undefined;
  /** When it last left each leader. */
  readonly #leftMs = new Map<Machine | undefined, number>();
  #stint = 0;
  #pendingCount = 0;

  constructor(options: PipeliningProducerOptions) {
    this.#options = options;
  }

  get isDone(): boolean {
    return this.sent.length === this.#options.batchCount && this.#pendingCount === 0;
  }

  /** Sends bursts of batches until all are sent. */
  start(): void {
    const { cluster, random, batchCount, idleMs, software } = this.#options;
    if (this.sent.length === batchCount) return;
    const isIdle = cluster.scheduler.nowMs < (this.named[0]?.atMs ?? Infinity) + idleMs;
    const isDue = !isIdle && software === undefined && chance(random, REFRESH_PROBABILITY);
    if (this.#leader === undefined || isDue) this.#await(this.#refresh());
    for (let left = between(random, 1, BURST_COUNT_MAX); left > 0 && !isIdle; left -= 1)
      this.#send();
    cluster.scheduler.schedule(between(random, 20, PAUSE_MS_MAX), () => this.start());
  }

  #connectionTo(machine: Machine): SimKafkaClient {
    const known = this.#connections.get(machine);
    if (known?.isClosed === false) return known;
    const connection = new SimKafkaClient(this.#options.clients.streams, clientAddressOf(machine));
    this.#connections.set(machine, connection);
    const { software: clientSoftwareName } = this.#options;
    if (clientSoftwareName !== undefined)
      this.#await(connection.call(KAFKA_APIS.ApiVersions, 3, { clientSoftwareName }));
    return connection;
  }

  async #refresh(): Promise<void> {
    const { cluster, random, topic } = this.#options;
    const connection = this.#connectionTo(pick(random, cluster.machines));
    const askedMs = cluster.scheduler.nowMs;
    const { topics } = await connection.call(KAFKA_APIS.Metadata, 1, { topics: [{ name: topic }] });
    const leaderId = topics[0]?.partitions[0]?.leaderId;
    if (leaderId !== undefined)
      this.named.push({ leaderId, askedMs, atMs: cluster.scheduler.nowMs });
    this.#follow(machineOf(cluster, leaderId ?? 0));
  }

  #follow(leader: Machine | undefined): void {
    if (leader === this.#leader) return;
    const { nowMs } = this.#options.cluster.scheduler;
    const isBusy = this.#leader !== undefined;
    this.#send();
    const isBack = nowMs - (this.#leftMs.get(leader) ?? -Infinity) < DISAGREEMENT_MS_MAX;
    if (isBack && this.#options.software === undefined) this.#stint += 1;
    this.#leftMs.set(this.#leader, nowMs);
    this.#leader = leader;
    if (isBusy) this.#send();
  }

  #send(): void {
    if (this.#leader === undefined || this.sent.length === this.#options.batchCount) return;
    const connection = this.#connectionTo(this.#leader);
    const { cluster, topic, name, acks } = this.#options;
    const sentMs = cluster.scheduler.nowMs;
    const batch: PipelinedBatch = {
      value: `${name}${this.sent.length}`,
      stint: this.#stint,
      acks,
      connection,
      response: null,
    };
    this.sent.push(batch);
    const builder = new RecordBatchBuilder({ maxBytes: 1024 });
    builder.appendValue(encodeUtf8(batch.value), 0);
    const topicData = [{ name: topic, partitionData: [{ index: 0, records: builder.finish() }] }];
    const request = { acks, timeoutMs: PIPELINED_TIMEOUT_MS, topicData };
    if (acks === 0) {
      connection.send(KAFKA_APIS.Produce, 10, request);
      return;
    }
    const answered = connection.call(KAFKA_APIS.Produce, 10, request).then(({ responses }) => {
      const partition = assertDefined(
        responses[0]?.partitionResponses[0],
        'A batch has a response',
      );
      batch.response = { ...partition, afterMs: cluster.scheduler.nowMs - sentMs };
      const announced = machineOf(cluster, partition.currentLeader.leaderId);
      if (announced !== undefined) this.#follow(announced);
    });
    this.#await(answered);
  }

  #await(request: Promise<unknown>): void {
    this.#pendingCount += 1;
    void request
      .catch((error: unknown) => {
        if (isWalrusError(error)) this.#leader = undefined;
        else this.#options.cluster.bugs.push(error);
      })
      .finally(() => (this.#pendingCount -= 1));
  }
}
