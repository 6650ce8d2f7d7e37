import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, test } from '@jest/globals';
import { KIB } from '../../../base/units.ts';
import { openArenas } from '../../storage/testing/arenas.ts';
import { CHUNK_BYTES, STORAGE_DIRECTORY, arenaPath } from '../../storage/geometry.ts';
import { RealDisk } from './realDisk.ts';

test('the unwritten ends of blocks stay reserved until they are written', () => {
  using root = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-sparse-'));
  fs.mkdirSync(path.join(root.path, STORAGE_DIRECTORY));
  const arenas = openArenas(new RealDisk(root.path));
  try {
    arenas.takeFreshChunk(arenas.nextFreshChunk(3), 3);
    for (const chunk of [2, 0, 1]) {
      arenas.write(new Uint8Array(64 * KIB).fill(1), chunk * CHUNK_BYTES);
      arenas.syncTouched();
      arenas.measureAll();
      const storedBytes = fs.statSync(path.join(root.path, arenaPath(0))).blocks * 512;
      expect(storedBytes + arenas.promisedBytes).toBe(3 * CHUNK_BYTES);
    }
  } finally {
    arenas.close();
  }
});
