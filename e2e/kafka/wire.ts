/** A minimal client of Kafka's protocol, for requests that no real client would send. */
import * as crypto from 'node:crypto';
import net from 'node:net';
import tls from 'node:tls';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { encodeRequest, readResponse } from '../../protocol/kafka/clientFrames.ts';
import type { AnswerOf, SentBy } from '../../protocol/kafka/clientFrames.ts';
import { provePassword, scramMathOf, startScram } from '../../protocol/scram.ts';

const MECHANISM = 'SCRAM-SHA-256';
const LENGTH_BYTES = 4;
const RESPONSE_MS_MAX = 60_000;

export type ApiName = keyof typeof KAFKA_APIS;
export type Request<Name extends ApiName> = SentBy<(typeof KAFKA_APIS)[Name]>;
export type Response<Name extends ApiName> = AnswerOf<(typeof KAFKA_APIS)[Name]>;

interface Login {
  readonly user: string;
  readonly password: string;
}

/** How a client connects, and what it calls itself. */
export interface Origin {
  readonly localAddress?: string;
  readonly tls?: Pick<tls.ConnectionOptions, 'ca' | 'cert' | 'key'>;
  readonly clientId?: string;
}

/** Sends each request on a connection that is otherwise idle, so none blocks another. */
export class Wire {
  readonly #idle = new Map<net.Socket, string>();
  readonly #login: Login | null;
  readonly #origin: Origin;

  /** @param login - Each connection authenticates with it. */
  constructor(login: Login | null = null, origin: Origin = {}) {
    this.#origin = origin;
    this.#login = login;
  }

  /** Opens a connection for a later request, and sends nothing. */
  open(address: string): net.Socket {
    const socket = this.#connect(address);
    this.#idle.set(socket, address);
    return socket;
  }

  /** @throws {Error} when the connection closes or the response is overdue. */
  async send<Name extends ApiName>(
    address: string,
    name: Name,
    version: number,
    request: Request<Name>,
  ): Promise<Response<Name>> {
    const socket = await this.#take(address);
    const response = await call(socket, name, { ...this.#origin, version }, request);
    this.#idle.set(socket, address);
    return response;
  }

  close(): void {
    for (const socket of this.#idle.keys()) socket.destroy();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #take(address: string): Promise<net.Socket> {
    for (const [socket, peer] of this.#idle) {
      if (peer === address && this.#idle.delete(socket)) return socket;
    }
    const socket = this.#connect(address);
    if (this.#login !== null) await authenticate(socket, this.#login);
    return socket;
  }

  #connect(address: string): net.Socket {
    const [host = '', port] = address.split(/:(?=\d+$)/);
    const { localAddress, tls: files } = this.#origin;
    const options = { host, port: Number(port), noDelay: true, localAddress };
    const socket =
      files === undefined ? net.connect(options) : tls.connect({ ...options, ...files });
    socket.on('error', () => undefined); // 'close' follows
    return socket.on('close', () => this.#idle.delete(socket));
  }
}

async function call<Name extends ApiName>(
  socket: net.Socket,
  name: Name,
  { version, clientId = 'test' }: { readonly version: number; readonly clientId?: string },
  request: Request<Name>,
): Promise<Response<Name>> {
  const api = KAFKA_APIS[name];
  socket.write(encodeRequest(api, { version, clientId, correlationId: 1 }, request));
  return readResponse(api, version, await nextFrame(socket)).response;
}

async function authenticate(socket: net.Socket, { user, password }: Login): Promise<void> {
  await call(socket, 'SaslHandshake', { version: 1 }, { mechanism: MECHANISM });
  const start = startScram(user, crypto.randomUUID());
  const { authBytes } = await call(
    socket,
    'SaslAuthenticate',
    { version: 2 },
    { authBytes: start.message },
  );
  const proof = provePassword(scramMathOf(crypto), MECHANISM, { start, password }, authBytes);
  const { errorCode } = await call(
    socket,
    'SaslAuthenticate',
    { version: 2 },
    { authBytes: proof.message },
  );
  if (errorCode !== 0) throw new Error(`${user} cannot authenticate: error ${errorCode}`);
}

function nextFrame(socket: net.Socket): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    const timer = setTimeout(() => {
      reject(new Error(`no response within ${RESPONSE_MS_MAX} ms`));
      socket.destroy();
    }, RESPONSE_MS_MAX);
    const onClose = (): void => {
      clearTimeout(timer);
      reject(new Error('the connection closed without a response'));
    };
    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      sizeBytes += chunk.length;
      if (sizeBytes < LENGTH_BYTES) return;
      if (sizeBytes < LENGTH_BYTES + Buffer.concat(chunks, LENGTH_BYTES).readUInt32BE()) return;
      clearTimeout(timer);
      socket.off('data', onData).off('close', onClose);
      const { buffer, byteOffset } = Buffer.concat(chunks);
      resolve(new Uint8Array(buffer, byteOffset + LENGTH_BYTES, sizeBytes - LENGTH_BYTES));
    };
    socket.on('data', onData).on('close', onClose);
  });
}
