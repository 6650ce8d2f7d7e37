import fs from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { TRACED_SPECS } from '../../tla/traces/specs.ts';
import { sourceFiles } from '../sourceFiles.ts';
import { FRAMEWORKS, KAFKA_SUITES } from './kafkaSuites.ts';
import { NAMED_SUITES } from './kubernetes.ts';
import { plan, planOnly } from './plan.ts';
import { findKubernetesSuites } from './probes.ts';
import { schedule } from './schedule.ts';
import type { Step } from './step.ts';

const SUITES = findKubernetesSuites('.');
const INPUT = {
  isFull: false,
  turn: 1003,
  kubernetesSuites: [...SUITES, 'cases/new'],
  hasChangedSpec: false,
};
const FULL = plan({ ...INPUT, isFull: true });
const ROTATION = Array.from({ length: SUITES.length }, (_, index) =>
  plan({ ...INPUT, turn: INPUT.turn + index }),
);

function commandsOf(steps: readonly Step[]): string {
  return steps.map(({ command }) => command).join('\n');
}

function namesOf(steps: readonly Step[]): string[] {
  return steps.map(({ name }) => name);
}

describe('plan()', () => {
  test.each([
    ['a full run', FULL],
    ['the rotation', ROTATION.flat()],
  ])('%s has every Kubernetes suite, also a new one, and every Kafka suite', (_, steps) => {
    const files = sourceFiles('.e2e.ts');
    expect(files).toContain('e2e/cases/core.e2e.ts');
    const suites = [...KAFKA_SUITES, ...FRAMEWORKS.map((name) => `frameworks --only ${name}`)];
    const kafka = suites.map((suite) => `e2e:kafka -- ${suite}`);
    const wanted = [...files, 'e2e/cases/new.e2e.ts', ...kafka];
    expect(wanted.filter((text) => !commandsOf(steps).includes(text))).toEqual([]);
  });

  test('every commit is tested, linted and type-checked', () => {
    for (const steps of ROTATION) {
      expect(commandsOf(steps)).toMatch(/--only lint\n.*--only types\n.*npm test /s);
    }
  });

  test('every commit runs the bank under faults, and one framework', () => {
    for (const names of ROTATION.map(namesOf)) {
      expect(names).toContain('chaos/bank');
      expect(names.filter((name) => name.startsWith('kafka/frameworks/'))).toHaveLength(1);
    }
  });

  test('every commit plants one of the bugs that traces must catch', () => {
    const bugCount = TRACED_SPECS.flatMap(({ bugs }) => bugs).length;
    const step = plan(INPUT).find(({ name }) => name === 'tla/trace-bugs');
    expect(step?.command).toMatch(new RegExp(`--share \\d+/${bugCount}$`));
  });

  test('a full run has every step of the rotation once, and shortens none', () => {
    expect(namesOf(FULL)).toEqual([...new Set(namesOf([...FULL, ...ROTATION.flat()]))]);
    expect(commandsOf(FULL)).not.toMatch(/--short|--share|TEST_EFFORT=\d/);
  });

  test('names only suites and npm scripts that exist', () => {
    expect(SUITES).toEqual(expect.arrayContaining(NAMED_SUITES));
    const { scripts } = JSON.parse(fs.readFileSync('package.json', 'utf8')) as { scripts: object };
    const used = commandsOf(FULL).match(/(?<=npm run )\S+/g)!;
    expect(Object.keys(scripts)).toEqual(expect.arrayContaining(used));
  });
});

describe('planOnly()', () => {
  test.each([
    ['check/types', ['install', 'check/types']],
    ['tla', ['install', 'tla/small', 'tla/mutants', 'tla/large', 'tla/traces', 'tla/trace-bugs']],
    ['k8s/cases/power', ['install', 'k8s-build', 'k8s/cases/power']],
  ])('selects %s with its setup', (name, wanted) => {
    expect(namesOf(planOnly(INPUT, [name]))).toEqual(wanted);
  });

  test('rejects an unknown step', () => {
    expect(() => planOnly(INPUT, ['test', 'tes'])).toThrow('Unknown step "tes"');
  });
});

test('schedule() runs each step once, static checks first, and overlaps only what may', async () => {
  const running = new Set<Step>();
  const started: Step[] = [];
  const overlaps = new Set<string>();
  await schedule(FULL, async (step) => {
    started.push(step);
    running.add(step);
    if (running.size > 1)
      overlaps.add(
        [...running]
          .map(({ lane }) => lane)
          .sort()
          .join('+'),
      );
    // A background step outlasts all others.
    await (step.lane === 'background' ? new Promise(setImmediate) : Promise.resolve());
    running.delete(step);
  });
  expect(namesOf(started).sort()).toEqual(namesOf(FULL).sort());
  expect([...new Set(started.map(({ lane }) => lane))].slice(0, 3)).toEqual([
    'install',
    'static',
    'foreground',
  ]);
  expect([...overlaps]).toEqual([
    'static+static',
    'background+foreground',
    'background+background+foreground',
    'background+background',
  ]);
});

test('the nightly jobs together have every step', () => {
  const workflow = fs.readFileSync('.github/workflows/nightly.yml', 'utf8');
  const names = /steps:\s+\[([^\]]*)\]/.exec(workflow)![1]!.match(/[^\s,]+/g)!;
  expect(namesOf(planOnly({ ...INPUT, isFull: true }, names))).toEqual(namesOf(FULL));
});
