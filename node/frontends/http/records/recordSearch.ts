/** Decides which records a search finds: whatever a list shows of a record can be searched for. */
import { concatBytes, encodeUtf8 } from '../../../../base/binary/bytes.ts';
import type { RecordIterator } from '../../../../protocol/recordIterator.ts';
import { viewOf } from './data.ts';
import { matcherOf } from './matcher.ts';

const EQUALS = encodeUtf8('=');
const LONG_BYTES = 8;
/** A zero, and an id of four bytes. */
const FRAME_BYTES = 5;

export interface Search {
  readonly search?: string | undefined;
  readonly ignoreCase?: boolean | undefined;
  readonly in?: 'key' | 'value' | 'headers' | undefined;
  readonly orEncoded?: boolean | undefined;
}

type Matcher = ReturnType<typeof matcherOf>;

export class RecordSearch {
  /** Nodes interpret no schemas, so the caller decodes and searches such records itself. */
  readonly wantsEncoded: boolean;
  readonly #isAll: boolean;
  readonly #part: Search['in'];
  readonly #isIn: Matcher;
  /** A batch has a header's name and value without a sign between them. */
  readonly #pieces: readonly Matcher[];
  /** The text as Java's LongSerializer writes it, if it is such a number. */
  readonly #long: Buffer | null;

  constructor({ search = '', ignoreCase = false, in: part, orEncoded = false }: Search) {
    this.wantsEncoded = orEncoded && search !== '' && part !== 'headers';
    this.#isAll = search === '';
    this.#part = part;
    this.#isIn = matcherOf(search, ignoreCase);
    this.#pieces = search.split('=').map((piece) => matcherOf(piece, ignoreCase));
    this.#long = longOf(search);
  }

  /** Whether the records of a batch are worth a look. */
  mayBeIn(bytes: Uint8Array): boolean {
    if (this.#pieces.every((isIn) => isIn(bytes))) return true;
    return this.#long !== null && viewOf(bytes).includes(this.#long);
  }

  matches(record: RecordIterator): boolean {
    return (
      this.#isAll ||
      (this.#looksAt('value') && this.#isInData(record.value())) ||
      (this.#looksAt('key') && this.#isInData(record.key())) ||
      (this.#looksAt('headers') && record.headers().some((each) => this.#isInHeader(each)))
    );
  }

  isEncoded(record: RecordIterator): boolean {
    return (
      this.wantsEncoded &&
      ((this.#looksAt('value') && hasSchemaId(record.value())) ||
        (this.#looksAt('key') && hasSchemaId(record.key())))
    );
  }

  #looksAt(part: Search['in']): boolean {
    return this.#part === undefined || this.#part === part;
  }

  #isInData(bytes: Uint8Array | null): boolean {
    return this.#isIn(bytes) || (bytes !== null && this.#long?.equals(bytes) === true);
  }

  #isInHeader({ key, value }: ReturnType<RecordIterator['headers']>[number]): boolean {
    const name = encodeUtf8(key);
    if (this.#isIn(name) || this.#isIn(value)) return true;
    return (
      this.#pieces.length > 1 &&
      this.#isIn(concatBytes([name, EQUALS, value ?? EQUALS.subarray(1)]))
    );
  }
}

function longOf(text: string): Buffer | null {
  if (!/^-?\d{1,19}$/.test(text) || BigInt.asIntN(64, BigInt(text)) !== BigInt(text)) return null;
  const bytes = Buffer.alloc(LONG_BYTES);
  bytes.writeBigInt64BE(BigInt(text));
  return bytes;
}

/** No registry has the id 0, with which small binary numbers begin. */
function hasSchemaId(bytes: Uint8Array | null): boolean {
  if (bytes === null || bytes.length < FRAME_BYTES || bytes[0] !== 0) return false;
  return viewOf(bytes).readInt32BE(1) > 0;
}
