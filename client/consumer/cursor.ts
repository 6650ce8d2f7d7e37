/** How far a program is in a partition. */
import type { Offset } from '../../base/units.ts';
import type { ReadPartition } from './readPartition.ts';

/** Where reading a partition begins. */
export interface NewCursor {
  readonly topic: string;
  readonly partition: number;
  readonly start: Offset;
  /** Of the topic that `start` belongs to, if that is known. */
  readonly topicId?: number | undefined;
  /** Whether the program has named this offset. */
  readonly isNamed: boolean;
  /** Whether the group would start elsewhere next time, unless this start is committed. */
  readonly mustCommitStart?: boolean;
}

export interface Cursor {
  /** Replaced by a seek. */
  read: ReadPartition;
  /** The next record to return. */
  position: Offset;
  /** The first record that the program has not finished. */
  done: Offset;
  /**
   * What `done` was when all records that the client had sent were stored (commitBarrier.ts). A
   * seek replaces the object, so that a wait from before it has no effect.
   */
  safe: { offset: Offset };
  /** The first record that no commit covers. An aborted transaction returns here. */
  settled: Offset;
  /** As in `NewCursor`, until a transaction has committed an offset. */
  mustCommitStart: boolean;
}
