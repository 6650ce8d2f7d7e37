/** Compresses the batches of a producer. */
import { assertDefined } from '../../base/assert.ts';
import { WalrusError, messageOf } from '../../base/errors.ts';
import { recompress } from '../../protocol/compression/recompress.ts';
import type { Compression } from '../../protocol/recordBatch.ts';
import type { ClientWorld } from '../world.ts';

type Bytes = Uint8Array<ArrayBuffer>;

/**
 * Returns a function that compresses a batch, unless that would not make it smaller.
 * @throws {WalrusError} INVALID_CONFIG if this platform lacks the codec.
 */
export function compressorOf(world: ClientWorld, codec: Compression): (batch: Bytes) => Bytes {
  if (codec === 'none') return (batch) => batch;
  const load = assertDefined(world.loadEncoder, 'A world that compresses has encoders');
  try {
    const encode = load(codec);
    return (batch) => {
      const compressed = recompress(batch, codec, () => encode) as Bytes;
      return compressed.length < batch.length ? compressed : batch;
    };
  } catch (cause) {
    const [reason] = messageOf(cause).split('\n');
    const message = `Cannot compress with ${codec}: ${reason}; install the optional dependencies, or use zstd or gzip`;
    throw new WalrusError('INVALID_CONFIG', message, { cause });
  }
}
