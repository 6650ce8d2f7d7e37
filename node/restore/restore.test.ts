import { expect, test } from '@jest/globals';
import { clientAddressOf } from '../sim/simClients.ts';
import { TieredCluster } from '../testing/tiering/tieredCluster.ts';

test('a restored node names its client address even before it has registered', async () => {
  const world = await new TieredCluster({ nodeCount: 1 }).start();
  await world.backUp();
  const copy = world.restoring({ nodeCount: 1 });
  const founder = copy.machine(0);
  const readAddress = () => founder.parts?.metadata.state.nodes.get(founder.nodeId)?.clientAddress;
  copy.cluster.start(founder);
  await copy.cluster.runUntil(() => readAddress() !== undefined, 10_000);
  expect(readAddress()).toBe(clientAddressOf(founder));
});
