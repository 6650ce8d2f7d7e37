/** Consumer groups and their committed offsets. */
import { within } from '../../../../base/scheduling/within.ts';
import { GROUP, GROUPS, RESET } from '../../../../protocol/http/groups.ts';
import type { Group } from '../../../../protocol/http/groups.ts';
import { count, optional, string } from '../../../../protocol/http/schema.ts';
import { orNull } from '../../../../base/orNull.ts';
import type { Call } from '../call.ts';
import { GROUP_NAME, partitionsOf } from '../names.ts';
import { route } from '../route.ts';
import { RESET_REQUEST, checkEmpty, resetOffsets } from './groupReset.ts';

/** Describing a group asks the leaders of its partitions. */
const DESCRIBED_COUNT_MAX = 100;
/** How many partitions without a committed offset are looked up, and for how long. */
const UNCOMMITTED_COUNT_MAX = 200;
const UNCOMMITTED_MS_MAX = 2000;
const NAMED = { group: GROUP_NAME };

export const GROUP_ROUTES = {
  listGroups: route({
    method: 'GET',
    path: '/groups',
    summary: 'Lists consumer groups by name, 100 at a time, with their lag.',
    params: {
      search: optional(string, 'A part of the name, in any case.'),
      skip: optional(count, 'How many groups to leave out.'),
    },
    response: GROUPS,
    async handle(call, { search = '', skip = 0 }) {
      const { groups } = await call.services.groups.list(call.principal);
      const names = groups.filter((name) => name.toLowerCase().includes(search.toLowerCase()));
      return {
        total: names.length,
        groups: (await describeFirst(call, names.slice(skip))).map(
          ({ name, redrives, lag, members, offsets }) => ({
            name,
            redrives,
            lag,
            memberCount: members?.length ?? null,
            topics: topicsOf({ members, offsets }),
          }),
        ),
      };
    },
  }),
  describeGroup: route({
    method: 'GET',
    path: '/groups/{group}',
    summary: 'Describes the members, committed offsets and lag of a group.',
    params: NAMED,
    response: GROUP,
    async handle(call, { group }) {
      const described = await describe(call, group);
      const lookup = orNull(uncommittedOf(call, described));
      const isInTime = await within(call.services.context.clock, UNCOMMITTED_MS_MAX, lookup);
      const uncommitted = isInTime ? await lookup : null;
      return { ...described, ...(uncommitted && { uncommitted }) };
    },
  }),
  resetOffsets: route({
    method: 'POST',
    path: '/groups/{group}/reset',
    summary: 'Sets or previews the committed offsets of a group without members.',
    params: NAMED,
    body: RESET_REQUEST,
    response: RESET,
    handle: (call, { group }, body) => resetOffsets(call, group, body),
  }),
  deleteGroup: route({
    method: 'DELETE',
    path: '/groups/{group}',
    summary: 'Deletes a group without members.',
    params: NAMED,
    async handle(call, { group }) {
      await checkEmpty(call, group);
      await call.services.groups.delete(call.principal, group);
    },
  }),
};

/** Describes the first of some groups, as far as the principal may and the cluster can. */
function describeFirst(call: Call, names: readonly string[]): Promise<Group[]> {
  return Promise.all(
    names.slice(0, DESCRIBED_COUNT_MAX).map(async (name) => {
      // Otherwise, the audit log would show denials of requests that nobody made.
      const isAllowed = call.services.access.operations(call.principal, 'group', name).length > 0;
      const described = isAllowed ? await orNull(describe(call, name)) : null;
      return described ?? { name, lag: null, members: null, offsets: [] };
    }),
  );
}

async function describe({ services, principal }: Call, name: string): Promise<Group> {
  const { offsets, members } = await services.groups.describe(principal, name);
  const isKnown = offsets.length > 0 && offsets.every(({ lag }) => lag !== undefined);
  return {
    name,
    redrives: services.deadLetters.queueOf(principal, name),
    lag: isKnown ? offsets.reduce((sum, { lag = 0 }) => sum + lag, 0) : null,
    members:
      members?.map(({ memberId, clientName, address, reads }) => ({
        memberId,
        clientName,
        address,
        assignment: reads,
      })) ?? null,
    offsets: offsets.map(
      ({
        topic,
        partition,
        offset,
        isBelowStart,
        endOffset = null,
        lag = null,
        behindMs,
        unmovedMs = null,
        isAbandoned,
      }) => ({
        topic,
        partition,
        offset,
        isBelowStart,
        highWatermark: endOffset,
        lag,
        behindMs: behindMs === undefined ? null : Math.round(behindMs),
        unmovedMs,
        isAbandoned,
      }),
    ),
  };
}

function topicsOf({ members, offsets }: Pick<Group, 'members' | 'offsets'>): string[] {
  const assigned = members?.flatMap(({ assignment }) => assignment) ?? [];
  return [...new Set([...offsets, ...assigned].map(({ topic }) => topic))];
}

/** A consumer that fails on its first record never commits, so its lag alone would look fine. */
async function uncommittedOf(
  { services, principal }: Call,
  group: Group,
): Promise<Group['uncommitted']> {
  const committed = new Set(group.offsets.map(({ topic, partition }) => `${topic}/${partition}`));
  const partitions = await Promise.all(
    topicsOf(group).map(async (topic) =>
      partitionsOf(await services.topics.view(principal, topic).find(), undefined)
        .filter((partition) => !committed.has(`${topic}/${partition}`))
        .map((partition) => ({ topic, partition })),
    ),
  );
  const counted = await Promise.all(
    partitions
      .flat()
      .slice(0, UNCOMMITTED_COUNT_MAX)
      .map(async (name) => {
        const lookup = services.fetch.offsets(principal, name);
        const { offset: start } = await lookup.at({ type: 'earliest' });
        return { ...name, recordCount: lookup.count(start, await lookup.stable()) };
      }),
  );
  return counted.filter(({ recordCount }) => recordCount > 0);
}
