/** What a shared cursor hands out. */
import type { WalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';

/**
 * A record for a client. Call `settle` exactly once, to say whether it counts as delivered
 * (`Receipts`).
 */
export interface CursorRecord {
  readonly partition: number;
  readonly offset: Offset;
  readonly value: Uint8Array;
  readonly settle: (wasDelivered: boolean) => void;
}

/** A request that waits for the next record. */
export interface NextTaker {
  /** false once the connection has closed. Its records would be redelivered after newer ones. */
  isWanted(): boolean;
  /** Called once. */
  readonly done: NextDone;
}

/** `null, null`: the cursor is at the end. */
export type NextDone = (error: WalrusError | null, handed: CursorRecord | null) => void;
