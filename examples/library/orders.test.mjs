import { expect, test } from 'vitest';
import { connect } from 'walrus-client';
import { startCluster } from 'walrus/testing';
import { placeOrder, totals } from './orders.mjs';

test('adds up orders by customer', { timeout: 120_000 }, async ({ onTestFinished }) => {
  const cluster = await startCluster({ topics: ['orders:3'] });
  onTestFinished(() => cluster.stop());
  const client = await connect({ addresses: cluster.addresses });
  onTestFinished(() => client.close());

  await placeOrder(client, { customer: 'ann', cents: 500 });
  await placeOrder(client, { customer: 'bob', cents: 70 });
  await placeOrder(client, { customer: 'ann', cents: 250 });

  expect(await totals(client)).toEqual({ ann: 750, bob: 70 });
});
