/** What the metadata leader does while it, or another node, has only just started. */
import { describe, expect, test } from '@jest/globals';
import { REGISTER_NODE } from '../../protocol/peer/requests.ts';
import type { RegisterNodeRequest } from '../../protocol/peer/requests.ts';
import type { Machine } from '../sim/simCluster.ts';
import { Scenario } from './testing/scenario.ts';

const NEW_DISK_ID = 'd'.repeat(32);
const WITHIN_MS = 10_000;

/** The request with which a running node would register after it has got an empty disk. */
function describeReplacement({ parts, nodeId }: Machine): RegisterNodeRequest {
  return {
    ...parts!.metadata.state.nodes.get(nodeId)!,
    diskId: NEW_DISK_ID,
    replacesLostDisk: true,
    bootEpoch: 1,
    bootNonce: 'e'.repeat(32),
    sessionTimeoutMs: 1000,
  };
}

/** Restarts these nodes alone, and returns as soon as one of them is elected. */
async function electAfterRestart(scenario: Scenario, voters: readonly Machine[]): Promise<Machine> {
  const { cluster } = scenario;
  for (const machine of cluster.machines) cluster.crash(machine);
  for (const machine of voters) cluster.start(machine);
  await cluster.runUntil(() => voters.some(({ parts }) => parts?.metadata.isLeader), WITHIN_MS);
  const leader = scenario.metadataLeader();
  expect(leader.parts!.metadata.state.nodes.size).toBe(0);
  return leader;
}

describe('a metadata leader that has not yet applied its log', () => {
  test('does not reject a topic permanently for lack of nodes', async () => {
    const scenario = await Scenario.start({});
    const { replication } = scenario.leader().parts!.metadata.state.topics.get('t')!;
    const { parts } = await electAfterRestart(scenario, scenario.cluster.machines);
    const created = parts!.controller.topics.create({ name: 'new', partitions: 1, replication });
    // No node has sent a heartbeat yet, so the client has to retry.
    await expect(scenario.cluster.settled(created)).rejects.toMatchObject({ retriable: true });
  });

  test('accepts a disk that replaces a lost one', async () => {
    const scenario = await Scenario.start({});
    const [lost, ...others] = scenario.cluster.machines;
    const request = describeReplacement(lost!);
    const { parts, address } = await electAfterRestart(scenario, others);
    await scenario.cluster.settled(parts!.rpc.call(address, REGISTER_NODE, request, WITHIN_MS));
    expect(parts!.metadata.state.nodes.get(lost!.nodeId)?.diskId).toBe(NEW_DISK_ID);
  });
});

test('a node that has not opened its disk tells a registering node to retry', async () => {
  const { cluster } = await Scenario.start({});
  const [sender, starting] = cluster.machines as [Machine, Machine];
  cluster.crash(starting);
  starting.disk.wipe();
  // It cannot learn the cluster's id until its messages pass, and the rejection is among those.
  cluster.network.stall(starting.address);
  cluster.start(starting);
  const request = describeReplacement(sender);
  const response = sender.parts!.rpc.call(starting.address, REGISTER_NODE, request, WITHIN_MS);
  await cluster.run(10);
  expect(starting.parts).toBeNull();
  cluster.network.heal();
  await expect(cluster.settled(response)).rejects.toMatchObject({ code: 'METADATA_UNAVAILABLE' });
});

test('a segment is recovered when its leader returns at once, with a new disk of the same boot epoch', async () => {
  const scenario = await Scenario.start({ maxSegmentEntries: 2, sessionTimeout: '30s' });
  const { cluster } = scenario;
  while (scenario.leader() === scenario.metadataLeader()) {
    await scenario.write(2);
    await cluster.run(500);
  }
  const { segmentId, leaderBootEpoch } = scenario.segment();
  const leader = scenario.leader();
  cluster.crash(leader);
  leader.disk.wipe();
  leader.replaceDisk = true;
  cluster.start(leader);
  await cluster.runUntil(() => leader.isServing, WITHIN_MS);
  const { state } = scenario.metadataLeader().parts!.metadata;
  expect(state.disks.get(leader.parts!.self.diskId)?.bootEpoch).toBe(leaderBootEpoch);
  await cluster.run(1000);
  expect(state.segments.get(segmentId)?.state).not.toBe('OPEN');
});
