/** Renders keys and values as text. */
import { decodeUtf8Lossy, encodeUtf8 } from '../../base/binary/bytes.ts';
import type { Data } from '../../protocol/http/records.ts';

const ROW_BYTES = 16;
const INDENT_DEPTH_MAX = 20;
const ESCAPES = /\\\\|\\\/|\\u[dD][89abAB][\da-fA-F]{2}\\u[\da-fA-F]{4}|\\u[\da-fA-F]{4}/g;
/** These would be invisible, or break the JSON. */
const STAYS_ESCAPED = /["\\\p{C}\p{Zl}\p{Zp}]/u;
const ESC = '\u001b';
/** The last may be cut off. */
const COLOUR_CODES = new RegExp(String.raw`${ESC}(?:\[[\d;]*(?:[A-Za-z]|$)|$)`, 'g');
const NOT_TEXT = /[^\t\n\r -\ufffc]/;
const REPLACEMENT = '\ufffd';
const STRUCTURE = /"[^"\\]*(?:\\[^][^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;

/** The bytes of a key or value. */
export function bytesOf(data: Data): Uint8Array<ArrayBuffer> {
  if (data === null || typeof data === 'string') return encodeUtf8(data ?? '');
  const binary = atob(data.base64);
  return new Uint8Array(binary.length).map((_, at) => binary.charCodeAt(at));
}

/** A key or value as text, with replacement characters where it is none. */
export function textOf(data: Data): string {
  return typeof data === 'string' ? data : decodeUtf8Lossy(bytesOf(data));
}

/** The text of a key or value, without a terminal's colour codes; null for binary data. */
export function readableText(data: Data): string | null {
  if (data === null || typeof data === 'string') return data;
  const whole = textOf(data);
  const text = whole.replace(COLOUR_CODES, '');
  // The API cannot tell a replacement character from an invalid byte, but the bytes can.
  const isValid = text.includes(REPLACEMENT) && isSame(encodeUtf8(whole), bytesOf(data));
  return NOT_TEXT.test(isValid ? text.replaceAll(REPLACEMENT, '') : text) ? null : text;
}

function isSame(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && one.every((byte, at) => byte === other[at]);
}

/** Some editors begin a file with one, and JSON.parse rejects it. */
export function withoutByteOrderMark(text: string): string {
  return text.replace(/^\ufeff/, '');
}

/** The number in 8 bytes, as Java's LongSerializer writes it; null for other data. */
export function longOf(data: Data): bigint | null {
  if (data === null || typeof data === 'string' || data.base64.length !== 12) return null;
  const bytes = bytesOf(data);
  return bytes.length === 8 ? new DataView(bytes.buffer).getBigInt64(0) : null;
}

/** `00 ff 10`. */
export function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ');
}

/** Offsets, hex and ASCII, as `hexdump -C` prints them. */
export function hexDump(bytes: Uint8Array, start: number): string {
  return Array.from({ length: Math.ceil(bytes.length / ROW_BYTES) }, (_, index) => {
    const at = index * ROW_BYTES;
    const row = bytes.subarray(at, at + ROW_BYTES);
    return `${(start + at).toString(16).padStart(8, '0')}  ${hexOf(row).padEnd(3 * ROW_BYTES)} ${String.fromCharCode(...row).replace(/[^ -~]/g, '.')}`;
  }).join('\n');
}

/** The same JSON with ü in place of `\u00fc`. It may be truncated. */
export function unescapeJson(json: string): string {
  return json.replace(ESCAPES, (escape) => {
    const text = JSON.parse(`"${escape}"`) as string;
    return STAYS_ESCAPED.test(text) ? escape : text;
  });
}

/** Indents JSON. Only white space changes, so long numbers keep their digits. null if not JSON. */
export function indentJson(marked: string): string | null {
  const text = withoutByteOrderMark(marked);
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  const lineBreak = (step: number): string =>
    `\n${'  '.repeat(Math.min((depth += step), INDENT_DEPTH_MAX))}`;
  return text.replace(STRUCTURE, (token) => {
    if (token === '{' || token === '[') return token + lineBreak(1);
    if (token === '}' || token === ']') return lineBreak(-1) + token;
    if (token === ',') return token + lineBreak(0);
    return token === ':' ? ': ' : token.trim();
  });
}
