/** Converts between the bytes of records and JSON. Buffer does it natively, megabytes at a time. */
import { decodeUtf8Lossy } from '../../../../base/binary/bytes.ts';
import { encodeSmallUtf8 } from '../../../../base/binary/smallBytes.ts';
import { exactJsonOf } from '../../../../base/text/exactJson.ts';
import type { Data, HttpRecord, NewData } from '../../../../protocol/http/records.ts';
import { invalid } from '../../../../protocol/http/schema.ts';
import type { RecordIterator } from '../../../../protocol/recordIterator.ts';

/** Invalid UTF-8, or a control character other than white space. */
const NOT_TEXT = /[^\t\n\r -\ufffc\ufffe\uffff]/;
const TRUNCATED_HEADER_COUNT = 16;
const CONTINUATION_BYTES_MAX = 3;

/** The same memory as a Buffer. */
export function viewOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/** Copies the iterator's current record. @param bytesMax - For each key and value. */
export function recordOf(
  record: RecordIterator,
  partition: number,
  bytesMax = Infinity,
): HttpRecord {
  const all = record.headers();
  const kept = bytesMax === Infinity ? all : all.slice(0, TRUNCATED_HEADER_COUNT);
  const lengths = [
    record.keyLength,
    record.valueLength,
    ...kept.map(({ value }) => value?.length ?? 0),
  ];
  const isTruncated = kept.length < all.length || lengths.some((length) => length > bytesMax);
  return {
    partition,
    offset: record.offset,
    timestampMs: record.timestampMs,
    key: dataOf(record.key(), bytesMax),
    value: dataOf(record.value(), bytesMax),
    headers: kept.map(({ key, value }) => ({ key, value: dataOf(value, bytesMax) })),
    sizeBytes: record.sizeBytes,
    ...(isTruncated && { isTruncated }),
  };
}

function dataOf(whole: Uint8Array | null, bytesMax: number): Data {
  if (whole === null) return null;
  let end = Math.min(whole.length, bytesMax);
  // A cut inside a character would turn text into binary data.
  const endMin = Math.max(0, end - CONTINUATION_BYTES_MAX);
  while (end > endMin && ((whole[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  const bytes = whole.subarray(0, end);
  const text = decodeUtf8Lossy(bytes);
  return NOT_TEXT.test(text) ? { base64: viewOf(bytes).toString('base64') } : text;
}

/** @throws {WalrusError} MALFORMED */
export function bytesOf(data: NewData): Uint8Array | null {
  if (data === null) return null;
  if (typeof data === 'string') return encodeSmallUtf8(data);
  if (Object.keys(data).length !== 1) throw invalid('a key or value needs either base64 or json');
  if (data.base64 === undefined) return encodeSmallUtf8(exactJsonOf(data));
  const bytes = Buffer.from(data.base64, 'base64');
  if (bytes.toString('base64') !== data.base64)
    throw invalid('base64 has invalid characters or padding');
  return bytes;
}
