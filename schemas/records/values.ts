/** The JSON values that stand for records, and the errors that name a place in one. */
import { fromBase64 } from '../../base/binary/base64.ts';
import { messageOf } from '../../base/errors.ts';
import { Decimal } from '../document/decimal.ts';

/** Nulls take no bytes, and unions are tried in turn, so a record's size bounds no work. */
export const VALUE_COUNT_MAX = 2_000_000;
const SHOWN_LENGTH_MAX = 40;
const PATH_COUNT_MAX = 20;
/** A double holds 15 digits, and fewer below 1e-308. */
const MAY_LOSE_DIGITS = /\d(?:[\d.]{15}|[eE]-\d{3})/;
/** The most that `toPrecision` gives. */
const FLOAT_DIGITS_MAX = 100;
const STRING_OR_SPACE = /("[^"\\]*(?:\\[^][^"\\]*)*")|\s+/g;
const ZERO = /(?:^|[:,[])0(?:$|[,\]}])/;
const NON_FINITE = ['NaN', 'Infinity', '-Infinity'];

export type Fields = Readonly<Record<string, unknown>>;

/** A JSON number with more digits than a double may keep. */
export class LongNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Why a value or a payload does not fit its schema, and where. */
export class FieldError extends Error {
  /** Field names and indexes, the innermost first. */
  readonly path: (string | number)[] = [];

  static at(step: string, message: string): FieldError {
    const error = new FieldError(message);
    error.path.push(step);
    return error;
  }

  /** Returns any error's message, after its field if it has one. */
  static describe(error: unknown): string {
    if (error instanceof RangeError && error.message.includes('call stack'))
      return 'it is nested too deeply';
    if (!(error instanceof FieldError) || error.path.length === 0) return messageOf(error);
    const steps = error.path.toReversed().slice(0, PATH_COUNT_MAX);
    const path = steps.map((step) =>
      typeof step === 'string' && /^[\w@]{1,100}$/.test(step) ? `.${step}` : `[${show(step)}]`,
    );
    return `field ${path.join('').replace(/^\./, '')}: ${error.message}`;
  }
}

/** Runs `work` for a part of a value, and adds the part's name to the path of its error. */
export function inField<Result>(step: string | number, work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    if (error instanceof FieldError) error.path.push(step);
    throw error;
  }
}

/** As `JSON.parse`, with a `LongNumber` where digits would be lost. */
export function parseJson(text: string): unknown {
  if (!MAY_LOSE_DIGITS.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value: unknown, context?: { readonly source?: string }) => {
    const source = typeof value === 'number' ? (context?.source ?? '') : '';
    return MAY_LOSE_DIGITS.test(source) ? new LongNumber(source) : value;
  });
}

/** As `JSON.stringify`, which writes -0 as 0. A replacer is slow, so it runs only after a zero. */
export function stringifyJson(value: unknown): string {
  const text = JSON.stringify(value);
  if (!ZERO.test(text)) return text;
  const source = JSON as unknown as { rawJSON(text: string): object };
  return JSON.stringify(value, (_, each: unknown) =>
    Object.is(each, -0) ? source.rawJSON('-0.0') : each,
  );
}

/** Removes only white space, so that numbers keep their digits. @throws {SyntaxError} */
export function compactJson(text: string): string {
  JSON.parse(text);
  return text.replace(STRING_OR_SPACE, '$1');
}

export function isFields(value: unknown): value is Fields {
  const isObject = typeof value === 'object' && value !== null;
  return isObject && !Array.isArray(value) && !(value instanceof LongNumber);
}

/** As `Object.fromEntries`, which takes several times as long. */
export function fromEntries(entries: readonly (readonly [string, unknown])[]): Fields {
  const fields: Record<string, unknown> = {};
  for (const [name, value] of entries) {
    if (name === '__proto__') return Object.fromEntries(entries); // assigning it adds no field
    fields[name] = value;
  }
  return fields;
}

function show(value: unknown): string {
  if (Array.isArray(value)) return 'an array';
  if (isFields(value)) return 'an object';
  const text = value instanceof LongNumber ? value.text : JSON.stringify(value);
  return text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}...` : text;
}

export function mismatch(expected: string, value: unknown): FieldError {
  return new FieldError(`expected ${expected}, not ${show(value)}`);
}

export function toFields(value: unknown): Fields {
  if (isFields(value)) return value;
  throw mismatch('an object', value);
}

export function toList(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw mismatch('an array', value);
}

export function toBoolean(value: unknown): boolean {
  if (typeof value === 'boolean') return value;
  throw mismatch('true or false', value);
}

export function toText(value: unknown): string {
  if (typeof value === 'string' && value.isWellFormed()) return value;
  throw mismatch(typeof value === 'string' ? 'whole characters' : 'a string', value);
}

export function toBytes(value: unknown): Uint8Array {
  try {
    return fromBase64(toText(value));
  } catch {
    throw mismatch('padded base64', value);
  }
}

/** Returns a number's text, or a string as it is; '' for anything else. */
export function numberText(value: unknown): string {
  if (value instanceof LongNumber) return value.text;
  // Only an exponent gets a number this far without its digits.
  const isRounded = typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;
  return typeof value === 'string' || (typeof value === 'number' && !isRounded) ? `${value}` : '';
}

/** Also takes a string, which is how long integers are shown. */
export function toInteger(value: unknown, bits: 32 | 64, isSigned = true): bigint {
  // Most integers fit every type.
  if (typeof value === 'number' && (value & 0x7fffffff) === value) return BigInt(value);
  const text = numberText(value);
  const integer = /^-?\d{1,20}$/.test(text) ? BigInt(text) : null;
  const fit = (whole: bigint): bigint =>
    isSigned ? BigInt.asIntN(bits, whole) : BigInt.asUintN(bits, whole);
  if (integer !== null && fit(integer) === integer) return integer;
  throw mismatch(`${isSigned ? 'an' : 'an unsigned'} integer of ${bits} bits`, value);
}

/** Rejects a number unless every digit of it survives. */
export function toFloat(value: unknown, bits: 32 | 64): number {
  const stored = toNearestFloat(value, bits);
  if (typeof value === 'string' || stored === value) return stored;
  const text = value instanceof LongNumber ? value.text : JSON.stringify(value);
  const given = Decimal.parse(text);
  if (given !== null && given.digitCount <= FLOAT_DIGITS_MAX) {
    const spellings = [stored.toPrecision(given.digitCount), String(stored)];
    if (spellings.some((each) => Decimal.parse(each)?.compare(given) === 0)) return stored;
  }
  throw new FieldError(`a number of ${bits} bits would store ${show(value)} as ${stored}`);
}

export function toNearestFloat(value: unknown, bits: 32 | 64): number {
  if (typeof value === 'string' && NON_FINITE.includes(value)) return Number(value);
  const number = value instanceof LongNumber ? Number(value.text) : value;
  const stored = typeof number === 'number' && bits === 32 ? Math.fround(number) : number;
  if (typeof stored === 'number' && Number.isFinite(stored)) return stored;
  throw mismatch(`a number of ${bits} bits`, value);
}
