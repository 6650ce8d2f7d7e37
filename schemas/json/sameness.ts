/**
 * Recognizes subschemas that have not changed, apart from annotations and the names of definitions.
 * Those are compatible whatever keywords they use, and need no search.
 */
import { innerMap } from '../../base/innerMap.ts';
import type { Budget } from './budget.ts';
import { SIZE_KEYWORDS } from './subschema.ts';
import type { Subschema, Subschemas } from './subschema.ts';

/** Two subschemas are the same if their texts are equal, and their children are the same. */
interface Outline {
  readonly text: string;
  readonly children: readonly Subschema[];
}

interface Pair {
  readonly left: Subschema;
  readonly right: Subschema;
  readonly dependents: Pair[];
  isSame: boolean;
}

export class Sameness {
  readonly #budget: Budget;
  readonly #outlines = new Map<Subschema, Outline>();
  readonly #pairs = new Map<Subschema, Map<Subschema, Pair>>();

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** Visits each new pair below these once, then passes differences up. It does not recurse. */
  isSame(left: Subschema, right: Subschema): boolean {
    const added: Pair[] = [];
    const root = this.#findOrAdd(left, right, added);
    const different = new Set<Pair>();
    for (const pair of added) {
      if (!this.#compare(pair, added)) different.add(pair);
    }
    for (const pair of different) {
      pair.isSame = false;
      for (const dependent of pair.dependents) different.add(dependent);
    }
    return root.isSame;
  }

  /** Returns false if the pair is already known to differ. */
  #compare(pair: Pair, added: Pair[]): boolean {
    const left = this.#outline(pair.left);
    const right = this.#outline(pair.right);
    if (left.text !== right.text) return false;
    return left.children.every((child, index) => {
      const below = this.#findOrAdd(child, right.children[index] ?? child, added);
      below.dependents.push(pair);
      return below.isSame;
    });
  }

  #findOrAdd(left: Subschema, right: Subschema, added: Pair[]): Pair {
    this.#budget.spend(1);
    const byRight = innerMap(this.#pairs, left);
    const known = byRight.get(right);
    if (known !== undefined) return known;
    const pair: Pair = { left, right, dependents: [], isSame: true };
    byRight.set(right, pair);
    added.push(pair);
    return pair;
  }

  #outline(schema: Subschema): Outline {
    return this.#outlines.getOrInsertComputed(schema, () => buildOutline(schema));
  }
}

function buildOutline(schema: Subschema): Outline {
  const { contains, condition } = schema;
  const named = [schema.properties, schema.patternProperties, schema.dependentSchemas].map(
    sortByName,
  );
  const groups = [
    [schema.prefixItems, schema.allOf, schema.anyOf, schema.oneOf].map((list) => list ?? []),
    named.map((entries) => entries.map(([, child]) => child)),
    [schema.items, schema.unevaluatedItems, contains?.schema].map(toList),
    [schema.additionalProperties, schema.unevaluatedProperties, schema.propertyNames].map(toList),
    [schema.not, condition?.test, condition?.whenTrue, condition?.whenFalse].map(toList),
  ].flat();
  const text = JSON.stringify([
    listOwnConstraints(schema),
    named.map((entries) => entries.map(([name]) => name)),
    groups.map(({ length }) => length),
  ]);
  return { text, children: groups.flat() };
}

function listOwnConstraints(schema: Subschema): unknown[] {
  const { values, contains } = schema;
  return [
    schema.kinds,
    values === undefined ? null : [...values.keys()].sort(),
    schema.bounds?.map(({ value, isUpper, isExclusive }) => [String(value), isUpper, isExclusive]),
    schema.multipleOf?.toString(),
    schema.pattern,
    schema.format,
    schema.uniqueItems,
    [contains?.min, contains?.max],
    SIZE_KEYWORDS.map((keyword) => schema[keyword]?.toString()),
    [...(schema.required ?? [])].sort(),
    [...(schema.dependentRequired ?? [])],
  ];
}

function sortByName(schemas: Subschemas | undefined): [string, Subschema][] {
  return [...(schemas ?? [])].sort(([a], [b]) => (a < b ? -1 : 1));
}

function toList(schema: Subschema | undefined): readonly Subschema[] {
  return schema === undefined ? [] : [schema];
}
