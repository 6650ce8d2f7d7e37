import { expect, test } from '@jest/globals';
import { KIB, MIB } from '../../base/units.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { endOffsetOf } from '../../protocol/recordBatch.ts';
import { OBJECT_SIZES } from '../tiering/settings.ts';
import { KafkaTransactor } from '../testing/kafkaTransactor.ts';
import { EVICTED, TieredCluster } from '../testing/tiering/tieredCluster.ts';

const TOPIC_COUNT = 30;
/** The first segment of each topic is evicted. */
const EVICTED_COUNT = 4;

/** The first segment has two transactions, one of them aborted. */
async function evictedTopics(world: TieredCluster, valueBytes: number): Promise<string[]> {
  const producer = new KafkaTransactor(world, 'producer', 2);
  await producer.init();
  const names: string[] = [];
  while (names.length < TOPIC_COUNT) names.push(await world.topic(EVICTED));
  for (const outcome of ['abort', 'commit'] as const) {
    for (const name of names) await producer.send(name, `k=${'v'.repeat(valueBytes)}`);
    await producer.end(outcome);
  }
  for (const name of names) await world.fill(name, EVICTED_COUNT + 1);
  await world.until(() => names.every((name) => world.localStart(name) >= EVICTED_COUNT));
  return names;
}

test.each([
  { valueBytes: 50 * KIB, partitionMaxBytes: MIB },
  { valueBytes: 100 * KIB, partitionMaxBytes: 120 * KIB },
])(
  'a replay of more partitions than the cache holds downloads them once: %j',
  async ({ valueBytes, partitionMaxBytes }) => {
    const tiering = { ...OBJECT_SIZES, cacheBytes: MIB };
    const world = await new TieredCluster({ nodeCount: 1, tiering }).start();
    const next = new Map((await evictedTopics(world, valueBytes)).map((name) => [name, 0]));
    const { traffic } = world.parts.remote.stores;
    const call = world.via();
    const beforeBytes = traffic.downloadedBytes;
    const startMs = world.nowMs;
    while (next.size > 0) {
      const topics = [...next].map(([topic, fetchOffset]) => ({
        topic,
        partitions: [{ partition: 0, fetchOffset, partitionMaxBytes }],
      }));
      const { responses } = await call(KAFKA_APIS.Fetch, 11, {
        maxWaitMs: 100,
        minBytes: 1,
        isolationLevel: 1,
        topics,
      });
      for (const { topic, partitions } of responses) {
        const records = partitions[0]!.records ?? new Uint8Array(0);
        if (records.length > 0) next.set(topic, endOffsetOf(records));
        if (next.get(topic)! >= EVICTED_COUNT) next.delete(topic);
      }
      expect(world.nowMs - startMs).toBeLessThan(2000);
    }
    expect((traffic.downloadedBytes - beforeBytes) / (2 * TOPIC_COUNT * valueBytes)).toBeCloseTo(
      1,
      1,
    );
  },
  30_000,
);
