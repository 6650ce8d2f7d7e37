/**
 * An open segment whose leader cannot continue is never left at that: another node continues (W6).
 */
import { describe, expect, test } from '@jest/globals';
import { WalrusError } from '../../../base/errors.ts';
import { offset, segmentId } from '../../../base/units.ts';
import { DAMAGED_IDS_MAX } from '../../../protocol/peer/requests.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import {
  TestCluster,
  close,
  createTopic,
  place,
  plan,
  places,
} from '../../state/testing/fixture.ts';
import { segmentsToRecover } from '../liveness/failureDetector.ts';
import { mostUrgent } from '../../segments/nodeReport.ts';
import { Sessions } from '../liveness/sessions.ts';
import { OPEN_MS_MAX } from '../../segments/lead/leaderReport.ts';
import { heartbeatOf } from '../testing/heartbeats.ts';
import { Scenario, values } from '../testing/scenario.ts';

const REPLACED_MS_MAX = 2000;

function healthOf(machine: Machine): string {
  return machine.parts!.storage.health.state;
}

/** The disk of a machine has less than a new segment needs, and its node has just measured that. */
async function fill({ cluster }: Scenario, { disk, parts }: Machine): Promise<void> {
  const capacityBytes = disk.faults.capacityBytes - disk.freeBytes() + 1024;
  disk.faults = { ...disk.faults, capacityBytes };
  await cluster.runUntil(() => parts!.storage.usage().roomBytes === 0, 1000);
}

describe('a leader that cannot continue is replaced', () => {
  test('when one read of its log fails, while a member catches up', async () => {
    const scenario = await Scenario.start({});
    await scenario.write(3);
    const leader = scenario.leader();
    const { segmentId: first } = scenario.segment();
    const late = scenario.followers()[0]!;
    scenario.cluster.kill(late);
    await scenario.write(5);
    const replica = leader.parts!.host.replica(first)!;
    const read = replica.read.bind(replica);
    replica.read = () => {
      replica.read = read;
      throw new WalrusError('DISK_FAILED', 'Cannot read: EIO');
    };
    scenario.cluster.start(late);
    await scenario.cluster.runUntil(() => scenario.segment().segmentId > first, 10_000);
    expect(healthOf(leader)).toBe('HEALTHY'); // nothing but the heartbeat tells of it
    await scenario.write(2);
    await scenario.cluster.run(3000);
    expect(scenario.read(scenario.leader())).toEqual(values(10));
  });

  test('when its log cannot be read at the close', async () => {
    const scenario = await Scenario.start({});
    await scenario.write(3);
    const leader = scenario.leader();
    const { segmentId: first } = scenario.segment();
    leader.parts!.host.replica(first)!.digestAt = () => {
      throw new WalrusError('DISK_FAILED', 'Cannot read: EIO');
    };
    leader.parts!.segments.closeAll();
    await scenario.cluster.runUntil(() => scenario.segment().segmentId > first, 10_000);
    await scenario.write(2);
  });

  test('when its disk is full by the time that it is to open the segment', async () => {
    const scenario = await Scenario.start({ maxSegmentEntries: 5 });
    await scenario.write(3);
    const next = scenario.cluster.machines[scenario.leader().nodeId % 3]!;
    await fill(scenario, next); // between two heartbeats
    await scenario.write(3);
    expect(scenario.segment().leader.nodeId).not.toBe(next.nodeId);
    await scenario.write(10);
  });

  test('a full disk first gets time to free space', async () => {
    const scenario = await Scenario.start({ maxSegmentEntries: 5 });
    await scenario.write(3);
    const next = scenario.cluster.machines[scenario.leader().nodeId % 3]!;
    const { faults } = next.disk;
    await fill(scenario, next);
    const writing = scenario.write(3);
    await scenario.cluster.runUntil(() => scenario.segment().leader.nodeId === next.nodeId, 3000);
    const { segmentId: second } = scenario.segment();
    await scenario.cluster.run(OPEN_MS_MAX / 2);
    next.disk.faults = faults;
    await writing;
    await scenario.cluster.run(REPLACED_MS_MAX);
    expect(scenario.segment().segmentId).toBe(second);
  });
});

describe('segmentsToRecover()', () => {
  /**
   * A partition whose last `empty` leaders could not begin, and what is recovered of it after a
   * while.
   */
  function isDue(empty: number, ageMs: number): boolean {
    const cluster = new TestCluster(3).ok(createTopic('t', plan(1, 1, 2, 3)));
    let last = 1;
    for (; last <= empty + 1; last += 1) {
      const ensemble = cluster.segment(last).ensemble;
      const next = plan(last + 1, 1, 2, 3);
      const endOffset = offset(last === 1 ? 100 : Number(cluster.segment(last).baseOffset));
      cluster.ok({ ...close(last), endOffset, replicas: ensemble, next });
    }
    const unledSegmentIds = [segmentId(last)];
    const sessions = new Sessions(new ManualClock());
    for (const node of cluster.state.nodes.values()) sessions.expect(node, cluster.state);
    sessions.heard(heartbeatOf(place(1), { unledSegmentIds }), cluster.state);
    const nowMs = cluster.segment(last).openedAtMs + ageMs;
    const due = segmentsToRecover(cluster.state, sessions, () => true, nowMs);
    return due.some((segment) => segment.segmentId === last);
  }

  test('selects a segment that its node cannot lead, with exponential backoff', () => {
    expect(isDue(0, 0)).toBe(true);
    expect([isDue(1, 999), isDue(1, 1000)]).toEqual([false, true]);
    expect([isDue(3, 3999), isDue(3, 4000)]).toEqual([false, true]);
    expect([isDue(20, 63_999), isDue(20, 64_000)]).toEqual([false, true]);
    expect(isDue(20, -1)).toBe(true); // a clock that was put back does not stop it
  });
});

test('a heartbeat names damage of open segments first, however much there is', () => {
  const cluster = new TestCluster(3).ok(createTopic('t', plan(1, 1, 2, 3)), close(1));
  expect(cluster.segment(2).ensemble.map(({ nodeId }) => place(nodeId))).toEqual(places(2, 3, 1));
  const sealed = Array.from({ length: 2 * DAMAGED_IDS_MAX }, (_, at) => segmentId(at + 1000));
  const named = mostUrgent([segmentId(1), ...sealed, segmentId(2)], cluster.state);
  expect(named).toHaveLength(DAMAGED_IDS_MAX);
  expect(named.slice(0, 2)).toEqual([2, 1]);
});
