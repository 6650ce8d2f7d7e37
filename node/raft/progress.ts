/**
 * What the leader knows about a peer's log, and what may be sent to it.
 *
 * - `Probe`: it is unknown how far the logs match. There is one message with entries at a time, and
 *   one more at each heartbeat.
 * - `Replicate`: it is known how far they match. Messages are pipelined, within the limits for
 *   messages in flight.
 * - `Snapshot`: the entries that the peer needs are compacted. Chunks of a snapshot are sent one by
 *   one.
 *
 * Invariant: `0 <= matchIndex < nextIndex`.
 */
import { assert } from '../../base/assert.ts';
import { logIndex } from '../../base/units.ts';
import type { LogIndex } from '../../base/units.ts';
import type { SnapshotInfo } from './snapshotInfo.ts';

export type ProgressState = 'Probe' | 'Replicate' | 'Snapshot';

interface InFlight {
  readonly lastIndex: LogIndex;
  readonly sizeBytes: number;
}

/** A snapshot on its way to a peer. */
export interface SnapshotTransfer {
  readonly snapshot: SnapshotInfo;
  /** The bytes that the peer has acknowledged. The next chunk begins here. */
  offset: number;
  /** Ticks since the last chunk was sent or acknowledged. */
  idleTicks: number;
}

export interface Progress {
  state: ProgressState;
  matchIndex: LogIndex;
  nextIndex: LogIndex;
  /** Ticks since the peer was last heard from. */
  silentTicks: number;
  /** Whether the peer has been heard from since this server became the leader. */
  hasAnswered: boolean;
  /**
   * In `Probe`: a message with entries was sent, and has neither been answered nor followed by a
   * heartbeat.
   */
  isProbeSent: boolean;
  /** The commit index that was sent last, so that each advance is sent only once. */
  sentCommit: LogIndex;
  /**
   * The peer waits to apply the log up to here. Of later entries, it hears of the commit with the
   * next heartbeat, and a learner also gets them only then.
   */
  awaitedIndex: number;
  /** Whether the last commit was made without this peer. */
  isSpare: boolean;
  /** The newest heartbeat round that the peer has answered (read index). */
  ackedRound: number;
  inFlight: InFlight[];
  inFlightBytes: number;
  transfer: SnapshotTransfer | null;
}

/** A peer that a new leader knows nothing about (Raft Figure 2: nextIndex, matchIndex). */
export function newProgress(lastIndex: LogIndex): Progress {
  return {
    state: 'Probe',
    matchIndex: logIndex(0),
    nextIndex: logIndex(lastIndex + 1),
    silentTicks: 0,
    hasAnswered: false,
    isProbeSent: false,
    sentCommit: logIndex(0),
    awaitedIndex: Infinity,
    isSpare: false,
    ackedRound: 0,
    inFlight: [],
    inFlightBytes: 0,
    transfer: null,
  };
}

/** Heard from in the last election timeout. */
export function isActive({ silentTicks }: Progress, electionTicksMin: number): boolean {
  return silentTicks <= electionTicksMin;
}

/** Returns to one message at a time, beginning after what is known to match, or at `nextIndex`. */
export function becomeProbe(progress: Progress, nextIndex = progress.matchIndex + 1): void {
  progress.state = 'Probe';
  progress.nextIndex = logIndex(Math.max(nextIndex, progress.matchIndex + 1));
  progress.isProbeSent = false;
  progress.sentCommit = logIndex(0);
  progress.inFlight = [];
  progress.inFlightBytes = 0;
  progress.transfer = null;
}

/** Starts to pipeline from what is known to match. */
export function becomeReplicate(progress: Progress): void {
  becomeProbe(progress);
  progress.state = 'Replicate';
}

/** Starts sending a snapshot from its first byte. */
export function becomeSnapshot(progress: Progress, snapshot: SnapshotInfo): void {
  becomeProbe(progress);
  progress.state = 'Snapshot';
  progress.transfer = { snapshot, offset: 0, idleTicks: 0 };
}

/**
 * Records that the peer has everything up to `matchIndex`. Returns false if that was already known.
 */
export function advanceMatch(progress: Progress, matchIndex: LogIndex): boolean {
  progress.nextIndex = logIndex(Math.max(progress.nextIndex, matchIndex + 1));
  if (matchIndex <= progress.matchIndex) return false;
  progress.matchIndex = matchIndex;
  let done = 0;
  for (const sent of progress.inFlight) {
    if (sent.lastIndex > matchIndex) break;
    progress.inFlightBytes -= sent.sizeBytes;
    done += 1;
  }
  if (done > 0) progress.inFlight.splice(0, done);
  return true;
}

/** Records that entries up to `lastIndex` are in flight. */
export function recordSent(progress: Progress, lastIndex: LogIndex, sizeBytes: number): void {
  assert(progress.state === 'Replicate', 'Only a replicating peer has messages in flight');
  progress.inFlight.push({ lastIndex, sizeBytes });
  progress.inFlightBytes += sizeBytes;
  progress.nextIndex = logIndex(lastIndex + 1);
}

/** Whether no further entries may be sent now. */
export function isPaused(
  progress: Progress,
  limits: { readonly inFlightMessagesMax: number; readonly inFlightBytesMax: number },
): boolean {
  switch (progress.state) {
    case 'Probe':
      return progress.isProbeSent;
    case 'Replicate':
      return (
        progress.inFlight.length >= limits.inFlightMessagesMax ||
        progress.inFlightBytes >= limits.inFlightBytesMax
      );
    case 'Snapshot':
      return true;
  }
}
