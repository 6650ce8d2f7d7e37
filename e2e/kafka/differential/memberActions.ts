/**
 * Random requests of group members. A group has at most two: with more, Kafka's choice of a new
 * leader is arbitrary.
 */
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import type { Request, Response } from '../wire.ts';
import { TIMEOUT_MS } from './session.ts';
import type { Actions, World } from './world.ts';

/** No member expires during a sequence. */
const SESSION_MS = 1_800_000;

interface Member {
  /** Empty outside the group. */
  memberId: string;
  readonly groupInstanceId: string | null;
}

export interface Group {
  readonly groupId: string;
  readonly members: readonly [Member, Member];
  generationId: number;
  leader: string;
}

interface Identity extends Member {
  readonly groupId: string;
  readonly generationId: number;
}

/** Draws a group whose second member may be static. */
export function newGroup(world: World, groupId: string): Group {
  const second = { memberId: '', groupInstanceId: world.pick([null, 'static']) };
  const members = [{ memberId: '', groupInstanceId: null }, second] as const;
  return { groupId, members, generationId: -1, leader: '' };
}

export function memberActions(world: World, groups: readonly Group[]): Actions {
  return [
    [6, () => rebalance(world, world.pick(groups))],
    [4, () => sync(world, world.pick(groups))],
    [4, () => heartbeat(world, world.pick(groups))],
    [4, () => leave(world, world.pick(groups))],
  ];
}

/** Draws who a request claims to come from. */
export function identity(world: World, group: Group, member = world.pick(group.members)): Identity {
  const { groupId, generationId } = group;
  const usual = { groupId, generationId, ...member };
  if (member.memberId === '') return { ...usual, memberId: 'stranger' };
  return world.mostly(usual, [
    { ...usual, memberId: 'stranger' },
    ...[-1, generationId - 1, generationId + 1].map((each) => ({ ...usual, generationId: each })),
  ]);
}

/** Version 0 of the consumer protocol's subscription, to one topic. */
function subscription(topic: string): Uint8Array {
  return Uint8Array.of(0, 0, 0, 0, 0, 1, 0, topic.length, ...Buffer.from(topic), 0, 0, 0, 0);
}

function joinRequest(world: World, { groupId }: Group, member: Member): Request<'JoinGroup'> {
  return {
    groupId,
    ...member,
    sessionTimeoutMs: SESSION_MS,
    rebalanceTimeoutMs: SESSION_MS,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: subscription(world.usualTopics[0] ?? '') }],
  };
}

/** Joins, in two steps if the coordinator requires a member id. */
async function join(
  world: World,
  request: Request<'JoinGroup'>,
  call: { readonly version: number; readonly group: string },
): Promise<Response<'JoinGroup'>> {
  const response = await world.send('JoinGroup', request, call);
  if (response.errorCode !== KAFKA_ERROR.MEMBER_ID_REQUIRED) return response;
  return await world.send('JoinGroup', { ...request, memberId: response.memberId }, call);
}

/** One member joins. If that starts a rebalance, the other one rejoins. */
async function rebalance(world: World, group: Group): Promise<void> {
  const [one, two] = group.members;
  const [first, other] = world.pick([group.members, [two, one]]);
  const start = async (member: Member, change: Request<'JoinGroup'>): Promise<() => void> => {
    const version = world.version('JoinGroup', member.groupInstanceId === null ? 0 : 5);
    const call = { version, group: group.groupId, writes: true };
    const request = { ...joinRequest(world, group, member), ...change };
    const response = await join(world, request, call);
    return () => {
      world.record('JoinGroup', request, response, call);
      if (response.errorCode !== 0) return;
      member.memberId = response.memberId;
      group.generationId = response.generationId;
      group.leader = response.leader;
    };
  };
  const restart = first.groupInstanceId === null ? {} : { memberId: '' };
  const change = world.mostly<Request<'JoinGroup'>>(world.pick([{}, restart]), [
    ...[0, 5999, SESSION_MS + 1].map((sessionTimeoutMs) => ({ sessionTimeoutMs })),
    { memberId: 'stranger' },
    { protocols: [] },
    { protocolType: '' },
    { groupId: '' },
    ...(other.memberId === '' ? [] : [{ protocolType: 'other' }, { protocols: [{ name: 'x' }] }]),
  ]);
  const joining = start(first, change);
  const joins = [joining];
  if (other.memberId !== '' && (await isBlocked(world, group, joining))) {
    joins.push(start(other, {}));
  }
  for (const record of await Promise.all(joins)) record();
  if (world.pick([true, true, false])) await sync(world, group);
}

/** Waits until a join has either completed or waits for the other member. */
async function isBlocked(world: World, group: Group, joining: Promise<unknown>): Promise<boolean> {
  const state = { isPending: true };
  void Promise.allSettled([joining]).then(() => (state.isPending = false));
  await waitFor('the join completes or starts a rebalance', TIMEOUT_MS, async () => {
    const request = { groups: [group.groupId] };
    const [found] = (await world.send('DescribeGroups', request, { group: group.groupId })).groups;
    const isWaiting = found?.groupState === 'PreparingRebalance' && found.members.length === 2;
    return isWaiting || !state.isPending;
  });
  return state.isPending;
}

/** The leader goes first, because a follower would wait for it. */
async function sync(world: World, group: Group): Promise<void> {
  const joined = group.members.filter(({ memberId }) => memberId !== '');
  const all = joined.map(({ memberId }, index) => ({
    memberId,
    assignment: Uint8Array.of(index, group.generationId),
  }));
  for (const member of joined[0]?.memberId === group.leader ? joined : joined.toReversed()) {
    const request = {
      ...identity(world, group, member),
      protocolType: 'consumer',
      protocolName: 'range',
      assignments: member.memberId === group.leader ? world.mostly(all, [all.slice(1)]) : [],
    };
    const call = { group: group.groupId, writes: true };
    if ((await world.observe('SyncGroup', request, call)).errorCode !== 0) return;
  }
}

async function heartbeat(world: World, group: Group): Promise<void> {
  await world.observe('Heartbeat', identity(world, group), { group: group.groupId });
}

async function leave(world: World, group: Group): Promise<void> {
  const member = world.pick(group.members);
  const { groupId, memberId, groupInstanceId } = identity(world, group, member);
  const version = world.version('LeaveGroup');
  // An admin client removes a static member by its instance id alone.
  const named = groupInstanceId === null ? memberId : world.pick([memberId, '']);
  const who = version < 3 ? { memberId } : { members: [{ memberId: named, groupInstanceId }] };
  const call = { version, group: groupId, writes: true };
  const { errorCode, members } = await world.observe('LeaveGroup', { groupId, ...who }, call);
  if (errorCode === 0 && members.every((each) => each.errorCode === 0)) member.memberId = '';
}
