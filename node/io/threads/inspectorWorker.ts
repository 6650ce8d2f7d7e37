/** The worker thread of inspectorThread.ts. */
import { parentPort } from 'node:worker_threads';
import * as zlib from 'node:zlib';
import { installZlib } from '../../../protocol/compression/decompress.ts';
import { inspectRecords, type InspectorCall } from '../../../protocol/producedBatch.ts';

installZlib(zlib);

parentPort?.on('message', (calls: readonly InspectorCall[]) => {
  parentPort?.postMessage(calls.map(inspectRecords));
  // Frees the input now: this thread makes too little garbage to collect it soon.
  for (const { batch } of calls) (batch.buffer as ArrayBuffer).transfer(0);
});
