/** Writes one partition without idempotence, reads each record back, and commits its offset. */
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { KafkaCaller } from '../bank/kafkaCaller.ts';
import type { BankWorld } from '../bank/kafkaCaller.ts';
import type { SimPartition } from '../clientPort.ts';
import { Violation } from '../history.ts';
import { readLog } from '../store/administration.ts';
import { StickyClient } from './stickyClient.ts';

const { Fetch, FindCoordinator, Metadata, OffsetCommit, Produce } = KAFKA_APIS;

/** More than a packet. */
const VALUE = 'v'.repeat(2000);
const PAUSE_MS_MAX = 500;
const REQUEST_TIMEOUT_MS = 30_000;

export class Application {
  readonly at: SimPartition;
  /** The step in progress, and when its record was first sent; null between two records. */
  pending: { readonly step: string; readonly sinceMs: number } | null = null;
  readonly #world: BankWorld;
  readonly #producer: StickyClient;
  readonly #consumer: StickyClient;
  readonly #committer: StickyClient;
  #count = 0;

  constructor(world: BankWorld, at: SimPartition) {
    this.at = at;
    this.#world = world;
    const leader = async (caller: KafkaCaller): Promise<number | undefined> => {
      const response = await caller.call(Metadata, 9, { topics: [{ name: at.topic }] });
      return response?.topics[0]?.partitions[at.partition]?.leaderId;
    };
    this.#producer = new StickyClient(world, leader);
    this.#consumer = new StickyClient(world, leader);
    this.#committer = new StickyClient(
      world,
      async (caller) => (await caller.call(FindCoordinator, 3, { key: at.log }))?.nodeId,
    );
  }

  async run(isOver: () => boolean): Promise<void> {
    const caller = new KafkaCaller(this.#world);
    for (; !isOver(); this.#count += 1) {
      const sinceMs = caller.nowMs;
      this.pending = { step: 'produce', sinceMs };
      const offset = await this.#produce();
      this.pending = { step: 'fetch', sinceMs };
      await this.#fetch(offset);
      this.pending = { step: 'commit', sinceMs };
      await this.#commit(offset + 1);
      this.pending = null;
      await caller.pause(PAUSE_MS_MAX);
    }
  }

  /** @throws {Violation} AppendOrder unless the log has every record, and retries only in a row. */
  async check(): Promise<void> {
    const keys = (await readLog(this.#world, this.at)).entries.map(({ key }) => Number(key));
    const distinct = keys.filter((key, index) => key !== keys[index - 1]);
    if (distinct.length !== this.#count || distinct.some((key, index) => key !== index))
      throw new Violation('AppendOrder', `${this.at.log} has ${keys.join()}`);
  }

  #produce(): Promise<number> {
    const { topic: name, partition: index } = this.at;
    const records = keyedBatch([{ key: String(this.#count), value: VALUE }]);
    const topicData = [{ name, partitionData: [{ index, records }] }];
    const request = { acks: -1, timeoutMs: REQUEST_TIMEOUT_MS, topicData };
    return this.#producer.persist(async (node) => {
      const result = (await node.call(Produce, 9, request)).responses[0]?.partitionResponses[0];
      return result?.errorCode === 0 ? result.baseOffset : undefined;
    });
  }

  async #fetch(fetchOffset: number): Promise<void> {
    const { topic, partition } = this.at;
    const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 }] }];
    const request = { maxWaitMs: 500, minBytes: 1, topics };
    for (let sizeBytes = 0; sizeBytes === 0;) {
      sizeBytes = await this.#consumer.persist(async (node) => {
        const result = (await node.call(Fetch, 11, request)).responses[0]?.partitions[0];
        return result?.errorCode === 0 ? (result.records?.length ?? 0) : undefined;
      });
    }
  }

  async #commit(committedOffset: number): Promise<void> {
    const { topic: name, partition: partitionIndex, log: groupId } = this.at;
    const topics = [{ name, partitions: [{ partitionIndex, committedOffset }] }];
    await this.#committer.persist(async (node) => {
      const response = await node.call(OffsetCommit, 8, { groupId, topics });
      return response.topics[0]?.partitions[0]?.errorCode === 0 ? true : undefined;
    });
  }
}
