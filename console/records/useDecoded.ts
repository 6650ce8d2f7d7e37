/**
 * Decodes Confluent's wire format: a zero byte, a schema id of four bytes, and the payload. Schemas
 * and payloads are untrusted, so a worker decodes them, and is ended if it takes too long.
 */
import { use, useEffect, useState } from 'react';
import { messageOf } from '../../base/errors.ts';
import type { Data, RegisteredSchema } from '../../protocol/http/records.ts';
import type { Job, Outcome } from '../decode/worker.ts';
import { get, topicPath } from '../lib/api.ts';
import { SessionContext } from '../lib/session.ts';
import { bytesOf } from './views.ts';

const PREFIX_BYTES = 5;
const DECODE_MS_MAX = 5000;
const SCHEMA_COUNT_MAX = 200;
/** How long a failed lookup is remembered. */
const FAILURE_MS = 10_000;
const NAMES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON' };

type Decoded = Outcome & { readonly label: string };

const schemas = new Map<number, Promise<RegisteredSchema>>();
let worker: Worker | null = null;
let lastJob: Promise<unknown> = Promise.resolve();

function schemaOf(topic: string, id: number): Promise<RegisteredSchema> {
  const known = schemas.get(id);
  if (known !== undefined) return known;
  if (schemas.size >= SCHEMA_COUNT_MAX) schemas.clear();
  const lookup = get<RegisteredSchema>(`${topicPath(topic)}/schemas/${id}`);
  schemas.set(id, lookup);
  lookup.catch(() => setTimeout(() => schemas.delete(id), FAILURE_MS));
  return lookup;
}

function inWorker(job: Job): Promise<Outcome> {
  const own = (worker ??= new Worker('worker.js', { type: 'module' }));
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      own.terminate();
      worker = null;
      resolve({ problem: 'Decoding took too long' });
    }, DECODE_MS_MAX);
    own.onmessage = ({ data }: MessageEvent<Outcome>) => {
      clearTimeout(timer);
      resolve(data);
    };
    own.postMessage(job);
  });
}

async function decode(
  topic: string,
  bytes: Uint8Array,
  signal: AbortSignal,
): Promise<Decoded | null> {
  if (signal.aborted || bytes[0] !== 0 || bytes.length < PREFIX_BYTES) return null;
  const id = new DataView(bytes.buffer).getUint32(1);
  try {
    const schema = await schemaOf(topic, id);
    return {
      label: `${NAMES[schema.type]} schema ${id}`,
      ...(await inWorker({ schema, payload: bytes.subarray(PREFIX_BYTES) })),
    };
  } catch (error) {
    return { label: `Schema ${id}`, problem: messageOf(error) };
  }
}

/** null until the data is decoded, and if it has no schema. */
export function useDecoded(topic: string, data: Data): Decoded | null {
  const hasRegistry = use(SessionContext)?.hasSchemaRegistry === true;
  const [result, setResult] = useState<{ data: Data; decoded: Decoded | null }>();
  useEffect(() => {
    if (!hasRegistry || data === null || typeof data === 'string') return undefined;
    const controller = new AbortController();
    lastJob = lastJob.then(async () =>
      setResult({ data, decoded: await decode(topic, bytesOf(data), controller.signal) }),
    );
    return () => controller.abort();
  }, [topic, data, hasRegistry]);
  return result?.data === data ? result.decoded : null;
}
