/**
 * Proposes the updates of this node's share partitions. Those that wait together share a command.
 */
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { type Random, SeededRandom } from '../../../base/system/random.ts';
import { sleep } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { ProposalBatcher } from '../../metadata/proposalBatcher.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { lockPrefixOf } from '../../state/lockHosts.ts';
import type { PendingRange } from '../../state/pendingRanges.ts';
import type { EarlyChanges, ShareProgress, ShareUpdate } from '../../state/shares.ts';
import { hashKey } from './keyHash.ts';
import { noteLengthOf } from './shareChanges.ts';
import { isLocked } from './storedRanges.ts';

type Context = ServerContext<'identity' | 'metadata' | 'self' | 'starvation'>;

const IN_FLIGHT_COUNT_MAX = 2;
/** How long an update is retried, which outlasts an election. */
export const STORE_MS_MAX = 5000;
const RETRY_MS = 50;
/** Encoded sizes without strings. */
const UPDATE_BYTES = 193;
const RANGE_BYTES = 55;
/**
 * Ends the id of a write in which each lock has its end. Releases up to 0.7.0 renew a lock without
 * storing that, so after a write of theirs, a stored end may be too early.
 */
const HAS_LOCK_ENDS = '+';

type Update = ShareUpdate & EarlyChanges;

export class ShareStore {
  readonly #context: Context;
  /** At most one update waits for each share partition. */
  readonly #batcher: ProposalBatcher<Update, null>;
  #idCount = 0;

  constructor(context: Context) {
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
    const { self, identity } = this.#context;
    this.#idCount += 1;
    return lockPrefixOf(self.diskId, identity.bootEpoch) + this.#idCount.toString(36);
  }

  /** Returns a source that differs for each call, since disk ids are random. */
  newRandom(): Random {
    const bytes = encodeUtf8(this.newId());
    return new SeededRandom(hashKey({ bytes, keyStart: 0, keyLength: bytes.length })[0] >>> 0);
  }

  newWriteId(): string {
    return this.newId() + HAS_LOCK_ENDS;
  }

  /**
   * A repeat is harmless, since only one can win the compare-and-set.
   * @returns the progress with the update; null if another has won, or the outcome is unknown.
   */
  async write(update: Update): Promise<ShareProgress | null> {
    const { clock, starvation, metadata } = this.#context;
    const deadlineMs = clock.monotonicMs() + STORE_MS_MAX + starvation.ownGraceMs;
    for (;;) {
      await this.#batcher.submit(update).catch(() => null); // the metadata shows the outcome
      const stored = metadata.state.shares.get(update);
      if (stored?.writeId === update.writeId) return stored;
      if (stored?.changedAt !== update.expectedAt || clock.monotonicMs() >= deadlineMs) return null;
      await sleep(clock, RETRY_MS);
    }
  }

  async #propose(updates: readonly Update[]): Promise<null[]> {
    const { metadata } = this.#context;
    // The locks of Kafka's workers decide which leader every node advertises (Q5).
    const isOwn = !updates.some(
      (update) =>
        metadata.state.shares.sessionLocksIn(update).length > 0 ||
        update.added.some(({ state }) => state === 'InSession'),
    );
    const type = updates.some(({ early }) => early !== undefined)
      ? 'UpdateJobsEarly'
      : 'UpdateJobs';
    try {
      await metadata.propose({ type, updates }, { isOwn });
    } catch (error) {
      if (!isWalrusError(error)) this.#context.onBug(error); // `write` looks the outcome up
    }
    return updates.map(() => null);
  }
}

export function hasLockEnds({ writeId }: ShareProgress): boolean {
  return writeId.endsWith(HAS_LOCK_ENDS);
}

/** Returns the pending ranges. Locks whose end is unknown get the given one. */
export function withLockEnds(stored: ShareProgress, retryAtMs: number): PendingRange[] {
  const pending = stored.pending.flat();
  if (hasLockEnds(stored)) return pending;
  return pending.map((range) => (isLocked(range) ? { ...range, retryAtMs } : range));
}

function sizeBoundOf(update: Update): number {
  const { group, topic, removed, added, kept, forgotten, forgottenRanges } = update;
  let sizeBytes =
    UPDATE_BYTES + 3 * group.length + topic.length + 8 * (removed.length + forgotten.length);
  sizeBytes += 16 * forgottenRanges.length;
  for (const { reason } of kept) sizeBytes += RANGE_BYTES + 3 * reason.length;
  for (const each of added) sizeBytes += RANGE_BYTES + each.label.length + 3 * noteLengthOf(each);
  return sizeBytes;
}
