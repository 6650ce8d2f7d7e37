/**
 * Replaces the brokers' addresses in the responses of one connection. Nodes do not send the
 * optional `nodeEndpoints` of produce and fetch responses, so those pass undecoded.
 */
import { readResponse } from '../../../protocol/kafka/clientFrames.ts';
import { encodeResponse } from '../../../protocol/kafka/frames.ts';
import { describeCluster } from '../../../protocol/kafka/messages/describeCluster.ts';
import { findCoordinator } from '../../../protocol/kafka/messages/findCoordinator.ts';
import { metadata } from '../../../protocol/kafka/messages/metadata.ts';
import { LENGTH_BYTES } from './frames.ts';

const KEYS = [metadata.key, findCoordinator.key, describeCluster.key];
/** Key, version and correlation id. */
const REQUEST_HEADER_BYTES = 8;
const RESPONSE_HEADER_BYTES = 4;
const PENDING_MAX = 10_000;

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
      // After SaslHandshake 0, tokens have no header, and may be empty.
      const key = content.length < REQUEST_HEADER_BYTES ? -1 : content.readInt16BE(0);
      if (KEYS.includes(key)) {
        if (this.#pending.size >= PENDING_MAX)
          throw new Error(`A client has over ${PENDING_MAX} metadata requests in flight`);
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
        yield* await this.#rewrite(request, content);
      }
    }
  }

  async #rewrite(request: Request, content: Buffer): Promise<Uint8Array[]> {
    const { key, version } = request;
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
