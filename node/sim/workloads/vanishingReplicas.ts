/**
 * A run of its own (`--focus vanishingReplicas`): clients seek in old records on slow disks, while
 * those replicas are deleted, dropped and rebuilt, and other topics reuse their blocks. A read may
 * fail, but must never return other records, report damage, or end its node.
 */
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { between, chance, pick } from '../../../base/system/random.ts';
import { KIB, offset } from '../../../base/units.ts';
import { Client } from '../../../client/client.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { partitionRecord } from '../../state/queries.ts';
import type { BankWorld } from '../bank/kafkaCaller.ts';
import { SETTLE_MS } from '../calm.ts';
import { checkCopiesWhole } from '../checkers/copiesWhole.ts';
import { Violation } from '../history.ts';
import { recordsFrom } from '../serverPort.ts';
import { clientAddressOf } from '../simClients.ts';
import { CRASH_ONLY } from '../simDisk.ts';
import { SimClock, SimProcess } from '../simProcess.ts';
import { eventually, newestMetadata } from '../store/administration.ts';
import { Actors } from './actors.ts';

const ROUND_COUNT = 4;
/** Of each topic: a few segments. */
const RECORD_COUNT = 36;
/** A seek reads the disk only in a replica of several blocks, or of a large one. */
const PADDING_BYTES = [3 * KIB, 20 * KIB, 50 * KIB];
const READER_COUNT = 8;
/** A metadata command is applied within one such read. */
const SLOW_READ_MS = { min: 1, max: 60 };
/** From the first reads to the change, and from there to the last reads. */
const BEFORE_CHANGE_MS_MAX = 150;
const AFTER_CHANGE_MS = 1500;
const FIRST_PRODUCER_ID = 7;
const CONDEMNED = 'the simulator has condemned it';

class VanishingReplicas {
  readonly #world: BankWorld;
  readonly #actors: Actors;
  readonly #client: Client;
  /** The time of each topic's first record. Each next one is a millisecond later. */
  readonly #firstMs: number;
  #topicCount = 0;

  constructor(world: BankWorld) {
    const { cluster, clients, random } = world;
    this.#world = world;
    this.#actors = new Actors(world);
    this.#actors.paceMs = 30;
    const clock = new SimClock(cluster.scheduler, new SimProcess(), { offsetMs: 0 });
    this.#client = new Client(
      { clock, random, network: clients.streams.network(null) },
      { addresses: cluster.machines.map(clientAddressOf), connectTimeoutMs: 1000 },
    );
    this.#firstMs = pick(random, cluster.machines).wall.offsetMs;
  }

  async run(): Promise<void> {
    const { cluster, random } = this.#world;
    await cluster.startAll();
    await cluster.run(SETTLE_MS);
    let topic = await cluster.settled(this.#fillTopic());
    for (let round = 0; round < ROUND_COUNT; round += 1) {
      await this.#restartCold();
      let isOver = false;
      const old = topic;
      const readers = Array.from({ length: READER_COUNT }, () =>
        this.#actors.repeat(
          () => isOver,
          () => this.#read(pick(random, [old, topic])),
        ),
      );
      await cluster.run(between(random, 0, BEFORE_CHANGE_MS_MAX));
      await cluster.settled(this.#change(old));
      topic = await cluster.settled(this.#fillTopic());
      await cluster.run(AFTER_CHANGE_MS);
      isOver = true;
      await cluster.settled(Promise.all(readers));
      await eventually(cluster, 'CopiesWhole', () => this.#damages()[0]?.message);
    }
    checkCopiesWhole(cluster);
    this.#client.abort();
  }

  /** Creates a topic, and appends as an idempotent producer, so that sequences are offsets. */
  async #fillTopic(): Promise<string> {
    const actors = this.#actors;
    const topic = `old-${this.#topicCount}`;
    const producerId = FIRST_PRODUCER_ID + this.#topicCount;
    this.#topicCount += 1;
    await actors.createTopic(topic, 1);
    const padding = '.'.repeat(pick(actors.random, PADDING_BYTES));
    for (let at = 0; at < RECORD_COUNT; at += 1) {
      const builder = new RecordBatchBuilder({ maxBytes: 2 * padding.length });
      builder.appendValue(encodeUtf8(labelOf(topic, at) + padding), this.#firstMs + at);
      const batches = builder.finish({ producerId, producerEpoch: 0, baseSequence: at });
      const request = { topic, partition: 0, acks: 'all', timeoutMs: 2000, batches } as const;
      await actors.persist(() => actors.ask(APIS.Produce, request));
    }
    return topic;
  }

  /** A restart drops the indexes and the page cache. */
  async #restartCold(): Promise<void> {
    const { cluster } = this.#world;
    await cluster.run(SETTLE_MS);
    for (const machine of cluster.machines) {
      cluster.crash(machine);
      machine.disk.faults = { ...CRASH_ONLY, readMs: SLOW_READ_MS };
    }
    await cluster.startAll();
  }

  async #change(topic: string): Promise<void> {
    const { cluster, random } = this.#world;
    const { admin } = this.#client;
    const changes = {
      deleteTopic: () => admin.deleteTopic(topic),
      deleteRecords: () => admin.deleteRecords(topic, 0, between(random, 1, RECORD_COUNT)),
      dropReplicas: () => admin.alterTopic(topic, { replicationFactor: 1 }),
      rebuildReplicas: () => {
        this.#condemn(topic);
        return Promise.resolve();
      },
    };
    const [name, change] = pick(random, Object.entries<() => Promise<unknown>>(changes));
    cluster.trace(null, `administrator: ${name} of ${topic}`);
    await this.#actors.attempt(change());
  }

  /** One node finds its sealed replicas damaged. */
  #condemn(topic: string): void {
    const { cluster, random } = this.#world;
    const { parts } = pick(random, cluster.machines);
    for (const segment of newestMetadata(cluster).segments.values()) {
      if (segment.topic === topic && segment.state === 'SEALED')
        parts?.storage.replica(segment.segmentId)?.condemn(CONDEMNED);
    }
  }

  async #read(topic: string): Promise<void> {
    await (chance(this.#world.random, 0.7) ? this.#fetch(topic) : this.#seekByTime(topic));
    for (const { nodeId, message } of this.#damages()) {
      if (!message.includes(CONDEMNED))
        throw new Violation('DeletionIsNoDamage', `node ${nodeId} reports: ${message}`);
    }
  }

  async #fetch(topic: string): Promise<void> {
    const from = offset(between(this.#actors.random, 0, RECORD_COUNT - 1));
    const response = await this.#actors.ask(APIS.Fetch, {
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: pick(this.#actors.random, [KIB, 200 * KIB]),
      partitions: [{ topic, partition: 0, offset: from }],
    });
    const result = response?.results[0];
    if (result === undefined || isWalrusError(result)) return;
    for (const [index, { value }] of recordsFrom(result.batches, from).entries()) {
      const label = labelOf(topic, from + index);
      if (!value.startsWith(label))
        throw new Violation('SameBytes', `${label} was read as ${value.slice(0, label.length)}`);
    }
  }

  async #seekByTime(topic: string): Promise<void> {
    const { cluster, random } = this.#world;
    const wanted = between(random, 0, RECORD_COUNT - 1);
    const at = { type: 'time', timestampMs: this.#firstMs + wanted } as const;
    const found = await this.#actors.attempt(this.#client.admin.offsetAt(topic, 0, at));
    const start = partitionRecord(newestMetadata(cluster), topic, 0)?.logStartOffset ?? Infinity;
    if (found !== null && (found < wanted || found > Math.max(wanted, start)))
      throw new Violation('TimeFound', `the time of ${labelOf(topic, wanted)} led to ${found}`);
  }

  #damages(): { nodeId: number; message: string }[] {
    return this.#world.cluster.machines.flatMap(({ nodeId, parts }) =>
      (parts?.storage.damaged() ?? []).map((id) => ({
        nodeId,
        message: parts?.storage.replica(id)?.damage?.message ?? `deleted segment ${id} is damaged`,
      })),
    );
  }
}

function labelOf(topic: string, at: number): string {
  return `${topic}@${at};`;
}

/** Runs on a cluster that has not started. @throws {Violation} */
export function runVanishingReplicas(world: BankWorld): Promise<void> {
  return new VanishingReplicas(world).run();
}
