import { expect, test } from '@jest/globals';
import { Readable } from 'node:stream';
import { utf8Chunks } from './utf8Chunks.ts';

const TEXT = 'é 🦭\r\n';
const UTF16 = Buffer.from(`\uFEFF${TEXT}`, 'utf16le');

async function convertByteByByte(bytes: Buffer): Promise<Buffer> {
  const chunks = Readable.from([...bytes].map((byte) => Uint8Array.of(byte)));
  return Buffer.concat(
    (await Readable.from(utf8Chunks(chunks, 'a.txt')).toArray()) as Uint8Array[],
  );
}

test('utf8Chunks() converts UTF-16 whose mark and characters span chunks', async () => {
  expect(await convertByteByByte(UTF16)).toEqual(Buffer.from(TEXT));
  expect(await convertByteByByte(Buffer.from(UTF16).swap16())).toEqual(Buffer.from(TEXT));
});

test.each(['', '\xff', '\xff\xff\n', 'a\xff\xfe'])('utf8Chunks() passes %j on', async (text) => {
  const bytes = Buffer.from(text, 'latin1');
  expect(await convertByteByByte(bytes)).toEqual(bytes);
});

test('utf8Chunks() rejects UTF-16 that is cut short', async () => {
  await expect(convertByteByByte(UTF16.subarray(0, -1))).rejects.toThrow('not valid UTF-16');
});
