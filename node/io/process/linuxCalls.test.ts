import { expect, test } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { PAGE_BYTES } from '../../../base/system/disk.ts';
import { MIB } from '../../../base/units.ts';
import { RealDisk } from '../disk/realDisk.ts';
import { readCached } from './linuxCalls.ts';

/** The `f_type` of ext4 and XFS, which can tell. */
const TELLING_TYPES = [0xef53, 0x58465342];
const canTell =
  process.platform === 'linux' && TELLING_TYPES.includes(fs.statfsSync(os.tmpdir()).type);

test('readCached() reads what is cached, and neither what is not nor behind the end', () => {
  using folder = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-cached-'));
  const file = new RealDisk(folder.path).create('file');
  const bytes = new Uint8Array(PAGE_BYTES).map((_, at) => at % 251);
  const isDirect = file.writeDirect([bytes], 0);
  file.write(bytes, MIB);
  file.close();
  const fd = fs.openSync(path.join(folder.path, 'file'), 'r');
  const into = new Uint8Array(new SharedArrayBuffer(200)).subarray(100);
  try {
    if (canTell) {
      expect(readCached(fd, into, MIB + 7)).toBe(true);
      expect([...into]).toEqual([...bytes.subarray(7, 107)]);
    }
    if (canTell && isDirect) expect(readCached(fd, into, 0)).toBe(false);
    expect(readCached(fd, into, MIB + PAGE_BYTES - 99)).toBe(false);
    expect(readCached(fd, into, 2 * MIB)).toBe(false);
  } finally {
    fs.closeSync(fd);
  }
});

test('loading the calls prints no warning, and hides no later one', () => {
  const code = `await import(${JSON.stringify(import.meta.resolve('./linuxCalls.ts'))});
    process.emitWarning('later');`;
  const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', code]);
  expect(stderr.toString().match(/\w*Warning: .*/g)).toEqual(['Warning: later']);
});
