import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { parseAllDocuments, stringify } from 'yaml';
import { LocalCluster, suiteCluster } from '../kube/cluster.ts';
import { PLACEHOLDER_REPOSITORY } from '../../scripts/release/artifacts.ts';
import { run } from '../../scripts/tools/commands.ts';
import { ROOT } from '../kube/root.ts';
import { pathsOf } from '../kube/spec.ts';

const CHART = path.join(ROOT, 'helm', 'walrus');
const IMAGE = `--set=image.repository=${PLACEHOLDER_REPOSITORY}`;
/**
 * What the chart makes of these values, kept to be read; the first is also what people apply
 * without Helm.
 */
const GOLDEN: readonly (readonly [file: string, values: readonly string[]])[] = [
  ['walrus-operator-without-crds.yaml', []],
  [
    'golden/one-namespace.yaml',
    ['--set=operator.watchNamespace=sea', '--set=cluster.enabled=true'],
  ],
  [
    'golden/monitoring.yaml',
    [
      '--show-only=templates/monitoring.yaml',
      '--set=monitoring.podMonitor=true,monitoring.prometheusRule=true,monitoring.labels.release=prom',
      '--set=monitoring.runbookUrl=https://git.example.com/walrus/docs/operations.md',
    ],
  ],
];
/** Every object that it can make. */
const EVERYTHING = [
  '--set=cluster.enabled=true,monitoring.dashboards.enabled=true',
  '--set=monitoring.podMonitor=true,monitoring.prometheusRule=true,monitoring.labels.release=prom',
];
const LABEL_VALUE = /^[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$/;

interface KubernetesObject {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly spec?: Readonly<Record<string, unknown>>;
}

/** Of an object, and of the pods that it makes. */
function labelsIn({ metadata, spec }: KubernetesObject): readonly (readonly [string, string])[] {
  const template = spec?.['template'] as Pick<KubernetesObject, 'metadata'> | undefined;
  return [metadata, template?.metadata].flatMap((meta) => Object.entries(meta?.labels ?? {}));
}

/** `UPDATE_GOLDEN=1 npm run e2e -- e2e/helm` writes them again. */
const isUpdate = (process.env['UPDATE_GOLDEN'] ?? '') !== '';

describe('the chart', () => {
  let binary: string;

  beforeAll(async () => {
    const cluster = await suiteCluster();
    binary =
      cluster instanceof LocalCluster ? path.join(pathsOf(cluster.spec.dir).bin, 'helm') : 'helm';
  });

  test('passes helm lint', async () => {
    expect(await run(binary, ['lint', '--strict', CHART, IMAGE])).toContain('0 chart(s) failed');
  });

  test.each(GOLDEN)('makes helm/%s', async (file, values) => {
    const name = ['template', 'walrus', CHART, IMAGE, '--namespace=walrus-system'];
    const made = await run(binary, [...name, '--skip-tests', ...values]);
    const golden = path.join(ROOT, 'helm', file);
    if (isUpdate) await fs.writeFile(golden, made);
    expect(made).toBe(await fs.readFile(golden, 'utf8'));
  });

  test('says in its notes which clusters the release manages', async () => {
    const notes = async (...values: readonly string[]): Promise<string> => {
      const args = ['install', 'walrus', CHART, IMAGE, '--dry-run=client', ...values];
      return (await run(binary, args)).split('\nNOTES:\n')[1] ?? '';
    };
    const alone = /^It ignores clusters owned by another installation; .*OtherOperator/m;
    expect(await notes()).toMatch(alone);
    const ofOne = await notes('--set=operator.watchNamespace=sea');
    expect(ofOne).toContain('It manages the clusters of namespace sea.');
    expect(ofOne).toMatch(alone);
  });

  test('leaves user ids to OpenShift, and takes variables and volumes', async () => {
    const env = { name: 'HTTPS_PROXY', value: 'http://proxy.example.com' };
    const operator = {
      env: [env],
      volumes: [{ name: 'ca', emptyDir: {} }],
      volumeMounts: [{ name: 'ca', mountPath: '/ca' }],
    };
    const args = ['template', 'walrus', CHART, IMAGE, '--api-versions=security.openshift.io/v1'];
    const text = await run(binary, [
      ...args,
      ...EVERYTHING,
      `--set-json=operator=${JSON.stringify(operator)}`,
    ]);
    expect(text).not.toMatch(/runAsUser|runAsGroup|fsGroup/);
    const objects = parseAllDocuments(text).map((each) => each.toJS() as KubernetesObject);
    const container = {
      args: expect.arrayContaining(['--platform-user-ids']),
      env: expect.arrayContaining([env]),
      volumeMounts: operator.volumeMounts,
    };
    expect(objects.find(({ kind }) => kind === 'Deployment')?.spec).toMatchObject({
      template: { spec: { volumes: operator.volumes, containers: [container] } },
    });
  });

  async function made(args: readonly string[]): Promise<readonly KubernetesObject[]> {
    const documents = parseAllDocuments(await run(binary, ['template', ...args, IMAGE]));
    expect(documents.flatMap(({ errors }) => errors)).toEqual([]); // a key that is there twice is one
    return documents.map((document) => document.toJS() as KubernetesObject);
  }

  test('aggregates its roles for people into those of Kubernetes, if asked', async () => {
    const args = ['walrus', CHART, '--show-only=templates/roles.yaml'];
    const listTargets = async (...more: string[]): Promise<unknown> =>
      (await made([...args, ...more])).map(({ metadata }) =>
        JSON.stringify(metadata).match(/(?<=aggregate-to-)\w+(?=":"true")/g),
      );
    expect(await listTargets()).toEqual([null, null]);
    expect(await listTargets('--set=roles.aggregate=true')).toEqual([
      ['admin', 'edit'],
      ['admin', 'edit', 'view'],
    ]);
    await expect(
      listTargets('--set=roles.aggregate=true,operator.watchNamespace=a'),
    ).rejects.toThrow('needs ClusterRoles');
  });

  test('has a single-container test pod that `helm test --logs` can find', async () => {
    const values = [
      'image.pullSecrets[0].name=registry',
      'cluster.enabled=true',
      'cluster.spec.imagePullSecrets[0].name=other',
      'operator.watchNamespace=sea',
    ];
    const args = ['walrus', CHART, '--namespace=ops', `--set=${values.join(',')}`];
    const [pod] = await made([...args, '--show-only=templates/tests/ready.yaml']);
    expect(pod?.metadata).toMatchObject({
      namespace: 'ops',
      annotations: { 'helm.sh/hook-delete-policy': 'before-hook-creation' },
    });
    expect(pod?.spec).toMatchObject({
      imagePullSecrets: [{ name: 'registry' }, { name: 'other' }],
      containers: [{ env: [{ name: 'WALRUS_ADDR', value: 'walrus.sea:9091' }] }],
    });
    expect(pod?.spec).not.toHaveProperty('initContainers');
  });

  test('has no image of its own choosing', async () => {
    await expect(run(binary, ['template', 'walrus', CHART])).rejects.toThrow(
      'Set image.repository',
    );
  });

  test.each([
    ['', 0, 0],
    ['This port requires TLS', 1, 0],
    ['anonymous is not authorized to Create the topic', 1, 0],
    ['connect ECONNREFUSED', 1, 1],
  ])(
    'without a Secret, `helm test` takes "%s" and exit code %i for %i',
    async (said, code, result) => {
      const values = ['--set=cluster.enabled=true', '--show-only=templates/tests/ready.yaml'];
      const [pod] = await made(['walrus', CHART, ...values]);
      const [{ command }] = (pod?.spec as { containers: [{ command: string[] }] }).containers;
      const PATH = await fs.mkdtemp(path.join(os.tmpdir(), 'walrus-chart-'));
      const script = `#!/bin/sh\necho '${said}' >&2\nexit ${code}\n`;
      await fs.writeFile(path.join(PATH, 'walrus'), script, { mode: 0o755 });
      const { status } = spawnSync(process.execPath, command.slice(1), { env: { PATH } });
      await fs.rm(PATH, { recursive: true });
      expect(status).toBe(result);
    },
  );

  describe('with external values', () => {
    let folder: string;

    beforeAll(async () => {
      folder = await fs.mkdtemp(path.join(os.tmpdir(), 'walrus-chart-'));
    });

    afterAll(async () => {
      await fs.rm(folder, { recursive: true });
    });

    /** The chart under another version, by itself or as a dependency. @returns Its folder. */
    async function copyOf(name: string, version: string): Promise<string> {
      const copy = path.join(folder, name);
      await fs.cp(CHART, copy, { recursive: true });
      const file = path.join(copy, 'Chart.yaml');
      const versions = /^(version|appVersion): .*$/gm;
      await fs.writeFile(
        file,
        (await fs.readFile(file, 'utf8')).replace(versions, `$1: ${version}`),
      );
      return copy;
    }

    test.each(['0.1.0+4f2c1a9b8d7e', `0.1.0-${'long.'.repeat(20)}1`, `0.1.0-${'a'.repeat(49)}.b`])(
      'has valid labels as version %s',
      async (version) => {
        const chart = await copyOf(`version-${version.length}`, version);
        const objects = await made(['walrus', chart, ...EVERYTHING]);
        expect(objects.length).toBeGreaterThan(12);
        for (const [label, value] of objects.flatMap(labelsIn))
          expect([label, value]).toEqual([label, expect.stringMatching(LABEL_VALUE)]);
      },
    );

    test('can be disabled by a parent chart, and is named after its release', async () => {
      const parent = path.join(folder, 'platform');
      await copyOf('platform/charts/walrus', '0.1.0');
      const dependency = { name: 'walrus', version: '0.1.0', condition: 'walrus.enabled' };
      const chart = { apiVersion: 'v2', name: 'platform', version: '1.0.0' };
      const dependencies = [{ ...dependency, tags: ['streaming'] }];
      await fs.writeFile(path.join(parent, 'Chart.yaml'), stringify({ ...chart, dependencies }));
      const globals = ['--set=global.imageRegistry=example.com,tags.streaming=true'];
      const args = ['platform', parent, ...globals, IMAGE.replace('=', '=walrus.')];
      const objects = await made([...args, '--set=walrus.enabled=true']);
      const names = objects.filter(({ kind }) => kind === 'Deployment');
      expect(names.map(({ metadata }) => metadata.name)).toEqual(['platform-walrus-operator']);
      expect((await run(binary, ['template', ...args, '--set=walrus.enabled=false'])).trim()).toBe(
        '',
      );
    });
  });

  test('quotes names and labels that YAML would read as numbers or booleans', async () => {
    const strings = ['serviceAccount.name=12', 'cluster.name=on', 'operator.watchNamespace=1e3'];
    const texts = `--set-string=${strings.join(',')},fullnameOverride=007`;
    const objects = await made(['no', CHART, '--namespace=2024', ...EVERYTHING, texts]);
    for (const object of objects) {
      const { name, namespace = '' } = object.metadata;
      for (const value of [name, namespace, ...labelsIn(object).map(([, label]) => label)])
        expect([object.kind, typeof value]).toEqual([object.kind, 'string']);
    }
    const named = (kind: string) => objects.find((object) => object.kind === kind)?.metadata;
    expect(named('Deployment')).toMatchObject({ name: '007', namespace: '2024' });
    expect(named('WalrusCluster')).toMatchObject({ name: 'on', namespace: '1e3' });
  });

  test('has no duplicate keys: its own selector labels and custom pod annotations win', async () => {
    const values = [
      String.raw`operator.podLabels.app\.kubernetes\.io/name=other,operator.podLabels.team=a`,
      String.raw`operator.podAnnotations.prometheus\.io/scrape=false`,
    ];
    const args = ['walrus', CHART, '--show-only=templates/deployment.yaml'];
    const [deployment] = await made([...args, `--set-string=${values.join(',')}`]);
    const { metadata } = deployment?.spec?.['template'] as Pick<KubernetesObject, 'metadata'>;
    expect(metadata).toMatchObject({
      annotations: { 'prometheus.io/scrape': 'false', 'prometheus.io/port': '8080' },
    });
    // No version of the chart: a new one would restart the pods.
    const selected = { 'app.kubernetes.io/name': 'walrus-operator' };
    const release = { 'app.kubernetes.io/instance': 'walrus' };
    expect(metadata.labels).toEqual({ ...selected, ...release, team: 'a' });
  });

  test.each([
    ['operator.replicas=9', 'maximum'],
    ['operator.logLevel=loud', 'logLevel'],
    ['oprator.replicas=1', 'oprator'],
    ['monitoring.runbookUrl=docs/operations.md', 'runbookUrl'],
  ])('refuses %s', async (value, why) => {
    const args = ['template', 'walrus', CHART, IMAGE, `--set=${value}`];
    await expect(run(binary, args)).rejects.toThrow(why);
  });
});
