/** The console shows what is true now, and finds what it shows. */
import { expect, test } from '@jest/globals';
import fs from 'node:fs';
import path from 'node:path';
import type { Page } from '../../protocol/http/records.ts';
import type { HttpReceived } from '../../protocol/http/queues.ts';
import type { Configs } from '../../protocol/http/topics.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { runChecked } from '../cli/walrus.ts';
import { Site, WAIT_MS_MAX } from './testing/site.ts';

const site = new Site(() => ['--schema-registry', '--schema-registry-port', '0']);
const region = (name: string) => site.page.getByRole('region', { name, exact: true });

function schemaOf(...names: string[]): string {
  const state = { name: 'state', type: { type: 'enum', name: 'State', symbols: ['NEW', 'PAID'] } };
  const fields = [...names.map((name) => ({ name, type: 'int' })), state];
  return JSON.stringify({ type: 'record', name: 'Line', fields });
}

async function run(line: string, content = ''): Promise<void> {
  const file = path.join(site.directory, 'input.avsc');
  fs.writeFileSync(file, content);
  await runChecked(site.cluster.addresses.join(), line.replace('FILE', file));
}

test('a schema that is registered while the dialog is open encodes the record', async () => {
  await run('topic create lines');
  await site.open('/topics/lines');
  await site.click('Produce record');
  await site.fill({ Value: '{"price":100,"qty":2,"state":"PAID"}' });
  await run('schema register lines-value FILE', schemaOf('price', 'qty'));
  await site.click('Produce');
  await site.sees('{"price":100,"qty":2,"state":"PAID"}', site.page.getByRole('table'));
  const { records } = await site.api<Page>('GET /topics/lines/records');
  expect(records).toMatchObject([{ value: { base64: expect.any(String) } }]);
});

test('an id that names another schema by now is looked up again', async () => {
  await site.open('/topics/lines');
  await site.sees('{"price":100,"qty":2,');
  // As after `walrus dev --fresh`.
  const json = {
    type: 'AVRO',
    schema: schemaOf('qty', 'price'),
    references: [],
    referenceNames: [],
  };
  await site.page.route(/schemas\/\d+/, (route) => route.fulfill({ json }));
  await site.click('Load');
  await site.sees('{"qty":100,"price":2,');
});

test('a search finds an enum, a header and a long, also if the decoder fails to load once', async () => {
  await run('produce lines FILE --encode', '{"price":1,"qty":1,"state":"NEW"}');
  const record = { key: { base64: 'AAAAAAAAACo=' }, value: 'v', headers: { source: 'web' } };
  await site.api('POST /topics/lines/records', record);
  await site.page.route(/worker\.js/, (route) => route.abort(), { times: 1 });
  for (const query of ['search=paid', 'search=source%3Dweb', 'search=42', 'where=key = 42']) {
    await site.open('/topics');
    await site.open(`/topics/lines?${query}`);
    await site.sees('Found 1 in 3 records');
  }
  await site.open('/topics/lines?where=qyt = 1');
  await site.sees('Check the names of the fields');
});

test('a search finds a decimal, and a filter follows the Case box and both spellings', async () => {
  const total = { type: 'bytes', logicalType: 'decimal', precision: 6, scale: 2 };
  const fields = [
    { name: 'total', type: total },
    { name: 'paid_by', type: 'string' },
  ];
  await run('topic create bills');
  await run(
    'schema register bills-value FILE',
    JSON.stringify({ type: 'record', name: 'Bill', fields }),
  );
  await run('produce bills FILE --encode', '{"total":"19.90","paid_by":"CARD"}');
  const found = {
    'search=19.90': 1,
    'search=19.90&in=headers': 0,
    'where=paidBy = card': 1,
    'where=paidBy = card&matchCase=true': 0,
  };
  for (const [query, count] of Object.entries(found)) {
    await site.open('/topics');
    await site.open(`/topics/bills?${query}`);
    await site.sees(`Found ${count} in 1 record`);
  }
});

test('JSON with a replacement character or a byte-order mark is shown and filtered', async () => {
  await run('topic create notes');
  const notes = ['{"n":1,"text":"caf\ufffd"}', '\ufeff{"n":1}'];
  const records = notes.map((text) => ({
    value: { base64: Buffer.from(text).toString('base64') },
  }));
  await site.api('POST /topics/notes/records', records);
  await site.open('/topics/notes?where=n = 1');
  await site.sees('Found 2 in 2 records');
  await site.sees(notes[0]!, site.page.getByRole('table'));
});

test('figures and errors are explained in the words of the page', async () => {
  await site.open('/');
  await site.sees('Topics, one replica each');
  await site.open('/clients/heaviest');
  await site.sees('Sorted by load over the last ten seconds');
  await site.open('/topics/notes?record=first');
  await site.sees('This link names no record');
  expect(await site.page.locator('body').innerText()).not.toContain('NaN');
});

test('a subject that is deleted and registered again shows its new text', async () => {
  await run('schema register parts FILE', schemaOf('before'));
  await site.open('/schemas/parts');
  await site.sees('"before"');
  await run('schema delete parts --permanent');
  await run('schema register parts FILE', schemaOf('afterwards'));
  await site.sees('"afterwards"');
});

test('a config is saved although the dialog began with the same value', async () => {
  await site.api('POST /topics', { name: 'kept', configs: { 'retention.ms': '604800000' } });
  await site.open('/topics/kept/configs');
  await site.click('Edit retention.ms');
  await site.api('PATCH /topics/kept', { configs: { 'retention.ms': '3600000' } });
  await site.fill({ confirm: 'kept' });
  await site.click('Save');
  await site.sees('Changed retention.ms');
  const { configs } = await site.api<Configs>('GET /topics/kept/configs');
  expect(configs.find(({ name }) => name === 'retention.ms')?.value).toBe('604800000');
  await site.act('Edit topic', { confirm: 'kept' });
  await site.sees('Nothing was changed');
});

test('an open transaction is named, and a list with holes says so', async () => {
  await site.api('POST /topics', { name: 'ledger', partitions: 2 });
  await site.api('POST /topics/ledger/records', { value: 'earlier', partition: 0 });
  await site.client.transaction(
    async (tx) => {
      await tx.send('ledger', { value: 'open', partition: 0 });
      const isWritten = async () =>
        (await site.client.admin.offsetAt('ledger', 0, { type: 'latest' })) > 1;
      await waitFor('it is written', WAIT_MS_MAX, isWritten);
      await site.api('POST /topics/ledger/records', { value: 'later', partition: 0 });
      await site.open('/topics/ledger');
      await site.sees('Partition 0 is held at offset 1, by billing.');
      await site.sees('earlier');
      await site.open('/topics/ledger?search=later');
      await site.sees('No record matches');
    },
    { transactionalId: 'billing' },
  );
  await site.api('POST /topics/ledger/records', Array(500).fill({ value: 'busy', partition: 1 }));
  await site.open('/topics/ledger?from=earliest');
  await site.sees('The list is complete only up to');
});

test('one dead letter is found by its key and discarded, also on a phone', async () => {
  for (const name of ['jobs', 'dead']) await site.api('POST /topics', { name });
  await site.api('PATCH /queues/movers', {
    configs: { 'errors.deadletterqueue.topic.name': 'dead' },
  });
  await site.api(
    'POST /topics/jobs/records',
    ['ann', 'bob'].map((key) => ({ key, value: 'v' })),
  );
  const request = { topic: 'jobs', limit: 2, waitMs: 5000 };
  const { records } = await site.api<HttpReceived>('POST /queues/movers/receive', request);
  const receipts = records.map(({ receipt }) => receipt);
  await site.api('POST /queues/movers/acknowledge', { receipts, outcome: 'reject' });
  await site.open('/');
  await site.sees('Queue movers has up to 2 dead letters');
  await site.open('/queues/movers');
  await site.fill({ 'Job key': 'bob' });
  await site.click('Find');
  await site.page.setViewportSize({ width: 390, height: 800 });
  const discard = region('Dead letters').getByRole('button', { name: 'Discard jobs/0 at 1' });
  await site.needsNoScrolling(discard);
  await discard.click();
  await site.sees('Job jobs/0 at 1 with key bob');
  await site.click('Discard');
  await site.sees('None has this key');
  await site.open('/queues');
  await site.sees(/movers.*1$/, site.page.getByRole('table'));
  await site.open('/groups/movers.redrive');
  await site.sees('This group needs no consumer');
});

test('Back restores the order of a table, and no ACL is offered without access control', async () => {
  await site.open('/topics');
  await site.click('Partitions');
  await site.page.getByRole('link', { name: 'lines' }).click();
  await site.sees('Produce record');
  await site.page.goBack();
  await site.page.locator('th[aria-sort="descending"]').waitFor();
  await site.open('/access/acls');
  await site.sees('To add ACLs, start the nodes with');
  expect(await site.page.getByRole('button', { name: 'Add ACL' }).count()).toBe(0);
});
