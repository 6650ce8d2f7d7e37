/**
 * Changes the codec of a batch. The encoders come from libraries, which a node installs at start.
 */
import { BATCH_HEADER_BYTES, compressionOf, withRecords } from '../recordBatch.ts';
import type { Compression } from '../recordBatch.ts';
import { decompress } from './decompress.ts';
import { snappyStream } from './snappy.ts';

export type Codec = Exclude<Compression, 'none'>;
/** Returns a block for snappy, and a whole frame for the other codecs. */
export type Encoder = (input: Uint8Array) => Uint8Array;

/** Runs `recompress` on another thread. */
export interface Recompressor {
  recompress(batch: Uint8Array, codec: Compression): Promise<Uint8Array>;
}

let encoderOf: (codec: Codec) => Encoder | null = () => null;

/** Sets the source of encoders. It returns null for one that this platform lacks. */
export function installEncoders(source: typeof encoderOf): void {
  encoderOf = source;
}

/** Whether this platform can write a codec. */
export function canEncode(codec: Compression): boolean {
  return codec === 'none' || encoderOf(codec) !== null;
}

/** Returns a checked batch in the given codec, or unchanged if there is no encoder for it. */
export function recompress(batch: Uint8Array, codec: Compression, source = encoderOf): Uint8Array {
  const present = compressionOf(batch) ?? 'none';
  if (present === codec) return batch;
  const encode: Encoder | null = codec === 'none' ? (input) => input : source(codec);
  if (encode === null) return batch;
  const body = batch.subarray(BATCH_HEADER_BYTES);
  const records = present === 'none' ? body : decompress(present, body);
  return withRecords(
    batch,
    codec,
    codec === 'snappy' ? snappyStream(records, encode) : [encode(records)],
  );
}
