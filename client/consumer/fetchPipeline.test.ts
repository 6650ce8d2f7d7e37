/** A consumer's early fetches, against a scripted cluster. */
import { describe, expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { offset } from '../../base/units.ts';
import { settingsOf } from './consumerOptions.ts';
import type { ConsumerOptions } from './consumerOptions.ts';
import { ARRIVAL_MS_MAX, FetchPipeline } from './fetchPipeline.ts';
import { ConnectionPool } from '../net/pool.ts';
import { readPartition } from './readPartition.ts';
import { FakeCluster } from '../testing/fakeCluster.ts';
import { bytesOf, numbered, readValues } from '../testing/records.ts';

const COUNT = 10;

/** A consumer of a topic whose every fetch returns one record, and the offsets that it asks for. */
async function start(options: Partial<ConsumerOptions> = {}) {
  const cluster = new FakeCluster(3, 1);
  cluster.addTopic('t');
  const client = cluster.client();
  const producer = await cluster.until(client.producer({ topic: 't' }));
  for (const value of numbered(COUNT))
    await cluster.until(producer.deliver({ value: bytesOf(value) }));
  const asked = (): (number | undefined)[] =>
    cluster.seen.flatMap(({ call }) =>
      call.name === 'Fetch' ? [call.request.partitions[0]?.offset] : [],
    );
  const consumer = await cluster.until(client.consumer({ topic: 't', fetchBytes: 1, ...options }));
  return { cluster, consumer, asked };
}

const upTo = (end: number): number[] => Array.from({ length: end }, (_, i) => i);

/** The first response shows that the link is quick. Those after it take this long. */
function stallAfterFirst(cluster: FakeCluster, stallMs: number): void {
  cluster.onRequest = () => {
    cluster.fetchStallMs = cluster.count('Fetch') > 1 ? stallMs : 0;
    return undefined;
  };
}

describe('the next fetch', () => {
  test('is sent while the previous response is still arriving', async () => {
    const { cluster, consumer, asked } = await start();
    stallAfterFirst(cluster, 1000);
    const reading = readValues(consumer, COUNT);
    await cluster.run(100);
    expect(asked()).toEqual([0, 1, 2]);
    expect(await cluster.until(reading)).toEqual(numbered(COUNT));
  });

  test.each([
    ['the node has no more', { from: { type: 'offset', offset: 8 } }, [8, 9]],
    ['the consumer has no room', { maxBufferedBytes: 1 }, [0, 1]],
  ] as const)('waits for them if %s', async (_, options, offsets) => {
    const { cluster, consumer, asked } = await start(options);
    stallAfterFirst(cluster, 1000);
    void readValues(consumer, 2);
    await cluster.run(100);
    expect(asked()).toEqual(offsets);
  });

  test('waits for them on a slow link', async () => {
    const { cluster, consumer, asked } = await start();
    cluster.fetchStallMs = 2 * ARRIVAL_MS_MAX;
    void readValues(consumer, COUNT);
    await cluster.run(2.5 * cluster.fetchStallMs);
    expect(asked()).toEqual([0, 1, 2]);
  });

  test('is sent once, and not beyond the end', async () => {
    const { cluster, consumer, asked } = await start({ until: 'latest' });
    const producer = await cluster.until(cluster.client().producer({ topic: 't' }));
    await cluster.until(producer.deliver({ value: bytesOf('later') }));
    expect(await cluster.until(readValues(consumer, COUNT))).toEqual(numbered(COUNT));
    await cluster.run(100);
    expect(asked()).toEqual(upTo(COUNT));
  });

  test('is retried if it fails', async () => {
    const { cluster, consumer, asked } = await start({ until: 'latest' });
    cluster.onRequest = ({ call }) =>
      call.name === 'Fetch' && asked().length === 3
        ? new WalrusError('OVERLOADED', 'Scripted')
        : undefined;
    expect(await cluster.until(readValues(consumer, COUNT))).toEqual(numbered(COUNT));
    expect(asked()).toEqual([0, 1, 2, ...upTo(COUNT).slice(2)]);
  });

  test('skips nothing if the last one is lost on its way', async () => {
    const { cluster, consumer, asked } = await start({ until: 'latest', requestTimeoutMs: 1000 });
    stallAfterFirst(cluster, 600_000);
    const reading = readValues(consumer, COUNT);
    await cluster.run(100);
    stallAfterFirst(cluster, 0);
    expect(await cluster.until(reading, 600_000)).toEqual(numbered(COUNT));
    expect(asked()).toEqual([0, 1, 2, ...upTo(COUNT).slice(1)]);
  });
});

test.each([
  ['the same', [1], 4],
  ['an earlier offset', [0], 5],
  ['a later offset', [2], 5],
  ['more partitions', [1, 0], 5],
])(
  'a prefetched response is used only for a matching fetch: %s',
  async (_, offsets, fetchCount) => {
    const { cluster, consumer } = await start();
    consumer.abort();
    cluster.seen.length = 0;
    const { address } = cluster.node(0);
    const options = { clientName: 'test', connectTimeoutMs: 1000, firstContactMs: 1000 };
    const pool = new ConnectionPool(cluster.world, { addresses: [address], ...options });
    const pipeline = new FetchPipeline(
      { pool, world: cluster.world },
      settingsOf({ topic: 't', fetchBytes: 1 }),
      () => 1000,
    );
    const place = { topic: 't', partition: 0, isNamed: false, start: offset(0), nowMs: 0 };
    const reads = offsets.map(() => readPartition(place));
    for (let i = 0; i < 2; i += 1) await cluster.until(pipeline.ask(address, reads.slice(0, 1)));
    await cluster.run(100);
    reads.forEach((read, i) => (read.fetchOffset = offset(offsets[i]!)));
    const { results } = await cluster.until(pipeline.ask(address, reads));
    await cluster.run(100);
    expect(results).toMatchObject(offsets.map((each) => ({ nextOffset: each + 1 })));
    expect(cluster.count('Fetch')).toBe(fetchCount);
  },
);
