import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import process from 'node:process';
import { expect, test } from '@jest/globals';
import { sourceFiles } from '../../scripts/sourceFiles.ts';

function staysOptimized(preparation: string): string {
  const program = `
    import { Counter } from 'prom-client';
    import { keepLoopsOptimized } from './node/io/v8Tuning.ts';
    ${preparation}
    function sum(values) { let total = 0; for (const value of values) total += value; return total; }
    %PrepareFunctionForOptimization(sum);
    sum([1, 2]);
    %OptimizeFunctionOnNextCall(sum);
    sum([1, 2]);
    const counter = new Counter({ name: 'c', help: 'c', labelNames: ['reason'] });
    for (let i = 0; i < 2; i += 1) counter.inc({ reason: 'age' });
    process.stdout.write(String(%ActiveTierIsTurbofan(sum)));`;
  const args = ['--allow-natives-syntax', '--input-type=module', '--eval', program];
  return execFileSync(process.execPath, args, { encoding: 'utf8' });
}

test('a loop stays optimized when a counter is incremented', () => {
  expect(staysOptimized('keepLoopsOptimized();')).toBe('true');
});

test('this version of V8 still needs the preparation', () => {
  expect(staysOptimized('')).toBe('false');
});

// V8 assumes constant flags. A change of `--memory-reducer-gc-count` can abort the process.
test('a running node changes no V8 flag that the garbage collector reads', () => {
  const flags = sourceFiles('.ts')
    .filter((file) => /^(base|client|node|protocol)\//.test(file) && !file.endsWith('.test.ts'))
    .flatMap((file) => fs.readFileSync(file, 'utf8').match(/setFlagsFromString.*/g) ?? []);
  expect(flags).toEqual(["setFlagsFromString('--expose-gc');"]);
});
