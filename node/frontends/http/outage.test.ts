import { expect, test } from '@jest/globals';
import type { AccessSetup } from '../../../protocol/admin/access.ts';
import type { NodeStatus } from '../../../protocol/admin/types.ts';
import type { Cluster } from '../../../protocol/http/cluster.ts';
import type { Segments, Topics } from '../../../protocol/http/topics.ts';
import { NODE_STATUS } from '../../../protocol/peer/admin.ts';
import { resolveConfig } from '../../config/config.ts';
import { setupOf } from '../../start/nodeOptions.ts';
import { HttpCluster } from '../../testing/httpCluster.ts';

test('a node that has just lost its quorum says so promptly', async () => {
  const http = await new HttpCluster('off', {
    nodeCount: 3,
    config: { metadataVoters: 3 },
  }).start();
  await http.run(3000);
  for (const machine of http.cluster.machines.slice(1)) http.cluster.crash(machine);
  for (let i = 0; i < 2; i += 1) {
    const startMs = http.nowMs;
    const { nodes, findings } = await http.ok<Cluster>('GET /cluster');
    expect(http.nowMs - startMs).toBeLessThan(4000);
    expect(nodes.map(({ state }) => state)).toEqual(['up', 'down', 'down']);
    expect(findings[0]?.what).toMatch(/is down|No node leads the metadata/);
  }
});

test('listing topics does not wait for a heartbeat of the metadata leader', async () => {
  const http = await new HttpCluster('off', {
    nodeCount: 3,
    config: { metadataVoters: 3 },
  }).start();
  await http.run(3000);
  const startMs = http.nowMs;
  for (let i = 0; i < 30; i += 1) await http.ok('GET /topics', {}, { node: i % 3 });
  expect((http.nowMs - startMs) / 30).toBeLessThan(25); // in simulated time
});

test('every segment that lacks a live replica counts once as under-replicated', async () => {
  const http = await new HttpCluster('off', {
    nodeCount: 3,
    config: { metadataVoters: 3 },
  }).start();
  await http.run(3000);
  await http.ok('POST /topics', {
    name: 'rolled',
    replicationFactor: 3,
    configs: { 'segment.entries': '1' },
  });
  const roll = async () => {
    for (const value of 'abc') await http.ok('POST /topics/rolled/records', { value });
    await http.run(1000);
  };
  await roll();
  http.cluster.crash(http.cluster.machines[2]!);
  await http.run(8000);
  await roll();
  for (const { name } of (await http.ok<Topics>('GET /topics')).topics) {
    if (name !== 'rolled') await http.ok(`DELETE /topics/${name}`);
  }
  await http.run(3000);
  const { total } = await http.ok<Segments>('GET /topics/rolled/partitions/0/segments');
  const { findings } = await http.ok<Cluster>('GET /cluster');
  expect(findings.map(({ what }) => what)).toContain(
    `${total} segments have fewer live replicas than the replication factor`,
  );
});

test('the advice for a node that is down has the seeds of the cluster', async () => {
  const http = await new HttpCluster('off', {
    nodeCount: 3,
    config: { metadataVoters: 3 },
  }).start();
  const argv = ['--seeds', 'a:6001,b:6001,c:6001'];
  const access: AccessSetup = { aclSemantics: 'walrus', listeners: [], settings: {} };
  const setup = { ...setupOf(resolveConfig({ argv, env: {} }).settings), shared: {}, access };
  http.cluster.machines[0]!.parts!.rpc.handle(NODE_STATUS, () => ({ setup }) as NodeStatus);
  await http.run(3000);
  http.cluster.crash(http.cluster.machines[2]!);
  await http.run(8000);
  const { findings } = await http.ok<Cluster>('GET /cluster');
  expect(findings.find(({ what }) => what === 'Node 3 is down')?.command).toContain(
    'walrus node --node-id 3 --seeds a:6001,b:6001,c:6001 ...',
  );
});
