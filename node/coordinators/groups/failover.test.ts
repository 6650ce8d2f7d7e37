/** Members, generation and assignment survive a change of coordinator. */
import { beforeEach, expect, test } from '@jest/globals';
import { APIS } from '../../../protocol/client/apis.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { GroupStage } from './testing/groupStage.ts';
import type { Claim } from './testing/groupStage.ts';
import { keepClients } from '../../testing/keepClients.ts';

const { Heartbeat, LeaveGroup, DeleteGroups, SyncGroup } = KAFKA_APIS;
const FIVE = { committedOffset: 5 };
const STATIC = { groupInstanceId: 'static' };
let stage: GroupStage;

beforeEach(async () => {
  stage = new GroupStage();
  await stage.start();
});

async function heartbeat(member: Claim): Promise<number> {
  return (await stage.call(Heartbeat, 4, member)).errorCode;
}

function joinedPair(): Promise<[Claim, Claim]> {
  return stage.wait(Promise.all([stage.join(), stage.join(STATIC)]));
}

async function stablePair(): Promise<[Claim, Claim]> {
  const pair = await joinedPair();
  await stage.sync(pair);
  return pair;
}

test.each(['dies', 'is drained'])(
  'a stable group continues when its coordinator %s',
  async (fate) => {
    const [one, two] = await stablePair();
    const before = await stage.describe();
    await stage.failOver(fate === 'dies' ? undefined : ({ parts }) => parts!.drain.begin());
    expect([await stage.commit(one, FIVE), await heartbeat(two)]).toEqual([K.NONE, K.NONE]);
    expect(await stage.describe()).toEqual(before);
  },
);

test('a group that is not loaded yet is not reported as empty', async () => {
  await stablePair();
  await stage.failOver();
  expect(await stage.commit(stage.outsider, FIVE)).toBe(K.UNKNOWN_MEMBER_ID);
  const { results } = await stage.call(DeleteGroups, 2, { groupsNames: ['g'] });
  expect(results[0]?.errorCode).toBe(K.NON_EMPTY_GROUP);
});

test('a rebalance continues between JoinGroup and SyncGroup', async () => {
  const pair = await joinedPair();
  await stage.failOver();
  expect(await stage.sync(pair)).toEqual([0, 1]);
});

test('a rebalance continues before JoinGroup, without the member that has left', async () => {
  const [one, two] = await stablePair();
  await stage.call(LeaveGroup, 4, { groupId: 'g', members: [two] });
  await stage.failOver();
  expect([await heartbeat(one), await heartbeat(two)]).toEqual([
    K.REBALANCE_IN_PROGRESS,
    K.UNKNOWN_MEMBER_ID,
  ]);
  expect(await stage.commit(one, FIVE)).toBe(K.NONE);
  expect(await stage.wait(stage.join(one))).toEqual({ ...one, generationId: 2 });
});

test('a restarted static member keeps its assignment, and its predecessor stays fenced', async () => {
  const [one, old] = await stablePair();
  const restarted = await stage.wait(stage.join(STATIC));
  await stage.failOver();
  expect([await heartbeat(old), await heartbeat(restarted)]).toEqual([
    K.FENCED_INSTANCE_ID,
    K.NONE,
  ]);
  expect(await stage.sync([await stage.wait(stage.join(STATIC))])).toEqual([1]);
  expect(await heartbeat(one)).toBe(K.NONE);
});

test('a replaced coordinator does not tell members that they are out', async () => {
  const [one, two] = await stablePair();
  const old = stage.nodeId;
  keepClients(stage.machine);
  await stage.failOver(({ address }) => stage.cluster.network.isolate(address));
  await stage.call(LeaveGroup, 4, { groupId: 'g', members: [two] });
  const next = await stage.wait(stage.join(one));
  stage.nodeId = old;
  const beat = stage.send(Heartbeat, 4, next);
  expect(await stage.commit(next, FIVE)).toBe(K.NOT_COORDINATOR);
  expect((await stage.wait(beat)).errorCode).toBe(K.NOT_COORDINATOR);
});

test('members that die with their coordinator time out', async () => {
  await stablePair();
  await stage.failOver();
  const metadata = stage.machine.parts!.metadata.state;
  await stage.cluster.runUntil(() => metadata.coordinators.size === 0, 200_000);
  expect([metadata.coordinators.size, metadata.groupRecords.size, metadata.membersBytes]).toEqual([
    0, 0, 0,
  ]);
});

test('a group that is too large to store works, and rebalances at the next coordinator', async () => {
  const member = await stage.wait(stage.join());
  const assignments = [{ ...member, assignment: new Uint8Array(1_010_000) }];
  expect((await stage.call(SyncGroup, 3, { ...member, assignments })).errorCode).toBe(K.NONE);
  await stage.failOver();
  expect(await heartbeat(member)).toBe(K.UNKNOWN_MEMBER_ID);
  expect((await stage.wait(stage.join())).generationId).toBe(2);
});

test('a member of our library reconnects without a rebalance', async () => {
  const topics = [{ topic: 't', partitionsCount: 2 }];
  const request = { group: 'g', clientName: 'app', sessionTimeoutMs: 10_000, topics };
  const join = (memberId: string, reading: readonly { topic: string; partition: number }[] = []) =>
    stage.wait(stage.binary().call(APIS.JoinGroup, { ...request, memberId, reading }));
  const first = await join((await join('')).memberId);
  await stage.failOver();
  expect(await join(first.memberId, first.joined!.share)).toEqual(first);
});
