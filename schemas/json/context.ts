/** What one comparison shares: its budget, and the subschemas that it derives. */
import type { JsonValue } from '../document/value.ts';
import { Budget } from './budget.ts';
import { describeConstant } from './constants.ts';
import { Patterns } from './patterns.ts';
import { Sameness } from './sameness.ts';
import { ANY, KINDS } from './subschema.ts';
import type { Subschema } from './subschema.ts';
import { rewriteUnevaluated } from './unevaluated.ts';

/** Each derived subschema is made once, so that a recursion meets it again and ends. */
export class Context {
  readonly budget = new Budget();
  readonly patterns = new Patterns(this.budget);
  readonly sameness = new Sameness(this.budget);
  readonly #ids = new Map<object, number>();
  readonly #constants = new Map<string, Subschema>();
  readonly #unions = new Map<string, Subschema>();
  readonly #rewritten = new Map<Subschema, Subschema | null>();

  /** Whether an open object is taken to lack the properties that it does not declare. */
  readonly isLenient: boolean;

  constructor(isLenient: boolean) {
    this.isLenient = isLenient;
  }

  /** Numbers objects, for the keys of caches. */
  identify(object: object): number {
    return this.#ids.getOrInsertComputed(object, () => this.#ids.size);
  }

  /** @param text - The value's canonical text. */
  constant(text: string, value: JsonValue): Subschema {
    const known = this.#constants.get(text);
    if (known !== undefined) return known;
    this.budget.spend(text.length);
    const schema = describeConstant(value);
    this.#constants.set(text, schema);
    return schema;
  }

  /** Returns a schema for the values that satisfy any of these. */
  union(anyOf: readonly Subschema[]): Subschema {
    this.budget.spend(anyOf.length);
    if (anyOf.includes(ANY)) return ANY;
    if (anyOf.length === 1) return anyOf[0] ?? ANY;
    const key = anyOf.map((each) => this.identify(each)).join();
    return this.#unions.getOrInsertComputed(key, () => ({ pointer: '#', kinds: KINDS, anyOf }));
  }

  /** Returns the effect of a schema's `unevaluated` keywords, or null if it is unknown. */
  unevaluated(schema: Subschema): Subschema | null {
    if ((schema.unevaluatedProperties ?? schema.unevaluatedItems) === undefined) return ANY;
    if (!this.#rewritten.has(schema))
      this.#rewritten.set(schema, rewriteUnevaluated(schema, this.budget));
    return this.#rewritten.get(schema) ?? null;
  }
}
