/** A replica's log, as the group commit and the journal see it. */
import type { JournalEntry } from './journalRecord.ts';

export interface CommitMember {
  /** Whether it waits for the next group. */
  isEnlisted: boolean;
  /** How many new bytes it offers to the journal; 0 if they should go to their block. */
  readonly journalBytes: number;
  /** Those bytes. Valid until the next append. */
  journalEntry(): JournalEntry;
  /** The journal has them, so they need no other write in this group. */
  onJournaled(): void;
  /** Writes the staged bytes. @returns false if the disk did not accept all of them */
  writeStaged(): boolean;
  /** Everything accepted so far is part of the group. */
  beginGroup(): void;
  /**
   * The group is complete. `isSynced` is true if the data is really durable, and not only by
   * setting.
   */
  endGroup(isSynced: boolean): void;
  /** Records, without a sync, how far the log is durable. */
  writeMark(): void;
}
