/**
 * JSON Schema, in drafts 4, 6, 7, 2019-09 and 2020-12. A reader is compatible with a writer if it
 * accepts every value that the writer allows. A change that cannot be decided is incompatible.
 */
import type { CompatibilityPolicy } from '../../base/schemas/types.ts';
import { shorten } from '../document/messages.ts';
import { parseDocument } from '../document/parse.ts';
import { withinReference } from '../document/references.ts';
import { printCanonically } from '../document/value.ts';
import type {
  Direction,
  Incompatibility,
  NamedSchema,
  ParsedSchema,
  SchemaFormat,
  SchemaSource,
} from '../format.ts';
import { BudgetExceeded } from './budget.ts';
import { explainCause } from './explain.ts';
import { Loader } from './loader.ts';
import type { Obstacle } from './loader.ts';
import { InclusionProver } from './prover.ts';
import type { Subschema } from './subschema.ts';
import { Writer } from './writer.ts';

const SKIP_THE_CHECK = 'check the change yourself, and register it at the level NONE';

export interface JsonSchema extends ParsedSchema {
  readonly root: Subschema;
  readonly obstacle: Obstacle | undefined;
  readonly references: readonly NamedSchema[];
}

export const JSON_FORMAT: SchemaFormat<JsonSchema> = {
  type: 'JSON',
  parse: parseJsonSchema,
  findIncompatibilities,
};

function parseJsonSchema({ text: submitted, references, isLenient }: SchemaSource): JsonSchema {
  const loader = new Loader();
  for (const { name, text } of references)
    withinReference(name, () => loader.loadReference(name, parseDocument(text).root));
  const { root: json, text } = parseDocument(submitted);
  const { root, obstacle } = loader.loadRoot(json, isLenient);
  return { text, canonicalForm: printCanonically(json), root, obstacle, references };
}

function findIncompatibilities(
  newSchema: JsonSchema,
  oldSchema: JsonSchema,
  direction: Direction,
  policy: CompatibilityPolicy = 'STRICT',
): Incompatibility[] {
  if (isIdentical(newSchema, oldSchema)) return [];
  const obstacle = newSchema.obstacle ?? oldSchema.obstacle;
  if (obstacle !== undefined) {
    const age = obstacle === newSchema.obstacle ? 'new' : 'old';
    const problem = `this part of the ${age} schema cannot be compared: ${obstacle.cause}`;
    return [{ path: shorten(obstacle.pointer), problem, remedy: SKIP_THE_CHECK }];
  }
  const writer = direction === 'backward' ? oldSchema : newSchema;
  const reader = direction === 'backward' ? newSchema : oldSchema;
  try {
    const prover = new InclusionProver(policy === 'LENIENT');
    return prover
      .check(new Writer(prover.context, [writer.root]), reader.root)
      .map((each) => ({ path: shorten(each.pointer), ...explainCause(each, direction) }));
  } catch (error) {
    if (!(error instanceof BudgetExceeded)) throw error;
    const problem = 'the change is too complex to check: it involves too many cases or levels';
    return [{ path: '#', problem, remedy: `change less at a time, or ${SKIP_THE_CHECK}` }];
  }
}

function isIdentical(a: JsonSchema, b: JsonSchema): boolean {
  return (
    a.canonicalForm === b.canonicalForm &&
    a.references.length === b.references.length &&
    a.references.every(({ name, text }, index) => {
      const other = b.references[index];
      return name === other?.name && text === other.text;
    })
  );
}
