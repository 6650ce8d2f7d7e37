/** T1-T7, as the clients of the bank see them. */
import { ACCOUNTS, DEBITS, RECEIPTS } from '../bank/books.ts';
import type { Attempt, Books, Entry, Replay } from '../bank/books.ts';
import { Violation } from '../history.ts';

/** A record that must be in the log, unless compaction has removed it. */
export interface CommittedEntry extends Entry {
  readonly attempt: Attempt;
}

interface Read {
  readonly entries: readonly Entry[];
}

export function placeOf({ log, offset }: Pick<Entry, 'log' | 'offset'>): string {
  return `${log}@${offset}`;
}

/**
 * The records of all committed attempts, by offset. A commit without a response counts if any of
 * its records is in the final ledger, and then all must be.
 */
export function committedEntries({ attempts }: Books, finals: readonly Read[]): CommittedEntry[] {
  const visible = new Set(finals.flatMap(({ entries }) => entries.map(({ value }) => value)));
  return attempts
    .filter(
      ({ name, committingMs, confirmedMs }) =>
        confirmedMs !== undefined || (committingMs !== undefined && visible.has(name)),
    )
    .flatMap((attempt) =>
      attempt.writes.map(({ to, offset = -1, key, value }) => {
        return { log: to.log, offset, key, value, attempt };
      }),
    )
    .sort((a, b) => a.offset - b.offset);
}

/** @throws {Violation} NoAbortedRead unless each record is a committed one, at its offset. */
export function checkCommitted({ entries }: Read, committed: readonly Entry[]): void {
  const byPlace = new Map(committed.map((each) => [placeOf(each), each]));
  for (const entry of entries) {
    const known = byPlace.get(placeOf(entry));
    if (known?.key === entry.key && known.value === entry.value) continue;
    const what = `${entry.key}=${entry.value ?? 'null'} was read at ${placeOf(entry)}`;
    throw new Violation('NoAbortedRead', `${what}, where nobody has committed it`);
  }
}

/** @throws {Violation} NoAbortedRead, TransactionWhole, StableOffset */
export function checkLedger(
  books: Books,
  finals: readonly Replay[],
  committed: readonly CommittedEntry[],
): void {
  for (const replay of [...finals, ...books.replays].filter(({ log }) => log !== ACCOUNTS.log)) {
    checkCommitted(replay, committed);
    const end = finals.includes(replay) ? Infinity : replay.nextOffset;
    const seen = new Set(replay.entries.map(({ offset }) => offset));
    const missed = committed.find(
      ({ log, offset }) => log === replay.log && offset < end && !seen.has(offset),
    );
    if (missed === undefined) continue;
    const message = `${missed.attempt.name} has committed, but a reader misses ${placeOf(missed)}`;
    throw new Violation('TransactionWhole', message);
  }
  for (const stable of books.stableOffsets) {
    const open = committed.find(
      ({ log, offset, attempt }) =>
        log === stable.log &&
        offset < stable.offset &&
        (attempt.committingMs ?? 0) > stable.returnedMs,
    );
    if (open === undefined) continue;
    const message = `${placeOf(stable)} was called stable while ${placeOf(open)} was undecided`;
    throw new Violation('StableOffset', message);
  }
}

/** @throws {Violation} ExactlyOnce unless the receipts are those of the debits, in their order. */
export function checkReceipts(committed: readonly Entry[]): void {
  const debits = committed.filter(({ log }) => log === DEBITS.log).map(({ offset }) => offset);
  const receipts = committed.filter(({ log }) => log === RECEIPTS.log).map(({ key }) => key);
  if (debits.join() === receipts.join()) return;
  throw new Violation('ExactlyOnce', `debits ${debits.join()} have receipts ${receipts.join()}`);
}
