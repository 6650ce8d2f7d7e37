/** The count of replicas, from scripted reports. `--focus hastyUpgrade` checks it on real disks. */
import { describe, expect, test } from '@jest/globals';
import { atOnce } from '../../../base/scheduling/sliced.ts';
import { nodeId, offset, segmentId } from '../../../base/units.ts';
import { NAMED_RANGES_MAX, rangesText } from '../../../protocol/admin/replication.ts';
import type { ReplicationStatus } from '../../../protocol/admin/replication.ts';
import type { ReplicaReport, Shortfall } from '../../../protocol/peer/replicaReport.ts';
import {
  TestCluster,
  close,
  createTopic,
  place,
  places,
  plan,
} from '../../state/testing/fixture.ts';
import { Scenario } from '../testing/scenario.ts';
import { Census } from './census.ts';
import { countReplicas } from './countReplicas.ts';
import { evidenceOf } from './evidence.ts';
import { Laggards, TRAILING_MS_MAX } from './laggards.ts';

/** By node; the others report no trouble. */
type Said = Readonly<Record<number, Partial<ReplicaReport> | 'Silent' | 'Down'>>;

/** Sealed segments of 100 records on nodes 1 to 3, and an open one on the last three nodes. */
class World extends TestCluster {
  readonly #laggards = new Laggards();
  #nowMs = 0;

  constructor(nodeCount: number, sealedCount = 2) {
    super(nodeCount);
    this.ok(createTopic('t', plan(1, 1, 2, 3)));
    for (let id = 1; id <= sealedCount; id += 1) {
      const last = id === sealedCount ? nodeCount : 3;
      this.ok(
        close(id, { endOffset: offset(100 * id), next: plan(id + 1, last - 2, last - 1, last) }),
      );
    }
    this.count();
    this.count({}, 60_000);
  }

  lose(...nodes: number[]): this {
    return this.ok(
      ...places(...nodes).map(({ diskId }) => ({ type: 'MarkDiskLost' as const, diskId })),
    );
  }

  count(said: Said = {}, afterMs = 1000): ReplicationStatus {
    this.#nowMs += afterMs;
    const { state: metadata } = this;
    const clean = { isExhaustive: true, sealed: [], followers: [], damaged: [], unlisted: [] };
    const disks = [...metadata.disks.values()].filter(({ state }) => state === 'REGISTERED');
    const reports = new Map(
      disks.map((disk) => {
        const own = said[disk.nodeId];
        const report = { ...disk, ...clean, appliedIndex: metadata.lastApplied };
        return [disk.diskId, typeof own === 'string' ? own : { ...report, ...own }];
      }),
    );
    const behind = this.#laggards.update({ metadata, reports, nowMs: this.#nowMs });
    return atOnce(countReplicas(metadata, evidenceOf(reports, behind))).status;
  }
}

/** Of node 3. */
function short(segment: number, tail: number, end = 100 * segment): Shortfall[] {
  return [
    { segmentId: segmentId(segment), nodeId: nodeId(3), tail: offset(tail), end: offset(end) },
  ];
}

function replaceable({ disks }: ReplicationStatus): number[] {
  return disks
    .filter((disk) => disk.areOthersComplete && disk.irreplaceable.segments === 0)
    .map((disk) => disk.nodeId);
}

describe('countReplicas', () => {
  test.each<[string, Said, string, number[]]>([
    ['all report', {}, 'Complete', [1, 2, 3]],
    ['one is down', { 1: 'Down' }, 'UnderReplicated', [1]],
    ['one is silent', { 1: 'Silent' }, 'Unknown', [1]],
    ['a report is cut short', { 2: { isExhaustive: false } }, 'Unknown', [2]],
    ['one is down, and one silent', { 1: 'Down', 2: 'Silent' }, 'UnderReplicated', []],
    [
      'one is down, and one damaged',
      { 1: 'Down', 2: { damaged: [segmentId(1)] } },
      'UnderReplicated',
      [],
    ],
    ['two are down', { 1: 'Down', 2: 'Down' }, 'Offline', []],
  ])('of three nodes, when %s', (_name, said, state, nodes) => {
    const status = new World(3).count(said);
    expect([status.state, replaceable(status)]).toEqual([state, nodes]);
  });

  test.each<[string, Said, number[]]>([
    ['abcabc', {}, [1, 2, 3, 4, 5, 6]],
    ['abcabc', { 1: 'Down' }, [1, 4]],
    ['abcabc', { 1: 'Down', 4: 'Down' }, [1, 4]],
    ['abcabc', { 1: 'Down', 5: 'Silent' }, []],
    ['abcabc', { 4: 'Down', 2: { damaged: [segmentId(1)] } }, []],
    ['aabbcc', { 1: 'Down' }, []],
  ])('on the hosts %s with %j, those of nodes %j are redundant', (hosts, said, nodes) => {
    const world = new World(6);
    for (const id of world.state.nodes.keys()) world.state.setHost(id, hosts.charAt(id - 1));
    const redundant = world.count(said).disks.filter((disk) => disk.isHostRedundant === true);
    expect(redundant.map((disk) => disk.nodeId)).toEqual(nodes);
  });

  test('reports single-replica records, then offline ones, then lost ones', () => {
    const world = new World(6).lose(1, 2);
    const all = 't/0 offsets 0-199';
    const risks = world.count().disks.map(({ irreplaceable }) => rangesText(irreplaceable));
    expect(risks).toEqual(['', '', all, '', '', '']);
    const { offline, lost } = world.count({ 3: 'Down' });
    expect([rangesText(offline), lost.segments]).toEqual([all, 0]);
    expect(world.lose(3).count()).toMatchObject({
      state: 'Lost',
      rebuilding: 0,
      lost: { segments: 2, offsets: 200, ranges: [{ from: 0, to: 200 }] },
    });
  });

  test('finds the loss of the end that the last listed replica has missed', () => {
    const { lost } = new World(6).lose(1, 2).count({ 3: { sealed: short(2, 160) } });
    expect(rangesText(lost)).toBe('t/0 offsets 160-199');
  });

  test.each<Said>([{ 4: 'Down' }, { 4: 'Silent' }, { 4: { unlisted: [segmentId(1)] } }])(
    'reports no loss while an unlisted replica may have the records: %j',
    (said) => {
      const world = new World(6, 1).lose(1);
      world.ok({ type: 'PlanCopies', segmentId: segmentId(1), places: [place(4)] }).lose(2, 3);
      expect([world.count(said).state, world.count().state]).toEqual(['Offline', 'Lost']);
    },
  );

  test('names a bounded number of ranges, and counts them all', () => {
    const sealed = Array.from({ length: 30 }, (_, at) => short(at + 1, 100 * at + 50)).flat();
    const { lost } = new World(6, 30).lose(1, 2).count({ 3: { sealed } });
    expect([lost.ranges.length, lost.offsets]).toEqual([NAMED_RANGES_MAX, 1500]);
    expect(rangesText(lost)).toMatch(/^t\/0 offsets 50-99, .* and 27 more ranges$/);
  });
});

describe('Laggards', () => {
  /** The state in each second, while node 3 lacks what was committed in the last ones. */
  function statesWith(world: World, lagSeconds: number): string[] {
    return Array.from({ length: 20 }, (_, second) => {
      const end = 1000 + 10 * second;
      return world.count({ 1: { followers: short(3, end - 10 * lagSeconds, end) } }).state;
    });
  }

  test('a follower that always trails by a moment counts', () => {
    expect(new Set(statesWith(new World(3), 0.5))).toEqual(new Set(['Complete']));
  });

  test('one that stays seconds behind does not count again until it has caught up', () => {
    const world = new World(3);
    expect(statesWith(world, 5).lastIndexOf('Complete')).toBe(TRAILING_MS_MAX / 1000 - 1);
    expect(world.count().state).toBe('Complete');
  });

  test('one that has just returned gets no allowance', () => {
    const world = new World(3);
    world.count({ 3: 'Down' });
    expect(statesWith(world, 5)).not.toContain('Complete');
  });

  test('a seal does not hide it while it has not heard of the seal', () => {
    const world = new World(3);
    statesWith(world, 5);
    const unaware = { 3: { appliedIndex: world.state.lastApplied } };
    world.ok(close(3, { endOffset: offset(2000) }));
    expect([world.count(unaware).state, world.count().state]).toEqual([
      'UnderReplicated',
      'Complete',
    ]);
  });
});

test('a slow count is unknown at first, and is cached only until a disk changes', async () => {
  const scenario = await Scenario.start({});
  const { cluster } = scenario;
  const { clock, parts } = scenario.metadataLeader();
  let sliceCount = 0;
  const down = new Set([1]);
  const census = new Census({
    rpc: parts!.rpc,
    metadata: { state: new World(3, 1000).state },
    sessions: { beatOf: () => null, isAlive: (id) => !down.has(id), isStuck: () => false },
    clock: {
      monotonicMs: () => clock!.monotonicMs(),
      wallMs: () => 0,
      setTimer: (delayMs, callback) => clock!.setTimer(delayMs, callback),
      defer: (callback) => {
        sliceCount += 1;
        clock!.setTimer(300, callback);
      },
    },
  });
  const state = async (): Promise<string> =>
    (await cluster.settled(census.countPromptly(), 1001)).status.state;
  expect(await state()).toBe('Unknown');
  await cluster.run(10_000);
  const slicesBefore = sliceCount;
  expect([await state(), sliceCount]).toEqual(['UnderReplicated', slicesBefore]);
  down.add(2);
  expect(await state()).toBe('Unknown');
});
