import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { waitFor } from '../../scripts/tools/wait.ts';
import { storageClass } from '../kube/manifests.ts';
import { TestedCluster, WHOLE } from './testedCluster.ts';

const MS_MAX = 400_000;
/** Of each host. The others have the default StorageClass. */
const FAST_DISKS = ['d2', 'd3'];

interface Claims {
  readonly items: readonly {
    readonly metadata: { readonly deletionTimestamp?: string };
    readonly spec: { readonly storageClassName?: string };
  }[];
}

/** Its nodes get volumes of another StorageClass, and those of the former one again. */
describe('a WalrusCluster under load, whose volumes are replaced', () => {
  let sea: TestedCluster;

  beforeAll(async () => {
    sea = await TestedCluster.open('volumes-e2e', 'sea');
    await sea.kube.apply([storageClass('fast')]);
    await offer('fast');
    await sea.helmInstall();
    await sea.apply({ replicas: 4, drainTimeout: '10s', placement: { allowSharedHosts: true } });
    await sea.ready();
  });

  afterAll(async () => {
    await sea.remove();
    await offer('local');
    await sea.kube.kubectl(['delete', 'storageclass', 'fast']);
  });

  async function offer(storageClassName: string): Promise<void> {
    const volumes = sea.kube.nodes.flatMap((node) => FAST_DISKS.map((disk) => `${node}-${disk}`));
    const patch = JSON.stringify({ spec: { storageClassName } });
    for (const volume of volumes) await sea.kube.kubectl(['patch', 'pv', volume, '-p', patch]);
  }

  async function haveVolumesOf(name: string): Promise<boolean> {
    const { items } = (await sea.kube.get(['pvc', '-n', sea.namespace])) as Claims;
    const isDone = items.every(({ spec }) => spec.storageClassName === name);
    return isDone && (await sea.reason('Ready')) === 'AllNodesServe';
  }

  test(
    'each node in turn moves its replicas away, and returns on a new volume',
    async () => {
      const report = await sea.underLoad('emptied', async () => {
        await sea.patch({ storage: { storageClassName: 'fast', replaceVolumes: true } });
        await sea.until('all volumes are fast', MS_MAX, () => haveVolumesOf('fast'));
      });
      expect(report).toMatchObject(WHOLE);
    },
    2 * MS_MAX,
  );

  test(
    'three nodes rebuild their replicas from each other, despite operator crashes',
    async () => {
      await sea.patch({ replicas: 3 });
      await waitFor('three nodes are left', MS_MAX, async () => (await sea.uids()).size === 3);
      await sea.ready();
      await sea.kube.recycleVolumes();
      const report = await sea.underLoad('renewed', async () => {
        await sea.patch({ storage: { storageClassName: 'local' } });
        await sea.killOperators('all volumes are local', () => haveVolumesOf('local'), MS_MAX);
      });
      expect(report).toMatchObject(WHOLE);
    },
    2 * MS_MAX,
  );
});
