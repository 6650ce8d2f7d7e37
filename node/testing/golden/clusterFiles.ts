/** A bucket, a disk after a power failure, and their records (`releasedData.slow.test.ts`). */
import { assert, assertDefined } from '../../../base/assert.ts';
import { packArchive } from '../../../base/testing/archive.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import type { SimDisk } from '../../sim/simDisk.ts';
import { KafkaTransactor } from '../kafkaTransactor.ts';
import { COMPACTED, EVICTED, TieredCluster } from '../tiering/tieredCluster.ts';

const FOLDER = 'node/frontends/testdata';
const VALUE_BYTES = 4;
const COMMITTED_OFFSET = 7;
const COMPACTED_COUNT = 8;
const JOURNALED_PARTITIONS = 8;
const PAUSE_MS = 20;
const CHECK_MS_MAX = 600_000;
/** Their absence is no error, so the release's disk must be seen to have them. */
const OPTIONAL_FILES = ['checkpoint', 'replay-points', 'scrub', 'synced'];

export async function makeClusterFiles(
  version: string,
): Promise<Record<string, Uint8Array | string>> {
  const world = await new TieredCluster({ seed: 1, nodeCount: 1 }).start();
  const topics = [
    await fillPlain(world),
    await fillTransactional(world),
    await fillCompacted(world),
  ];
  await world.until(() => world.metadata.tiering.check !== null, CHECK_MS_MAX);
  await leaveTombstones(world);
  await world.nextCut();
  const backedUp = await readRecords(world, topics);
  const bucket = packArchive(world.store.objects);

  const journaled = await readRecords(world, [await fillOpen(world), await fillJournal(world)]);
  const records = { wallMs: world.wallMs, backedUp, journaled };
  const { disk } = world.machine(0);
  disk.crash();
  const files = readFiles(disk);
  const journal = files.find(([name]) => name.includes('journal-'))?.[1] ?? [];
  assert(Buffer.from(journal).includes('journaled'), 'The journal has records');
  for (const wanted of OPTIONAL_FILES) {
    const isThere = files.some(([name, bytes]) => name.endsWith(`/${wanted}`) && bytes.length > 0);
    assert(isThere, `The disk has the file ${wanted}`);
  }
  return {
    [`${FOLDER}/bucket-${version}.json.br`]: bucket,
    [`${FOLDER}/disk-${version}.json.br`]: packArchive(files),
    [`${FOLDER}/records-${version}.json`]: `${JSON.stringify(records, null, 2)}\n`,
  };
}

/** Uploaded segments, an open one, and a group's offset. */
async function fillPlain(world: TieredCluster): Promise<string> {
  const name = await world.topic(EVICTED);
  await world.fill(name, 19, VALUE_BYTES);
  await world.until(() => world.localStart(name) > COMMITTED_OFFSET);
  const partitions = [{ partitionIndex: 0, committedOffset: COMMITTED_OFFSET }];
  await world.via()(KAFKA_APIS.OffsetCommit, 8, { groupId: 'g', topics: [{ name, partitions }] });
  return name;
}

async function fillTransactional(world: TieredCluster): Promise<string> {
  const name = await world.topic(EVICTED);
  for (const outcome of ['commit', 'abort', 'commit'] as const) {
    const producer = new KafkaTransactor(world, outcome, 2);
    await producer.init();
    for (const key of 'abc') await producer.send(name, `${key}=${outcome}`);
    await producer.end(outcome);
  }
  await world.until(() => world.localStart(name) > 0);
  return name;
}

/** Compaction leaves nothing to do, so that a later version reads the same records. */
async function fillCompacted(world: TieredCluster): Promise<string> {
  const name = await world.topic(COMPACTED);
  for (let at = 0; at < COMPACTED_COUNT; at += 1) await world.write(name, `k${at % 3}`, `v${at}`);
  await world.until(() => world.partition(name).compaction?.cleanOffset === COMPACTED_COUNT);
  return name;
}

async function leaveTombstones(world: TieredCluster): Promise<void> {
  const name = await world.topic(EVICTED);
  await world.fill(name, 9, VALUE_BYTES);
  await world.until(() => world.localStart(name) > 0);
  await world.deleteTopic(name);
  await world.until(() => world.keysIn('tombstones').length > 0);
}

/** An open segment that is long enough for a replay point (ADR 0491). */
async function fillOpen(world: TieredCluster): Promise<string> {
  const name = await world.topic({});
  await world.fill(name, 40, VALUE_BYTES);
  await world.run(1000);
  return name;
}

/** Small batches for many partitions at once take the journal (ADR 0230). */
async function fillJournal(world: TieredCluster): Promise<string> {
  const name = await world.topic({}, { numPartitions: JOURNALED_PARTITIONS });
  for (const key of 'abcd') {
    const partitionData = Array.from({ length: JOURNALED_PARTITIONS }, (_, index) => ({
      index,
      records: keyedBatch([{ key, value: 'journaled' }]),
    }));
    const topicData = [{ name, partitionData }];
    await world.via()(KAFKA_APIS.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
    await world.run(PAUSE_MS);
  }
  return name;
}

async function readRecords(
  world: TieredCluster,
  topics: readonly string[],
): Promise<Record<string, string[]>> {
  const records: Record<string, string[]> = {};
  for (const topic of topics) {
    const entries = await world.read(topic);
    assertDefined(entries[0], 'Each topic has records');
    records[topic] = entries.map(({ offset, key, value }) => `${offset} ${key}=${value}`);
  }
  return records;
}

function readFiles(disk: SimDisk): [string, Uint8Array][] {
  return disk.paths().map((name) => {
    const file = disk.open(name);
    const bytes = new Uint8Array(file.sizeBytes());
    file.read(bytes, 0);
    return [name, bytes];
  });
}
