/** A Kafka client for simulated clusters: one connection with many pending requests. */
import { WalrusError } from '../../base/errors.ts';
import type { ByteStream } from '../../base/system/network.ts';
import type { AnyKafkaApi } from '../../protocol/kafka/api.ts';
import { encodeRequest, readResponse } from '../../protocol/kafka/clientFrames.ts';
import type { AnswerOf, SentBy } from '../../protocol/kafka/clientFrames.ts';
import { connectFrames } from './connectFrames.ts';
import type { SimProcess } from './simProcess.ts';
import type { SimStreams } from './simStreams.ts';

interface Waiting {
  readonly correlationId: number;
  readonly api: AnyKafkaApi;
  readonly version: number;
  readonly resolve: (response: unknown) => void;
  readonly reject: (error: WalrusError) => void;
}

export class SimKafkaClient {
  readonly stream: ByteStream;
  isClosed = false;
  clientId = 'test';
  readonly #waiting: Waiting[] = [];
  nextCorrelationId = 1;

  /** @param process - Of the client; null: it never dies and is never paused. */
  constructor(streams: SimStreams, address: string, process: SimProcess | null = null) {
    this.stream = connectFrames(streams, address, {
      isBigEndian: true,
      process,
      onFrame: (frame) => this.#onFrame(frame),
      onClose: () => {
        this.isClosed = true;
        for (const { reject } of this.#waiting.splice(0)) reject(closed());
      },
    });
  }

  /** The responses must come in the order of the requests. */
  #onFrame(frame: Uint8Array): void {
    const waiting = this.#waiting.shift();
    if (waiting === undefined) throw new Error('There is a response too many');
    const answer = readResponse(waiting.api, waiting.version, frame);
    if (answer.correlationId !== waiting.correlationId) {
      throw new Error('The responses are out of order');
    }
    waiting.resolve(answer.response);
  }

  /** @throws {WalrusError} CONNECTION_FAILED when the connection ends without a response. */
  call<Api extends AnyKafkaApi>(
    api: Api,
    version: number,
    request: SentBy<Api>,
  ): Promise<AnswerOf<Api>> {
    if (this.isClosed) return Promise.reject(closed());
    const correlationId = this.nextCorrelationId;
    return new Promise<unknown>((resolve, reject) => {
      this.#waiting.push({ correlationId, api, version, resolve, reject });
      this.send(api, version, request);
    }) as Promise<AnswerOf<Api>>;
  }

  /** Sends a request that has no response. */
  send<Api extends AnyKafkaApi>(api: Api, version: number, request: SentBy<Api>): void {
    const header = { version, correlationId: this.nextCorrelationId, clientId: this.clientId };
    this.stream.write(encodeRequest(api, header, request));
    this.nextCorrelationId += 1;
  }
}

function closed(): WalrusError {
  return new WalrusError('CONNECTION_FAILED', 'The connection has ended');
}
