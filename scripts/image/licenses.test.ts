import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, test } from '@jest/globals';
import { LICENSES, licenseFiles } from './licenses.ts';

test('licenses are found in both layouts, with the texts that they refer to', () => {
  using dir = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-licenses-'));
  const files = {
    'usr/local/LICENSE': 'MIT',
    'usr/share/doc/libc6/copyright': 'See /usr/share/common-licenses/LGPL-2.1.',
    'usr/share/common-licenses/LGPL-2.1': 'LGPL',
    'usr/share/licenses/libgcc/COPYING3': 'GPL',
  };
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(dir.path, name)), { recursive: true });
    fs.writeFileSync(path.join(dir.path, name), text);
  }
  const platform = { os: 'linux', cpu: 'arm64', libc: 'glibc' };
  const base = { dir: dir.path, node: path.join(dir.path, 'usr/local/bin/node'), platform };
  const libraries = ['/lib/libc.so.6', '/lib/libstdc++.so.6'].map((name) => ({
    name,
    source: name,
  }));
  expect([...licenseFiles(base, libraries).keys()]).toEqual(
    ['node/LICENSE', 'glibc/copyright', 'glibc/LGPL-2.1', 'gcc/COPYING3'].map(
      (each) => `${LICENSES}/${each}`,
    ),
  );
});
