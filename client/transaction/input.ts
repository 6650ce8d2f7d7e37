/** The reader whose offsets a transaction commits. */
import { WalrusError } from '../../base/errors.ts';
import type { NewOffset } from '../../protocol/client/commitPositions.ts';
import type { Claim } from '../../protocol/client/transactions.ts';
import type { Cursor } from '../consumer/cursor.ts';
import type { Reading } from '../consumer/reading.ts';

/** Names the method by which consumers and subscriptions provide their `Source`. */
export const SOURCE = Symbol('source');

export interface TransactionInput {
  readonly reading: Reading;
  /** Adds the offsets of all returned records to a transaction. @returns what it has added. */
  stage(claim: Claim): Promise<readonly StagedOffset[]>;
}

/** An offset to commit, and how far the program had read then. */
export interface StagedOffset {
  readonly cursor: Cursor;
  readonly position: NewOffset;
  readonly readTo: Cursor['position'];
}

/** The cursors with returned records, or a start, that no transaction has committed. */
export function progressOf(reading: Reading, cursors: readonly Cursor[]): StagedOffset[] {
  return cursors
    .filter(({ position, settled, mustCommitStart }) => position !== settled || mustCommitStart)
    .map((cursor) => {
      const { read, position: readTo } = cursor;
      const offset = reading.ahead.afterGap(read, readTo);
      const { topic, topicId, partition } = read;
      return { cursor, readTo, position: { topic, topicId, partition, offset } };
    });
}

/** @throws {WalrusError} INVALID_CONFIG unless only transactions commit the reader's offsets. */
export function transactionalGroupOf(options: {
  readonly group?: string;
  readonly autoCommit?: boolean;
}): string {
  if (options.group !== undefined && options.autoCommit === false) return options.group;
  const message = 'The consumer of a transaction needs a group and the option autoCommit: false';
  throw new WalrusError('INVALID_CONFIG', message);
}
