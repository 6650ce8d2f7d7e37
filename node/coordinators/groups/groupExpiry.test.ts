/** Retention, limits and eviction of groups, on the real state machine. */
import { expect, test } from '@jest/globals';
import { SHARED_GROUP } from '../../../base/cluster/groupId.ts';
import type { LogFields } from '../../../base/system/log.ts';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import { logIndex, nodeId } from '../../../base/units.ts';
import type { Command, OffsetsCommit } from '../../state/commands.ts';
import { isFullFor } from '../../state/groupQueries.ts';
import { TestCluster, createTopic, place, plan } from '../../state/testing/fixture.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import { OffsetCommitter } from './offsetCommitter.ts';
import { GroupExpiry } from './groupExpiry.ts';

const DAY_MS = 24 * 3_600_000;

function stage({ groupRetentionMs = 0, level = 3 } = {}) {
  const boots = [1, 2, 3].map((id) => ({ diskId: place(id).diskId, bootEpoch: 1 }));
  const cluster = new TestCluster(3).ok(
    { type: 'RaiseFeatureLevel', level, boots },
    createTopic('t', plan(1, 1, 2, 3)),
  );
  const { state } = cluster;
  let wallMs = 0;
  const clock = Object.assign(new ManualClock(), { wallMs: () => wallMs });
  const logged: unknown[] = [];
  const propose = (command: Command) => Promise.resolve(cluster.apply(command));
  const context = {
    clock,
    limits: { groupRetentionMs },
    logger: { log: (_level: string, _message: string, { group }: LogFields) => logged.push(group) },
    self: place(1),
    metadata: { state, isLeader: true, propose },
  } as unknown as ServerContext<keyof NodeParts>;
  const committer = new OffsetCommitter<OffsetsCommit>(
    context.metadata,
    new GroupExpiry(context),
    (commits) => ({ type: 'CommitOffsets', commits }),
  );
  const commit = async (group: string, offset = 1) => {
    const offsets = [{ topic: 't', partition: 0, offset, text: '', leaderEpoch: -1 }];
    const outcome = await committer.commit(1, () => ({
      group,
      epoch: logIndex(0),
      unchangedSince: state.lastApplied,
      offsets,
    }));
    return outcome?.rejection?.code ?? 'ok';
  };
  const passDays = async (days: number) => {
    await clock.advanceSettled(60_000);
    wallMs += days * DAY_MS;
    await clock.advanceSettled(60_000);
  };
  const fill = (prefix: string, count: number, text: string) => {
    const value = { rawOffset: 1, leaderEpoch: -1, changedAt: state.lastApplied, text };
    for (let i = 0; i < count && !isFullFor(state, 'new'); i += 1) {
      state.putOffset({ group: `${prefix}${i}`, topic: 't', partition: 0 }, value);
    }
  };
  return { cluster, state, logged, commit, passDays, fill };
}

test('retention deletes only groups without members and commits', async () => {
  const { cluster, state, logged, commit, passDays } = stage({ groupRetentionMs: 3 * DAY_MS });
  for (const group of ['idle', 'committing', 'joined', SHARED_GROUP]) await commit(group);
  await passDays(2);
  await commit('committing');
  cluster.ok({
    type: 'NameCoordinator',
    group: 'joined',
    nodeId: nodeId(1),
    expectedEpoch: logIndex(0),
  });
  await passDays(2);
  expect(logged).toEqual(['idle']);
  await passDays(100);
  expect([...state.groups.keys()]).toEqual(['joined', SHARED_GROUP]);
});

test.each([
  { limit: 'count', text: '', groups: 100_000 },
  { limit: 'size', text: 'x'.repeat(4096), groups: 15_940 },
])(
  'at the $limit limit, the longest idle groups are evicted after seven days',
  async ({ text, groups }) => {
    const { state, logged, commit, passDays, fill } = stage();
    fill('old', 101, text);
    await passDays(1);
    fill('young', Infinity, text);
    expect(state.groups.size).toBe(groups);
    expect([await commit('new'), await commit(SHARED_GROUP)]).toEqual(['LIMIT_REACHED', 'ok']);
    await passDays(30);
    expect(logged).toEqual([]);
    expect(await commit('old0')).toBe('ok');
    fill('youngest', Infinity, text);
    expect(await Promise.all([commit('new'), commit('newer')])).toEqual(['ok', 'ok']);
    expect(logged).toEqual(Array.from({ length: 100 }, (_, i) => `old${i + 1}`));
  },
);

test('the longest retention of any node applies', async () => {
  const { cluster, logged, commit, passDays } = stage({ groupRetentionMs: DAY_MS, level: 6 });
  const values = [{ name: 'groupRetention', value: 5 * DAY_MS }];
  await commit('idle');
  await passDays(2);
  for (const id of [2, 3]) cluster.ok({ type: 'DeclarePolicies', nodeId: nodeId(id), values });
  await passDays(2);
  expect(logged).toEqual([]);
  await passDays(2);
  expect(logged).toEqual(['idle']);
});
