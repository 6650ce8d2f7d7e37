import { expect, test } from '@jest/globals';
import { nodeId } from '../../../base/units.ts';
import { choosePlacement } from '../placement/placement.ts';
import { candidate } from '../testing/candidate.ts';
import { LoadHistory } from './loadHistory.ts';
import { LoadSheet } from './loadSheet.ts';
import { WINDOW_SAMPLES } from './movingMedian.ts';
import { toLayout } from './openPartitions.ts';

const NONE = { milliRequests: 0, batches: 0, bytes: 0 };
const IDLE = { written: NONE, read: NONE };
const members = [1, 2, 3].map(nodeId);

/** Fills the window with one partition's clients at one node. */
function fill(history: LoadHistory, kind: 'written' | 'read', at: number, leader = 1): void {
  const work = { topic: 't', partition: 0, ...IDLE, [kind]: { ...NONE, bytes: 1e8 } };
  const reports = members.map((id) => ({
    nodeId: id,
    zone: `zone-${id}`,
    durationMs: 1000,
    busyPercent: undefined,
    partitions: id === at ? [work] : [],
    others: IDLE,
  }));
  for (let i = 0; i < WINDOW_SAMPLES; i += 1)
    history.addSample(reports, () => ({ leader: nodeId(leader), members }));
}

test('forwarding is a fixed load of its node, except while clients follow a move', () => {
  const history = new LoadHistory();
  fill(history, 'written', 2);
  expect(history.fixedLoads.get(nodeId(2))).toBeGreaterThan(0);
  history.noteMove('t/0');
  fill(history, 'written', 2);
  expect(history.fixedLoads.get(nodeId(2))).toBe(0);
  expect(history.nodeLoads.get(nodeId(2))?.forwarding).toBeGreaterThan(0);
});

test('forwarding by the advertised leader moves with that role, and ends if it leads', () => {
  const history = new LoadHistory();
  fill(history, 'written', 1, 2);
  const weight = history.weights.get('t/0')!;
  const nodes = [1, 2, 3, 4].map((id) => candidate(id));
  const getLoads = (leader: number, ids: number[]): number[] => {
    const layout = { leader: nodeId(leader), members: ids.map(nodeId) };
    const partition = { key: 't/0', topic: 't', weight, layout };
    const sheet = new LoadSheet(nodes, [partition], history.fixedLoads);
    return nodes.map(({ place }) => sheet.getLoad(place.nodeId));
  };
  const { leader, follower } = weight;
  const advertised = expect.closeTo(history.nodeLoads.get(nodeId(1))!.total, 6);
  expect(getLoads(2, [1, 2, 3])).toEqual([advertised, leader, follower, 0]);
  expect(getLoads(2, [4, 2, 3])).toEqual([0, leader, follower, advertised]);
  expect(getLoads(1, [1, 2, 3])).toEqual([leader, follower, follower, 0]);
});

test('readers move with the leader, unless they have used a follower in their zone', () => {
  const history = new LoadHistory();
  fill(history, 'read', 1);
  const { leader: cores } = history.weights.get('t/0')!;
  for (const leader of [2, 1]) {
    fill(history, 'read', 1, leader);
    const readersByZone = new Map([['zone-1', cores]]);
    expect(history.weights.get('t/0')).toEqual({
      leader: 0,
      follower: 0,
      forwarding: 0,
      readersByZone,
    });
  }
  fill(history, 'read', 0);
  expect(history.hasTraffic('t/0')).toBe(false);
});

test.each([
  [0.5, [1, 3, 4], 3],
  [0.01, [1, 2, 3], 2],
])('beside a node with %d cores, a rollover chooses %j', (cores, expected, leader) => {
  const nodes = [1, 2, 3, 4].map((id) => candidate(id));
  const layout = { leader: nodeId(1), members };
  const partition = { key: 't/0', topic: 't', weight: { leader: 0.02, follower: 0.01 }, layout };
  const sheet = new LoadSheet(nodes, [partition], new Map([[nodeId(2), cores]]));
  const excess = sheet.findExcess(partition, [...sheet.nodes.keys()]);
  const previous = { leader: layout.leader, isAvoided: true, order: members, excess };
  const placement = choosePlacement(nodes, { replicas: 3, ackQuorum: 2 }, previous);
  expect(toLayout(placement)).toEqual({ leader, members: expected });
});
