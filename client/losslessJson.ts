/**
 * JSON that throws where `JSON.parse` and `JSON.stringify` would change a value in silence. A
 * reviver or replacer is several times slower, so each runs only if the text may be affected.
 */
import { shown } from '../base/arguments.ts';

/** A double holds every integer of 15 digits, and every exponent of two. Hex strings are none. */
const MAY_BE_ROUNDED = /\d(?:\d{15}|[eE]\+?\d{3,}(?![\w"-]))/;
const INTEGER = /^-?\d+$/;
/** What `JSON.stringify` makes of the values that it cannot write. */
const MAY_BE_REPLACED = /null|\{\}/;
/** The built-in objects whose content is not in their properties. */
const OPAQUE_TAG =
  /^\[object ((?:Weak)?(?:Set|Map)|Promise|RegExp|ArrayBuffer|\w*Generator|.*Iterator.*)\]$/;

/** @throws {RangeError} for an integer whose digits would change, or a number that overflows. */
export function parseLosslessly(text: string): unknown {
  if (!MAY_BE_ROUNDED.test(text)) return JSON.parse(text);
  return JSON.parse(text, (key, value: unknown, context?: { readonly source?: string }) => {
    if (typeof value !== 'number' || Number.isSafeInteger(value)) return value;
    const source = context?.source ?? '';
    if (INTEGER.test(source) ? String(value) === source : Number.isFinite(value)) return value;
    const advice = 'write it as a string, or use a deserializer of your own';
    throw new RangeError(`json() would round ${source}${placeOf(key)} to ${value}: ${advice}`);
  });
}

/** @throws {TypeError} for a value that would become `null` or `{}`. */
export function stringifyLosslessly(value: unknown): string {
  const text = JSON.stringify(value);
  return MAY_BE_REPLACED.test(text) ? JSON.stringify(value, rejectUnwritable) : text;
}

/** @param value - After its `toJSON`, if it has one. */
function rejectUnwritable(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const what = value === null && this[key] instanceof Date ? 'an invalid Date' : unwritable(value);
  if (what === undefined) return value;
  throw new TypeError(`json() cannot write ${what}${placeOf(key)}: convert it first`);
}

function unwritable(value: unknown): string | undefined {
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : String(value);
  if (typeof value !== 'object' || value === null) return undefined;
  if (value instanceof Error && Object.keys(value).length === 0) return 'the Error';
  const tag = OPAQUE_TAG.exec(Object.prototype.toString.call(value))?.[1];
  return tag === undefined ? undefined : `the ${tag}`;
}

function placeOf(key: string): string {
  return key === '' ? '' : ` in ${shown(key)}`;
}
