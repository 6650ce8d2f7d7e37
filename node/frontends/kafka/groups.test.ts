/** Groups with members, through the real servers of a simulated cluster. */
import { beforeEach, expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { FEATURE_LEVEL_MAX } from '../../../base/cluster/features.ts';
import type { NodeId } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { SimBinaryClient } from '../../sim/simBinaryClient.ts';
import { SimClients, clientAddressOf } from '../../sim/simClients.ts';
import { SimCluster } from '../../sim/simCluster.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { SimKafkaClient } from '../../sim/simKafkaClient.ts';

const K = KAFKA_ERROR;
const { FindCoordinator, JoinGroup, SyncGroup, Heartbeat, LeaveGroup } = KAFKA_APIS;
const { OffsetCommit, OffsetFetch, OffsetDelete } = KAFKA_APIS;
const { DescribeGroups, ListGroups, DeleteGroups } = KAFKA_APIS;
const GROUP = { groupId: 'g' };
const WISHES = {
  ...GROUP,
  sessionTimeoutMs: 6000,
  rebalanceTimeoutMs: 10_000,
  protocolType: 'consumer',
  protocols: [{ name: 'range', metadata: encodeUtf8('t') }],
};

let cluster: SimCluster;
let clients: SimClients;

async function wait<T>(promise: Promise<T>): Promise<T> {
  return await cluster.settled(promise);
}

beforeEach(async () => {
  cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  clients = new SimClients(cluster);
  await cluster.startAll();
  const isReady = ({ parts }: Machine): boolean =>
    parts?.session.stayingNodeIds.size === 3 &&
    parts.metadata.state.featureLevel === FEATURE_LEVEL_MAX;
  await cluster.runUntil(() => cluster.machines.every(isReady), 60_000);
  const topic = { name: 't', partitions: 2, ifNotExists: true };
  await wait(binary().call(APIS.CreateTopic, topic));
});

function machineOf(id: number): Machine {
  return cluster.machines.find(({ nodeId }) => nodeId === (id as NodeId))!;
}

function kafka(id: number): SimKafkaClient {
  return new SimKafkaClient(clients.streams, clientAddressOf(machineOf(id)));
}

function binary(id = 1): SimBinaryClient {
  return new SimBinaryClient(clients.streams, clientAddressOf(machineOf(id)));
}

async function coordinatorAt(id: number): Promise<number> {
  const { nodeId, errorCode } = await wait(kafka(id).call(FindCoordinator, 3, { key: 'g' }));
  expect(errorCode).toBe(K.NONE);
  return nodeId;
}

/** Joins with a new member, which first gets its id. */
async function join(client: SimKafkaClient) {
  const { errorCode, memberId } = await client.call(JoinGroup, 9, { ...WISHES, memberId: '' });
  expect(errorCode).toBe(K.MEMBER_ID_REQUIRED);
  return await client.call(JoinGroup, 9, { ...WISHES, memberId });
}

function commitOf(
  member: { readonly memberId: string; readonly generationId: number },
  to: number,
  committedMetadata: string | null = null,
) {
  const { memberId, generationId: generationIdOrMemberEpoch } = member;
  const partitions = [{ partitionIndex: 0, committedOffset: to, committedMetadata }];
  return { ...GROUP, memberId, generationIdOrMemberEpoch, topics: [{ name: 't', partitions }] };
}

async function commit(client: SimKafkaClient, request: ReturnType<typeof commitOf>) {
  const { topics } = await wait(client.call(OffsetCommit, 9, request));
  return topics[0]?.partitions[0]?.errorCode;
}

const NOBODY = { memberId: '', generationId: -1 };

test('members share the partitions, and commit what all protocols see', async () => {
  const id = await coordinatorAt(1);
  expect([await coordinatorAt(2), await coordinatorAt(3)]).toEqual([id, id]);
  const one = kafka(id);
  const two = kafka(id);
  const [leader, other] = await wait(Promise.all([join(one), join(two)]));
  expect([leader.generationId, other.generationId]).toEqual([1, 1]);
  expect(leader.members.map(({ memberId }) => memberId)).toEqual([leader.memberId, other.memberId]);
  const assignments = [leader, other].map(({ memberId }, index) => ({
    memberId,
    assignment: Uint8Array.of(index),
  }));
  const share = (client: SimKafkaClient, { memberId, generationId }: typeof leader) =>
    client.call(SyncGroup, 5, {
      ...GROUP,
      memberId,
      generationId,
      protocolType: 'consumer',
      protocolName: 'range',
      assignments: memberId === leader.memberId ? assignments : [],
    });
  const shares = await wait(Promise.all([share(two, other), share(one, leader)]));
  expect(shares.map(({ assignment }) => [...assignment])).toEqual([[1], [0]]);
  expect(await commit(one, commitOf(leader, 7))).toBe(K.NONE);
  const stale = { ...leader, generationId: 0 };
  expect(await commit(one, commitOf(stale, 9))).toBe(K.ILLEGAL_GENERATION);
  expect(await commit(one, commitOf(stale, 9, 'x'.repeat(4097)))).toBe(K.ILLEGAL_GENERATION);
  expect(await commit(one, commitOf(NOBODY, 9))).toBe(K.UNKNOWN_MEMBER_ID);

  const there = { topic: 't', partition: 0, offset: 7 };
  const { offsets: positions } = await wait(binary().call(APIS.FetchPositions, { group: 'g' }));
  expect(positions).toEqual([{ ...there, topicId: 1, firstPartitionCount: 2 }]);
  const anywhere = kafka((id % 3) + 1);
  const topics = [{ name: 't', partitionIndexes: [0, 1] }];
  const fetched = await wait(anywhere.call(OffsetFetch, 9, { groups: [{ ...GROUP, topics }] }));
  const offsets = fetched.groups[0]?.topics[0]?.partitions.map((each) => each.committedOffset);
  expect(offsets).toEqual([7, -1]);

  const { groups } = await wait(one.call(DescribeGroups, 5, { groups: ['g', 'none'] }));
  expect(groups[0]).toMatchObject({ groupState: 'Stable', protocolData: 'range' });
  expect(groups[0]?.members).toHaveLength(2);
  const listed = await wait(
    Promise.all([1, 2, 3].map((each) => kafka(each).call(ListGroups, 4, {}))),
  );
  expect(listed.flatMap((each) => each.groups.map(({ groupId }) => groupId))).toEqual(['g']);
  const deletion = { groupsNames: ['g'] };
  const remove = async () =>
    (await wait(one.call(DeleteGroups, 2, deletion))).results[0]?.errorCode;
  expect(await remove()).toBe(K.NON_EMPTY_GROUP);
  const members = [leader, other].map(({ memberId }) => ({ memberId, groupInstanceId: null }));
  await wait(one.call(LeaveGroup, 5, { ...GROUP, members }));
  expect([await remove(), await remove()]).toEqual([K.NONE, K.GROUP_ID_NOT_FOUND]);
});

test('a standalone consumer can commit, also with an instance id', async () => {
  const client = kafka(await coordinatorAt(1));
  const alone = { ...commitOf(NOBODY, 5), groupInstanceId: 'static' };
  expect(await commit(client, alone)).toBe(K.NONE);
  expect(await commit(client, commitOf(NOBODY, 2 ** 60))).toBe(K.OFFSET_OUT_OF_RANGE);
  const { results } = await wait(client.call(DeleteGroups, 2, { groupsNames: ['$text'] }));
  expect(results[0]?.errorCode).toBe(K.INVALID_GROUP_ID); // the position of GET
});

test('a committed offset keeps its metadata string until it is deleted', async () => {
  const client = kafka(await coordinatorAt(1));
  const position = async () => {
    const topics = [{ name: 't', partitionIndexes: [0] }];
    const { groups } = await wait(client.call(OffsetFetch, 9, { groups: [{ ...GROUP, topics }] }));
    const [found] = groups[0]!.topics[0]!.partitions;
    return [found?.committedOffset, found?.metadata];
  };
  expect(await commit(client, commitOf(NOBODY, 5, 'saved'))).toBe(K.NONE);
  expect(await position()).toEqual([5, 'saved']);
  const tooLong = commitOf(NOBODY, 6, 'x'.repeat(4097));
  expect(await commit(client, tooLong)).toBe(K.OFFSET_METADATA_TOO_LARGE);
  const partitions = [{ partitionIndex: 0 }, { partitionIndex: 1 }];
  const request = { ...GROUP, topics: [{ name: 't', partitions }] };
  const remove = async () => (await wait(client.call(OffsetDelete, 0, request))).errorCode;
  expect(await remove()).toBe(K.NONE);
  expect(await position()).toEqual([-1, '']);
  expect(await remove()).toBe(K.GROUP_ID_NOT_FOUND);
});

test('another node takes over from a drained coordinator, which can no longer commit', async () => {
  const id = await coordinatorAt(1);
  const client = kafka(id);
  const member = await wait(join(client));
  const { memberId, generationId } = member;
  const assignments = [{ memberId, assignment: new Uint8Array(1) }];
  await wait(client.call(SyncGroup, 3, { ...GROUP, memberId, generationId, assignments }));
  expect(await commit(client, commitOf(member, 3))).toBe(K.NONE);

  const other = (id % 3) + 1;
  machineOf(id).parts!.drain.begin();
  const hasHeard = ({ parts }: Machine): boolean =>
    parts?.session.stayingNodeIds.has(id as NodeId) === false;
  await cluster.runUntil(() => cluster.machines.every(hasHeard), 60_000);
  const next = await coordinatorAt(other);
  expect(next).not.toBe(id);
  expect(await commit(kafka(next), commitOf(member, 4))).toBe(K.NONE);
  const beat = { ...GROUP, memberId, generationId };
  const { errorCode } = await wait(client.call(Heartbeat, 4, beat));
  expect(errorCode).toBe(K.NOT_COORDINATOR);
  expect(await commit(client, commitOf(member, 9))).toBe(K.NOT_COORDINATOR);
});

test('another node takes over when the coordinator dies', async () => {
  const id = await coordinatorAt(1);
  const member = await wait(join(kafka(id)));
  expect(member.generationId).toBe(1);
  cluster.kill(machineOf(id));
  const other = (id % 3) + 1;
  const { metadata } = machineOf(other).parts!;
  const ask = async () => await wait(kafka(other).call(FindCoordinator, 3, { key: 'g' }));
  while ((await ask()).nodeId === id) await cluster.run(100);
  await cluster.run(1000); // the others have heard of it, too
  const next = (await ask()).nodeId;
  const again = await wait(join(kafka(next)));
  expect([again.errorCode, metadata.state.coordinators.get('g')?.nodeId]).toEqual([0, next]);
});
