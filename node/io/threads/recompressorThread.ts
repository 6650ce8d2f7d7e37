/** Recompresses batches in a worker thread. In the thread pool, they would delay syncs. */
import path from 'node:path';
import { copyOf } from '../../../base/binary/copy.ts';
import type { Logger } from '../../../base/system/log.ts';
import { canEncode } from '../../../protocol/compression/recompress.ts';
import type { Recompressor } from '../../../protocol/compression/recompress.ts';
import type { Compression } from '../../../protocol/recordBatch.ts';
import { CallThread } from './callThread.ts';

export interface RecompressorCall {
  readonly batch: Uint8Array;
  readonly codec: Compression;
}

export class RecompressorThread implements Recompressor {
  readonly #thread: CallThread<RecompressorCall, Uint8Array>;

  constructor(logger: Logger) {
    // The npm package runs compiled files.
    const file = new URL(`./recompressorWorker${path.extname(import.meta.url)}`, import.meta.url);
    this.#thread = new CallThread(file, ({ message: reason }) => {
      const message = "recompression has failed: waiting batches keep the producer's compression";
      logger.log('error', message, { reason });
    });
  }

  async recompress(batch: Uint8Array, codec: Compression): Promise<Uint8Array> {
    if (!canEncode(codec)) return batch;
    const copy = copyOf(batch);
    return (await this.#thread.call({ batch: copy, codec }, [copy.buffer])) ?? batch;
  }

  close(): Promise<void> {
    return this.#thread.close();
  }
}
