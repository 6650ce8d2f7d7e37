import { expect, test } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import path from 'node:path';

test('on an older Node.js, connect() names the version that is needed', () => {
  const program = `const { connect } = await import('./index.ts');
    delete Uint8Array.fromBase64;
    await connect({ addresses: ['127.0.0.1:1'] }).catch((e) => console.log(e.code, e.message));`;
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: path.dirname(__dirname),
    encoding: 'utf8',
  });
  expect(stdout).toMatch(
    /^UNSUPPORTED_VERSION Walrus needs Node\.js 26\.14 or newer, and this is v/,
  );
});
