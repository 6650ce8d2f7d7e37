/** Reads a record in the form of `consume --json` or of the HTTP API. Pure. */
import { decodeUtf8, decodeUtf8Lossy } from '../../base/binary/bytes.ts';
import { WalrusError, isWalrusError, messageOf } from '../../base/errors.ts';
import { exactJsonOf, parseExactly } from '../../base/text/exactJson.ts';
import { type RecordFields, isFields, newRecordFields } from '../../base/cluster/recordFields.ts';
import type { OutgoingHeader, OutgoingRecord } from '../../client/index.ts';
import { conversionOf, encodingOf } from './inputEncoding.ts';

/** How much longer than its record a line can be: an empty header has 2 bytes, and takes 25. */
export const JSON_EXPANSION_MAX = 13;
const RECORD_FIELDS = ['value', 'key', 'headers', 'timestampMs', 'partition', 'topic'];
const ARRAY_ADVICE = "convert an array with jq -c '.[]'";

export interface JsonRecord extends OutgoingRecord {
  readonly partition?: number | undefined;
  /** As `consume --decode` writes them. */
  readonly keySchemaId?: number;
  readonly valueSchemaId?: number;
}

/** @returns null for a blank line. @throws {WalrusError} INVALID_CONFIG */
export function jsonRecord(line: Uint8Array): JsonRecord | null {
  const parsed = parse(line);
  if (parsed === undefined) return null;
  if (Array.isArray(parsed)) throw invalid(`a record must be an object: ${ARRAY_ADVICE}`);
  try {
    if (!isFields(parsed)) throw invalid('a record must be an object');
    const { keySchemaId, valueSchemaId, ...fields } = newRecordFields(parsed);
    return {
      ...recordOf(fieldsOf('a record', fields, RECORD_FIELDS)),
      ...(keySchemaId !== undefined && { keySchemaId: schemaIdOf(keySchemaId) }),
      ...(valueSchemaId !== undefined && { valueSchemaId: schemaIdOf(valueSchemaId) }),
    };
  } catch (error) {
    throw isWalrusError(error, 'MALFORMED') ? invalid(error.message) : error;
  }
}

/** The producer checks the numbers. */
function recordOf({
  key = null,
  value,
  headers,
  timestampMs,
  partition,
}: RecordFields): JsonRecord {
  return {
    key: dataOf(key, 'key'),
    value: dataOf(value, 'value'),
    headers: headersOf(headers ?? []),
    partition: partition as number | undefined,
    ...(timestampMs !== undefined && { timestampMs: timestampMs as number }),
  };
}

function schemaIdOf(id: unknown): number {
  if (typeof id === 'number' && Number.isInteger(id) && id >= 0) return id;
  throw invalid('a schema id must be a whole number');
}

function parse(line: Uint8Array): unknown {
  try {
    const text = decodeUtf8(line).trim(); // also removes a byte-order mark
    return text === '' ? undefined : parseExactly(text);
  } catch (error) {
    throw invalid(`expected one JSON object per line: ${problemOf(line, error)}`);
  }
}

function problemOf(line: Uint8Array, error: unknown): string {
  const encoding = encodingOf(line);
  if (encoding.name !== 'UTF-8')
    return `it is in ${encoding.name}: convert it with ${conversionOf(encoding)}`;
  const start = decodeUtf8Lossy(line).trim();
  if (start === '[') return ARRAY_ADVICE;
  return start === '{' ? "convert indented JSON with jq -c '.'" : messageOf(error);
}

function fieldsOf(what: string, value: unknown, known: readonly string[]): RecordFields {
  if (!isFields(value)) throw invalid(`${what} must be an object`);
  const unknown = Object.keys(value).find((name) => !known.includes(name));
  if (unknown === undefined) return value;
  throw invalid(
    `unknown field ${JSON.stringify(unknown.slice(0, 60))}: ${what} has ${known.join(', ')}`,
  );
}

function dataOf(data: unknown, name: string): OutgoingRecord['value'] {
  if (data === undefined) throw invalid(`"${name}" is missing`);
  if (data === null || typeof data === 'string') return data;
  const wrapper = isFields(data) ? data : {};
  const form = Object.keys(wrapper).join();
  if (form === 'json') return exactJsonOf(wrapper);
  if (form !== 'base64')
    throw invalid(
      `"${name}" must be a string or null: wrap other JSON as {"json": ...}, or use jq's tojson`,
    );
  const { base64 } = wrapper;
  // Node skips what it cannot decode.
  const bytes = Buffer.from(typeof base64 === 'string' ? base64 : '', 'base64');
  if (bytes.toString('base64') === base64) return bytes;
  throw invalid(`the ${name} is not padded base64`);
}

function headersOf(headers: unknown): OutgoingHeader[] {
  if (isFields(headers))
    return Object.entries(headers).map(([key, value]) => ({ key, value: dataOf(value, 'value') }));
  if (!Array.isArray(headers)) throw invalid('"headers" must be like [{"name":"a","value":"b"}]');
  return headers.map((header) => {
    const { key, value } = fieldsOf('a header', header, ['key', 'value']);
    if (typeof key !== 'string') throw invalid('a header needs a "name"');
    return { key, value: dataOf(value, 'value') };
  });
}

function invalid(message: string): WalrusError {
  return new WalrusError('INVALID_CONFIG', message);
}
