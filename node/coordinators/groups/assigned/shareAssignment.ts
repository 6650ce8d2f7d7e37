/**
 * Assigns the partitions of a share group. A Kafka consumer fetches from the leaders of all its
 * partitions at once, and the locks of what it cannot start yet run out. So a member gets no more
 * partitions than from Kafka's SimpleAssignor, and those of as few leaders as possible.
 *
 * Nothing is stored or revoked: locks keep members apart, and outlast an assignment.
 */
import type { Clock } from '../../../../base/system/clock.ts';
import { type PartitionId, partitionKey } from '../../../state/partitionKey.ts';
import { unsealedSegment } from '../../../state/queries.ts';
import type { Metadata } from '../../../state/types.ts';
import type { AssignedMember } from './member.ts';

/** How soon an assignment follows leaders that have moved. */
const REFRESH_MS = 60_000;

type Subscriber = Pick<AssignedMember, 'id' | 'topics'>;

interface LedPartition extends PartitionId {
  readonly leader: number;
}

interface ShareGroupView {
  readonly clock: Clock;
  readonly metadata: Metadata;
}

export class ShareAssignment {
  readonly #view: ShareGroupView;
  readonly #members: () => readonly Subscriber[];
  readonly #told = new WeakMap<Subscriber, string>();
  #latest = { epoch: 0, atMs: 0, byMember: new Map<string, PartitionId[]>() };

  constructor(view: ShareGroupView, members: () => readonly Subscriber[]) {
    this.#view = view;
    this.#members = members;
  }

  /** A member's partitions in an epoch of its group. */
  of({ id }: Subscriber, epoch: number): PartitionId[] {
    const { clock, metadata } = this.#view;
    const atMs = clock.monotonicMs();
    if (epoch !== this.#latest.epoch || atMs - this.#latest.atMs >= REFRESH_MS) {
      const byMember = assignShares(this.#members(), (topic) => partitionsIn(metadata, topic));
      this.#latest = { epoch, atMs, byMember };
    }
    return this.#latest.byMember.get(id) ?? [];
  }

  /** Notes that a member hears of its partitions. @returns whether they are news to it. */
  tell(member: Subscriber, epoch: number): boolean {
    const before = this.#told.get(member);
    const keys = this.of(member, epoch).map(partitionKey).join();
    this.#told.set(member, keys);
    return keys !== before;
  }
}

function partitionsIn(metadata: Metadata, name: string): LedPartition[] {
  const { topicId = 0, partitions = [] } = metadata.topics.get(name) ?? {};
  return partitions.map((_, partition) => {
    const leader = unsealedSegment(metadata, name, partition)?.ensemble[0]?.nodeId ?? 0;
    return { topicId, partition, leader };
  });
}

/** Divides topics among their subscribers. Those with the same subscribers count as one. Pure. */
export function assignShares(
  members: readonly Subscriber[],
  partitionsOf: (topic: string) => readonly LedPartition[],
): Map<string, PartitionId[]> {
  const subscriptions = members.flatMap(({ id, topics }, at) =>
    topics.map((topic) => ({ id, at, topic })),
  );
  const pools = Map.groupBy(
    Map.groupBy(subscriptions, ({ topic }) => topic),
    ([, some]) => some.map(({ at }) => at).join(),
  );
  const assigned = new Map(members.map(({ id }): [string, PartitionId[]] => [id, []]));
  for (const pool of pools.values()) {
    const subscribers = pool[0]?.[1] ?? [];
    const partitions = pool.flatMap(([topic]) => partitionsOf(topic));
    if (partitions.length > subscribers.length) partitions.sort((a, b) => a.leader - b.leader);
    for (const [at, { id }] of subscribers.entries()) {
      for (const { topicId, partition } of partOf(partitions, at, subscribers.length))
        assigned.get(id)?.push({ topicId, partition });
    }
  }
  return assigned;
}

/**
 * The consecutive items of the member at index `at`. Each item is split into equally many slots, at
 * least one per member in total, so members share items only when they outnumber them.
 */
function partOf<T>(items: readonly T[], at: number, memberCount: number): T[] {
  if (items.length === 0) return [];
  const slotsPerItem = Math.ceil(memberCount / items.length);
  const startOf = (member: number): number =>
    Math.floor((member * slotsPerItem * items.length) / memberCount) / slotsPerItem;
  return items.slice(Math.floor(startOf(at)), Math.ceil(startOf(at + 1)));
}
