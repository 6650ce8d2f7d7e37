/**
 * Where a group starts in a topic, if that is not at the earliest record.
 *
 * `from` applies to the partitions without an offset that the topic had at the group's first commit
 * in it. One that was added later is read from its beginning. A reader's first commit is preceded
 * by one of these starts, which is conditional, and so overwrites no other reader's progress.
 */
import { isWalrusError } from '../../base/errors.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { CommitPositionsRequest, NewOffset } from '../../protocol/client/commitPositions.ts';
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';
import type { OffsetPosition } from '../../protocol/client/listOffsets.ts';
import type { ConnectionPool } from '../net/pool.ts';
import {
  type LookupSettings,
  committedOffsets,
  isStaged,
  listCommitted,
  startOf,
} from './lookups.ts';

/** A conflict without a new offset means that some group's offsets were deleted just then. */
const CONFLICT_COUNT_MAX = 10;

interface Settings extends LookupSettings {
  readonly group: string;
  /** Whether the reader has joined the group by the time it commits. */
  readonly isMember: boolean;
  /** Of a consumer that reads only these. Others may have another `from`. */
  readonly partitions?: readonly number[] | undefined;
}

export class GroupStarts {
  readonly #pool: Pick<ConnectionPool, 'call'>;
  readonly #settings: Settings;
  /** By topic and partition. */
  readonly #starts = new Map<string, ReadonlyMap<number, Offset>>();
  readonly #uncommitted = new Set<string>();

  constructor(pool: Pick<ConnectionPool, 'call'>, settings: Settings) {
    this.#pool = pool;
    this.#settings = settings;
  }

  /**
   * Call it before reading the committed offsets, which take precedence.
   * @param counts - The number of partitions of each topic.
   */
  async find(counts: ReadonlyMap<string, number>, at: OffsetPosition): Promise<void> {
    if (at.type === 'earliest') return;
    const { group, partitions, requestTimeoutMs } = this.#settings;
    const committed = await listCommitted(this.#pool, group, requestTimeoutMs);
    const byTopic = Map.groupBy(committed, ({ topic }) => topic);
    for (const [topic, count] of counts) {
      const offsets = byTopic.get(topic);
      // If the cluster does not know, any partition may be new, so none is skipped.
      const firstCount = offsets === undefined ? count : (offsets[0]?.firstPartitionCount ?? 0);
      const started = new Set(offsets?.map(({ partition }) => partition));
      const starts = new Map<number, Offset>();
      for (const partition of partitions ?? Array(count).keys()) {
        if (partition >= firstCount || started.has(partition)) continue;
        starts.set(partition, await startOf(this.#pool, { topic, partition, at }, this.#settings));
      }
      if (starts.size === 0) continue;
      this.#starts.set(topic, starts);
      this.#uncommitted.add(topic);
    }
  }

  /** The start of a partition without a committed offset; undefined for its beginning. */
  of({ topic, partition }: TopicPartition): Offset | undefined {
    return this.#starts.get(topic)?.get(partition);
  }

  /** Call it before offsets in these topics are committed or staged. */
  async commit(topics: readonly Pick<NewOffset, 'topic' | 'topicId'>[]): Promise<void> {
    for (const { topic, topicId } of this.#uncommitted.size === 0 ? [] : topics) {
      if (!this.#uncommitted.has(topic)) continue;
      const starts = this.#starts.get(topic) ?? [];
      await this.#commitFirst(
        [...starts].map(([partition, offset]) => ({ topic, topicId, partition, offset })),
      );
      this.#uncommitted.delete(topic);
    }
  }

  async #commitFirst(offsets: readonly NewOffset[]): Promise<void> {
    for (let count = 1; ; count += 1) {
      try {
        await this.#commitMissing(offsets);
        return;
      } catch (error) {
        if (isStaged(error) || this.#isRejectedByOldNode(error)) return;
        if (!isWalrusError(error, 'CONFLICT') || count === CONFLICT_COUNT_MAX) throw error;
      }
    }
  }

  async #commitMissing(starts: readonly NewOffset[]): Promise<void> {
    const { group, isMember, requestTimeoutMs: timeoutMs } = this.#settings;
    const partitions = starts.map(({ topic, partition }) => ({ topic, partition }));
    const known = await committedOffsets(this.#pool, { group, partitions }, timeoutMs);
    const offsets = starts.filter((_, index) => known.offsets[index]?.offset === undefined);
    if (offsets.length === 0) return;
    const request = { group, unchangedSince: known.metadataEpoch, offsets, isGroupStart: isMember };
    const retry = ({ code }: WalrusError): CommitPositionsRequest | null =>
      code === 'CONFLICT' ? null : request;
    await this.#pool.call(APIS.CommitPositions, request, { timeoutMs, retry });
  }

  /** A node of 0.10.0 does not know `isGroupStart`. Each member then commits its own starts. */
  #isRejectedByOldNode(error: unknown): boolean {
    return (
      this.#settings.isMember && isWalrusError(error) && error.details['problem'] === 'NOT_EMPTY'
    );
  }
}
