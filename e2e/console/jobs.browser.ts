/** An operator finds single jobs, and acts on them. */
import { expect, test } from '@jest/globals';
import type { HttpReceived } from '../../protocol/http/queues.ts';
import { runChecked } from '../cli/walrus.ts';
import { Site } from './testing/site.ts';

const site = new Site();
const region = (name: string) => site.page.getByRole('region', { name, exact: true });
const dialog = () => site.page.locator('dialog');

/** Creates a topic with a job for each key, and locks them in a queue of the same name. */
async function running(topic: string, keys: string[], configs: object): Promise<string[]> {
  await site.api('POST /topics', { name: topic });
  await site.api(`PATCH /queues/${topic}`, { configs });
  const jobs = keys.map((key) => ({ key, value: 'v' }));
  await site.api(`POST /topics/${topic}/records`, jobs);
  const request = { topic, limit: keys.length, waitMs: 5000 };
  const { records } = await site.api<HttpReceived>(`POST /queues/${topic}/receive`, request);
  expect(records).toHaveLength(keys.length);
  return records.map(({ receipt }) => receipt);
}

test('the dialog names the job to fail, outlasts its row, and keeps its error', async () => {
  const configs = { 'share.delivery.mode': 'ordered', 'share.retry.backoff.ms': '600000' };
  const receipts = await running('vans', ['ann'], configs);
  await site.page.setViewportSize({ width: 390, height: 800 });
  await site.open('/queues/vans');
  await site.needsNoScrolling(site.page.getByRole('button', { name: 'Fail job' }));
  await site.click('Fail job');
  await site.sees('Job vans/0 at 0 with key ann', dialog());
  const release = { receipts, outcome: 'release', reason: 'Out of fuel.' };
  await site.api('POST /queues/vans/acknowledge', release);
  await site.sees('No job is running');
  await site.click('Fail', dialog());
  await site.sees('Failed jobs hold up 1 key');
  await site.sees('Last error: Out of fuel.', region('Failed records'));
  await region('Failed records').getByRole('cell', { name: 'ann', exact: true }).waitFor();
});

test('the list of queues shows a mode and a pause', async () => {
  await site.client.admin.pauseQueue('vans');
  await site.open('/queues');
  await site.sees(/vans paused.*ordered/, site.page.getByRole('table'));
  await site.open('/');
  await site.sees('Queue vans is paused');
});

test('a scheduled job beyond the first 200 is found, and a deletion mentions them', async () => {
  await running('mails', ['now'], { 'share.delivery.mode': 'scheduled' });
  const jobs = Array.from({ length: 300 }, (_, at) => ({
    key: `mail-${at}`,
    value: 'v',
    delayMs: 3_600_000 + 1000 * at,
  }));
  await site.api('POST /topics/mails/records', jobs);
  await site.open('/queues/mails?jobs=scheduled');
  await site.sees('These are the first of 300');
  await site.fill({ 'Job key': 'mail-299' });
  await site.click('Find');
  await site.sees('mails/0 at 300', region('Jobs'));
  await site.click('Delete queue');
  await site.sees('300 jobs scheduled', dialog());
});

test('a letter whose record is gone blocks no other, and their group is no laggard', async () => {
  await site.api('POST /topics', { name: 'dead' });
  const configs = { 'errors.deadletterqueue.topic.name': 'dead' };
  const receipts = await running('bills', ['ann', 'bob', 'cat'], configs);
  await site.api('POST /queues/bills/acknowledge', { receipts, outcome: 'reject' });
  await site.open('/queues/bills');
  await site.click('Redrive bills/0 at 2');
  await site.click('Redrive', dialog());
  await site.sees('Redrove 1 record');
  await runChecked(site.cluster.addresses.join(), 'topic delete-records bills --before 1 --yes');
  await site.click('Redrive dead letters');
  await site.click('Redrive', dialog());
  await site.sees('Redrove 1 record. Kept 1 letter whose record is gone');
  expect((await site.client.admin.describeQueue('bills')).partitions).toMatchObject([
    { backlog: 2 },
  ]);

  await site.open('/groups');
  await site.sees('tracks dead letters');
  await site.open('/groups/bills.redrive');
  await site.click('Delete group');
  await site.sees('the next redrive would run finished jobs again', dialog());
});
