/** Topics with one replica in a simulated cluster whose hosts are replaced. */
import { expect, test } from '@jest/globals';
import { nodeId } from '../../../base/units.ts';
import type { ClusterStatus } from '../../../protocol/admin/types.ts';
import { CAN_RESTART, CLUSTER_STATUS } from '../../../protocol/peer/admin.ts';
import { LeaderAdmin } from '../../admin/leaderAdmin.ts';
import { LossyCluster } from '../../testing/lossyCluster.ts';
import { tableOf } from '../../testing/tiering/tieredCluster.ts';

const LOCAL = { 'segment.entries': '4', 'backup.enable': 'false' };

async function filled(): Promise<{ world: LossyCluster; topic: string }> {
  const world = await LossyCluster.of(3);
  const topic = await world.topic(LOCAL, { replicationFactor: 1, numPartitions: 9 });
  await world.fill(topic, 10);
  await world.fill(await world.topic(LOCAL), 10);
  return { world, topic };
}

function evacuate({ cluster }: LossyCluster, ...ids: readonly number[]): void {
  for (const { parts } of cluster.machines) parts?.controller.evacuator.request(ids.map(nodeId));
}

const administered = new WeakSet<object>();

function statusOf(world: LossyCluster): Promise<ClusterStatus> {
  for (const { parts } of world.cluster.machines) {
    if (parts === null || administered.has(parts)) continue;
    administered.add(parts);
    new LeaderAdmin(parts);
  }
  return world.ask(CLUSTER_STATUS, null);
}

test('each disk in turn is evacuated and wiped, and no record is lost', async () => {
  const { world, topic } = await filled();
  for (const node of [...world.metadata.nodes.values()]) {
    evacuate(world, node.nodeId);
    await world.fill(topic, 10);
    await world.cluster.run(8000);
    await world.fill(topic, 10);
    const { evacuation } = await statusOf(world);
    expect(evacuation).toEqual([{ nodeId: node.nodeId, remaining: 0, unplaceable: 0 }]);
    await world.lose([node]);
    expect((await statusOf(world)).replication?.state).toBe('Complete');
  }
  expect(tableOf(await world.read(topic))).toEqual(tableOf(world.written.get(topic)!));
  expect(world.cluster.bugs).toEqual([]);
});

test('balancing does not fight an evacuation', async () => {
  const { world } = await filled();
  evacuate(world, 2);
  await world.cluster.run(60_000);
  const before = [...world.metadata.segments.values()];
  await world.cluster.run(60_000);
  expect([...world.metadata.segments.values()]).toEqual(before);
});

test('with nowhere to go, writes continue and the status says so', async () => {
  const { world, topic } = await filled();
  evacuate(world, 1, 2, 3);
  await world.fill(topic, 10);
  await world.cluster.run(2000);
  const { evacuation = [] } = await statusOf(world);
  expect(evacuation.map(({ unplaceable }) => unplaceable > 0)).toEqual([true, true, true]);
});

test('lost sole replicas are counted apart, and hold up neither healing nor restarts', async () => {
  const { world, topic } = await filled();
  // Leaves empty sealed segments on the other nodes.
  evacuate(world, world.segmentAt(topic, 0).leader.nodeId);
  await world.cluster.run(8000);
  evacuate(world);
  const place = world.segmentAt(topic, 0).ensemble[0]!;
  const risk = (await statusOf(world)).replication!.disks[place.nodeId - 1]!;
  expect(risk.unreplicated).toBe(risk.irreplaceable.segments);
  await world.lose([place]);
  const { replication, nodes, failureDomains } = await statusOf(world);
  expect(replication).toMatchObject({
    state: 'Lost',
    underReplicated: risk.unreplicated,
    lostUnreplicated: risk.unreplicated,
    disks: Array(3).fill({ areOthersComplete: true, isHostRedundant: true }),
  });
  expect(failureDomains?.host.critical).toEqual([]);
  expect(nodes).toMatchObject(Array(3).fill({ role: 'Voter', isCaughtUp: true }));
  for (const id of world.metadata.nodes.keys())
    expect(await world.ask(CAN_RESTART, { nodeId: id })).toMatchObject({ isAllowed: true });
});
