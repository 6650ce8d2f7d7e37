import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { expect, test } from '@jest/globals';

function prepare(env: Readonly<Record<string, string>>): { status: number | null; said: string } {
  const script = path.join(__dirname, 'prepare.mjs');
  const { status, stdout, stderr } = spawnSync(process.execPath, [script], {
    env,
    encoding: 'utf8',
  });
  return { status, said: stdout + stderr };
}

test('an install in a checkout compiles nothing', () => {
  expect(prepare({ npm_command: 'ci' })).toEqual({ status: 0, said: '' });
  // npx links the checkout into its cache.
  const linked = { npm_command: 'exec', npm_package_resolved: 'null' };
  expect(prepare(linked)).toEqual({ status: 0, said: '' });
});

test('a global install from git, which older versions of npm break, says what to do instead', () => {
  const source = 'git+file:///somewhere/walrus#1234';
  const { status, said } = prepare({
    npm_config_global: 'true',
    npm_package_resolved: 'null',
    _PACOTE_NO_PREPARE_: source,
  });
  expect(status).toBe(1);
  expect(said).toContain(`npm pack ${source} && npm install --global --prefix `);
});
