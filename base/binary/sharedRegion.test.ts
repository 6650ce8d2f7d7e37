import { describe, expect, test } from '@jest/globals';
import { setImmediate as turn } from 'node:timers/promises';
import v8 from 'node:v8';
import vm from 'node:vm';
import { assertDefined } from '../assert.ts';
import { SeededRandom, between } from '../system/random.ts';
import { KIB, MIB } from '../units.ts';
import { BufferPool } from './bufferPool.ts';
import { SharedRegion } from './sharedRegion.ts';

function take(region: SharedRegion, sizeKib: number): Uint8Array {
  return assertDefined(region.take(sizeKib * KIB), 'The region has space');
}

async function collectGarbage(): Promise<void> {
  v8.setFlagsFromString('--expose-gc');
  for (let round = 0; round < 3; round += 1) {
    await turn();
    (vm.runInNewContext('gc') as () => void)();
  }
  await turn();
}

describe('SharedRegion', () => {
  test('gives out no byte twice, and is whole again once everything is back', () => {
    const region = new SharedRegion(256 * KIB);
    const random = new SeededRandom(1);
    const owned = new Map<Uint8Array, number>();
    const giveBack = (buffer: Uint8Array): void => {
      expect(new Set(buffer)).toEqual(new Set([owned.get(buffer)]));
      owned.delete(buffer);
      region.give(buffer);
    };
    for (let step = 0; step < 1000; step += 1) {
      const buffer = region.take(KIB * 2 ** between(random, 0, 5));
      if (buffer !== null) owned.set(buffer.fill(step % 256), step % 256);
      if (buffer === null || between(random, 0, 2) === 0)
        giveBack([...owned.keys()][between(random, 0, owned.size - 1)] as Uint8Array);
    }
    for (const buffer of owned.keys()) giveBack(buffer);
    expect(take(region, 256)).toHaveLength(256 * KIB);
  });

  test('rejects a second return, a partial one, and a loan after the return', () => {
    const region = new SharedRegion(8 * KIB);
    const buffer = take(region, 4);
    const part = buffer.subarray(KIB, 3 * KIB);
    expect(region.lend(part)).toBe(true);
    region.endLoan(part);
    expect(() => region.endLoan(part)).toThrow('A loan ends once');
    expect(() => region.give(part)).toThrow('given back whole');
    region.give(buffer);
    expect(() => region.give(buffer)).toThrow('given back once');
    expect(() => region.lend(part)).toThrow('after it was given back');
  });

  test('reuses a buffer that is given back during loans only after the last one', () => {
    const region = new SharedRegion(4 * KIB);
    const buffer = take(region, 4);
    const parts = [buffer.subarray(0, KIB), buffer.subarray(KIB)];
    for (const part of parts) region.lend(part);
    region.give(buffer);
    for (const part of parts) {
      expect([region.take(4 * KIB), region.take(KIB)]).toEqual([null, null]);
      region.endLoan(part);
    }
    expect(region.take(4 * KIB)).toBe(buffer);
  });

  test('reuses a dropped buffer only when no view of it is left', async () => {
    const region = new SharedRegion(4 * KIB);
    const views = [take(region, 4).subarray(1, 9)];
    await collectGarbage();
    expect([region.take(KIB), views.length]).toEqual([null, 1]);
    views.pop();
    await collectGarbage();
    expect(region.take(4 * KIB)).not.toBeNull();
  });

  test('is the first choice of a pool, which continues on the heap when it is full', () => {
    const region = new SharedRegion(100 * KIB);
    const pool = new BufferPool({ maxFreeBytes: MIB, region });
    const buffers = [pool.take(64 * KIB), pool.take(64 * KIB)];
    expect(buffers.map((each) => region.has(each))).toEqual([true, false]);
    for (const buffer of buffers) pool.give(buffer);
    expect(pool.take(64 * KIB)).toBe(buffers[0]);
  });
});
