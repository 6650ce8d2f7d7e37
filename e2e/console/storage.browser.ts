/** The storage quotas of the Access page. */
import { expect, test } from '@jest/globals';
import { GIB, MIB } from '../../base/units.ts';
import { runChecked } from '../cli/walrus.ts';
import { Site } from './testing/site.ts';

const site = new Site();

async function limits(): Promise<Record<string, number>> {
  const quotas = await site.client.admin.listStorageQuotas();
  return Object.fromEntries(quotas.map(({ prefix, limitBytes }) => [prefix, limitBytes]));
}

test('a storage quota shows its usage, and is set, changed and removed', async () => {
  await site.open('/access/storage');
  await site.sees('No storage quotas');
  await site.api('POST /topics', { name: 'shop.orders' });
  await runChecked(site.cluster.addresses.join(), 'storage-quota set shop. 1MiB');
  await site.sees('Accepted');
  await site.api('POST /topics/shop.orders/records', { value: 'x'.repeat(MIB / 2) });
  await site.sees('Rejected');

  await site.act('Set storage quota', {
    'Topic prefix': 'web.',
    'Limit for all replicas': '1 GiB',
  });
  await site.sees('web.');
  await site.look('storage');
  await site.click('Set storage quota');
  await site.fill({ 'Topic prefix': 'web.', 'Limit for all replicas': '5 GiB' });
  await site.page.locator('dialog .primary').click();
  await site.sees(/web\. already has a quota of 1(\.0+)? GiB/);
  await site.page.keyboard.press('Escape');
  await site.click('Edit quota of web.');
  await site.look('storage-form');
  await site.page.keyboard.press('Escape');
  await site.act('Edit quota of web.', { 'Limit for all replicas': '2gib' });
  expect(await limits()).toEqual({ 'shop.': MIB, 'web.': 2 * GIB });
  await site.act('Remove quota of web.', {});
  expect(await limits()).toEqual({ 'shop.': MIB });
});
