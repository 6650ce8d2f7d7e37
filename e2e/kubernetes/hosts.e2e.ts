import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { pause } from '../../scripts/tools/wait.ts';
import { startCluster } from '../kube/cluster.ts';
import type { LocalCluster } from '../kube/cluster.ts';
import { KillableOperator } from './killableOperator.ts';
import { TestedCluster, WHOLE } from './testedCluster.ts';

/** With five voters, the metadata keeps a leader without two of them. */
const NODES = 5;
/** One more, for the clients and for a new disk. So this suite makes a Kubernetes of its own. */
const HOSTS = NODES + 1;
const SHORT_HOLD = '10s';
/** That hold is over, and the operator, which looks every 15 seconds, has noticed. */
const HOLD_MS = 45_000;
const MS_MAX = 300_000;

/** Hosts lose power, and their Nodes are deleted, as a cloud does with machines that are gone. */
describe('a WalrusCluster under load, whose hosts vanish with their disks', () => {
  let kube: LocalCluster;
  let sea: TestedCluster;
  let operator: KillableOperator;
  let spare = '';

  beforeAll(async () => {
    kube = await startCluster({ name: 'hosts', nodeCount: HOSTS, disksPerNode: 1 });
    sea = await TestedCluster.open('hosts-e2e', 'sea', kube);
    operator = await KillableOperator.start(sea);
    await sea.apply({ replicas: NODES, metadataVoters: NODES, drainTimeout: '10s' });
    await sea.whole(NODES);
    const used = (await sea.pods()).map(({ spec }) => spec.nodeName);
    spare = sea.kube.nodes.find((host) => !used.includes(host)) ?? '';
  });

  afterAll(async () => {
    try {
      await operator.remove();
    } finally {
      await kube.stop();
    }
  });

  async function hostOf(ordinal: number): Promise<string> {
    return (await sea.pod(ordinal)).spec.nodeName ?? '';
  }

  async function vanish(...hosts: readonly string[]): Promise<void> {
    await Promise.all(hosts.map((host) => sea.kube.powerOff(host)));
    await sea.kubectl(['delete', 'node', ...hosts]);
  }

  async function comesBack(host: string): Promise<void> {
    await sea.kube.powerOn(host);
    await sea.nodeBecomes(host, 'True');
  }

  async function volumes(): Promise<readonly string[]> {
    const names = await sea.kubectl(['get', 'pvc', '-o=jsonpath={.items[*].spec.volumeName}']);
    return names.split(' ');
  }

  test('a host that returns in time keeps its disk', async () => {
    const before = [await sea.disks(), await volumes()];
    const host = await hostOf(3);
    const report = await sea.underLoad(
      'returned',
      async () => {
        await vanish(host);
        await sea.says('Ready', /no longer part of Kubernetes.*come back within 5m/);
        await comesBack(host);
        await sea.whole(NODES);
      },
      { insideNode: spare, hosts: NODES },
    );
    expect(report).toMatchObject(WHOLE);
    expect([await sea.disks(), await volumes()]).toEqual(before);
  });

  test(
    'with two hosts lost, a disk is replaced only after one returns, despite operator crashes',
    async () => {
      const disks = await sea.disks();
      const before = await volumes();
      const returning = await hostOf(2);
      const lost = await hostOf(4);
      let killedAfter: readonly string[] = [];
      const report = await sea.underLoad(
        'lost',
        async () => {
          await vanish(returning, lost);
          const words = /nodes 2, 4 are missing at the same time.*Bring back.*kubectl annotate/;
          await sea.says('Ready', words);
          await sea.patch({ storage: { lostDiskHold: SHORT_HOLD } });
          await pause(HOLD_MS);
          await sea.says('Ready', words);
          expect(await volumes()).toEqual(before);
          killedAfter = await operator.killAfterEachWrite(async () => {
            await comesBack(returning);
            await sea.until('all nodes serve', MS_MAX, async () => {
              return (await sea.reason('Ready')) === 'AllNodesServe';
            });
          });
          await sea.becomes('Degraded', 'AsWanted');
        },
        // Three copies would not do: a segment may have two of them on these hosts.
        { insideNode: spare, hosts: NODES, replication: { replicas: 5, ackQuorum: 3 } },
      );
      expect(report).toMatchObject(WHOLE);
      const isSame = (await sea.disks()).map((disk, index) => disk === disks[index]);
      expect(isSame).toEqual([true, true, true, false, true]);
      expect(await hostOf(4)).toBe(spare);
      expect(killedAfter).toEqual(
        expect.arrayContaining([
          `PATCH /api/v1/persistentvolumes/${before[3]}`,
          `POST /admin/v1/disks/${disks[3]}/lost`,
          `DELETE /api/v1/namespaces/${sea.namespace}/persistentvolumeclaims/data-sea-4`,
        ]),
      );
    },
    HOLD_MS + 3 * MS_MAX,
  );
});
