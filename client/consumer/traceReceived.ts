/** Publishes `walrus:receive`, for every kind of reader. */
import type { Tracer } from '../tracing.ts';
import { ConsumedBatch } from './consumedBatch.ts';
import type { FetchedBatch } from './consumedBatch.ts';

/** Subscribers get the records as bytes, and cannot disturb the reading. */
export function traceReceived(
  tracer: Tracer | undefined,
  fetched: FetchedBatch,
  group: string | undefined,
): void {
  if (tracer?.isOn('receive') !== true) return;
  const batch = new ConsumedBatch(fetched, { onUnreadable: () => undefined });
  tracer.publish('receive', { group, batch });
}
