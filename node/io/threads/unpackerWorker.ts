/** The worker thread of unpackerThread.ts. */
import { parentPort } from 'node:worker_threads';
import { unpackSlices, type UnpackJob } from '../../storage/read/batchUnpacker.ts';
import { installSharedCopy, movedWith } from './sharedCopy.ts';

parentPort?.on('message', (job: UnpackJob) => {
  const moved = movedWith(job.buffer);
  if (moved.length === 0) installSharedCopy();
  parentPort?.postMessage(unpackSlices(job), moved);
});
parentPort?.postMessage('started');
