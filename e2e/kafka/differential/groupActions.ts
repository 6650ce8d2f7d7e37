/** Random requests about groups and their committed offsets. */
import { identity, memberActions, newGroup } from './memberActions.ts';
import type { Group } from './memberActions.ts';
import type { Actions, World } from './world.ts';

export function groupActions(world: World): Actions {
  const odd = world.pick(['billing:v2', 'my app', 'a/../b?c#%', 'é\n"😀', 'x'.repeat(1000)]);
  const live = ['g', odd].map((name) => newGroup(world, world.prefix + name));
  const groups = [...live, newGroup(world, `${world.prefix}no-members`)];
  const groupId = (): string => world.pick(groups).groupId;
  const actions: Actions = [
    ...memberActions(world, live),
    [10, () => commit(world, world.pick(groups))],
    [7, () => fetchOffsets(world, groupId())],
    [2, () => deleteOffsets(world, groupId())],
    [4, () => describe(world, groupId())],
    [2, () => deleteGroup(world, groupId())],
    [2, () => list(world)],
  ];
  return actions.map(([weight, action]) => [weight, () => expire(world, groups).then(action)]);
}

/**
 * Deletes the groups that have neither members nor offsets. Both systems expire them, each at a
 * time of its own, and no result may depend on timing.
 */
async function expire(world: World, groups: readonly Group[]): Promise<void> {
  for (const { groupId: group, members } of groups) {
    if (members.some(({ memberId }) => memberId !== '')) continue;
    const request = { groupId: group, topics: null };
    const { topics } = await world.send('OffsetFetch', request, { group, version: 7 });
    if (topics.length === 0) await world.send('DeleteGroups', { groupsNames: [group] }, { group });
  }
}

async function commit(world: World, group: Group): Promise<void> {
  const place = world.place();
  const outsider = { groupId: group.groupId, generationId: -1, memberId: '' };
  const hasMembers = group.members.some(({ memberId }) => memberId !== '');
  const member = identity(world, group);
  const { generationId, ...who } = world.mostly(hasMembers ? member : outsider, [member, outsider]);
  const long = ['m'.repeat(4096), 'é'.repeat(4096), 'm'.repeat(4097)];
  const partition = {
    partitionIndex: place.partition,
    committedOffset: world.offset(place),
    committedLeaderEpoch: world.pick([-1, 0, 7]),
    committedMetadata: world.mostly(world.pick(['', null, 'note']), long),
  };
  const topics = [{ name: place.name, partitions: [partition] }];
  const request = { ...who, generationIdOrMemberEpoch: generationId, topics };
  await world.observe('OffsetCommit', request, { group: group.groupId, writes: true });
}

async function fetchOffsets(world: World, groupId: string): Promise<void> {
  const { name, partition } = world.place();
  const topics = world.pick([null, null, [], [{ name, partitionIndexes: [partition] }]]);
  const version = world.version('OffsetFetch', topics === null ? 2 : 0);
  const request = version < 8 ? { groupId, topics } : { groups: [{ groupId, topics }] };
  await world.observe('OffsetFetch', request, { version, group: groupId });
}

async function deleteOffsets(world: World, groupId: string): Promise<void> {
  const { name, partition } = world.place();
  const topics = [{ name, partitions: [{ partitionIndex: partition }] }];
  await world.observe('OffsetDelete', { groupId, topics }, { group: groupId, writes: true });
}

async function describe(world: World, group: string): Promise<void> {
  const request = { groups: [group], includeAuthorizedOperations: world.pick([false, true]) };
  await world.observe('DescribeGroups', request, { group });
}

async function deleteGroup(world: World, group: string): Promise<void> {
  await world.observe('DeleteGroups', { groupsNames: [group] }, { group, writes: true });
}

/** Each node lists the groups that it coordinates. */
async function list(world: World): Promise<void> {
  const version = world.version('ListGroups');
  const request = {
    statesFilter: world.pick([[], [], ['Stable'], ['empty'], ['none']]),
    typesFilter: world.pick([[], ['Classic'], ['consumer']]),
  };
  const responses = await Promise.all(
    world.target.addresses.map((address) =>
      world.send('ListGroups', request, { version, address }),
    ),
  );
  const groups = responses.flatMap((each) => each.groups);
  const merged = {
    throttleTimeMs: 0,
    errorCode: responses.find(({ errorCode }) => errorCode !== 0)?.errorCode ?? 0,
    groups: groups.filter(({ groupId }) => groupId.startsWith(world.prefix)),
  };
  world.record('ListGroups', request, merged, { version });
}
