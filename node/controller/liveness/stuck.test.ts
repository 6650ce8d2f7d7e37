/** A node that lives and applies nothing: what it leads, or is to lead, continues with others. */
import { describe, expect, test } from '@jest/globals';
import { nodeOfServer } from '../../raft/types.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { clusterView } from '../clusterView.ts';
import { transferLeadership } from '../leadershipTransfer.ts';
import { LEADER_GONE_MS_MAX } from '../recovery/recovery.ts';
import { restartVerdict } from '../restartVerdict.ts';
import { STUCK_MS } from './sessions.ts';
import { SLOW_AFTER_MS } from './slowDisks.ts';
import { Scenario, values } from '../testing/scenario.ts';
import { WINDOW_MS } from '../../peers/health/lostTime.ts';
import { PROBATION } from '../../peers/health/probation.ts';

/** A cluster whose segments roll often. */
async function startRolling(): Promise<Scenario> {
  const scenario = await Scenario.start({ maxSegmentEntries: 5 });
  await scenario.write(3);
  return scenario;
}

describe('where syncs of the Raft log hang', () => {
  test.each([0, 1])('on follower %i, other nodes take over its segments', async (at) => {
    const scenario = await startRolling();
    const { cluster } = scenario;
    const leader = scenario.metadataLeader();
    const stuck = scenario.running().filter((machine) => machine !== leader)[at]!;
    stuck.disk.hangSyncs('raft');
    const sinceMs = cluster.scheduler.nowMs;
    await scenario.write(20);
    expect(cluster.scheduler.nowMs - sinceMs).toBeLessThan(STUCK_MS + LEADER_GONE_MS_MAX);
    const { segmentId: last } = scenario.segment();
    await scenario.write(20);
    const given = scenario.segments(leader).filter(({ segmentId }) => segmentId > last);
    expect(given.length).toBeGreaterThan(3);
    expect(given.map((segment) => segment.leader.nodeId)).not.toContain(stuck.nodeId);

    stuck.disk.heal();
    await cluster.run(WINDOW_MS + PROBATION.minMs + 1000);
    const leaders = new Set<number>();
    for (let rolls = 0; rolls < 3; rolls += 1) {
      await scenario.write(5);
      leaders.add(scenario.segment().leader.nodeId);
    }
    expect([...leaders].sort()).toEqual([1, 2, 3]);
    await cluster.run(1000);
    expect(scenario.read(stuck)).toEqual(values(58));
  });

  test('on the metadata leader, another node takes over', async () => {
    const scenario = await startRolling();
    const stuck = scenario.metadataLeader();
    stuck.disk.hangSyncs('raft');
    for (let count = 0; count < 2; count += 1) scenario.append(scenario.leader()); // it is full then
    await scenario.cluster.runUntil(() => !stuck.parts!.metadata.isLeader, 3000);
    await scenario.write(20);
    expect(scenario.segment().leader.nodeId).not.toBe(stuck.nodeId);
  });

  test('the metadata leadership moves to another node', async () => {
    const scenario = await startRolling();
    const { raft, controller } = scenario.metadataLeader().parts!;
    const { id, configuration } = raft.status();
    const [stuck, other] = configuration.voters.filter((voter) => voter.id !== id);
    const { disk } = scenario.cluster.machines[nodeOfServer(stuck!.id) - 1]!;
    disk.hangSyncs('raft');
    await scenario.write(20);
    let successor: number | null = null;
    void transferLeadership(raft, controller.sessions, null).then((to) => (successor = to));
    await scenario.cluster.run(1000);
    expect(successor).toBe(nodeOfServer(other!.id));
  });

  test('no other node may restart', async () => {
    const scenario = await startRolling();
    const leader = scenario.metadataLeader();
    const [stuck, other] = scenario.running().filter((machine) => machine !== leader);
    const mayRestart = ({ nodeId }: Machine): boolean => {
      const view = clusterView(leader.parts!, 'Heartbeats');
      return restartVerdict(view, view.members.get(nodeId)!).isAllowed;
    };
    await scenario.cluster.run(1000);
    expect([stuck!, other!].map(mayRestart)).toEqual([true, true]);
    stuck!.disk.hangSyncs('raft');
    await scenario.write(2); // the next segment is empty: no copy of it lacks anything
    await scenario.cluster.run(STUCK_MS + LEADER_GONE_MS_MAX);
    expect([stuck!, other!].map(mayRestart)).toEqual([true, false]);
  });
});

test('a node whose disk has turned slow transfers the metadata leadership', async () => {
  const scenario = await startRolling();
  const slow = scenario.metadataLeader();
  slow.disk.faults = {
    ...slow.disk.faults,
    slowSyncProbability: 1,
    slowSyncMs: { min: 200, max: 300 },
  };
  const leadsOther = (): boolean =>
    scenario.running().some((machine) => machine !== slow && machine.parts!.metadata.isLeader);
  let isWriting = true;
  const writing = (async () => {
    while (isWriting) await scenario.write(1);
  })();
  await scenario.cluster.runUntil(leadsOther, SLOW_AFTER_MS + 10_000);
  isWriting = false;
  await scenario.cluster.run(1000);
  await writing;
  expect(slow.parts!.metadata.isLeader).toBe(false);
});

test.each([0, 3000])(
  'if all writes of the metadata leader hang after %i idle ms, others take over',
  async (idleMs) => {
    const scenario = await startRolling();
    const { cluster } = scenario;
    const stuck = scenario.metadataLeader();
    while (scenario.leader() !== stuck) await scenario.write(5);
    await cluster.run(idleMs);
    stuck.disk.hangWrites();
    scenario.append(stuck);
    const other = scenario.running().find((machine) => machine !== stuck)!;
    const leaderId = (): number => scenario.segments(other).at(-1)!.leader.nodeId;
    await cluster.runUntil(() => leaderId() !== stuck.nodeId, 15_000);
    expect(stuck.parts!.metadata.isLeader).toBe(false);
  },
);
