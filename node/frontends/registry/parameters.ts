/** Reads the path, the query and the body of a registry request as leniently as clients need. */
import { WalrusError } from '../../../base/errors.ts';
import { registryError } from '../../../base/schemas/errors.ts';
import { REFERENCE_COUNT_MAX, SCHEMA_ID_MAX } from '../../../base/schemas/limits.ts';
import { subjectProblem } from '../../../base/schemas/subjects.ts';
import { SCHEMA_TYPES } from '../../../base/schemas/types.ts';
import type {
  NamedText,
  SchemaDefinition,
  SchemaMetadata,
  SchemaReference,
} from '../../../base/schemas/types.ts';
import type { ReadOptions } from '../../services/schemas/schemaService.ts';
import type { VersionSelector } from '../../services/schemas/versionSelection.ts';

const NAME_LENGTH_MAX = 1024;
/** Clients may qualify a subject with the default context. */
const DEFAULT_CONTEXT = ':.:';

export type Json = Readonly<Record<string, unknown>>;

/** Python sends `True` and `False`. */
export function readFlag(query: URLSearchParams, name: string): boolean {
  return query.get(name)?.toLowerCase() === 'true';
}

/** A negative number, as for `limit`, stands for the default. */
export function readCount(query: URLSearchParams, name: string, fallback: number): number {
  const text = query.get(name) ?? '-1';
  if (!/^-?\d{1,10}$/.test(text)) throw malformed(`${name} must be a whole number`);
  return Number(text) < 0 ? fallback : Number(text);
}

export function readOptions(query: URLSearchParams): ReadOptions {
  const included = readFlag(query, 'deleted') ? 'include' : 'exclude';
  return {
    deleted: readFlag(query, 'deletedOnly') ? 'only' : included,
    isSerialized: query.get('format') === 'serialized',
  };
}

export function readPrefix(query: URLSearchParams): string {
  return (query.get('subjectPrefix') ?? '').replace(/^:[*.]:/, '');
}

export function readSubject(text: unknown): string {
  if (typeof text !== 'string') throw registryError('InvalidSubject', 'A subject must be a string');
  const subject = text.startsWith(DEFAULT_CONTEXT) ? text.slice(DEFAULT_CONTEXT.length) : text;
  const problem = subjectProblem(subject);
  if (problem !== null) throw registryError('InvalidSubject', `Invalid subject: ${problem}`);
  return subject;
}

export function readSelector(text: string): VersionSelector {
  if (text.toLowerCase() === 'latest' || text === '-1') return 'latest';
  if (/^\d{1,10}$/.test(text) && isId(Number(text))) return Number(text);
  throw registryError(
    'InvalidVersion',
    `The specified version is not a valid version id: use "latest", or 1 to ${SCHEMA_ID_MAX}`,
  );
}

export function readId(text: string): number {
  if (/^-?\d{1,10}$/.test(text)) return Number(text);
  throw registryError('SchemaNotFound', 'Schema not found: an id is a number');
}

/** Whether a value can be an id or a version. Clients send 0 or -1 for none. */
export function isId(value: unknown): value is number {
  return Number.isInteger(value) && Number(value) >= 1 && Number(value) <= SCHEMA_ID_MAX;
}

export function readObject(value: unknown, what: string): Json {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Json;
  throw malformed(`${what} must be a JSON object`);
}

export function readList(value: unknown, what: string, countMax: number): readonly unknown[] {
  if (Array.isArray(value) && value.length <= countMax) return value;
  throw malformed(`${what} must be a list of at most ${countMax} items`);
}

/** Whether a value says nothing, like `null`, `""` and `{"domainRules": []}`. */
export function isBlank(value: unknown): boolean {
  const isEmpty = (each: unknown): boolean =>
    each === undefined ||
    each === null ||
    each === '' ||
    each === false ||
    (typeof each === 'object' && Object.keys(each).length === 0);
  return isEmpty(value) || (typeof value === 'object' && Object.values(value ?? {}).every(isEmpty));
}

export function readDefinition(body: Json): SchemaDefinition {
  const { schema, schemaType, references, metadata, ruleSet } = body;
  if (typeof schema !== 'string' || schema.trim() === '')
    throw registryError(
      'InvalidSchema',
      'Invalid schema: the field "schema" must have its text, as a string',
    );
  // Without its rule, a field that should be encrypted would be stored in the clear.
  if (!isBlank(ruleSet))
    throw registryError(
      'InvalidRuleSet',
      'Rule sets are not supported: remove "ruleSet", or keep this subject in a registry that enforces it',
    );
  const type = SCHEMA_TYPES.find((each) => each === (isBlank(schemaType) ? 'AVRO' : schemaType));
  if (type === undefined)
    throw registryError(
      'InvalidSchema',
      `Invalid schema type: use one of ${SCHEMA_TYPES.join(', ')}`,
    );
  return {
    schema,
    schemaType: type,
    references: readList(references ?? [], 'references', REFERENCE_COUNT_MAX).map(readReference),
    ...(!isBlank(metadata) && { metadata: readMetadata(readObject(metadata, 'metadata')) }),
  };
}

/** Walrus only: the texts that a check takes in the place of references. */
export function readUnregistered({ unregistered }: Json): NamedText[] {
  return readList(unregistered ?? [], 'unregistered', REFERENCE_COUNT_MAX).map((each) => {
    const { name, text } = readObject(each, 'an unregistered schema');
    if (typeof name === 'string' && typeof text === 'string') return { name, text };
    throw malformed('an unregistered schema needs a name and a text');
  });
}

function readReference(value: unknown): SchemaReference {
  const { name, subject, version } = readObject(value, 'a reference');
  if (
    typeof name !== 'string' ||
    name === '' ||
    name.length > NAME_LENGTH_MAX ||
    !name.isWellFormed()
  )
    throw malformed(`a reference needs a name of 1 to ${NAME_LENGTH_MAX} characters`);
  if (version !== -1 && !isId(version))
    throw malformed('the version of a reference is a number from 1, or -1 for the latest');
  return { name, subject: readSubject(subject), version };
}

function readMetadata({ tags, properties, sensitive }: Json): SchemaMetadata {
  const readText = (value: unknown): string => {
    if (typeof value === 'string') return value;
    throw malformed('the values in metadata must be strings');
  };
  const readTexts = (value: unknown): string[] => {
    if (Array.isArray(value)) return value.map(readText);
    throw malformed('tags and sensitive in metadata must be lists of strings');
  };
  const readMap = <Value>(map: unknown, read: (value: unknown) => Value): Record<string, Value> =>
    Object.fromEntries(
      Object.entries(readObject(map, 'a part of metadata')).map(([key, value]) => [
        key,
        read(value),
      ]),
    );
  const isGiven = (value: unknown): boolean => Object.keys(value ?? {}).length > 0;
  return {
    ...(isGiven(tags) && { tags: readMap(tags, readTexts) }),
    ...(isGiven(properties) && { properties: readMap(properties, readText) }),
    ...(isGiven(sensitive) && { sensitive: readTexts(sensitive) }),
  };
}

export function malformed(why: string): WalrusError {
  return new WalrusError('MALFORMED', `Invalid request: ${why}`, { details: { errorCode: 422 } });
}
