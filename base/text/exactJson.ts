/**
 * Carries the `{"json": ...}` of a record from a request into its bytes without changing a number.
 * A double would round 99999999999999.99, and turn 1.0 into an integer.
 */
import { WalrusError } from '../errors.ts';

/** Source text access, which TypeScript's library lacks. */
interface SourceJson {
  parse(
    text: string,
    reviver: (this: object, key: string, value: unknown, context: { source: string }) => unknown,
  ): unknown;
  rawJSON(text: string): object;
}
const SOURCE_JSON = JSON as unknown as SourceJson;

/** The name `json`, or an escape that may be a letter of it. A reviver is slow. */
const MAY_HAVE_JSON = /"json"|\\u00[67]/;
const NUMBER = /[\d.eE+-]+/y;
const QUOTE = 0x22;
const MINUS = 0x2d;
const ZERO = 0x30;
const NINE = 0x39;
const BACKSLASH = 0x5c;
/**
 * By object or array, and key: the numbers that would be written differently. Every object or
 * array around such a number has an entry too.
 */
const spellings = new WeakMap<object, Map<string, string>>();

/** As `JSON.parse`, but remembers how numbers were written. */
export function parseExactly(text: string): unknown {
  if (!MAY_HAVE_JSON.test(text) || !hasOwnSpelling(text)) return JSON.parse(text);
  return SOURCE_JSON.parse(text, function (key, value, { source }) {
    if (typeof value === 'number' && String(value) !== source) spellingsIn(this).set(key, source);
    else if (typeof value === 'object' && value !== null && spellings.has(value)) spellingsIn(this);
    return value;
  });
}

function spellingsIn(holder: object): Map<string, string> {
  return spellings.getOrInsertComputed(holder, () => new Map<string, string>());
}

/** Whether JSON has a number that would be written differently. */
function hasOwnSpelling(json: string): boolean {
  let isInString = false;
  for (let at = 0; at < json.length; at += 1) {
    const code = json.charCodeAt(at);
    if (code === QUOTE) isInString = !isInString;
    else if (code === BACKSLASH) at += 1;
    else if (!isInString && (code === MINUS || (code >= ZERO && code <= NINE))) {
      NUMBER.lastIndex = at;
      NUMBER.test(json);
      const source = json.slice(at, NUMBER.lastIndex);
      if (String(Number(source)) !== source) return true;
      at += source.length - 1;
    }
  }
  return false;
}

/**
 * Writes the document compactly.
 * @param wrapper - An object from `parseExactly`, not a copy of it.
 * @throws {WalrusError} MALFORMED
 */
export function exactJsonOf(wrapper: { readonly json?: unknown }): string {
  try {
    const own = spellings.get(wrapper);
    if (own === undefined) return JSON.stringify(wrapper.json);
    return own.get('json') ?? JSON.stringify(wrapper.json, asWritten);
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause;
    throw new WalrusError('MALFORMED', 'json is nested too deeply', { cause });
  }
}

function asWritten(this: object, key: string, value: unknown): unknown {
  const source = typeof value === 'number' ? spellings.get(this)?.get(key) : undefined;
  return source === undefined ? value : SOURCE_JSON.rawJSON(source);
}
