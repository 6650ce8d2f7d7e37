import { expect, test } from '@jest/globals';
import { SILENT, type Logger } from '../../../base/system/log.ts';
import { encodeFrame, frameBytes, newFrameHeader } from '../../storage/blocks/frame.ts';
import type { UnpackJob, Unpacked } from '../../storage/read/batchUnpacker.ts';
import { makeBatch } from '../../storage/testing/batches.ts';
import { UnpackerThread } from './unpackerThread.ts';

const BATCH = makeBatch(7, { bytes: 100_000 });

function newJob(): UnpackJob {
  const header = newFrameHeader();
  const length = frameBytes(BATCH.length);
  const buffer = new Uint8Array(length);
  encodeFrame(buffer, 0, header, BATCH);
  const slices = [{ epoch: header.epoch, capacity: length, position: 0, length }];
  return { buffer, slices, baseOffset: 7, limit: 8 };
}

function isBatch(unpacked: Unpacked | null): boolean {
  return Buffer.from(BATCH).equals(unpacked!.buffer.subarray(0, unpacked!.length));
}

/** Unpacks until the thread has started, and takes a buffer. @returns that job's result */
async function unpackInThread(thread: UnpackerThread): Promise<Unpacked | null> {
  for (;;) {
    const job = newJob();
    const unpacked = await thread.unpack(job);
    if (job.buffer.length === 0) return unpacked;
    expect(isBatch(unpacked)).toBe(true);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

test('the thread unpacks a buffer that is moved to it, and finds damage', async () => {
  const thread = new UnpackerThread(SILENT);
  try {
    expect(isBatch(await unpackInThread(thread))).toBe(true);
    const damaged = newJob();
    damaged.buffer[50_000]! ^= 1;
    const [first, second] = await Promise.all([thread.unpack(damaged), thread.unpack(newJob())]);
    expect([first?.length, isBatch(second)]).toEqual([0, true]);
  } finally {
    await thread.close();
  }
}, 30_000);

test('a thread that fails loses its jobs, and the caller unpacks the later ones', async () => {
  const levels: string[] = [];
  const logger: Logger = { ...SILENT, log: (level) => void levels.push(level) };
  const code = `import { parentPort } from 'node:worker_threads';
    parentPort.on('message', () => { throw new Error('broken'); }).postMessage('started');`;
  const thread = new UnpackerThread(logger, new URL(`data:text/javascript,${encodeURI(code)}`));
  expect(await unpackInThread(thread)).toBeNull();
  expect([isBatch(await thread.unpack(newJob())), levels]).toEqual([true, ['error']]);
  await thread.close();
}, 30_000);

test('the caller unpacks if no thread can be created, and that is tried once', async () => {
  const levels: string[] = [];
  const logger: Logger = { ...SILENT, log: (level) => void levels.push(level) };
  // The constructor of a Worker throws for this URL, as it does at the limit of threads.
  const thread = new UnpackerThread(logger, new URL('unknown:worker'));
  const results = [await thread.unpack(newJob()), await thread.unpack(newJob())];
  expect([results.map(isBatch), levels]).toEqual([[true, true], ['error']]);
  await thread.close();
});
