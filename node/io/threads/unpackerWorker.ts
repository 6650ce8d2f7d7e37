/** The worker thread of unpackerThread.ts. */
import { parentPort } from 'node:worker_threads';
import { SILENT } from '../../../base/system/log.ts';
import { unpackSlices, type UnpackJob } from '../../storage/read/batchUnpacker.ts';
import { installNativeCrc32c } from '../process/nativeCrc32c.ts';

// The main thread logs what this platform lacks.
await installNativeCrc32c(SILENT);

parentPort?.on('message', (job: UnpackJob) => {
  parentPort?.postMessage(unpackSlices(job), [job.buffer.buffer]);
});
parentPort?.postMessage('started');
