/** A restored cluster is its original at one point in time. */
import type { RestoreReport } from '../../restore/restore.ts';
import { ACCOUNTS, CLERKS, DEBITS, RECEIPTS } from '../bank/books.ts';
import type { Entry } from '../bank/books.ts';
import { Violation } from '../history.ts';
import type { CommittedLog, CommittedOffset, Logs } from '../store/administration.ts';
import { placeOf } from './transactions.ts';

/** A record that the original has committed, whether or not it has kept it. */
export interface OriginalEntry extends Entry {
  readonly transaction?: string | undefined;
  /** For a transaction, that of its commit. */
  readonly acknowledgedMs?: number | undefined;
  /** A mirrored record that compaction may have removed, on either side. */
  readonly isObsolete?: boolean;
}

export interface Restored {
  readonly logs: Logs;
  /**
   * The logs that were offline or behind, with the holes that the restore has reported in them.
   * They may also end early, even within a transaction.
   */
  readonly incomplete: ReadonlyMap<string, RestoreReport['partitions'][number]['lost']>;
  readonly offsets: readonly CommittedOffset[];
  /** The virtual time before which it must have everything. */
  readonly pointMs: number;
}

/** What a report says about its incomplete logs. */
export function incompleteLogs({ incomplete, partitions }: RestoreReport): Restored['incomplete'] {
  return new Map(
    incomplete.map(({ topic, partition }) => [
      `${topic}-${partition}`,
      partitions.find((each) => each.topic === topic && each.partition === partition)?.lost ?? [],
    ]),
  );
}

/** @throws {Violation} NoAbortedRead, CutPrefix, CutWhole, CutOffsets, CutComplete */
export function checkCut(original: readonly OriginalEntry[], restored: Restored): void {
  const { incomplete } = restored;
  const visible = visibleTransactions(original, restored.logs);
  const isKept = ({ log, offset, transaction }: OriginalEntry): boolean =>
    offset < (restored.logs.get(log)?.end ?? 0) &&
    !(incomplete.get(log) ?? []).some(({ from, to }) => from <= offset && offset < to) &&
    (transaction === undefined || visible.has(transaction));
  for (const entry of original.filter((each) => !isKept(each) && !incomplete.has(each.log))) {
    const { transaction = '', acknowledgedMs = Infinity } = entry;
    if (visible.has(transaction))
      throw new Violation('CutWhole', `${transaction} is restored without ${placeOf(entry)}`);
    if (acknowledgedMs >= restored.pointMs) continue;
    const what = `${placeOf(entry)} was acknowledged at ${acknowledgedMs.toFixed(1)}`;
    throw new Violation('CutComplete', `${what}, but a restore to ${restored.pointMs} lacks it`);
  }
  checkLogs(original.filter(isKept), restored);
  checkOffsets(restored);
}

function checkLogs(kept: readonly OriginalEntry[], { logs, incomplete }: Restored): void {
  for (const [name, log] of logs) {
    const isWhole = !incomplete.has(name);
    const expected = kept.filter(
      (each) => each.log === name && (isWhole || each.transaction === undefined),
    );
    if (name !== ACCOUNTS.log) checkPrefix(expected, log);
    // Only the debits tell whether a transfer whose account is compacted away has committed.
    else if (isWhole && !incomplete.has(DEBITS.log)) checkTable(expected, log.entries);
  }
}

/** Those with any record in the logs. The others were open at the cut, or began later. */
function visibleTransactions(original: readonly OriginalEntry[], logs: Logs): Set<string> {
  const byPlace = new Map(original.map((each) => [placeOf(each), each]));
  const visible = new Set<string>();
  for (const entry of [...logs.values()].flatMap(({ entries }) => entries)) {
    const known = byPlace.get(placeOf(entry));
    if (known?.key !== entry.key || known.value !== entry.value)
      throw new Violation(
        'NoAbortedRead',
        `the original has not committed the restored ${placeOf(entry)}`,
      );
    if (known.transaction !== undefined) visible.add(known.transaction);
  }
  return visible;
}

function checkPrefix(kept: readonly OriginalEntry[], { from, entries }: CommittedLog): void {
  const seen = new Set(entries.map(({ offset }) => offset));
  const missed = kept.find(
    ({ offset, isObsolete = false }) => offset >= from && !isObsolete && !seen.has(offset),
  );
  if (missed === undefined) return;
  const property = missed.transaction === undefined ? 'CutPrefix' : 'CutWhole';
  throw new Violation(property, `a reader of the restored log misses ${placeOf(missed)}`);
}

/** @throws {Violation} CutPrefix unless a compacted log gives the same table as its history. */
export function checkTable(history: readonly Entry[], entries: readonly Entry[]): void {
  const table = new Map(entries.map(({ key, value }) => [key, value]));
  const ordered = history.toSorted((a, b) => a.offset - b.offset);
  for (const latest of new Map(ordered.map((each) => [each.key, each])).values()) {
    if ((table.get(latest.key) ?? null) === latest.value) continue;
    throw new Violation(
      'CutPrefix',
      `the restored table lacks ${placeOf(latest)}, the latest record of its key`,
    );
  }
}

function checkOffsets({ logs, offsets, incomplete }: Restored): void {
  const beyond = offsets.find(
    ({ log, offset }) => !incomplete.has(log) && offset > (logs.get(log)?.end ?? 0),
  );
  if (beyond !== undefined)
    throw new Violation(
      'CutOffsets',
      `${beyond.group} is at ${placeOf(beyond)}, beyond the restored log`,
    );
  if ([DEBITS, RECEIPTS].some(({ log }) => incomplete.has(log))) return;
  const consumedTo = offsets.find(({ group }) => group === CLERKS)?.offset ?? 0;
  const [debits = [], receipts = []] = [DEBITS, RECEIPTS].map(({ log }) => logs.get(log)?.entries);
  const consumed = debits
    .map(({ offset }) => offset)
    .filter((offset) => offset < consumedTo)
    .join();
  const issued = receipts.map(({ key }) => key).join();
  if (consumed !== issued)
    throw new Violation(
      'CutOffsets',
      `the consumed debits ${consumed} have the receipts ${issued}`,
    );
}
