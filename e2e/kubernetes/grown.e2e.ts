import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { TestedCluster } from './testedCluster.ts';

const RECORDS = Array.from({ length: 1000 }, (_, index) => `${index}\n`).join('');
/** Kubernetes does not copy it to pods, like the zone before version 1.35. */
const TOPOLOGY_KEY = 'kubernetes.io/hostname';

describe('a WalrusCluster that grows from one node to three', () => {
  let sea: TestedCluster;

  beforeAll(async () => {
    sea = await TestedCluster.open('grown-e2e', 'sea');
    // An operator of one namespace may not read the labels of hosts.
    await sea.helmInstall(['--set', 'operator.watchNamespace=']);
    await sea.apply({ replicas: 1, drainTimeout: '5s', placement: { topologyKey: TOPOLOGY_KEY } });
    await sea.whole(1);
  });

  afterAll(() => sea.remove());

  test("keeps every record without the first node's volume, once its status says so", async () => {
    await sea.walrus(['topic', 'create', 'orders', '--config', 'segment.entries=100']);
    await sea.walrus(['topic', 'create', 'single', '--replication-factor', '1']);
    for (const topic of ['orders', 'single']) await sea.walrus(['produce', topic], RECORDS);
    await sea.kubectl(['scale', 'wc/sea', '--replicas=3']);
    await sea.whole();
    const advice = await sea.says('SurvivesHostLoss', /one replica: single\./);
    await sea.walrus(advice.split('run: walrus ')[1]!.split(' '));
    await sea.becomes('SurvivesHostLoss', 'Redundant');
    await sea.becomes('SurvivesZoneLoss', 'Redundant');

    await sea.kubectl(['delete', 'pvc', 'data-sea-1', '--wait=false']);
    await sea.kubectl(['delete', 'pod', 'sea-1', '--grace-period=0', '--force']);
    for (const topic of ['orders', 'single']) {
      expect(await sea.walrusInPod(['consume', topic], 2)).toBe(RECORDS);
    }
  });
});
