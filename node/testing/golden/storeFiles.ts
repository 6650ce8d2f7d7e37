/** An embedded store that was not closed (`releasedStore.test.ts`). */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { packArchive } from '../../../base/testing/archive.ts';
import { openStore } from '../../io/embedded/index.ts';

const VALUE_BYTES = 65_536;

export async function makeStoreFiles(version: string): Promise<Record<string, Uint8Array>> {
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-golden-'));
  await using store = await openStore({ directory: directory.path });
  await store.topic('deleted').write('gone');
  store.deleteTopic('deleted');
  const orders = store.topic('orders');
  await orders.setRetention({ maxBytes: 1e9 });
  for (let at = 0; at < 30; at += 1)
    await orders.write({ key: `k${at}`, value: `v${at}`.padEnd(VALUE_BYTES, '.') });
  await orders.cursor('billing').commit(20);
  await orders.deleteBefore(12);
  await store.topic('list').writeAtomic(['a', 'b']);
  const names = fs
    .readdirSync(path.join(directory.path, 'storage'))
    .map((name) => `storage/${name}`);
  const files = names.map(
    (name) => [name, fs.readFileSync(path.join(directory.path, name))] as const,
  );
  return { [`node/io/testdata/store-${version}.json.br`]: packArchive(files) };
}
