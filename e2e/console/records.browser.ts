/** Decoded records, filters, paging, a topic's consumers and the connected clients. */
import fs from 'node:fs';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import avro from 'avsc';
import { freePorts } from '../../base/testing/ports.ts';
import type { Page } from '../../protocol/http/records.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { walrus } from '../cli/walrus.ts';
import { INVOICE, REGISTRY_CREDENTIALS, registry } from './testing/registry.ts';
import { Site, WAIT_MS_MAX } from './testing/site.ts';

const schemas = registry();
const site = new Site(async (directory) => {
  const [port] = await freePorts(1);
  schemas.listen(port, '127.0.0.1');
  const file = path.join(directory, 'registry');
  fs.writeFileSync(file, REGISTRY_CREDENTIALS);
  return [
    '--schema-registry-url',
    `http://127.0.0.1:${port!}`,
    '--schema-registry-auth-file',
    file,
  ];
});
afterAll(() => void schemas.close());

const TYPE = avro.Type.forSchema(INVOICE as avro.Schema);

function invoice(id: number) {
  const value = {
    id,
    due: 19_000 + id,
    note: 'x'.repeat(id === 119 ? 200_000 : 10),
    isPaid: id % 2 === 0,
  };
  const bytes = Buffer.concat([Buffer.of(0, 0, 0, 0, 5), TYPE.toBuffer(value)]);
  return { key: `k${id}`, value: { base64: bytes.toString('base64') }, headers: { from: 'web' } };
}

async function where(filter: string): Promise<void> {
  await site.fill({ Where: filter });
  await site.click('Search');
}

test('large Avro records are decoded in the list, and older ones are paged to', async () => {
  await site.api('POST /topics', { name: 'invoices' });
  await site.api(
    'POST /topics/invoices/records',
    Array.from({ length: 120 }, (_, id) => invoice(id)),
  );
  await site.open('/topics/invoices');
  await site.sees('{"id":119,"due":"2022-05-07"');
  await site.click('Older');
  await site.sees('{"id":60,');
  await site.look('older');
  await site.click('Older');
  await site.sees('{"id":0,');
  expect(await site.page.getByRole('button', { name: 'Older' }).isDisabled()).toBe(true);
  await site.click('Newer');
  await site.sees('{"id":60,');
  await site.page.reload();
  await site.click('Newest');
  await site.sees('{"id":119,');
});

test('the newest records are found behind aborted ones', async () => {
  await site.api('POST /topics', { name: 'sparse' });
  await site.api('POST /topics/sparse/records', { value: 'the only one' });
  const aborted = site.client.transaction(async (tx) => {
    for (let count = 0; count < 200; count += 1) await tx.send('sparse', { value: 'aborted' });
    await waitFor(
      'they are written',
      WAIT_MS_MAX,
      async () => (await site.client.admin.offsetAt('sparse', 0, { type: 'latest' })) > 200,
    );
    throw new Error('Abort');
  });
  await expect(aborted).rejects.toThrow('Abort');
  await site.open('/topics/sparse');
  await site.sees('the only one');
});

test('a filter reads decoded fields, outlasts an outage of the registry, and tails', async () => {
  await site.api('POST /topics/invoices/records', {
    value: { base64: '/w==' },
    headers: { from: 'web' },
  });
  await site.page.route(/schemas/, (route) => route.abort(), { times: 1 });
  await site.open('/topics/invoices?where=due');
  await site.sees('The filter is invalid');
  await where('due >= 2022-05-01 and isPaid = false and headers.from = web');
  await site.sees('Found 4 in 121 records, 1 could not be decoded');
  await site.sees('{"id":119,');
  await site.look('filter');
  expect((await site.download()).bytes.toString()).toContain(invoice(119).value.base64);
  await Promise.all([site.page.waitForResponse(/\/tail/), site.click('Live tail')]);
  await site.api('POST /topics/invoices/records', [invoice(200), invoice(201)]);
  await site.sees('Found 1 in 2 records');
});

test('a failing registry is named, and the list recovers with it', async () => {
  const failure = {
    code: 'CONNECTION_FAILED',
    message: 'Cannot get schema 5: HTTP 500',
    retriable: true,
  };
  await site.page.route(/schemas/, (route) => route.fulfill({ status: 503, json: failure }));
  await site.open('/topics/invoices?where=id = 1');
  await site.sees('Cannot get schema 5: HTTP 500', site.page.getByRole('status'));
  expect(await site.page.getByText('Reading…').count()).toBe(0);
  await site.open('/topics/invoices');
  await site.sees('Cannot get schema 5: HTTP 500', site.page.getByRole('table'));
  await site.page.unroute(/schemas/);
  await site.sees('{"id":118,');
});

test("an outside registry's latest schema encodes a produced record", async () => {
  await site.open('/topics/invoices');
  await site.act('Produce record', {
    Value: '{"id":777,"due":"2026-01-31","note":"","isPaid":true}',
  });
  await site.sees('{"id":777,"due":"2026-01-31"');
  const { records } = await site.api<Page>('GET /topics/invoices/records?from=-1');
  expect(records).toMatchObject([{ value: { base64: expect.stringMatching(/^AAAAAA/) } }]);
});

test('a record without a schema is produced while the registry is down', async () => {
  await site.api('POST /topics', { name: 'plain' });
  const failure = { code: 'CONNECTION_FAILED', message: 'The registry is down', retriable: true };
  await site.page.route(/schemas/, (route) => route.fulfill({ status: 503, json: failure }));
  await site.open('/topics/plain');
  await site.click('Produce record');
  await site.sees('The registry is down');
  await site.fill({ Key: 'k', Value: 'typed', Format: 'Plain' });
  await site.click('Produce');
  await site.sees('typed', site.page.getByRole('table'));
});

test("Python's JSON is searched, shown and filtered exactly", async () => {
  await site.api('POST /topics', { name: 'people' });
  await site.api(
    'POST /topics/people/records',
    [2, 3].map((last) => ({ value: `{"name": "M\\u00fcller", "id": 900719925474099${last}}` })),
  );
  await site.open('/topics/people?search=müller');
  await site.sees('Found 2 in');
  await where('id = 9007199254740993');
  await site.sees('Found 1 in');
  expect(await site.page.locator('mark').innerText()).toBe('Müller');
  await site.page.locator('a.row').click();
  await site.sees('"name": "Müller", "id": 9007199254740993', site.page.locator('dialog'));
});

test("the console and the CLI list a topic's consumers and the connected clients", async () => {
  const cli = async (line: string) => (await walrus(site.cluster.addresses.join(), line)).out;
  await site.api('POST /groups/billing/reset', { topic: 'people', to: '1' });
  await site.api('POST /queues/mail/receive', { topic: 'people' });
  await site.client.subscribe({ topics: ['people'], group: 'audit' });
  await site.open('/topics/people/consumers');
  await site.sees('active');
  await site.look('consumers');
  expect(await cli('topic consumers people')).toMatch(
    /audit +group +1 .*\nbilling +group +0 +1 .*\nmail +queue +- +2 /,
  );
  await site.page.getByRole('link', { name: 'billing' }).click();
  await site.sees('No consumer is running');
  await site.page.keyboard.type('gc');
  await site.sees('Mozilla');
  await site.sees('shop');
  await site.look('clients');
  await site.page.getByRole('link', { name: 'Heaviest' }).click();
  await site.sees('Consume');
  expect(await cli('cluster clients shop')).toMatch(
    /^USER.*\n\S+ +127\.0\.0\.1 +binary +shop .*walrus \d.*\n$/,
  );
});
