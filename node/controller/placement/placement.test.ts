import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { isWalrusError } from '../../../base/errors.ts';
import { nodeId } from '../../../base/units.ts';
import {
  choosePlacement,
  isBetterEnsemblePossible,
  isBetterLeaderPossible,
  withSegment,
  withoutLeaving,
} from './placement.ts';
import type { Candidate, DiskRank, Placement, Predecessor } from './placement.ts';
import { candidate } from '../testing/candidate.ts';

const THREE = { replicas: 3, ackQuorum: 2 };
const avoid = (id: number): Predecessor => ({ leader: nodeId(id), isAvoided: true, order: [] });
const ids = (places: readonly { nodeId: number }[]): number[] =>
  places.map((place) => place.nodeId).sort();

describe('the partitions of one leader', () => {
  /** Creates 108 partitions, and rolls each three times, one node's after another's. */
  function rolled(nodes: readonly Candidate[]) {
    let candidates = nodes;
    const place = (from: Placement | null): Placement => {
      const order = from?.ensemble.map((member) => member.nodeId) ?? [];
      const previous = from && { ...avoid(from.leader.nodeId), isKafka: true, order };
      const plan = choosePlacement(candidates, THREE, previous);
      candidates = withSegment(candidates, plan, from);
      return plan;
    };
    let plans = Array.from({ length: 108 }, () => place(null));
    for (let round = 0; round < 3; round += 1)
      plans = plans
        .sort((a, b) => ((4 * a.leader.nodeId) % 9) - ((4 * b.leader.nodeId) % 9))
        .map(place);
    const ensembles = new Set(plans.map(({ ensemble }) => ids(ensemble).join()));
    return { ensembles, counts: candidates.map(({ copyCount }) => copyCount) };
  }
  const nine = (rest: (index: number) => Partial<Candidate>): Candidate[] =>
    Array.from({ length: 9 }, (_, index) => candidate(index + 1, rest(index)));

  test.each([
    ['on their own hosts', nine(() => ({}))],
    ['on three hosts', nine((index) => ({ host: `${Math.floor(index / 3)}` }))],
    ['in three zones', nine((index) => ({ zone: `${Math.floor(index / 3)}` }))],
  ])('share their followers, with nine nodes %s', (_, nodes) => {
    const { ensembles, counts } = rolled(nodes);
    expect(ensembles.size).toBeLessThanOrEqual(12);
    expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(12);
  });

  test('leave out a neighbour that holds much more than the others', () => {
    const { counts } = rolled(nine((index) => ({ copyCount: index === 0 ? 1000 : 0 })));
    expect(counts[0]).toBe(1000 + 4 * 12); // only what it leads
  });
});

describe('choosePlacement()', () => {
  test('takes the least loaded disks and the leader that leads least', () => {
    const placement = choosePlacement(
      [
        candidate(1, { copyCount: 9 }),
        candidate(2),
        candidate(3, { ledCount: 2 }),
        candidate(4, { ledCount: 1 }),
      ],
      THREE,
      null,
    );
    expect(ids(placement.ensemble)).toEqual([2, 3, 4]);
    expect(placement.leader.nodeId).toBe(2);
    expect(placement.leaderBootEpoch).toBe(2);
  });

  test('spreads over zones before it looks at the load', () => {
    const placement = choosePlacement(
      [
        candidate(1, { zone: 'a' }),
        candidate(2, { zone: 'a' }),
        candidate(3, { zone: 'b', copyCount: 50 }),
        candidate(4, { zone: 'c', copyCount: 50 }),
      ],
      THREE,
      null,
    );
    expect(ids(placement.ensemble)).toEqual([1, 3, 4]);
  });

  test('keeps a degraded node as a follower only if it is alone in its zone', () => {
    const placed = (zones: string) => {
      const nodes = Array.from(zones, (zone, at) =>
        candidate(at + 1, { zone, isDraining: at === 0 }),
      );
      const { leader, ensemble } = choosePlacement(nodes, THREE, avoid(4));
      const isFinal = !isBetterEnsemblePossible(nodes, ensemble, THREE);
      return { leader: leader.nodeId, members: ids(ensemble), isFinal };
    };
    expect(placed('abbcc')).toEqual({ leader: 2, members: [1, 2, 4], isFinal: true });
    expect(placed('abbca')).toEqual({ leader: 5, members: [2, 4, 5], isFinal: true });
  });

  test('rotates the leadership away from the one before', () => {
    const all = [candidate(1), candidate(2), candidate(3)];
    const leaders = [1, 2, 3].map((id) => choosePlacement(all, THREE, avoid(id)).leader.nodeId);
    expect(leaders).toEqual([2, 3, 1]);
    expect(
      choosePlacement([candidate(1)], { replicas: 1, ackQuorum: 1 }, avoid(1)).leader.nodeId,
    ).toBe(1);
  });

  test('reuses a leader that is not avoided if it leads least, and breaks ties in rotation', () => {
    const of = (...led: number[]): number => {
      const all = led.map((ledCount, index) => candidate(index + 1, { ledCount }));
      return choosePlacement(all, THREE, { leader: nodeId(2), isAvoided: false, order: [] }).leader
        .nodeId;
    };
    expect([of(1, 0, 1), of(1, 1, 1), of(1, 1, 0), of(0, 2, 1)]).toEqual([2, 3, 3, 1]);
  });

  test('W7: fills the ensemble with disks that are down, and shrinks it if too few exist', () => {
    const down = candidate(3, { isHealthy: false });
    expect(ids(choosePlacement([candidate(1), candidate(2), down], THREE, null).ensemble)).toEqual([
      1, 2, 3,
    ]);
    expect(ids(choosePlacement([candidate(1), candidate(2)], THREE, null).ensemble)).toEqual([
      1, 2,
    ]);
  });

  test('uses full, nearly full and slow disks only if needed, and as leaders last', () => {
    const all = [
      candidate(1, { diskRank: 2 }),
      candidate(2, { copyCount: 9, ledCount: 9 }),
      candidate(3, { diskRank: 1 }),
    ];
    const { leader, ensemble } = choosePlacement(all, THREE, avoid(2));
    expect([leader.nodeId, ids(ensemble)]).toEqual([2, [1, 2, 3]]);
    expect(ids(choosePlacement([...all, candidate(4)], THREE, null).ensemble)).toEqual([2, 3, 4]);
  });

  test('refuses when fewer than W disks are healthy', () => {
    const down = [candidate(2, { isHealthy: false }), candidate(3, { isHealthy: false })];
    expect(() => choosePlacement([candidate(1), ...down], THREE, null)).toThrow('it needs 2');
  });

  test('keeps its invariants for any cluster', async () => {
    const some = fc.record({
      zone: fc.constantFrom('', 'a', 'b'),
      isHealthy: fc.boolean(),
      isDraining: fc.boolean(),
      isLeaving: fc.boolean(),
      diskRank: fc.constantFrom<DiskRank>(0, 1, 2),
      copyCount: fc.nat(5),
      ledCount: fc.nat(5),
    });
    await fc.assert(
      fc.property(
        fc.array(some, { maxLength: 7 }),
        fc.constantFrom(THREE, { replicas: 5, ackQuorum: 3 }),
        (all, replication) => {
          const candidates = all.map((rest, index) => candidate(index + 1, rest));
          const healthyCount = candidates.filter((one) => one.isHealthy).length;
          try {
            const { leader, ensemble } = choosePlacement(candidates, replication, avoid(1));
            expect(new Set(ids(ensemble)).size).toBe(ensemble.length);
            const pool = withoutLeaving(candidates, replication.ackQuorum);
            expect(ensemble.length).toBe(Math.min(replication.replicas, pool.length));
            const healthyIn = ensemble.filter(
              (place) => candidates[place.nodeId - 1]!.isHealthy,
            ).length;
            const ableCount = pool.filter((one) => one.isHealthy).length;
            expect(healthyIn).toBe(Math.min(ableCount, ensemble.length));
            expect(candidates[leader.nodeId - 1]!.isHealthy).toBe(true);
            expect(ensemble).toContain(leader);
            expect(isBetterEnsemblePossible(candidates, ensemble, replication)).toBe(false);
            expect(isBetterLeaderPossible(candidates, leader, replication)).toBe(false);
          } catch (error) {
            if (!isWalrusError(error, 'NOT_ENOUGH_REPLICAS')) throw error;
            expect(healthyCount).toBeLessThan(replication.ackQuorum);
          }
        },
      ),
    );
  });
});

test('withSegment() moves the load from the previous placement to the planned one', () => {
  const all = [candidate(1, { ledCount: 1 }), candidate(2), candidate(3)];
  const ensemble = [all[1]!.place, all[2]!.place];
  const after = withSegment(
    all,
    { leader: all[1]!.place, ensemble },
    { leader: all[0]!.place, ensemble: [] },
  );
  expect(after.map(({ copyCount, ledCount }) => [copyCount, ledCount])).toEqual([
    [0, 0],
    [1, 1],
    [1, 0],
  ]);
});
