// Who may import whom. `npm run check -- --only structure` runs it.

/** Tests and what only tests use. */
const TESTS = '\\.(test|e2e|browser)\\.ts$|/testing/';
/** Where the outside (files, sockets, processes) is touched. Everything else gets it passed in. */
const OUTSIDE =
  '^(node|client|mirror|cli)/io/|^cli/|^node/main\\.ts$|^node/sim/(main|seedWorker)\\.ts$|^(scripts|bench|e2e|tla|operator)/';
/** Packages that touch nothing outside, so that any folder may import them (ADR 0002). */
const PURE_PACKAGES = 'node_modules/(@exodus/bytes|croner|modern-tar)/';
const CRD_SCHEMAS = '^operator/api/schemas/';
const PRODUCT = '^(base|protocol|doctor|node|client|mirror|cli|operator)/';

/**
 * The modules of a node (ARCHITECTURE.md): each may import those before it, never those behind it.
 */
const MODULES = [
  'storage',
  'embedded',
  'raft',
  'state',
  'config',
  'metrics',
  'peers',
  'metadata',
  'replication',
  'controller',
  'segments',
  'compaction',
  'tiering',
  'backup',
  'repair',
  'rescue',
  'restore',
  'start',
  'server',
  'log',
  'security',
  'coordinators',
  'services',
  'frontends',
  'admin',
];

const rule = (name, comment, from, to) => ({ name, severity: 'error', comment, from, to });
/** Code of a folder may import only what `allowed` matches, and pure packages. */
const only = (name, comment, folder, allowed) =>
  rule(name, comment, { path: folder, pathNot: TESTS }, { pathNot: `${allowed}|${PURE_PACKAGES}` });

export default {
  forbidden: [
    rule('no-cycles', 'No cycles, not even of types.', {}, { circular: true }),
    rule('no-missing', 'Every import leads somewhere.', {}, { couldNotResolve: true }),
    only('base-is-alone', 'base imports only itself.', '^base/', '^base/'),
    only('protocol-is-pure', 'protocol imports base.', '^protocol/', '^(protocol|base)/'),
    only(
      'console-uses-the-http-api',
      'The console knows a node only by its HTTP API.',
      '^console/',
      '^(console|protocol/http|schemas|base)/|node_modules/',
    ),
    only(
      'schemas-are-pure',
      'The schema languages import base and their libraries.',
      '^schemas/',
      '^(schemas|base)/|node_modules/',
    ),
    only('raft-is-pure', 'raft imports only itself and base.', '^node/raft/', '^(node/raft|base)/'),
    only(
      'state-is-pure',
      'state imports itself and base; of raft only what a state machine is.',
      '^node/state/',
      '^(node/state|base)/|^node/raft/types\\.ts$',
    ),
    rule(
      'earlier-levels-only-replay',
      'Running nodes have every earlier feature level; only a replay of stored commands asks.',
      { pathNot: '^node/state/' },
      { path: '^node/state/earlierLevels\\.ts$' },
    ),
    only(
      'client-is-a-library',
      'client imports protocol and base; client/io also the outside.',
      '^client/(?!io/)',
      '^(client|protocol|base)/',
    ),
    rule(
      'client-io-knows-no-node',
      'client/io is part of the library, too.',
      { path: '^client/io/', pathNot: TESTS },
      { path: '^(node|mirror|cli|operator)/' },
    ),
    only(
      'mirror-is-a-client',
      'The mirror worker builds on the library; mirror/io also on the outside.',
      '^mirror/(?!io/)',
      '^(mirror|client|protocol|base)/',
    ),
    only(
      'doctor-is-pure',
      'The diagnosis follows from the facts that it is given.',
      '^doctor/',
      '^(doctor|protocol|base)/',
    ),
    rule(
      'embedded-stands-alone',
      'The embedded engine builds on the storage, and no module of a node builds on it.',
      { path: '^node/(?!embedded/|io/embedded/|sim/)', pathNot: TESTS },
      { path: '^node/embedded/' },
    ),
    rule(
      'libraries-use-no-ffi',
      'node:ffi is experimental, so only a node loads it.',
      { path: '^(client|node/io/embedded)/index\\.ts$' },
      { path: '^node/io/process/linuxCalls\\.ts$', reachable: true },
    ),
    rule(
      'cli-uses-the-client',
      'cli imports client and base, the entry and settings of the node, its memory limit, its lock of a folder and its offline tools, the entries of the operator, and what the admin API says.',
      { path: '^cli/', pathNot: TESTS },
      {
        path: '^protocol/(?!admin/)|^operator/(?!main\\.ts$|inspect/main\\.ts$)|^node/(?!main\\.ts$|config|io/(process/containerMemory|disk/fileLock|disk/stoppedNode|store/backups)\\.ts$)',
      },
    ),
    rule(
      'only-io-touches-the-outside',
      'Only node/io, client/io, entries and tools import modules of Node.',
      { path: PRODUCT, pathNot: `${OUTSIDE}|${TESTS}` },
      { dependencyTypes: ['core'] },
    ),
    rule(
      'only-io-uses-packages',
      'Packages may do what Node does: only the same places import them.',
      { path: PRODUCT, pathNot: `${OUTSIDE}|${TESTS}` },
      {
        dependencyTypes: ['npm', 'npm-dev', 'npm-optional', 'npm-peer', 'npm-no-pkg'],
        pathNot: PURE_PACKAGES,
      },
    ),
    ...MODULES.slice(0, -1).map((name, index) =>
      rule(
        `${name}-is-below`,
        `node/${name} imports no module that builds on it.`,
        { path: `^node/${name}/`, pathNot: TESTS },
        { path: `^node/(walrusNode|main)\\.ts$|^node/(${MODULES.slice(index + 1).join('|')})/` },
      ),
    ),
    rule(
      'frontends-call-services',
      'Front ends neither authorize nor bypass the services. clientServer.ts assembles both.',
      { path: '^node/frontends/(?!clientServer\\.ts$)', pathNot: TESTS },
      {
        path: '^node/(security/(guard|authorizer|security)|services/backend|start/nodeParts)\\.ts$',
      },
    ),
    rule(
      'io-is-passed-in',
      'In the node only its entry imports node/io; all else runs in the simulator as it is.',
      { path: '^node/(?!io/|main\\.ts$|sim/main\\.ts$)', pathNot: TESTS },
      { path: '^node/io/' },
    ),
    only(
      'operator-decides-purely',
      'What is wanted and what to do next follow from data alone: no Kubernetes client, no clock.',
      '^operator/(api(?!/schemas/)|desired|plan)/',
      '^operator/(api|desired|plan)/|^operator/observe/types\\.ts$|^(doctor|protocol|base)/|^node_modules/@sinclair/typebox/',
    ),
    rule(
      'crds-are-generated-from-the-operator',
      'crds/ imports the schemas in operator/api, so the operator must not import it.',
      { path: '^operator/', pathNot: TESTS },
      { path: '^crds/' },
    ),
    rule(
      'kubernetes-client-behind-one-folder',
      'Only operator/kube and the entry know the Kubernetes client.',
      { path: '^operator/(?!kube/|main\\.ts$)', pathNot: TESTS },
      { path: 'node_modules/@kubernetes/' },
    ),
    ...['node/sim', 'e2e', 'bench'].map((folder) =>
      rule(
        `nobody-imports-${folder.replace('/', '-')}`,
        `Nothing outside imports ${folder}, but tests, benchmarks and trace recorders.`,
        { pathNot: `^(${folder}|bench|tla/traces)/|${TESTS}` },
        { path: `^${folder}/` },
      ),
    ),
    rule(
      'nobody-imports-tests',
      'Only tests (including the simulator, benchmarks and trace recorders) import tests.',
      { pathNot: `${TESTS}|^(node/sim|e2e|bench|tla/traces)/` },
      { path: TESTS },
    ),
    rule(
      'no-dev-packages',
      'What is shipped depends only on what is installed with it.',
      { path: PRODUCT, pathNot: `${TESTS}|^node/sim/|${CRD_SCHEMAS}` },
      { dependencyTypes: ['npm-dev'], dependencyTypesNot: ['type-only'] },
    ),
    rule(
      'crd-schemas-are-types',
      'The schemas of the CRDs need TypeBox and are not shipped, so the product takes only types.',
      { path: PRODUCT, pathNot: `${TESTS}|${CRD_SCHEMAS}` },
      { path: CRD_SCHEMAS, dependencyTypesNot: ['type-only'] },
    ),
  ],
  options: {
    builtInModules: { add: ['ffi'] },
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^(dist|scripts/site/node_modules|node_modules/\\.cache)/' },
    tsConfig: { fileName: 'tsconfig.json' },
    tsPreCompilationDeps: true,
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'require', 'node', 'default', 'types'],
    },
  },
};
