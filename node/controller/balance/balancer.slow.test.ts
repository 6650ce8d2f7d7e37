/** Balancing in a simulated cluster with slow CPUs, as its administrator sees it. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { SeededRandom } from '../../../base/system/random.ts';
import { diagnose } from '../../../doctor/diagnose.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { READ_IN_BACKGROUND } from '../../../protocol/peer/replicas.ts';
import { LeaderAdmin } from '../../admin/leaderAdmin.ts';
import { SecuredNode } from '../../testing/securedNode.ts';
import { onCluster } from '../../security/guard.ts';
import { healthOf } from '../../services/admin/health.ts';
import { SimClients } from '../../sim/simClients.ts';
import { SimCluster } from '../../sim/simCluster.ts';
import { metadataLeader } from '../../sim/stage.ts';
import { Actors } from '../../sim/workloads/actors.ts';
import { SteadyWriters } from '../../sim/workloads/steadyWriters.ts';
import type { MoveSettings } from '../placement/mover.ts';
import { MovePolicy } from './movePolicy.ts';

jest.setTimeout(180_000);

let cluster: SimCluster;
let writers: SteadyWriters;

afterEach(() => {
  jest.restoreAllMocks();
  expect(cluster.bugs).toEqual([]);
});

/** Starts three of six nodes, and loads the partitions of one. @returns those. */
async function start(moves: Partial<MoveSettings> = {}): Promise<number[]> {
  cluster = new SimCluster({ seed: 1, nodeCount: 6, moves: { costFactor: 100, ...moves } });
  const world = { cluster, clients: new SimClients(cluster), random: new SeededRandom(1) };
  cluster.onOpened((_machine, parts) => new LeaderAdmin(parts));
  await startNodes(1, 2, 3);
  writers = new SteadyWriters(new Actors(world), 9);
  await writers.start();
  const hot = writers.findSharingLeader();
  writers.getRate = (partition) => Number(hot.includes(partition));
  return hot;
}

async function startNodes(...ids: number[]): Promise<void> {
  for (const id of ids) {
    const machine = cluster.machines[id - 1]!;
    machine.location.zone = `zone-${id % 3}`;
    cluster.start(machine);
    await cluster.runUntil(() => machine.isServing, 10_000);
  }
  await cluster.run(2000);
}

const getParts = (id: number) => cluster.machines[id - 1]!.parts!;
const describeLoad = () => metadataLeader(cluster)!.parts!.controller.balancer.describe();
const listReasons = () => [...new Set(describeLoad().moves.map(({ reason }) => reason))];

function setUtilization(id: number, utilization: number): void {
  jest.spyOn(getParts(id).load.eventLoop, 'recentUtilization', 'get').mockReturnValue(utilization);
}

async function runDoctor(): Promise<string> {
  const { clock, parts } = cluster.machines[1]!;
  const { facts } = await cluster.settled(healthOf({ clock: clock!, ...parts! }));
  // Simulated nodes have no admin API, which would report these.
  const nodes = facts.nodes.map((node) => ({
    ...node,
    reachedBounds: getParts(node.nodeId).bounds.recent,
  }));
  return JSON.stringify(diagnose({ ...facts, nodes }));
}

test.each([
  ['off', 'Off', []],
  ['count', 'Balanced', ['Count']],
] as const)(
  'with balancing=%s in state %s, a scale-out moves by %j',
  async (balancing, state, reasons) => {
    await start({ balancing });
    await startNodes(4);
    await cluster.run(55_000);
    expect([describeLoad().state, listReasons()]).toEqual([state, reasons]);
    expect(describeLoad().partitions).toHaveLength(3);
  },
);

test('a restart pauses balancing, and a new metadata leader measures first', async () => {
  const hot = await start();
  writers.getRate = (partition) => (hot.includes(partition) ? 4 : 0);
  writers.simulateEventLoops();
  await cluster.run(30_000);
  cluster.kill(cluster.machines[2]!);
  await startNodes(3);
  await cluster.run(20_000);
  expect(describeLoad().state).toBe('Restart');
  expect(listReasons()).not.toContain('Load');
  cluster.kill(cluster.machines[0]!);
  await startNodes(1);
  await cluster.run(25_000);
  expect(listReasons()).not.toContain('Load');
  await cluster.run(30_000);
  expect(writers.findSharingLeader(hot)).toHaveLength(1);
});

test('doctor names a partition that is too busy for any node, and a used-up budget', async () => {
  await start();
  writers.getRate = (partition) => (partition === 4 ? 10 : 0);
  await cluster.run(50_000);
  expect(await runDoctor()).not.toMatch(/too busy|budget/);
  const { nodeId } = writers.getSegment(4).leader;
  setUtilization(nodeId, 1);
  jest.spyOn(MovePolicy.prototype, 'getState').mockReturnValue('Budget');
  await cluster.run(6000);
  expect(await runDoctor()).toMatch(
    /steady\/4 is too busy for any node.*budget of partition moves/,
  );
  expect(listReasons()).toEqual([]);
  expect(getParts(nodeId).load.cores).toBeGreaterThan(0.4);
});

test('a scale-out moves traffic first, then history from the same zone with spare capacity', async () => {
  await start({ bytesPerSecond: 100_000, unevenBytesMin: 1 });
  writers.getRate = () => 1;
  await cluster.run(35_000);
  await startNodes(4, 5, 6);
  const calls = [4, 5, 6].map((id) => jest.spyOn(getParts(id).rpc, 'call'));
  const listSources = () =>
    calls.map(({ mock }) =>
      mock.calls.flatMap(([address, api]) =>
        api.apiKey === READ_IN_BACKGROUND.apiKey ? address : [],
      ),
    );
  setUtilization(1, 0.8);
  await cluster.run(45_000);
  const loads = describeLoad().nodes.map(({ millicores }) => millicores);
  expect(Math.min(...loads) / Math.max(...loads)).toBeGreaterThan(0.7);
  const { moves } = getParts(1).metadata.state;
  for (const each of calls) each.mockClear();
  await cluster.runUntil(() => moves.size > 0, 60_000);
  await cluster.run(1000);
  expect(new Set([...moves.values()].map(({ to }) => to.nodeId))).toEqual(new Set([4]));
  await cluster.runUntil(() => moves.size === 0, 60_000);
  expect(listSources().map((addresses) => [...new Set(addresses)])).toEqual(
    cluster.machines.slice(0, 3).map(({ address }) => [address]),
  );
  expect(writers.problems).toEqual([]);
});

test('the load names only topics that the caller may describe', async () => {
  const node = await new SecuredNode('on').start();
  ({ cluster } = node);
  for (let second = 0; second < 35; second += 1) {
    getParts(1).load.countRead({ topic: 'orders', partition: 0 }, 1, 1000);
    await cluster.run(1000);
  }
  node.allow('ann', [onCluster('Describe')]);
  const describeAs = (user: string) => node.wait(node.binary(user).call(APIS.DescribeLoad, {}));
  expect(await describeAs('root')).toMatchObject({ partitions: [{ topic: 'orders' }] });
  expect(await describeAs('ann')).toMatchObject({ nodes: [{ nodeId: 1 }], partitions: [] });
});
