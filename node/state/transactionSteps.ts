/**
 * The steps of transactions, which the command Transact carries in batches. Any of them may be
 * applied late or twice, so each names what it was meant for (T3).
 */
import type { ErrorCode } from '../../base/errors.ts';
import type { LogIndex } from '../../base/units.ts';
import type { Producer, StagedOffset, TransactionPartition } from './transactions.ts';

/** A producer, and the transaction that its request is about. */
export interface StepClaim extends Producer {
  readonly transactionalId: string;
  /**
   * The transaction's number as the proposer knows it. null for a producer whose transactions own
   * their epoch, which says the same.
   */
  readonly number: number | null;
}

interface Numbered {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly number: number;
}

/** A partition in which a transaction has acknowledged records, and the first of their offsets. */
export interface WrittenPartition {
  readonly topic: string;
  readonly partition: number;
  readonly firstOffset: number;
}

export type TransactionStep =
  /** Raises the epoch, and aborts what is open. */
  | {
      readonly type: 'Init';
      readonly transactionalId: string;
      /** Compare-and-set: `initializedAt` of the present record, or 0. */
      readonly expectedAt: LogIndex;
      /** A producer that recovers from an error. null: a new one, which fences all others. */
      readonly producer: Producer | null;
      readonly timeoutMs: number;
    }
  /** Opens a transaction, or adds partitions to the open one. */
  | ({ readonly type: 'Add'; readonly partitions: readonly TransactionPartition[] } & StepClaim)
  | ({
      readonly type: 'Stage';
      readonly group: string;
      readonly offsets: readonly Omit<StagedOffset, 'group' | 'stagedAt'>[];
      /** Neither these offsets have been staged since, nor, for a member, its group changed. */
      readonly unchangedSince: LogIndex;
      readonly isByMember: boolean;
    } & StepClaim)
  /** Decides, and publishes the offsets of a commit. */
  | ({ readonly type: 'End'; readonly isCommitted: boolean } & StepClaim)
  /** From feature level 11: adds partitions that may not be enlisted yet, and commits (T7). */
  | ({ readonly type: 'Commit'; readonly partitions: readonly WrittenPartition[] } & StepClaim)
  /** The markers of this transaction and of earlier ones are committed in these partitions. */
  | ({ readonly type: 'Done'; readonly partitions: readonly TransactionPartition[] } & Numbered)
  /**
   * After a timeout, or for an administrator: aborts the open transaction, and raises the epoch.
   */
  | ({ readonly type: 'Abort' } & Numbered)
  /** Forgets an id that has not been used since, unless it has an unfinished transaction. */
  | { readonly type: 'Expire'; readonly transactionalId: string; readonly usedAtMs: number };

export type StepOf<T extends TransactionStep['type']> = Extract<
  TransactionStep,
  { readonly type: T }
>;

/** The id's producer after the step. CONFLICT: the proposer's metadata was out of date. */
export type StepResult =
  | ({ readonly ok: true } & Producer)
  | { readonly ok: false; readonly code: ErrorCode; readonly message: string };
