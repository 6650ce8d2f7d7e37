/** The placement rule over random layouts, and its users on fixed ones. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { MIB, nodeId, offset, segmentId } from '../../../base/units.ts';
import { decodeSnapshot, encodeSnapshot } from '../../state/codec/snapshotCodec.ts';
import {
  TestCluster,
  close,
  createTopic,
  nodeRecord,
  place,
  places,
  plan,
  registration,
} from '../../state/testing/fixture.ts';
import { bestOf, crowding, locationOf, penalty, total } from './failureDomains.ts';
import { evacuation, evenOut, spreadOut } from './movePlan.ts';
import type { MoveView } from './movePlan.ts';
import {
  bestEnsemble,
  candidatesAt,
  choosePlacement,
  isBetterEnsemblePossible,
} from './placement.ts';
import type { Candidate, DiskRank } from './placement.ts';
import { Planner } from './planner.ts';
import { nextCopies } from './replicationPlan.ts';
import { SURVEY_COUNT_MAX, SpreadSurvey, Topology } from './spreadSurvey.ts';
import { Sweep } from '../sweep.ts';
import { candidate } from '../testing/candidate.ts';

const THREE = { replicas: 3, ackQuorum: 2 };
const DOWN = { isHealthy: false };
const RUNS = { numRuns: 150 };

/** `a1 a1 b1`: nodes 1 and 2 on host 1 of zone a, node 3 in zone b. `differs` is by node id. */
function nodesIn(layout: string, differs: Record<number, Partial<Candidate>> = {}): Candidate[] {
  return layout.split(' ').map((where, at) =>
    candidate(at + 1, {
      place: place(at + 1),
      zone: where.charAt(0),
      host: where.charAt(1),
      bootEpoch: 1,
      ...differs[at + 1],
    }),
  );
}

/** Six nodes, with sealed segments and an open one on nodes 1, 2 and 3. */
function clusterOf(sealedCount: number): TestCluster {
  const cluster = new TestCluster(6);
  const boots = [...cluster.state.disks.values()];
  cluster.ok({ type: 'RaiseFeatureLevel', level: 3, boots }, createTopic('t', plan(1, 1, 2, 3)));
  for (let id = 1; id <= sealedCount; id += 1) {
    cluster.ok(close(id, { endOffset: offset(100 * id), next: plan(id + 1, 1, 2, 3) }));
    cluster.ok({ type: 'NoteSizes', sizes: [{ segmentId: segmentId(id), sizeBytes: 64 * MIB }] });
  }
  return cluster;
}

function viewOf({ state }: TestCluster, candidates: Candidate[]): MoveView {
  const used = (id: number): number =>
    64 * MIB * (state.segmentsByDisk.get(place(id).diskId)?.size ?? 0);
  return {
    metadata: state,
    candidates,
    spaceOf: (id) => ({ usedBytes: used(id), freeBytes: 1e12 }),
  };
}

function triples<T>(all: readonly T[]): T[][] {
  return all.flatMap((a, i) =>
    all.slice(0, i).flatMap((b, j) => all.slice(0, j).map((c) => [a, b, c])),
  );
}

const aLayout = fc
  .array(fc.constantFrom('a1', 'a2', 'a3', 'b1', 'b2', 'c1'), { minLength: 6, maxLength: 6 })
  .map((all) => all.join(' '));

test('the greedy choice is the best of all ensembles, and is never rolled', async () => {
  const aCondition = fc.record({
    isHealthy: fc.boolean(),
    isDraining: fc.boolean(),
    diskRank: fc.constantFrom<DiskRank>(0, 1, 2),
  });
  await fc.assert(
    fc.property(aLayout, fc.array(aCondition), (layout, conditions) => {
      const nodes = nodesIn(layout, conditions);
      const least = Math.min(...triples(nodes).map((set) => total(set, penalty)));
      const best = bestOf<Candidate>(nodes, 3, penalty);
      expect(total(best, penalty)).toBe(least);
      expect(
        isBetterEnsemblePossible(
          nodes,
          best.map((one) => one.place),
          THREE,
        ),
      ).toBe(false);
    }),
    RUNS,
  );
});

test('spreading and balancing together converge on the best spread', async () => {
  await fc.assert(
    fc.property(aLayout, (layout) => {
      const cluster = clusterOf(8);
      const nodes = nodesIn(layout);
      const ids = [...cluster.state.segments.keys()].slice(0, -1);
      const view = viewOf(cluster, nodes);
      const planners = [() => evenOut(view, () => MIB), () => spreadOut(view, ids)];
      for (let round = 0; round < 12; round += 1) {
        for (const move of planners[round % 2]!()) {
          const { segmentId: id, from, to } = move;
          const seenAt = cluster.ok(move).state.lastApplied;
          cluster.ok({ type: 'OfferCopy', segmentId: id, place: to, seenAt });
          cluster.ok({ type: 'ConfirmDeleted', segmentIds: [id], diskId: from.diskId });
        }
      }
      expect(planners.flatMap((planner) => planner())).toEqual([]);
      const least = Math.min(...triples(nodes).map((set) => total(set, crowding)));
      const reached = ids.map((id) =>
        total(candidatesAt(nodes, cluster.segment(id).ensemble), crowding),
      );
      expect(reached).toEqual(ids.map(() => least));
    }),
    { ...RUNS, numRuns: 50 },
  );
});

test.each<[string, Candidate[], number[]]>([
  ['shares a zone while one is down', nodesIn('a1 a2 b1 c1', { 4: DOWN }), [1, 2, 3]],
  ['waits for a host that is down', nodesIn('a1 a1 a2 a3', { 4: DOWN }), [1, 3, 4]],
  [
    'prefers a slow disk to a shared zone',
    nodesIn('a1 a2 b1 c1', { 4: { diskRank: 1 } }),
    [1, 3, 4],
  ],
  ['shares the only host', nodesIn('a1 a1 a1 a1', { 1: DOWN }), [2, 3, 4]],
])('a new segment %s', (_, nodes, expected) => {
  expect(
    bestEnsemble(nodes, THREE)
      ?.map((one) => one.place.nodeId)
      .sort(),
  ).toEqual(expected);
});

test('no segment opens with its ack quorum on one of three hosts', () => {
  const nodes = nodesIn('a1 a1 a2 a3', { 3: DOWN, 4: DOWN });
  expect(() => choosePlacement(nodes, THREE, null)).toThrow('on too few hosts');
});

test.each<[string, string, Partial<Candidate>, number[]]>([
  ['the free zone, however loaded', 'c1 a1 b1 a2 b2 c2', { copyCount: 99 }, [6]],
  ['another host while that zone is down', 'c1 a1 b1 a1 b2 c2', DOWN, [5]],
  ['no node while the only free host is down', 'a3 a1 a2 a1 a2 a3', DOWN, []],
])('a repair and a decommission both choose %s', (_, layout, sixth, expected) => {
  const cluster = clusterOf(1);
  const nodes = nodesIn(layout, { 1: { isLeaving: true }, 6: sixth });
  expect(evacuation(viewOf(cluster, nodes)).moves.map(({ to }) => to)).toEqual(places(...expected));
  cluster.ok({ type: 'MarkDiskLost', diskId: place(1).diskId });
  const repairs = nextCopies(cluster.state, nodes.slice(1), new Sweep());
  expect(repairs.flatMap((repair) => repair.places)).toEqual(places(...expected));
});

test("a recovery copies to another zone first, and to the holder's host last", () => {
  const planner = { candidates: () => nodesIn('a1 b1 c1 a1 a2 b2', { 2: DOWN, 3: DOWN }) };
  const fresh = Planner.prototype.freshPlaces.call(planner, clusterOf(0).segment(1), places(1));
  expect(fresh.filter((one) => one.nodeId !== 1)).toEqual(places(6, 5, 4));
});

test('the survey takes bounded steps, and reports only complete rounds', () => {
  const sealedCount = SURVEY_COUNT_MAX + 9;
  const { state } = clusterOf(sealedCount);
  const topology = new Topology(nodesIn('a1 a2 b1 b2 c1 c2', { 3: DOWN }));
  const survey = new SpreadSurvey();
  expect([survey.step(state, topology).length, survey.findings]).toEqual([SURVEY_COUNT_MAX, null]);
  expect(survey.step(state, topology)).toHaveLength(10);
  const { misplacedCount, sealed } = survey.findings!;
  expect([misplacedCount, sealed.on('zone', 'a'), sealed.on('host', 'a/1')]).toEqual([
    sealedCount + 1,
    sealedCount,
    0,
  ]);
});

test('a host label overrides the peer address, is in the snapshot, and only the current boot sets it', () => {
  const cluster = clusterOf(0);
  const label = { type: 'SetHost', diskId: place(1).diskId, bootEpoch: 1, host: 'big' } as const;
  const hostOf = (): string =>
    locationOf(decodeSnapshot(encodeSnapshot(cluster.state)), nodeRecord(place(1))).host;
  expect(hostOf()).toBe('node-1');
  cluster.ok(label, registration(place(1), 2));
  expect(cluster.apply({ ...label, host: 'late' })).toMatchObject({ code: 'CONFLICT' });
  expect(hostOf()).toBe('big');
  expect(cluster.ok({ ...label, bootEpoch: 2, host: '' }).state.hosts.has(nodeId(1))).toBe(false);
});
