/** The registry's jobs, for all formats. */
import { decodeUtf8, encodeUtf8, toHex } from '../base/binary/bytes.ts';
import type {
  Comparison,
  PackedSchema,
  SchemaJobs,
  SchemaText,
  Submission,
} from '../base/schemas/engine.ts';
import { CONTENT_DIGIT_COUNT } from '../base/schemas/engine.ts';
import { registryError } from '../base/schemas/errors.ts';
import { REFERENCED_BYTES_MAX, SCHEMA_BYTES_MAX } from '../base/schemas/limits.ts';
import type { SchemaMetadata, SchemaType } from '../base/schemas/types.ts';
import { sizeText } from '../base/units.ts';
import type { NamedSchema, ParsedSchema, SchemaFormat } from './format.ts';

const FINGERPRINT_BYTES = 16;

export interface JobTools {
  readonly formats: Readonly<Record<SchemaType, SchemaFormat>>;
  readonly sha256: (bytes: Uint8Array) => Uint8Array;
  readonly deflate: (bytes: Uint8Array) => Uint8Array;
  readonly inflate: (bytes: Uint8Array) => Uint8Array;
}

export function createJobs(tools: JobTools): SchemaJobs {
  return {
    analyze: (submission) => analyze(tools, submission),
    compare: (comparison) => compare(tools, comparison),
    serialize(stored) {
      const parsed = parseStored(tools, stored);
      return tools.formats[stored.format].serialize?.(parsed) ?? parsed.text;
    },
  };
}

function analyze(tools: JobTools, submission: Submission): ReturnType<SchemaJobs['analyze']> {
  const { format, schema, metadata, isLenient } = submission;
  checkSize({ schema, ...(metadata && { metadata }) });
  const references = unpackClosure(tools, submission);
  const {
    text,
    canonicalForm,
    undeclared = '',
    indexes = '',
  } = tools.formats[format].parse({
    text: schema,
    references,
    isLenient,
  });
  const stored: SchemaText = { schema: text, ...(metadata && { metadata }) };
  checkSize(stored);
  const firstFingerprint = computeFingerprint(tools, submission, canonicalForm);
  const content =
    undeclared === '' ? firstFingerprint : hashOf(tools, firstFingerprint + undeclared);
  const rest = indexes === '' ? content : hashOf(tools, content + indexes);
  return {
    fingerprint: content.slice(0, CONTENT_DIGIT_COUNT) + rest.slice(CONTENT_DIGIT_COUNT),
    firstFingerprint,
    textHash: hashOf(tools, firstFingerprint + text),
    isPrinted: text !== schema,
    packed: tools.deflate(encodeUtf8(JSON.stringify(stored))),
  };
}

function checkSize({ schema, metadata }: SchemaText): void {
  const sizeBytes = encodeUtf8(schema + (metadata ? JSON.stringify(metadata) : '')).length;
  if (sizeBytes <= SCHEMA_BYTES_MAX) return;
  throw registryError(
    'SchemaTooLarge',
    `The schema has ${sizeText(sizeBytes)}, and the limit is ${sizeText(SCHEMA_BYTES_MAX)}: move parts of it into references`,
  );
}

/** Stored fingerprints freeze this layout. Clients list references and keys in any order. */
function computeFingerprint(
  tools: JobTools,
  { format, references, metadata = {} }: Submission,
  canonicalForm: string,
): string {
  const used = references.map(({ name, subject, version, fingerprint }) =>
    JSON.stringify([name, subject, version, fingerprint]),
  );
  const identity = JSON.stringify([format, canonicalForm, used.sort(), listMetadata(metadata)]);
  return hashOf(tools, identity);
}

function hashOf({ sha256 }: JobTools, text: string): string {
  return toHex(sha256(encodeUtf8(text)).subarray(0, FINGERPRINT_BYTES));
}

function listMetadata({ tags = {}, properties = {}, sensitive = [] }: SchemaMetadata): string[] {
  return [
    ...Object.entries(tags).map(([path, names]) => ['tags', path, ...names.toSorted()]),
    ...Object.entries(properties).map((entry) => ['property', ...entry]),
    ...sensitive.map((name) => ['sensitive', name]),
  ]
    .map((entry) => JSON.stringify(entry))
    .sort();
}

function compare(tools: JobTools, comparison: Comparison): string[] {
  const { candidate, earlier, directions, policy } = comparison;
  const format = tools.formats[candidate.format];
  const parsed = parseStored(tools, candidate);
  for (const old of earlier) {
    if (old.format !== candidate.format)
      return [
        `Version ${old.version} is ${old.format}, and the new schema is ${candidate.format}. Use another subject, or set the compatibility level to NONE`,
      ];
    const oldParsed = parseStored(tools, old);
    const found = directions.flatMap((direction) => {
      const failure =
        direction === 'backward'
          ? `The new schema cannot read records of version ${old.version}`
          : `Version ${old.version} cannot read records of the new schema`;
      return format
        .findIncompatibilities(parsed, oldParsed, direction, policy)
        .map(
          ({ path, problem, remedy }) => `${failure}, at ${path}: ${problem}. To fix it, ${remedy}`,
        );
    });
    if (found.length > 0) return found;
  }
  return [];
}

function parseStored(tools: JobTools, stored: PackedSchema): ParsedSchema {
  return tools.formats[stored.format].parse({
    text: unpackText(tools, stored.packed),
    references: unpackClosure(tools, stored),
    isLenient: true,
  });
}

function unpackClosure(tools: JobTools, { closure }: Pick<PackedSchema, 'closure'>): NamedSchema[] {
  let length = 0;
  return closure.map(({ name, ...content }) => {
    const text = 'text' in content ? content.text : unpackText(tools, content.packed);
    length += text.length;
    if (length <= REFERENCED_BYTES_MAX) return { name, text };
    const limit = sizeText(REFERENCED_BYTES_MAX);
    throw registryError('SchemaTooLarge', `The referenced schemas together exceed ${limit}`);
  });
}

function unpackText({ inflate }: JobTools, packed: Uint8Array): string {
  return (JSON.parse(decodeUtf8(inflate(packed))) as SchemaText).schema;
}
