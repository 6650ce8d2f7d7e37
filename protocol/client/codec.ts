/**
 * The building blocks of the requests in the binary protocol, and the fields that many of them
 * share. Most requests declare their fields (base/binary/fields.ts); those on hot paths read and
 * write them by hand.
 */
import type { ByteReader } from '../../base/binary/bytes.ts';
import { ByteWriter } from '../../base/binary/bytes.ts';
import { field, refined, struct, text, u32, u64 } from '../../base/binary/fields.ts';
import type { Field } from '../../base/binary/fields.ts';
import type { NodeId, Offset, SegmentId } from '../../base/units.ts';
import { groupIdProblem } from '../../base/cluster/groupId.ts';
import { checkTopicName } from '../topicName.ts';

/** Writes a body. Large byte fields at its end stay separate parts, so that they are not copied. */
export class BodyWriter extends ByteWriter {
  readonly #tail: Uint8Array[] = [];
  #tailBytes = 0;

  /**
   * Adds bytes after everything else, also after what is written later. They must not change any
   * more.
   */
  appendTail(bytes: Uint8Array): void {
    this.#tail.push(bytes);
    this.#tailBytes += bytes.length;
  }

  /** The size of the whole body. */
  get totalBytes(): number {
    return this.length + this.#tailBytes;
  }

  /** The body as parts, in order. */
  parts(): Uint8Array[] {
    return [this.finish(), ...this.#tail];
  }
}

/** One request and its response, in one version. */
export interface Api<Request, Response> {
  readonly apiKey: number;
  readonly name: string;
  /** The versions that this build speaks, both included. */
  readonly minVersion: number;
  readonly maxVersion: number;
  /** Whether a client may use an earlier version with a node that lacks the latest. */
  readonly downgrades?: boolean;
  /** The fields, for docs/reference/protocol.md; '' for none. */
  readonly layout: { readonly request: string; readonly response: string };
  readonly writeRequest: (writer: BodyWriter, request: Request, version: number) => void;
  /** Byte fields of what is read are views of the input. */
  readonly readRequest: (reader: ByteReader, version: number) => Request;
  readonly writeResponse: (writer: BodyWriter, response: Response, version: number) => void;
  readonly readResponse: (reader: ByteReader, version: number) => Response;
}

/** An api whose request and response are declared as fields. */
export function apiOf<Request, Response>(declared: {
  readonly apiKey: number;
  readonly name: string;
  /** The only version, unless it says otherwise: 0. */
  readonly versions?: { readonly min: number; readonly max: number };
  readonly request: Field<Request>;
  readonly response: Field<Response>;
}): Api<Request, Response> {
  const { apiKey, name, versions = { min: 0, max: 0 }, request, response } = declared;
  return {
    apiKey,
    name,
    minVersion: versions.min,
    maxVersion: versions.max,
    layout: { request: bare(request.layout), response: bare(response.layout) },
    writeRequest: (writer, value, version) => request.write(writer, value, version),
    readRequest: (reader, version) => request.read(reader, version),
    writeResponse: (writer, value, version) => response.write(writer, value, version),
    readResponse: (reader, version) => response.read(reader, version),
  };
}

/** The same api for a caller that writes an earlier version, for a node of the previous release. */
export function inVersion<Request, Response>(
  api: Api<Request, Response>,
  version: number,
): Api<Request, Response> {
  return { ...api, maxVersion: version };
}

/** The fields of a struct without its brackets. */
export function bare(layout: string): string {
  return layout.startsWith('(') ? layout.slice(1, -1) : layout;
}

/** An api with any types, for a registry. */
// oxlint-disable-next-line typescript/no-explicit-any -- requests differ, and both directions use them
export type AnyApi = Api<any, any>;

/** A request or response without fields. */
export type Empty = Readonly<Record<string, never>>;
export const EMPTY: Empty = Object.freeze({});
export const NO_FIELDS: Field<Empty> = { ...struct({}), read: () => EMPTY };
/** The same between nodes. */
export const NOTHING = field<null>(
  '()',
  () => undefined,
  () => null,
);

export const OFFSET = refined(u64, (value) => value as Offset);
export const NODE_ID = refined(u64, (value, reader) => {
  if (value < 1) reader.fail(`a node id is ${value}`);
  return value as NodeId;
});
export const SEGMENT_ID = refined(u64, (value, reader) => {
  if (value < 1) reader.fail(`a segment id is ${value}`);
  return value as SegmentId;
});

/** Reading throws INVALID_TOPIC_NAME for an invalid name. */
export const TOPIC_NAME = refined(text, (name) => {
  checkTopicName(name);
  return name;
});

/** Reading throws MALFORMED for an invalid name. */
export const GROUP_NAME = refined(text, (name, reader) => {
  const problem = name === '' ? 'it is empty' : groupIdProblem(name);
  if (problem !== null) reader.fail(`the group name is invalid: ${problem}`);
  return name;
});

/** The fields that name a partition. */
export const PARTITION_NAME = { topic: TOPIC_NAME, partition: u32 } as const;

/** Bytes at the end of a body. They follow everything else, and are not copied. */
export const LAST_BYTES: Field<Uint8Array> = {
  layout: 'bytes',
  write(writer: BodyWriter, bytes: Uint8Array) {
    writer.u32(bytes.length);
    writer.appendTail(bytes);
  },
  read: (reader) => reader.bytes(),
};

export function readOffset(reader: ByteReader): Offset {
  return reader.u64() as Offset;
}

/** @throws {WalrusError} INVALID_TOPIC_NAME for an invalid name. */
export function readTopicName(reader: ByteReader): string {
  return TOPIC_NAME.read(reader, 0);
}
