/** The steps of a CI run. Pure: a commit always gets the same steps and seeds. */
import { FRAMEWORKS, KAFKA_SUITES } from './kafkaSuites.ts';
import type { KafkaSuite } from './kafkaSuites.ts';
import { STEPS as CHECKS, isTest } from '../checkSteps.ts';
import { KUBERNETES_BUILD, suiteSteps, suitesOfTurn } from './kubernetes.ts';
import { JEST_REPORT } from './step.ts';
import type { Step } from './step.ts';

export interface PlanInput {
  readonly isFull: boolean;
  /** Increases with each commit; selects seeds and shares. */
  readonly turn: number;
  readonly kubernetesSuites: readonly string[];
  /** Whether a TLA+ specification changed recently. */
  readonly hasChangedSpec: boolean;
}

const INSTALL: Step = { name: 'install', lane: 'install', command: 'bash .ci/install', minutes: 1 };
const KAFKA_EVERY_COMMIT: readonly KafkaSuite[] = ['differential', 'access', 'frameworks'];
const NEEDS_GO = ['kafka/shapes', 'kafka/mirror', 'kafka/frameworks/franz-go'];

/** Lists the steps. Those of one lane start in this order. */
export function plan(input: PlanInput): Step[] {
  const { isFull, turn, kubernetesSuites } = input;
  const effort = isFull ? 'full' : share(turn, 4);
  const extent = isFull ? '' : ' --short';
  return [
    INSTALL,
    ...CHECKS.filter((check) => !isTest(check)).map(({ name }) =>
      staticCheck(name, `npm run check -- --only ${name}`),
    ),
    { ...staticCheck('workflows', 'npm run lint:workflows'), needs: 'go' },
    staticCheck('site', 'npm run site'),
    {
      name: 'test',
      lane: 'foreground',
      minutes: isFull ? 14 : 10,
      // With TEST_EFFORT, this includes the files of longTests.ts.
      command: `TEST_EFFORT=${effort} npm test -- ${JEST_REPORT}`,
    },
    unwellHost(isFull),
    ...['faults', 'bank'].map((name) =>
      foreground(`chaos/${name}`, 2, `npm run chaos -- --scenario ${name} --seed ${turn}${extent}`),
    ),
    ...inTurn(input, [
      foreground('package', 2, 'npm run e2e:package'),
      foreground('release', 3, 'npm run release'),
    ]),
    foreground('examples', 4, 'npm run e2e:examples'),
    foreground('console', 2, `npm run e2e:console -- ${JEST_REPORT}`),
    ...(isFull ? [foreground('sso', 4, `npm run e2e:sso -- ${JEST_REPORT}`)] : []),
    foreground('tiering', 2, 'npm run e2e:tiering'),
    ...kafkaSteps(input),
    KUBERNETES_BUILD,
    ...suiteSteps(isFull ? kubernetesSuites : suitesOfTurn(kubernetesSuites, turn)),
    background(
      'sim/seeds',
      5,
      `npm run sim -- --fixed --count 100 --jobs 2 --seed ${turn * 1000 + 100}`,
    ),
    ...focusedSimulations(input),
    ...(isFull ? wholeSearches() : rotatingSearches(input)),
  ];
}

/** The two faults of every commit involve no chance, and clients escape them within seconds. */
function unwellHost(isFull: boolean): Step {
  const faults = isFull ? '' : ' --faults isolated,flapping:leader --seconds 25';
  return {
    name: 'chaos/unwell',
    lane: 'alone',
    minutes: isFull ? 10 : 3,
    command: `npm run chaos -- --scenario unwell${faults}`,
    needs: 'namespaces',
  };
}

function focusedSimulations({ isFull, turn }: PlanInput): Step[] {
  const step = (name: string, focus: string, count: number): Step =>
    background(
      `sim/${name}`,
      isFull ? 10 : 2,
      `npm run sim -- --focus ${focus} --seed ${turn * 100} --count ${isFull ? 10 * count : count}`,
    );
  return [
    step('restores', 'restoredBank', 5),
    step('disasters', 'disasters', 8),
    step('unwell', 'unwellHost', 8),
  ];
}

/** One of the items, or all in a full run. */
function inTurn<Item>({ isFull, turn }: PlanInput, items: readonly Item[]): Item[] {
  return items.filter((_, index) => isFull || index === turn % items.length);
}

function kafkaSteps(input: PlanInput): Step[] {
  const { isFull, turn } = input;
  const rotating = KAFKA_SUITES.filter((suite) => !KAFKA_EVERY_COMMIT.includes(suite));
  // Each commit takes the next 12 of the full run's random sequences.
  const extent = isFull ? '' : ` --short --seed ${(turn % 16) * 12 + 1}`;
  const steps = [...KAFKA_EVERY_COMMIT, ...inTurn(input, rotating)].flatMap((suite) => {
    const command = `npm run e2e:kafka -- ${suite}`;
    if (suite !== 'frameworks')
      return foreground(`kafka/${suite}`, isFull ? 6 : 3, command + extent);
    return inTurn(input, FRAMEWORKS).map((name) =>
      foreground(`kafka/${suite}/${name}`, 3, `${command} --only ${name}`),
    );
  });
  return steps.map((step) => (NEEDS_GO.includes(step.name) ? { ...step, needs: 'go' } : step));
}

function wholeSearches(): Step[] {
  return [
    background('sim/bugs', 10, 'npm run sim -- --bugs --jobs 2'),
    background('fuzz', 25, 'npm run fuzz'),
    background('tla/small', 4, 'npm run tla'),
    background('tla/mutants', 6, 'npm run tla -- --mutants'),
    background('tla/large', 28, 'npm run tla -- --large'),
    background('tla/traces', 27, 'npm run tla -- --traces --count 400'),
    background('tla/trace-bugs', 4, 'npm run tla -- --traces --mutants'),
  ];
}

function rotatingSearches({ turn, hasChangedSpec }: PlanInput): Step[] {
  return [
    background('sim/bugs', 2, `npm run sim -- --bugs --jobs 2 --share ${share(turn, 8)}`),
    background('tla/small', 1, `npm run tla -- --share ${share(turn, hasChangedSpec ? 1 : 5)}`),
    background('tla/mutants', 1, `npm run tla -- --mutants --share ${share(turn, 10)}`),
    background('tla/traces', 2, 'npm run tla -- --traces'),
    background('tla/trace-bugs', 1, `npm run tla -- --traces --mutants --share ${share(turn, 14)}`),
  ];
}

/**
 * Plans the named steps and the setup that they need. A name also selects the steps below it:
 * `kafka` selects `kafka/tools`. Steps that are not due with this commit run in their full form.
 * @throws {Error} when a name selects nothing.
 */
export function planOnly(input: PlanInput, names: readonly string[]): Step[] {
  const due = new Map(plan(input).map((step) => [step.name, step]));
  const all = plan({ ...input, isFull: true }).map((step) => due.get(step.name) ?? step);
  const wanted = names.flatMap((name) => {
    const steps = all.filter((step) => `${step.name}/`.startsWith(`${name}/`));
    if (steps.length === 0) throw new Error(`Unknown step "${name}": see .ci/run --full --list`);
    return steps;
  });
  if (wanted.some((step) => step.needs === 'kubernetes')) wanted.push(KUBERNETES_BUILD);
  return all.filter((step) => step === INSTALL || wanted.includes(step));
}

function share(turn: number, count: number): string {
  return `${(turn % count) + 1}/${count}`;
}

function staticCheck(name: string, command: string): Step {
  return { name: `check/${name}`, lane: 'static', minutes: 1, command };
}

function foreground(name: string, minutes: number, command: string): Step {
  return { name, lane: 'foreground', minutes, command };
}

function background(name: string, minutes: number, command: string): Step {
  return { name, lane: 'background', minutes, command };
}
