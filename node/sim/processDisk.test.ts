import { expect, test } from '@jest/globals';
import { SimCluster } from './simCluster.ts';

test.each(['kill', 'crash'] as const)(
  'a process that ends by a %s in the instant of its start leaves the disk to the next one',
  async (end) => {
    const cluster = new SimCluster({ seed: 1, nodeCount: 1 });
    const machine = cluster.machines[0]!;
    await cluster.startAll();
    cluster.kill(machine);
    cluster.start(machine);
    cluster[end](machine);
    cluster.start(machine);
    await cluster.runUntil(() => machine.isServing || machine.failure !== null, 20_000);
    expect([machine.failure, machine.parts?.identity.bootEpoch]).toEqual([null, 2]);
  },
);
