/** Compares what the tellers of the bank were told with what was read. Pure. */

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

function repeated(names: readonly string[]): string[] {
  const unseen = new Set(names);
  return names.filter((name) => !unseen.delete(name));
}

export function bankProblems(outcomes: ReadonlyMap<string, Outcome>, books: Books): string[] {
  const { debits, credits, audited, latest } = books;
  const withOutcome = (...wanted: Outcome[]): string[] =>
    [...outcomes].flatMap(([name, outcome]) => (wanted.includes(outcome) ? [name] : []));
  const found = {
    'aborted read': without(Object.values(books).flat(), withOutcome('committed', 'unknown')),
    'lost write': without(withOutcome('committed'), [...debits, ...credits]),
    'torn transaction': inOnlyOne(debits, credits),
    duplicate: [...repeated(debits), ...repeated(credits)],
    'read differently during the faults': audited.filter((name, at) => credits[at] !== name),
    'wrong in the compacted topic': inOnlyOne(latestOf(latest), latestOf(debits)),
  };
  return Object.entries(found)
    .filter(([, names]) => names.length > 0)
    .map(
      ([what, names]) => `${what} (${names.length}): ${names.slice(0, EXAMPLE_COUNT).join(' ')}`,
    );
}
