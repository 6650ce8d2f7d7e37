/** The backlog of share partitions: their stored progress, and the ends that their leaders give. */
import { logIndex, offset } from '../../../base/units.ts';
import type { QueuePartition } from '../../../protocol/client/queues.ts';
import type { Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { countWithoutHoles } from '../../state/gaps.ts';
import { nextReadable } from '../../state/queries.ts';
import {
  type PendingRange,
  type ShareProgress,
  countRedrivable,
  startOffsetOf,
} from '../../state/shares.ts';
import type { Metadata } from '../../state/types.ts';
import { UnreadRecords, lagStartOf } from '../lag/unreadRecords.ts';
import { isLocked } from './shareWindow.ts';

/** Describes share partitions, in the given order. */
export async function backlogOf(
  context: ServerContext,
  router: Router,
  shares: readonly ShareProgress[],
): Promise<QueuePartition[]> {
  const { metadata } = router;
  const starts = shares.map((each) => ({
    ...each,
    offset: nextReadable(metadata, each, offset(startOffsetOf(each))),
  }));
  const unread = await new UnreadRecords(context, router).after(starts);
  return starts.map((share, at) => {
    const { topic, partition, pending, nextOffset } = share;
    const countOf = (isMet: (range: PendingRange) => boolean): number =>
      pending.filter(isMet).reduce((sum, { count }) => sum + count, 0);
    const known = {
      topic,
      partition,
      startOffset: share.offset,
      locked: countOf(isLocked),
      retrying: countOf(({ state }) => state === 'Waiting'),
      awaitingDeadLetter: countOf(({ state }) => state === 'Dead'),
      failed: share.failures?.count ?? 0,
      redrivable: countRedrivable(share),
    };
    const { endOffset: to, oldestMs } = unread[at] ?? {};
    if (to === undefined) return { ...known, backlog: null, oldestAgeMs: null };
    const from = lagStartOf(nextReadable(metadata, share, offset(nextOffset)), unread[at]);
    const backlog = countOf(() => true) + countWithoutHoles(metadata, share, { from, to });
    const ageMs =
      oldestMs === undefined ? null : Math.max(0, Math.round(context.clock.wallMs() - oldestMs));
    return { ...known, backlog, oldestAgeMs: backlog === 0 ? 0 : ageMs };
  });
}

/** A group's share partitions in order, including those added to its topics while no worker ran. */
export function sharesWithAdded({ shares, topics }: Metadata, group: string): ShareProgress[] {
  const unread = { changedAt: logIndex(0), writeId: '', nextOffset: 0, pending: [] };
  return [...new Set(shares.ofGroup(group).map(({ topic }) => topic))]
    .sort()
    .flatMap((topic) =>
      (topics.get(topic)?.partitions ?? []).map(
        (_, partition) =>
          shares.get({ group, topic, partition }) ?? { group, topic, partition, ...unread },
      ),
    );
}
