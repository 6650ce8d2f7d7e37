/** The tracer of real programs. */
import { channel, tracingChannel } from 'node:diagnostics_channel';
import type { Tracer } from '../tracing.ts';

const CHANNELS = {
  send: channel('walrus:send'),
  receive: channel('walrus:receive'),
  get: channel('walrus:get'),
  request: tracingChannel('walrus:request'),
  produce: tracingChannel('walrus:produce'),
  transaction: tracingChannel('walrus:transaction'),
  job: tracingChannel('walrus:job'),
};

export const CHANNEL_TRACER: Tracer = {
  isOn: (name) => CHANNELS[name].hasSubscribers,
  publish: (name, message) => CHANNELS[name].publish(message),
  trace(name, context, work) {
    if (!CHANNELS[name].hasSubscribers) return work();
    // The caller gets the promise of the work itself: subscribers neither delay its result, nor see
    // it, as it may be part of an authentication.
    let working!: ReturnType<typeof work>;
    const run = (): Promise<void> => (working = work()).then(() => undefined);
    CHANNELS[name].tracePromise(run, context).catch(() => undefined);
    return working;
  },
};
