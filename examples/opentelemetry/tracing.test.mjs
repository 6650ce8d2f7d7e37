import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SpanStatusCode, context, propagation, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import {
  InMemorySpanExporter,
  SimpleSpanProcessor,
  TracerProvider,
} from '@opentelemetry/sdk-trace';
import { connect } from 'walrus-client';
import { startCluster } from 'walrus/testing';

const exporter = new InMemorySpanExporter();
const spanProcessors = [new SimpleSpanProcessor({ exporter })];
context.setGlobalContextManager(new AsyncLocalStorageContextManager());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors }));
await import('./tracing.mjs');

test('each attempt has a span in the trace of its request', { timeout: 120_000 }, async () => {
  await using cluster = await startCluster({ topics: ['mails'] });
  await using client = await connect({ addresses: cluster.addresses });
  const tracer = trace.getTracer('shop');
  const producer = await client.producer({ topic: 'mails' });
  await tracer.startActiveSpan('checkout', async (span) => {
    await producer.deliver({ value: 'receipt' });
    span.end();
  });

  const queue = await client.queue({ topic: 'mails', group: 'mailers', onError: () => {} });
  await queue.run(async (job) => {
    await sleep(10);
    if (job.deliveryCount === 1) throw new Error('The mail server is busy');
    tracer.startSpan('smtp').end();
    void queue.close();
  });

  const spans = exporter.getFinishedSpans();
  const indexOf = (id) => spans.findIndex((span) => span.spanContext().spanId === id);
  assert.deepEqual(
    spans.map((span) => [span.name, indexOf(span.parentSpanContext?.spanId), span.status.code]),
    [
      ['checkout', -1, SpanStatusCode.UNSET],
      ['process mails', 0, SpanStatusCode.ERROR],
      ['smtp', 3, SpanStatusCode.UNSET],
      ['process mails', 0, SpanStatusCode.UNSET],
    ],
  );
});
