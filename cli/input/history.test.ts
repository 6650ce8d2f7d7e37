import { expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { saveHistory } from './history.ts';

test('only its owner can read the history, even if others could before', async () => {
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-history-'));
  const file = path.join(directory.path, 'history');
  fs.writeFileSync(file, 'old\n', { mode: 0o644 });
  await saveHistory(file, ['put salaries 5000']);
  expect([fs.statSync(file).mode & 0o777, fs.readFileSync(file, 'utf8')]).toEqual([
    0o600,
    'put salaries 5000\n',
  ]);
});
