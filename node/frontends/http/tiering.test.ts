/** The HTTP API of a restored cluster: its records are in the object store, before a hole. */
import { expect, test } from '@jest/globals';
import type { Cluster, Traffic } from '../../../protocol/http/cluster.ts';
import type { Page } from '../../../protocol/http/records.ts';
import type { Topic } from '../../../protocol/http/topics.ts';
import { DOWNLOAD_AFTER_MS } from '../../coordinators/lag/unreadSearch.ts';
import { remoteBytesOf } from '../../state/tiering/remoteLog.ts';
import { HttpCluster } from '../../testing/httpCluster.ts';
import { KafkaTransactor } from '../../testing/kafkaTransactor.ts';
import { TieredCluster } from '../../testing/tiering/tieredCluster.ts';

test('reads, counts and relative positions cross the hole of a restore', async () => {
  const original = await new TieredCluster({ nodeCount: 1 }).start();
  await original.fill('orders', 5);
  await original.backUp();
  const restore = { location: 'sim', clusterId: '', untilMs: null };
  const http = await new HttpCluster('off', { seed: 2, store: original.store, restore }).start();
  await http.ok('POST /topics/orders/records', [{ key: 'new', value: '' }]);
  const read = async (query: string) => {
    const page = await http.ok<Page>(`GET /topics/orders/records?${query}`);
    return [page.records.map(({ key }) => key), page.scanned, page.remaining];
  };
  expect(await read('from=-3')).toEqual([['k3', 'k4', 'new'], 3, 0]);
  expect(await read('from=-1')).toEqual([['new'], 1, 0]);
  expect(await read('from=2020-01-01T00:00Z&limit=1')).toEqual([['k0'], 1, 5]);
  expect((await http.ok<Topic>('GET /topics/orders')).partitions[0]?.offsetCount).toBe(6);
  expect((await http.ok<Traffic>('GET /traffic')).sizes[0]?.remoteBytes).toBe(
    remoteBytesOf(original.partition('orders')),
  );
  const client = http.library({});
  const member = await http.wait(
    client.subscribe({ group: 'new', topics: ['orders'], autoCommit: false }),
  );
  await http.wait(member[Symbol.asyncIterator]().next());
  expect(await http.ok('GET /groups/new')).toMatchObject({ uncommitted: [{ recordCount: 6 }] });
  client.abort();
});

test('aborted records in the object store do not count as lag for a group that stays before them', async () => {
  const original = await new TieredCluster({ nodeCount: 1 }).start();
  await original.fill('orders', 5);
  const payer = new KafkaTransactor(original, 'payer', 2);
  await payer.init();
  for (let count = 0; count < 20; count += 1) await payer.send('orders', 'a=b');
  await payer.end('abort');
  await original.backUp();
  const restore = { location: 'sim', clusterId: '', untilMs: null };
  const http = await new HttpCluster('off', { seed: 2, store: original.store, restore }).start();
  await http.ok('POST /groups/g/reset', { topic: 'orders', to: '5' });
  expect(await http.ok('GET /groups/g')).toMatchObject({ lag: 21 });
  await http.run(DOWNLOAD_AFTER_MS);
  expect(await http.ok('GET /groups/g')).toMatchObject({ lag: 0 });
});

test('the cluster counts the topics that opt out of the store', async () => {
  const { store } = new TieredCluster({ nodeCount: 1 });
  const http = await new HttpCluster('off', { store }).start();
  const excluded = async () => {
    await http.run(15_000);
    return (await http.ok<Cluster>('GET /cluster')).tiering?.excludedTopicCount;
  };
  expect(await excluded()).toBe(0);
  await http.ok('POST /topics', { name: 'scratch', configs: { 'backup.enable': 'false' } });
  expect(await excluded()).toBe(1);
});
