/**
 * Keeps a group's commits behind the records that the same client has sent. Nothing says which
 * input a sent record stems from, so input is safe to commit once all that was sent before its end
 * is stored.
 *
 * A failed send holds commits back until the program has got the error and has dismissed it: its
 * loop asks for the next record, or it commits explicitly. A new loop instead repeats the input.
 */
import { WalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import { SentRecords } from '../producer/sentRecords.ts';
import type { ClientWorld } from '../world.ts';
import type { Cursor } from './cursor.ts';

/**
 * How long a rebalance or a closing consumer waits for sent records. That outlasts a failover.
 * After it, the next owner repeats their input.
 */
const LAST_COMMIT_WAIT_MS = 10_000;

/** The offset to commit. */
export function committableOffset({ done, safe, settled }: Cursor): Offset {
  return Math.min(done, Math.max(safe.offset, settled)) as Offset;
}

export class CommitBarrier {
  readonly #world: ClientWorld;
  readonly #group: string | undefined;
  readonly #sent: SentRecords;
  #dismissed: SentRecords['lastReport'];
  #warnedOf: WalrusError | null = null;
  /** The latest wait. An older commit must not follow a newer one, so they end in order. */
  #waiting: Promise<unknown> | null = null;

  constructor({ world, sent }: SenderContext, group: string | undefined) {
    this.#world = world;
    this.#group = group;
    this.#sent = (group === undefined ? undefined : sent) ?? new SentRecords();
    this.#dismissed = this.#sent.lastReport;
  }

  /** The failure that the program has got, and has not dismissed. */
  get reported(): WalrusError | null {
    const { lastReport } = this.#sent;
    return lastReport === this.#dismissed ? null : (lastReport?.error ?? null);
  }

  /** The program continues in spite of the failures that it has got. */
  dismiss(): void {
    this.#dismissed = this.#sent.lastReport;
  }

  /**
   * Waits for the records that were sent so far, and makes the input that is done now committable.
   * @returns the failure that prevents it, or null.
   */
  async advance(cursors: readonly Cursor[]): Promise<WalrusError | null> {
    const marks = cursors.map(({ safe, done }) => ({ safe, done }));
    const settling = this.#sent.settle();
    if (settling !== null || this.#waiting !== null) {
      const waiting = Promise.all([this.#waiting, settling]).then(() => undefined);
      this.#waiting = waiting;
      await waiting;
      if (this.#waiting === waiting) this.#waiting = null;
    }
    const failure = this.#sent.unreported ?? this.reported;
    if (failure === null) for (const { safe, done } of marks) safe.offset = done;
    return failure;
  }

  /** The same for `commit()`. @throws {WalrusError} The failure. */
  async advanceOrThrow(cursors: readonly Cursor[]): Promise<void> {
    const cause = await this.advance(cursors);
    if (cause === null) return;
    const message = `Cannot commit offsets of group ${this.#group}, because a record that was sent before is not stored: ${cause.message}`;
    throw new WalrusError(cause.code, message, { details: cause.details, cause });
  }

  /** The same for a periodic commit. It warns of a failure that the program has not got. */
  async advanceOrWarn(cursors: readonly Cursor[]): Promise<void> {
    await this.advance(cursors);
    const { unreported } = this.#sent;
    if (unreported === null || unreported === this.#warnedOf) return;
    this.#warnedOf = unreported;
    this.#world.warn?.(
      `Group ${this.#group} commits no offsets until a producer's next call, such as flush(), ` +
        `has thrown the error of a failed record: ${unreported.message}`,
    );
  }

  /** The same, for a limited time, before partitions are given up. It warns if input is left. */
  async advanceBeforeLeaving(cursors: readonly Cursor[]): Promise<void> {
    const { promise: late, resolve } = Promise.withResolvers<null>();
    const timer = this.#world.clock.setTimer(LAST_COMMIT_WAIT_MS, () => resolve(null));
    const failure = await Promise.race([this.advance(cursors), late]);
    timer.cancel();
    if (cursors.every((each) => committableOffset(each) === each.done)) return;
    const reason = failure?.message ?? `no acknowledgement within ${LAST_COMMIT_WAIT_MS} ms`;
    this.#world.warn?.(
      `Group ${this.#group} will read its last records again, because a record that this client ` +
        `has sent is not stored: ${reason}`,
    );
  }
}
