/**
 * A cooperative sticky assignor: balances partitions across members with as few moves as possible.
 * A partition that must move stays unassigned until its owner has revoked it and rejoined. So no
 * partition ever has two owners, and the others are consumed without a pause. Pure.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { MemberPartitions } from '../../../protocol/client/joinGroup.ts';

/** A member's subscription and the partitions that it owns. */
export interface Assignee {
  readonly memberId: string;
  readonly topics: readonly string[];
  /** If several members claim a partition, the first one keeps it. */
  readonly reading: MemberPartitions;
}

type Partition = MemberPartitions[number];

/** A member's target assignment. */
class Target {
  readonly memberId: string;
  readonly topics: ReadonlySet<string>;
  readonly #byTopic = new Map<string, Partition[]>();
  count = 0;

  constructor({ memberId, topics }: Assignee) {
    this.memberId = memberId;
    this.topics = new Set(topics);
  }

  countOf(topic: string): number {
    return this.#byTopic.get(topic)?.length ?? 0;
  }

  add(partition: Partition): void {
    this.#byTopic.getOrInsertComputed(partition.topic, () => []).push(partition);
    this.count += 1;
  }

  all(): MemberPartitions {
    return [...this.#byTopic.values()].flat();
  }

  /** The best topic to move a partition from; undefined if `other` subscribes to none of them. */
  #topicFor(other: Target): string | undefined {
    const surplus = (topic: string): number => this.countOf(topic) - other.countOf(topic);
    return [...this.#byTopic.keys()]
      .filter((topic) => other.topics.has(topic) && this.countOf(topic) > 0)
      .reduce<string | undefined>(
        (best, topic) => (best === undefined || surplus(topic) > surplus(best) ? topic : best),
        undefined,
      );
  }

  /** @returns whether there was a partition that the other member may read. */
  giveTo(other: Target): boolean {
    const topic = this.#topicFor(other);
    if (topic === undefined) return false;
    other.add(assertDefined(this.#byTopic.get(topic)?.pop(), 'The topic has a partition here'));
    this.count -= 1;
    return true;
  }
}

/**
 * @param countOf - Returns a topic's partition count.
 * @returns the assignments for this generation, by member id.
 */
export function assignPartitions(
  members: readonly Assignee[],
  countOf: (topic: string) => number,
): ReadonlyMap<string, MemberPartitions> {
  const owners = ownersOf(members, countOf);
  return new Map(
    [...balancedTargets(members, countOf)].map(([memberId, share]) => [
      memberId,
      share.filter((partition) => (owners.get(keyOf(partition)) ?? memberId) === memberId),
    ]),
  );
}

/** Returns what each member has once all moves are done, by member id. */
export function balancedTargets(
  members: readonly Assignee[],
  countOf: (topic: string) => number,
): ReadonlyMap<string, MemberPartitions> {
  const targets = members.map((member) => new Target(member));
  const owners = ownersOf(members, countOf);
  const byId = new Map(targets.map((target) => [target.memberId, target]));
  const free: Partition[] = [];
  for (const topic of new Set(members.flatMap(({ topics }) => topics))) {
    for (let partition = 0; partition < countOf(topic); partition += 1) {
      const owner = byId.get(owners.get(keyOf({ topic, partition })) ?? '');
      if (owner === undefined) free.push({ topic, partition });
      else owner.add({ topic, partition });
    }
  }
  for (const partition of free) leastLoaded(targets, partition.topic).add(partition);
  balance(targets);
  return new Map(targets.map((target) => [target.memberId, target.all()]));
}

function keyOf({ topic, partition }: Partition): string {
  return `${topic}/${partition}`;
}

/** The current owner of each partition, if it still subscribes to the topic. */
function ownersOf(
  members: readonly Assignee[],
  countOf: (topic: string) => number,
): ReadonlyMap<string, string> {
  const owners = new Map<string, string>();
  for (const { memberId, topics, reading } of members) {
    for (const partition of reading) {
      const exists = partition.partition < countOf(partition.topic);
      const key = keyOf(partition);
      if (exists && topics.includes(partition.topic) && !owners.has(key)) {
        owners.set(key, memberId);
      }
    }
  }
  return owners;
}

/** The member with the fewest partitions, and among these the one with the fewest of the topic. */
function leastLoaded(targets: readonly Target[], topic: string): Target {
  const rank = (target: Target): number => target.count + target.countOf(topic) / 2 ** 32;
  return targets
    .filter((target) => target.topics.has(topic))
    .reduce((best, target) => (rank(target) < rank(best) ? target : best));
}

/** Moves partitions to the least loaded members. Every move reduces the imbalance. */
function balance(targets: readonly Target[]): void {
  const open = new Set(targets);
  while (open.size > 0) {
    const recipient = [...open].reduce((least, each) => (each.count < least.count ? each : least));
    const donors = targets
      .filter(({ count }) => count > recipient.count + 1)
      .sort((a, b) => b.count - a.count);
    // A member that cannot receive a partition now cannot receive one later.
    if (!donors.some((each) => each.giveTo(recipient))) open.delete(recipient);
  }
}
