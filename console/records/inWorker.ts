/** Schemas and payloads are untrusted, so a worker handles them, and is ended if it is slow. */
import type { Job, Outcome } from '../decode/worker.ts';
import { ApiError, DISCONNECTED } from '../lib/api.ts';

const JOB_MS_MAX = 5000;

let worker: Worker | null = null;
let lastJob: Promise<unknown> = Promise.resolve();

/**
 * Runs a job after the earlier ones.
 * @returns an outcome for each of its payloads.
 * @throws {ApiError} if the worker cannot be loaded. That says nothing about the payloads.
 */
export function inWorker(job: Job): Promise<Outcome[]> {
  const result = lastJob.then(() => run(job));
  lastJob = result.catch(() => undefined);
  return result;
}

function run(job: Job): Promise<Outcome[]> {
  const own = (worker ??= new Worker('worker.js', { type: 'module' }));
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      own.terminate();
      worker = null;
      resolve(
        ('json' in job ? [job.json] : job.payloads).map(() => ({ problem: 'It took too long' })),
      );
    }, JOB_MS_MAX);
    own.onmessage = ({ data }: MessageEvent<Outcome[]>) => {
      clearTimeout(timer);
      resolve(data);
    };
    own.onerror = () => {
      clearTimeout(timer);
      own.terminate();
      worker = null;
      const message = 'The decoder could not be loaded';
      reject(new ApiError({ code: DISCONNECTED, message, retriable: true }));
    };
    own.postMessage(job);
  });
}
