/** The errors for callers whose request did not take effect. */
import { assert } from '../../../base/assert.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { RaftEvent, Rejection } from '../events.ts';
import type { ServerId } from '../types.ts';

export function shuttingDown(): WalrusError {
  return new WalrusError('SHUTTING_DOWN', 'This server is stopping');
}

/** The disk is full, and what the log keeps in reserve is used up. */
export function outOfSpace(): WalrusError {
  return new WalrusError('DISK_FULL', 'The disk has no space left for metadata; free some');
}

export function overloaded(what: string): WalrusError {
  return new WalrusError('OVERLOADED', `Cannot ${what}; slow down and try again`);
}

/** Certainly not proposed. Names the leader if it is known. */
export function notLeader(leaderId: ServerId | null): WalrusError {
  return new WalrusError('NOT_LEADER', 'Cannot propose: this server does not lead the metadata', {
    details: leaderId === null ? {} : { leader: leaderId },
  });
}

/** The error of an event that the core has refused. */
export function errorOf(rejection: Rejection | null): WalrusError {
  assert(rejection !== null, 'What was not proposed was rejected');
  const { reason, message, leaderId } = rejection;
  switch (reason) {
    case 'NOT_LEADER':
      return new WalrusError('NOT_LEADER', message, {
        details: leaderId === null ? {} : { leader: leaderId },
      });
    case 'TRANSFERRING':
      return new WalrusError('OVERLOADED', message);
    case 'INVALID_MEMBERSHIP':
    case 'INVALID_TARGET':
      return new WalrusError('INVALID_MEMBERSHIP', message);
  }
}

/**
 * What may have to be written. While the log has no space for it, it is dropped, as if the server
 * were paused: others take over, and it continues once there is space.
 */
export const NEEDS_SPACE: ReadonlySet<RaftEvent['type']> = new Set<RaftEvent['type']>([
  'Tick',
  'Receive',
  'Propose',
  'ProposeMembership',
  'TransferLeadership',
  'Campaign',
]);

export function commandTooLarge(sizeBytes: number, bytesMax: number): WalrusError {
  return new WalrusError(
    'TOO_LARGE',
    `Cannot propose ${sizeBytes} bytes: a command has at most ${bytesMax}`,
  );
}

export function transferTimedOut(): WalrusError {
  return new WalrusError('TIMED_OUT', 'Cannot transfer leadership: the target did not take over');
}
