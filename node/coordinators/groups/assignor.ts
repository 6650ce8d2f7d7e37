/**
 * Shares out partitions among the members of a group, evenly and with as few moves as possible.
 * What has to move is given to nobody at first: its reader learns that it has to stop, and joins
 * again without it. Only then somebody else gets it. So no partition has two readers, and all
 * others are read on. Pure.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { Share } from '../../../protocol/client/joinGroup.ts';

/** What a member wants, and what it has. */
export interface Assignee {
  readonly memberId: string;
  readonly topics: readonly string[];
  /** If several members say that they read a partition, the first one keeps it. */
  readonly reading: Share;
}

type Partition = Share[number];

/** What a member is to read in the end. */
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
    const ofTopic = this.#byTopic.get(partition.topic) ?? [];
    this.#byTopic.set(partition.topic, ofTopic);
    ofTopic.push(partition);
    this.count += 1;
  }

  all(): Share {
    return [...this.#byTopic.values()].flat();
  }

  /** Of which topic a partition would best go to another member; undefined if it reads none. */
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
 * @param countOf - How many partitions a topic has.
 * @returns what each member may read now, by its id.
 */
export function assignPartitions(
  members: readonly Assignee[],
  countOf: (topic: string) => number,
): ReadonlyMap<string, Share> {
  const targets = members.map((member) => new Target(member));
  const readers = readersOf(members, countOf);
  const byId = new Map(targets.map((target) => [target.memberId, target]));
  const free: Partition[] = [];
  for (const topic of new Set(members.flatMap(({ topics }) => topics))) {
    for (let partition = 0; partition < countOf(topic); partition += 1) {
      const reader = byId.get(readers.get(keyOf({ topic, partition })) ?? '');
      if (reader === undefined) free.push({ topic, partition });
      else reader.add({ topic, partition });
    }
  }
  for (const partition of free) poorest(targets, partition.topic).add(partition);
  even(targets);
  const mayRead = (memberId: string, partition: Partition): boolean =>
    (readers.get(keyOf(partition)) ?? memberId) === memberId;
  return new Map(
    targets.map((target) => [
      target.memberId,
      target.all().filter((partition) => mayRead(target.memberId, partition)),
    ]),
  );
}

function keyOf({ topic, partition }: Partition): string {
  return `${topic}/${partition}`;
}

/** Who reads each partition now, if it still wants the topic. */
function readersOf(
  members: readonly Assignee[],
  countOf: (topic: string) => number,
): ReadonlyMap<string, string> {
  const readers = new Map<string, string>();
  for (const { memberId, topics, reading } of members) {
    for (const partition of reading) {
      const isThere = partition.partition < countOf(partition.topic);
      const key = keyOf(partition);
      if (isThere && topics.includes(partition.topic) && !readers.has(key)) {
        readers.set(key, memberId);
      }
    }
  }
  return readers;
}

/** The member with the fewest partitions, and among these the one with the fewest of the topic. */
function poorest(targets: readonly Target[], topic: string): Target {
  const rank = (target: Target): number => target.count + target.countOf(topic) / 2 ** 32;
  return targets
    .filter((target) => target.topics.has(topic))
    .reduce((best, target) => (rank(target) < rank(best) ? target : best));
}

/** Moves partitions from those with more to those with less. Each move makes them more even. */
function even(targets: readonly Target[]): void {
  const open = new Set(targets);
  while (open.size > 0) {
    const poor = [...open].reduce((least, each) => (each.count < least.count ? each : least));
    const rich = targets
      .filter(({ count }) => count > poor.count + 1)
      .sort((a, b) => b.count - a.count);
    // Who can get no more now cannot get more later, either.
    if (!rich.some((each) => each.giveTo(poor))) open.delete(poor);
  }
}
