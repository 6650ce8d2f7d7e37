/**
 * What a pending job is doing. Only storedRanges.ts knows how the metadata spells that. Pure.
 *
 *     waiting ──lock──▶ running ──accept──▶ settled
 *        ▲                │  └──reject, or the last attempt──▶ Dead ──▶ settled, or Blocking
 *        └────────────────┘ release, postpone, return, expiry, a new leader
 *
 * Invariants:
 * - Only a waiting job that is due can be locked, and each lock adds one to `deliveryCount`. Only
 *   `return` and `postpone` take that back.
 * - A range with a key has one record, and keeps the key until it settles.
 * - No time ends Behind, Parked or Blocking. They exist only in ordered queues.
 * - A Revoked job becomes Dead, whatever its worker reports.
 * - Times in a status are ms since 1970, for the next leader. This leader goes by `dueMs`.
 */
import type { PendingRange } from '../../state/pendingRanges.ts';

export type WaitingStatus =
  /** It was returned or redriven, and is due at once. */
  | { readonly type: 'Available' }
  /** Its turn in an ordered or scheduled queue has come, and it has no time. */
  | { readonly type: 'New'; readonly sinceMs: number }
  | { readonly type: 'Scheduled'; readonly atMs: number }
  /** The queue's delivery delay, whose length may change, runs from `startMs`. */
  | { readonly type: 'Delayed'; readonly startMs: number }
  /** An attempt has failed. */
  | { readonly type: 'Backoff'; readonly untilMs: number }
  /** Its handler has chosen the time. */
  | { readonly type: 'Postponed'; readonly untilMs: number }
  /** Its Kafka worker has lost the leader, and may run it until the lock would have ended. */
  | { readonly type: 'Interrupted'; readonly untilMs: number }
  /** It follows its key's head, and stands for the key's later records below `nextOffset` (Q7). */
  | { readonly type: 'Behind' }
  /** It was redriven, and waits until no other job of its key runs or retries. */
  | { readonly type: 'Parked' }
  /** It has failed, and holds up its key until it is redriven or discarded. */
  | { readonly type: 'Blocking' };

interface Lock {
  /** As the worker acknowledges it. */
  readonly lockId: string;
  readonly untilMs: number;
}

export type RunningStatus =
  | (Lock & { readonly type: 'Locked' })
  /** The lock also ends with its Kafka session. */
  | (Lock & { readonly type: 'InSession' })
  /** An operator has failed the job. The lock only keeps its key waiting. */
  | (Lock & { readonly type: 'Revoked'; readonly reason: string });

/** It gets no further attempt, and is owed a dead letter or a place among the failed records. */
export interface DeadStatus {
  readonly type: 'Dead';
  readonly cause: 'rejected' | 'exhausted';
  /** The worker's whole text, which the metadata never has. */
  readonly reason: string;
}

export type JobStatus = WaitingStatus | RunningStatus | DeadStatus;

/**
 * Whether a job may kill its workers. It is `abandoned` after its worker has vanished, and a
 * `suspect`, which runs alone, after that has happened again. An outcome from a handler clears it.
 */
export type Suspicion = 'none' | 'abandoned' | 'suspect';

/** Consecutive pending records, as their leader holds them. */
export interface HeldRange<Status extends JobStatus = JobStatus> extends Omit<
  PendingRange,
  'state' | 'label' | 'retryAtMs'
> {
  readonly status: Status;
  readonly suspicion: Suspicion;
  /** When its lock or its wait ends, on the monotonic clock; Infinity if time does not end it. */
  readonly dueMs: number;
}

const STATES = {
  Available: 'Waiting',
  New: 'Waiting',
  Scheduled: 'Waiting',
  Delayed: 'Waiting',
  Backoff: 'Waiting',
  Postponed: 'Waiting',
  Interrupted: 'Waiting',
  Behind: 'Waiting',
  Parked: 'Waiting',
  Blocking: 'Waiting',
  Locked: 'Locked',
  Revoked: 'Locked',
  InSession: 'InSession',
  Dead: 'Dead',
} as const satisfies Record<JobStatus['type'], PendingRange['state']>;

/** Under which of the metadata's four states a range is stored and counted. */
export function stateOf({ status }: HeldRange): PendingRange['state'] {
  return STATES[status.type];
}

export function isWaiting(range: HeldRange): range is HeldRange<WaitingStatus> {
  return stateOf(range) === 'Waiting';
}

/** Whether a worker has the records. */
export function isRunning(range: HeldRange): range is HeldRange<RunningStatus> {
  const state = stateOf(range);
  return state === 'Locked' || state === 'InSession';
}

export function isDead(range: HeldRange): range is HeldRange<DeadStatus> {
  return range.status.type === 'Dead';
}

/** Whether a range waits for another job of its key. */
export function isBehindKey({ status: { type } }: HeldRange): boolean {
  return type === 'Behind' || type === 'Parked';
}

/** Whether a job has failed, or will once its worker has stopped. */
export function hasFailed({ status: { type } }: HeldRange): boolean {
  return type === 'Dead' || type === 'Blocking' || type === 'Revoked';
}

/** When a waiting range is or was due, in ms since 1970; 0 if no time says that. */
export function dueAtMsOf(status: JobStatus, delayMs: number): number {
  if (status.type === 'Delayed') return status.startMs + delayMs;
  if (status.type === 'New') return status.sinceMs;
  if (status.type === 'Scheduled') return status.atMs;
  return 'untilMs' in status ? status.untilMs : 0;
}
