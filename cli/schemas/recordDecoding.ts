/** `consume --decode`: writes keys and values that have a schema as JSON. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { MIB } from '../../base/units.ts';
import type { ConsumedBatch, ConsumedRecord } from '../../client/index.ts';
import { printable } from '../../client/registry/responses.ts';
import type { Data } from '../../client/serializers.ts';
import { createDecoder } from '../../schemas/records/decoder.ts';
import type { Decoder } from '../../schemas/records/decoder.ts';
import { FieldError } from '../../schemas/records/values.ts';
import { SCHEMA_HEADERS, splitFrame } from '../../schemas/records/wireFormat.ts';
import { isGiven } from '../command.ts';
import type { CommandContext } from '../command.ts';
import { layoutOf, recordFields, shown } from '../output/recordFormat.ts';
import type { Formatted, Layout } from '../output/recordFormat.ts';
import { RecordSchemas } from './recordSchemas.ts';
import { openRegistry } from './registryFlags.ts';

/** JSON can be far longer than its payload, so a batch is written in pieces. */
const PIECE_BYTES_MAX = MIB;

type Part = keyof typeof SCHEMA_HEADERS;

interface Decoded {
  readonly json: string;
  /** An id, or a GUID. */
  readonly schema: number | string;
}

export class DecodingFormatter {
  readonly #schemas: RecordSchemas<Decoder>;
  readonly #layout: Layout;
  readonly #parts: readonly Part[];
  /** An outside registry may find an id only in the named subject. */
  readonly #namesSubject: boolean;
  #isFirst = true;

  private constructor(context: CommandContext, schemas: RecordSchemas<Decoder>) {
    this.#namesSubject = !isGiven(context, 'registry');
    this.#schemas = schemas;
    this.#layout = layoutOf(context);
    const flags = { key: 'decode-keys', value: 'decode' };
    this.#parts = (['key', 'value'] as const).filter((part) => isGiven(context, flags[part]));
  }

  static async open(context: CommandContext): Promise<DecodingFormatter> {
    const schemas = new RecordSchemas(await openRegistry(context), createDecoder);
    return new DecodingFormatter(context, schemas);
  }

  /**
   * Formats at most `max` records of a batch.
   * @throws {WalrusError} at a record that cannot be decoded, after those before it.
   */
  async *format(batch: ConsumedBatch, max: number): AsyncGenerator<Formatted> {
    let piece = { chunks: [] as Uint8Array[], sizeBytes: 0, count: 0 };
    const finish = (nextOffset: Formatted['nextOffset']): Formatted => {
      const { chunks, count } = piece;
      piece = { chunks: [], sizeBytes: 0, count: 0 };
      return { bytes: Buffer.concat(chunks), count, nextOffset };
    };
    let leftCount = max;
    for (const record of batch.toRecords()) {
      if (leftCount === 0 || piece.sizeBytes >= PIECE_BYTES_MAX) yield finish(record.offset);
      if (leftCount === 0) return;
      let chunks: Uint8Array[];
      try {
        chunks = await this.#formatRecord(record);
      } catch (error) {
        yield finish(record.offset);
        throw error;
      }
      piece.chunks.push(...chunks);
      for (const { length } of chunks) piece.sizeBytes += length;
      piece.count += 1;
      leftCount -= 1;
    }
    yield finish(batch.nextOffset);
  }

  async #formatRecord(record: ConsumedRecord): Promise<Uint8Array[]> {
    const { format, delimiter, isBetween } = this.#layout;
    const key = await this.#decode(record, 'key');
    const value = await this.#decode(record, 'value');
    const chunks =
      format === 'json'
        ? [this.#jsonOf(record, { key, value })]
        : this.#plainOf(key?.json ?? record.key, value?.json ?? record.value);
    if (format !== 'raw' && !isBetween) chunks.push(delimiter);
    else if (format !== 'raw' && !this.#isFirst) chunks.unshift(delimiter);
    this.#isFirst = false;
    return chunks.map((it) => (typeof it === 'string' ? Buffer.from(it) : it));
  }

  #plainOf(key: Data | null, value: Data | null): Data[] {
    const { format, separator, nullMarker } = this.#layout;
    const head = format === 'key-value' && key !== null ? [key, separator] : [];
    return [...head, value ?? nullMarker];
  }

  /** Splices the decoded JSON in as text, so that its numbers keep their digits. */
  #jsonOf(record: ConsumedRecord, decoded: Readonly<Record<Part, Decoded | null>>): string {
    // They would name the wrong schema once the record is encoded again.
    const spent = new Set<string>(this.#parts.map((part) => SCHEMA_HEADERS[part]));
    const headers = record.headers.filter(({ key }) => !spent.has(key));
    const { place, rest } = recordFields({ ...record, headers });
    const data = (['key', 'value'] as const).map((part) => {
      const own = decoded[part];
      if (own === null) return membersOf(shown(part, record[part]));
      const id = typeof own.schema === 'number' ? `,"${part}SchemaId":${own.schema}` : '';
      return `"${part}":{"json":${own.json}}${id}`;
    });
    return `{${[membersOf(place), ...data, membersOf(rest)].filter(Boolean).join(',')}}`;
  }

  async #decode(record: ConsumedRecord, part: Part): Promise<Decoded | null> {
    const data = record[part];
    if (data === null || !this.#parts.includes(part)) return null;
    const header = record.headers.findLast(({ key }) => key === SCHEMA_HEADERS[part]);
    let using = '';
    try {
      const { schema, payload } = splitFrame(data, header?.value ?? null);
      using = ` with schema ${schema}`;
      const subject = this.#namesSubject ? `${record.topic}-${part}` : undefined;
      return { schema, json: (await this.#schemas.get(schema, subject))(payload) };
    } catch (cause) {
      const { topic, partition, offset } = record;
      const message = `Cannot decode the ${part} at offset ${offset} of ${topic}/${partition}${using}: ${printable(FieldError.describe(cause))}`;
      const code = isWalrusError(cause) ? cause.code : 'MALFORMED';
      throw new WalrusError(code, message, { details: { topic, partition, offset }, cause });
    }
  }
}

function membersOf(fields: object): string {
  return JSON.stringify(fields).slice(1, -1);
}
