/** The worker thread of recompressorThread.ts. */
import { parentPort } from 'node:worker_threads';
import * as zlib from 'node:zlib';
import { SILENT } from '../../../base/system/log.ts';
import { installZlib } from '../../../protocol/compression/decompress.ts';
import { installEncoders, recompress } from '../../../protocol/compression/recompress.ts';
import { nativeEncoders } from './encoders.ts';
import type { RecompressorCall } from './recompressorThread.ts';

// The main thread logs what this platform lacks.
installZlib(zlib);
installEncoders(nativeEncoders(SILENT));

parentPort?.on('message', ({ batch, codec }: RecompressorCall) => {
  const converted = recompress(batch, codec);
  parentPort?.postMessage(converted, [converted.buffer as ArrayBuffer]);
  // Frees the input now: this thread makes too little garbage to collect it soon.
  if (converted !== batch) (batch.buffer as ArrayBuffer).transfer(0);
});
