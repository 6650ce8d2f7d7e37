/** What the library publishes through `node:diagnostics_channel`, as `walrus:NAME`. */
import type { Offset } from '../base/units.ts';
import type { ConsumedBatch, ConsumedRecord } from './consumer/consumedBatch.ts';
import type { Data } from './serializers.ts';

/** The messages of the plain channels. */
export interface TraceEvents {
  /** In the caller's async context. What a subscriber puts into `headers` joins the record. */
  readonly send: { readonly topic: string; readonly headers: Record<string, Data> };
  /** Before a consumer, subscription, table or queue hands over the batch's records. */
  readonly receive: { readonly group: string | undefined; readonly batch: ConsumedBatch };
  /** A value that the text protocol's GET returns. It has neither an offset nor headers. */
  readonly get: { readonly topic: string; readonly value: Buffer };
}

/** The contexts of the tracing channels. */
export interface TraceSpans {
  /** One attempt on one connection. */
  readonly request: { readonly api: string; readonly address: string };
  /** A batch, until it is acknowledged or given up. */
  readonly produce: {
    readonly topic: string;
    readonly partition: number;
    readonly recordsCount: number;
    readonly sizeBytes: number;
    /** Once acknowledged, if known. */
    baseOffset?: Offset | undefined;
  };
  readonly transaction: { readonly transactionalId: string };
  /** One call of a queue's handler, which runs in the stores that are bound to `start`. */
  readonly job: {
    readonly group: string;
    readonly job: ConsumedRecord<unknown, unknown> & { readonly deliveryCount: number };
  };
}

export interface Tracer {
  /** Whether a channel has subscribers. */
  isOn(name: keyof TraceEvents | keyof TraceSpans): boolean;
  publish<Name extends keyof TraceEvents>(name: Name, message: TraceEvents[Name]): void;
  trace<Name extends keyof TraceSpans, T>(
    name: Name,
    context: TraceSpans[Name],
    work: () => Promise<T>,
  ): Promise<T>;
}
