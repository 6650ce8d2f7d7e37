/** The committed offsets of consumer groups, for `walrus doctor`. */
import { isWalrusError } from '../../base/errors.ts';
import { withStalls } from '../../base/cluster/groupStalls.ts';
import type { GroupFacts } from '../../protocol/admin/doctor/facts.ts';
import type { GroupNames, GroupStatus } from '../../protocol/admin/types.ts';
import { askAdmin } from '../adminPort.ts';
import { mapAtOnce } from '../../base/scheduling/atOnce.ts';

const ASKED_AT_ONCE_MAX = 16;
/** How many groups are looked at: each one asks the leaders of its partitions. */
const GROUPS_COUNT_MAX = 100;

interface GroupSource {
  listGroups(): Promise<readonly string[]>;
  describeConsumerGroup(group: string): Promise<{
    readonly offsets: readonly CommittedOffset[];
    readonly members?: GroupStatus['members'] | undefined;
  }>;
}

/** A missing field is unknown. */
interface CommittedOffset extends Pick<GroupFacts, 'behindMs' | 'isAbandoned'> {
  readonly topic: string;
  readonly partition: number;
  readonly isBelowStart?: boolean | undefined;
  readonly lag?: number | null | undefined;
  readonly unmovedMs?: number | null | undefined;
}

/** Groups from an http port, for when no client port answers. */
export function adminByHttp(address: string): GroupSource {
  return {
    listGroups: async () => ((await askAdmin(address, 'GET', '/groups')) as GroupNames).groups,
    describeConsumerGroup: async (group) => {
      const isDots = /^\.{0,2}$/.test(group); // a URL drops such a path segment
      const path = `/groups${isDots ? '?name=' : '/'}${encodeURIComponent(group)}`;
      const { positions, members } = (await askAdmin(address, 'GET', path)) as GroupStatus;
      return { offsets: positions, members };
    },
  };
}

/** @throws {WalrusError} if the groups cannot be listed. */
export async function groupsOf(admin: GroupSource): Promise<readonly GroupFacts[]> {
  const names = (await admin.listGroups()).slice(0, GROUPS_COUNT_MAX);
  const found = await mapAtOnce(names, ASKED_AT_ONCE_MAX, async (group) => {
    const value = await admin.describeConsumerGroup(group).catch((error: unknown) => {
      if (!isWalrusError(error)) throw error;
      return null; // it may be deleted by now
    });
    return withStalls(value?.offsets ?? [], value?.members?.map(({ reads }) => reads) ?? []).map(
      ({ topic, partition, isBelowStart, lag, unmovedMs, behindMs, stalledMs, isAbandoned }) => ({
        group,
        topic,
        partition,
        isBelowStart: isBelowStart === true,
        lag: lag ?? null,
        unmovedMs: unmovedMs ?? null,
        behindMs,
        stalledMs,
        isAbandoned,
      }),
    );
  });
  return found.flat();
}
