/** The quiet period of `walrus mirror promote`, between two real nodes. */
import { expect, test } from '@jest/globals';
import { startCluster } from '../../cli/dev/index.ts';
import { dispatch } from '../../cli/dispatch.ts';
import { connect } from '../../client/index.ts';
import { runChecked, waitForOutput } from './walrus.ts';

test("the quiet period counts from the source's last record", async () => {
  await using source = await startCluster({ nodes: 1 });
  await using copy = await startCluster({ nodes: 1 });
  await using client = await connect({ addresses: source.addresses });
  await client.admin.createTopic({ name: 'orders', partitions: 2 });
  const producer = await client.producer({ topic: 'orders' });
  const from = `--from ${source.bootstrapServers}`;
  const stop = new AbortController();
  const worker = dispatch(`mirror run ${from}`.split(' '), {
    streams: { out: () => undefined, err: () => undefined },
    signal: stop.signal,
    addresses: copy.addresses,
  });
  const writtenMs = Date.now() - 90_000;
  await producer.deliver({ value: 'last', timestampMs: writtenMs });
  await waitForOutput(copy.bootstrapServers, 'consume orders', 'last').finally(() => stop.abort());
  await worker;
  const { out, err } = await runChecked(copy.bootstrapServers, `mirror promote orders ${from}`);
  expect(out).toContain('Promoted orders');
  expect(err).toMatch(/Waiting [12]?\ds more/);
  expect(Date.now() - writtenMs).toBeGreaterThanOrEqual(120_000);
}, 120_000);
