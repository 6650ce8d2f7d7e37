import { execFileSync } from 'node:child_process';
import process from 'node:process';
import v8 from 'node:v8';
import { expect, jest, test } from '@jest/globals';
import { MemoryReducer } from './v8Tuning.ts';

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

test('V8 knows the flag of the memory reducer, and its default is the one that is restored', () => {
  const options = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
  const setFlags = jest.spyOn(v8, 'setFlagsFromString').mockReturnValue();
  const reducer = new MemoryReducer();
  for (const utilization of [0.1, 0.9, 0.8, 0.1]) reducer.noteUtilization(utilization);
  const flags = setFlags.mock.calls.flat();
  setFlags.mockRestore();
  const byDefault = /--memory-reducer-gc-count=\d+/.exec(options)?.[0];
  expect(flags).toEqual(['--memory-reducer-gc-count=0', byDefault]);
});
