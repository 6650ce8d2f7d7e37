/** The console and the API of a cluster without access control. The tests build on each other. */
import { exec } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, test } from '@jest/globals';
import { freePorts } from '../../base/testing/ports.ts';
import { REGISTRY_CREDENTIALS, registry } from './testing/registry.ts';
import { Site } from './testing/site.ts';

const MARKUP = '<img src=x onerror=alert(1)>';
const schemas = registry();
let otherSite = '';
const site = new Site(async (directory) => {
  const [port] = await freePorts(1);
  schemas.listen(port, '127.0.0.1');
  otherSite = `http://127.0.0.1:${port!}`;
  fs.writeFileSync(path.join(directory, 'registry'), REGISTRY_CREDENTIALS);
  return [
    '--schema-registry-url',
    otherSite,
    '--schema-registry-auth-file',
    path.join(directory, 'registry'),
  ];
});
afterAll(() => void schemas.close());

const shell = async (script: string) =>
  (await promisify(exec)(script, { env: { ...process.env, no_proxy: '*' } })).stdout;
const region = (name: string) => site.page.getByRole('region', { name, exact: true });

test('a new cluster says what to do, and works from the keyboard', async () => {
  const { page } = site;
  await page.goto(site.origin());
  await site.sees('3 of 3');
  await page.keyboard.type('gt');
  await site.sees('No topics yet');
  await site.look('empty');
  await page.keyboard.type('gg?');
  await site.sees('No groups yet');
  await site.sees('Next or previous row');
  await site.look('shortcuts');
  await page.keyboard.press('Escape');
  await site.click('Switch theme');
  await site.open('/topics/missing');
  await page.reload();
  await site.sees('Not found');
  expect(await page.evaluate('getComputedStyle(document.body).colorScheme')).toBe('dark');
});

test('the curl examples print what docs/http-api.md says', async () => {
  const script = [...fs.readFileSync('docs/http-api.md', 'utf8').matchAll(/```sh\n([^]*?)```/g)]
    .map(([, block]) => block)
    .join('');
  const printed = await shell(
    script.replace('http://127.0.0.1:9191', site.origin()).replaceAll('\n', '\necho\n'),
  );
  const expected = script
    .match(/(?<=^# ).*/gm)!
    .map((line) => line.replace(/[[\]{}+]/g, '\\$&').replaceAll('...', '.*'));
  expect(printed.trim().split(/\n+/)).toEqual(
    expected.map((line) => expect.stringMatching(`^${line}$`)),
  );
});

test('the OpenAPI document is valid', async () => {
  const file = path.join(site.directory, 'openapi.json');
  fs.writeFileSync(file, JSON.stringify(await site.api('GET /openapi.json')));
  expect(JSON.parse(await shell(`validate-api ${file}`))).toEqual({ valid: true });
});

test('another page, another host name and an oversized body are rejected', async () => {
  await site.page.goto(`${otherSite}/`);
  for (const route of ['/api/v1/topics', '/admin/v1/drain']) {
    await site.page.evaluate(
      `fetch('${site.origin()}${route}', { method: 'POST', mode: 'no-cors', body: '{"name":"foreign"}' }).catch(String)`,
    );
  }
  await expect(site.api('GET /topics/foreign')).rejects.toThrow('TOPIC_NOT_FOUND');
  expect(await shell(`curl ${site.origin()}/admin/v1/node`)).toContain('"Serving"');
  for (const route of ['/console/', '/api/v1/topics'])
    expect(await shell(`curl -H 'Host: other.example' ${site.origin()}${route}`)).toContain(
      'httpAllowedHosts',
    );
  expect(await shell(`curl -H 'Host: other.example' ${site.origin()}/readyz`)).toContain('"ok"');
  expect(await shell(`curl -I ${site.origin()}/console/`)).toMatch(
    /default-src 'none'.*script-src 'self';/,
  );
  for (const body of ['-T - -X POST', '--data-binary @-'])
    expect(
      await shell(
        `head -c 9000000 /dev/zero | curl ${body} ${site.origin()}/api/v1/topics/payments/values`,
      ),
    ).toContain('The body is larger');
});

test('a topic is created, changed, and deleted after its name is typed', async () => {
  await site.open('/topics');
  await site.click('Create topic');
  await site.fill({ Name: 'drafts', Configs: 'retention.ms=soon' });
  await site.click('Create');
  await site.sees('retention.ms must be');
  await site.look('create');
  await site.fill({ Configs: 'retention.ms=60s' });
  await site.click('Create');
  await site.sees('No records here');
  await site.act('Edit topic', { Partitions: '2', confirm: 'drafts' });
  expect((await site.client.admin.describeTopic('drafts')).partitions).toHaveLength(2);
  await site.open('/topics/drafts/configs');
  await site.click('Edit retention.ms');
  expect(await site.page.getByLabel('Value').inputValue()).toBe('1m');
  await site.fill({ Value: '3', confirm: 'drafts' });
  await site.click('Save');
  await site.sees('retention.ms must be a time with a unit');
  await site.fill({ Value: '3d' });
  await site.click('Save');
  await site.sees('259200000 3d');
  await site.look('configs');
  await site.click('Delete topic');
  await site.fill({ confirm: 'draft' });
  expect(await site.page.locator('dialog .primary').isDisabled()).toBe(true);
  await site.fill({ confirm: 'drafts' });
  await site.click('Delete');
  await site.sees('payments');
  await expect(site.api('GET /topics/drafts')).rejects.toThrow('TOPIC_NOT_FOUND');
});

test('deleting a topic warns of the groups that still read it', async () => {
  await site.api('POST /groups/audit/reset', { topic: 'payments', to: 'earliest' });
  await site.open('/topics/payments');
  await site.click('Delete topic');
  await site.sees('group audit has');
  await site.look('delete-topic');
  await site.click('Cancel');
  await site.client.admin.deleteGroup('audit');
});

test('markup in records and names stays text, also in downloads', async () => {
  await site.open('/topics/payments?search=onerror');
  await site.act('Produce record', {
    Key: MARKUP,
    Value: JSON.stringify([MARKUP]),
    Headers: `h=${MARKUP}`,
  });
  await site.page.locator('a.row').click();
  for (const part of ['Key', 'Value', 'Headers']) await site.sees(MARKUP, region(part));
  expect(await site.page.locator('img[src=x]').count()).toBe(0);
  expect(await site.download(region('Key'))).toEqual({
    name: 'payments-0-4-key.bin',
    bytes: Buffer.from(MARKUP),
  });
  const group = `${MARKUP}/?#%`;
  await site.api(`POST /groups/${encodeURIComponent(group)}/reset`, {
    topic: 'payments',
    to: 'latest',
  });
  await site.open('/groups');
  await site.page.getByRole('link', { name: group }).click();
  await site.act('Delete group', { confirm: group });
  expect(await site.client.admin.listGroups()).toEqual(['billing']);
});

test('Avro and Protobuf are decoded, and a bad schema is only an error', async () => {
  const payloads = [[1, 84], [2, 0, 10, 2, 104, 105, 18, 2, 8, 7], [3], [4]];
  await site.api('POST /topics', { name: 'encoded' });
  await site.api(
    'POST /topics/encoded/records',
    payloads.map((bytes) => ({
      value: { base64: Buffer.of(0, 0, 0, 0, ...bytes).toString('base64') },
    })),
  );
  await site.open('/topics/encoded');
  await site.sees('{"price":{"cents":42}}');
  await site.sees('{"page":"hi","at":"1970-01-01T00:00:07Z"}');
  await site.open('/topics/encoded?record=0-2');
  await site.sees('Cannot decode it');
  await site.open('/topics/encoded?record=0-3');
  await site.sees(/Cannot get schema 4: .*Schema not found/);
  await site.look('undecodable');
});

test('records of 1 MB are listed as previews, shown in parts, and downloaded whole', async () => {
  const value = JSON.stringify(Array.from({ length: 70_000 }, (_, id) => ({ id: 100_000 + id })));
  await site.api('POST /topics', { name: 'documents' });
  await site.api('POST /topics/documents/records', Array(5).fill({ value }));
  await site.open('/topics/documents');
  await site.sees('5 records');
  const lines = (await site.download()).bytes.toString().trim().split('\n');
  expect(
    lines.filter((line) => (JSON.parse(line) as { value: string }).value === value),
  ).toHaveLength(5);
  await site.page.locator('a.row').first().click();
  await site.sees('"id": 100000');
  await site.click('Hex');
  await site.sees('5b 7b 22 69 64');
  expect((await site.page.content()).length).toBeLessThan(250_000);
  await site.look('large');
});

test('one record is found among a million, by a search that can be stopped', async () => {
  const { page } = site;
  await site.api('POST /topics', {
    name: 'orders',
    partitions: 3,
    configs: { 'segment.entries': '30000' },
  });
  await site.open('/');
  const producer = await site.client.producer({ topic: 'orders' });
  for (let id = 0; id < 1_000_000; id += 1)
    await producer.send({
      key: `customer-${id % 997}`,
      value: `{"id":"order-${id}","total":${id % 500},"status":"paid"}`,
    });
  await producer.close();
  await site.sees(/^[67]\d(\.\d)? MiB$/);
  await site.look('overview');
  await site.open('/topics/orders');
  await site.sees(/order-999\d{3}/);
  await site.look('records');

  await page.route(/cursor=/, () => undefined, { times: 1 }); // holds the second step back
  const held = page.waitForRequest(/cursor=/);
  await page.keyboard.type('/Order-987654\n');
  await held;
  await site.sees(/Found 0 in [\d,]+ records, [\d,]+ to go/);
  await site.click('Stop');
  await site.look('search');
  await site.click('Continue');
  await site.sees('Found 1 in 1,000,000 records');
  expect(await page.locator('mark').innerText()).toBe('order-987654');
  await page.keyboard.type('j\n');
  await site.sees('"total": 154');
  await page.reload();
  await site.sees('"total": 154');
  await site.look('record');
  await site.open('/topics/orders/partitions');
  await site.sees('High watermark');
  await site.look('partitions');
});

test('a search is refined and opened from the keyboard, and can match the case', async () => {
  const { keyboard } = site.page;
  await site.open('/topics/payments');
  await site.sees('refund');
  await keyboard.type('/REFUND(\n');
  await site.sees('No record matches');
  await keyboard.press('Backspace');
  await keyboard.press('Enter');
  await site.sees('Found 1 in');
  await keyboard.press('ArrowDown');
  await keyboard.press('Enter');
  await site.sees('refund', region('Value'));
  await keyboard.press('Escape');
  await site.page.locator('dialog').waitFor({ state: 'detached' });
  await site.fill({ Case: 'Exact' });
  await site.click('Search');
  await site.sees('No record matches');
});

test('compressed records are searched, and browsed from a time and from an offset', async () => {
  await site.api('POST /topics', { name: 'years', configs: { 'compression.type': 'zstd' } });
  await site.api(
    'POST /topics/years/records',
    [2020, 2022, 2024].map((year) => ({ value: String(year), timestampMs: Date.UTC(year) })),
  );
  await site.open('/topics/years?search=2022');
  await site.sees('Found 1 in 3 records');
  await site.fill({ Contains: '', From: 'A time', 'Local time': '2021-01-01T00:00' });
  await site.click('Load');
  await site.sees(/^2 records$/);
  await site.fill({ From: 'An offset', Offset: '0.2e1' });
  await site.click('Load');
  await site.sees(/^1 record$/);
});

test('a queue lists its jobs, fails one, and is paused', async () => {
  const queue = await site.client.queue({ topic: 'orders', group: 'movers' });
  await queue.run((job) => {
    job.retryAfter(600_000);
    void queue.close();
    throw new Error('The van is full.');
  });
  await site.open('/queues');
  await site.page.getByRole('link', { name: 'movers' }).click();
  await site.page.getByRole('link', { name: 'Retrying' }).click();
  await site.sees('The van is full.', region('Jobs'));
  await site.look('queue-jobs');
  await site.act('Fail job', {});
  await site.sees('Failed by an operator.', region('Failed records'));
  await site.act('Pause queue', {});
  await site.sees('This queue is paused.');
  await site.act('Resume queue', {});
  await site.sees('Resumed queue movers');
  await site.client.admin.deleteQueue('movers');
});

test('a queue shows its backlog and its failures, redrives them, and is deleted', async () => {
  const queue = await site.client.queue({ topic: 'orders', group: 'packers' });
  await queue.run((job) => {
    job.reject('The parcel is too heavy.');
    void queue.close();
  });
  await site.open('/queues');
  await site.page.getByRole('link', { name: 'packers' }).click();
  await site.sees('Failed records are kept until retention deletes them');
  await site.sees('The parcel is too heavy.', region('Failed records'));
  await site.look('queue-failed');
  await site.act('Redrive failed records', {});
  await site.sees('Redrove 1 record');
  await site.sees('orders/2', region('Partitions'));
  await site.api('PATCH /queues/packers', {
    configs: { 'errors.deadletterqueue.topic.name': 'payments' },
  });
  await site.sees('None wait for a redrive', region('Dead letters'));
  await site.sees(/Waiting\s*0\s*Ever failed\s*1/);
  await site.look('queue');
  await site.act('Delete queue', { confirm: 'packers' });
  await site.sees('Deleted queue packers');
  expect(await site.client.admin.listQueues()).not.toContain('packers');
});

test('a group shows why it lags, and is reset only without members', async () => {
  await site.api('POST /groups/shipping/reset', { topic: 'orders', to: '-1000' });
  await site.open('/groups');
  await site.sees('3,000');
  await site.look('groups');
  await site.page.getByRole('link', { name: 'shipping' }).click();
  await site.sees('No consumer is running');
  const consumer = await site.client.subscribe({ group: 'shipping', topics: ['orders'] });
  await consumer[Symbol.asyncIterator]().next();
  await site.sees('orders/0, orders/1, orders/2', region('Members'));
  await site.look('group');
  await site.click('Reset offsets');
  await site.fill({ 'Reset to': 'The end' });
  await site.click('Preview');
  await site.sees('skips 1,000');
  await site.fill({ confirm: 'shipping' });
  await site.look('reset');
  await site.click('Reset');
  await site.sees('stop its consumers first');
  await consumer.close();
  await site.click('Reset');
  await site.sees('The group is up to date');
});

test('a group shows the partitions in which it has not committed', async () => {
  await site.api('POST /groups/partial/reset', { topic: 'orders', partition: 0, to: 'latest' });
  await site.open('/groups/partial');
  await site.sees('commits in only some partitions');
  await site.sees('orders/2', region('No committed offset'));
  await site.look('uncommitted');
});

test('open pages show a killed node, and its replicas healing', async () => {
  const node = site.cluster.nodes[2]!;
  const roll = async (topic: string) => {
    for (let i = 0; i < 3; i += 1) await site.cluster.append(topic, 'click');
  };
  await site.api('POST /topics', { name: 'clicks', configs: { 'segment.entries': '1' } });
  await roll('clicks');
  await site.open('/');
  await site.sees('3 of 3');
  await node.kill();
  await site.sees('Node 3 is down');
  await site.look('node-down');
  await roll('clicks');
  await site.open('/topics/clicks/segments');
  await site.sees('×', region('Partition 0'));
  await site.sees('under-replicated');
  await site.look('segments-down');
  site.cluster.startNode(node, { extra: ['--zone', 'west'] });
  await site.page
    .locator('td.offline, td.healing, .badge.warning')
    .first()
    .waitFor({ state: 'detached' });
  expect(await region('Partition 0').locator('tr:has(.leader)').count()).toBeGreaterThan(1);
  await site.look('segments');
  await site.open('/');
  await site.sees('Node 3', region('Zone west'));
});

test('a tail continues without a gap after its own node was killed', async () => {
  const node = site.cluster.nodes[0]!;
  await site.open('/');
  await site.sees('3 of 3');
  await site.open('/topics/payments');
  await Promise.all([site.page.waitForResponse(/\/tail/), site.click('Live tail')]);
  await site.cluster.append('payments', 'before');
  await site.sees(/^before$/);
  await node.kill();
  await site.sees('Open on node 2');
  await site.look('disconnected');
  await site.cluster.append('payments', 'during');
  site.cluster.startNode(node);
  await site.sees(/^during$/);
  expect(await site.page.locator('td.wide').allInnerTexts()).toEqual(['during', 'before']);
});

test('5,000 topics are paged, sorted and filtered', async () => {
  const names = Array.from({ length: 5000 }, (_, id) => `tenant-${id}`).values();
  await Promise.all(
    Array.from({ length: 100 }, async () => {
      for (const name of names)
        await site.cluster.insist(name, (admin) =>
          admin.createTopic({ name, replicationFactor: 1, ackQuorum: 1, ifNotExists: true }),
        );
    }),
  );
  await site.open('/topics');
  await site.sees('1–50 of 5,006');
  await site.click('Size');
  await site.sees('orders', site.page.locator('tbody tr').first());
  await site.look('topics');
  await site.page.keyboard.type('/t-4321');
  expect(await site.page.locator('a.row').allInnerTexts()).toEqual(['tenant-4321']);
  await site.page.setViewportSize({ width: 420, height: 800 });
  await site.look('phone');
});
