/** The backlog of share partitions: their stored progress, and the ends that their leaders give. */
import { orNull } from '../../../base/orNull.ts';
import { type Offset, logIndex, offset } from '../../../base/units.ts';
import type { QueuePartition } from '../../../protocol/client/queues.ts';
import type { Unread } from '../../../protocol/peer/lag.ts';
import type { OffsetLookup } from '../../log/read/offsetLookup.ts';
import type { Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { countWithoutHoles } from '../../state/gaps.ts';
import { nextReadable } from '../../state/queries.ts';
import { type ShareProgress, countRedrivable, startOffsetOf } from '../../state/shares.ts';
import type { Metadata } from '../../state/types.ts';
import { type ShareConfigs, shareConfigsOf } from '../groups/groupConfigs.ts';
import { UnreadRecords, lagStartOf } from '../lag/unreadRecords.ts';
import { tallyOf } from './tally.ts';

export interface BacklogServices {
  readonly context: ServerContext<'rpc'>;
  readonly router: Router;
  readonly offsets: OffsetLookup;
}

/** An offset in a share partition. */
type Place = ShareProgress & { readonly offset: Offset };

/** What a partition's leader has said. */
interface Findings {
  /** When the oldest unfinished record was appended. */
  readonly oldestMs: number | undefined;
  /** Where the queue has got to, and what follows there. */
  readonly next: Place;
  readonly after: Unread | null;
}

/** The records that a queue has not looked at. */
interface UnreadJobs {
  readonly count: number;
  /** Those whose delivery delay is over; null if that is unknown. */
  readonly dueCount: number | null;
  readonly overdueMs: number;
}

/** Describes share partitions, in the given order. */
export async function backlogOf(
  services: BacklogServices,
  shares: readonly ShareProgress[],
): Promise<QueuePartition[]> {
  const { context, router } = services;
  const { metadata } = router;
  const placeAt = (share: ShareProgress, at: number): Place => ({
    ...share,
    offset: nextReadable(metadata, share, offset(at)),
  });
  const starts = shares.map((each) => placeAt(each, startOffsetOf(each)));
  const nexts = shares.map((each) => placeAt(each, each.waiting?.countedTo ?? each.nextOffset));
  const found = await new UnreadRecords(context, router).after([...starts, ...nexts]);
  return await Promise.all(
    starts.map((share, at) =>
      describe(services, share, {
        oldestMs: found[at]?.oldestMs,
        next: nexts[at] ?? share,
        after: found[shares.length + at] ?? null,
      }),
    ),
  );
}

async function describe(
  services: BacklogServices,
  share: Place,
  { oldestMs, next, after }: Findings,
): Promise<QueuePartition> {
  const configs = shareConfigsOf(services.router.metadata, share.group);
  const nowMs = services.context.clock.wallMs();
  const { due, total, ...tally } = tallyOf(share, configs, nowMs);
  const known = {
    topic: share.topic,
    partition: share.partition,
    startOffset: share.offset,
    ...tally,
    failed: share.failures?.count ?? 0,
    redrivable: countRedrivable(share),
  };
  if (after === null) return { ...known, backlog: null, oldestAgeMs: null, ready: null };
  const unread = await countUnread(services, next, after, configs);
  const backlog = total + unread.count;
  const ageMs = oldestMs === undefined ? null : Math.max(0, Math.round(nowMs - oldestMs));
  const ready = unread.dueCount === null ? null : tally.locked + due + unread.dueCount;
  return {
    ...known,
    backlog,
    oldestAgeMs: backlog === 0 ? 0 : ageMs,
    ready: configs.isPaused ? tally.locked : ready,
    waiting: tally.waiting + unread.count - (unread.dueCount ?? unread.count),
    overdueMs: Math.max(tally.overdueMs, unread.overdueMs),
  };
}

async function countUnread(
  { context, router, offsets }: BacklogServices,
  next: Place,
  unread: Unread,
  { delayMs }: ShareConfigs,
): Promise<UnreadJobs> {
  const { topic, partition } = next;
  const from = lagStartOf(next.offset, unread);
  const countTo = (to: Offset): number =>
    to <= from ? 0 : countWithoutHoles(router.metadata, next, { from, to });
  const count = countTo(unread.endOffset);
  const dueMs = Math.floor(context.clock.wallMs() - delayMs);
  const overdueMs = count === 0 ? 0 : Math.max(0, dueMs - (unread.oldestMs ?? dueMs));
  if (delayMs === 0 || count === 0) return { count, dueCount: count, overdueMs };
  const at = { type: 'time', timestampMs: Math.max(0, dueMs + 1) } as const;
  const end = await orNull(offsets.list({ topic, partition, at }));
  // An earlier record with a wrong timestamp must not hide those that are due.
  const leastCount = Number(overdueMs > 0);
  const dueCount = end && Math.min(count, Math.max(leastCount, countTo(end.offset)));
  return { count, dueCount, overdueMs };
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
