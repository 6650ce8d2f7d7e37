/** The kinds of settings: how each is read from text, shown, and described. All pure. */
import { parseAddress } from '../../base/net/address.ts';
import { BYTE_UNITS, TIME_UNITS, readQuantity, showQuantity } from '../../base/text/quantity.ts';
import type { Unit } from '../../base/text/quantity.ts';

/** The result of reading a value. */
export type Parsed<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly problem: string };

export interface Setting<T> {
  readonly default: T;
  /** The allowed values, for messages and the documentation: "an integer in 1..65535". */
  readonly range: string;
  /** One or two sentences. */
  readonly description: string;
  /** Without dashes; made from the setting's name when absent. */
  readonly flag?: string;
  /** Flags that mean the same, kept for old scripts. */
  readonly aliases?: readonly string[];
  /** A flag without a value means "true". */
  readonly isSwitch?: boolean;
  /** Can be given several times. Values are also split at commas. */
  readonly isList: boolean;
  /** Reads a value as text, one for each time that it was given. */
  parse(texts: readonly string[]): Parsed<T>;
  /** The text of a value, such that `parse` gives the same value again. */
  format(value: T): string;
}

/** The common options of all kinds. */
interface Common<T> {
  readonly default: T;
  readonly description: string;
  readonly flag?: string;
  readonly aliases?: readonly string[];
}

/** A number within limits. Code that checks it before a node does uses these limits. */
export interface BoundedSetting extends Setting<number> {
  readonly min: number;
  readonly max: number;
  /** The units that may follow the number; if there are none, it stands alone. */
  readonly units: readonly Unit[];
}

export interface ChoiceSetting<T> extends Setting<T> {
  readonly values: readonly T[];
}

/** A whole number within bounds. */
export function integer(
  options: Common<number> & { readonly min: number; readonly max: number },
): BoundedSetting {
  return bounded(options, [], String, `an integer in ${options.min}..${options.max}`);
}

/** A TCP port to listen on. */
export function port(options: Common<number>): BoundedSetting {
  return integer({ ...options, min: 0, max: 65535 });
}

/** A size, in bytes. */
export function bytes(
  options: Common<number> & { readonly min: number; readonly max: number },
): BoundedSetting {
  const show = (value: number): string => showQuantity(value, BYTE_UNITS);
  const range = `a size in ${show(options.min)}..${show(options.max)} (units KiB, MiB, GiB)`;
  return bounded(options, BYTE_UNITS, show, range);
}

/** A span of time, in milliseconds. */
export function duration(
  options: Common<number> & { readonly min: number; readonly max: number },
): BoundedSetting {
  const show = (value: number): string => showQuantity(value, TIME_UNITS);
  const range = `a time in ${show(options.min)}..${show(options.max)} (units ms, s, m, h, d)`;
  return bounded(options, TIME_UNITS, show, range);
}

function bounded(
  options: Common<number> & { readonly min: number; readonly max: number },
  units: readonly Unit[],
  format: (value: number) => string,
  range: string,
): BoundedSetting {
  const { min, max } = options;
  const parse = ([text = '']: readonly string[]): Parsed<number> => {
    const value = readQuantity(text, units);
    if (value === undefined || !Number.isSafeInteger(value) || value < min || value > max) {
      return { ok: false, problem: `it must be ${range}` };
    }
    return { ok: true, value };
  };
  return { ...options, units, range, isList: false, parse, format };
}

/** For `text`: the name of a file that may be left out. */
export const OPTIONAL_FILE = { pattern: /^[^\0]*$/, range: 'a path, or empty' };

/** Text, checked by a pattern. */
export function text(
  options: Common<string> & { readonly pattern: RegExp; readonly range: string },
): Setting<string> {
  const { pattern, ...common } = options;
  return {
    ...common,
    isList: false,
    parse: ([value = '']) =>
      pattern.test(value)
        ? { ok: true, value }
        : { ok: false, problem: `it must be ${options.range}` },
    format: (value) => value,
  };
}

/** One of a few words (or numbers). */
export function choice<T extends string | number>(
  options: Common<T> & { readonly values: readonly T[] },
): ChoiceSetting<T> {
  const { values } = options;
  const range = `one of ${values.join(', ')}`;
  return {
    ...options,
    range,
    isList: false,
    parse: ([given = '']) => {
      const value = values.find((candidate) => String(candidate) === wordOf(given));
      return value === undefined
        ? { ok: false, problem: `it must be ${range}` }
        : { ok: true, value };
    },
    format: String,
  };
}

/** Yes or no; as a flag, its name alone means yes. */
export function toggle(options: Common<boolean>): Setting<boolean> {
  const range = 'true or false';
  return {
    ...options,
    range,
    isList: false,
    isSwitch: true,
    parse: ([given = '']) => {
      const word = wordOf(given);
      return word === 'true' || word === 'false'
        ? { ok: true, value: word === 'true' }
        : { ok: false, problem: `it must be ${range}` };
    },
    format: String,
  };
}

/** A keyword as people type it: " INFO ", "True". */
function wordOf(given: string): string {
  return given.trim().toLowerCase();
}

/** Several names, separated by commas. */
export function names(options: Common<readonly string[]>): Setting<readonly string[]> {
  return {
    ...options,
    range: 'names; separate several by commas, or repeat the setting',
    isList: true,
    parse: (texts) => ({ ok: true, value: itemsOf(texts) }),
    format: (value) => value.join(','),
  };
}

/** The items of a list, given in any way. */
export function itemsOf(texts: readonly string[]): string[] {
  return texts
    .flatMap((given) => given.split(','))
    .map((item) => item.trim())
    .filter((item) => item !== '');
}

/** Several `host:port`, separated by commas. */
export function addresses(options: Common<readonly string[]>): Setting<readonly string[]> {
  const range = 'host:port; separate several by commas, or repeat the setting';
  return {
    ...options,
    range,
    isList: true,
    parse: (texts) => {
      const items = itemsOf(texts);
      const bad = items.find((item) => parseAddress(item) === undefined);
      return bad === undefined
        ? { ok: true, value: items }
        : { ok: false, problem: `"${bad}" must be host:port` };
    },
    format: (value) => value.join(','),
  };
}
