/**
 * Batches offset commits into metadata commands. One proposal is in flight at a time, and commits
 * that arrive meanwhile go into the next. Offsets are read just before the proposal, so only the
 * latest value is written.
 */
import { assert } from '../../../base/assert.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { ErrorCode } from '../../../base/errors.ts';
import { SHARED_GROUP } from '../../../base/cluster/groupId.ts';
import type { LogIndex } from '../../../base/units.ts';
import { ProposalBatcher } from '../../metadata/proposalBatcher.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { RefusedCommit } from '../../state/applyResult.ts';
import type { Command, StandaloneCommit } from '../../state/commands.ts';
import { isFullFor } from '../../state/groupQueries.ts';
import { MAX_OFFSETS_PER_COMMAND } from '../../state/limits.ts';
import type { GroupExpiry } from './groupExpiry.ts';

/** Why the metadata rejected a commit, and the index of the offending offset. */
export interface CommitRejection {
  readonly code: ErrorCode;
  readonly position: number;
}

/** Describes a rejection for an error message. */
export function reasonOf(code: ErrorCode): string {
  if (code !== 'LIMIT_REACHED') return code;
  return 'the limit of groups or of committed offsets is reached; `walrus doctor` says which, and what frees it';
}

/** The outcome of a commit. */
export interface CommitOutcome {
  /** The index of the command that contained it. */
  readonly index: LogIndex;
  readonly rejection: CommitRejection | null;
}

/**
 * Retries at a limit without an eviction, since another node may just have evicted. The number of
 * idle groups bounds the other retries.
 */
const SPARE_RETRIES = 5;
/** The maximum encoded size of a commit or an offset, excluding strings. */
const FIXED_BYTES_MAX = 40;

interface AnyCommit {
  readonly group: string;
  readonly offsets: readonly { readonly topic: string; readonly text?: string }[];
}

export class OffsetCommitter<Commit extends AnyCommit = StandaloneCommit> {
  readonly #metadata: MetadataService;
  readonly #expiry: GroupExpiry;
  readonly #commandOf: (commits: readonly Commit[]) => Command;
  readonly #batcher = new ProposalBatcher<Commit, CommitOutcome>({
    what: 'offset commits',
    inFlightCountMax: 1,
    countMax: MAX_OFFSETS_PER_COMMAND,
    measure: (commit) => ({ count: commit.offsets.length, sizeBytes: sizeBoundOf(commit) }),
    propose: (commits) => this.#propose(commits),
  });

  constructor(
    metadata: MetadataService,
    expiry: GroupExpiry,
    commandOf: (commits: readonly Commit[]) => Command,
  ) {
    this.#metadata = metadata;
    this.#expiry = expiry;
    this.#commandOf = commandOf;
  }

  /**
   * Commits a group's offsets atomically. Evicts idle groups if a cluster limit is reached.
   * @param count - The maximum number of offsets, up to `MAX_OFFSETS_PER_COMMAND`.
   * @param commit - Called for each proposal. If it returns null, nothing is committed.
   * @returns null if nothing was committed.
   * @throws {WalrusError} TOO_LARGE, OVERLOADED; the failure of the proposal, after which the
   *   outcome may be unknown.
   */
  async commit(count: number, commit: () => Commit | null): Promise<CommitOutcome | null> {
    if (count > MAX_OFFSETS_PER_COMMAND) {
      const bound = `the limit is ${MAX_OFFSETS_PER_COMMAND}`;
      throw new WalrusError('TOO_LARGE', `Cannot commit ${count} offsets at once: ${bound}`);
    }
    let spareRetries = SPARE_RETRIES;
    for (;;) {
      const outcome = await this.#batcher.submitLatest(commit);
      if (outcome?.rejection?.code !== 'LIMIT_REACHED') return outcome;
      const group = commit()?.group;
      if (group === undefined) return null;
      if (!isFullFor(this.#metadata.state, group)) spareRetries -= 1;
      if (spareRetries < 0 || !(await this.#expiry.evictFor(group))) return outcome;
    }
  }

  async #propose(commits: readonly Commit[]): Promise<CommitOutcome[]> {
    // Other nodes read offsets after a barrier, but a leader follows the shared cursor without one.
    const isOwn = commits.every(({ group }) => group !== SHARED_GROUP);
    const result = await this.#metadata.propose(this.#commandOf(commits), { isOwn });
    if (!result.ok) throw new WalrusError(result.code, result.message);
    assert(result.value.type === 'Positions', 'A commit must report its rejections');
    const { index, refused } = result.value;
    const rejections = new Map<number, RefusedCommit>(refused.map((each) => [each.index, each]));
    return commits.map((_, at) => ({ index, rejection: rejections.get(at) ?? null }));
  }
}

/** A UTF-16 code unit takes up to three bytes in UTF-8. */
function sizeBoundOf({ group, offsets }: AnyCommit): number {
  let sizeBytes = FIXED_BYTES_MAX + 3 * group.length;
  for (const { topic, text = '' } of offsets) {
    sizeBytes += FIXED_BYTES_MAX + topic.length + 3 * text.length;
  }
  return sizeBytes;
}
