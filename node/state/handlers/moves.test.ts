/** Copies that move (S6) and copies that are offered (S2), command by command. */
import { beforeEach, describe, expect, test } from '@jest/globals';
import { logIndex, nodeId, segmentId } from '../../../base/units.ts';
import type { Command } from '../commands.ts';
import { checkInvariants } from '../invariants.ts';
import { TestCluster, close, createTopic, place, places, plan } from '../testing/fixture.ts';

let cluster: TestCluster;
const id = segmentId(1);

const move = (from: number, to: number): Command => ({
  type: 'PlanMove',
  segmentId: id,
  from: place(from),
  to: place(to),
});
const offer = (node: number, seenAt: number = cluster.state.lastApplied): Command => ({
  type: 'OfferCopy',
  segmentId: id,
  place: place(node),
  seenAt: logIndex(seenAt),
});
const confirm = (node: number): Command => ({
  type: 'ConfirmDeleted',
  segmentIds: [id],
  diskId: place(node).diskId,
});
const leave = (node: number, isLeaving = true): Command => ({
  type: 'SetLeaving',
  nodeId: nodeId(node),
  isLeaving,
  nowMs: 5,
});
const remove = (node: number): Command => ({ type: 'RemoveNode', nodeId: nodeId(node) });
const lose = (node: number): Command => ({ type: 'MarkDiskLost', diskId: place(node).diskId });

/** Six nodes; segment 1 is sealed on nodes 1, 2 and 3. */
beforeEach(() => {
  cluster = new TestCluster(6);
  const boots = [...cluster.state.disks.values()].map(({ diskId }) => ({ diskId, bootEpoch: 1 }));
  cluster.ok({ type: 'RaiseFeatureLevel', level: 2, boots });
  cluster.ok(createTopic('t', plan(1, 1, 2, 3)), close(1));
});

const nodes = (list: readonly { readonly nodeId: number }[]): number[] =>
  list.map((each) => each.nodeId);
const state = (): unknown => {
  const { ensemble, partialPlaces, formerPlaces } = cluster.segment(1);
  checkInvariants(cluster.state);
  const moves = cluster.state.moves.size;
  return [nodes(ensemble), nodes(partialPlaces), nodes(formerPlaces), moves];
};

describe('a move', () => {
  test('swaps the old replica for the new one in a single command', () => {
    cluster.ok(move(2, 4));
    expect(state()).toEqual([[1, 2, 3], [4], [], 1]);
    cluster.ok(offer(4));
    expect(state()).toEqual([[1, 4, 3], [], [2], 0]);
    cluster.ok(offer(4), confirm(2));
    expect(state()).toEqual([[1, 4, 3], [], [], 0]);
  });

  test('fills the gap when a replica was lost meanwhile, and drops nothing', () => {
    cluster.ok(move(2, 4), lose(3), offer(4));
    expect(state()).toEqual([[1, 2, 4], [], [], 0]);
  });

  test('ends when its target is dropped, lost or no longer needed', () => {
    cluster.ok(move(2, 4), { type: 'DropCopies', segmentId: id, places: places(4) });
    expect(state()).toEqual([[1, 2, 3], [], [4], 0]);
    cluster.ok(move(2, 5), lose(5));
    expect(state()).toEqual([[1, 2, 3], [], [4], 0]);
    cluster.ok(move(2, 6), { type: 'DeleteTopic', name: 't', topicId: 1 });
    expect(cluster.state.moves.size).toBe(0);
    checkInvariants(cluster.state);
  });

  test('is rejected during another move, to a holder, from a non-holder, or if under-replicated', () => {
    expect(cluster.apply(move(4, 5))).toMatchObject({ message: expect.stringContaining('none') });
    expect(cluster.apply(move(1, 2))).toMatchObject({ code: 'CONFLICT' });
    cluster.ok(move(1, 4));
    expect(cluster.apply(move(2, 5))).toMatchObject({ code: 'CONFLICT' });
    cluster.ok({ type: 'DropCopies', segmentId: id, places: places(4) }, lose(3));
    const why = expect.stringContaining('too few replicas');
    expect(cluster.apply(move(2, 5))).toMatchObject({ code: 'CONFLICT', message: why });
  });
});

describe('an offered replica', () => {
  test('is deleted if it is surplus', () => {
    cluster.ok({ type: 'PlanCopies', segmentId: id, places: places(4) }, offer(4));
    expect(state()).toEqual([[1, 2, 3], [], [4], 0]);
  });

  test('is rejected if it was deleted since, even if the placement is the same again', () => {
    cluster.ok(move(2, 4));
    const late = offer(4);
    cluster.ok(offer(4), confirm(2)); // the offer came twice
    cluster.ok(move(4, 2), offer(2), confirm(4)); // and all went back
    expect(state()).toEqual([[1, 2, 3], [], [], 0]);
    expect(cluster.apply(late)).toMatchObject({ code: 'CONFLICT' });
    cluster.ok(move(2, 4)); // planned again, with nothing copied yet
    expect(cluster.apply(late)).toMatchObject({ code: 'CONFLICT' });
    expect(state()).toEqual([[1, 2, 3], [4], [], 1]);
  });

  test('is rejected for an unplanned disk or a deleted segment', () => {
    expect(cluster.apply(offer(5))).toMatchObject({ code: 'CONFLICT' });
    expect(cluster.apply({ ...offer(5), segmentId: segmentId(99) } as Command)).toMatchObject({
      code: 'SEGMENT_NOT_FOUND',
    });
  });
});

describe('a decommission', () => {
  test('ends with the node removed, but not when it was cancelled meanwhile', () => {
    expect(cluster.apply(remove(5))).toMatchObject({ code: 'CONFLICT' });
    cluster.ok(leave(5), leave(5, false));
    expect(cluster.apply(remove(5))).toMatchObject({ code: 'CONFLICT' });
    cluster.ok(leave(5), remove(5));
    expect(cluster.state.nodes.has(nodeId(5))).toBe(false);
    expect(cluster.state.leavingNodes.size).toBe(0);
  });

  test('needs enough remaining nodes for all replicas', () => {
    cluster.ok(leave(4), leave(5), leave(6), leave(6));
    const message = expect.stringMatching(/ 2 nodes would remain, but topic \w+ has 3 replicas$/);
    expect(cluster.apply(leave(3))).toMatchObject({ code: 'NOT_ENOUGH_REPLICAS', message });
    cluster.ok(leave(6, false), lose(6));
    expect(cluster.apply(leave(3))).toMatchObject({ code: 'NOT_ENOUGH_REPLICAS' });
  });
});
