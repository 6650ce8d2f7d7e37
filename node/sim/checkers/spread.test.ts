import { expect, test } from '@jest/globals';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { SpreadChecker } from './spread.ts';

test('SpreadChecker lets five replicas share three hosts', async () => {
  const world = new ConfiguredCluster(6);
  new SpreadChecker(world.cluster, 'host', 1);
  await world.start();
  await world.cluster.runUntil(() => world.metadata.hosts.size === 6, 10_000);
  const { name } = await world.create({}, { replicationFactor: 5 });
  expect(unsealedSegment(world.metadata, name, 0)?.ensemble).toHaveLength(5);
  expect(world.cluster.bugs).toEqual([]);
});
