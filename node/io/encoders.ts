/**
 * The encoders for `compression.type`. All topics share a thread, hence the fast levels. Native
 * modules are loaded on first use, so that nodes which never compress do not depend on them.
 */
import { createRequire } from 'node:module';
import { constants, gzipSync, zstdCompressSync } from 'node:zlib';
import { messageOf } from '../../base/errors.ts';
import type { Logger } from '../../base/log.ts';
import type { Codec, Encoder } from '../../protocol/compression/recompress.ts';

const require = createRequire(import.meta.url);

const LOADERS: Readonly<Record<Codec, () => Encoder>> = {
  gzip: () => (input) => gzipSync(input, { level: constants.Z_BEST_SPEED }),
  zstd: () => zstdCompressSync,
  snappy: () => (require('snappy') as { compressSync: Encoder }).compressSync,
  lz4() {
    const { compressFrameSync } = require('lz4-napi') as { compressFrameSync: Encoder };
    return (input) => compressFrameSync(Buffer.from(input.buffer, input.byteOffset, input.length));
  },
};

/** Returns the source for `installEncoders`. An encoder that cannot be loaded is logged once. */
export function nativeEncoders(logger: Logger): (codec: Codec) => Encoder | null {
  const loaded = new Map<Codec, Encoder | null>();
  return (codec) => {
    try {
      if (!loaded.has(codec)) loaded.set(codec, LOADERS[codec]());
    } catch (error) {
      loaded.set(codec, null);
      const message = "cannot load an encoder: batches keep the producer's compression";
      logger.log('warn', message, { codec, reason: messageOf(error) });
    }
    return loaded.get(codec) ?? null;
  };
}
