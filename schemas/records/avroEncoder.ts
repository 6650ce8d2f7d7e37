/** Writes Avro's binary form of what avroDecoder.ts returns. */
import type { BinaryWriter } from '@bufbuild/protobuf/wire';
import { encodeSmallUtf8 } from '../../base/binary/smallBytes.ts';
import type { AvroKind, AvroType } from './avroTypes.ts';
import { isTime, parseShownBytes, parseShownNumber } from './logicalTypes.ts';
import { collectBytes } from './output.ts';
import {
  FieldError,
  VALUE_COUNT_MAX,
  inField,
  isFields,
  mismatch,
  parseJson,
  toBoolean,
  toFields,
  toFloat,
  toList,
  toNearestFloat,
  toText,
} from './values.ts';

const LISTED_COUNT_MAX = 10;
/** By the fields of a record type. */
const FIELD_NAMES = new WeakMap<object, ReadonlySet<string>>();

/** A missing field gets its default. @throws {FieldError} */
export function encodeAvro(type: AvroType, value: unknown): Uint8Array {
  return collectBytes((output) => new Writer(output, { valueCount: 0 }, false).write(type, value));
}

/** Whether the encoder finds a value's branch without its name. */
export function isUnambiguous(union: AvroKind<'union'>, branch: AvroType, value: unknown): boolean {
  if (value === null || Array.isArray(value)) return true;
  const rivals = union.branches.filter((each) => each !== branch && each.kind !== 'null');
  if (isFields(value)) return !rivals.some(isShownAsObject) && !namedBranch(union, value);
  if (rivals.length === 0) return true;
  // The encoder gets a number's digits, which a long may take although the number is too large.
  const given = typeof value === 'number' ? parseJson(String(value)) : value;
  return candidatesFor(union, given).find((each) => accepts(each, given)) === branch;
}

function isShownAsObject({ kind, logicalType }: AvroType): boolean {
  return kind === 'record' || kind === 'map' || logicalType === 'duration';
}

function accepts(type: AvroType, value: unknown): boolean {
  try {
    encodeAvro(type, value);
    return true;
  } catch {
    return false;
  }
}

/** Returns the branch of a value such as `{"string": "a"}`, which is Avro's own JSON form. */
function namedBranch({ branches }: AvroKind<'union'>, value: unknown): AvroType | undefined {
  const names = isFields(value) ? Object.keys(value) : [];
  return names.length === 1 ? branches.find(({ name }) => name === names[0]) : undefined;
}

/** The branches to try, in order. */
function candidatesFor({ branches }: AvroKind<'union'>, value: unknown): AvroType[] {
  if (isFields(value)) return branches.filter(isShownAsObject);
  if (value === null) return branches.filter(({ kind }) => kind === 'null');
  return branches.filter(({ kind }) => kind !== 'null').sort((a, b) => rankOf(a) - rankOf(b));
}

/**
 * The less a type changes a value, the lower. A string is a number or bytes only if it can be
 * nothing else, and the same holds for a number as a count of days or seconds.
 */
function rankOf(type: AvroType): number {
  if (type.kind === 'string' || type.kind === 'enum') return 0;
  if (type.kind === 'double') return 2;
  if (type.kind === 'float') return 3;
  return isTime(type) ? 4 : 1;
}

function listed(names: readonly string[]): string {
  const rest = names.length > LISTED_COUNT_MAX ? ', ...' : '';
  return `one of ${names.slice(0, LISTED_COUNT_MAX).join(', ')}${rest}`;
}

class Writer {
  /** Avro's numbers are Protobuf's `sint64`, `float` and `double`. */
  readonly #output: BinaryWriter;
  readonly #budget: { valueCount: number };
  /** A default in a schema has bytes in Latin-1, and no names of branches. */
  readonly #isDefault: boolean;

  constructor(output: BinaryWriter, budget: { valueCount: number }, isDefault: boolean) {
    this.#output = output;
    this.#budget = budget;
    this.#isDefault = isDefault;
  }

  write(type: AvroType, value: unknown): void {
    this.#budget.valueCount += 1;
    // Not a FieldError, after which a union would try its next branch.
    if (this.#budget.valueCount > VALUE_COUNT_MAX) throw new Error('it has too many values');
    if (type.kind === 'record') this.#writeRecord(type, value);
    else if (type.kind === 'union') this.#writeUnion(type, value);
    else if (type.kind === 'array') this.#writeBlock(type.element, [...toList(value).entries()]);
    else if (type.kind === 'map') this.#writeBlock(type.element, Object.entries(toFields(value)));
    else if (type.kind === 'enum') this.#writeEnum(type, value);
    else if (type.kind === 'bytes' || type.kind === 'fixed') this.#writeBytes(type, value);
    else this.#writePrimitive(type, value);
  }

  #writePrimitive(type: AvroType, value: unknown): void {
    const output = this.#output;
    // Every reader rounds a default.
    const convert = this.#isDefault ? toNearestFloat : toFloat;
    if (type.kind === 'null') {
      if (value !== null) throw mismatch('null', value);
    } else if (type.kind === 'boolean') output.bool(toBoolean(value));
    else if (type.kind === 'float') output.float(convert(value, 32));
    else if (type.kind === 'double') output.double(convert(value, 64));
    else if (type.kind === 'string') this.#writeString(value);
    else output.sint64(parseShownNumber(value, type, type.kind === 'int' ? 32 : 64));
  }

  #writeString(value: unknown): void {
    const bytes = encodeSmallUtf8(toText(value));
    this.#output.sint32(bytes.length).raw(bytes);
  }

  #writeBytes(type: AvroType, value: unknown): void {
    const size = type.kind === 'fixed' ? type.size : null;
    const bytes = this.#isDefault
      ? Uint8Array.from(toText(value), (character) => character.charCodeAt(0))
      : parseShownBytes(value, type, size);
    if (size === null) this.#output.sint64(bytes.length);
    else if (bytes.length !== size) throw mismatch(`a value of ${size} bytes`, value);
    this.#output.raw(bytes);
  }

  #writeEnum({ symbols }: AvroKind<'enum'>, value: unknown): void {
    const index = symbols.findIndex((symbol) => symbol === value);
    if (index < 0) throw mismatch(listed(symbols), value);
    this.#output.sint32(index);
  }

  #writeBlock(element: AvroType, entries: readonly (readonly [string | number, unknown])[]): void {
    if (entries.length > 0) this.#output.sint32(entries.length);
    for (const [step, item] of entries) {
      if (typeof step === 'string') this.#writeString(step);
      inField(step, () => this.write(element, item));
    }
    this.#output.sint32(0);
  }

  #writeRecord({ name, fields }: AvroKind<'record'>, value: unknown): void {
    const given = toFields(value);
    // The console runs this too, and not every browser has `getOrInsertComputed`.
    const names = FIELD_NAMES.get(fields) ?? new Set(fields.map((field) => field.name));
    FIELD_NAMES.set(fields, names);
    const unknown = Object.keys(given).find((each) => !names.has(each));
    if (unknown !== undefined) throw FieldError.at(unknown, `${name} has no such field`);
    for (const field of fields) {
      inField(field.name, () => {
        if (Object.hasOwn(given, field.name)) this.write(field.type, given[field.name]);
        else if (field.default === undefined)
          throw new FieldError('it is missing, and has no default');
        else this.#output.raw(this.#encode(field.type, field.default, true));
      });
    }
  }

  #writeUnion(union: AvroKind<'union'>, value: unknown): void {
    const named = this.#isDefault ? undefined : namedBranch(union, value);
    const inner = named === undefined ? value : toFields(value)[named.name];
    const byValue = this.#isDefault ? union.branches : candidatesFor(union, value);
    const only = named ?? (byValue.length === 1 ? byValue[0] : undefined);
    if (only !== undefined) {
      this.#output.sint32(union.branches.indexOf(only));
      this.write(only, inner);
      return;
    }
    for (const branch of byValue) {
      try {
        const bytes = this.#encode(branch, inner, this.#isDefault);
        this.#output.sint32(union.branches.indexOf(branch)).raw(bytes);
        return;
      } catch (error) {
        if (!(error instanceof FieldError)) throw error;
      }
    }
    const expected = listed(union.branches.map(({ name }) => name));
    throw new FieldError(
      `it does not match ${expected}: for details, write it as {"BRANCH": value}`,
    );
  }

  #encode(type: AvroType, value: unknown, isDefault: boolean): Uint8Array {
    return collectBytes((output) => new Writer(output, this.#budget, isDefault).write(type, value));
  }
}
