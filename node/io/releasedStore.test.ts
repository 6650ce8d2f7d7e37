/**
 * An embedded store of disk format 6, as each release left it without closing it. `orders` has
 * several segments, a cursor, retention and deleted records, and a third topic was deleted.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { unpackArchive } from '../../base/testing/archive.ts';
import { openStore } from './embedded.ts';

const RELEASES = ['0.7.0', '0.8.0', '0.9.0'];

const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-released-'));

afterAll(() => fs.rmSync(root, { recursive: true }));

test.each(RELEASES)('a store of release %s opens whole, and accepts records', async (release) => {
  const directory = path.join(root, release);
  const archive = fs.readFileSync(`node/io/testdata/store-${release}.json.br`);
  for (const [name, bytes] of unpackArchive(archive)) {
    const file = path.join(directory, name);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, bytes);
  }
  const store = await openStore({ directory });
  try {
    expect(store.topicNames().sort()).toEqual(['list', 'orders']);
    expect(Array.from(store.topic('list').records(), ({ value }) => String(value))).toEqual([
      'a',
      'b',
    ]);
    const orders = store.topic('orders');
    const kept = Array.from({ length: 18 }, (_, index) => 12 + index);
    expect(
      Array.from(orders.records(), ({ offset, key, value }) => [
        offset,
        String(key),
        String(value),
      ]),
    ).toEqual(kept.map((offset) => [offset, `k${offset}`, `v${offset}`.padEnd(65_536, '.')]));
    expect(orders.retention).toEqual({ maxBytes: 1e9 });
    expect(orders.cursor('billing').committedOffset).toBe(20);
    expect(await orders.write('new')).toBe(30);
  } finally {
    await store.close();
  }
});
