/** Runs a handler inside `walrus:job`. */
import type { TraceSpans } from '../tracing.ts';
import type { ClientWorld } from '../world.ts';

/** Without subscribers, a handler that returns no promise costs none. */
export function traceJob<Job extends TraceSpans['job']['job']>(
  { tracer }: ClientWorld,
  { group }: { readonly group: string },
  job: Job,
  handler: (job: Job) => unknown,
): unknown {
  if (tracer?.isOn('job') !== true) return handler(job);
  return tracer.trace('job', { group, job }, () => Promise.try(handler, job));
}
