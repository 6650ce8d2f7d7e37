/** The histories of the bank's topics, and the invariants between them. Pure. */
import { UNKNOWN_RECORD, hashPrefix } from '../history/history.ts';
import type { History, ReadRecord, Reader, Writer } from '../history/history.ts';

/** `unknown`: a transfer that should commit has failed, possibly after its commit. */
export type Outcome = 'committed' | 'aborted' | 'unknown';

/**
 * The transfers in each topic, as `teller/count`. `audited`: the credits, read during the faults.
 */
export type Books = Readonly<
  Record<'debits' | 'credits' | 'latest' | 'audited', readonly string[]>
>;

const EXAMPLE_COUNT = 5;

function latestOf(names: readonly string[]): string[] {
  return [...new Map(names.map((name) => [name.split('/')[0], name])).values()];
}

function without(names: readonly string[], others: readonly string[]): string[] {
  const known = new Set(others);
  return [...new Set(names)].filter((name) => !known.has(name));
}

function inOnlyOne(a: readonly string[], b: readonly string[]): string[] {
  return [...without(a, b), ...without(b, a)];
}

function parseTransfer(text: string): ReadRecord {
  const [, teller, count] = /^(\d)\/([1-9]\d*)$/.exec(text) ?? [];
  return teller === undefined
    ? { type: 'record', ...UNKNOWN_RECORD, text }
    : { type: 'record', writer: Number(teller), sequence: Number(count) - 1 };
}

/** @param outcomes - Of each teller's transfers, in order. */
export function buildBankHistories(
  outcomes: readonly (readonly Outcome[])[],
  books: Books,
): History[] {
  const writers = outcomes.map((own, id): Writer => ({
    id,
    outcomes: own.map((outcome) => (outcome === 'committed' ? 'acknowledged' : outcome)),
  }));
  const read = (name: keyof Books): Reader => ({ name, events: books[name].map(parseTransfer) });
  const auditor = read('audited');
  const prefixes = [hashPrefix(auditor.name, auditor.events)];
  return [
    { topic: 'debits', writers, readers: [read('debits')] },
    { topic: 'credits', writers, readers: [read('credits'), auditor], prefixes },
    // Compaction removes records.
    { topic: 'latest', writers, readers: [{ ...read('latest'), allowed: ['lost'] }] },
  ];
}

/** Checks that each transfer is in all topics or in none. */
export function checkAtomicity({ debits, credits, latest }: Books): string[] {
  const found = {
    'torn transaction': inOnlyOne(debits, credits),
    'wrong in the compacted topic': inOnlyOne(latestOf(latest), latestOf(debits)),
  };
  return Object.entries(found)
    .filter(([, names]) => names.length > 0)
    .map(
      ([what, names]) => `${what} (${names.length}): ${names.slice(0, EXAMPLE_COUNT).join(' ')}`,
    );
}
