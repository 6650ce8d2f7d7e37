/**
 * The offsets of a group in one topic, as one consumer reads and commits them. The last commit
 * wins. But an attempt with an unknown outcome that is applied late does not: each commit says from
 * when its consumer knows the offsets, and is refused if any of them has changed since.
 *
 * Commits are sent one after the other, so an older one of the same consumer can never follow a
 * newer one.
 */
import { sleep } from '../../base/system/clock.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { WalrusError } from '../../base/errors.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { NewOffset } from '../../protocol/client/commitPositions.ts';
import type { FetchedOffset } from '../../protocol/client/fetchPositions.ts';
import type { ConnectionPool } from '../net/pool.ts';
import { committedOffsets, isStaged } from './lookups.ts';

/** How often to ask for offsets that are part of an open transaction. */
const STAGED_CHECK_MS = 100;

export interface CommittedOffsetsOptions {
  readonly pool: Pick<ConnectionPool, 'call'>;
  readonly group: string;
  readonly topic: string;
  readonly timeoutMs: number;
}

export class CommittedOffsets {
  readonly #options: CommittedOffsetsOptions;
  /** The metadata epoch of the known offsets; undefined before the first answer. */
  #knownAt: number | undefined;
  /** Resolves when the last requested commit has ended. */
  #commits: Promise<void> = Promise.resolve();

  constructor(options: CommittedOffsetsOptions) {
    this.#options = options;
  }

  /**
   * The committed offsets of partitions. With a clock, waits for open transactions that have any.
   */
  async fetch(wanted: readonly number[], clock?: Clock): Promise<Map<number, FetchedOffset>> {
    const { pool, group, topic, timeoutMs } = this.#options;
    const partitions = wanted.map((partition) => ({ topic, partition }));
    const request = { group, partitions };
    let answer;
    // The transaction's timeout bounds the wait.
    while (answer === undefined) {
      try {
        answer = await committedOffsets(pool, request, timeoutMs);
      } catch (error) {
        if (!isStaged(error) || clock === undefined) throw error;
        await sleep(clock, STAGED_CHECK_MS);
      }
    }
    this.#knownAt = answer.metadataEpoch;
    const found = answer.offsets.filter(({ offset }) => offset !== undefined);
    return new Map(found.map((each) => [each.partition, each]));
  }

  /** Saves offsets for the group, whatever others have committed in the meantime. */
  commit(offsets: readonly Omit<NewOffset, 'topic'>[]): Promise<void> {
    const { topic } = this.#options;
    const named = offsets.map((position) => ({ topic, ...position }));
    const done = this.#commits.then(() => this.#commit(named));
    this.#commits = done.catch(() => undefined); // the caller of that commit gets the error
    return done;
  }

  async #commit(offsets: readonly NewOffset[]): Promise<void> {
    const { pool, group, timeoutMs } = this.#options;
    const request = () => ({ group, unchangedSince: this.#knownAt, offsets });
    const { metadataEpoch } = await pool.call(APIS.CommitPositions, request(), {
      timeoutMs,
      retry: (error) => {
        this.#learnFrom(error);
        return request();
      },
    });
    this.#knownAt = metadataEpoch;
  }

  /**
   * Another consumer, or an earlier attempt of this one, has committed. Continues with the new
   * epoch.
   */
  #learnFrom({ code, details }: WalrusError): void {
    if (code === 'CONFLICT') this.#knownAt = Number(details['metadataEpoch']);
  }
}
