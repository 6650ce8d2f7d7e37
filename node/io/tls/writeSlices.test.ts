import { expect, test } from '@jest/globals';
import { once } from 'node:events';
import { Writable } from 'node:stream';
import { MIB } from '../../../base/units.ts';
import { ALLOWANCE_BYTES, SLICE_BYTES_MIN, WriteSlices } from './writeSlices.ts';

const LARGE = Buffer.alloc(MIB, 'abcdefg');

function connection(slices: WriteSlices, failure: Error | null = null) {
  const writes: Buffer[][] = [];
  const socket = new Writable({
    decodeStrings: false,
    writev(chunks, done) {
      writes.push(chunks.map(({ chunk }) => chunk as Buffer));
      process.nextTick(done, failure);
    },
  });
  slices.apply(socket);
  const largestSlice = async (): Promise<number> => {
    await new Promise((resolve) => socket.write(LARGE, resolve));
    return Math.max(...writes.flat().map(({ length }) => length));
  };
  return { socket, writes, largestSlice };
}

test('bytes and text arrive whole and in order, before the end', async () => {
  const { socket, writes } = connection(new WriteSlices());
  const parts = [LARGE, 'é'.repeat(MIB), Buffer.alloc(0), 'end'];
  for (const part of parts) socket.write(part);
  await once(socket.end(), 'finish');
  const expected = Buffer.concat(parts.map((part) => Buffer.from(part)));
  expect(Buffer.concat(writes.flat()).equals(expected)).toBe(true);
});

test('a failed slice ends the write', async () => {
  const { socket, writes } = connection(new WriteSlices(), new Error('reset'));
  await expect(once(socket.end(LARGE), 'finish')).rejects.toThrow('reset');
  expect(writes).toHaveLength(1);
});

test('many concurrent writers stay within the allowance, and release it', async () => {
  const slices = new WriteSlices();
  const crowd = Array.from({ length: 1000 }, () => connection(slices));
  const sizes = await Promise.all(crowd.map(({ largestSlice }) => largestSlice()));
  const extraBytes = sizes.reduce((sum, size) => sum + size - SLICE_BYTES_MIN, 0);
  expect(extraBytes).toBeLessThanOrEqual(ALLOWANCE_BYTES);
  expect(sizes[0]).toBeGreaterThan(MIB / 2);
  await Promise.all(crowd.map(({ socket }) => once(socket.destroy(), 'close')));
  expect(await connection(slices).largestSlice()).toBe(sizes[0]);
});
