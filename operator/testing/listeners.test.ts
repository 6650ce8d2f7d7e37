/** Whole operators that tell clients outside of Kubernetes where the nodes are. */
import { expect, test } from '@jest/globals';
import type { WalrusClusterSpec } from '../api/walrusCluster.ts';
import { listenersOfPod } from '../desired/listeners.ts';
import { NAMESPACE, World } from './world.ts';

const NAME = 'sea';
const SETTLE_MS = 900_000;
const TELL_MS = 60_000;
/** Of real time, on a busy machine. */
const SCENARIO_MS_MAX = 60_000;

type External = NonNullable<NonNullable<WalrusClusterSpec['listeners']>['external']>;

class OpenWorld extends World {
  static async with(external: External): Promise<OpenWorld> {
    const world = new OpenWorld();
    world.startOperator('a');
    world.apply(NAME, {});
    await world.settle(NAME, SETTLE_MS);
    await world.expose(external);
    return world;
  }

  async expose(external: External): Promise<void> {
    this.apply(NAME, { listeners: { external } });
    await this.run(2000);
    await this.settle(NAME, SETTLE_MS);
    await this.run(TELL_MS);
    expect(this.breaches).toEqual([]);
  }

  /** What clients are told, by the number of the node. */
  get told(): readonly unknown[] {
    const { listeners } = this.kubernetes.nodesOf(NAMESPACE, NAME);
    return [1, 2, 3].map((node) => listeners.get(node));
  }

  get ready(): string {
    const { conditions = [] } = this.clusterOf(NAME).status ?? {};
    const found = conditions.find(({ type }) => type === 'ListenersReady');
    if (found === undefined) return 'absent';
    return `${found.status} ${found.reason} ${found.message}`.trim();
  }

  nodePortOf(service: string): number | undefined {
    const { spec } = this.server.find('Service', NAMESPACE, service) as unknown as {
      readonly spec: { readonly ports: readonly { readonly nodePort?: number }[] };
    };
    return spec.ports[0]?.nodePort;
  }

  hostOf(pod: string): string {
    const { status } = this.server.find('Pod', NAMESPACE, pod) as unknown as {
      readonly status: { readonly hostIP: string };
    };
    return status.hostIP;
  }

  get restartsCount(): number {
    return this.actions.filter((action) => action === 'RestartPod').length;
  }
}

test(
  'node ports: each node gets its own, and a new host is advertised without a restart',
  async () => {
    const world = await OpenWorld.with([{ name: 'outside', type: 'NodePort', port: 9094 }]);
    const addressOf = (node: number): string =>
      `${world.hostOf(`${NAME}-${node}`)}:${world.nodePortOf(`${NAME}-outside-${node}`)}`;
    const expected = (): readonly unknown[] =>
      [1, 2, 3].map((node) => ({ outside: addressOf(node) }));
    expect(world.told).toEqual(expected());
    expect(new Set([1, 2, 3].map(addressOf)).size).toBe(3);
    expect(world.ready).toBe('True Told');
    for (const pod of world.server.all('Pod'))
      expect(listenersOfPod(pod['spec'] as object)).toEqual(['outside=9094']);
    const port = world.nodePortOf(`${NAME}-outside`);
    const hosts = [1, 2, 3].map((node) => `${world.hostOf(`${NAME}-${node}`)}:${port}`);
    expect(world.clusterOf(NAME).status?.listeners).toEqual([
      { name: 'outside', bootstrapServers: hosts.join(',') },
    ]);

    const { restartsCount } = world;
    world.kubernetes.moveHost(NAMESPACE, `${NAME}-2`);
    await world.run(TELL_MS);
    expect(world.told).toEqual(expected());
    expect(world.restartsCount).toBe(restartsCount);

    await world.expose([]);
    expect(world.told).toEqual([{}, {}, {}]);
    expect(world.ready).toBe('absent');
    expect(world.server.all('Service').map(({ metadata }) => metadata.name)).toEqual(
      ['nodes', '', 'admin'].map((end) => (end === '' ? NAME : `${NAME}-${end}`)),
    );
  },
  SCENARIO_MS_MAX,
);

test(
  'load balancers: the condition says which one is waited for',
  async () => {
    const world = new OpenWorld();
    world.kubernetes.services.hasBalancers = false;
    world.startOperator('a');
    const annotations = { 'dns.example.com/name': 'node-{nodeId}.example.com' };
    await world.expose([{ name: 'cloud', type: 'LoadBalancer', port: 9094, annotations }]);
    expect(world.told).toEqual([undefined, undefined, undefined]);
    expect(world.ready).toBe(
      'False Pending Listener cloud of node 1 waits for the address of Service sea-cloud-1: ' +
        'see kubectl describe service sea-cloud-1',
    );
    world.kubernetes.services.hasBalancers = true;
    await world.run(TELL_MS);
    const names = ['cloud-1', 'cloud-2', 'cloud-3'];
    expect(world.told).toEqual(
      names.map((name) => ({ cloud: `sea-${name}.balancer.example.com:9094` })),
    );
    expect(world.ready).toBe('True Told');
    const bootstrapServers = 'sea-cloud.balancer.example.com:9094';
    expect(world.clusterOf(NAME).status?.listeners).toEqual([{ name: 'cloud', bootstrapServers }]);
    const service = world.server.find('Service', NAMESPACE, 'sea-cloud-2');
    expect(service?.metadata['annotations']).toMatchObject({
      'dns.example.com/name': 'node-2.example.com',
    });
  },
  SCENARIO_MS_MAX,
);

test(
  'pinned ports and source ranges reach the Services without a restart',
  async () => {
    const listener = { name: 'outside', type: 'NodePort', port: 9094 } as const;
    const world = await OpenWorld.with([listener]);
    const { restartsCount } = world;
    await world.expose([{ ...listener, bootstrapNodePort: 30_050, firstNodePort: 30_061 }]);
    expect(world.nodePortOf('sea-outside')).toBe(30_050);
    expect(world.told).toEqual(
      [1, 2, 3].map((node) => ({ outside: `192.0.2.${node}:3006${node}` })),
    );

    const ranges = { loadBalancerSourceRanges: ['198.51.100.0/24'] };
    const client = { serviceType: 'LoadBalancer', nodePort: 30_070, ...ranges } as const;
    const external = [{ ...listener, type: 'LoadBalancer', ...ranges }] as const;
    world.apply(NAME, { listeners: { client, external } });
    await world.run(TELL_MS);
    for (const name of ['sea', 'sea-outside', 'sea-outside-3'])
      expect(world.server.find('Service', NAMESPACE, name)?.['spec']).toMatchObject(ranges);
    expect(world.nodePortOf('sea')).toBe(30_070);
    expect(world.restartsCount).toBe(restartsCount);
  },
  SCENARIO_MS_MAX,
);
