/** The real environment of a mirror, which also encodes batches again. */
import { installEncoders } from '../../protocol/compression/recompress.ts';
import type { TlsOptions } from '../../client/net/tlsOptions.ts';
import type { ClientWorld } from '../../client/world.ts';
import { loadEncoder } from '../../client/io/encoders.ts';
import { systemWorld } from '../../client/io/system.ts';

/** @param tls - For the destination. */
export function mirrorWorld(tls: TlsOptions | null): ClientWorld {
  installEncoders((codec) => {
    try {
      return loadEncoder(codec);
    } catch {
      return null; // no binary for this platform: a trimmed batch is stored uncompressed
    }
  });
  return systemWorld(tls);
}
