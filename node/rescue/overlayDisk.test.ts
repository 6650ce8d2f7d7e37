import { expect, test } from '@jest/globals';
import { toHex } from '../../base/binary/bytes.ts';
import type { DiskFile } from '../../base/system/disk.ts';
import { SeededRandom, between, chance } from '../../base/system/random.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { SimDisk } from '../sim/simDisk.ts';
import { OverlayDisk } from './overlayDisk.ts';

function diskWithFile(): SimDisk {
  const disk = new SimDisk({ random: new SeededRandom(1), clock: new ManualClock() });
  disk.create('file').write(
    Uint8Array.from({ length: 10_000 }, (_, at) => at % 251),
    0,
  );
  return disk;
}

function read(file: DiskFile, position: number): string {
  const bytes = new Uint8Array(6000).fill(7);
  return toHex(bytes.subarray(0, file.read(bytes, position)));
}

test.each([1, 2, 3, 4, 5])(
  'an overlay acts like a disk and leaves its source alone, seed %i',
  (seed) => {
    const random = new SeededRandom(seed);
    const source = diskWithFile();
    const { operations } = source.counts;
    const overlay = new OverlayDisk(source);
    const model = diskWithFile();
    for (let step = 1; step <= 30; step += 1) {
      const at = between(random, 0, 15_000);
      const from = between(random, 0, 15_000);
      const bytes = chance(random, 0.2)
        ? null
        : new Uint8Array(between(random, 1, 5000)).fill(step);
      for (const file of [overlay.open('file'), model.open('file')]) {
        if (bytes === null) file.truncate(at);
        else file.write(bytes, at);
      }
      expect(read(overlay.open('file'), from)).toBe(read(model.open('file'), from));
    }
    overlay.rename('file', 'other');
    expect([overlay.list(''), source.counts.operations]).toEqual([['other'], operations]);
  },
);
