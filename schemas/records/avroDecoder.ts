/** Reads Avro's binary form, without generating code. @see Avro specification, "Encodings" */
import { decodeUtf8Lossy } from '../../base/binary/bytes.ts';
import { isUnambiguous } from './avroEncoder.ts';
import type { AvroKind, AvroType } from './avroTypes.ts';
import { Input, exact } from './input.ts';
import { shownBytes, shownNumber } from './logicalTypes.ts';
import { FieldError, VALUE_COUNT_MAX, fromEntries, inField } from './values.ts';

/**
 * Bytes become base64. A union's value has its branch's name around it only where needed.
 * @param branchMark - Precedes such a name, so that it can be told from a field.
 */
export function decodeAvro(type: AvroType, payload: Uint8Array, branchMark = ''): unknown {
  const input = new Input(payload);
  const value = new Reader(input, branchMark).read(type);
  if (!input.isAtEnd) throw new FieldError('the payload is too long for this schema');
  return value;
}

class Reader {
  readonly #input: Input;
  readonly #branchMark: string;
  #valueCount = 0;

  constructor(input: Input, branchMark: string) {
    this.#input = input;
    this.#branchMark = branchMark;
  }

  read(type: AvroType): unknown {
    this.#valueCount += 1;
    if (this.#valueCount > VALUE_COUNT_MAX) throw new FieldError('the record has too many values');
    switch (type.kind) {
      case 'record':
        return fromEntries(
          type.fields.map((field) => [field.name, this.#readPart(field.name, field.type)]),
        );
      case 'array':
        return this.#readBlocks((index) => this.#readPart(index, type.element));
      case 'map':
        return Object.fromEntries(this.#readBlocks(() => this.#readEntry(type.element)));
      case 'union':
        return this.#readUnion(type);
      case 'enum':
        return this.#pick(type.symbols, 'enum symbol');
      case 'fixed':
        return shownBytes(this.#input.take(type.size), type);
      default:
        return readPrimitive(this.#input, type);
    }
  }

  #readPart(step: string | number, type: AvroType): unknown {
    return inField(step, () => this.read(type));
  }

  #readEntry(element: AvroType): [string, unknown] {
    const key = readString(this.#input);
    return [key, this.#readPart(key, element)];
  }

  #readUnion(union: AvroKind<'union'>): unknown {
    const branch = this.#pick(union.branches, 'union branch');
    const value = this.read(branch);
    return isUnambiguous(union, branch, value)
      ? value
      : { [this.#branchMark + branch.name]: value };
  }

  #pick<Item>(items: readonly Item[], what: string): Item {
    const index = this.#input.smallZigzag();
    const item = items[index];
    if (item === undefined) throw new FieldError(`the schema has no ${what} ${index}`);
    return item;
  }

  #readBlocks<Item>(read: (index: number) => Item): Item[] {
    const input = this.#input;
    const items: Item[] = [];
    for (let count = input.smallZigzag(); count !== 0; count = input.smallZigzag()) {
      if (count < 0) input.zigzag(); // the block's size
      for (let left = Math.abs(count); left > 0; left -= 1) items.push(read(items.length));
    }
    return items;
  }
}

function readString(input: Input): string {
  return decodeUtf8Lossy(input.take(input.smallZigzag()));
}

function readPrimitive(input: Input, type: AvroType): unknown {
  if (type.kind === 'null') return null;
  if (type.kind === 'boolean') return input.take(1)[0] !== 0;
  if (type.kind === 'float') return exact(input.float());
  if (type.kind === 'double') return exact(input.view(8).getFloat64(0, true));
  if (type.kind === 'string') return readString(input);
  if (type.kind === 'bytes') return shownBytes(input.take(input.smallZigzag()), type);
  return shownNumber(input.zigzag(), type);
}
