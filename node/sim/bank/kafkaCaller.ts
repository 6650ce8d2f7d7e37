/** A Kafka client that uses any node, and gives up on a request that takes too long. */
import { assertDefined } from '../../../base/assert.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { between, chance, pick } from '../../../base/system/random.ts';
import type { Random } from '../../../base/system/random.ts';
import type { AnyKafkaApi } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import type { AnswerOf, SentBy } from '../../../protocol/kafka/clientFrames.ts';
import { withoutMarkers } from '../../../protocol/marker.ts';
import { endOffsetOf } from '../../../protocol/recordBatch.ts';
import { recordsIn } from '../../compaction/testing/keyedBatches.ts';
import type { SimPartition } from '../clientPort.ts';
import { Violation } from '../history.ts';
import { clientAddressOf } from '../simClients.ts';
import type { SimClients } from '../simClients.ts';
import type { Machine, SimCluster } from '../simCluster.ts';
import { SimKafkaClient } from '../simKafkaClient.ts';
import type { Entry } from './books.ts';

const ANSWER_MS_MAX = 2500;
const RETRY_MS_MAX = 150;
const MOVE_PROBABILITY = 0.3;
/** No lower factor survives the loss of a disk, and no higher one lets every node leave. */
export const USUAL_FACTOR = 3;
/** The error code of a request without a response. */
export const NO_RESPONSE = -1000;

/** The codes after which Kafka's clients send the same request again. */
export const RETRIABLE: readonly number[] = [
  NO_RESPONSE,
  K.UNKNOWN_TOPIC_OR_PARTITION,
  K.LEADER_NOT_AVAILABLE,
  K.NOT_LEADER_OR_FOLLOWER,
  K.REQUEST_TIMED_OUT,
  K.COORDINATOR_LOAD_IN_PROGRESS,
  K.COORDINATOR_NOT_AVAILABLE,
  K.NOT_COORDINATOR,
  K.NOT_ENOUGH_REPLICAS,
  K.CONCURRENT_TRANSACTIONS,
  K.KAFKA_STORAGE_ERROR,
  K.UNSTABLE_OFFSET_COMMIT,
];

export interface BankWorld {
  readonly cluster: SimCluster;
  readonly clients: SimClients;
  readonly random: Random;
}

/** What one `read_committed` fetch has returned. */
export interface Page {
  readonly entries: readonly Entry[];
  readonly nextOffset: number;
  readonly highWatermark: number;
}

export class KafkaCaller {
  readonly #world: BankWorld;
  /** The only node that it uses; undefined: any. */
  readonly #pinned: Machine | undefined;
  #connection: SimKafkaClient | null = null;

  constructor(world: BankWorld, pinned?: Machine) {
    this.#world = world;
    this.#pinned = pinned;
  }

  get nowMs(): number {
    return this.#world.cluster.scheduler.nowMs;
  }

  /** Waits for a random time. */
  pause(maxMs: number): Promise<void> {
    const { cluster, random } = this.#world;
    return new Promise((resolve) => cluster.scheduler.schedule(between(random, 0, maxMs), resolve));
  }

  /** Sends one request at a time. @returns null without a response. */
  async call<Api extends AnyKafkaApi>(
    api: Api,
    version: number,
    request: SentBy<Api>,
  ): Promise<AnswerOf<Api> | null> {
    const connection = this.#connect();
    const { promise: late, resolve } = Promise.withResolvers<null>();
    const timer = this.#world.cluster.scheduler.schedule(ANSWER_MS_MAX, () => resolve(null));
    try {
      const response = await Promise.race([connection.call(api, version, request), late]);
      if (response === null) this.#disconnect();
      return response;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return null;
    } finally {
      timer.cancel();
    }
  }

  /** Repeats a request while its code is one of `retriable`. @returns the last code. */
  async persist(
    request: () => Promise<number | undefined>,
    retriable = RETRIABLE,
  ): Promise<number> {
    for (;;) {
      const code = (await request()) ?? NO_RESPONSE;
      if (!retriable.includes(code)) return code;
      await this.pause(RETRY_MS_MAX);
    }
  }

  /** Retries until the topic exists. */
  async createTopic(
    name: string,
    numPartitions: number,
    given: Record<string, string>,
  ): Promise<void> {
    const configs = Object.entries(given).map(([key, value]) => ({ name: key, value }));
    const topics = [{ name, numPartitions, replicationFactor: USUAL_FACTOR, configs }];
    const code = await this.persist(
      async () => (await this.call(KAFKA_APIS.CreateTopics, 7, { topics }))?.topics[0]?.errorCode,
      [...RETRIABLE, K.NOT_CONTROLLER],
    );
    if (code === 0 || code === K.TOPIC_ALREADY_EXISTS) return;
    throw new Violation('Progress', `${name} cannot be created: error ${code}`);
  }

  /** Fetches committed records, until a node responds. */
  async fetch(from: SimPartition, fetchOffset: number, partitionMaxBytes: number): Promise<Page> {
    const { topic, partition, log } = from;
    const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes }] }];
    let page: Page | undefined;
    const code = await this.persist(async () => {
      const request = { maxWaitMs: 200, minBytes: 1, isolationLevel: 1, topics };
      const found = (await this.call(KAFKA_APIS.Fetch, 11, request))?.responses[0]?.partitions[0];
      if (found?.errorCode !== 0) return found?.errorCode;
      const batches = found.records ?? new Uint8Array(0);
      page = {
        entries: recordsIn(withoutMarkers(batches))
          .filter(({ offset }) => offset >= fetchOffset)
          .map(({ offset, key, value }) => ({ log, offset, key: key ?? '', value })),
        nextOffset: batches.length === 0 ? fetchOffset : endOffsetOf(batches),
        highWatermark: found.highWatermark,
      };
      return 0;
    });
    if (code !== 0) throw new Violation('HighWatermark', `${log}@${fetchOffset}: error ${code}`);
    return assertDefined(page, 'A fetch has succeeded');
  }

  /** The last stable offset, once a node responds. */
  stableOffset(partition: SimPartition): Promise<number> {
    return this.offsetAt(partition, -1);
  }

  /** ListOffsets, until a node responds. */
  async offsetAt(
    { topic: name, partition, log }: SimPartition,
    timestamp: number,
  ): Promise<number> {
    const topics = [{ name, partitions: [{ partitionIndex: partition, timestamp }] }];
    let offset = 0;
    const code = await this.persist(async () => {
      const response = await this.call(KAFKA_APIS.ListOffsets, 7, { isolationLevel: 1, topics });
      const found = response?.topics[0]?.partitions[0];
      offset = found?.offset ?? 0;
      return found?.errorCode;
    }, [...RETRIABLE, K.OFFSET_NOT_AVAILABLE]);
    if (code !== 0) throw new Violation('StableOffset', `${log}: error ${code}`);
    return offset;
  }

  #connect(): SimKafkaClient {
    const { cluster, clients, random } = this.#world;
    if (this.#pinned === undefined && chance(random, MOVE_PROBABILITY)) this.#disconnect();
    if (this.#connection?.isClosed === false) return this.#connection;
    const machine = this.#pinned ?? pick(random, cluster.machines);
    this.#connection = new SimKafkaClient(clients.streams, clientAddressOf(machine));
    return this.#connection;
  }

  #disconnect(): void {
    this.#connection?.stream.destroy();
    this.#connection = null;
  }
}
