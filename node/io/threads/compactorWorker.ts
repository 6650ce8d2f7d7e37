/** The worker thread of compactorThread.ts. */
import { setPriority } from 'node:os';
import process from 'node:process';
import { parentPort } from 'node:worker_threads';
import * as zlib from 'node:zlib';
import { isWalrusError } from '../../../base/errors.ts';
import { SILENT } from '../../../base/system/log.ts';
import { installZlib } from '../../../protocol/compression/decompress.ts';
import { installEncoders } from '../../../protocol/compression/recompress.ts';
import { Compactor, invoke } from '../../compaction/compactor.ts';
import type { WorkerCall, WorkerReply } from './compactorThread.ts';
import { nativeEncoders } from './encoders.ts';

/** Clients get the CPU first, but cannot starve compaction. */
const NICENESS = 5;

// Only on Linux does a thread have a priority of its own.
if (process.platform === 'linux') {
  try {
    setPriority(NICENESS);
  } catch {
    // The process is nicer already.
  }
}
// The main thread has logged what this platform lacks.
installZlib(zlib);
installEncoders(nativeEncoders(SILENT));

const compactor = new Compactor();
parentPort?.on('message', ({ name, args }: WorkerCall) => {
  try {
    const value = invoke(compactor, name, args);
    const moved = value instanceof Uint8Array ? [value.buffer as ArrayBuffer] : [];
    parentPort?.postMessage({ value } satisfies WorkerReply, moved);
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    parentPort?.postMessage({ code: error.code, message: error.message } satisfies WorkerReply);
  } finally {
    // Frees the input now: this thread makes too little garbage to collect it soon.
    for (const arg of args) if (arg instanceof Uint8Array) (arg.buffer as ArrayBuffer).transfer(0);
  }
});
