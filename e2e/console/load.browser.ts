/** The page on load, while a node joins. */
import { expect, test } from '@jest/globals';
import type { Load } from '../../protocol/http/load.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { Site } from './testing/site.ts';

const site = new Site(() => [], { hasSpare: true });

test('shows the nodes, the busiest partitions and the moves to a new node', async () => {
  await site.client.admin.createTopic({ name: 'orders', partitions: 24 });
  const producer = await site.client.producer({ topic: 'orders' });
  await site.cluster.admitSpare();
  await waitFor('a partition has load, and one has moved', 150_000, async () => {
    await producer.deliver({ key: 'hot', value: 'x'.repeat(10_000) });
    const { partitions, moves } = await site.api<Load>('GET /load');
    return partitions.length > 0 && moves.length > 0;
  });
  const { moves } = await site.api<Load>('GET /load');
  const region = (name: string) => site.page.getByRole('region', { name, exact: true });
  await site.open('/load');
  await site.sees(moves.at(-1)!.detail, region('Moves'));
  await site.sees(/^orders\/\d+$/, region('Busiest partitions'));
  expect(await region('Nodes').locator('tbody tr').count()).toBe(4);
  await site.look('load');
});
