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
  // A split vote can make the election itself take twice as long.
  const { currentTerm } = parts!.raft.standing;
  let electedMs = NaN;
  parts!.raft.onChange(() => {
    const { standing } = parts!.raft;
    const hasNewLeader = standing.leaderId !== null && standing.currentTerm > currentTerm;
    if (hasNewLeader && Number.isNaN(electedMs)) electedMs = clock!.monotonicMs();
  });
  cluster.crash(leader);
  await expect(propose()).rejects.toMatchObject({ code: 'TIMED_OUT' });
  expect(await propose()).toMatchObject({ ok: true });
  expect(clock!.monotonicMs() - electedMs).toBeLessThan(PROPOSE_TIMEOUT_MS / 4);
});
