/**
 * Decompresses the records of a batch, whichever of Kafka's four codecs the producer has used.
 * Snappy and LZ4 are decoded here; gzip and zstd by Node's zlib, which node/ and client/io/ install
 * at start.
 */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { MIB } from '../../base/units.ts';
import type { Compression } from '../recordBatch.ts';
import { tooLarge } from './decompression.ts';
import { checkLz4Frame, decompressLz4 } from './lz4.ts';
import { decompressSnappy } from './snappy.ts';

/**
 * The most memory for the decompressed records of a batch: as much as for the largest uncompressed
 * batch.
 */
export const DECOMPRESSED_BYTES_MAX = 64 * MIB;

/** Decompresses all of `input` at once. */
type Decompress = (input: Uint8Array, options: NativeOptions) => Uint8Array;

interface NativeOptions {
  readonly maxOutputLength: number;
  readonly rejectGarbageAfterEnd?: boolean;
}

export interface DecompressOptions {
  /** Memory that the result may be a view of. */
  readonly scratch?: Uint8Array | undefined;
  /** Also rejects what Kafka's Java client cannot read. Earlier releases may have stored that. */
  readonly isStrict?: boolean | undefined;
}

/** The parts of the module `node:zlib` that are needed. */
export interface Zlib {
  readonly gunzipSync?: Decompress;
  readonly zstdDecompressSync?: Decompress;
}

let zlib: Zlib = {};

/** Adds support for gzip and zstd. Called once at process start. */
export function installZlib(module: Zlib): void {
  zlib = module;
}

/**
 * Decompresses the records of a batch.
 * @throws {WalrusError} CORRUPT_BATCH, TOO_LARGE beyond `maxBytes`, UNSUPPORTED_VERSION without the
 *   codec.
 */
export function decompress(
  codec: Exclude<Compression, 'none'>,
  input: Uint8Array,
  maxBytes = DECOMPRESSED_BYTES_MAX,
  { scratch, isStrict = false }: DecompressOptions = {},
): Uint8Array {
  try {
    switch (codec) {
      case 'gzip':
        return decompressNatively(zlib.gunzipSync, input, { maxOutputLength: maxBytes });
      case 'snappy':
        return decompressSnappy(input, maxBytes, scratch);
      case 'lz4':
        if (isStrict) checkLz4Frame(input);
        return decompressLz4(input, maxBytes, scratch);
      case 'zstd':
        return decompressNatively(zlib.zstdDecompressSync, input, {
          maxOutputLength: maxBytes,
          rejectGarbageAfterEnd: isStrict,
        });
    }
  } catch (cause) {
    if (!isWalrusError(cause)) throw cause;
    const message = `Cannot decompress records (${codec}): ${cause.message}`;
    throw new WalrusError(cause.code, message, { details: { ...cause.details, codec }, cause });
  }
}

function decompressNatively(
  native: Decompress | undefined,
  input: Uint8Array,
  options: NativeOptions,
): Uint8Array {
  if (native === undefined) {
    const message = 'this runtime lacks the codec; Walrus needs Node.js 26.14 or newer';
    throw new WalrusError('UNSUPPORTED_VERSION', message);
  }
  try {
    const { buffer, byteOffset, length } = native(input, options);
    return new Uint8Array(buffer, byteOffset, length); // a Buffer's slice() would not copy
  } catch (cause) {
    if (codeOf(cause) === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(options.maxOutputLength);
    throw new WalrusError('CORRUPT_BATCH', String(cause), { cause });
  }
}

function codeOf(error: unknown): unknown {
  return typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined;
}
