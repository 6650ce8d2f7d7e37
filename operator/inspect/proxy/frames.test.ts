import { expect, test } from '@jest/globals';
import { Readable } from 'node:stream';
import { framesOf } from './frames.ts';

async function split(bytes: Buffer, chunkBytes: number): Promise<Buffer[]> {
  const chunks: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += chunkBytes)
    chunks.push(bytes.subarray(at, at + chunkBytes));
  const frames: Buffer[] = [];
  for await (const frame of framesOf(Readable.from(chunks))) frames.push(frame);
  return frames;
}

test('frames are the same for every chunk size, and a truncated one is dropped', async () => {
  const frames = [0, 1, 40, 0, 0, 3, 4, 9].map((size) =>
    Buffer.of(0, 0, 0, size, ...Buffer.alloc(size, 255)),
  );
  const bytes = Buffer.concat([...frames, Buffer.of(0, 0, 0, 2, 1)]);
  for (let size = 1; size <= bytes.length; size++) expect(await split(bytes, size)).toEqual(frames);
});

test.each(['WLR1', 'POST / HTTP/1.1'])('%s is rejected', async (start) => {
  await expect(split(Buffer.from(start), 1)).rejects.toThrow("only Kafka's protocol");
});
