/** Reads a request of a Kafka client, and finds who serves it. */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { FRAME_HEADER_BYTES } from '../../../protocol/frame.ts';
import { readHeader, readRequest } from '../../../protocol/kafka/frames.ts';
import type { KafkaHeader } from '../../../protocol/kafka/frames.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { SERVED, TOO_NEW } from './handlers.ts';
import type { Served } from './handlers.ts';
import { exchangeToken } from './sasl.ts';

export interface ReceivedRequest {
  readonly header: KafkaHeader;
  readonly served: Served;
  /** Byte fields are views of the frame. */
  readonly request: unknown;
}

/**
 * @param frame - The request without its length.
 * @throws {WalrusError} MALFORMED, UNKNOWN_COMMAND, UNSUPPORTED_VERSION: Kafka has no response to
 *   them that a client could read.
 */
export function receive(frame: Uint8Array): ReceivedRequest {
  const [header, reader] = readHeader(frame);
  const { key, version } = header;
  const served = SERVED.get(key);
  if (served === undefined) {
    throw new WalrusError('UNKNOWN_COMMAND', `Nodes do not serve Kafka's request with key ${key}`);
  }
  const [first, last] = served.versions;
  // A client learns by this very request what it may send, and retries with an older version.
  if (served.name === 'ApiVersions' && version > last) {
    return { header: { ...header, version: 0 }, served: TOO_NEW, request: null };
  }
  if (version < first || version > last) {
    const range = `this node speaks ${first} to ${last}`;
    const message = `Cannot serve Kafka's ${served.name} in version ${version}: ${range}`;
    throw new WalrusError('UNSUPPORTED_VERSION', message);
  }
  return { header, served, request: readRequest(reader, served.api, version) };
}

/** The same, but null for a request that cannot be read. */
export function tryReceive(frame: Uint8Array): ReceivedRequest | null {
  try {
    return receive(frame);
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return null;
  }
}

/** A SASL token after SaslHandshake 0. There is no error code: a failure closes the connection. */
export const BARE_TOKEN: Served = {
  name: 'SaslAuthenticate',
  api: KAFKA_APIS.SaslAuthenticate,
  versions: [0, 0],
  isBeforeAuthentication: true,
  serve: async (token, call) => (await exchangeToken(token as Uint8Array, call)).authBytes,
};

/** Takes a whole frame as a SASL token. */
export function receiveBareToken(frame: Uint8Array): ReceivedRequest {
  const header = { key: BARE_TOKEN.api.key, version: 0, correlationId: 0, clientId: '' };
  return { header, served: BARE_TOKEN, request: frame };
}

/** Puts the length before the node's token. */
export function encodeBareToken(token: Uint8Array): Uint8Array {
  const frame = new Uint8Array(FRAME_HEADER_BYTES + token.length);
  new DataView(frame.buffer).setUint32(0, token.length);
  frame.set(token, FRAME_HEADER_BYTES);
  return frame;
}
