import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { RealScratchFile } from './realScratchFile.ts';

const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-scratch-'));
afterAll(() => fs.rmSync(directory, { recursive: true }));

test('the file has no name, and keeps its bytes until it is cleared', async () => {
  const file = new RealScratchFile(path.join(directory, 'spill'));
  const into = new Uint8Array(2);
  await file.write([Uint8Array.of(1, 2), Uint8Array.of(3)], 5000);
  await file.write([new Uint8Array(0)], 5003);
  await file.read(into, 5001);
  expect([[...into], fs.readdirSync(directory)]).toEqual([[2, 3], []]);
  await file.clear();
  await expect(file.read(into, 5001)).rejects.toThrow('only 0 of 2 bytes');
  await file.clear();
});

test('a file that could not be created is retried after it is cleared', async () => {
  const file = new RealScratchFile(path.join(directory, 'late', 'spill'));
  await expect(file.write([Uint8Array.of(1)], 0)).rejects.toMatchObject({ code: 'DISK_FAILED' });
  await file.clear();
  fs.mkdirSync(path.join(directory, 'late'));
  await expect(file.write([Uint8Array.of(1)], 0)).resolves.toBeUndefined();
  await file.clear();
});
