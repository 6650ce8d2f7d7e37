/** A disk that was recovered beside a working quorum, and then returns to it under a new id. */
import { expect, test } from '@jest/globals';
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { Scenario } from '../controller/testing/scenario.ts';

const WITHIN_MS = 120_000;

test('a rejected disk takes over an empty open segment of which it was the only member', async () => {
  const scenario = await Scenario.start({ replication: { replicas: 1, ackQuorum: 1 } });
  const { cluster } = scenario;
  const machine = scenario.leader();
  const { generation, identity, metadata, self } = machine.parts!;
  await cluster.runUntil(() => metadata.state.featureLevel === FEATURE_LEVEL_MAX, WITHIN_MS);
  cluster.network.isolate(machine.address);
  await cluster.run(20_000);
  generation.requestRecovery(identity);
  await cluster.runUntil(() => !machine.isRunning, WITHIN_MS);
  cluster.start(machine);
  await cluster.runUntil(() => machine.parts?.generation.number === 1, WITHIN_MS);
  cluster.network.heal();
  await cluster.runUntil(() => machine.failure !== null, WITHIN_MS);
  machine.replaceDisk = true;
  cluster.start(machine);
  await cluster.runUntil(() => machine.isServing, WITHIN_MS);
  expect(machine.parts!.self.diskId).not.toBe(self.diskId);
  expect(await scenario.write(1)).toHaveLength(1);
});
