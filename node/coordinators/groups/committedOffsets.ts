/** Committed offsets of groups: CommitPositions, FetchPositions, DeleteGroup and ListGroups. */
import { assert } from '../../../base/assert.ts';
import { WalrusError } from '../../../base/errors.ts';
import { quoted } from '../../../base/text/quoting.ts';
import { logIndex } from '../../../base/units.ts';
import type {
  CommitPositionsRequest,
  CommitPositionsResponse,
} from '../../../protocol/client/commitPositions.ts';
import type {
  FetchPositionsRequest,
  FetchPositionsResponse,
  FetchedOffset,
  TopicPartition,
} from '../../../protocol/client/fetchPositions.ts';
import type { ListGroupsResponse } from '../../../protocol/client/listGroups.ts';
import { SHARED_GROUP } from '../../../protocol/topicName.ts';
import type { StandaloneCommit } from '../../state/commands.ts';
import { hasGroup } from '../../state/groupQueries.ts';
import { reasonOf } from './offsetCommitter.ts';
import type { OffsetCommitter } from './offsetCommitter.ts';
import type { Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<'metadata'>;

export class CommittedOffsets {
  readonly #context: Context;
  readonly #router: Router;
  readonly #committer: OffsetCommitter;

  constructor(context: Context, router: Router, committer: OffsetCommitter) {
    this.#context = context;
    this.#router = router;
    this.#committer = committer;
  }

  /**
   * Commits offsets atomically.
   * @throws {WalrusError} TOO_LARGE, or the error of the first rejected offset, such as CONFLICT,
   *   TOPIC_NOT_FOUND, PARTITION_NOT_FOUND or LIMIT_REACHED.
   */
  async commit(request: CommitPositionsRequest): Promise<CommitPositionsResponse> {
    const { group, unchangedSince, offsets } = request;
    const commit: StandaloneCommit = {
      group,
      ...(unchangedSince === undefined ? {} : { unchangedSince: logIndex(unchangedSince) }),
      offsets,
    };
    const outcome = await this.#committer.commit(offsets.length, () => commit);
    assert(outcome !== null, 'This commit is never withdrawn');
    const { index: metadataEpoch, rejection } = outcome;
    if (rejection === null) return { metadataEpoch };
    const { topic, partition } = offsets[rejection.position] ?? { topic: '', partition: 0 };
    const message = `Cannot commit the offset of group ${quoted(group)} in ${topic}/${partition}`;
    const details = { topic, partition, metadataEpoch };
    throw new WalrusError(rejection.code, `${message}: ${reasonOf(rejection.code)}`, { details });
  }

  /**
   * Returns committed offsets, including those just committed through other nodes.
   * @throws {WalrusError} GROUP_NOT_FOUND if all offsets are requested and there are none.
   */
  async fetch({ group, partitions }: FetchPositionsRequest): Promise<FetchPositionsResponse> {
    await this.#router.barrier();
    const { groups, lastApplied: metadataEpoch } = this.#router.metadata;
    const known = groups.get(group);
    if (partitions !== undefined) {
      this.#checkStable(group, partitions);
      return {
        metadataEpoch,
        offsets: partitions.map(({ topic, partition }) => ({
          topic,
          partition,
          offset: known?.get(topic)?.get(partition)?.offset,
        })),
      };
    }
    if (known === undefined) throw groupNotFound(group);
    const fetched: FetchedOffset[] = [];
    for (const [topic, offsets] of known) {
      for (const [partition, { offset, firstPartitionCount }] of offsets)
        fetched.push({ topic, partition, offset, firstPartitionCount });
    }
    return { metadataEpoch, offsets: fetched };
  }

  /** A reader must not start from an offset that an open transaction may replace (T5). */
  #checkStable(group: string, wanted: readonly TopicPartition[]): void {
    const keyOf = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`;
    const staged = new Set(this.#router.metadata.transactions.stagedFor(group).map(keyOf));
    const found = wanted.map(keyOf).find((key) => staged.has(key));
    if (found === undefined) return;
    const message = `The offset of group ${quoted(group)} in ${found} is part of an open transaction`;
    throw new WalrusError('CONFLICT', message, { details: { isStaged: true } });
  }

  /**
   * @param check - Throws to keep the group. A commit during or after it also keeps the group.
   * @throws {WalrusError} GROUP_NOT_FOUND; CONFLICT when the group commits at the same time.
   */
  async delete(group: string, check?: () => Promise<void>): Promise<void> {
    await this.#router.barrier();
    const { metadata } = this.#router;
    const { lastApplied: unchangedSince } = metadata;
    if (check !== undefined) await check();
    const isEmpty = !metadata.groupMembers.has(group);
    // If the group has members, only its offsets can be deleted.
    const isFound = isEmpty ? hasGroup(metadata, group) : metadata.groups.has(group);
    if (!isFound) throw groupNotFound(group);
    const command = { type: 'DeleteGroup', group, unchangedSince } as const;
    const result = await this.#context.metadata.propose(command);
    if (!result.ok) throw new WalrusError(result.code, result.message);
  }

  async list(): Promise<ListGroupsResponse> {
    await this.#router.barrier();
    const groups = [...this.#router.metadata.groups.keys()];
    return { groups: groups.filter((group) => group !== SHARED_GROUP && group !== '').sort() };
  }
}

/** The error for a group without committed offsets. */
export function groupNotFound(group: string): WalrusError {
  const message = `There is no group ${quoted(group)}: it has no committed offsets`;
  return new WalrusError('GROUP_NOT_FOUND', message, { details: { group } });
}
