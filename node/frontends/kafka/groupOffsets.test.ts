/** Committed offsets, group ids and deletions, as Kafka has them. */
import { beforeEach, expect, test } from '@jest/globals';
import { APIS } from '../../../protocol/client/apis.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { GroupStage } from '../../coordinators/groups/testing/groupStage.ts';
import { keepClients } from '../../testing/keepClients.ts';

const { LeaveGroup, DeleteGroups, ListGroups, OffsetDelete, OffsetCommit, OffsetFetch } =
  KAFKA_APIS;
const FIVE = { committedOffset: 5 };
let stage: GroupStage;

beforeEach(async () => {
  stage = new GroupStage();
  await stage.start();
});

async function listedAnywhere(): Promise<readonly string[]> {
  const ids: string[] = [];
  for (const nodeId of [1, 2, 3]) {
    stage.nodeId = nodeId;
    ids.push(...(await stage.call(ListGroups, 4, {})).groups.map(({ groupId }) => groupId));
  }
  return ids.sort();
}

test('a negative offset is returned to Kafka clients, and is absent for our library', async () => {
  for (const committedOffset of [5, -1, -2, -(2 ** 40)]) {
    const committed = { committedOffset, committedLeaderEpoch: 7 };
    const metadata = 'ä'.repeat(4096);
    expect(await stage.commit(stage.outsider, { ...committed, committedMetadata: metadata })).toBe(
      K.NONE,
    );
    expect(await stage.committed()).toMatchObject({ ...committed, metadata });
  }
  const fetched = await stage.wait(stage.binary().call(APIS.FetchPositions, { group: 'g' }));
  expect(fetched.offsets).toEqual([
    { topic: 't', partition: 0, offset: undefined, firstPartitionCount: 2 },
  ]);
  const described = await stage.wait(stage.binary().call(APIS.DescribeGroup, { group: 'g' }));
  expect(described.offsets).toEqual([]);
});

test('large commits do not fail each other, and one over 1 MiB is rejected', async () => {
  const partition = { partitionIndex: 0, ...FIVE, committedMetadata: 'x'.repeat(4096) };
  const commits = [1, 100, 100, 100, 300].map(async (length) => {
    const topics = [{ name: 't', partitions: Array.from({ length }, () => partition) }];
    const response = await stage.send(OffsetCommit, 8, { groupId: 'g', topics });
    return response.topics[0]?.partitions[0]?.errorCode;
  });
  expect(await stage.wait(Promise.all(commits))).toEqual([
    0,
    0,
    0,
    0,
    K.INVALID_COMMIT_OFFSET_SIZE,
  ]);
});

test('a group id is any text, and released clients can still list groups', async () => {
  const ids = [
    'billing:v2',
    'my app',
    '..',
    'a/b?%',
    '\u001b[2J\n\0',
    '🦭'.repeat(512),
    'g',
  ].sort();
  for (const id of ['', ...ids]) {
    stage.groupId = id;
    await stage.findCoordinator();
    expect(await stage.commit(stage.outsider, FIVE)).toBe(K.NONE);
    const { offsets } = await stage.wait(stage.binary().call(APIS.DescribeGroup, { group: id }));
    expect(offsets).toMatchObject([{ offset: 5 }]);
  }
  expect(await listedAnywhere()).toEqual(['', ...ids]);
  expect(await stage.wait(stage.binary().call(APIS.ListGroups, {}))).toEqual({ groups: ids });
  for (const groupId of ['$text', 'x'.repeat(1025)]) {
    expect(await stage.commit({ ...stage.outsider, groupId }, FIVE)).toBe(K.INVALID_GROUP_ID);
  }
});

test.each([true, false])(
  'a deleted group is gone at once (has offsets: %s)',
  async (hasOffsets) => {
    if (hasOffsets) await stage.commit(stage.outsider, FIVE);
    await stage.call(LeaveGroup, 2, await stage.wait(stage.join()));
    const empty = { groupState: 'Empty', protocolType: 'consumer', authorizedOperations: 3400 };
    expect(await stage.describe()).toMatchObject(empty);
    const { results } = await stage.call(DeleteGroups, 2, { groupsNames: ['g'] });
    expect(results[0]?.errorCode).toBe(K.NONE);
    expect(await stage.describe()).toMatchObject({ errorCode: K.GROUP_ID_NOT_FOUND });
    expect(await listedAnywhere()).toEqual([]);
  },
);

test('OffsetDelete in a live group spares the topics that it subscribes to', async () => {
  const member = await stage.wait(stage.join());
  await stage.sync([member]);
  for (const topic of ['t', 'u']) await stage.commit(member, FIVE, topic);
  const topics = ['t', 'u', 'none'].map((name) => ({ name, partitions: [{ partitionIndex: 0 }] }));
  const response = await stage.call(OffsetDelete, 0, { groupId: 'g', topics });
  expect(response.topics.map(({ partitions }) => partitions[0]?.errorCode)).toEqual([
    K.GROUP_SUBSCRIBED_TO_TOPIC,
    K.NONE,
    K.UNKNOWN_TOPIC_OR_PARTITION,
  ]);
  expect([await stage.committed('t'), await stage.committed('u')]).toMatchObject([
    FIVE,
    { committedOffset: -1 },
  ]);
});

test('without a metadata quorum, every group API returns a code that clients retry', async () => {
  keepClients(stage.machine);
  stage.cluster.network.isolate(stage.machine.address);
  await stage.cluster.run(2000);
  const member = { ...stage.outsider, memberId: 'm', generationId: 1 };
  const { JoinGroup, SyncGroup, Heartbeat } = KAFKA_APIS;
  const responses = [
    await stage.call(JoinGroup, 5, { groupId: 'g', sessionTimeoutMs: 6000 }),
    await stage.call(SyncGroup, 3, member),
    await stage.call(Heartbeat, 3, member),
    await stage.call(LeaveGroup, 4, { groupId: 'g', members: [member] }),
    await stage.call(OffsetFetch, 7, member),
    await stage.call(OffsetDelete, 0, member),
    await stage.describe(),
    (await stage.call(DeleteGroups, 2, { groupsNames: ['g'] })).results[0],
    { errorCode: await stage.commit(stage.outsider, FIVE) },
  ];
  expect(responses.map((each) => each?.errorCode)).toEqual(responses.map(() => K.NOT_COORDINATOR));
  expect((await stage.call(ListGroups, 4, {})).errorCode).toBe(K.COORDINATOR_NOT_AVAILABLE);
});
