/**
 * A TCP connection to a node as a `ByteStream`. It reads into one reused buffer, or where its owner
 * wants the bytes. The writes of one callback are sent together, without copies.
 */
import net from 'node:net';
import tls from 'node:tls';
import { WalrusError } from '../../base/errors.ts';
import type { HostAddresses } from '../../base/net/hostAddresses.ts';
import type { ByteStream, StreamHandlers } from '../../base/system/network.ts';
import { tlsProblem } from '../../base/certificates/tlsProblem.ts';
import { KIB } from '../../base/units.ts';
import type { ClientTls } from './clientTls.ts';
import { keepFreedMemory } from './freedMemory.ts';

/** The most bytes in one read, unless the owner has room for more. */
const READ_BUFFER_BYTES = 256 * KIB;
/** Responses of this size come from a consumer that has much to read. */
const LARGE_BUFFER_BYTES = 512 * KIB;

export interface ConnectionOptions {
  /** null: without TLS. */
  readonly secure: Pick<ClientTls, 'to'> | null;
  readonly hosts: HostAddresses;
}

/** The parts of a socket's handle that count bytes. They are not in Node's public API. */
interface Handle {
  /** With TLS, the handle of the TCP connection. */
  readonly _parent?: Handle | null;
  readonly bytesWritten?: number;
  readonly writeQueueSize?: number;
}

export class TcpConnection implements ByteStream {
  readonly remoteAddress: string;
  readonly #socket: net.Socket;
  readonly #handlers: StreamHandlers;
  #error: WalrusError | null = null;
  #isCorked = false;
  #isClosed = false;

  constructor(
    address: string,
    handlers: StreamHandlers & { onOpen(): void },
    { secure, hosts }: ConnectionOptions,
  ) {
    this.remoteAddress = address;
    this.#handlers = handlers;
    const { host, port } = target(address);
    const own = new Uint8Array(READ_BUFFER_BYTES);
    const options = {
      host,
      port,
      // An address that answers stays in use: a load balancer's name may change with each answer.
      lookup: hosts.lookupFor((error) => {
        if (this.#socket.connecting) this.#socket.destroy(error);
      }),
      noDelay: true,
      onread: {
        buffer: (): Uint8Array => {
          const receiveBuffer = handlers.receiveBuffer?.() ?? own;
          if (receiveBuffer.length >= LARGE_BUFFER_BYTES) keepFreedMemory();
          return receiveBuffer;
        },
        callback: (length: number, buffer: Uint8Array) => {
          if (!this.#isClosed) handlers.onData(buffer.subarray(0, length));
          return true;
        },
      },
    };
    this.#socket =
      secure === null
        ? net.connect(options)
        : tls.connect({ ...options, ...secure.to(host) }).setNoDelay(true);
    this.#socket.on(secure === null ? 'connect' : 'secureConnect', () => {
      if (!this.#isClosed) handlers.onOpen();
    });
    this.#socket.on('drain', () => handlers.onDrain());
    this.#socket.on('error', (error: NodeJS.ErrnoException) => {
      this.#error ??= failure(address, error);
    });
    this.#socket.on('close', () => this.#onClosed());
  }

  get pendingBytes(): number {
    return this.#socket.writableLength;
  }

  /** The bytes that the operating system has taken. Without a handle, only whole writes count. */
  sendProgress(): number {
    const socket: net.Socket & { readonly _handle?: Handle | null } = this.#socket;
    const { bytesWritten = socket.bytesWritten, writeQueueSize = socket.writableLength } =
      socket._handle?._parent ?? socket._handle ?? {};
    return bytesWritten - writeQueueSize;
  }

  write(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    if (!this.#isCorked) {
      this.#isCorked = true;
      this.#socket.cork();
      // Not in a tick: that comes after all promises, and so after a consumer has gone through the
      // records that it has. The node is to read the next ones meanwhile.
      // Nor with queueMicrotask, which Jest's fake timers replace.
      void Promise.resolve().then(() => {
        this.#isCorked = false;
        this.#socket.uncork();
      });
    }
    this.#socket.write(bytes);
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  end(): void {
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #onClosed(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#handlers.onClose(this.#error);
  }
}

function target(address: string): { host: string; port: number } {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon).replace(/^\[(.*)\]$/, '$1');
  const port = Number(address.slice(colon + 1));
  if (colon < 1 || !Number.isInteger(port) || port < 1 || port > 65_535) {
    const message = `Cannot connect to "${address}": an address is HOST:PORT`;
    throw new WalrusError('INVALID_CONFIG', message);
  }
  return { host, port };
}

function failure(address: string, error: NodeJS.ErrnoException): WalrusError {
  const problem = tlsProblem(error);
  if (problem !== null) {
    const message = `No secure connection with ${address}: ${problem}`;
    return new WalrusError('TLS_FAILED', message, { details: { address }, cause: error });
  }
  const details = { address, ...(error.code === undefined ? {} : { errno: error.code }) };
  const message = `The connection with ${address} failed: ${error.message}`;
  return new WalrusError('CONNECTION_FAILED', message, { details, cause: error });
}
