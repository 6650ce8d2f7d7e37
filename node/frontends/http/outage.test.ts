import { expect, test } from '@jest/globals';
import type { Cluster } from '../../../protocol/http/cluster.ts';
import { HttpCluster } from '../testing/httpCluster.ts';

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
