/** What it costs the servers to deliver a backlog that is read once, from start to end. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { MIB } from '../../base/units.ts';
import { batchOf } from '../../e2e/kafka/batches.ts';
import { Wire } from '../../e2e/kafka/wire.ts';
import { nextOffsetOf, validateBatchHeader, walkBatches } from '../../protocol/recordBatch.ts';
import { startKafka, startWalrus, type Side } from '../headline/sides.ts';
import { dropFromCache } from '../machine.ts';
import { readBytes, threadMs } from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

const NODE_COUNT = 3;
const SETUP = { nodeCount: NODE_COUNT, hasTls: false };
const DEFAULTS = { profileDir: null, nodeArgs: [] };
const TOPIC = 'backlog';
const PARTITION_COUNT = 16;
/** 1.5 GB, in batches of the size that Kafka's producer fills by default. */
const BATCHES_PER_PARTITION = 5800;
const RECORDS_PER_BATCH = 32;
const RECORD_BYTES = 500;
const WRITERS_PER_LEADER = 16;
/** Until the writes have ended, also those of spare members. */
const SETTLE_MS = 11_000;
const LEADER_POLL_MS = 500;
const LEADER_POLLS_MAX = 120;

/** The partitions of each leader, by its address. */
type Leaders = ReadonlyMap<string, readonly number[]>;
type Add = (label: string, unit: string, value: number) => void;

async function createTopic(wire: Wire, address: string): Promise<Leaders> {
  const topic = { name: TOPIC, numPartitions: PARTITION_COUNT, replicationFactor: NODE_COUNT };
  await wire.send(address, 'CreateTopics', 5, { topics: [topic], timeoutMs: 30_000 });
  for (let count = 0; count < LEADER_POLLS_MAX; count += 1) {
    await delay(LEADER_POLL_MS);
    const request = { topics: [{ name: TOPIC }], allowAutoTopicCreation: false };
    const { brokers, topics } = await wire.send(address, 'Metadata', 9, request);
    const partitions = topics[0]?.partitions ?? [];
    const leaders = new Map<string, number[]>();
    for (const { nodeId, host, port } of brokers) {
      const led = partitions.filter(({ leaderId }) => leaderId === nodeId);
      leaders.set(
        `${host}:${port}`,
        led.map(({ partitionIndex }) => partitionIndex),
      );
    }
    if ([...leaders.values()].flat().length === PARTITION_COUNT) return leaders;
  }
  throw new Error('the topic has not got its leaders in time');
}

async function fill(wire: Wire, address: string, partitions: readonly number[]): Promise<void> {
  const record = { timestampMs: Date.now(), value: 'v'.repeat(RECORD_BYTES) };
  const records = batchOf(Array.from({ length: RECORDS_PER_BATCH }, () => record));
  const topicData = [
    { name: TOPIC, partitionData: partitions.map((index) => ({ index, records })) },
  ];
  const request = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData };
  let leftCount = BATCHES_PER_PARTITION;
  const write = async (): Promise<void> => {
    while (leftCount > 0) {
      leftCount -= 1;
      const { responses } = await wire.send(address, 'Produce', 9, request);
      const failed = responses[0]?.partitionResponses.find(({ errorCode }) => errorCode !== 0);
      if (failed) throw new Error(`a write has failed with error ${failed.errorCode}`);
    }
  };
  await Promise.all(Array.from({ length: WRITERS_PER_LEADER }, write));
}

/** Fetches with the sizes of Kafka's consumer, and looks only at headers. @returns the bytes */
async function replay(wire: Wire, address: string, numbers: readonly number[]): Promise<number> {
  const offsets = new Map(numbers.map((partition) => [partition, 0]));
  let bytes = 0;
  while (offsets.size > 0) {
    const partitions = Array.from(offsets, ([partition, fetchOffset]) => ({
      partition,
      fetchOffset,
      partitionMaxBytes: MIB,
    }));
    const topics = [{ topic: TOPIC, partitions }];
    const request = { maxWaitMs: 500, minBytes: 1, maxBytes: 50 * MIB, topics };
    const { responses } = await wire.send(address, 'Fetch', 11, request);
    for (const { partitionIndex, errorCode, records } of responses[0]?.partitions ?? []) {
      if (errorCode !== 0) throw new Error(`a fetch has failed with error ${errorCode}`);
      const batches = records ?? new Uint8Array(0);
      // Kafka cuts the last batch off, which ends the walk.
      const visit = (at: number, sizeBytes: number): void => {
        offsets.set(partitionIndex, nextOffsetOf(batches, at));
        bytes += sizeBytes;
      };
      walkBatches(batches, visit, validateBatchHeader);
      if (offsets.get(partitionIndex) === BATCHES_PER_PARTITION * RECORDS_PER_BATCH)
        offsets.delete(partitionIndex);
    }
  }
  return bytes;
}

async function timeReplay(wire: Wire, { pids }: Side, leaders: Leaders, add: Add): Promise<void> {
  const allRead = (): number => pids.reduce((sum, pid) => sum + readBytes(pid), 0);
  const before = { threads: threadMs(pids), readBytes: allRead(), ms: performance.now() };
  const sizes = await Promise.all(Array.from(leaders, (leader) => replay(wire, ...leader)));
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  add('rate', 'MB/s', bytes / 1000 / (performance.now() - before.ms));
  const usedMs = Array.from(threadMs(pids), ([id, ms]) => ms - (before.threads.get(id) ?? 0));
  add('CPU', 'ms/GB', (1e9 * usedMs.reduce((sum, ms) => sum + ms, 0)) / bytes);
  add('busiest thread', 'ms/GB', (1e9 * Math.max(...usedMs)) / bytes);
  add('read from files', '%', (100 * (allRead() - before.readBytes)) / bytes);
}

/** Stores the backlog. @returns its leaders */
async function prepare(wire: Wire, { addresses, directory }: Side): Promise<Leaders> {
  const leaders = await createTopic(wire, addresses[0] ?? '');
  await delay(LEADER_POLL_MS); // for the leaders to learn of it
  await Promise.all(Array.from(leaders, (leader) => fill(wire, ...leader)));
  execFileSync('sync', ['--file-system', directory]);
  return leaders;
}

async function startSides(context: BenchContext, stack: AsyncDisposableStack): Promise<Side[]> {
  const newDirectory = (): string => fs.mkdtempSync(path.join(context.directory, 'backlog-'));
  const sides: Side[] = [];
  const keep = (side: Side): number => sides.push(stack.adopt(side, (each) => each.end()));
  for (const other of [null, ...context.sides])
    keep(await startWalrus(newDirectory(), other, SETUP, DEFAULTS));
  if (context.hasKafka) keep(await startKafka(newDirectory(), SETUP));
  return sides;
}

export const BACKLOG: Measurement = {
  kind: 'measurement',
  name: 'backlog',
  title: 'reading 1.5 GB of old records once, from the device and cached, beside Kafka',
  async measure(context: BenchContext): Promise<Figure[]> {
    const figures = new Map<string, Figure>();
    const add: Add = (label, unit, value) => {
      context.say(`${label}: ${value.toFixed(0)} ${unit}`);
      figures.set(label, { label, unit, values: [...(figures.get(label)?.values ?? []), value] });
    };
    await using stack = new AsyncDisposableStack();
    const wire = stack.use(new Wire());
    const backlogs = new Map<Side, Leaders>();
    for (const side of await startSides(context, stack))
      backlogs.set(side, await prepare(wire, side));
    // The sides take turns, so that a change in the machine's speed affects all alike.
    for (let round = 0; round < context.rounds; round += 1) {
      dropFromCache(context.directory, ['**/storage/arena-*', `**/${TOPIC}-*/*.log`]);
      for (const source of ['from the device', 'cached']) {
        await delay(SETTLE_MS);
        for (const [side, leaders] of backlogs) {
          const addOwn: Add = (what, ...rest) => add(`${side.name}, ${source}, ${what}`, ...rest);
          await timeReplay(wire, side, leaders, addOwn);
        }
      }
    }
    return [...figures.values()];
  },
};
