import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { RealDisk } from './realDisk.ts';

test('an unwritable data directory is called empty only if it is', () => {
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-unwritable-'));
  // Permissions would not stop a test that runs as root.
  const denied = jest.spyOn(fs, 'accessSync').mockImplementation(() => {
    throw Object.assign(new Error('EACCES'), { code: 'EACCES' });
  });
  try {
    expect(() => new RealDisk(directory.path)).toThrow(
      'as data directory: it is empty and not writable',
    );
    fs.writeFileSync(path.join(directory.path, 'LOCK'), '');
    expect(() => new RealDisk(directory.path)).toThrow('as data directory: EACCES');
  } finally {
    denied.mockRestore();
  }
});
