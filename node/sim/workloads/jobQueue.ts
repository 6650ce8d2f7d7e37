/** The requests of a queue's producers and workers, in both protocols. */
import { assert } from '../../../base/assert.ts';
import { decodeUtf8Lossy } from '../../../base/binary/bytes.ts';
import type { GroupConfigName } from '../../../base/configs/groupConfigs.ts';
import { between, chance } from '../../../base/system/random.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { QueuePartition } from '../../../protocol/client/queues.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { recordsCountOf, splitBatches, walkBatches } from '../../../protocol/recordBatch.ts';
import { RecordIterator } from '../../../protocol/recordIterator.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import type { Machine } from '../simCluster.ts';
import { machineOf } from '../stage.ts';
import type { Actors } from './actors.ts';

export const QUEUE = { group: 'workers', topic: 'jobs' };
/** How the names of its dead-letter topics begin. */
export const LETTERS = 'letters';
export const JOB_PARTITIONS = [0, 1, 2];
const KAFKA_TYPES = { accept: 1, release: 2, reject: 3, renew: 4 } as const;

export type Outcome = keyof typeof KAFKA_TYPES;

/** A record that a worker has locked. */
export interface Job {
  /** `partition/offset`. */
  readonly record: string;
  readonly value: string | null;
  readonly requestedMs: number;
  /** Such a lock may end at any time, with its leader. */
  readonly isInSession: boolean;
  /** @returns whether the lock was valid; null if that is unknown, and the worker can retry. */
  readonly send: (outcome: Outcome) => Promise<boolean | null>;
}

type Handler = (job: Job) => Promise<void>;

interface TextRecord {
  readonly offset: number;
  readonly value: string | null;
  readonly headers: Readonly<Record<string, string | null>>;
}

/** Decodes batches, and checks their checksums. */
export function jobsIn(batches: Uint8Array): TextRecord[] {
  assert(walkBatches(batches, () => undefined) === null, 'Delivered batches are valid');
  const textOf = (bytes: Uint8Array | null): string | null => bytes && decodeUtf8Lossy(bytes);
  return splitBatches(batches).flatMap((batch) => {
    const found = [];
    for (const each = new RecordIterator(batch); each.next();) {
      const headers = Object.fromEntries(
        each.headers().map(({ key, value }) => [key, textOf(value)]),
      );
      found.push({ offset: each.offset, value: textOf(each.value()), headers });
    }
    return found;
  });
}

function hasNoBacklog({ backlog }: QueuePartition): boolean {
  return backlog === 0;
}

export class JobQueue {
  readonly #actors: Actors;
  readonly #name: typeof QUEUE;
  /** Where the Kafka worker of each partition has last been served. */
  readonly #leaders = new Map<number, Machine | undefined>();
  #topicId = '';
  #sessionCount = 0;

  constructor(actors: Actors, name = QUEUE) {
    this.#name = name;
    this.#actors = actors;
  }

  /** Creates the topic unless it exists, and sets configs. */
  async setUp(
    configs: Partial<Record<GroupConfigName, string | number>>,
    topicConfigs: Record<string, string> = {},
  ): Promise<void> {
    const actors = this.#actors;
    this.#topicId = await actors.createTopic(this.#name.topic, JOB_PARTITIONS.length, topicConfigs);
    const changes = Object.entries({ ...configs, 'share.auto.offset.reset': 'earliest' }).map(
      ([name, value]) => ({ name, value: String(value) }),
    );
    await actors.persist(() => actors.ask(APIS.AlterGroupConfigs, { ...this.#name, changes }));
  }

  /** In place of `setUp`, for a queue that has come from another cluster. */
  async find(): Promise<void> {
    const actors = this.#actors;
    this.#topicId = (await actors.persist(() => actors.describe(this.#name.topic))).topicId;
  }

  /**
   * As everywhere in a run, a value begins with its log.
   * @returns the records that were acknowledged.
   */
  async produce(partition: number, values: readonly string[]): Promise<string[]> {
    const batches = keyedBatch(
      values.map((value) => ({ key: 'k', value: `${this.#name.topic}-${partition}/${value}` })),
    );
    return await this.append(partition, batches);
  }

  /** The same for one batch. */
  async append(partition: number, batches: Uint8Array): Promise<string[]> {
    const request = { ...this.#name, partition, acks: 'quorum', timeoutMs: 2000, batches } as const;
    const response = await this.#actors.ask(APIS.Produce, request);
    return (response?.batches ?? []).flatMap(({ baseOffset }) =>
      Array.from({ length: recordsCountOf(batches) }, (_, at) => `${partition}/${baseOffset + at}`),
    );
  }

  /** Runs workers of both protocols, until the producers have ended and each partition is done. */
  async work(producing: Promise<unknown>, handle: Handler, isDone = hasNoBacklog): Promise<void> {
    const actors = this.#actors;
    let isEmpty = false;
    const steps = JOB_PARTITIONS.flatMap((partition) => [
      () => this.#receive(handle),
      () => this.#fetch(partition, handle),
    ]);
    const workers = steps.map((step) => actors.repeat(() => isEmpty, step));
    await producing;
    while (!isEmpty) {
      await actors.idle(500);
      const { partitions = [] } = (await actors.ask(APIS.DescribeQueue, this.#name)) ?? {};
      isEmpty = partitions.length > 0 && partitions.every(isDone);
    }
    await Promise.all(workers);
  }

  async #receive(handle: Handler): Promise<void> {
    const actors = this.#actors;
    const requestedMs = actors.nowMs;
    const request = {
      ...this.#name,
      maxRecords: between(actors.random, 1, 6),
      maxWaitMs: 300,
      mayCreate: true,
    };
    const { lockId = '', deliveries = [] } = (await actors.ask(APIS.Receive, request)) ?? {};
    const running = deliveries.flatMap(({ partition, batches }) =>
      jobsIn(batches).map(({ offset: from, value }) => {
        const send: Job['send'] = async (outcome) => {
          const acks = [{ lockId, from, count: 1, outcome, reason: '' }];
          const response = await actors.ask(APIS.Acknowledge, { ...this.#name, partition, acks });
          return response && response.lost.length === 0;
        };
        return handle({
          record: `${partition}/${from}`,
          value,
          requestedMs,
          isInSession: false,
          send,
        });
      }),
    );
    await Promise.all(running);
  }

  /** As in Kafka's clients, outcomes go only to the node that has handed the jobs out. */
  async #fetch(partition: number, handle: Handler): Promise<void> {
    const actors = this.#actors;
    const leader = this.#leaders.get(partition) ?? (await this.#leaderOf(partition));
    const client = actors.connect(leader);
    const requestedMs = actors.nowMs;
    const memberId = `member-${(this.#sessionCount += 1)}`;
    let epoch = -1;
    const claim = (fields: object) => ({
      groupId: this.#name.group,
      memberId,
      shareSessionEpoch: (epoch += 1),
      topics: [{ topicId: this.#topicId, partitions: [{ partitionIndex: partition, ...fields }] }],
    });
    const fetched = await actors.attempt(
      client.call(KAFKA_APIS.ShareFetch, 2, { ...claim({}), maxRecords: 4, maxWaitMs: 300 }),
    );
    const found = fetched?.responses[0]?.partitions[0];
    this.#leaders.set(partition, found?.errorCode === 0 ? leader : undefined);
    const running = jobsIn(found?.records ?? new Uint8Array(0)).map(({ offset, value }) => {
      const send: Job['send'] = async (outcome) => {
        const acknowledgementBatches = [
          { firstOffset: offset, lastOffset: offset, acknowledgeTypes: [KAFKA_TYPES[outcome]] },
        ];
        const request = { ...claim({ acknowledgementBatches }), isRenewAck: outcome === 'renew' };
        const response = await actors.attempt(client.call(KAFKA_APIS.ShareAcknowledge, 2, request));
        return response?.responses[0]?.partitions[0]?.errorCode === 0;
      };
      return handle({
        record: `${partition}/${offset}`,
        value,
        requestedMs,
        isInSession: true,
        send,
      });
    });
    await Promise.all(running);
    client.stream.end();
  }

  /** @returns undefined for any node, which is what outdated metadata may name. */
  async #leaderOf(partition: number): Promise<Machine | undefined> {
    if (chance(this.#actors.random, 0.3)) return undefined;
    const topic = await this.#actors.describe(this.#name.topic);
    return machineOf(this.#actors.world.cluster, topic?.partitions[partition]?.leaderId ?? 0);
  }
}
