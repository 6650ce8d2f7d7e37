/**
 * An ordered or scheduled queue leaves most of its jobs in the log (ADR 0700). Its dispatcher makes
 * them pending when their turn has come, whether or not a worker asks.
 */
import type { Random } from '../../../base/system/random.ts';
import type { OffsetLookup } from '../../log/read/offsetLookup.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { ShareProgress, WaitingJobs } from '../../state/shares.ts';
import type { ChunkRecord } from './chunk.ts';
import type { ShareRules } from './outcomes.ts';
import type { ShareLog } from './shareLog.ts';
import type { HeldRange } from './jobStatus.ts';
import type { ShareWindow } from './shareWindow.ts';
import type { WaitingBudget } from './waitingBudget.ts';

/** Records that a dispatcher passes in one turn of the event loop. */
export const TURN_COUNT_MAX = 20_000;

/** What a dispatcher needs of its share partition. */
export interface DispatcherHost {
  readonly context: ServerContext<'metadata'>;
  readonly stored: ShareProgress;
  readonly window: ShareWindow;
  readonly log: ShareLog;
  readonly offsets: OffsetLookup;
  readonly random: Random;
  readonly budget: WaitingBudget;
  readonly logStartOffset: () => number;
  /** Asks for `dispatch` at a time on the monotonic clock, in a later turn. */
  readonly wakeAt: (atMs: number) => void;
}

/** How many jobs may become pending. */
export interface Allowance {
  /** Jobs that were not pending. */
  newCount: number;
  /** Jobs that a worker could take. */
  readyCount: number;
}

export interface Dispatcher {
  readonly waiting: WaitingJobs;
  /** Whether pending jobs may be delivered. */
  readonly isLoaded: boolean;
  /** Whether it is reading, and may find a job. */
  readonly isReading: boolean;
  dispatch(rules: ShareRules, allowance: Allowance): void;
  /** Asked before a pending job is locked. @returns false if it must wait, or is dropped. */
  admits(range: HeldRange, record: ChunkRecord): boolean;
  /** The log may have grown. */
  moved(): void;
  /** The jobs that wait in the log for their time, the earliest first. */
  upcoming(
    countMax: number,
    key?: Uint8Array,
  ): { readonly offset: number; readonly atMs: number }[];
  close(): void;
}
