/**
 * Decodes an LZ4 frame. All integers are little-endian.
 *
 * | at | size | field                                                                                |
 * |----|------|--------------------------------------------------------------------------------------|
 * | 0  | 4    | magic 0x184d2204                                                                     |
 * | 4  | 1    | flags: bits 6-7 version 1, 5 blocks are independent, 4 they have checksums, 3 there  |
 * |    |      | is a content size, 2 a checksum of the content, 0 a dictionary                       |
 * | 5  | 1    | the largest block                                                                    |
 * | 6  | 8    | content size, if there is one                                                        |
 * |    | 1    | checksum of the above                                                                |
 * |    |      | blocks: u32 length (the top bit: not compressed), content, maybe u32 checksum        |
 * |    | 4    | 0: the end; a checksum of the content may follow                                     |
 *
 * A compressed block is a row of sequences: lengths of both parts (four bits each, longer ones go
 * on in further bytes), bytes to take over, and the distance of a copy, which the last sequence
 * lacks.
 *
 * The decoder ignores the checksums: the CRC of a record batch covers all of it.
 *
 * @see lz4/lz4, "LZ4 Frame Format Description", "LZ4 Block Format Description"
 */
import { Decompression, STEP_BYTES, WORD_BYTES, copyWords, viewOf } from './decompression.ts';
import { xxh32 } from './xxh32.ts';

const MAGIC = 0x184d2204;
const MAGIC_BYTES = 4;
const VERSION = 1;
const FLAG = {
  INDEPENDENT: 0x20,
  BLOCK_CHECKSUM: 0x10,
  CONTENT_SIZE: 0x08,
  DICTIONARY: 0x01,
} as const;
const CONTENT_SIZE_BYTES = 8;
const CHECKSUM_BYTES = 4;
const PLAIN_BLOCK = 2 ** 31;
/** A length of four bits that continues. */
const LONG = 15;
const COPY_BYTES_MIN = 4;
/** More than a sequence reads or writes if each of its lengths has at most one further byte. */
const SHORT_SEQUENCE_BYTES = 600;

/** @throws {WalrusError} CORRUPT_BATCH, TOO_LARGE */
export function decompressLz4(
  input: Uint8Array,
  maxBytes: number,
  scratch?: Uint8Array,
): Uint8Array {
  const data = new Decompression(input, maxBytes, scratch);
  const flags = readHeader(data);
  for (;;) {
    const length = data.number(4);
    if (length === 0) return data.finish();
    if ((flags & FLAG.INDEPENDENT) !== 0) data.floor = data.length;
    if (length >= PLAIN_BLOCK) data.take(length - PLAIN_BLOCK);
    else readBlock(data, data.at + length);
    if ((flags & FLAG.BLOCK_CHECKSUM) !== 0) data.at += CHECKSUM_BYTES;
  }
}

/**
 * Rejects the frames that Kafka's brokers reject, because its Java consumer cannot read them.
 * @throws {WalrusError} CORRUPT_BATCH
 */
export function checkLz4Frame(input: Uint8Array): void {
  const data = new Decompression(input, 0);
  const flags = readHeader(data);
  if ((flags & FLAG.INDEPENDENT) === 0)
    data.fail("its blocks are linked, and Kafka's Java client reads only independent ones");
  const headerChecksum = (xxh32(input.subarray(MAGIC_BYTES, data.at - 1)) >>> 8) & 0xff;
  if (input[data.at - 1] !== headerChecksum) data.fail('the checksum of its header is wrong');
  if ((flags & FLAG.BLOCK_CHECKSUM) === 0) return;
  for (let length = data.number(4); length !== 0; length = data.number(4)) {
    const start = data.at;
    data.at += length % PLAIN_BLOCK;
    const checksum = xxh32(input.subarray(start, data.at));
    if (data.number(CHECKSUM_BYTES) !== checksum) data.fail('the checksum of a block is wrong');
  }
}

function readHeader(data: Decompression): number {
  if (data.number(4) !== MAGIC) data.fail('it does not begin as an LZ4 frame');
  const flags = data.byte();
  if (flags >>> 6 !== VERSION) data.fail('it is an LZ4 frame of another version');
  if ((flags & FLAG.DICTIONARY) !== 0) data.fail('it needs a dictionary');
  data.at += 1 + ((flags & FLAG.CONTENT_SIZE) === 0 ? 0 : CONTENT_SIZE_BYTES) + 1;
  return flags;
}

function readBlock(data: Decompression, end: number): void {
  const input = viewOf(data.input);
  let output = viewOf(data.output);
  while (data.at < end) {
    if (output.byteLength !== data.output.length) output = viewOf(data.output);
    readUsual(data, input, output, Math.min(end, input.byteLength));
    const token = data.byte();
    data.take(readLength(data, token >>> 4));
    if (data.at === end) return;
    const distance = data.number(2);
    data.repeat(distance, COPY_BYTES_MIN + readLength(data, token & 0x0f));
  }
  data.fail('a block ends inside a sequence');
}

/**
 * Decodes short sequences that are far from the ends of input and output, a word at a time. It
 * stops before any other, which `readBlock` then decodes or rejects.
 */
function readUsual(data: Decompression, input: DataView, output: DataView, end: number): void {
  const { floor } = data;
  const atMax = end - SHORT_SEQUENCE_BYTES;
  const lengthMax = output.byteLength - SHORT_SEQUENCE_BYTES;
  let { at, length } = data;
  while (at < atMax && length < lengthMax) {
    const token = input.getUint8(at);
    let from = at + 1;
    let taken = token >>> 4;
    if (taken === LONG) taken += input.getUint8(from++);
    let next = from + taken + 2;
    const distance = input.getUint16(next - 2, true);
    let repeated = token & LONG;
    if (repeated === LONG) repeated += input.getUint8(next++);
    const to = length + taken;
    if (Math.max(taken, repeated) === LONG + 0xff || distance < WORD_BYTES || to - distance < floor)
      break;
    repeated += COPY_BYTES_MIN;
    for (let i = 0; i < taken; i += STEP_BYTES) copyWords(input, from + i, output, length + i);
    for (let i = to; i < to + repeated; i += STEP_BYTES) copyWords(output, i - distance, output, i);
    at = next;
    length = to + repeated;
  }
  data.at = at;
  data.length = length;
}

function readLength(data: Decompression, first: number): number {
  let length = first;
  if (first < LONG) return length;
  for (;;) {
    const byte = data.byte();
    length += byte;
    if (byte < 0xff) return length;
  }
}
