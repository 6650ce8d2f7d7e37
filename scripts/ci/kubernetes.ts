/** The Kubernetes steps of a CI run, and their rotation. Pure. */
import { JEST_REPORT } from './step.ts';
import type { Step } from './step.ts';

const EVERY_COMMIT = ['cases/core', 'crd/oldest', 'helm/chart', 'pod/pod'];
const QUIET = ['cases/outside', 'cases/power', 'operator/processes'];
const DEFAULT_MINUTES = 4;
const MINUTES: Readonly<Record<string, number>> = {
  'cases/company': 8,
  'cases/core': 7,
  'cases/emptyVolumes': 9,
  'cases/hosts': 7,
  'cases/killed': 10,
  'cases/lostQuorum': 7,
  'cases/mirror': 7,
  'cases/nodesPerHost': 8,
  'cases/poolMove': 8,
  'cases/poolUnattended': 9,
  'cases/poolUpgrade': 9,
  'cases/quickstart': 9,
  'cases/returningHosts': 7,
  'cases/volumes': 10,
  'cases/failures': 6,
  'cases/growing': 6,
  'cases/security': 6,
  'cases/tiering': 8,
  'cases/upgrade': 12,
  'crd/crd': 3,
  'crd/oldest': 1,
  'helm/chart': 2,
  'monitoring/alerts': 2,
  'monitoring/monitoring': 7,
  'pod/pod': 1,
  'pod/service': 2,
};

/** These suites start a cluster of their own, and need no other. */
const OWN_CLUSTER = {
  suites: [
    'cases/emptyVolumes',
    'cases/hosts',
    'cases/nodesPerHost',
    'cases/poolMove',
    'cases/poolUnattended',
    'cases/poolUpgrade',
    'cases/returningHosts',
  ],
  name: 'hosts',
};

/** The suites that this file names, so that a test notices when one is renamed. */
export const NAMED_SUITES = [...EVERY_COMMIT, ...QUIET, ...Object.keys(MINUTES)];

const UP = 'npm run e2e:up -- --monitoring';
const ON_KUBERNETES = { needs: 'kubernetes' as const, cleanup: 'npm run e2e:down' };

/** Builds Kubernetes and the image once, so that no suite's time limit has to cover it. */
export const KUBERNETES_BUILD: Step = {
  ...ON_KUBERNETES,
  name: 'k8s-build',
  lane: 'foreground',
  command: `${UP} && npm run e2e:image`,
  minutes: 8, // with an empty cache
};

/** Returns a step for each suite, longest first. `pod/pod` stands for `e2e/pod/pod.e2e.ts`. */
export function suiteSteps(suites: readonly string[]): Step[] {
  return longestFirst(suites).map((suite) => {
    const tests = `npm run e2e -- ${JEST_REPORT} --runTestsByPath e2e/${suite}.e2e.ts`;
    const own = {
      command: tests,
      cleanup: `E2E_CLUSTER=${OWN_CLUSTER.name} ${ON_KUBERNETES.cleanup}`,
    };
    return {
      ...ON_KUBERNETES,
      name: `k8s/${suite}`,
      lane: QUIET.includes(suite) ? 'alone' : 'foreground',
      command: `${UP} && ${tests}`,
      minutes: minutesOf(suite),
      ...(OWN_CLUSTER.suites.includes(suite) && own),
    };
  });
}

/** Picks the suites of one commit: the fixed ones and one other, so a new suite adds no time. */
export function suitesOfTurn(suites: readonly string[], turn: number): string[] {
  const others = suites.filter((each) => !EVERY_COMMIT.includes(each)).sort();
  return [...EVERY_COMMIT, ...others.filter((_, index) => index === turn % others.length)];
}

function minutesOf(suite: string): number {
  return MINUTES[suite] ?? DEFAULT_MINUTES;
}

function longestFirst(suites: readonly string[]): string[] {
  return suites.toSorted().sort((a, b) => minutesOf(b) - minutesOf(a));
}
