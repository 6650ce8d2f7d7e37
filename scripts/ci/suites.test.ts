import fs from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { SCENARIOS as CHAOS_SCENARIOS } from '../../e2e/chaos/options.ts';
import { SCENARIOS } from '../../node/sim/scenarios.ts';
import { sourceFiles } from '../sourceFiles.ts';
import { isSlow } from '../testKinds.ts';
import { SEED } from './explore.ts';
import { STATIC_AT_ONCE } from './gate.ts';
import { FRAMEWORKS, KAFKA_SUITES } from './kafkaSuites.ts';
import { findSearches } from './searches.ts';
import { commandLine, isSelected } from './suite.ts';
import type { Suite } from './suite.ts';
import { GATE, KUBERNETES_MINUTES, VERIFY } from './suites.ts';

const SEARCHES = findSearches();
const TEST_FILES = sourceFiles('.test.ts');
const CONSTANT = [...GATE.checks, ...GATE.tests, ...VERIFY];

function read(file: string): string {
  return fs.readFileSync(file, 'utf8');
}

/** Lists the files that the suites with a command run. */
function filesRun(suites: readonly Suite[], command: string, files: string[]): string[] {
  const runs = ({ command, tests = '' }: Suite, file: string): boolean =>
    tests === ''
      ? !isSlow(file) || command.includes('TEST_EFFORT=')
      : [file, path.resolve(file)].some((each) => new RegExp(tests, 'i').test(each));
  const chosen = suites.filter((suite) => suite.command.includes(command));
  return files.filter((file) => chosen.some((suite) => runs(suite, file)));
}

function missingFrom(suites: readonly Suite[], texts: readonly string[]): string[] {
  const commands = suites.map((suite) => `${commandLine(suite)}\n`).join('');
  return texts.filter((text) => !commands.includes(text));
}

function totalMinutes(suites: readonly Suite[]): number {
  return suites.reduce((sum, { minutes }) => sum + minutes, 0);
}

describe('the gate', () => {
  test('fits into 30 minutes', () => {
    const minutes = totalMinutes(GATE.checks) / STATIC_AT_ONCE + totalMinutes(GATE.tests);
    expect(minutes).toBeLessThanOrEqual(30);
  });

  test('runs every test file', () => {
    expect(filesRun(GATE.tests, 'npm test', TEST_FILES)).toEqual(TEST_FILES);
  });

  test('runs the guarantees in full, because they have no short form', () => {
    const files = sourceFiles('.ts').filter((file) => file.startsWith('e2e/guarantees/'));
    expect(files.filter((file) => /testing\/(effort|testInFull)/.test(read(file)))).toEqual([]);
  });

  test('allows no skip in the guarantees, or in the upgrade from the last release', () => {
    const files = TEST_FILES.filter((file) => /^e2e\/(guarantees|upgrade)\//.test(file));
    const strict = GATE.tests.flatMap(({ strictTests }) => strictTests ?? []);
    expect(files).toContain('e2e/upgrade/upgrade.slow.test.ts');
    expect(files.filter((file) => !strict.some((each) => new RegExp(each).test(file)))).toEqual([]);
  });
});

describe('verify', () => {
  test.each([
    ['TEST_EFFORT=full npm test', TEST_FILES],
    ['npm run e2e --', sourceFiles('.e2e.ts')],
    ['e2e:console', sourceFiles('.browser.ts').filter((file) => !file.startsWith('e2e/sso/'))],
  ])('runs every file of `%s`, and allows no skip', (command, files) => {
    const strict = VERIFY.filter(({ isShort }) => isShort !== true);
    expect(filesRun(strict, command, files)).toEqual(files);
  });

  test('has every Kafka suite, chaos scenario, hunt and model', () => {
    const wanted = [
      ...KAFKA_SUITES.map((name) => `e2e:kafka -- ${name}`),
      ...FRAMEWORKS.map((name) => `frameworks --only ${name}\n`),
      ...CHAOS_SCENARIOS.map((name) => `chaos -- --scenario ${name} `),
      ...['--bugs', '--focus all'].map((mode) => `sim -- ${mode}`),
      ...['--large', '--mutants', '--traces\n', '--traces --mutants'].map(
        (mode) => `tla -- ${mode}`,
      ),
      'npm run tla\n',
    ];
    expect(missingFrom(VERIFY, wanted)).toEqual([]);
  });

  test('has no suite that is too long for a run of the default length', () => {
    expect(VERIFY.filter(({ minutes }) => minutes > 20)).toEqual([]);
  });

  test('names only Kubernetes suites that exist', () => {
    const files = Object.keys(KUBERNETES_MINUTES).map((name) => `e2e/${name}.e2e.ts`);
    expect(files.filter((file) => !fs.existsSync(file))).toEqual([]);
  });

  test('runs each suite in exactly one nightly job', () => {
    const jobs = read('.github/workflows/nightly.yml').match(/(?<=- verify --only ).*/g)!;
    const jobCount = (suite: Suite) =>
      jobs.filter((job) => isSelected(suite, job.split(' '))).length;
    expect(VERIFY.filter((suite) => jobCount(suite) !== 1)).toEqual([]);
  });
});

describe('explore', () => {
  test('gives a seed to every scenario, property test and fuzzer', () => {
    const files = TEST_FILES.filter((file) => /\b(fc\.assert|fuzz|testSeeds?)\(/.test(read(file)));
    const throughHelpers = [
      'operator/plan/plan.test.ts',
      'node/storage/journal/journal.slow.test.ts',
    ];
    const scenarios = Object.keys(SCENARIOS).map((name) => `--focus ${name} `);
    expect(missingFrom(SEARCHES, [...files, ...throughHelpers, ...scenarios])).toEqual([]);
    expect(SEARCHES.filter(({ command }) => !command.includes(SEED))).toEqual([]);
  });

  test('is the only command with new seeds', () => {
    const drawsSeed = /npm run (sim|chaos) -- (?!.*--(seeds? \d|bugs))/;
    expect(CONSTANT.filter(({ command }) => drawsSeed.test(command))).toEqual([]);
  });
});

test('every npm script that tests something belongs to a suite', () => {
  const scripts = Object.keys((JSON.parse(read('package.json')) as { scripts: object }).scripts);
  const used = CONSTANT.flatMap(({ command }) => command.match(/(?<=npm run )\S+/g) ?? []);
  const tests = scripts.filter((name) => /^(e2e(?!:down)|lint|release$|site)/.test(name));
  expect(scripts).toEqual(expect.arrayContaining(used));
  expect(used).toEqual(expect.arrayContaining(tests));
});

test.each([[CONSTANT], [SEARCHES]])('names are unique (%#)', (suites) => {
  expect(new Set(suites.map(({ name }) => name)).size).toBe(suites.length);
});
