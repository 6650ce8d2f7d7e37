/** Turns the payloads of one schema into JSON. No part of the schema runs as code. */
import { decodeUtf8 } from '../../base/binary/bytes.ts';
import type { SchemaType } from '../../base/schemas/types.ts';
import type { NamedSchema } from '../format.ts';
import { describeFile } from '../protobuf/descriptors.ts';
import { decodeAvro } from './avroDecoder.ts';
import { parseAvroType } from './avroTypes.ts';
import { decodeProtobuf } from './protobufDecoder.ts';
import { ProtobufTypes } from './protobufTypes.ts';
import { compactJson, stringifyJson } from './values.ts';

export interface RecordSchema {
  readonly type: SchemaType;
  readonly text: string;
  /** Including the references of references. Each comes after those that it uses. */
  readonly references: readonly NamedSchema[];
}

/**
 * Returns JSON on one line. An integer beyond 2^53 becomes a string, except in JSON Schema.
 * @param payload - What follows the schema's id.
 * @throws {Error} for bad input of any kind. `FieldError.describe` names its field.
 */
export type Decoder = (payload: Uint8Array) => string;

/** @param branchMark - See `decodeAvro`. @throws {Error} for an invalid schema. */
export function createDecoder({ type, text, references }: RecordSchema, branchMark = ''): Decoder {
  if (type === 'JSON') return (payload) => compactJson(decodeUtf8(payload));
  if (type === 'AVRO') {
    const root = parseAvroType(text, references);
    return (payload) => stringifyJson(decodeAvro(root, payload, branchMark));
  }
  const types = new ProtobufTypes(describeFile({ text, references, isLenient: true }));
  return (payload) => stringifyJson(decodeProtobuf(types, payload));
}
