// Import this after your OpenTelemetry SDK has started. Each attempt of a job then has a span,
// which continues the trace that has produced the job, and is active in the handler.
import { subscribe, tracingChannel } from 'node:diagnostics_channel';
import {
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  context,
  propagation,
  trace,
} from '@opentelemetry/api';

const tracer = trace.getTracer('walrus');
const attempts = new WeakMap();

subscribe('walrus:send', ({ headers }) => propagation.inject(context.active(), headers));

tracingChannel('walrus:job').subscribe({
  start(message) {
    const { group, job } = message;
    const carrier = Object.fromEntries(job.headers.map(({ key, value }) => [key, String(value)]));
    const parent = propagation.extract(ROOT_CONTEXT, carrier);
    const attributes = {
      'messaging.system': 'walrus',
      'messaging.operation.type': 'process',
      'messaging.destination.name': job.topic,
      'messaging.destination.partition.id': String(job.partition),
      'messaging.consumer.group.name': group,
      'walrus.offset': job.offset,
      'walrus.delivery.count': job.deliveryCount,
    };
    const options = { kind: SpanKind.CONSUMER, attributes };
    const span = tracer.startSpan(`process ${job.topic}`, options, parent);
    attempts.set(message, { span, scope: context.attach(trace.setSpan(parent, span)) });
  },
  // The handler's synchronous part has ended. What it awaits keeps the context.
  end(message) {
    attempts.get(message).scope.dispose();
  },
  error(message) {
    const { span } = attempts.get(message);
    span.recordException(message.error);
    span.setStatus({ code: SpanStatusCode.ERROR });
  },
  asyncEnd(message) {
    attempts.get(message).span.end();
  },
});
