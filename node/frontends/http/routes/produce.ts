/** Producing records. */
import { WalrusError } from '../../../../base/errors.ts';
import { KIB, MIB } from '../../../../base/units.ts';
import { JOB_TIME, NEW_RECORD, PRODUCED } from '../../../../protocol/http/records.ts';
import type { NewHeaders, Produced } from '../../../../protocol/http/records.ts';
import { count, either, list, optional, string } from '../../../../protocol/http/schema.ts';
import type { ValueOf } from '../../../../protocol/http/schema.ts';
import { invalidRecordsOf } from '../../../../protocol/invalidRecords.ts';
import { withJobTime } from '../../../../protocol/jobTime.ts';
import { partitionOf } from '../../../../protocol/partitioner.ts';
import { RecordBatchBuilder } from '../../../../protocol/recordBatchBuilder.ts';
import type { NewRecord } from '../../../../protocol/recordBatchBuilder.ts';
import { BATCH_HEADER_BYTES } from '../../../../protocol/recordBatch.ts';
import { asWalrusError } from '../../../log/append/appender.ts';
import type { TopicWriter } from '../../../services/produceService.ts';
import { OVERLOADED_MESSAGE } from '../../../server/serverContext.ts';
import type { Call } from '../call.ts';
import { failureOf } from '../failures.ts';
import { TOPIC_NAME, partitionsOf } from '../names.ts';
import { bytesOf } from '../records/data.ts';
import { BYTES, route } from '../route.ts';
import { recordSizeAdvice } from '../../../../base/net/frameLimit.ts';

const BODY_BYTES_MAX = 8 * MIB;
const RECORD_COUNT_MAX = 10_000;

type Submitted = NewRecord & { readonly partition: number | undefined };

interface Batch {
  readonly partition: number;
  readonly bytes: Uint8Array;
  /** Where its records are in the request. */
  readonly indexes: readonly number[];
  /** Why the topic rejects these records. Then nothing is sent. */
  readonly rejection?: WalrusError;
}

export const PRODUCE_ROUTES = {
  produceRecords: route({
    method: 'POST',
    path: '/topics/{topic}/records',
    summary: 'Produces one record, or an array of them.',
    movesRecords: true,
    params: { topic: TOPIC_NAME },
    body: either(NEW_RECORD, list(NEW_RECORD, RECORD_COUNT_MAX)),
    bodyBytesMax: BODY_BYTES_MAX,
    admit: ({ services, principal }, { topic }) => services.produce.writer(principal, topic),
    response: PRODUCED,
    isPartial: ({ results }) => results.some(({ error }) => error !== undefined),
    handle(call, { topic }, body) {
      const nowMs = now(call);
      const records = [body].flat().map((given) => submittedOf(given, nowMs));
      return produce(call, topic, records);
    },
  }),
  produceValue: route({
    method: 'POST',
    path: '/topics/{topic}/values',
    summary: 'Produces one record whose value is the body, byte for byte.',
    movesRecords: true,
    params: { topic: TOPIC_NAME, key: optional(string), partition: optional(count), ...JOB_TIME },
    body: BYTES,
    bodyBytesMax: BODY_BYTES_MAX,
    admit: ({ services, principal }, { topic }) => services.produce.writer(principal, topic),
    response: PRODUCED,
    handle(call, { topic, key = null, partition, ...time }, value) {
      const timestampMs = now(call);
      const headers = withJobTime({ value, headers: [], timestampMs }, time, timestampMs);
      return produce(call, topic, [{ key: bytesOf(key), value, headers, partition, timestampMs }]);
    },
  }),
};

function submittedOf(given: ValueOf<typeof NEW_RECORD>, nowMs: number): Submitted {
  const { key = null, partition, timestampMs = nowMs } = given;
  const value = bytesOf(given.value);
  const untimed = { value, headers: headersOf(given.headers ?? []), timestampMs };
  const headers = withJobTime(untimed, given, nowMs);
  return { key: bytesOf(key), value, headers, timestampMs, partition };
}

function isList(headers: NewHeaders): headers is Extract<NewHeaders, readonly unknown[]> {
  return Array.isArray(headers);
}

function headersOf(headers: NewHeaders): NonNullable<NewRecord['headers']> {
  return isList(headers)
    ? headers.map(({ key, value }) => ({ key, value: bytesOf(value) }))
    : Object.entries(headers).map(([key, value]) => ({ key, value: bytesOf(value) }));
}

function now({ services }: Call): number {
  return Math.floor(services.context.clock.wallMs());
}

/** Builds every batch before it appends any, so that a malformed request stores nothing. */
async function produce(
  { services, principal, options }: Call,
  topic: string,
  records: readonly Submitted[],
): Promise<Produced> {
  const { budget, limits, smallWriters } = services.context;
  const writer = services.produce.writer(principal, topic);
  const found = await services.topics.view(principal, topic).find();
  if (budget.isExhausted) throw new WalrusError('OVERLOADED', OVERLOADED_MESSAGE);
  smallWriters.noteWrite();
  const { length } = found.partitions;
  const unkeyed = options.random.uint32() % length;
  const byPartition = Map.groupBy(
    records.entries(),
    ([, { partition, key }]) => partition ?? (key ? partitionOf(key, length) : unkeyed),
  );
  const batches = [...byPartition].flatMap(([wanted, entries]) =>
    partitionsOf(found, wanted).flatMap((partition) =>
      checkedBatchesOf(partition, entries, writer),
    ),
  );
  const results = new Array<Produced['results'][number]>(records.length);
  const errors: WalrusError[] = [];
  await Promise.all(
    batches.map(async ({ partition, bytes, indexes, rejection }) => {
      const outcome =
        rejection ??
        (await writer
          .append({
            topic,
            partition,
            batches: bytes,
            acks: 'quorum',
            timeoutMs: limits.requestTimeoutMs,
          })
          .catch(asWalrusError));
      if (outcome instanceof WalrusError) errors.push(outcome);
      for (const [at, index] of indexes.entries()) {
        results[index] =
          outcome instanceof WalrusError
            ? { partition, error: failureOf(outcome) }
            : { partition, offset: (outcome.batches[0]?.baseOffset ?? 0) + at };
      }
    }),
  );
  const error =
    errors.find(({ code }) => code === 'TIMED_OUT') ??
    errors.find(({ retriable }) => retriable) ??
    errors[0];
  if (error !== undefined && errors.length === batches.length) throw error;
  return { results };
}

/** Sets invalid records apart, so that they fail alone. Each round removes at least one. */
function checkedBatchesOf(
  partition: number,
  entries: readonly [number, NewRecord][],
  writer: TopicWriter,
): Batch[] {
  const rejected: Batch[] = [];
  for (let left = entries; left.length > 0;) {
    const batches = batchesOf(partition, left, writer.batchBytesMax);
    const found = batches.flatMap((batch) => {
      const rejection = writer.whyInvalid(partition, batch.bytes);
      if (rejection === null) return [];
      const indexes = invalidRecordsOf(rejection).own.flatMap((at) => batch.indexes[at] ?? []);
      return { ...batch, indexes, rejection };
    });
    if (found.length === 0) return [...batches, ...rejected];
    rejected.push(...found);
    const invalid = new Set(found.flatMap(({ indexes }) => indexes));
    left = left.filter(([index]) => !invalid.has(index));
  }
  return rejected;
}

function batchesOf(
  partition: number,
  entries: readonly [number, NewRecord][],
  bytesMax: number,
): Batch[] {
  const builder = new RecordBatchBuilder({
    maxBytes: Math.max(bytesMax, 2 * BATCH_HEADER_BYTES),
    initialBytes: KIB,
  });
  const batches: Batch[] = [];
  const indexes: number[] = [];
  const finish = (): void =>
    void batches.push({ partition, bytes: builder.finish(), indexes: indexes.splice(0) });
  for (const [index, record] of entries) {
    try {
      while (!builder.append(record)) finish();
    } catch (error) {
      const { code, message, details } = asWalrusError(error);
      const advice =
        code === 'TOO_LARGE'
          ? `; ${recordSizeAdvice('split it', Number(details['recordBytes']))}`
          : '';
      throw new WalrusError(code, `Record ${index}: ${message}${advice}`, { details });
    }
    indexes.push(index);
  }
  finish();
  return batches;
}
