/** Checks what a registry responds, because the URL may lead to any server. */
import { WalrusError } from '../../base/errors.ts';
import type { ErrorCode } from '../../base/errors.ts';
import {
  COMPATIBILITY_LEVELS,
  COMPATIBILITY_POLICIES,
  SCHEMA_TYPES,
} from '../../base/schemas/types.ts';
import type {
  CompatibilityLevel,
  CompatibilityPolicy,
  RegistryResponse,
  SchemaDefinition,
  SchemaReference,
  SchemaVersion,
} from '../../base/schemas/types.ts';

const MESSAGE_LENGTH_MAX = 8000;

/** By Confluent's `error_code`, or else by the HTTP status. */
const CODES = new Map<number, ErrorCode>([
  [401, 'AUTHENTICATION_FAILED'],
  [403, 'NOT_AUTHORIZED'],
  [404, 'SCHEMA_NOT_FOUND'],
  [409, 'INCOMPATIBLE_SCHEMA'],
  [413, 'TOO_LARGE'],
  [429, 'OVERLOADED'],
  [40405, 'INVALID_CONFIG'],
  [40407, 'INVALID_CONFIG'],
  [40901, 'INVALID_CONFIG'],
  [42201, 'INVALID_SCHEMA'],
  [42209, 'INVALID_SCHEMA'],
  [42210, 'INVALID_SCHEMA'],
]);

/** Walrus has no rule sets, so a copy must know about them. */
export interface ListedVersion extends SchemaVersion {
  readonly hasRules?: true;
}

export interface RegistryConfig {
  /** null if only other options are set. */
  readonly level: CompatibilityLevel | null;
  readonly policy: CompatibilityPolicy | null;
  readonly hasRules: boolean;
}

/** Returns a registry's message without characters that a terminal would interpret. */
export function printable(message: string): string {
  return message.slice(0, MESSAGE_LENGTH_MAX).replace(/[^\P{Cc}\n\t]/gu, '\ufffd');
}

/** `details` has `status` and, from a registry, `errorCode`. */
export function failureOf(name: string, { status, body }: RegistryResponse): WalrusError {
  const { error_code: errorCode, message } = errorFieldsOf(body);
  const fallback = status >= 500 ? 'CONNECTION_FAILED' : 'INVALID_CONFIG';
  // The body of a 401 may quote the credentials, and that of another server anything.
  if (status !== 401 && typeof errorCode === 'number' && typeof message === 'string') {
    const code = CODES.get(errorCode) ?? CODES.get(status) ?? fallback;
    const text = `${name}: ${printable(message)}`;
    return new WalrusError(code, text, { details: { status, errorCode } });
  }
  const code = status === 404 || status === 409 ? fallback : (CODES.get(status) ?? fallback);
  const text = `${name} responded with status ${status}${adviceFor(status)}`;
  return new WalrusError(code, text, { details: { status } });
}

function adviceFor(status: number): string {
  if (status === 401) return ': it needs credentials, or has rejected them';
  if (status >= 300 && status < 400) return ': redirects are not followed, so give the final URL';
  return status === 404 ? ": check that the URL is a schema registry's" : '';
}

function errorFieldsOf(body: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(body) as object) };
  } catch {
    return {};
  }
}

function expected(isMet: boolean, what: string): asserts isMet {
  if (!isMet) throw new TypeError(`expected ${what}`);
}

export function asFields(value: unknown): Readonly<Record<string, unknown>> {
  expected(typeof value === 'object' && value !== null && !Array.isArray(value), 'an object');
  return value as Record<string, unknown>;
}

export function asList<Item>(value: unknown, asItem: (item: unknown) => Item): Item[] {
  expected(Array.isArray(value), 'a list');
  return value.map((item) => asItem(item));
}

export function asText(value: unknown): string {
  expected(typeof value === 'string', 'a string');
  return value;
}

export function asInteger(value: unknown): number {
  expected(Number.isSafeInteger(value), 'an integer');
  return value as number;
}

function asChoice<Choice extends string>(value: unknown, choices: readonly Choice[]): Choice {
  const found = choices.find((each) => each === value);
  expected(found !== undefined, `one of ${choices.join(', ')}`);
  return found;
}

function asReference(value: unknown): SchemaReference {
  const { name, subject, version } = asFields(value);
  return { name: asText(name), subject: asText(subject), version: asInteger(version) };
}

export function asDefinition(value: unknown): SchemaDefinition {
  const { schema, schemaType, references, metadata = null } = asFields(value);
  return {
    schema: asText(schema),
    schemaType: asChoice(schemaType ?? 'AVRO', SCHEMA_TYPES),
    references: asList(references ?? [], asReference),
    ...(metadata !== null && { metadata: asFields(metadata) }),
  };
}

export function asVersion(value: unknown): ListedVersion {
  const { subject, version, id, guid, ruleSet } = asFields(value);
  return {
    subject: asText(subject),
    version: asInteger(version),
    id: asInteger(id),
    ...(typeof guid === 'string' && { guid }),
    ...asDefinition(value),
    ...(hasRules(ruleSet) && { hasRules: true }),
  };
}

export function asConfig(value: unknown): RegistryConfig {
  const { compatibilityLevel: level = null, defaultRuleSet, overrideRuleSet } = asFields(value);
  const { compatibilityPolicy: policy = null } = asFields(value);
  return {
    policy: policy === null ? null : asChoice(policy, COMPATIBILITY_POLICIES),
    level: level === null ? null : asChoice(level, COMPATIBILITY_LEVELS),
    hasRules: hasRules(defaultRuleSet) || hasRules(overrideRuleSet),
  };
}

function hasRules(ruleSet: unknown): boolean {
  return Object.values(asFields(ruleSet ?? {})).some(
    (rules) => Array.isArray(rules) && rules.length > 0,
  );
}
