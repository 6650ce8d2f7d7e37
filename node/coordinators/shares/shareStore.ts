/**
 * Proposes the updates of this node's share partitions. Those that wait together share a command.
 */
import { sleep } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { ProposalBatcher } from '../../metadata/proposalBatcher.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { lockPrefixOf } from '../../state/lockHosts.ts';
import type { RangeChanges, ShareProgress, ShareUpdate } from '../../state/shares.ts';
import { isLocked } from './shareWindow.ts';

const IN_FLIGHT_COUNT_MAX = 2;
/** How long an update is retried, which outlasts an election. */
export const STORE_MS_MAX = 5000;
const RETRY_MS = 50;
/** Encoded sizes without strings. */
const UPDATE_BYTES = 128;
const RANGE_BYTES = 27;
/**
 * Ends the id of a write in which each lock has its end. Releases up to 0.7.0 renew a lock without
 * storing that, so after a write of theirs, a stored end may be too early.
 */
const HAS_LOCK_ENDS = '+';

type Update = ShareUpdate & RangeChanges;

export class ShareStore {
  readonly #context: ServerContext;
  /** At most one update waits for each share partition. */
  readonly #batcher: ProposalBatcher<Update, null>;
  #idCount = 0;

  constructor(context: ServerContext) {
    this.#context = context;
    this.#batcher = new ProposalBatcher({
      what: 'updates of queues',
      inFlightCountMax: IN_FLIGHT_COUNT_MAX,
      countMax: Infinity,
      measure: (update) => ({ count: 1, sizeBytes: sizeBoundOf(update) }),
      defer: (flush) => context.clock.defer(flush),
      propose: (updates) => this.#propose(updates),
    });
  }

  /** Returns an id for a write or a lock. It is unique once this start is registered. */
  newId(): string {
    const { self, identity } = this.#context.parts;
    this.#idCount += 1;
    return lockPrefixOf(self.diskId, identity.bootEpoch) + this.#idCount.toString(36);
  }

  newWriteId(): string {
    return this.newId() + HAS_LOCK_ENDS;
  }

  /**
   * A repeat is harmless, since only one can win the compare-and-set.
   * @returns the progress with the update; null if another has won, or the outcome is unknown.
   */
  async write(update: Update): Promise<ShareProgress | null> {
    const { clock, parts } = this.#context;
    const deadlineMs = clock.monotonicMs() + STORE_MS_MAX;
    for (;;) {
      await this.#batcher.submit(update).catch(() => null); // the metadata shows the outcome
      const stored = parts.metadata.state.shares.get(update);
      if (stored?.writeId === update.writeId) return stored;
      if (stored?.changedAt !== update.expectedAt || clock.monotonicMs() >= deadlineMs) return null;
      await sleep(clock, RETRY_MS);
    }
  }

  async #propose(updates: readonly Update[]): Promise<null[]> {
    try {
      await this.#context.parts.metadata.propose({
        type: commandFor(updates),
        updates,
      });
    } catch (error) {
      if (!isWalrusError(error)) this.#context.onBug(error); // `write` looks the outcome up
    }
    return updates.map(() => null);
  }
}

/** Returns the pending ranges. Locks whose end is unknown get the given one. */
export function withLockEnds(
  { writeId, pending }: ShareProgress,
  retryAtMs: number,
): ShareProgress['pending'] {
  if (writeId.endsWith(HAS_LOCK_ENDS)) return pending;
  return pending.map((range) => (isLocked(range) ? { ...range, retryAtMs } : range));
}

/** The oldest command that can carry the updates. Only feature level 10 has ranges to forget. */
function commandFor(
  updates: readonly Update[],
): 'UpdateShares' | 'UpdateSharesAndFailures' | 'UpdateSharesAndRanges' {
  if (updates.some((each) => each.forgottenRanges.length > 0)) return 'UpdateSharesAndRanges';
  const hasFailures = updates.some((each) => each.failedCount + each.forgotten.length > 0);
  return hasFailures ? 'UpdateSharesAndFailures' : 'UpdateShares';
}

function sizeBoundOf(update: Update): number {
  const { group, topic, removed, added, kept, forgotten, forgottenRanges } = update;
  let sizeBytes =
    UPDATE_BYTES + 3 * group.length + topic.length + 8 * (removed.length + forgotten.length);
  sizeBytes += 16 * forgottenRanges.length;
  for (const { reason } of kept) sizeBytes += RANGE_BYTES + 3 * reason.length;
  for (const { label } of added) sizeBytes += RANGE_BYTES + label.length;
  return sizeBytes;
}
