/**
 * The one table of suites (docs/internals/testing.md). Nothing here depends on the commit or the
 * time. suites.test.ts checks that every test belongs to a suite, and that the gate fits its
 * budget.
 */
import { SOURCES, sourceFiles } from '../sourceFiles.ts';
import { SEED } from './explore.ts';
import { FRAMEWORKS, UPSTREAM_MINUTES } from './kafkaSuites.ts';
import type { Framework } from './kafkaSuites.ts';
import type { Suite } from './suite.ts';

const SHORT = 'TEST_EFFORT=short npm test --';
const FULL = 'TEST_EFFORT=full npm test --';

export const INSTALL = row('install', 1, 'bash .ci/install');
const SIMULATION = row('sim', 1, 'npm run sim -- --seed 1 --count 20 --jobs 2');

/** `npm run check`. The longest static check comes first, so that the others run beside it. */
export const CHECK = {
  checks: [
    row('lint', 1.5, 'oxlint --deny-warnings'),
    row('format', 0.2, 'oxfmt --check'),
    row('types', 1, 'tsc -p tsconfig.json'),
    row('types-pure', 0.2, 'tsc -p tsconfig.pure.json'),
    row('types-web', 0.2, 'tsc -p console/tsconfig.json'),
    row('api', 0.3, 'npm run api -- --check'),
    row('structure', 0.5, `depcruise --config .dependency-cruiser.mjs ${SOURCES.join(' ')}`),
    row('unused', 0.3, 'knip --no-progress'),
  ],
  tests: [row('test', 4, 'npm test --', { tests: '', isShort: true }), SIMULATION],
};

/** `.ci/run`. One run of jest lets the tests that wait overlap those that compute. */
export const GATE = {
  checks: [...CHECK.checks, INSTALL],
  tests: [
    row('test', 20, SHORT, {
      tests: '',
      isShort: true,
      strictTests: '^e2e/(guarantees|upgrade)/',
    }),
    SIMULATION,
    row('kafka', 3, 'npm run e2e:kafka -- differential --short --seed 1'),
  ],
};

const FRAMEWORK_NEEDS: Partial<Record<Framework, Partial<Suite>>> = {
  'first-programs': { needs: 'go' },
  'franz-go': { needs: 'go' },
  'schema-registry': { needs: 'karapace' },
};

const KUBERNETES_MINUTES_DEFAULT = 4;
/** `pod/pod` stands for `e2e/pod/pod.e2e.ts`. */
export const KUBERNETES_MINUTES: Readonly<Record<string, number>> = {
  'kubernetes/autoscaler': 8,
  'kubernetes/certificates': 15,
  'kubernetes/company': 8,
  'kubernetes/core': 7,
  'kubernetes/emptyVolumes': 9,
  'kubernetes/events': 9,
  'kubernetes/failures': 6,
  'kubernetes/growing': 6,
  'kubernetes/hosts': 7,
  'kubernetes/killed': 10,
  'kubernetes/lostQuorum': 7,
  'kubernetes/mirror': 7,
  'kubernetes/nodesPerHost': 8,
  'kubernetes/poolMove': 8,
  'kubernetes/poolUnattended': 9,
  'kubernetes/poolUpgrade': 9,
  'kubernetes/quickstart': 9,
  'kubernetes/returningHosts': 7,
  'kubernetes/security': 6,
  'kubernetes/tiering': 8,
  'kubernetes/volumes': 10,
  'crd/crd': 3,
  'crd/oldest': 1,
  'helm/chart': 2,
  'monitoring/alerts': 2,
  'monitoring/monitoring': 7,
  'pod/pod': 1,
  'pod/service': 2,
};
/** These start a cluster of their own, named `hosts`. */
const OWN_CLUSTER = /^kubernetes\/(emptyVolumes|events|hosts|nodesPerHost|pool.*|returningHosts)$/;

/** A small machine has no I/O threads by default, so these run a second time with them. */
const WITH_THREADS = {
  faults: { minutes: 3, command: 'npm run chaos -- --scenario faults --seed 2' },
  bank: { minutes: 2, command: 'npm run chaos -- --scenario bank --seed 2' },
  overload: { minutes: 8, command: 'npm run bench -- --only fleet' },
  tiering: { minutes: 2, command: 'npm run e2e:tiering' },
  clients: { minutes: 6, command: 'npm run e2e:kafka -- acceptance' },
  failover: { minutes: 6, command: 'npm run e2e:kafka -- failover' },
};

/** `.ci/verify`, in the order in which they run. */
export const VERIFY: readonly Suite[] = [
  row('workflows', 1, 'npm run lint:workflows', { needs: 'go' }),
  row('site', 1, 'npm run site'),
  row('chaos/faults', 3, 'npm run chaos -- --scenario faults --seed 1', { needs: 'namespaces' }),
  row('chaos/bank', 2, 'npm run chaos -- --scenario bank --seed 1'),
  row('chaos/failover', 3, 'npm run chaos -- --scenario failover --seed 1'),
  row('chaos/file', 2, 'npm run chaos -- --scenario file --seed 1'),
  row('chaos/starved', 4, 'npm run chaos -- --scenario starved --seed 1', {
    needs: 'namespaces',
  }),
  row('chaos/unwell', 10, 'npm run chaos -- --scenario unwell --seed 1', { needs: 'namespaces' }),
  row('chaos/soak', 16, 'npm run chaos -- --scenario soak --seed 1 --seconds 900'),
  row('tiering/s3', 2, 'npm run e2e:tiering'),
  row('tiering/azure', 3, 'npm run e2e:tiering -- azure'),
  row('kafka/differential', 8, 'npm run e2e:kafka -- differential'),
  row('kafka/access', 6, 'npm run e2e:kafka -- access'),
  row('kafka/acceptance', 6, 'npm run e2e:kafka -- acceptance'),
  row('kafka/tools', 3, 'npm run e2e:kafka -- tools'),
  row('kafka/failover', 6, 'npm run e2e:kafka -- failover'),
  row('kafka/closes', 4, 'npm run e2e:kafka -- closes', { needs: 'go' }),
  row('kafka/queues', 6, 'npm run e2e:kafka -- queues'),
  row('kafka/scale', 10, 'npm run e2e:kafka -- scale', { needs: 'go' }),
  row('kafka/versions', 8, 'npm run e2e:kafka -- versions', { needs: 'go' }),
  row('kafka/shapes', 4, 'npm run e2e:kafka -- shapes', { needs: 'go' }),
  row('kafka/mirror', 4, 'npm run e2e:kafka -- mirror', { needs: 'go' }),
  row('kafka/serializers', 4, 'npm run e2e:kafka -- serializers', { needs: 'go' }),
  row('kafka/descriptors', 12, 'npm run e2e:kafka -- descriptors', { needs: 'go' }),
  ...Object.entries(UPSTREAM_MINUTES).map(([name, minutes]) =>
    row(`kafka/upstream/${name}`, minutes, `npm run e2e:upstream -- ${name}`, {
      needs: 'namespaces',
    }),
  ),
  ...Object.entries(WITH_THREADS).map(([name, { minutes, command }]) =>
    row(`threads/${name}`, minutes, `WALRUS_IO_THREADS=2 ${command}`),
  ),
  row('upgrade', 15, FULL, { tests: '^e2e/upgrade/' }),
  row('full/node', 15, FULL, { tests: '^node/' }),
  row('full/operator', 18, FULL, { tests: '^operator/' }),
  row('full/e2e', 15, FULL, { tests: '^e2e/(?!upgrade/)' }),
  // Jest also tries a pattern on the absolute path.
  row('full/other', 5, FULL, { tests: '^(?!/|(node|operator|e2e)/)' }),
  // In jest's own environment, which shares no modules between files.
  row('isolated', 12, 'npm test -- --env=node', { tests: '', isShort: true }),
  row('schemas/avro', 1, 'npm run e2e:avro'),
  // Most scenarios have an object store only from seed 500 on.
  row('sim/scenarios', 4, 'npm run sim -- --focus all --seeds 1,501 --jobs 2'),
  ...inShares(8, row('sim/bugs', 3, 'npm run sim -- --bugs --jobs 2')),
  row('package', 3, 'npm run e2e:package'),
  row('containers', 10, 'npm run e2e:containers', { needs: 'namespaces' }),
  row('release', 3, 'npm run release'),
  row('examples', 4, 'npm run e2e:examples'),
  row('console', 4, 'npm run e2e:console --', { tests: '^e2e/console/' }),
  row('sso', 4, 'npm run e2e:sso --', { tests: '' }),
  ...FRAMEWORKS.map(frameworkRow),
  ...sourceFiles('.e2e.ts').map(kubernetesRow),
  row('tla/traces', 2, 'npm run tla -- --traces'),
  row('tla/trace-bugs', 4, 'npm run tla -- --traces --mutants'),
  row('tla/small', 4, 'npm run tla'),
  row('tla/mutants', 6, 'npm run tla -- --mutants'),
  ...inShares(3, row('tla/large', 12, 'npm run tla -- --large')),
];

/** `.ci/explore`, besides the scenarios and test files that searches.ts finds. */
export const EXPLORE: readonly Suite[] = [
  row('sim/mixed', 3, `npm run sim -- --seed ${SEED} --count 40 --jobs 2`),
  row('tla/traces', 2, `npm run tla -- --traces --seed ${SEED}`),
  row('chaos/faults', 2, `npm run chaos -- --scenario faults --short --seed ${SEED}`),
  row('chaos/bank', 2, `npm run chaos -- --scenario bank --short --seed ${SEED}`),
  row(
    'kafka/differential',
    2,
    `npm run e2e:kafka -- differential --short --only seed --seed ${SEED}`,
  ),
  row('kafka/access', 2, `npm run e2e:kafka -- access --short --seed ${SEED}`),
];

function row(name: string, minutes: number, command: string, rest: Partial<Suite> = {}): Suite {
  return { name, minutes, command, ...rest };
}

/** Splits a long search, so that a short run can finish a part. The minutes are those of one. */
function inShares(count: number, { name, minutes, command }: Suite): Suite[] {
  return Array.from({ length: count }, (_, index) =>
    row(`${name}/${index + 1}`, minutes, `${command} --share ${index + 1}/${count}`),
  );
}

function frameworkRow(name: Framework): Suite {
  const command = `npm run e2e:kafka -- frameworks --only ${name}`;
  return row(`kafka/frameworks/${name}`, 3, command, FRAMEWORK_NEEDS[name]);
}

function kubernetesRow(file: string): Suite {
  const name = file.slice('e2e/'.length, -'.e2e.ts'.length);
  const hasOwnCluster = OWN_CLUSTER.test(name);
  // `up` keeps the cluster of the suite before, if that still works.
  const up = `npm run e2e:up -- --monitoring && ${hasOwnCluster ? '' : 'npm run e2e:image && '}`;
  return {
    name: `k8s/${name.replace('kubernetes/', '')}`,
    minutes: KUBERNETES_MINUTES[name] ?? KUBERNETES_MINUTES_DEFAULT,
    command: `export E2E_CLUSTER=ci; ${up}npm run e2e --`,
    tests: file,
    ...(hasOwnCluster && { cleanup: 'E2E_CLUSTER=hosts npm run e2e:down' }),
    sharedCleanup: 'E2E_CLUSTER=ci npm run e2e:down',
    needs: 'kubernetes',
  };
}
