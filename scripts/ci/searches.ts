/** Finds everything that `.ci/explore` gives new seeds, so that a new search needs no entry. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { sourceFiles } from '../sourceFiles.ts';
import { SEED } from './explore.ts';
import type { Suite } from './suite.ts';
import { EXPLORE } from './suites.ts';

const FUZZ_COUNT = 100_000;
const SEEDED = /^import .* from '(fast-check|.*\/testing\/seeds\.ts)';/m;
const FUZZER = /^import .* from '.*\/testing\/fuzz\.ts';/m;
const RELATIVE_IMPORT = /(?<=^(?:import .*|\}) from ')\.[^']+/gm;

export function findSearches(): Suite[] {
  const files = sourceFiles('.test.ts').filter((file) => usesSeeds(file));
  return [...listScenarios().map(scenarioSearch), ...files.map(testSearch), ...EXPLORE];
}

function listScenarios(): string[] {
  const args = ['node/sim/main.ts', '--scenarios'];
  return execFileSync(process.execPath, args, { encoding: 'utf8' }).trim().split('\n');
}

function scenarioSearch(scenario: string): Suite {
  const command = `npm run sim -- --focus ${scenario} --seed ${SEED} --count 2 --jobs 2`;
  return { name: `sim/${scenario}`, minutes: 1, setupMinutes: 2, command };
}

function testSearch(file: string): Suite {
  const isFuzzer = FUZZER.test(fs.readFileSync(file, 'utf8'));
  return {
    name: `${isFuzzer ? 'fuzz' : 'property'}/${file.replace(/(\.slow)?\.test\.ts$/, '')}`,
    minutes: isFuzzer ? 3 : 1,
    setupMinutes: 2,
    command: `TEST_SEED=${SEED} ${isFuzzer ? `FUZZ_COUNT=${FUZZ_COUNT} ` : ''}npm test --`,
    tests: file,
    isShort: true,
  };
}

/** Tells whether a file takes seeds from TEST_SEED, itself or through test helpers. */
function usesSeeds(file: string, seen = new Set<string>()): boolean {
  seen.add(file);
  const source = fs.readFileSync(file, 'utf8');
  if (SEEDED.test(source)) return true;
  return (source.match(RELATIVE_IMPORT) ?? [])
    .map((relative) => path.join(path.dirname(file), relative))
    .some((helper) => helper.includes('/testing/') && !seen.has(helper) && usesSeeds(helper, seen));
}
