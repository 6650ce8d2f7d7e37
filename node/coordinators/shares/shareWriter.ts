/** Stores the changes of one share partition: one write at a time, which those that wait share. */
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { type PendingRange, rangeWith } from '../../state/pendingRanges.ts';
import type { EarlyLock, ShareProgress, WaitingJobs } from '../../state/shares.ts';
import { FailureNotes, NO_FAILURES } from './failureNotes.ts';
import type { HeldRange } from './jobStatus.ts';
import { type Step, stepTowards } from './shareChanges.ts';
import type { ShareStore } from './shareStore.ts';
import type { ShareWindow, WindowChanges } from './shareWindow.ts';

/** The ranges of failed records that one command forgets. */
const FORGOTTEN_RANGES_MAX = 8000;
/** How long `storeSoon` waits for a write to share. */
export const LINGER_MS = 10;

interface WriterOptions {
  readonly store: ShareStore;
  readonly window: ShareWindow;
  readonly clock: Clock;
  readonly encode: (range: HeldRange) => PendingRange;
  readonly waiting: () => WaitingJobs | undefined;
  /** Hears of the end of each write. After one has failed, all later ones do. */
  readonly onEnd: (isStored: boolean) => void;
}

export class ShareWriter {
  readonly failures = new FailureNotes();
  stored: ShareProgress;
  /** Of the write in progress, or the last one. */
  writeId: string | null = null;
  /** The uncommitted records that the next write locks (Q10). */
  #early: EarlyLock | undefined;
  readonly #options: WriterOptions;
  /** The last write, and whether it has yet to read the window. */
  #writing = Promise.resolve(true);
  #isWritePlanned = false;
  #lingering: (PromiseWithResolvers<boolean> & { readonly timer: Timer }) | null = null;
  #waiting: WaitingJobs | undefined;
  #isClosed = false;

  constructor(stored: ShareProgress, options: WriterOptions) {
    this.stored = stored;
    this.#waiting = stored.waiting;
    this.#options = options;
  }

  /** Whether anything has changed since the last write began. */
  get hasChanges(): boolean {
    const { window, waiting } = this.#options;
    const old = this.#waiting;
    const next = waiting();
    return (
      window.hasChanges ||
      old?.count !== next?.count ||
      old?.fromOffset !== next?.fromOffset ||
      old?.countedTo !== next?.countedTo
    );
  }

  /** A write names one segment, so the records of the next one wait until that write has begun. */
  mayLockEarlyIn(segmentId: EarlyLock['segmentId']): boolean {
    return this.#early === undefined || this.#early.segmentId === segmentId;
  }

  /** The window has just locked uncommitted records of a segment, up to its next offset. */
  noteEarlyLock(segmentId: EarlyLock['segmentId']): EarlyLock {
    return (this.#early = { segmentId, endOffset: this.#options.window.nextOffset });
  }

  /** @returns whether the metadata has all changes so far. That also confirms this leader. */
  store(): Promise<boolean> {
    if (this.#isWritePlanned) return this.#writing;
    this.#isWritePlanned = true;
    this.#writing = this.#writing.then(async () => {
      const isStored = await this.#write();
      this.#options.onEnd(isStored);
      return isStored;
    });
    this.#lingering?.timer.cancel();
    this.#lingering?.resolve(this.#writing);
    this.#lingering = null;
    return this.#writing;
  }

  /** As `store`, for changes that are not urgent. They share the next write, if that comes soon. */
  storeSoon(): Promise<boolean> {
    if (this.#isWritePlanned || this.#isClosed) return this.store();
    this.#lingering ??= {
      ...Promise.withResolvers<boolean>(),
      timer: this.#options.clock.setTimer(LINGER_MS, () => void this.store()),
    };
    return this.#lingering.promise;
  }

  async #write(): Promise<boolean> {
    const { store, window, clock, encode } = this.#options;
    await new Promise<void>((resolve) => clock.defer(resolve));
    this.#isWritePlanned = false;
    const { group, topic, partition } = this.stored;
    const waiting = (this.#waiting = this.#options.waiting());
    let changes = window.takeChanges(encode);
    const early = this.#early;
    this.#early = undefined;
    const { forgotten, forgottenRanges, ...failed } = this.failures.take(this.stored);
    const rangesLeft = [...forgottenRanges];
    const interim = waiting && withStoredStart(waiting, this.stored);
    // A record is kept before it settles, and pending again before it is forgotten.
    for (let notes = failed; !this.#isClosed; notes = NO_FAILURES) {
      const writeId = (this.writeId = store.newWriteId());
      const { isLast, ...step } = nextStep(changes, this.stored);
      const stored = await store.write({
        group,
        topic,
        partition,
        writeId,
        waiting: isLast ? waiting : interim,
        early,
        ...step,
        ...notes,
        forgotten: isLast ? forgotten : [],
        forgottenRanges: isLast ? rangesLeft.splice(0, FORGOTTEN_RANGES_MAX) : [],
        expectedAt: this.stored.changedAt,
      });
      if (stored === null) break;
      this.stored = stored;
      if (isLast && rangesLeft.length === 0) return true;
      changes = { ...changes, revived: [] };
    }
    return false;
  }

  close(): void {
    this.#isClosed = true;
    if (this.#lingering !== null) void this.store();
  }
}

/** Until a replaced job has left the metadata, a new leader must read its replacement (Q8). */
function withStoredStart(waiting: WaitingJobs, stored: ShareProgress): WaitingJobs {
  const storedFrom = stored.waiting?.fromOffset ?? stored.nextOffset;
  return { ...waiting, fromOffset: Math.min(waiting.fromOffset, storedFrom) };
}

/**
 * If the changes take several steps, the jobs that stop waiting in the log go first. The watermark,
 * which each step has, and a marker that becomes a head would otherwise lose them (Q7, Q8).
 */
function nextStep(
  changes: WindowChanges,
  { nextOffset, pending }: Pick<ShareProgress, 'nextOffset' | 'pending'>,
): Step {
  const touched = changes.offsets.flatMap((offset) => {
    const range = rangeWith(pending, offset);
    return range?.from === offset ? [range] : [];
  });
  const step = stepTowards(changes, { nextOffset, pending: touched });
  if (step.isLast) return step;
  const added = changes.revived.filter(
    ({ from }) => from < nextOffset && rangeWith(pending, from) === undefined,
  );
  return added.length === 0 ? step : { nextOffset, removed: [], added, isLast: false };
}
