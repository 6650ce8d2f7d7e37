/** Several nodes of a WalrusCluster on one Kubernetes host. */
import { afterEach, expect, test } from '@jest/globals';
import type { ClusterStatus } from '../../protocol/admin/types.ts';
import { startCluster } from '../kube/cluster.ts';
import { TestedCluster, WHOLE } from './testedCluster.ts';

const NODES = 5;
const WAIT_MS_MAX = 180_000;
const TEST_MS_MAX = 600_000;

let cleanUp: (() => Promise<void>) | undefined;

afterEach(async () => {
  await cleanUp?.();
  cleanUp = undefined;
});

/** Waits until the cluster reports that it would survive the loss of any of its hosts. */
async function waitForSpread(sea: TestedCluster): Promise<void> {
  await sea.until('no host is critical', WAIT_MS_MAX, async () => {
    const printed = await sea.walrusInPod(['cluster', 'status', '--json']);
    const { failureDomains } = JSON.parse(printed) as Pick<ClusterStatus, 'failureDomains'>;
    const hosts = failureDomains?.host;
    return hosts?.count === sea.kube.nodes.length && hosts.critical.length === 0;
  });
}

test(
  'on one host, the status of the default example names allowSharedHosts, and one-host.yaml serves',
  async () => {
    const kube = await startCluster({ name: 'one-host', nodeCount: 1, zoneCount: 1 });
    cleanUp = () => kube.stop();
    const walrus = await TestedCluster.open('one-host-e2e', 'walrus', kube);
    await walrus.helmInstall();
    await walrus.applyExample('walrus-cluster.yaml');
    await walrus.says('Ready', /set spec\.placement\.allowSharedHosts to true/);

    await walrus.applyExample('one-host.yaml');
    await walrus.whole();
    await walrus.becomes('SurvivesHostLoss', 'SingleDomain');
    expect(await walrus.underLoad('one-host', () => Promise.resolve())).toMatchObject(WHOLE);
  },
  TEST_MS_MAX,
);

test(
  'five nodes on three hosts keep serving while a host with two of them is off',
  async () => {
    const sea = await TestedCluster.open('shared-hosts-e2e', 'sea');
    cleanUp = () => sea.remove();
    await sea.helmInstall();
    // All hosts have the same value for this label, so the nodes must spread by host alone.
    const placement = { allowSharedHosts: true, topologyKey: 'kubernetes.io/os' };
    await sea.apply({ replicas: NODES, drainTimeout: '10s', placement });
    await sea.whole(NODES);
    await sea.becomes('SurvivesHostLoss', 'Redundant');

    const hosts = (await sea.pods()).map(({ spec }) => spec.nodeName ?? '');
    const shared = hosts.findLast((host, index) => hosts.indexOf(host) !== index) ?? '';
    const survivor = hosts.findIndex((host) => host !== shared);
    const report = await sea.underLoad(
      'shared-host',
      async () => {
        await waitForSpread(sea);
        await sea.kube.powerOff(shared);
        try {
          await sea.nodeBecomes(shared, 'Unknown');
          // A new topic needs both the metadata quorum and an ack quorum.
          await sea.walrusInPod(['topic', 'create', 'meanwhile'], survivor + 1);
          await sea.walrusInPod(['put', 'meanwhile', 'written'], survivor + 1);
        } finally {
          await sea.kube.powerOn(shared);
        }
        await sea.nodeBecomes(shared, 'True');
        await sea.whole(NODES);
      },
      { insideNode: hosts[survivor] ?? '', hosts: NODES },
    );
    expect(report).toMatchObject(WHOLE);
  },
  TEST_MS_MAX,
);
