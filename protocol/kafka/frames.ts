/**
 * Frames of Kafka's protocol: big-endian, and the responses of a connection come in the order of
 * its requests.
 *
 * Request
 *
 * | size | field         | notes                                                          |
 * |------|---------------|----------------------------------------------------------------|
 * | 4    | length        | bytes after this field                                         |
 * | 2    | key           | see messages/                                                  |
 * | 2    | version       |                                                                |
 * | 4    | correlationId | chosen by the client                                           |
 * | 2+n  | clientId      | a plain text, perhaps null, in flexible versions as well       |
 * | 1+n  | tagged fields | flexible versions only                                         |
 * |      | body          |                                                                |
 *
 * Response
 *
 * | size | field         | notes                                                          |
 * |------|---------------|----------------------------------------------------------------|
 * | 4    | length        | bytes after this field                                         |
 * | 4    | correlationId | of the request                                                 |
 * | 1+n  | tagged fields | flexible versions only, and never for ApiVersions, whose       |
 * |      |               | version the client does not know yet                           |
 * |      | body          |                                                                |
 */
import { writeInt32 } from '../bigEndian.ts';
import type { AnyKafkaApi, RequestOf, ResponseOf } from './api.ts';
import { struct } from './fields.ts';
import { apiVersions } from './messages/apiVersions.ts';
import { KafkaReader, KafkaWriter } from './wire.ts';
import type { Encoding } from './wire.ts';

const LENGTH_BYTES = 4;
const PLAIN: Encoding = { version: 0, isFlexible: false };
/** The tagged fields of headers: none that a node needs. */
export const HEADER_FIELDS = struct({});

export interface KafkaHeader {
  readonly key: number;
  readonly version: number;
  readonly correlationId: number;
  readonly clientId: string;
}

export function encodingOf({ flexibleFrom }: AnyKafkaApi, version: number): Encoding {
  return { version, isFlexible: version >= flexibleFrom };
}

/**
 * Begins to read a request, from a frame's content (without the length).
 * @returns the header, and a reader for `readRequest`.
 * @throws {WalrusError} MALFORMED
 */
export function readHeader(frame: Uint8Array): [KafkaHeader, KafkaReader] {
  const reader = new KafkaReader(frame, PLAIN);
  const header = {
    key: reader.int16(),
    version: reader.int16(),
    correlationId: reader.int32(),
    clientId: reader.text() ?? '',
  };
  return [header, reader];
}

/**
 * Reads the rest of a request. Byte fields are views of the frame. Bytes after the last field are
 * ignored, as by Kafka: librdkafka sends three too many when it asks for all topics.
 * @throws {WalrusError} MALFORMED
 */
export function readRequest<Api extends AnyKafkaApi>(
  reader: KafkaReader,
  api: Api,
  version: number,
): RequestOf<Api> {
  reader.encoding = encodingOf(api, version);
  if (reader.encoding.isFlexible) HEADER_FIELDS.read(reader);
  return api.request.read(reader) as RequestOf<Api>;
}

/** Whether the header of a response has tagged fields. */
export function hasHeaderFields(api: AnyKafkaApi, version: number): boolean {
  return encodingOf(api, version).isFlexible && api.key !== apiVersions.key;
}

/** Encodes a response, as parts to be written one after the other. */
export function encodeResponse<Api extends AnyKafkaApi>(
  api: Api,
  { version, correlationId }: Omit<KafkaHeader, 'key' | 'clientId'>,
  response: ResponseOf<Api>,
): Uint8Array[] {
  const writer = new KafkaWriter(encodingOf(api, version));
  writer.int32(0); // the length
  writer.int32(correlationId);
  if (hasHeaderFields(api, version)) HEADER_FIELDS.write(writer, {});
  api.response.write(writer, response);
  return framed(writer);
}

/** The parts of a message, with its length at the place that was left for it. */
export function framed(writer: KafkaWriter): Uint8Array[] {
  const parts = writer.parts();
  const [first] = parts;
  if (first !== undefined) writeInt32(first, 0, writer.totalBytes - LENGTH_BYTES);
  return parts;
}
