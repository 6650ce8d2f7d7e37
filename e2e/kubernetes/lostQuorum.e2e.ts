import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { TestedCluster } from './testedCluster.ts';

const MS_MAX = 120_000;
const TIMEOUT = '--timeout=100s';
const RECORDS = 'one\ntwo\nthree\n';

describe('a WalrusCluster that loses two of three volumes', () => {
  let sea: TestedCluster;

  beforeAll(async () => {
    sea = await TestedCluster.open('lost-quorum-e2e', 'sea');
    await sea.helmInstall();
    await sea.apply({ drainTimeout: '5s' });
    await sea.whole();
  });

  afterAll(() => sea.remove());

  /** Loses two volumes while all pods restart. The empty node 1 takes the host of node 3. */
  async function loseVolumes(host: string): Promise<void> {
    await sea.kubectl(['cordon', ...sea.kube.nodes]);
    await sea.kubectl(['delete', 'pvc', 'data-sea-1', 'data-sea-2', '--wait=false']);
    await sea.kubectl(['delete', 'pod', 'sea-1', 'sea-2', 'sea-3']);
    const free = 'jsonpath={.items[?(@.status.phase=="Available")].metadata.name}';
    const volumes = (await sea.kubectl(['get', 'pv', '-o', free])).split(' ');
    const volume = volumes.find((name) => name.startsWith(`${host}-`)) ?? '';
    const claimRef = { namespace: sea.namespace, name: 'data-sea-1' };
    await sea.kubectl(['patch', 'pv', volume, '-p', JSON.stringify({ spec: { claimRef } })]);
    await sea.kubectl(['wait', `pv/${volume}`, '--for=jsonpath={.status.phase}=Bound', TIMEOUT]);
    const target = { kind: 'Node', name: host };
    const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name: 'sea-1' }, target };
    await sea.kubectl(['create', '-f', '-'], JSON.stringify(binding));
    await sea.kubectl(['uncordon', ...sea.kube.nodes]);
  }

  /** As docs/disaster-recovery.md says. */
  async function freeHost(host: string): Promise<void> {
    await sea.kubectl(['cordon', host]);
    await sea.kubectl(['delete', 'pvc', 'data-sea-1', '--wait=false']);
    await sea.kubectl(['delete', 'pod', 'sea-1']);
    const isScheduled = ['--for=create', '--for=condition=PodScheduled'];
    await sea.kubectl(['wait', 'pod/sea-1', ...isScheduled, TIMEOUT]);
    await sea.kubectl(['uncordon', host]);
  }

  test('waits for the annotation that its status names, and is then restored', async () => {
    await sea.walrus(['topic', 'create', 'orders']);
    await sea.walrus(['produce', 'orders'], RECORDS);
    const [, , survivor] = await sea.disks();
    const host = (await sea.pod(3)).spec.nodeName ?? '';
    await loseVolumes(host);
    await sea.says('Ready', /Keep data-sea-3, .*sea-3 cannot be scheduled/);
    await freeHost(host);
    const advice = await sea.says('Ready', /recover from sea-3/);
    const preview = ['walrus', 'cluster', 'recover', '--data-dir', '/var/lib/walrus'];
    const plan = await sea.kubectl(['exec', 'sea-3', '-c', 'node', '--', ...preview]);
    expect(plan).toMatch(/^orders +0 +3 /m);
    expect(await sea.restarts('sea-3')).toBe(0);

    const [command = ''] = /annotate wc sea --overwrite \S+/.exec(advice) ?? [];
    await sea.kubectl(command.split(' '));
    await sea.whole();
    expect((await sea.disks())[2]).toBe(survivor);
    await sea.walrus(['produce', 'orders'], 'four\n');
    expect(await sea.walrus(['consume', 'orders'])).toBe(`${RECORDS}four\n`);
    await sea.until('the records have three replicas', MS_MAX, async () =>
      / 0\.\.3 .*\d,\d,\d/.test(await sea.walrus(['segment', 'list'])),
    );
    const annotation = 'jsonpath={.metadata.annotations.walrus\\.io/recover-from}';
    expect(await sea.kubectl(['get', 'wc', 'sea', '-o', annotation])).toBe('');
  });
});

describe('a WalrusCluster of five that loses the volumes of three nodes', () => {
  let bay: TestedCluster;

  beforeAll(async () => {
    bay = await TestedCluster.open('survivors-e2e', 'bay');
    await bay.helmInstall();
    await bay.apply({ replicas: 5, drainTimeout: '5s', placement: { allowSharedHosts: true } });
    await bay.whole(5);
  });

  afterAll(() => bay.remove());

  test('keeps the records of both surviving volumes', async () => {
    const records = Array.from({ length: 200 }, (_, index) => `${index}:${index}\n`).join('');
    await bay.walrus(['topic', 'create', 'orders', '--partitions', '20']);
    await bay.walrus(['produce', 'orders', '--key-separator', ':', '--acks', 'all'], records);
    const before = await bay.walrus(['segment', 'list', 'orders', '--json']);
    const segments = JSON.parse(before) as { partition: number; ensemble: { nodeId: number }[] }[];
    const kept = segments.filter(({ ensemble }) => ensemble.some(({ nodeId }) => nodeId > 3));
    const partitions = [...new Set(kept.map(({ partition }) => partition))].join();
    const read = async (): Promise<string[]> =>
      (await bay.walrusInPod(['consume', 'orders', '--partition', partitions], 4))
        .split('\n')
        .sort();
    const held = await read();
    await bay.kubectl(['delete', 'pvc', 'data-bay-1', 'data-bay-2', 'data-bay-3', '--wait=false']);
    await bay.kubectl(['delete', 'pod', 'bay-1', 'bay-2', 'bay-3', '--force']);
    const advice = await bay.says('Ready', /recover from bay-[45]/);
    const [command = ''] = /annotate wc bay --overwrite \S+/.exec(advice) ?? [];
    await bay.kubectl(command.split(' '));
    await bay.whole(5);
    expect(await read()).toEqual(held);
  });
});
