/** Whoever waits in vain for a record to be stored is told what somebody has to fix. */
import { describe, expect, test } from '@jest/globals';
import { WalrusError } from '../../../base/errors.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { nodeId, segmentId } from '../../../base/units.ts';
import { TestCluster, createTopic, plan } from '../../state/testing/fixture.ts';
import { recoveryObstacle } from './obstacles.ts';
import { Scenario, TOPIC } from '../../controller/testing/scenario.ts';

const PARTITION = { topic: TOPIC, partition: 0 };

/** The disk of a machine takes nothing more. */
function fill({ disk }: Machine): void {
  const capacityBytes = disk.faults.capacityBytes - disk.freeBytes();
  disk.faults = { ...disk.faults, capacityBytes };
}

describe('the reason why an append is blocked', () => {
  test('is absent while the members accept records', async () => {
    const scenario = await Scenario.start({});
    await scenario.write(3);
    expect(scenario.leader().parts!.segments.obstacleOf(PARTITION)).toBeNull();
  });

  test('is named by a leader whose members reject it, or do not respond', async () => {
    const scenario = await Scenario.start({});
    const leader = scenario.leader();
    const [full, away] = scenario.followers();
    await scenario.cluster.runUntil(
      () => full!.parts!.host.replica(scenario.segment().segmentId) !== undefined,
      1000,
    );
    const replica = full!.parts!.host.replica(scenario.segment().segmentId)!;
    replica.append = () => {
      throw new WalrusError('DISK_FULL', 'Scripted');
    };
    scenario.cluster.network.isolate(away!.address);
    const outcome = scenario.append(leader);
    await scenario.cluster.run(1000);
    expect(outcome.isSettled).toBe(false);
    const { code, message } = leader.parts!.segments.obstacleOf(PARTITION)!;
    expect(code).toBe('NOT_ENOUGH_REPLICAS');
    expect(message).toContain(`node ${full!.nodeId} cannot store it (a full or failed disk`);
    expect(message).toContain(`node ${away!.nodeId} does not respond`);
  });

  test('is named by a leader that cannot begin', async () => {
    const scenario = await Scenario.start({
      nodeCount: 1,
      replication: { replicas: 1, ackQuorum: 1 },
      metadataVoters: 1,
      maxSegmentEntries: 3,
    });
    const leader = scenario.leader();
    await scenario.write(2);
    fill(leader);
    await scenario.cluster.runUntil(() => leader.parts!.storage.usage().roomBytes === 0, 1000);
    scenario.append(leader); // the last of its segment: the next one finds no space
    await scenario.cluster.run(1000);
    expect(leader.parts!.segments.obstacleOf(PARTITION)).toMatchObject({ code: 'DISK_FULL' });
  });
});

test('a segment whose nodes are down names them until enough are up to continue without its leader', () => {
  const cluster = new TestCluster(3).ok(createTopic('t', plan(1, 1, 2, 3)));
  const up = (...ids: number[]) => new Set(ids.map(nodeId));
  expect(recoveryObstacle(cluster.segment(1), up())).toBeNull(); // it has its leader
  cluster.ok({ type: 'BeginRecovery', segmentId: segmentId(1), epoch: 1 });
  expect(recoveryObstacle(cluster.segment(1), up(2, 3))).toBeNull();
  expect(recoveryObstacle(cluster.segment(1), up(3))).toMatchObject({
    code: 'NOT_ENOUGH_REPLICAS',
    message: 'Segment 1 needs 2 of its replicas to continue, but node 1 and node 2 do not respond',
  });
});
