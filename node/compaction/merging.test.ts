/** Small segments of ordinary topics, and the limits that follow memory, in a simulated cluster. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { concatBytes } from '../../base/binary/bytes.ts';
import { KIB, offset } from '../../base/units.ts';
import { KAFKA_ERROR } from '../../protocol/kafka/errors.ts';
import { CAPACITY_INTERVAL_MS } from '../controller/capacityPoll.ts';
import { ConfiguredCluster } from '../testing/configuredCluster.ts';
import { checkInvariants } from '../state/invariants.ts';
import { PART_COUNT_MAX, mergedParts, partsOf } from '../state/segmentParts.ts';
import type { SegmentRecord } from '../state/types.ts';
import { MERGE_COUNT_MIN } from './passPlan.ts';
import { keyedBatch, recordsIn } from './testing/keyedBatches.ts';

const SEGMENT_COUNT_MAX = 100;
const world = new ConfiguredCluster(3, {
  heapBytesOf: (id) => (id === 2 ? 1 : 9) * SEGMENT_COUNT_MAX * 4 * KIB,
});
beforeAll(async () => {
  await world.start();
});
afterEach(() => {
  checkInvariants(world.metadata);
  expect(world.cluster.bugs).toEqual([]);
});

function partitionOf(topic: string) {
  return world.metadata.topics.get(topic)!.partitions[0]!;
}

/** A topic with one record in each of its segments, and when each was sealed. */
async function aged(count: number): Promise<{ name: string; sealedAtMs: number[] }> {
  const { name } = await world.create({ 'segment.ms': '1000' });
  const sealedAtMs = [];
  for (let i = 0; i < count; i += 1) {
    await world.produce(name, keyedBatch([{ key: null, value: `${i}` }]));
    const open = () => world.metadata.segments.get(partitionOf(name).segments.at(-1)!)!;
    while (open().baseOffset === i) await world.run(100);
    sealedAtMs.push(open().openedAtMs);
  }
  await world.run(4000);
  return { name, sealedAtMs };
}

test('segments merge, and retention still passes each record on time', async () => {
  const { name, sealedAtMs } = await aged(2 * MERGE_COUNT_MIN);
  expect(partitionOf(name).segments.length).toBeLessThanOrEqual(MERGE_COUNT_MIN + 1);
  const records = recordsIn(concatBytes(await world.fetch(name)));
  expect(
    records
      .slice(0, MERGE_COUNT_MIN)
      .map(({ value }) => value)
      .join(''),
  ).toBe('01234567');
  const nowMs = (): number => world.cluster.machines[0]!.clock!.wallMs();
  const retentionMs = Math.ceil(nowMs() - sealedAtMs[0]!);
  const client = world.library({});
  await world.wait(
    client.admin.alterTopic(name, { configs: { retentionMs } }).finally(() => client.close()),
  );
  for (let i = 0; i < 8; i += 1) {
    await world.run(2000);
    const oldBy = (lateMs: number): number =>
      sealedAtMs.filter((atMs) => nowMs() - atMs >= retentionMs + lateMs).length;
    expect(partitionOf(name).logStartOffset).toBeGreaterThanOrEqual(oldBy(2500));
    expect(partitionOf(name).logStartOffset).toBeLessThanOrEqual(oldBy(-100));
  }
});

test('retention by size passes the inputs of a merged segment one by one', async () => {
  const { name } = await aged(MERGE_COUNT_MIN);
  const { sizeBytes, endOffset } = world.metadata.segments.get(partitionOf(name).segments[0]!)!;
  expect(endOffset).toBe(MERGE_COUNT_MIN);
  const client = world.library({});
  const configs = { 'retention.bytes': String((3 * sizeBytes!) / MERGE_COUNT_MIN) };
  await world.wait(client.admin.alterTopic(name, { configs }).finally(() => client.close()));
  await world.run(4000);
  expect(partitionOf(name).logStartOffset).toBe(MERGE_COUNT_MIN - 3);
});

test('ten years of daily merges keep few parts, and none is later than a hundredth of that', () => {
  const DAY_MS = 86_400_000;
  const dayOf = (day: number) =>
    ({
      baseOffset: day,
      endOffset: day + 1,
      openedAtMs: day * DAY_MS,
      sealedAtMs: (day + 1) * DAY_MS,
      sizeBytes: 9,
      parts: null,
    }) as SegmentRecord;
  let merged = dayOf(0);
  for (let day = 1; day < 3650; day *= 2) {
    const inputs = [merged, ...Array.from({ length: day }, (_, at) => dayOf(day + at))];
    merged = {
      ...inputs.at(-1)!,
      baseOffset: offset(0),
      openedAtMs: 0,
      sizeBytes: 18 * day,
      parts: mergedParts(inputs),
    };
  }
  const parts = [...partsOf(merged)];
  expect(parts.length).toBeLessThanOrEqual(PART_COUNT_MAX);
  for (const [at, { endOffset, sealedAtMs, sizeBytes }] of parts.entries()) {
    expect([sealedAtMs, sizeBytes]).toEqual([endOffset * DAY_MS, endOffset * 9]);
    expect(endOffset - (parts[at - 1]?.endOffset ?? 0)).toBeLessThan(merged.endOffset! / 100);
  }
});

test('the smallest node limits the segments, also while it is down', async () => {
  world.cluster.kill(world.cluster.machines[1]!);
  await world.run(2 * CAPACITY_INTERVAL_MS);
  const { errorCode, errorMessage } = await world.create({}, { numPartitions: SEGMENT_COUNT_MAX });
  expect(errorCode).toBe(KAFKA_ERROR.POLICY_VIOLATION);
  expect(errorMessage).toContain(`up to ${SEGMENT_COUNT_MAX} segments`);
});

test('a partition needs ten times the memory of a segment', async () => {
  const { errorMessage } = await world.create({}, { numPartitions: SEGMENT_COUNT_MAX / 10 + 1 });
  expect(errorMessage).toContain(`up to ${SEGMENT_COUNT_MAX / 10} partitions`);
});
