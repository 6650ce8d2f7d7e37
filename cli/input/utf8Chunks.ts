/** Converts a stream that begins with the byte-order mark of UTF-16 to UTF-8. */
import { WalrusError } from '../../base/errors.ts';
import { markedEncoding } from '../../base/text/encoding.ts';

/** The bytes of UTF-16's mark, in either order. */
const MARK_BYTES = [0xfe, 0xff];

type Converter = (chunk?: Uint8Array) => Uint8Array;

/**
 * Passes any other stream on unchanged.
 * @param name - The name of the file, for messages.
 * @throws {WalrusError} INVALID_CONFIG for invalid UTF-16.
 */
export async function* utf8Chunks(
  chunks: AsyncIterable<Uint8Array>,
  name: string,
): AsyncGenerator<Uint8Array, void, undefined> {
  let beginning = Buffer.alloc(0);
  let convert: Converter | null = null;
  for await (const chunk of chunks) {
    if (convert !== null) {
      yield convert(chunk);
      continue;
    }
    beginning = Buffer.concat([beginning, chunk]);
    if (mayBeHalfAMark(beginning)) continue;
    convert = converterOf(beginning, name);
    yield convert(beginning);
  }
  yield convert === null ? beginning : convert();
}

/** A pipe can deliver the two bytes separately. */
function mayBeHalfAMark(bytes: Uint8Array): boolean {
  return bytes.length < MARK_BYTES.length && bytes.every((byte) => MARK_BYTES.includes(byte));
}

/** The converter is called without a chunk at the end of the stream. */
function converterOf(beginning: Uint8Array, name: string): Converter {
  const encoding = markedEncoding(beginning) ?? 'utf-8';
  if (encoding === 'utf-8') return (chunk = new Uint8Array()) => chunk;
  const decoder = new TextDecoder(encoding, { fatal: true });
  return (chunk) => {
    try {
      return Buffer.from(decoder.decode(chunk, { stream: chunk !== undefined }));
    } catch (cause) {
      const message = `Cannot read ${name}: it begins with the byte-order mark of UTF-16, but is not valid UTF-16`;
      throw new WalrusError('INVALID_CONFIG', message, { cause });
    }
  };
}
