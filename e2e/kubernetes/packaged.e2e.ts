import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { run } from '../../scripts/tools/commands.ts';
import { imageDigest } from '../kube/node.ts';
import { ROOT } from '../kube/root.ts';
import { TestedCluster, WHOLE } from './testedCluster.ts';

const MS_MAX = 300_000;
/** Longer than the operator waits between two looks at a cluster. */
const CALM_MS = 16_000;
const WEEK_MS = 604_800_000;

interface Described {
  readonly settings: { readonly retentionMs: { readonly value: number } };
}

describe('a WalrusCluster of a packaged chart, with the image by its digest', () => {
  let sea: TestedCluster;
  let folder = '';
  let digest = '';

  beforeAll(async () => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-packaged-'));
    sea = await TestedCluster.open('packaged-e2e', 'sea');
    const { kube, image } = sea;
    digest = await imageDigest(kube.spec, kube.nodes[0] ?? '', image);
    // The name that a pull by digest leaves behind. No image has the tag.
    await kube.tagImage(image, image.replace(/:.*/, `@${digest}`));
    await sea.helm(['package', path.join(ROOT, 'helm', 'walrus'), '--destination', folder]);
    const chart = path.join(folder, fs.readdirSync(folder)[0] ?? '');
    const placement = { allowSharedHosts: true };
    const spec = { ...sea.smallSpec, image: undefined, replicas: 5, placement };
    const cluster = JSON.stringify({ enabled: true, name: sea.name, spec });
    const values = ['--set-json', `cluster=${cluster}`, '--set', `image.tag=pinned@${digest}`];
    await sea.helm(
      [
        ['install', 'walrus', chart, '--wait', '--timeout=120s', ...values],
        ['--set', `image.repository=${image.replace(/:.*/, '')}`],
        ['--set', `operator.watchNamespace=${sea.namespace}`],
      ].flat(),
    );
    await sea.whole(5);
  });

  afterAll(async () => {
    await sea.remove();
    fs.rmSync(folder, { recursive: true });
  });

  /** `walrus` on this machine. */
  async function walrus(args: readonly string[]): Promise<string> {
    const env = { ...process.env, KUBECONFIG: sea.kube.kubeconfig };
    return run(process.execPath, [path.join(ROOT, 'cli', 'main.ts'), ...args], { env });
  }

  async function topic(args: readonly string[]): Promise<string> {
    const { podIP = '' } = (await sea.pod(1)).status;
    return walrus(['topic', ...args, '--addr', `${podIP}:9091`]);
  }

  test('all pods run that image, and nothing differs from what the chart has made', async () => {
    const images = await sea.kubectl(['get', 'pods', '-o=jsonpath={.items[*].spec..image}']);
    expect(images.split(' ')).toEqual(Array(7).fill(expect.stringContaining(`@${digest}`)));
    const manifest = await sea.helm(['get', 'manifest', 'walrus']);
    // As Flux and Argo CD compare: with what a server-side apply would make of it.
    const diff = ['diff', '--server-side', '--force-conflicts', '-f', '-'];
    expect(await sea.kubectl(diff, manifest)).toBe('');
  });

  test('walrus kube reports its status', async () => {
    const namespace = ['-n', sea.namespace];
    expect(await walrus(['kube', 'status', ...namespace])).toMatch(/^nodes +5/m);
    const file = path.join(folder, 'bundle.tar.gz');
    await walrus(['kube', 'bundle', file, '--name', sea.name, ...namespace]);
    expect(await run('tar', ['-tf', file])).toContain('sea-5');
  });

  test('a manual change of a topic is reverted', async () => {
    const metadata = { name: 'orders', namespace: sea.namespace };
    const spec = { cluster: sea.name, partitions: 2, settings: { retention: '7d' } };
    const object = { apiVersion: 'walrus.io/v1alpha1', kind: 'WalrusTopic', metadata, spec };
    await sea.kube.apply([object]);
    await sea.kubectl(['wait', '--for=condition=Ready', 'wtopic/orders', '--timeout=1m']);
    await topic(['alter', 'orders', '--retention', '3h']);
    await waitFor('the retention is as declared', 2 * CALM_MS, async () => {
      const { settings } = JSON.parse(await topic(['describe', 'orders', '--json'])) as Described;
      return settings.retentionMs.value === WEEK_MS;
    });
  });

  test(
    'a scale-in from five nodes to three is cancelled, and then completed',
    async () => {
      const scale = (count: number) => sea.kubectl(['scale', 'wc/sea', `--replicas=${count}`]);
      const report = await sea.underLoad(
        'fewer',
        async () => {
          await scale(3);
          await sea.becomes('Progressing', 'ScalingIn');
          await scale(5);
          await sea.whole(5);
          await scale(3);
          await waitFor('three nodes are left', MS_MAX, async () => (await sea.uids()).size === 3);
          await sea.ready();
        },
        { hosts: 5 },
      );
      expect(report).toMatchObject(WHOLE);
    },
    2 * MS_MAX,
  );

  test('a change whose StatefulSet the API server refuses changes no Service', async () => {
    const tolerations = [{ key: 'a', operator: 'Exists', value: 'has none' }];
    const listeners = { client: { serviceType: 'NodePort' } };
    await sea.patch({ placement: { tolerations }, listeners });
    await sea.becomes('ConfigurationValid', 'Refused');
    await pause(2000);
    const type = ['get', 'service', sea.name, '-o=jsonpath={.spec.type}'];
    expect(await sea.kubectl(type)).toBe('ClusterIP');
    await sea.patch({ placement: { tolerations: null } });
    await sea.ready();
    expect(await sea.kubectl(type)).toBe('NodePort');
  });
});
