/**
 * Decodes snappy as Kafka's producers write it: a block, or (Java's) a stream of blocks in the
 * framing of snappy-java.
 *
 * | stream | at | size | field                                            |
 * |--------|----|------|--------------------------------------------------|
 * | once   | 0  | 8    | 0x82 `SNAPPY` 0                                  |
 * |        | 8  | 8    | version, lowest compatible version               |
 * | blocks | 0  | 4    | length of the block, big-endian                  |
 * |        | 4  |      | the block                                        |
 *
 * A block is the length of its content as a varint, then elements. The low two bits of an element's
 * first byte tell its kind: 0 bytes to take over, else a copy with a distance of 1, 2 or 4 further
 * bytes.
 *
 * @see google/snappy, "Snappy compressed format description"
 */
import { readUint32, writeInt32 } from '../bigEndian.ts';
import { Decompression, STEP_BYTES, WORD_BYTES, copyWords, viewOf } from './decompression.ts';

const STREAM_MAGIC = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00] as const;
const STREAM_HEADER_BYTES = 16;
const BLOCK_LENGTH_BYTES = 4;
/** Longer literals have their length in 1 to 4 bytes behind the tag. */
const SHORT_LITERAL_BYTES_MAX = 60;
/** More than `readUsual` reads or writes for one element. */
const SHORT_ELEMENT_BYTES = 96;

/** The block size of snappy-java. */
const BLOCK_BYTES = 32 * 1024;

/** Compresses into a stream, as Kafka's brokers do, with an encoder for single blocks. */
export function snappyStream(
  input: Uint8Array,
  encode: (block: Uint8Array) => Uint8Array,
): Uint8Array[] {
  const parts: Uint8Array[] = [Uint8Array.of(...STREAM_MAGIC, 0, 0, 0, 1, 0, 0, 0, 1)];
  for (let at = 0; at < input.length; at += BLOCK_BYTES) {
    const block = encode(input.subarray(at, at + BLOCK_BYTES));
    const length = new Uint8Array(BLOCK_LENGTH_BYTES);
    writeInt32(length, 0, block.length);
    parts.push(length, block);
  }
  return parts;
}

/** @throws {WalrusError} CORRUPT_BATCH, TOO_LARGE */
export function decompressSnappy(
  input: Uint8Array,
  maxBytes: number,
  scratch?: Uint8Array,
): Uint8Array {
  const data = new Decompression(input, maxBytes, scratch);
  if (!STREAM_MAGIC.every((byte, i) => input[i] === byte)) {
    readBlock(data, input.length);
    return data.finish();
  }
  data.at = STREAM_HEADER_BYTES;
  while (data.at < input.length) {
    if (input.length - data.at < BLOCK_LENGTH_BYTES) data.fail('a block is cut off');
    const length = readUint32(input, data.at);
    data.at += BLOCK_LENGTH_BYTES;
    if (length > input.length - data.at) data.fail('a block is cut off');
    readBlock(data, data.at + length);
  }
  return data.finish();
}

function readBlock(data: Decompression, end: number): void {
  data.floor = data.length;
  const contentEnd = data.length + readVarint(data);
  const input = viewOf(data.input);
  let output = viewOf(data.output);
  while (data.at < end) {
    if (output.byteLength !== data.output.length) output = viewOf(data.output);
    readUsual(data, input, output, end);
    readElement(data);
  }
  if (data.at > end) data.fail('a block reaches into the next one');
  if (data.length !== contentEnd) data.fail('a block does not have its declared length');
}

/**
 * Decodes short elements that are far from the ends of input and output, a word at a time. It
 * stops before any other, which `readElement` then decodes or rejects.
 */
function readUsual(data: Decompression, input: DataView, output: DataView, end: number): void {
  const { floor } = data;
  const atMax = end - SHORT_ELEMENT_BYTES;
  const lengthMax = output.byteLength - SHORT_ELEMENT_BYTES;
  let { at, length } = data;
  while (at < atMax && length < lengthMax) {
    const tag = input.getUint8(at);
    const kind = tag & 3;
    const high = tag >>> 2;
    const count = kind === 1 ? 4 + (high & 7) : 1 + high;
    if (kind === 0) {
      if (count > SHORT_LITERAL_BYTES_MAX) break;
      for (let i = 0; i < count; i += STEP_BYTES) copyWords(input, at + 1 + i, output, length + i);
      at += 1 + count;
    } else {
      const next = input.getUint16(at + 1, true);
      const distance = kind === 1 ? ((tag & 0xe0) << 3) | (next & 0xff) : next;
      const from = length - distance;
      if (kind === 3 || distance < WORD_BYTES || from < floor) break;
      for (let i = 0; i < count; i += STEP_BYTES) copyWords(output, from + i, output, length + i);
      at += 1 + kind;
    }
    length += count;
  }
  data.at = at;
  data.length = length;
}

function readVarint(data: Decompression): number {
  let value = 0;
  for (let shift = 0; shift < 35; shift += 7) {
    const byte = data.byte();
    value += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) return value;
  }
  return data.fail('a length is too long');
}

function readElement(data: Decompression): void {
  const tag = data.byte();
  const high = tag >>> 2;
  switch (tag & 3) {
    case 0: {
      const extraBytes = high - SHORT_LITERAL_BYTES_MAX + 1;
      data.take(1 + (extraBytes > 0 ? data.number(extraBytes) : high));
      break;
    }
    case 1:
      data.repeat(((tag & 0xe0) << 3) | data.byte(), 4 + (high & 7));
      break;
    case 2:
      data.repeat(data.number(2), 1 + high);
      break;
    default:
      data.repeat(data.number(4), 1 + high);
  }
}
