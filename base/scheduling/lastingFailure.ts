/**
 * Decides which failure to report when something was retried until its time was over. A problem
 * that somebody has to fix is more important than one that passes on its own. So a full disk is
 * never reported as a change of leaders or a missing answer.
 */
import { WalrusError, causeCodeOf } from '../errors.ts';
import type { ERROR_CODES, ErrorCode } from '../errors.ts';

/** How much a failure says about the cause of a problem. */
const RANK = {
  /**
   * It passes by itself, follows from another failure, or says nothing because there was no answer.
   */
  passing: 0,
  /** It passes when the cluster is complete again, or less busy. */
  condition: 1,
  /** Replicas are missing, often because of their disks. */
  copies: 2,
  /** Somebody has to look at a disk, or at certificates. */
  disk: 3,
  /** A retry does not help. */
  final: 4,
} as const;

type RetriableCode = {
  [Code in ErrorCode]: (typeof ERROR_CODES)[Code]['retriable'] extends true ? Code : never;
}[ErrorCode];

const RETRIABLE_RANKS = {
  NOT_LEADER: RANK.passing,
  SEGMENT_SEALED: RANK.passing,
  SEGMENT_NOT_FOUND: RANK.passing,
  FENCED: RANK.passing,
  OUT_OF_ORDER_APPEND: RANK.passing,
  CONFLICT: RANK.passing,
  SHUTTING_DOWN: RANK.passing,
  TIMED_OUT: RANK.passing,
  CONNECTION_FAILED: RANK.passing,
  METADATA_UNAVAILABLE: RANK.condition,
  OVERLOADED: RANK.condition,
  NOT_ENOUGH_REPLICAS: RANK.copies,
  REPLICA_UNKNOWN: RANK.copies,
  CORRUPT_SEGMENT: RANK.copies,
  DISK_FULL: RANK.disk,
  DISK_FAILED: RANK.disk,
  TLS_FAILED: RANK.disk,
} as const satisfies Record<RetriableCode, number>;

/**
 * The answer of a log to a batch after an earlier one has failed. The producer continues
 * automatically.
 */
const CONSEQUENCES = {
  OUT_OF_ORDER_SEQUENCE: RANK.passing,
  UNKNOWN_PRODUCER: RANK.passing,
  PRODUCER_FENCED: RANK.passing,
} as const satisfies Partial<Record<ErrorCode, number>>;

const RANKS: Readonly<Partial<Record<ErrorCode, number>>> = { ...RETRIABLE_RANKS, ...CONSEQUENCES };

function rankOf(error: WalrusError): number {
  return RANKS[causeCodeOf(error)] ?? RANK.final;
}

/** Whether a failure names a problem that somebody has to fix. */
export function isLasting(error: WalrusError): boolean {
  return rankOf(error) >= RANK.copies;
}

/** Which failure of a chain to keep: the present one, unless the newest says as much or more. */
export function lastingFailure(soFar: WalrusError | null, newest: WalrusError): WalrusError {
  return soFar !== null && rankOf(soFar) > rankOf(newest) ? soFar : newest;
}

/** The beginning of a message about an unknown outcome, before the reason. */
const BEGINNING = /^(The outcome (of \w+ )?is unknown|Nothing was stored): /;

/**
 * TIMED_OUT: the request may or may not have taken effect. The message names the cause, and
 * `details.cause` has its code.
 */
export function outcomeUnknown(cause: WalrusError): WalrusError {
  const why = cause.message.replace(BEGINNING, '');
  const code = causeCodeOf(cause);
  const details = code === 'TIMED_OUT' ? cause.details : { ...cause.details, cause: code };
  return new WalrusError('TIMED_OUT', `The outcome is unknown: ${why}`, { details, cause });
}

/** How a request that changes something may have ended although it took effect. */
const LEAVES_DOUBT: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['TIMED_OUT', 'CONNECTION_FAILED']);

/** Whether the request may have taken effect in spite of the failure. */
export function leavesDoubt({ code }: WalrusError): boolean {
  return LEAVES_DOUBT.has(code);
}

/**
 * The failure to report at the end of a chain. After an attempt with an unknown outcome, its code
 * must not say that nothing took effect.
 */
export function toldAtEnd(failure: WalrusError, isInDoubt: boolean): WalrusError {
  return isInDoubt && !leavesDoubt(failure) ? outcomeUnknown(failure) : failure;
}

/**
 * For a record that was certainly not stored: has the code of the cause, or TIMED_OUT if there was
 * no cause but the time.
 */
export function nothingStored(cause: WalrusError): WalrusError {
  const why = cause.message.replace(BEGINNING, '');
  const code = rankOf(cause) === RANK.passing ? 'TIMED_OUT' : causeCodeOf(cause);
  const { details } = cause;
  return new WalrusError(code, `Nothing was stored: ${why}`, { details, cause });
}
