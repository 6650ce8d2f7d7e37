/**
 * Replaces the brokers' addresses in the responses of one connection. Nodes leave `nodeEndpoints`
 * empty in the responses of share groups, so those pass undecoded.
 */
import { readResponse } from '../../../protocol/kafka/clientFrames.ts';
import { encodeResponse, readHeader, readRequest } from '../../../protocol/kafka/frames.ts';
import { describeCluster } from '../../../protocol/kafka/messages/describeCluster.ts';
import { fetch } from '../../../protocol/kafka/messages/fetch.ts';
import { findCoordinator } from '../../../protocol/kafka/messages/findCoordinator.ts';
import { metadata } from '../../../protocol/kafka/messages/metadata.ts';
import { produce } from '../../../protocol/kafka/messages/produce.ts';
import { LENGTH_BYTES } from './frames.ts';

/** By key, the first version whose responses can have addresses. */
const FIRST_WITH_ADDRESSES = new Map([
  [metadata.key, 0],
  [findCoordinator.key, 0],
  [describeCluster.key, 0],
  [produce.key, 10],
  [fetch.key, 16],
]);
/** Key, version and correlation id. */
const REQUEST_HEADER_BYTES = 8;
const RESPONSE_HEADER_BYTES = 4;
/** The most that librdkafka has in flight. */
const PENDING_MAX = 1_000_000;

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

interface Request {
  readonly key: number;
  readonly version: number;
  readonly correlationId: number;
}

export class AddressRewriter {
  readonly #endpointOf: (nodeId: number) => Promise<Endpoint>;
  /** The requests whose responses will have addresses, by correlation id. */
  readonly #pending = new Map<number, Request>();

  constructor(endpointOf: (nodeId: number) => Promise<Endpoint>) {
    this.#endpointOf = endpointOf;
  }

  async *requests(frames: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const frame of frames) {
      const content = frame.subarray(LENGTH_BYTES);
      if (mayReturnAddresses(content)) {
        if (this.#pending.size >= PENDING_MAX)
          throw new Error(`A client has over ${PENDING_MAX} requests in flight`);
        const key = content.readInt16BE(0);
        const correlationId = content.readInt32BE(4);
        this.#pending.set(correlationId, { key, version: content.readInt16BE(2), correlationId });
      }
      yield frame;
    }
  }

  async *responses(frames: AsyncIterable<Buffer>): AsyncGenerator<Uint8Array> {
    for await (const frame of frames) {
      const content = frame.subarray(LENGTH_BYTES);
      const hasHeader = content.length >= RESPONSE_HEADER_BYTES;
      const request = hasHeader ? this.#pending.get(content.readInt32BE()) : undefined;
      if (request === undefined) yield frame;
      else {
        this.#pending.delete(request.correlationId);
        yield* (await this.#rewrite(request, content)) ?? [frame];
      }
    }
  }

  /** @returns null if the response has no address. */
  async #rewrite(request: Request, content: Buffer): Promise<Uint8Array[] | null> {
    const { key, version } = request;
    if (key === produce.key || key === fetch.key) {
      const api = key === produce.key ? produce : fetch;
      const { response } = readResponse(api, version, content);
      if (response.nodeEndpoints.length === 0) return null;
      const nodeEndpoints = await Promise.all(
        response.nodeEndpoints.map((each) => this.#local(each, each.nodeId)),
      );
      return encodeResponse(api, request, { ...response, nodeEndpoints });
    }
    if (key === metadata.key) {
      const { response } = readResponse(metadata, version, content);
      const brokers = await Promise.all(
        response.brokers.map((each) => this.#local(each, each.nodeId)),
      );
      return encodeResponse(metadata, request, { ...response, brokers });
    }
    if (key === describeCluster.key) {
      const { response } = readResponse(describeCluster, version, content);
      const brokers = await Promise.all(
        response.brokers.map((each) => this.#local(each, each.brokerId)),
      );
      return encodeResponse(describeCluster, request, { ...response, brokers });
    }
    const { response } = readResponse(findCoordinator, version, content);
    const coordinators = await Promise.all(
      response.coordinators.map((each) => this.#local(each, each.nodeId)),
    );
    const single = await this.#local(response, response.nodeId);
    return encodeResponse(findCoordinator, request, { ...single, coordinators });
  }

  /** The host is empty after an error, and in versions without that field. */
  async #local<Broker extends Endpoint>(broker: Broker, nodeId: number): Promise<Broker> {
    return broker.host === '' ? broker : { ...broker, ...(await this.#endpointOf(nodeId)) };
  }
}

function mayReturnAddresses(request: Buffer): boolean {
  // After SaslHandshake 0, tokens have no header, and may be empty.
  if (request.length < REQUEST_HEADER_BYTES) return false;
  const key = request.readInt16BE(0);
  const version = request.readInt16BE(2);
  if (version < (FIRST_WITH_ADDRESSES.get(key) ?? Infinity)) return false;
  if (key !== produce.key) return true;
  // With acks=0, there is no response.
  const [, reader] = readHeader(request);
  return readRequest(reader, produce, version).acks !== 0;
}
