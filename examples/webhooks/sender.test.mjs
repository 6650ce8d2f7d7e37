import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect, json } from 'walrus-client';
import { startCluster } from 'walrus/testing';

const SENDER = fileURLToPath(new URL('sender.mjs', import.meta.url));
const CUSTOMERS = ['ann', 'bob', 'cem', 'flaky', 'limited'];
const EVENTS = Array.from({ length: 120 }, (_, at) => at);

test('posts in order per customer through kills', { timeout: 280_000 }, async (t) => {
  const received = new Map(CUSTOMERS.map((customer) => [customer, []]));
  const refused = new Set();
  const endpoint = createServer(async (request, response) => {
    const customer = request.url.slice(1);
    const event = Number(await text(request).catch(() => NaN));
    const refuses = event % 40 === 7 && !refused.has(`${customer} ${event}`);
    refused.add(`${customer} ${event}`);
    if (customer === 'down' || Number.isNaN(event)) response.writeHead(503);
    else if (refuses && customer === 'flaky') response.writeHead(500);
    else if (refuses && customer === 'limited') response.writeHead(429, { 'retry-after': '1' });
    else if (received.get(customer).at(-1) !== event) received.get(customer).push(event);
    await sleep(20);
    response.end();
  }).listen(0, '127.0.0.1');
  const cluster = await startCluster({ nodes: 3, topics: ['webhooks:3'] });
  const client = await connect({ addresses: cluster.addresses });
  const start = () =>
    spawn(process.execPath, [SENDER, cluster.bootstrapServers], { stdio: 'ignore' });
  let sender = start();
  t.after(async () => {
    sender.kill('SIGKILL');
    client.abort();
    endpoint.close();
    await cluster.stop();
  });
  const until = async (isMet) => {
    while (!isMet()) await sleep(20, null, { signal: t.signal });
  };

  const producer = await client.producer({ topic: 'webhooks', valueSerializer: json() });
  const add = (key, event) =>
    producer.send({
      key,
      value: { url: `http://127.0.0.1:${endpoint.address().port}/${key}`, event },
    });
  // This customer's endpoint never works, and all its events come first.
  for (let event = 0; event < 10_000; event += 1) await add('down', event);
  for (const event of EVENTS) for (const customer of CUSTOMERS) await add(customer, event);
  await producer.flush();

  for (const id of [1, 2, 3]) {
    await until(() => received.get('ann').length >= 30 * id - 15);
    sender.kill('SIGKILL');
    await once(sender, 'exit');
    sender = start();
    await until(() => received.get('ann').length >= 30 * id);
    await cluster.node(id).kill();
    await sleep(3000);
    await cluster.node(id).start();
  }

  await until(() => CUSTOMERS.every((customer) => received.get(customer).at(-1) === EVENTS.at(-1)));
  for (const customer of CUSTOMERS) assert.deepEqual(received.get(customer), EVENTS, customer);
  const { jobs } = await client.admin.listJobs('senders', 'retrying');
  assert.deepEqual(
    jobs.filter(({ key }) => key !== 'down'),
    [],
  );
});
