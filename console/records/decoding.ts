/** Decodes Confluent's wire format. */
import { messageOf } from '../../base/errors.ts';
import type { Data, RegisteredSchema } from '../../protocol/http/records.ts';
import { readFrame, splitFrame } from '../../schemas/records/wireFormat.ts';
import type { Outcome } from '../decode/worker.ts';
import { asApiError, get, topicPath } from '../lib/api.ts';
import { TYPE_NAMES } from '../schemas/names.ts';
import { inWorker } from './inWorker.ts';
import { bytesOf, longOf } from './views.ts';

/** Enough base64 for a prefix with an id. */
const PREFIX_LENGTH = 8;
const SCHEMA_COUNT_MAX = 200;
/** A live tail is one request, during which an outside registry may be replaced. */
const KEPT_MS_MAX = 10_000;
/** How long a failed lookup is remembered. */
export const FAILURE_MS = 5000;

export interface Decoded extends Outcome {
  readonly label: string;
  /** Why the schema could not be looked up. */
  readonly cause?: unknown;
}

const schemas = new Map<number, Promise<RegisteredSchema>>();

/**
 * Call it whenever a request for records has had its response. The cluster or its registry may have
 * been replaced since the last one, and an id would then name another schema.
 */
export function forgetSchemas(): void {
  schemas.clear();
}

function schemaOf(topic: string, id: number): Promise<RegisteredSchema> {
  const known = schemas.get(id);
  if (known !== undefined) return known;
  if (schemas.size >= SCHEMA_COUNT_MAX) schemas.clear();
  const lookup = get<RegisteredSchema>(`${topicPath(topic)}/schemas/${id}`);
  schemas.set(id, lookup);
  const forgetIn = (delayMs: number): void =>
    void setTimeout(() => schemas.get(id) === lookup && schemas.delete(id), delayMs);
  lookup.then(
    () => forgetIn(KEPT_MS_MAX),
    () => forgetIn(FAILURE_MS),
  );
  return lookup;
}

/** null if the data does not begin with an id. The HTTP API looks up no GUID. */
export function schemaIdOf(data: Data): number | null {
  if (data === null || typeof data === 'string') return null;
  const schema = readFrame(bytesOf({ base64: data.base64.slice(0, PREFIX_LENGTH) }))?.schema;
  // No registry has the id 0, with which small binary numbers begin.
  return typeof schema === 'number' && schema > 0 ? schema : null;
}

async function decodeWith(
  topic: string,
  id: number,
  all: readonly Data[],
  branchMark: string,
): Promise<Decoded[]> {
  try {
    const schema = await schemaOf(topic, id);
    const payloads = all.map((data) => splitFrame(bytesOf(data), null).payload);
    return (await inWorker({ schema, payloads, branchMark })).map((outcome) => ({
      label: `${TYPE_NAMES[schema.type]} schema ${id}`,
      ...outcome,
    }));
  } catch (cause) {
    return all.map(() => ({ label: `Schema ${id}`, problem: messageOf(cause), cause }));
  }
}

/** Decodes the keys and values that have a schema, until the signal aborts. */
export async function decodeAll(
  topic: string,
  all: readonly Data[],
  signal: AbortSignal,
  branchMark = '',
): Promise<ReadonlyMap<Data, Decoded>> {
  const results = new Map<Data, Decoded>();
  for (const [id, some] of Map.groupBy(all, schemaIdOf)) {
    if (id === null || signal.aborted) continue;
    for (const [at, decoded] of (await decodeWith(topic, id, some, branchMark)).entries()) {
      const data = some[at] ?? null;
      if (!isPlainLong(data, decoded)) results.set(data, decoded);
    }
  }
  return results;
}

/** A larger binary number also seems to have an id. */
function isPlainLong(data: Data, { json, cause }: Decoded): boolean {
  const isUnknown = cause !== undefined && asApiError(cause).retriable;
  return json === undefined && !isUnknown && longOf(data) !== null;
}
