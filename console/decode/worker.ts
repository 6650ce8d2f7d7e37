/** The worker that turns a schema and a payload into JSON. */
import { decodeUtf8Lossy } from '../../base/bytes.ts';
import { messageOf } from '../../base/errors.ts';
import type { RegisteredSchema } from '../../protocol/http/records.ts';
import { decodeAvro } from './avro.ts';
import { decodeProtobuf } from './protobuf.ts';

const JSON_LENGTH_MAX = 32_000_000;

export interface Job {
  readonly schema: RegisteredSchema;
  readonly payload: Uint8Array;
}

/** It has one of the two. */
export interface Outcome {
  readonly json?: string;
  readonly problem?: string;
}

function decode({ schema, payload }: Job): Outcome {
  if (schema.type === 'JSON') return { json: decodeUtf8Lossy(payload) };
  try {
    const json = JSON.stringify(
      (schema.type === 'AVRO' ? decodeAvro : decodeProtobuf)(schema, payload),
    );
    return json.length > JSON_LENGTH_MAX ? { problem: 'The result is too large' } : { json };
  } catch (error) {
    // This includes a stack overflow, from a schema or payload that is nested too deeply.
    return { problem: messageOf(error) };
  }
}

addEventListener('message', ({ data }: MessageEvent<Job>) => postMessage(decode(data)));
