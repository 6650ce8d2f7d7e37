/** How a member answers when its copy cannot do what it is asked. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { AppendStatus } from '../../protocol/peer/append.ts';

/** This node's copy cannot give what is wanted. */
export function askAnother(why: string): WalrusError {
  return new WalrusError('REPLICA_UNKNOWN', `This node ${why}: try another replica`);
}

/** A failure is no evidence of what the copy holds (R3). */
export function asUnknown(error: WalrusError): WalrusError {
  if (error.code === 'FENCED') return error;
  return new WalrusError('REPLICA_UNKNOWN', error.message, { cause: error });
}

/** What a leader is told of a failed append. Throws a bug again. */
export function appendStatusOf(error: unknown): AppendStatus {
  if (!isWalrusError(error)) throw error;
  switch (error.code) {
    case 'FENCED':
      return 'FENCED';
    case 'WRONG_TOKEN':
      return 'REFUSED';
    case 'OUT_OF_ORDER_APPEND':
      return 'GAP';
    case 'OVERLOADED':
      return 'BUSY';
    default:
      return 'UNAVAILABLE'; // also for CORRUPT_BATCH: the leader would send the same bytes again
  }
}
