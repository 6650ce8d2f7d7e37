import { describe, expect, test } from '@jest/globals';
import { logIndex, segmentId } from '../../../base/units.ts';
import { DAMAGED_IDS_MAX } from '../../../protocol/peer/requests.ts';
import { WINDOW_MS } from '../../peers/health/lostTime.ts';
import { serverId } from '../../raft/types.ts';
import { Scheduler } from '../../sim/scheduler.ts';
import { SimClock, SimProcess } from '../../sim/simProcess.ts';
import type { MutableMetadata } from '../../state/mutableMetadata.ts';
import { TestCluster, createTopic, place, plan } from '../../state/testing/fixture.ts';
import { DAMAGED_TOLD_MAX, STUCK_MS, Sessions } from './sessions.ts';
import { heartbeatOf } from '../testing/heartbeats.ts';

const ONE = place(1);
const BEAT = heartbeatOf(ONE);

function start(nodeCount = 1) {
  const scheduler = new Scheduler();
  const clock = new SimClock(scheduler, new SimProcess(), { offsetMs: 0 });
  const sessions = new Sessions(clock);
  const { state: metadata } = new TestCluster(nodeCount);
  return { scheduler, sessions, metadata };
}

/** The first node registered with this session timeout. */
function liveBy({ disks }: MutableMetadata, sessionTimeoutMs: number): void {
  disks.set(ONE.diskId, { ...disks.get(ONE.diskId)!, sessionTimeoutMs });
}

test('a node is alive for a timeout after each heartbeat, and after an election', async () => {
  const { scheduler, sessions, metadata } = start();
  sessions.begin(metadata, new Set());
  await scheduler.run(999);
  expect([sessions.isAlive(ONE.nodeId), sessions.beatOf(ONE.nodeId)]).toEqual([true, null]);
  await scheduler.run(1001);
  expect(sessions.isAlive(ONE.nodeId)).toBe(false);
  expect(sessions.heard(BEAT, metadata)).toBe(true);
  await scheduler.run(2000);
  expect([sessions.aliveNodeIds(), sessions.drainingNodeIds()]).toEqual([[1], []]);
  expect(sessions.heard({ ...BEAT, isDraining: true }, metadata)).toBe(true);
  expect([sessions.aliveNodeIds(), sessions.drainingNodeIds()]).toEqual([[1], [1]]);
  await scheduler.run(3002);
  expect([sessions.aliveNodeIds(), sessions.drainingNodeIds()]).toEqual([[], []]);
});

test('a process that returns has lapsed for a window, unless it restarts', async () => {
  const { scheduler, sessions, metadata } = start();
  const lapsedAfterBeat = async (atMs: number, beat = BEAT): Promise<readonly number[]> => {
    await scheduler.run(atMs);
    expect(sessions.heard(beat, metadata)).toBe(true);
    return sessions.lapsedNodeIds();
  };
  sessions.begin(metadata, new Set());
  expect(await lapsedAfterBeat(2000)).toEqual([]); // it may only just have started
  expect(await lapsedAfterBeat(2999)).toEqual([]);
  expect(await lapsedAfterBeat(4000)).toEqual([1]);
  for (let ms = 500; ms < WINDOW_MS; ms += 500)
    expect(await lapsedAfterBeat(4000 + ms)).toEqual([1]);
  expect(await lapsedAfterBeat(4000 + WINDOW_MS)).toEqual([]);

  expect(await lapsedAfterBeat(6000 + WINDOW_MS)).toEqual([1]);
  const bootEpoch = BEAT.bootEpoch + 1;
  metadata.disks.set(ONE.diskId, { ...metadata.disks.get(ONE.diskId)!, bootEpoch });
  expect(await lapsedAfterBeat(8000 + WINDOW_MS, { ...BEAT, bootEpoch })).toEqual([]);
});

test('after an election, a Raft peer gets only part of a timeout, unless it responds', async () => {
  const { scheduler, sessions, metadata } = start();
  const server = serverId(ONE.nodeId, ONE.diskId);
  const isAliveAt = async (atMs: number): Promise<boolean> => {
    await scheduler.run(atMs);
    return sessions.isAlive(ONE.nodeId);
  };
  sessions.begin(metadata, new Set([server]));
  expect([await isAliveAt(799), await isAliveAt(801)]).toEqual([true, false]);

  sessions.begin(metadata, new Set([server]));
  sessions.answered(server);
  expect([await isAliveAt(1800), await isAliveAt(1802)]).toEqual([true, false]);

  sessions.begin(metadata, new Set([server]));
  sessions.heard(BEAT, metadata);
  expect([await isAliveAt(2801), await isAliveAt(2803)]).toEqual([true, false]);

  sessions.begin(metadata, new Set([serverId(ONE.nodeId, 'e'.repeat(32))]));
  expect([await isAliveAt(3802), await isAliveAt(3804)]).toEqual([true, false]);

  sessions.begin(metadata, new Set([server]));
  await scheduler.run(4284);
  sessions.stalled(400);
  expect([await isAliveAt(5003), await isAliveAt(5005)]).toEqual([true, false]);
});

test('a node has the timeout that it registered with, also when it starts again with another one', async () => {
  const { scheduler, sessions, metadata } = start(2);
  const aliveAt = async (atMs: number): Promise<readonly number[]> => {
    await scheduler.run(atMs);
    return sessions.aliveNodeIds();
  };
  liveBy(metadata, 30_000);
  sessions.begin(metadata, new Set());
  expect([await aliveAt(1001), await aliveAt(29_999), await aliveAt(30_001)]).toEqual([
    [1],
    [1],
    [],
  ]);
  sessions.heard(BEAT, metadata);
  expect([await aliveAt(60_000), await aliveAt(60_002)]).toEqual([[1], []]);
  sessions.heard(BEAT, metadata);
  liveBy(metadata, 1000);
  sessions.expect(metadata.nodes.get(ONE.nodeId)!, metadata);
  expect([await aliveAt(61_000), await aliveAt(61_003)]).toEqual([[1], []]);
});

test('a stall of this node does not count as silence, nor extend later heartbeats', async () => {
  const { scheduler, sessions, metadata } = start();
  sessions.heard(BEAT, metadata);
  await scheduler.run(5300);
  sessions.stalled(5000);
  expect(sessions.aliveNodeIds()).toEqual([1]);
  await scheduler.run(5999);
  expect(sessions.aliveNodeIds()).toEqual([1]);
  await scheduler.run(6001);
  expect(sessions.aliveNodeIds()).toEqual([]);
  sessions.heard(BEAT, metadata);
  sessions.stalled(5000);
  await scheduler.run(7002);
  expect(sessions.aliveNodeIds()).toEqual([]);
});

describe('isStuck()', () => {
  const INTERVAL_MS = 200;

  /** Hears of the node, which has applied so much, five times a second for a time. */
  async function startBeating() {
    const { scheduler, sessions, metadata } = start();
    sessions.begin(metadata, new Set());
    const beat = async (applied: number, durationMs: number): Promise<boolean> => {
      const untilMs = scheduler.nowMs + durationMs;
      while (scheduler.nowMs < untilMs) {
        await scheduler.run(scheduler.nowMs + INTERVAL_MS);
        sessions.heard(heartbeatOf(ONE, { appliedIndex: logIndex(applied) }), metadata);
      }
      return sessions.isStuck(ONE.nodeId);
    };
    sessions.committed(logIndex(10));
    expect(await beat(10, INTERVAL_MS)).toBe(false);
    return { scheduler, sessions, metadata, beat };
  }

  test('is true while a live node has long failed to apply committed entries', async () => {
    const { sessions, beat } = await startBeating();
    sessions.committed(logIndex(11));
    expect(await beat(10, STUCK_MS)).toBe(false); // it was due with the first of these heartbeats
    expect(await beat(10, INTERVAL_MS)).toBe(true);
    sessions.committed(logIndex(20));
    expect(await beat(10, INTERVAL_MS)).toBe(true);
    expect(await beat(11, INTERVAL_MS)).toBe(false);
    expect(await beat(11, STUCK_MS - INTERVAL_MS)).toBe(false);
    expect(await beat(11, INTERVAL_MS)).toBe(true);
  });

  test('is false while nothing is committed, or the node follows with a steady lag', async () => {
    const { sessions, beat } = await startBeating();
    expect(await beat(10, 2 * STUCK_MS)).toBe(false);
    for (let index = 11; index < 40; index += 1) {
      sessions.committed(logIndex(index + 2));
      expect(await beat(index, 500)).toBe(false);
    }
  });

  test('ignores stalls of the leader, and what was observed before an election', async () => {
    const { scheduler, sessions, metadata, beat } = await startBeating();
    sessions.committed(logIndex(11));
    await beat(10, INTERVAL_MS);
    await scheduler.run(scheduler.nowMs + 2 * STUCK_MS);
    await beat(10, INTERVAL_MS); // read before the leader knows that it slept
    sessions.stalled(2 * STUCK_MS);
    expect(sessions.isStuck(ONE.nodeId)).toBe(false);
    expect(await beat(10, STUCK_MS)).toBe(true);
    sessions.begin(metadata, new Set());
    expect(await beat(10, STUCK_MS)).toBe(false);
  });

  test('is not true before a silent node would be declared dead', async () => {
    const { scheduler, sessions, metadata } = start();
    const sessionTimeoutMs = 3 * STUCK_MS;
    liveBy(metadata, sessionTimeoutMs);
    sessions.committed(logIndex(1));
    sessions.heard(BEAT, metadata);
    await scheduler.run(2 * STUCK_MS);
    sessions.heard(BEAT, metadata);
    expect(sessions.isStuck(ONE.nodeId)).toBe(false);
    await scheduler.run(sessionTimeoutMs);
    sessions.heard(BEAT, metadata);
    expect(sessions.isStuck(ONE.nodeId)).toBe(true);
  });
});

test('a heartbeat from another boot or disk does not count for the node', () => {
  const { sessions, metadata } = start();
  expect(sessions.heard({ ...BEAT, bootEpoch: 2 }, metadata)).toBe(false);
  expect(sessions.heard({ ...BEAT, diskId: 'e'.repeat(32) }, metadata)).toBe(false);
  expect(sessions.heard({ ...BEAT, nodeId: place(2).nodeId }, metadata)).toBe(false);
  expect(sessions.isAlive(ONE.nodeId)).toBe(false);
});

test('a truncated list of damaged replicas includes some of each node', () => {
  const { sessions, metadata } = start(6);
  const count = 6 * DAMAGED_IDS_MAX;
  expect(count).toBeGreaterThan(DAMAGED_TOLD_MAX);
  for (let node = 1; node <= 6; node += 1) {
    const damagedSegmentIds = Array.from({ length: DAMAGED_IDS_MAX }, (_, i) => segmentId(i + 1));
    expect(sessions.heard(heartbeatOf(place(node), { damagedSegmentIds }), metadata)).toBe(true);
  }
  expect(sessions.damagedCopies()).toHaveLength(count);
  const told = sessions.damagedCopiesTold();
  expect(told).toHaveLength(DAMAGED_TOLD_MAX);
  expect(told.slice(5, 7)).toEqual([
    { nodeId: 6, segmentId: 1 },
    { nodeId: 1, segmentId: 2 },
  ]);
});

describe('mayStillLead()', () => {
  const INDEX = logIndex(10);
  const knows = heartbeatOf(ONE, { appliedIndex: INDEX });

  function startLed() {
    const { scheduler, sessions } = start();
    const cluster = new TestCluster(1);
    cluster.ok({
      ...createTopic('t', plan(1, 1)),
      replication: { replicas: 1, ackQuorum: 1 },
    });
    const mayAt = async (atMs: number): Promise<boolean> => {
      await scheduler.run(atMs);
      return sessions.mayStillLead(cluster.segment(1), INDEX, cluster.state);
    };
    sessions.begin(cluster.state, new Set());
    return { sessions, metadata: cluster.state, segment: () => cluster.segment(1), mayAt };
  }

  test('is true while a lease from the previous leader may be valid', async () => {
    const { mayAt } = startLed();
    expect([await mayAt(799), await mayAt(801)]).toEqual([true, false]);
  });

  test('uses the lease duration of a node with another session timeout', async () => {
    const { metadata, mayAt } = startLed();
    liveBy(metadata, 30_000);
    expect([await mayAt(23_999), await mayAt(24_001)]).toEqual([true, false]);
  });

  test('is true for one lease after each heartbeat', async () => {
    const { sessions, metadata, mayAt } = startLed();
    await mayAt(500);
    sessions.heard(BEAT, metadata);
    expect([await mayAt(1299), await mayAt(1301)]).toEqual([true, false]);
    sessions.heard(BEAT, metadata);
    expect(await mayAt(1400)).toBe(true);
  });

  test('is false once the node has applied the decision', async () => {
    const { sessions, metadata, mayAt } = startLed();
    sessions.heard(knows, metadata);
    expect(await mayAt(1)).toBe(false);
  });

  test('is true for one more lease if a live node does not apply it, and gets no renewal', async () => {
    const { sessions, metadata, segment, mayAt } = startLed();
    sessions.heard(BEAT, metadata);
    await mayAt(500);
    sessions.heard(BEAT, metadata);
    sessions.withhold(segment(), INDEX);
    await mayAt(1000);
    expect(sessions.isWithheld(BEAT)).toBe(true);
    expect(sessions.heard(BEAT, metadata)).toBe(true);
    expect([await mayAt(1299), await mayAt(1301)]).toEqual([true, false]);
    expect(sessions.isAlive(BEAT.nodeId)).toBe(true);
    expect(sessions.isWithheld(knows)).toBe(false);
    sessions.heard(knows, metadata);
    expect(sessions.isWithheld(knows)).toBe(false);
  });

  test('is false once a later process has the disk', async () => {
    const { sessions, metadata, mayAt } = startLed();
    const { diskId } = ONE;
    metadata.disks.set(diskId, { ...metadata.disks.get(diskId)!, bootEpoch: 2 });
    sessions.heard({ ...BEAT, bootEpoch: 2 }, metadata);
    expect(await mayAt(1)).toBe(false);
  });

  test("stays true while another disk has replaced the node's disk", async () => {
    const { sessions, metadata, mayAt } = startLed();
    await mayAt(500);
    sessions.heard(BEAT, metadata);
    const other = { ...metadata.disks.get(ONE.diskId)!, diskId: 'e'.repeat(32) };
    metadata.disks.set(other.diskId, other);
    metadata.nodes.set(ONE.nodeId, { ...metadata.nodes.get(ONE.nodeId)!, diskId: other.diskId });
    sessions.heard({ ...knows, diskId: other.diskId }, metadata);
    expect([await mayAt(1299), await mayAt(1301)]).toEqual([true, false]);
  });
});
