/** Conditions on the fields of records: `total > 100 and customer.name ~ müller`. Pure. */
import { compareTexts, compareValues, isNumberOrTime } from './ordering.ts';
import { withoutByteOrderMark } from './views.ts';

const STRING = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
const NAME = String.raw`(?:${STRING}|[\p{L}\p{N}_@$-]+)`;
const CONDITION = new RegExp(
  String.raw`^(${NAME}(?:\.${NAME})*)\s*([!<>]=|==?|[<>~])\s*(${STRING}|[^\s"'=<>~]\S*)(?:\s+and\s+|$)`,
  'iu',
);
const NAMES = new RegExp(NAME, 'gu');
const SCALARS = new RegExp(String.raw`${STRING}|-?\d[\d.eE+-]*`, 'g');
const PRIMITIVES = ['boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'];
const PARTS = ['key', 'value', 'headers'] as const;
/** Which results of a comparison satisfy an operator. */
const SIGNS: Readonly<Record<string, readonly number[]>> = {
  '<': [-1],
  '<=': [-1, 0],
  '>': [1],
  '>=': [0, 1],
};

/** Precedes the name of a union's branch in a decoded record. No field of Avro can have it. */
export const BRANCH_MARK = '\0';

/** `unreadable`: the record has no fields. `incomparable`: the field is of another kind. */
export type Verdict = 'match' | 'miss' | 'unreadable' | 'incomparable';

export interface Condition {
  readonly part: (typeof PARTS)[number];
  readonly path: readonly string[];
  readonly operator: string;
  readonly wanted: string;
  /** Then it is text, whatever it looks like. */
  readonly isQuoted: boolean;
  /** For `=`, `!=` and `~`. */
  readonly matchesCase: boolean;
}

/** Returns the conditions, all of which must hold, or what is wrong with the text. */
export function parseFilter(
  text: string,
  { matchesCase = false } = {},
): readonly Condition[] | string {
  const conditions: Condition[] = [];
  for (let rest = text.trim(); rest !== '';) {
    const [whole, field = '', operator = '', value = ''] = CONDITION.exec(rest) ?? [];
    if (whole === undefined)
      return `Cannot read ${rest}. Write conditions like total > 100 and name = "Ann Lee", with =, !=, <, <=, >, >= or ~ (contains).`;
    const problem = valueProblem(operator, value);
    if (problem !== null) return problem;
    conditions.push({
      ...placeOf(field),
      operator,
      wanted: unquoted(value),
      isQuoted: value.startsWith('"'),
      matchesCase,
    });
    rest = rest.slice(whole.length);
  }
  return conditions;
}

function placeOf(field: string): Pick<Condition, 'part' | 'path'> {
  const names = Array.from(field.matchAll(NAMES), ([name]) => name);
  // As in JSONPath.
  const part = names[0] === '$' ? 'value' : PARTS.find((each) => each === names[0]);
  return { part: part ?? 'value', path: names.slice(part === undefined ? 0 : 1).map(unquoted) };
}

/** A value that is meant as a number or a time must not be compared as text. */
function valueProblem(operator: string, value: string): string | null {
  // A phone's keyboard types these.
  if (/^[“”„‘’]/.test(value)) return `${value} has curly quotes. Put text in straight ones: "`;
  const looksNumeric =
    operator in SIGNS
      ? /^[+−-]?\p{Sc}?[.,]?\d/u
      : /^[+-]?\d+(,\d+)+(\.\d+)?$|^\d{4}-\d\d-\d\d(T|$)/;
  if (operator === '~' || !looksNumeric.test(value) || isNumberOrTime(value)) return null;
  return `${value} is neither a number like 1234.5 nor a time like 2026-01-31T12:00. To compare it as text, put it in double quotes.`;
}

function unquoted(text: string): string {
  return text.startsWith('"') ? text.slice(1, -1).replace(/\\(["\\])/g, '$1') : text;
}

/** Parses JSON, and turns its numbers into strings with all their digits. Other text stays. */
export function documentOf(marked: string): unknown {
  const text = withoutByteOrderMark(marked);
  try {
    JSON.parse(text);
    return JSON.parse(text.replace(SCALARS, (each) => (each.startsWith('"') ? each : `"${each}"`)));
  } catch {
    return text;
  }
}

/** In an array, any element may match. A missing field is null, and `!=` is the opposite of `=`. */
export function judge(condition: Condition, document: unknown): Verdict {
  const { path, operator, wanted, isQuoted } = condition;
  if (path.length > 0 && typeof document !== 'object') return 'unreadable';
  const found = valuesAt(path, document)
    .map((value) => value ?? null)
    .flatMap(bare)
    .map(bare);
  if (found.some((value) => isMatch(condition, value)) !== (operator === '!=')) return 'match';
  const isOdd = (value: unknown): boolean =>
    value !== null &&
    (!isScalar(value) || (!isQuoted && Number.isNaN(compareValues(String(value), wanted))));
  return operator !== '~' && operator !== '!=' && wanted !== 'null' && found.some(isOdd)
    ? 'incomparable'
    : 'miss';
}

/** Whether a document has the field, even as null. An empty array may have any. */
export function hasField({ path }: Condition, document: unknown): boolean {
  const found = valuesAt(path, document);
  return found.length === 0 || found.some((value) => value !== undefined);
}

/** undefined stands for a missing field. */
function valuesAt(path: readonly string[], document: unknown): unknown[] {
  return path.reduce<unknown[]>(
    (values, name) => values.flatMap((value) => childrenOf(value, name)),
    [document],
  );
}

/** Returns the name and the value of a union's branch, also in Avro's own JSON encoding. */
function branchOf(value: unknown): [string, unknown] | null {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return null;
  const [[name, inner] = ['', null], other] = Object.entries(value) as [string, unknown][];
  if (other !== undefined) return null;
  if (name.startsWith(BRANCH_MARK)) return [name.slice(1), inner];
  return PRIMITIVES.includes(name) ? [name, inner] : null;
}

function bare(value: unknown): unknown {
  const branch = branchOf(value);
  return branch === null ? value : branch[1];
}

/** A path may name a union's branch, or leave it out. */
function childrenOf(value: unknown, name: string): unknown[] {
  const branch = branchOf(value);
  if (branch?.[0] === name) return [branch[1]];
  if (branch !== null && typeof branch[1] === 'object' && branchOf(branch[1]) === null)
    return childrenOf(branch[1], name);
  if (Array.isArray(value) && !/^\d+$/.test(name))
    return value.flatMap((each: unknown) =>
      Array.isArray(each) ? [null] : childrenOf(each, name),
    );
  return [fieldOf(value, name)];
}

function fieldOf(value: unknown, name: string): unknown {
  if (typeof value !== 'object' || value === null) return value === null ? null : undefined;
  // Protobuf's JSON has both `paid_at` and `paidAt` for one field.
  const own = Object.hasOwn(value, name)
    ? name
    : Object.keys(value).find((each) => camelCase(each) === camelCase(name));
  return own === undefined ? undefined : Reflect.get(value, own);
}

function camelCase(name: string): string {
  return name.replace(/(?<=[^_])_(.)/g, (_, letter: string) => letter.toUpperCase());
}

function isMatch(condition: Condition, value: unknown): boolean {
  const { operator, wanted, isQuoted, matchesCase } = condition;
  const folded = (text: string): string =>
    matchesCase || operator in SIGNS ? text : text.toUpperCase();
  const signs = SIGNS[operator] ?? [0];
  const wantsNull = wanted === 'null' && !isQuoted && operator !== '~';
  if (value === null || wantsNull) return value === null && wantsNull && signs.includes(0);
  if (operator === '~') return textsIn(value).some((text) => folded(text).includes(folded(wanted)));
  const compare = isQuoted ? compareTexts : compareValues;
  return (
    isScalar(value) && signs.includes(Math.sign(compare(folded(String(value)), folded(wanted))))
  );
}

function isScalar(value: unknown): value is string | boolean {
  return typeof value === 'string' || typeof value === 'boolean';
}

function textsIn(value: unknown): string[] {
  // The loop also visits what it adds.
  const all = [value];
  for (const each of all)
    if (typeof each === 'object' && each !== null)
      for (const inner of Object.values(each)) all.push(inner);
  return all.filter(isScalar).map(String);
}
