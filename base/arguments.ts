/**
 * Checks the arguments that a program passes to the library, because JavaScript has no types and
 * TypeScript can be overruled. Invalid arguments are refused with INVALID_CONFIG before they have
 * any effect. The message has the name of the option, the given value and what is allowed.
 */
import { withArticle } from './binary/bytes.ts';
import { encodeSmallUtf8 } from './binary/smallBytes.ts';
import { WalrusError } from './errors.ts';
import { nearest } from './text/nearest.ts';

/** What a value may be. */
export interface Kind {
  /** For messages, after "must be": "a whole number from 1 to 5". */
  readonly wanted: string;
  readonly accepts: (value: unknown) => boolean;
  /** For a list: what each item may be. */
  readonly item?: Kind;
  /** Returns how an invalid value should be written, if that can be told. */
  readonly suggest?: (value: unknown) => string | undefined;
  /** The option cannot be left out. */
  readonly isRequired?: boolean;
}

/** The options of one call. Every name in their type must have a kind. */
export interface OptionsOf<T> {
  /** For messages: "connect()". */
  readonly call: string;
  /** The option that is meant when a value is given without an object. */
  readonly main: keyof T & string;
  readonly kinds: { readonly [Name in keyof T]-?: Kind };
}

/** How many characters of a given value are shown. */
const SHOWN_LENGTH = 60;
/** How many items of a list are shown. */
const SHOWN_ITEMS = 3;
/** How many of the known names are shown if none is similar. */
const SHOWN_NAMES = 12;

export const STRING: Kind = { wanted: 'a string', accepts: (value) => typeof value === 'string' };
export const NON_EMPTY_STRING: Kind = {
  wanted: 'a string that is not empty',
  accepts: (value) => typeof value === 'string' && value !== '',
};
export const BOOLEAN: Kind = {
  wanted: 'true or false',
  accepts: (value) => typeof value === 'boolean',
};
export const FUNCTION: Kind = {
  wanted: 'a function',
  accepts: (value) => typeof value === 'function',
};
/** For options whose own options are checked elsewhere. */
export const OBJECT: Kind = { wanted: 'an object', accepts: isObject };
export const BYTES: Kind = {
  wanted: 'bytes (Buffer, Uint8Array)',
  // The tag also matches objects of another realm (`node:vm`, test runners).
  accepts: (value) =>
    value instanceof Uint8Array || Object.prototype.toString.call(value) === '[object Uint8Array]',
};
/** What `toBytes` accepts. */
export const DATA: Kind = {
  wanted: 'a string or bytes (Buffer, Uint8Array)',
  accepts: (value) => typeof value === 'string' || bytesOf(value) !== undefined,
  suggest: (value) => {
    if (value === undefined || value === null) return undefined;
    return typeof value === 'object' ? 'JSON.stringify(value)' : 'String(value)';
  },
};

export function wholeNumber(min: number, max = Number.MAX_SAFE_INTEGER): Kind {
  return numeric('a whole number', { min, max }, Number.isSafeInteger);
}

/**
 * Also allows fractions, for example for times. @param max - Infinity is only allowed if it is
 * given here.
 */
export function number(min: number, max = Number.MAX_VALUE): Kind {
  return numeric('a number', { min, max }, (value) => typeof value === 'number');
}

/** For numbers that are checked in detail elsewhere. */
export const NUMBER: Kind = {
  wanted: 'a number',
  accepts: (value) => typeof value === 'number',
  suggest: (value) => number(-Infinity).suggest?.(value),
};

function numeric(
  what: string,
  { min, max }: { readonly min: number; readonly max: number },
  isRight: (value: unknown) => boolean,
): Kind {
  const range = max < Number.MAX_SAFE_INTEGER ? ` from ${min} to ${max}` : ` of at least ${min}`;
  const accepts = (value: unknown): boolean =>
    isRight(value) && (value as number) >= min && (value as number) <= max;
  return {
    wanted: min === -Infinity ? what : `${what}${range}`,
    accepts,
    suggest: (value) => {
      if (value instanceof Date) return 'value.getTime()';
      const isText = typeof value === 'string' && value.trim() !== '';
      return (isText || typeof value === 'bigint') && accepts(Number(value))
        ? String(Number(value))
        : undefined;
    },
  };
}

export function oneOf(...words: readonly string[]): Kind {
  return {
    wanted: `${words.length > 1 ? 'one of ' : ''}${words.map((word) => `"${word}"`).join(', ')}`,
    accepts: (value) => words.includes(value as string),
  };
}

/** @param items - For messages: "partitions". */
export function listOf(items: string, item: Kind): Kind {
  return {
    wanted: `a list of ${items}`,
    item,
    accepts: (value) => Array.isArray(value) && wrongItem(value, item) === -1,
  };
}

export function required(kind: Kind): Kind {
  return { ...kind, isRequired: true };
}

/**
 * Returns the known options, without those that are `undefined`, which count as missing.
 * @throws {WalrusError} INVALID_CONFIG for an unknown name, a missing option, or an invalid value.
 */
export function checkOptions<T extends object>(of: OptionsOf<T>, options: T): T {
  const { call, main } = of;
  const kinds: Readonly<Record<string, Kind | undefined>> = of.kinds;
  checkObject({ call, name: main, kind: kinds[main] }, options);
  for (const name of Object.keys(options)) {
    const isKnown = Object.hasOwn(kinds, name) || options[name] === undefined;
    if (!isKnown) throw unknownOption(of, name);
  }
  const checked: Record<string, unknown> = {};
  for (const [name, kind] of Object.entries<Kind>(of.kinds)) {
    const value = options[name];
    if (value !== undefined) {
      checkArgument(`Option "${name}" of ${call}`, value, kind);
      checked[name] = value;
    } else if (kind.isRequired === true) {
      throw invalid(`Option "${name}" of ${call} is missing: it must be ${kind.wanted}`);
    }
  }
  return checked as T;
}

/**
 * Refuses a plain value where an object is needed, and shows how to write the call.
 * @param main - The option that such a value is meant for.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function checkObject(
  main: { readonly call: string; readonly name: string; readonly kind: Kind | undefined },
  given: unknown,
): asserts given is Readonly<Record<string, unknown>> {
  if (isObject(given) && !ArrayBuffer.isView(given)) return;
  const { call, name, kind } = main;
  const value = kind === undefined ? undefined : suggestionFor(kind, given);
  const right = call.replace('()', `({ ${name}: ${value ?? '...'} })`);
  throw invalid(`${call} takes an object, not ${shown(given)}: write ${right}`);
}

/**
 * Checks a single value.
 * @param what - Begins the message: "The topic of describeTopic()".
 * @throws {WalrusError} INVALID_CONFIG
 */
export function checkArgument(what: string, value: unknown, kind: Kind): void {
  if (!kind.accepts(value)) throw refusal(what, value, kind);
}

function refusal(what: string, value: unknown, kind: Kind): WalrusError {
  const { item, wanted } = kind;
  if (item === undefined || !Array.isArray(value)) {
    return invalid(`${what} must be ${wanted}, not ${shown(value)}${hint(kind, value)}`);
  }
  const wrong: unknown = value[wrongItem(value, item)];
  const given = `${shown(wrong)}${hint(item, wrong)}`;
  return invalid(`${what} must be ${wanted}, each ${item.wanted}, not ${given}`);
}

function hint(kind: Kind, value: unknown): string {
  const right = suggestionFor(kind, value);
  return right === undefined ? '' : `: write ${right}`;
}

/** How a value should be written. If a list is needed, also for its only item. */
function suggestionFor({ accepts, item, suggest }: Kind, value: unknown): string | undefined {
  if (accepts(value)) return shown(value);
  const only = item === undefined ? undefined : suggestionFor(item, value);
  return only === undefined ? suggest?.(value) : `[${only}]`;
}

/**
 * The bytes of a value, key or header: a string in UTF-8, anything else as it is, not copied.
 * They are for copying into a batch or a frame, not for keeping (smallBytes.ts).
 * @param what - Begins the message: "The value of a record".
 * @throws {WalrusError} INVALID_CONFIG for anything else, and for a string with half a surrogate
 *   pair: it cannot be written as UTF-8, and a reader would get another string.
 */
export function toBytes(what: string, value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  if (typeof value === 'string') {
    if (value.isWellFormed()) return encodeSmallUtf8(value);
    const advice = 'cut text between characters, or fix it with toWellFormed()';
    throw invalid(`${what} has half a character (a lone surrogate): ${advice}`);
  }
  const bytes = bytesOf(value);
  if (bytes === undefined) throw refusal(what, value, DATA);
  return bytes;
}

/**
 * Also accepts other views than Uint8Array, and those of another realm (`node:vm`, test runners).
 */
function bytesOf(value: unknown): Uint8Array | undefined {
  if (ArrayBuffer.isView(value)) {
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  }
  return value instanceof ArrayBuffer ? new Uint8Array(value) : undefined;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** The index of the first invalid item, which may be a hole, or -1. */
function wrongItem(list: readonly unknown[], item: Kind): number {
  return list.findIndex((each) => !item.accepts(each));
}

function unknownOption<T>({ call, kinds }: OptionsOf<T>, name: string): WalrusError {
  const names = Object.keys(kinds);
  const near = nearest(name, names);
  const hint =
    near === undefined
      ? `it takes ${names.slice(0, SHOWN_NAMES).join(', ')}`
      : `did you mean "${near}"?`;
  return invalid(`Unknown option ${shown(name)} of ${call}: ${hint}`);
}

function invalid(message: string): WalrusError {
  return new WalrusError('INVALID_CONFIG', message);
}

/** A value as messages show it, always short. */
export function shown(value: unknown): string {
  if (!Array.isArray(value)) return shownAlone(value);
  const items = value.slice(0, SHOWN_ITEMS).map(shownAlone);
  return `[${items.join(', ')}${value.length > SHOWN_ITEMS ? ', ...' : ''}]`;
}

function shownAlone(value: unknown): string {
  if (typeof value === 'string') {
    return `"${value.slice(0, SHOWN_LENGTH)}${value.length > SHOWN_LENGTH ? '...' : ''}"`;
  }
  if (typeof value === 'function') return 'a function';
  if (typeof value === 'bigint') return `${value}n`;
  return typeof value === 'object' && value !== null ? nameOf(value) : String(value);
}

/** "a Date", "an object". */
function nameOf({ constructor }: object): string {
  const name = typeof constructor === 'function' ? constructor.name : '';
  return name === '' || name === 'Object' ? 'an object' : withArticle(name);
}
