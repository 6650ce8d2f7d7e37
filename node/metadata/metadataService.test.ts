import { expect, test } from '@jest/globals';
import { Scenario } from '../controller/testing/scenario.ts';
import { PROPOSE_TIMEOUT_MS } from './metadataService.ts';

test('a proposal to a dead leader ends soon after the election, and its retry succeeds', async () => {
  const scenario = await Scenario.start({});
  const { cluster } = scenario;
  const leader = scenario.metadataLeader();
  const { parts, clock } = cluster.machines.find((machine) => machine !== leader)!;
  const propose = () =>
    cluster.settled(parts!.metadata.propose({ type: 'AllocateProducerIds', count: 1 }));
  const startMs = clock!.monotonicMs();
  cluster.crash(leader);
  await expect(propose()).rejects.toMatchObject({ code: 'TIMED_OUT' });
  expect(await propose()).toMatchObject({ ok: true });
  expect(clock!.monotonicMs() - startMs).toBeLessThan(PROPOSE_TIMEOUT_MS / 2);
});
