/**
 * The committed offsets of all groups, and their size. A snapshot does not copy them: a group is
 * copied when it first changes afterwards, so idle groups cost nothing.
 */
import { assertDefined } from '../../base/assert.ts';
import { offset } from '../../base/units.ts';
import type { GroupOffset, OffsetsByTopic } from './types.ts';

/** What each takes in a snapshot besides its text, roughly. The limits count with these. */
const GROUP_BYTES = 64;
const TOPIC_BYTES = 8;
const OFFSET_BYTES = 32;

type ByTopic = Map<string, Map<number, GroupOffset>>;

/** Names a committed offset. */
export interface OffsetKey {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
}

/** A committed offset without what is derived from it. */
export type OffsetValue = Omit<GroupOffset, 'offset'>;

export class GroupOffsets {
  readonly #byGroup = new Map<string, ByTopic>();
  /** The groups that no snapshot refers to. */
  #unshared = new Set<ByTopic>();
  #sizeBytes = 0;

  /** Has no empty groups or topics. */
  get byGroup(): ReadonlyMap<string, OffsetsByTopic> {
    return this.#byGroup;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Returns all groups as they are now. Later changes do not affect the result. */
  snapshot(): (readonly [string, OffsetsByTopic])[] {
    this.#unshared = new Set();
    return [...this.#byGroup];
  }

  set({ group, topic, partition }: OffsetKey, value: OffsetValue): void {
    const byTopic = this.#writable(group);
    let offsets = byTopic.get(topic);
    if (offsets === undefined) {
      offsets = new Map();
      byTopic.set(topic, offsets);
      this.#sizeBytes += TOPIC_BYTES + topic.length;
    }
    this.#sizeBytes += sizeOf(value) - sizeOf(offsets.get(partition));
    const { rawOffset, leaderEpoch, changedAt, text, firstPartitionCount } = value;
    const next = rawOffset < 0 ? undefined : offset(rawOffset);
    const committed = {
      offset: next,
      rawOffset,
      leaderEpoch,
      changedAt,
      text,
      firstPartitionCount,
    };
    offsets.set(partition, value.isCopied === true ? { ...committed, isCopied: true } : committed);
  }

  /**
   * Deletes a group's offset in one partition or, without one, in the whole topic.
   * @returns whether there was any.
   */
  delete(group: string, topic: string, partition?: number): boolean {
    const known = this.#byGroup.get(group)?.get(topic);
    if (known === undefined || (partition !== undefined && !known.has(partition))) return false;
    const byTopic = this.#writable(group);
    const offsets = assertDefined(byTopic.get(topic), 'A copy must have the same topics');
    for (const each of partition === undefined ? offsets.keys() : [partition]) {
      this.#sizeBytes -= sizeOf(offsets.get(each));
      offsets.delete(each);
    }
    if (offsets.size > 0) return true;
    byTopic.delete(topic);
    this.#sizeBytes -= TOPIC_BYTES + topic.length;
    if (byTopic.size > 0) return true;
    this.#byGroup.delete(group);
    this.#unshared.delete(byTopic);
    this.#sizeBytes -= GROUP_BYTES + group.length;
    return true;
  }

  #writable(group: string): ByTopic {
    const known = this.#byGroup.get(group);
    if (known === undefined) this.#sizeBytes += GROUP_BYTES + group.length;
    else if (this.#unshared.has(known)) return known;
    const copy: ByTopic = new Map();
    for (const [topic, offsets] of known ?? []) copy.set(topic, new Map(offsets));
    this.#byGroup.set(group, copy);
    this.#unshared.add(copy);
    return copy;
  }
}

function sizeOf(value: OffsetValue | undefined): number {
  return value === undefined ? 0 : OFFSET_BYTES + value.text.length;
}
