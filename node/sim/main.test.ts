/** The simulator's command line, as CI uses it. Every worker dies at once, so no seed is run. */
import { spawnSync } from 'node:child_process';
import { describe, expect, test } from '@jest/globals';
import { SCENARIOS } from './scenarios.ts';

const KILL_WORKERS = '--import=data:text/javascript,if(process.send)process.exit(3)';
const NAMES = Object.keys(SCENARIOS);

function simulate(args: string) {
  const { status, stdout } = spawnSync(process.execPath, ['node/sim/main.ts', ...args.split(' ')], {
    encoding: 'utf8',
    env: { ...process.env, NODE_OPTIONS: KILL_WORKERS },
  });
  const replays = stdout.match(/(?<=replay with: npm run sim -- ).*/g) ?? [];
  return { status, stdout, replays: replays.toSorted() };
}

describe('npm run sim', () => {
  test('lists the scenarios', () => {
    expect(simulate('--scenarios')).toMatchObject({ status: 0, stdout: `${NAMES.join('\n')}\n` });
  });

  test('fails each seed whose worker dies', () => {
    const replays = ['--seed 7 --trace', '--seed 8 --trace'];
    expect(simulate('--seed 7 --count 2')).toMatchObject({ status: 1, replays });
  });

  test('runs a seed in a share of all scenarios', () => {
    const share = NAMES.filter((_, index) => index % 30 === 1);
    expect(simulate('--seed 7 --focus all --share 2/30 --jobs 2').replays).toEqual(
      share.map((name) => `--seed 7 --focus ${name} --trace`).sort(),
    );
  });

  test.each(['--focus unknown', '--bugs --jobs 0'])('rejects %s, and runs nothing', (args) => {
    expect(simulate(args)).toMatchObject({ status: 2, stdout: '' });
  });
});
