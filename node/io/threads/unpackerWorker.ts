/** The worker thread of unpackerThread.ts. */
import { parentPort } from 'node:worker_threads';
import { unpackSlices, type UnpackJob } from '../../storage/read/batchUnpacker.ts';

parentPort?.on('message', (job: UnpackJob) => {
  parentPort?.postMessage(unpackSlices(job), [job.buffer.buffer]);
});
parentPort?.postMessage('started');
