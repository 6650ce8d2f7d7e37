import { expect, test } from '@jest/globals';
import type { ObjectStore } from '../../base/system/objectStore.ts';
import { loadBackup } from './backupSource.ts';

const [A = '', B = '', C = ''] = ['a', 'b', 'c'].map((digit) => digit.repeat(32));
const KEYS = [A, B].flatMap((id, at) => [
  `clusters/${id}`,
  `${id}/backups/0000000000000009-179855097426${at}`,
]);

test.each([
  [/it has no backup; set restoreFrom .* clusters\//, 's3://b', '', []],
  [/this directory has no backup/, 'b/prefix', A, []],
  [/several clusters; set restoreCluster to one of b+ .*, a+ /, 's3://b', '', KEYS],
  [/no backup of cluster c+; set restoreCluster to one of b+ /, 's3://b', C, KEYS],
  [/its oldest backup is from 2026/, 's3://b', A, KEYS],
])('loadBackup() says %s', async (message, location, clusterId, keys) => {
  const list = (folder: string) => Promise.resolve(keys.filter((key) => key.startsWith(folder)));
  const store = { list } as unknown as ObjectStore;
  await expect(loadBackup(store, { location, clusterId, untilMs: 0 })).rejects.toThrow(message);
});
