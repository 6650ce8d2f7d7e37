import { expect, test } from '@jest/globals';
import { failureOf } from '../../../base/system/operationRunner.ts';
import { SeededRandom } from '../../../base/system/random.ts';
import { testSeeds } from '../../../base/testing/seeds.ts';
import { newDisk } from '../testing/disks.ts';
import { OrderedWrites } from './orderedWrites.ts';
import { SpareFiles } from './spareFiles.ts';

const NAMES = ['log-1', 'log-2', 'log-3', 'log-4'];
const PATHS = NAMES.map((name) => `raft/${name}`);

test('a power failure while segments are retired leaves no gap between them', () => {
  for (const seed of testSeeds(30)) {
    for (let stopAt = 0; stopAt <= 2 * NAMES.length; stopAt += 1) {
      const disk = newDisk(new SeededRandom(seed));
      disk.makeDirectory('raft');
      for (const path of PATHS) disk.create(path).close();
      disk.syncDirectory('raft');
      const spares = new SpareFiles(disk, new OrderedWrites(disk), 'raft', 1024);
      disk.failAfter(stopAt);
      failureOf(() => spares.retire(PATHS));
      disk.heal();
      disk.crash();
      const left = disk.list('raft').filter((name) => NAMES.includes(name));
      expect(left).toEqual(NAMES.slice(NAMES.length - left.length));
    }
  }
});
