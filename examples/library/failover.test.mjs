import { expect, test } from 'vitest';
import { connect } from 'walrus-client';
import { startCluster } from 'walrus/testing';
import { placeOrder, totals } from './orders.mjs';

test('loses no order when the leader crashes', { timeout: 120_000 }, async ({ onTestFinished }) => {
  const cluster = await startCluster({ nodes: 3, topics: ['orders'] });
  onTestFinished(() => cluster.stop());
  const client = await connect({ addresses: cluster.addresses, requestTimeoutMs: 60_000 });
  onTestFinished(() => client.close());

  await placeOrder(client, { customer: 'ann', cents: 500 });
  const [{ partitions }] = await client.admin.listTopics();
  const leader = cluster.node(partitions[0].leader ?? 1);
  await leader.kill();
  await placeOrder(client, { customer: 'ann', cents: 250 });
  await leader.start();

  expect(await totals(client)).toEqual({ ann: 750 });
});
