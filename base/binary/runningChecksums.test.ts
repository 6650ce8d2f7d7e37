import { expect, test } from '@jest/globals';
import { assertDefined } from '../assert.ts';
import { SeededRandom, between } from '../system/random.ts';
import { KIB } from '../units.ts';
import { crc32c } from './crc32c.ts';
import { RunningChecksum, crc32cOfReceived, noteCovered } from './runningChecksums.ts';
import { SharedRegion } from './sharedRegion.ts';

const BUFFER_BYTES = 32 * KIB;

/** Fills the second buffer of a region, of which a thread has received the given part. */
function received(start: number, end: number) {
  const region = new SharedRegion(2 * BUFFER_BYTES);
  const take = (): Uint8Array => assertDefined(region.take(BUFFER_BYTES), 'It has space');
  take();
  const buffer = take();
  buffer.set(buffer.map((_, at) => (at * 31 + (at >> 8)) % 251));
  const { memory, checksumNotes } = region;
  const checksum = new RunningChecksum(new Uint8Array(memory), checksumNotes, BUFFER_BYTES + start);
  checksum.extendTo(BUFFER_BYTES + ((start + end) >> 1));
  checksum.extendTo(BUFFER_BYTES + end);
  noteCovered(buffer.subarray(start, end), checksumNotes);
  return { region, buffer, take };
}

test('crc32cOfReceived() equals crc32c(), however a range overlaps what a thread has covered', () => {
  const random = new SeededRandom(1);
  const range = (): [number, number] => {
    const start = between(random, 0, 12) * KIB + between(random, 0, 2);
    return [start, between(random, 13, 32) * KIB - between(random, 0, 2)];
  };
  for (let count = 0; count < 200; count += 1) {
    const bytes = received(...range()).buffer.subarray(...range());
    expect(crc32cOfReceived(bytes, 0)).toBe(crc32c(bytes));
  }
});

test('crc32cOfReceived() reads only the ends, with the bytes that may have changed', () => {
  const bytes = received(0, BUFFER_BYTES).buffer.subarray(2 * KIB - 10);
  bytes[60] = 0xff;
  const expected = crc32c(bytes);
  bytes.fill(0, 2 * KIB, 28 * KIB);
  expect(crc32cOfReceived(bytes, 61)).toBe(expected);
});

test('crc32cOfReceived() uses no notes from the earlier owner of a buffer', () => {
  const { region, buffer, take } = received(0, BUFFER_BYTES);
  region.give(buffer);
  const reused = take().fill(7, 9 * KIB, 10 * KIB);
  expect(reused).toBe(buffer);
  expect(crc32cOfReceived(reused, 0)).toBe(crc32c(reused));
});
