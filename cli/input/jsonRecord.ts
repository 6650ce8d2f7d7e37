/** Reads a record in the form that `consume --json` writes. Pure. */
import { decodeUtf8, decodeUtf8Lossy } from '../../base/bytes.ts';
import { WalrusError, messageOf } from '../../base/errors.ts';
import { momentMs } from '../../base/moment.ts';
import type { OutgoingHeader, OutgoingRecord } from '../../client/index.ts';
import { encodingOf } from './textEncoding.ts';

/** How much longer than its record a line can be: an empty header has 2 bytes, and takes 25. */
export const JSON_EXPANSION_MAX = 13;
const VALUE_FIELDS = ['value', 'valueBase64'];
const RECORD_FIELDS = [...VALUE_FIELDS, 'key', 'keyBase64', 'headers', 'timestamp'];
const IGNORED_FIELDS = ['topic', 'partition', 'offset'];
/** Kafka's mark of a record without a timestamp. */
const NO_TIMESTAMP = -1;
const ARRAY_ADVICE = "convert an array with jq -c '.[]'";

type Fields = Readonly<Record<string, unknown>>;

/** @returns null for a blank line. @throws {WalrusError} INVALID_CONFIG */
export function jsonRecord(line: Uint8Array): OutgoingRecord | null {
  const parsed = parse(line);
  if (parsed === undefined) return null;
  if (Array.isArray(parsed)) throw invalid(`a record must be an object: ${ARRAY_ADVICE}`);
  const fields = fieldsOf('a record', parsed, [...RECORD_FIELDS, ...IGNORED_FIELDS]);
  const timestampMs = timestampOf(fields['timestamp'] ?? NO_TIMESTAMP);
  return {
    key: dataOf(fields, 'key') ?? null,
    value: valueOf(fields),
    headers: headersOf(fields['headers'] ?? []),
    ...(timestampMs !== NO_TIMESTAMP && { timestampMs }),
  };
}

function parse(line: Uint8Array): unknown {
  try {
    const text = decodeUtf8(line).trim(); // also removes a byte-order mark
    return text === '' ? undefined : JSON.parse(text);
  } catch (error) {
    throw invalid(`expected one JSON object per line: ${problemOf(line, error)}`);
  }
}

function problemOf(line: Uint8Array, error: unknown): string {
  const { name, markBytes } = encodingOf(line);
  if (name !== 'UTF-8')
    return `it is in ${name}: convert it with iconv -f ${markBytes > 0 ? 'UTF-16' : name} -t UTF-8`;
  const start = decodeUtf8Lossy(line).trim();
  if (start === '[') return ARRAY_ADVICE;
  return start === '{' ? "convert indented JSON with jq -c '.'" : messageOf(error);
}

function fieldsOf(what: string, value: unknown, known: readonly string[]): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw invalid(`${what} must be an object`);
  const unknown = Object.keys(value).find((name) => !known.includes(name));
  if (unknown === undefined) return value as Fields;
  throw invalid(
    `unknown field ${JSON.stringify(unknown.slice(0, 60))}: ${what} has ${known.join(', ')}`,
  );
}

function valueOf(fields: Fields): OutgoingRecord['value'] {
  const value = dataOf(fields, 'value');
  if (value === undefined) throw invalid('"value" is missing');
  return value;
}

function dataOf(fields: Fields, name: string): OutgoingRecord['value'] | undefined {
  const { [name]: text, [`${name}Base64`]: encoded } = fields;
  if (encoded === undefined) {
    if (text === undefined || text === null || typeof text === 'string') return text;
    throw invalid(`"${name}" must be a string or null: jq's tojson turns other JSON into one`);
  }
  if (text !== undefined) throw invalid(`give either "${name}" or "${name}Base64"`);
  // Node skips what it cannot decode.
  const bytes = Buffer.from(typeof encoded === 'string' ? encoded : '', 'base64');
  if (bytes.toString('base64') === encoded) return bytes;
  throw invalid(`"${name}Base64" is not padded base64`);
}

function headersOf(headers: unknown): OutgoingHeader[] {
  if (typeof headers === 'object' && headers !== null && !Array.isArray(headers))
    return Object.entries(headers as Fields).map(([key, value]) => ({
      key,
      value: valueOf({ value }),
    }));
  if (!Array.isArray(headers)) throw invalid('"headers" must be like [{"name":"a","value":"b"}]');
  return headers.map((header) => {
    const fields = fieldsOf('a header', header, ['name', ...VALUE_FIELDS]);
    if (typeof fields['name'] !== 'string') throw invalid('a header needs a "name"');
    return { key: fields['name'], value: valueOf(fields) };
  });
}

function timestampOf(given: unknown): number {
  if (typeof given === 'number') return given;
  const text = typeof given === 'string' ? given : '';
  const date = new Date(text);
  const timestampMs = date.toJSON() === text ? date.getTime() : momentMs(text.toLowerCase());
  if (timestampMs !== null) return timestampMs;
  throw invalid('"timestamp" must be an ISO 8601 time, or ms since 1970');
}

function invalid(message: string): WalrusError {
  return new WalrusError('INVALID_CONFIG', message);
}
