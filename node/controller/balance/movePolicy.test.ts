import { expect, test } from '@jest/globals';
import { nodeId } from '../../../base/units.ts';
import { candidate } from '../testing/candidate.ts';
import { ModelCluster } from '../testing/modelCluster.ts';
import { HOURLY_MOVES_PER_NODE, MovePolicy } from './movePolicy.ts';
import { NEWCOMER_MS } from './newcomers.ts';
import { PAUSE_MS_MAX, Pauses, RESTART_PAUSE_MS } from './pauses.ts';
import { Pressure } from './pressure.ts';

const MINUTE_MS = 60_000;

/** Rates that load only the partitions that a node leads. */
function loadNode({ layouts }: ModelCluster, id: number, rate = 200): number[] {
  return layouts.map(({ leader }) => (leader === id ? rate : 0));
}

test.each([3, 6])('separates hot partitions on %i nodes, and leaves them overnight', (count) => {
  const model = new ModelCluster(count, 3 * count);
  const rates = loadNode(model, 1);
  model.run(2 * MINUTE_MS, rates);
  const hot = model.layouts.filter((_, at) => rates[at] !== 0);
  expect(new Set(hot.map(({ leader }) => leader)).size).toBe(3);
  const { length } = model.moves;
  model.run(30 * MINUTE_MS, []);
  model.run(5 * MINUTE_MS, rates);
  expect(model.moves).toHaveLength(length);
});

test('moves the neighbours of a dominant partition, and never the partition itself', () => {
  const model = new ModelCluster(6, 18);
  const rates = model.layouts.map((_, at) => (at === 0 ? 3000 : 100));
  model.run(30 * MINUTE_MS, rates);
  expect(model.moves.map(({ key }) => key)).not.toContain('t/0');
  expect(model.layouts.filter(({ leader }) => leader === model.layouts[0]?.leader)).toHaveLength(1);
  expect(model.policy.getState(model.nowMs)).toBe('Balanced');
});

test('does not pass around a hot partition whose advertised leader forwards its writes', () => {
  const model = new ModelCluster(6, 18);
  model.rotate(0);
  model.run(30 * MINUTE_MS, [3000]);
  expect(model.moves).toEqual([]);
});

/** Each node's partitions in turn get a job of five minutes, and a tenth of a core of load. */
function runJobs(model: ModelCluster, jobCount: number): void {
  const jobs = model.nodes.map(({ place }) => loadNode(model, place.nodeId, 50));
  for (let job = 0; job < jobCount; job += 1) model.run(5 * MINUTE_MS, jobs[job % jobs.length]!);
}

/** Six nodes whose loops are three times as busy as the counts suggest. */
function createFastCluster(): ModelCluster {
  const model = new ModelCluster(6, 18);
  model.slowdown = 3;
  return model;
}

test('periodic jobs move nothing, until the same jobs put a node under pressure', () => {
  const model = createFastCluster();
  runJobs(model, 12);
  expect(model.moves).toEqual([]);
  model.slowdown = 6;
  runJobs(model, 1);
  expect(model.moves.length).toBeGreaterThan(0);
});

test('pressure on one node moves nothing off the others', () => {
  const model = createFastCluster();
  model.saturatedIds = [nodeId(6)];
  model.run(10 * MINUTE_MS, loadNode(model, 1, 50));
  expect(model.moves.filter(({ detail }) => !detail.startsWith('node 6 '))).toEqual([]);
});

test.each(['at once', 'after a long pause', 'under a new metadata leader'])(
  'without pressure, new nodes take their share within a minute %s, and then calm returns',
  (when) => {
    const model = createFastCluster();
    const rates = model.layouts.map(() => 20);
    model.run(5 * MINUTE_MS, rates);
    model.grow(9);
    model.isPaused = true;
    model.run(when === 'at once' ? 0 : 2 * NEWCOMER_MS, rates);
    model.isPaused = false;
    if (when === 'under a new metadata leader') model.policy = new MovePolicy();
    model.run(MINUTE_MS, rates);
    expect(model.measureSkew(rates)).toBeLessThan(1.15);
    model.run(NEWCOMER_MS, rates);
    const { length } = model.moves;
    model.slowdown = 1;
    runJobs(model, 9);
    expect(model.moves.slice(length)).toEqual([]);
  },
);

test('pressure must last, and survives the reports that an overloaded node misses', () => {
  const pressure = new Pressure();
  const sample = (count: number, busyPercent?: number): readonly number[] => {
    for (let at = 0; at < count; at += 1) pressure.addSample([{ nodeId: nodeId(1), busyPercent }]);
    return pressure.pressuredIds;
  };
  const seen = [sample(11, 49), sample(5, 100), sample(1, 50), sample(11), sample(6, 10)];
  expect(seen).toEqual([[], [], [1], [1], []]);
});

test('ignores repeated spikes of any height', () => {
  const model = new ModelCluster(6, 18);
  for (let round = 0; round < 10; round += 1) {
    model.run(40_000, new Array<number>(18).fill(100));
    model.run(20_000, loadNode(model, 1, 100_000));
  }
  expect(model.moves).toEqual([]);
});

test.each([
  [0, 'Count'],
  [1, 'Count'],
  [50, 'Load'],
])('a scale-out at %i requests per second moves by %s, each partition once', (rate, reason) => {
  const model = new ModelCluster(3, 36);
  const rates = model.layouts.map(() => rate);
  model.run(MINUTE_MS, rates);
  model.grow(6);
  model.run(5 * MINUTE_MS, rates);
  expect(new Set(model.moves.map((move) => move.reason))).toEqual(new Set([reason]));
  expect(new Set(model.moves.map(({ key }) => key)).size).toBe(model.moves.length);
  expect(model.moves.length).toBeLessThanOrEqual(20);
  expect(model.measureSkew(rates.map(() => 1))).toBeLessThan(1.15);
});

test.each([
  { isHealthy: false },
  { isDraining: true },
  { isLeaving: true },
  { isEvacuating: true },
  { diskRank: 1 as const },
])('moves nothing to a node with %j', (condition) => {
  const model = new ModelCluster(3, 12);
  model.grow(4, condition);
  model.run(3 * MINUTE_MS, new Array<number>(6).fill(200));
  expect(model.moves).toEqual([]);
});

test('a small load is balanced if it saturates a node, one move at a time', () => {
  const model = new ModelCluster(3, 30);
  model.slowdown = 1;
  const rates = loadNode(model, 1, 2);
  model.run(3 * MINUTE_MS, rates);
  expect(model.moves).toEqual([]);
  model.saturatedIds = [nodeId(1)];
  model.run(45_000, rates);
  expect(model.moves).toMatchObject([{ reason: 'Load' }]);
});

test('a round before any node has registered leaves the budget intact', () => {
  const model = new ModelCluster(3, 9);
  const { nodes } = model;
  model.nodes = [];
  model.run(5000, []);
  model.nodes = nodes;
  model.run(MINUTE_MS, loadNode(model, 1));
  expect(model.moves).toHaveLength(2);
});

test('waits while the target is saturated or balancing is paused', () => {
  const model = new ModelCluster(3, 9);
  const rates = loadNode(model, 1);
  model.saturatedIds = [nodeId(2), nodeId(3)];
  model.run(3 * MINUTE_MS, rates);
  model.saturatedIds = [];
  model.isPaused = true;
  model.run(3 * MINUTE_MS, rates);
  expect(model.moves).toEqual([]);
  model.isPaused = false;
  model.run(10_000, rates);
  expect(model.moves).toHaveLength(2);
});

test('a load that keeps shifting is held to the budget, and is balanced once it stays', () => {
  const model = new ModelCluster(3, 30);
  const states = new Set<string>();
  for (let minute = 0; minute < 120; minute += 2) {
    model.run(2 * MINUTE_MS, loadNode(model, 1 + (minute % 3)));
    states.add(model.policy.getState(model.nowMs));
  }
  expect(states).toContain('Budget');
  const { length } = model.moves.filter(({ reason }) => reason === 'Load');
  expect(length).toBeLessThanOrEqual((1 + 2) * 3 * HOURLY_MOVES_PER_NODE);
  const rates = loadNode(model, 1);
  model.run(15 * MINUTE_MS, rates);
  expect(model.measureSkew(rates)).toBeLessThan(1.25);
});

test('restarts and repairs pause balancing for a bounded time, and a new node does not', () => {
  const pauses = new Pauses();
  const up = [candidate(1)];
  const down = [candidate(1, { isHealthy: false })];
  expect([pauses.observe(down, false, 0), pauses.observe(up, false, 0)]).toEqual([null, null]);
  expect(pauses.observe(down, false, 0)).toBe('Restart');
  expect(pauses.observe(down, false, RESTART_PAUSE_MS)).toBeNull();
  expect(pauses.observe(up, false, RESTART_PAUSE_MS)).toBeNull();
  expect(pauses.observe([candidate(1, { bootEpoch: 2 })], false, MINUTE_MS)).toBe('Restart');
  expect(pauses.observe(up, true, PAUSE_MS_MAX)).toBe('Repair');
  expect(pauses.observe(up, true, MINUTE_MS + PAUSE_MS_MAX)).toBeNull();
});
