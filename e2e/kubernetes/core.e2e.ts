import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { waitFor } from '../../scripts/tools/wait.ts';
import { loadCrashingImage } from '../image.ts';
import { TestedCluster, WHOLE, changed } from './testedCluster.ts';

const MS_MAX = 120_000;

/**
 * One cluster, installed by Helm with its operator; things happen to its pods, one after the other.
 */
describe('a WalrusCluster under load', () => {
  let sea: TestedCluster;

  beforeAll(async () => {
    sea = await TestedCluster.open('cases-e2e', 'sea');
    const spec = { image: sea.image, drainTimeout: '10s', storage: { size: '1Gi' } };
    const cluster = { enabled: true, name: sea.name, spec: { ...sea.smallSpec, ...spec } };
    await sea.helmInstall(['--set-json', `cluster=${JSON.stringify(cluster)}`]);
    await sea.ready();
  });

  afterAll(async () => {
    await sea.remove();
  });

  test('is installed by Helm, and stores and serves records', async () => {
    const report = await sea.underLoad('installed', () => Promise.resolve());
    expect(report).toMatchObject(WHOLE);
    const tested = await sea.helm(['test', 'walrus', '--logs', '--timeout=120s']);
    expect(tested).toContain('Phase:          Succeeded');
    expect(tested).toMatch(/POD LOGS: sea-test[^]*^hello from helm test$/m);
  });

  test('a pod is deleted', async () => {
    const before = await sea.uids();
    const victim = await sea.leader();
    const report = await sea.underLoad('deleted', async () => {
      await sea.kubectl(['delete', 'pod', victim]);
      await sea.whole();
    });
    expect(report).toMatchObject(WHOLE);
    expect(changed(before, await sea.uids())).toEqual([victim]);
  });

  test('a container is killed with kill -9', async () => {
    const before = await sea.uids();
    const victim = await sea.leader();
    const restarts = await sea.restarts(victim);
    const report = await sea.underLoad('killed', async () => {
      await sea.killContainer(victim);
      await waitFor('the container is started again', MS_MAX, async () => {
        return (await sea.restarts(victim)) > restarts;
      });
      await sea.whole();
    });
    expect(report).toMatchObject(WHOLE);
    expect(changed(before, await sea.uids())).toEqual([]);
  });

  test('all pods are deleted at once', async () => {
    const before = await sea.uids();
    const report = await sea.underLoad('all-deleted', async () => {
      await sea.kubectl(['delete', 'pod', '--wait=false', ...before.keys()]);
      await sea.replaced(before);
      await sea.whole();
    });
    expect(report).toMatchObject(WHOLE);
  });

  test('a second pod cannot be evicted while the first is away', async () => {
    const [first = '', second = ''] = (await sea.uids()).keys();
    const report = await sea.underLoad('evicted', async () => {
      await sea.kubectl(['wait', 'pdb', sea.name, '--for=jsonpath={.status.disruptionsAllowed}=1']);
      await sea.evict(first);
      await expect(sea.evict(second)).rejects.toThrow(/disruption budget/);
      await sea.whole();
    });
    expect(report).toMatchObject(WHOLE);
  });

  test('is rolled to a new version', async () => {
    const before = await sea.uids();
    const next = await sea.tagImage('next');
    const report = await sea.underLoad('rolled', async () => {
      await sea.patch({ image: next });
      await sea.replaced(before);
      await sea.ready();
    });
    expect(report).toMatchObject(WHOLE);
  });

  test('a crashing version stops at one pod, re-created pods keep the old one, and reverting heals', async () => {
    const before = await sea.uids();
    const { image } = await sea.spec();
    const crashing = await loadCrashingImage(sea.kube);
    const report = await sea.underLoad('crashing', async () => {
      await sea.patch({ image: crashing });
      await sea.becomes('UpgradeBlocked', 'NewRevisionFails');
      const [crashed, ...more] = changed(before, await sea.uids());
      expect(more).toEqual([]);
      expect(await sea.reason('Available')).toBe('QuorumServes');
      const [other = ''] = [...before.keys()].filter((pod) => pod !== crashed);
      await sea.kubectl(['delete', 'pod', other]);
      await sea.kubectl(['wait', 'pod', other, '--for=condition=Ready', '--timeout=60s']);
      await sea.patch({ image });
      await sea.ready();
    });
    expect(report).toMatchObject(WHOLE);
    expect(changed(before, await sea.uids())).toHaveLength(2);
  });
});
