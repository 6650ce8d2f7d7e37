/** Checks JSON against a JSON Schema. The validator interprets the schema, and fetches nothing. */
import { Validator } from '@cfworker/json-schema';
import type { OutputUnit, Schema } from '@cfworker/json-schema';
import type { NamedSchema } from '../format.ts';
import { findDraft } from '../json/drafts.ts';
import type { Draft } from '../json/drafts.ts';
import { toUnicodePattern } from './unicodePattern.ts';
import { FieldError, isFields } from './values.ts';

/** Relative references resolve against it. */
const BASE_URI = 'https://schema.invalid/';
/** The validator lacks draft 6, to which draft 7 only adds keywords. */
const DIALECTS: Readonly<Record<Draft, string>> = {
  4: 'http://json-schema.org/draft-04/schema',
  6: 'http://json-schema.org/draft-07/schema',
  7: 'http://json-schema.org/draft-07/schema',
  2019: 'https://json-schema.org/draft/2019-09/schema',
  2020: 'https://json-schema.org/draft/2020-12/schema',
};
/** Keywords whose values hold no schemas, and those whose keys are no keywords. */
const DATA_KEYWORDS = ['const', 'enum', 'default', 'examples'];
const MAP_KEYWORDS = ['properties', 'definitions', '$defs', 'dependencies', 'dependentSchemas'];

/** Returns a function that throws a FieldError unless a text is valid. */
export function createJsonValidator(
  text: string,
  references: readonly NamedSchema[],
): (json: string) => void {
  const root = adapt(JSON.parse(text)) as Schema;
  // Draft 7 is the default of Confluent's serializers.
  const validator = new Validator(root, { defaultDraft: '7', retrievalURI: BASE_URI });
  const id: unknown = isFields(root) ? (root.$id ?? root['id']) : undefined;
  const base = new URL(typeof id === 'string' ? id : '', BASE_URI);
  for (const [name, own] of new Map(references.map((each) => [each.name, each.text]))) {
    const schema = adapt(JSON.parse(own)) as Schema;
    // The validator takes one draft for all, which is the root's.
    if (typeof schema === 'object') delete schema.$schema;
    validator.addSchema(schema, { retrievalURI: new URL(name, base).href.replace(/#$/, '') });
  }
  return (json) => {
    const { valid, errors } = validator.validate(JSON.parse(json));
    if (!valid) throw describeDeepest(errors);
  };
}

/** Spells drafts and patterns as the validator needs them. */
function adapt(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(adapt);
  if (!isFields(schema)) return schema;
  const entries = Object.entries(schema).map(([key, value]) => [key, adaptKeyword(key, value)]);
  return Object.fromEntries(entries);
}

function adaptKeyword(keyword: string, value: unknown): unknown {
  if (typeof value === 'string') {
    const draft = keyword === '$schema' ? findDraft(value) : undefined;
    if (draft !== undefined) return DIALECTS[draft];
    return keyword === 'pattern' ? toUnicodePattern(value) : value;
  }
  if (DATA_KEYWORDS.includes(keyword)) return value;
  const hasPatterns = keyword === 'patternProperties';
  if (!isFields(value) || !(hasPatterns || MAP_KEYWORDS.includes(keyword))) return adapt(value);
  const entries = Object.entries(value);
  return Object.fromEntries(
    entries.map(([key, each]) => [hasPatterns ? toUnicodePattern(key) : key, adapt(each)]),
  );
}

/** The errors around it only say that a part is invalid. */
function describeDeepest(errors: readonly OutputUnit[]): FieldError {
  const stepsOf = ({ instanceLocation }: OutputUnit): string[] =>
    instanceLocation.split('/').slice(1);
  const deepest = errors.toSorted((a, b) => stepsOf(a).length - stepsOf(b).length).at(-1);
  const isForbidden = deepest?.keyword === 'false';
  const error = new FieldError(
    isForbidden ? 'it is not allowed' : deepest?.error.replace(/\.$/, ''),
  );
  for (const step of deepest === undefined ? [] : stepsOf(deepest).reverse()) {
    const name = decodeURIComponent(step).replaceAll('~1', '/').replaceAll('~0', '~');
    error.path.push(/^\d{1,9}$/.test(name) ? Number(name) : name);
  }
  return error;
}
