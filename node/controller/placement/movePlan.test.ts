/** Which copies move where (S6), over random clusters. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { KIB, MIB, nodeId, offset, segmentId } from '../../../base/units.ts';
import type { Command } from '../../state/commands.ts';
import { replicaBytes } from '../../storage/geometry.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { TestCluster, close, createTopic, place, plan } from '../../state/testing/fixture.ts';
import { EVEN_PART, evacuation, evenOut } from './movePlan.ts';
import type { MoveView } from './movePlan.ts';
import type { Candidate } from './placement.ts';

/** Sealed segments of the given sizes, all on nodes 1, 2 and 3 of a cluster of six. */
function clusterOf(sizes: readonly number[]): TestCluster {
  const cluster = new TestCluster(6);
  const boots = [...cluster.state.disks.values()].map(({ diskId }) => ({ diskId, bootEpoch: 1 }));
  cluster.ok({ type: 'RaiseFeatureLevel', level: 2, boots });
  cluster.ok(createTopic('t', plan(1, 1, 2, 3)));
  for (const [index, sizeBytes] of sizes.entries()) {
    const id = index + 1;
    const next = plan(id + 1, 1, 2, 3);
    cluster.ok(close(id, { endOffset: offset(100 * id), next }), {
      type: 'NoteSizes',
      sizes: [{ segmentId: segmentId(id), sizeBytes }],
    });
  }
  return cluster;
}

const sealed = ({ state }: TestCluster): SegmentRecord[] =>
  [...state.segments.values()].filter((segment) => segment.state === 'SEALED');

function usedBytes(cluster: TestCluster, node: number): number {
  return sealed(cluster)
    .filter(({ ensemble }) => ensemble.some((each) => each.nodeId === node))
    .reduce((sum, { sizeBytes }) => sum + replicaBytes(sizeBytes ?? 0), 0);
}

interface World {
  readonly zones: readonly string[];
  readonly leaving: readonly number[];
  readonly roomBytes?: number;
}

function viewOf(cluster: TestCluster, { zones, leaving, roomBytes = 1e12 }: World): MoveView {
  const candidates = zones.map((zone, index): Candidate => {
    return {
      place: place(index + 1),
      bootEpoch: 1,
      zone,
      host: `host-${index}`,
      isHealthy: true,
      diskRank: 0,
      isDraining: false,
      isLeaving: leaving.includes(index + 1),
      copyCount: 0,
      ledCount: 0,
      preferredCount: 0,
    };
  });
  const spaceOf = (id: number): { usedBytes: number; freeBytes: number } => {
    return { usedBytes: usedBytes(cluster, id), freeBytes: roomBytes - usedBytes(cluster, id) };
  };
  return { metadata: cluster.state, candidates, spaceOf };
}

/** Makes the copies at once, as the targets do. */
function carryOut(cluster: TestCluster, moves: readonly Command[]): void {
  for (const move of moves) {
    if (move.type !== 'PlanMove') continue;
    const { segmentId: id, from, to } = move;
    cluster.ok(move);
    const seenAt = cluster.state.lastApplied;
    cluster.ok({ type: 'OfferCopy', segmentId: id, place: to, seenAt });
    cluster.ok({ type: 'ConfirmDeleted', segmentIds: [id], diskId: from.diskId });
  }
}

const zoneCount = ({ ensemble }: SegmentRecord, { zones }: World): number =>
  new Set(ensemble.map((each) => zones[each.nodeId - 1])).size;

/** Small ones as well: each takes a whole block. */
const aSize = fc.oneof(
  fc.integer({ min: 1, max: 64 }).map((n) => n * MIB),
  fc.integer({ min: 1, max: 20 * KIB }),
);
const someSizes = fc.array(aSize, { maxLength: 40 });
const someZones = fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 6, maxLength: 6 });

describe('evenOut()', () => {
  test('converges on balanced disks, as far as sizes and zones allow', async () => {
    await fc.assert(
      fc.property(someSizes, someZones, (sizes, zones) => {
        const cluster = clusterOf(sizes);
        const world = { zones, leaving: [] };
        const before = sealed(cluster).map((segment) => zoneCount(segment, world));
        const limit = (fuller: number): number => Math.max(32 * KIB, EVEN_PART * fuller);
        let rounds = 0;
        for (let moves = evenOut(viewOf(cluster, world), limit); moves.length > 0; rounds += 1) {
          expect(rounds).toBeLessThan(20);
          carryOut(cluster, moves);
          moves = evenOut(viewOf(cluster, world), limit);
        }
        const after = sealed(cluster).map((segment) => zoneCount(segment, world));
        expect(after.every((count, index) => count >= before[index]!)).toBe(true);
        if (new Set(zones).size > 1) return;
        const loads = [1, 2, 3, 4, 5, 6].map((node) => usedBytes(cluster, node));
        const gap = Math.max(...loads) - Math.min(...loads);
        // What is left is less than twice the largest segment, or the limit.
        expect(gap).toBeLessThanOrEqual(
          Math.max(limit(Math.max(...loads)), 2 * replicaBytes(64 * MIB)),
        );
      }),
      { numRuns: 50 },
    );
  });
});

describe('evacuation()', () => {
  test('empties every leaving node, also when several leave', async () => {
    const some = fc.subarray([1, 2, 3, 4, 5, 6], { maxLength: 3 });
    await fc.assert(
      fc.property(someSizes, someZones, some, (sizes, zones, leaving) => {
        const cluster = clusterOf(sizes);
        for (const id of leaving) {
          cluster.ok({ type: 'SetLeaving', nodeId: nodeId(id), isLeaving: true, nowMs: 1 });
        }
        for (let round = 0; round < 10; round += 1) {
          carryOut(cluster, evacuation(viewOf(cluster, { zones, leaving })).moves);
        }
        expect(leaving.map((id) => usedBytes(cluster, id))).toEqual(leaving.map(() => 0));
        expect(sealed(cluster).every(({ ensemble }) => ensemble.length === 3)).toBe(true);
      }),
      { numRuns: 50 },
    );
  });

  test('picks a zone without another replica, and only disks with free space', () => {
    const cluster = clusterOf([64 * MIB]);
    cluster.ok({ type: 'SetLeaving', nodeId: nodeId(1), isLeaving: true, nowMs: 1 });
    const world = { zones: ['c', 'a', 'b', 'a', 'b', 'c'], leaving: [1] };
    expect(evacuation(viewOf(cluster, world)).moves).toMatchObject([{ to: { nodeId: 6 } }]);
    const full = viewOf(cluster, { ...world, roomBytes: 70 * MIB });
    expect(evacuation(full)).toEqual({ moves: [], unplaceable: 1 });
  });
});
