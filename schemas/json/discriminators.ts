/**
 * Tells the branches of a union apart by their constants, or by those of a required property. Each
 * branch is compared with every other, so the usual case must not need a search.
 */
import type { Context } from './context.ts';
import type { Subschema } from './subschema.ts';
import { Writer } from './writer.ts';
import { WrittenObject } from './writtenObject.ts';

/** The possible values as canonical texts, by the name of a property; by null, of the whole. */
type Tags = ReadonlyMap<string | null, ReadonlySet<string>>;

export class Discriminators {
  readonly #context: Context;
  /** By a writer's key, or by a subschema. */
  readonly #tags = new Map<string | Subschema, Tags>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Returns true only if no value of the writer matches the schema. */
  areDistinct(writer: Writer, schema: Subschema): boolean {
    const wanted = this.#findTags(schema, () => new Writer(this.#context, [schema]));
    this.#context.budget.spend(1 + wanted.size);
    if (wanted.size === 0) return false;
    const written = this.#findTags(writer.key, () => writer);
    for (const [name, values] of wanted) {
      const others = written.get(name);
      if (others === undefined) continue;
      this.#context.budget.spend(values.size);
      if (![...values].some((text) => others.has(text))) return true;
    }
    return false;
  }

  #findTags(key: string | Subschema, createWriter: () => Writer): Tags {
    return this.#tags.getOrInsertComputed(key, () => listTags(createWriter(), this.#context));
  }
}

function listTags(writer: Writer, context: Context): Tags {
  const tags = new Map<string | null, ReadonlySet<string>>();
  const add = (name: string | null, values: Writer): void => {
    const listed = values.listValues();
    if (listed !== undefined) tags.set(name, new Set(listed.map(([text]) => text)));
  };
  add(null, writer);
  // Any other kind of value passes `required` and `properties`.
  if (writer.kinds.every((kind) => kind === 'object')) {
    const written = new WrittenObject(writer, context);
    for (const name of written.listRequired()) add(name, written.valuesOf(name));
  }
  return tags;
}
