/** An action does exactly what its dialog has shown. */
import { expect, test } from '@jest/globals';
import type { Route } from 'playwright-core';
import type { HttpFailed, HttpReceived } from '../../protocol/http/queues.ts';
import type { Configs } from '../../protocol/http/topics.ts';
import { runChecked } from '../cli/walrus.ts';
import { Site } from './testing/site.ts';

const site = new Site();
const REASON = `The parcel is too heavy: ${'it has too many bricks, '.repeat(5)}and that is all.`;
const region = (name: string) => site.page.getByRole('region', { name, exact: true });

async function fill(topic: string, count: number): Promise<void> {
  await site.api(`POST /topics/${topic}/records`, Array(count).fill({ value: 'v', partition: 0 }));
}

async function fail(queue: string, count: number): Promise<void> {
  const request = { topic: 'jobs', limit: count, waitMs: 5000 };
  const { records } = await site.api<HttpReceived>(`POST /queues/${queue}/receive`, request);
  const receipts = records.map(({ receipt }) => receipt);
  await site.api(`POST /queues/${queue}/acknowledge`, {
    receipts,
    outcome: 'reject',
    reason: REASON,
  });
}

/** Holds the next matching request back. */
function hold(method: string, url: RegExp): Promise<Route> {
  return new Promise((resolve) => {
    void site.page.route(url, (route) =>
      route.request().method() === method ? resolve(route) : route.continue(),
    );
  });
}

test('an empty cleanup.policy keeps all records, and only Reset restores the default', async () => {
  const policy = async () =>
    (await site.api<Configs>('GET /topics/kept/configs')).configs.find(
      ({ name }) => name === 'cleanup.policy',
    );
  await site.api('POST /topics', { name: 'kept', configs: { 'cleanup.policy': 'compact' } });
  await site.open('/topics/kept/configs');
  await site.act('Edit cleanup.policy', { Value: '', confirm: 'kept' });
  await site.sees('(empty)', site.page.getByRole('row', { name: /^cleanup\.policy/ }));
  await site.act('Edit cleanup.policy', { confirm: 'kept' });
  await site.sees('Nothing was changed');
  expect(await policy()).toMatchObject({ value: '', source: 'topic' });
  await site.click('Reset cleanup.policy');
  await site.sees('to the default, delete');
  await site.fill({ confirm: 'kept' });
  await site.click('Reset');
  await site.sees('Reset cleanup.policy');
  expect(await policy()).toMatchObject({ value: 'delete' });
});

test('a reset commits its preview, whose request cannot be changed meanwhile', async () => {
  await site.api('POST /topics', { name: 'orders', partitions: 2 });
  await fill('orders', 300);
  await site.api('POST /groups/billing/reset', { topic: 'orders', to: 'earliest' });
  await site.open('/groups/billing');
  await site.click('Reset offsets');
  await site.fill({ 'Reset to': 'The end' });
  const preview = hold('POST', /reset/);
  await site.click('Preview');
  const route = await preview;
  expect(await site.page.getByLabel('Partition', { exact: true }).isDisabled()).toBe(true);
  await route.continue();
  await site.page.unroute(/reset/);
  await site.sees('skips 300');
  await fill('orders', 50);
  await site.fill({ confirm: 'billing' });
  await site.click('Reset');
  await site.sees('Reset the offsets of billing');
  expect(await site.api('GET /groups/billing')).toMatchObject({ lag: 50 });
});

test('a discard takes only the jobs that it has counted, whose errors are shown whole', async () => {
  await site.api('POST /topics', { name: 'jobs' });
  await fill('jobs', 5);
  await fail('packers', 3);
  await site.open('/queues/packers');
  const reason = region('Failed records').getByText(REASON).first();
  expect(
    await reason.evaluate(
      (cell: { scrollWidth: number; clientWidth: number }) => cell.scrollWidth <= cell.clientWidth,
    ),
  ).toBe(true);
  await site.click('Discard failed records');
  await fail('packers', 2);
  await site.sees(/Failed\s*5\s*Ever failed/);
  await site.sees('This discards 3 failed records');
  await site.fill({ confirm: 'packers' });
  await site.click('Discard');
  await site.sees(/Failed\s*2\s*Ever failed\s*5/);
  expect((await site.api<HttpFailed>('GET /queues/packers/failed')).total).toBe(2);
});

test('dead letters are listed and redriven', async () => {
  await site.api('POST /topics', { name: 'dead' });
  const configs = {
    'errors.deadletterqueue.topic.name': 'dead',
    'share.auto.offset.reset': 'earliest',
  };
  await site.api('PATCH /queues/movers', { configs });
  await fail('movers', 5);
  await site.open('/queues/movers');
  await site.sees('jobs/0 at 4', region('Dead letters'));
  await site.look('dead-letters');
  await site.act('Redrive dead letters', {});
  await site.sees('Redrove 5 records');
  await site.sees('None wait for a redrive');
  expect(await site.api('GET /queues/movers')).toMatchObject({ backlog: 5 });
});

test('a quota needs a subject and a limit, keeps "unlimited", and is removed', async () => {
  await site.open('/access/quotas');
  await site.click('Set quota');
  await site.click('Save');
  await site.sees('Enter a user, a client id, or both');
  await site.fill({ User: 'ann' });
  await site.click('Save');
  await site.sees('Enter at least one limit');
  await site.fill({ 'Produce per second': '1.5 MiB', Connections: 'unlimited' });
  await site.click('Save');
  await site.click('Edit quota of ann');
  expect(await site.page.getByLabel('Connections').inputValue()).toBe('unlimited');
  await site.click('Save');
  await site.sees('1.5 MiB/s');
  await site.click('Set quota');
  await site.fill({ User: 'ann', Connections: '1' });
  await site.click('Save');
  await site.sees('ann already has a quota');
  await site.page.keyboard.press('Escape');
  await site.page.setViewportSize({ width: 390, height: 800 });
  await site.needsNoScrolling(site.page.getByRole('button', { name: 'Remove quota of ann' }));
  await site.act('Remove quota of ann', {});
  expect(await site.api('GET /quotas')).toEqual({ quotas: [] });
});

test("an error names the form's field", async () => {
  await site.open('/topics');
  await site.click('Create topic');
  await site.fill({ Name: 'a b' });
  await site.click('Create');
  await site.sees(/^Name is not valid/);
});

test('a lost response is not reported as a failure', async () => {
  await site.open('/topics/kept');
  await site.click('Produce record');
  await site.fill({ Value: 'arrived' });
  const produce = hold('POST', /records/);
  await site.click('Produce');
  const route = await produce;
  await route.fetch();
  await route.abort();
  await site.sees('may or may not have happened');
  await site.sees('arrived', site.page.locator('table'));
});

test('a slow deletion cannot be cancelled, and leaves the user where they have gone', async () => {
  await site.open('/topics/kept');
  await site.click('Delete topic');
  await site.fill({ confirm: 'kept' });
  const deletion = hold('DELETE', /topics\/kept$/);
  await site.click('Delete');
  await site.sees('Closing does not undo it');
  expect(await site.page.getByRole('button', { name: 'Cancel' }).count()).toBe(0);
  await site.click('Close');
  await site.open('/groups');
  await (await deletion).continue();
  await site.sees('Deleted topic kept');
  expect(site.page.url()).toMatch(/#\/groups$/);
});

test('a download continues without the records that have been deleted', async () => {
  await site.api('POST /topics', { name: 'large' });
  await site.api('POST /topics/large/records', Array(3).fill({ value: 'x'.repeat(5000) }));
  await site.open('/topics/large');
  await site.sees('3 records');
  await runChecked(site.cluster.addresses.join(), 'topic delete-records large --before 1 --yes');
  expect((await site.download()).bytes.toString().trim().split('\n')).toHaveLength(2);
  await site.sees('The file lacks 1 deleted record');
});
