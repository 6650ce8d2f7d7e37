/**
 * An embedded store, as each release left it without closing it. `orders` has 2 MB of records, and
 * a third topic was deleted. Since 0.7.0, `orders` also has several segments, a cursor, retention
 * and deleted records.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { extractArchive } from '../../../base/testing/archive.ts';
import { openStore } from './index.ts';

const SINGLE_SEGMENT = ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0'];
const TRIMMED = ['0.7.0', '0.8.0', '0.9.0', '0.10.0'];
const RELEASES = [
  ...SINGLE_SEGMENT.map((release) => ({ release, startOffset: 0, retention: {}, billing: 0 })),
  ...TRIMMED.map((release) => ({
    release,
    startOffset: 12,
    retention: { maxBytes: 1e9 },
    billing: 20,
  })),
];

const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-released-'));

afterAll(() => fs.rmSync(root, { recursive: true }));

test.each(RELEASES)('a store of $release opens whole, and accepts records', async (expected) => {
  const { release, startOffset } = expected;
  const directory = path.join(root, release);
  extractArchive(`node/io/testdata/store-${release}.json.br`, directory);
  await using store = await openStore({ directory });
  expect(store.topicNames().sort()).toEqual(['list', 'orders']);
  expect(Array.from(store.topic('list').records(), ({ value }) => String(value))).toEqual([
    'a',
    'b',
  ]);
  const orders = store.topic('orders');
  const kept = Array.from({ length: 30 - startOffset }, (_, index) => startOffset + index);
  expect(
    Array.from(orders.records(), ({ offset, key, value }) => [offset, String(key), String(value)]),
  ).toEqual(kept.map((offset) => [offset, `k${offset}`, `v${offset}`.padEnd(65_536, '.')]));
  expect(orders.retention).toEqual(expected.retention);
  expect(orders.cursor('billing').committedOffset).toBe(expected.billing);
  expect(await orders.write('new')).toBe(30);
});
