import { expect, test } from '@jest/globals';
import { FORGIVEN_MS, PROBATION, Probation } from './probation.ts';

const unwell = (...ids: number[]) => new Map(ids.map((id) => [id, 'Disk'] as const));
const idsIn = (probation: Probation, nowMs: number) =>
  probation.all(nowMs).map((one) => one.nodeId);

test('the probation counts from the last symptom, and a restart ends it', () => {
  let bootEpoch = 1;
  const probation = new Probation(() => bootEpoch);
  for (const atMs of [0, 5000]) probation.judge(unwell(2), 3, atMs);
  expect([14_999, 15_000].map((atMs) => idsIn(probation, atMs))).toEqual([[2], []]);
  bootEpoch = 2;
  expect(idsIn(probation, 6000)).toEqual([]);
});

test('each relapse doubles it up to its limit, under any leader, until its history expires', () => {
  let leader = new Probation(() => 1);
  let nowMs = 0;
  const relapse = (afterMs: number): number => {
    leader.judge(unwell(2), 3, (nowMs += afterMs));
    const degraded = leader.all(nowMs);
    leader = new Probation(() => 1);
    leader.adopt(degraded, nowMs);
    return degraded[0]!.probationMs / PROBATION.minMs;
  };
  expect(Array.from({ length: 8 }, () => relapse(PROBATION.maxMs))).toEqual([
    1, 2, 4, 8, 16, 32, 60, 60,
  ]);
  expect(relapse(FORGIVEN_MS)).toBe(1);
});

test('only a minority is degraded, and a node that is unwell now displaces one that was', () => {
  const probation = new Probation(() => 1);
  const after = (ids: number[], atMs: number): number[] => {
    probation.judge(unwell(...ids), 4, atMs);
    return idsIn(probation, atMs);
  };
  expect([after([2], 0), after([1, 2], 1), after([1], 2)]).toEqual([[2], [2], [1]]);
});

test('while stalls move from node to node, the cooldown doubles under any leader', () => {
  const nodes = [new Probation(() => 1), new Probation(() => 1)] as const;
  let nowMs = 0;
  const minutes = [1, 2, 1, 2, 1, 2, 1].map((id) => {
    const [leader, next] = id === 1 ? nodes : [nodes[1], nodes[0]];
    const beganMs = nowMs;
    leader.judge(unwell(id), 3, nowMs);
    next.adopt(leader.all(nowMs), nowMs);
    do nowMs += 10_000;
    while (next.isCoolingDown(3 - id, nowMs));
    return (nowMs - beganMs) / 60_000;
  });
  expect(minutes).toEqual([1, 2, 4, 8, 16, 30, 30]);
});

test('no cooldown applies to a shared fault, or once a node is unwell without its work', () => {
  const probation = new Probation(() => 1);
  const isHeld = [0, 3000, 9000, 18_000, 25_000].map((nowMs) => {
    probation.judge(unwell(1), 5, nowMs);
    return probation.isCoolingDown(2, nowMs);
  });
  expect(isHeld).toEqual([false, false, true, true, false]);
});
