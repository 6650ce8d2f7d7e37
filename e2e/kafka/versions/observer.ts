/** Inspects and administers a cluster through Kafka's protocol, while nodes come and go. */
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { retry } from '../../../scripts/tools/wait.ts';
import { recordsIn } from '../batches.ts';
import type { Run } from '../outcome.ts';
import { Wire } from '../wire.ts';
import type { ApiName, Request, Response } from '../wire.ts';

const RETRY = { deadlineMs: 120_000, everyMs: 500 };
const REPLICA_COUNT = 3;
/** More than a run writes to one partition. */
const FETCH_BYTES_MAX = 2 ** 24;

export interface Partition {
  readonly topic: string;
  readonly partitionIndex: number;
  readonly leaderId: number;
  readonly leaderAddress: string;
  readonly replicaNodes: readonly number[];
  readonly isrNodes: readonly number[];
}

export interface StoredRecord {
  readonly partition: number;
  readonly offset: number;
  readonly value: number;
}

export class Observer {
  readonly #wire = new Wire();
  readonly #addresses: readonly string[];
  #turn = 0;

  constructor(addresses: readonly string[], run: Pick<Run, 'onEnd'>) {
    this.#addresses = addresses;
    run.onEnd(() => this.#wire.close());
  }

  #ask<Name extends ApiName>(
    name: Name,
    version: number,
    request: Request<Name>,
  ): Promise<Response<Name>> {
    return retry(name, RETRY, () => {
      this.#turn = (this.#turn + 1) % this.#addresses.length;
      return this.#wire.send(this.#addresses[this.#turn] ?? '', name, version, request);
    });
  }

  async createTopics(names: readonly string[], numPartitions: number): Promise<void> {
    const topics = names.map((name) => ({ name, numPartitions, replicationFactor: REPLICA_COUNT }));
    await retry('create the topics', RETRY, async () => {
      const created = await this.#ask('CreateTopics', 4, { topics, timeoutMs: 30_000 });
      for (const { errorCode } of created.topics)
        if (errorCode !== KAFKA_ERROR.TOPIC_ALREADY_EXISTS) check(errorCode);
    });
  }

  async listPartitions(): Promise<Partition[]> {
    const { brokers, topics } = await this.#ask('Metadata', 9, { topics: null });
    const addresses = new Map(brokers.map(({ nodeId, host, port }) => [nodeId, `${host}:${port}`]));
    return topics.flatMap(({ name, partitions }) =>
      partitions.map((each) => ({
        ...each,
        topic: name ?? '',
        leaderAddress: addresses.get(each.leaderId) ?? '',
      })),
    );
  }

  async waitUntilInSync(): Promise<void> {
    await this.#waitForAll('is in sync', ({ isrNodes }) => isrNodes.length >= REPLICA_COUNT);
  }

  async electPreferredLeaders(): Promise<void> {
    await this.#ask('ElectLeaders', 1, { electionType: 0, topicPartitions: null });
  }

  /** Replaces one broker by another in all partitions that it has. */
  async reassign(fromId: number, toId: number): Promise<void> {
    const byTopic = Map.groupBy(await this.listPartitions(), ({ topic }) => topic);
    const topics = [...byTopic]
      .filter(([name]) => !name.startsWith('__'))
      .map(([name, partitions]) => ({
        name,
        partitions: partitions.map(({ partitionIndex, replicaNodes }) => ({
          partitionIndex,
          replicas: replicaNodes.map((id) => (id === fromId ? toId : id)),
        })),
      }));
    check((await this.#ask('AlterPartitionReassignments', 0, { topics })).errorCode);
    await this.#waitForAll(
      'has moved',
      ({ topic, replicaNodes }) => topic.startsWith('__') || !replicaNodes.includes(fromId),
    );
    await this.electPreferredLeaders();
  }

  #waitForAll(what: string, holds: (partition: Partition) => boolean): Promise<void> {
    return retry(`every partition ${what}`, RETRY, async () => {
      const other = (await this.listPartitions()).find((each) => !holds(each));
      if (other !== undefined) throw new Error(JSON.stringify(other));
    });
  }

  async #findCoordinator(key: string): Promise<string> {
    const { errorCode, host, port } = await this.#ask('FindCoordinator', 2, { key });
    check(errorCode);
    return `${host}:${port}`;
  }

  /** Sets the offsets of a group without members. */
  commitOffsets(
    groupId: string,
    all: readonly { readonly name: string; readonly positions: ReadonlyMap<number, number> }[],
  ): Promise<void> {
    const topics = all.map(({ name, positions }) => ({
      name,
      partitions: [...positions].map(([partitionIndex, committedOffset]) => ({
        partitionIndex,
        committedOffset,
      })),
    }));
    return retry(`commit offsets of ${groupId}`, RETRY, async () => {
      const address = await this.#findCoordinator(groupId);
      const response = await this.#wire.send(address, 'OffsetCommit', 5, { groupId, topics });
      for (const { errorCode } of response.topics.flatMap(({ partitions }) => partitions))
        check(errorCode);
    });
  }

  /** Returns a group's committed offsets by `topic/partition`. */
  readOffsets(groupId: string): Promise<Map<string, number>> {
    return retry(`read the offsets of ${groupId}`, RETRY, async () => {
      const address = await this.#findCoordinator(groupId);
      const request = { groupId, topics: null };
      const { topics } = await this.#wire.send(address, 'OffsetFetch', 5, request);
      return new Map(
        topics.flatMap(({ name, partitions }) =>
          partitions.map((each) => [`${name}/${each.partitionIndex}`, each.committedOffset]),
        ),
      );
    });
  }

  /** Returns the records of a topic, partition by partition. */
  readTopic(name: string): Promise<StoredRecord[]> {
    return retry(`read ${name}`, RETRY, async () => {
      const partitions = (await this.listPartitions()).filter(({ topic }) => topic === name);
      return (await Promise.all(partitions.map((each) => this.#readPartition(each)))).flat();
    });
  }

  async #readPartition({
    topic,
    partitionIndex: partition,
    leaderAddress,
  }: Partition): Promise<StoredRecord[]> {
    const records = [];
    for (let fetchOffset = 0; ;) {
      const partitions = [{ partition, fetchOffset, partitionMaxBytes: FETCH_BYTES_MAX }];
      const request = { topics: [{ topic, partitions }] };
      const { responses } = await this.#wire.send(leaderAddress, 'Fetch', 11, request);
      const part = responses[0]?.partitions[0];
      check(part?.errorCode);
      for (const { offset, value } of recordsIn(part?.records ?? new Uint8Array(0))) {
        records.push({ partition, offset, value: Number(value) });
        fetchOffset = offset + 1;
      }
      if (fetchOffset >= (part?.highWatermark ?? 0)) return records;
    }
  }
}

function check(errorCode: number | undefined): void {
  if (errorCode !== KAFKA_ERROR.NONE) throw new Error(`error ${errorCode}`);
}
