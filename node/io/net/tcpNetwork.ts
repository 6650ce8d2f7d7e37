/**
 * TCP (`base/system/network.ts`) on node:net.
 *
 * - Reads go into ONE buffer for all connections: a chunk is valid during `onData` only, and libuv
 *   fills the buffer and calls back in one step, so no two connections can have bytes in it. An
 *   idle connection costs no buffer. The rest of a large frame goes straight into that frame.
 * - For incoming connections Node has no public way to give a socket such a buffer. Where the other
 *   way (socketShortcuts.ts) is closed, 'data' events do the same more slowly.
 * - With I/O threads (threads/), the sockets for bulk data are there, each in that thread's own
 *   `TcpNetwork`.
 */
import dns from 'node:dns';
import net from 'node:net';
import type { AddressInfo } from 'node:net';
import tls from 'node:tls';
import { NO_OWNER } from '../../../base/system/network.ts';
import { HostAddresses } from '../../../base/net/hostAddresses.ts';
import { SILENT } from '../../../base/system/log.ts';
import type { Logger } from '../../../base/system/log.ts';
import type {
  ByteStream,
  ConnectHandlers,
  Listener,
  Network,
  StreamHandlers,
} from '../../../base/system/network.ts';
import { KIB } from '../../../base/units.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { type ListenAt, listen } from './listen.ts';
import { ReadTurns } from './readTurns.ts';
import { RealClock } from '../process/realClock.ts';
import { resetSocket } from './resetSocket.ts';
import { readInto } from './socketShortcuts.ts';
import type { Reader } from './socketShortcuts.ts';
import { PLAIN, TcpStream, connectionError } from './tcpStream.ts';
import type { Arrival, ManagedStream } from './tcpStream.ts';
import type { Dial } from './threads/messages.ts';
import { type Place, moveIfSilent } from './threads/placement.ts';
import type { Certificates } from '../tls/certificates.ts';
import type { TlsGate } from '../tls/tlsGate.ts';

export interface TcpNetworkOptions {
  /** Size of the shared read buffer: the largest chunk. */
  readonly readBufferBytes?: number;
  /** How long a connect may take before it fails. */
  readonly connectTimeoutMs?: number;
  /** How many streams may be open at once on one listener. More are closed at once. */
  readonly maxStreams?: number;
  /** Called for each of them. */
  readonly onRefused?: () => void;
  /** Logs failed accepts. */
  readonly logger?: Logger;
  /** If false, reads with 'data' events, for tests of that path. */
  readonly sharesBuffer?: boolean;
  /** The network closes them with itself. */
  readonly threads?: BulkThreads | null;
}

type Accept = (stream: ByteStream) => StreamHandlers;
/** Returns the owner of an accepted stream. */
export type Take = (stream: ManagedStream) => StreamHandlers;

/** The threads that own the sockets for bulk data (threads/ioThreads.ts). */
export interface BulkThreads {
  /** The caller gives the stream an owner at once. */
  connect(dial: Dial): ManagedStream;
  openPort(gate: TlsGate | null, take: Take): BulkPort;
  close(): Promise<void>;
}

export interface BulkPort {
  /** Moves an accepted socket, from which nothing has been read, to a thread. */
  move(socket: net.Socket): void;
  /** Ends the handshakes that are in progress. */
  close(): void;
}

const DEFAULTS = {
  readBufferBytes: 256 * KIB,
  connectTimeoutMs: 5_000,
  maxStreams: 10_000,
  onRefused: () => undefined,
  logger: SILENT,
  sharesBuffer: true,
  threads: null,
};

/** After this time of silence, TCP checks whether the other end is still there. */
const KEEP_ALIVE_MS = 30_000;
/** Linux's default limit. A client that finds the queue full retries only after seconds. */
const BACKLOG = 4096;

/** The machine's network. */
export class TcpNetwork implements Network {
  readonly #streams = new Set<ManagedStream>();
  readonly #listeners = new Set<Listener>();
  #isClosed = false;
  readonly #options: Required<TcpNetworkOptions>;
  readonly #readBuffer: Uint8Array;
  readonly #turns = new ReadTurns(new RealClock());
  readonly #hosts = new HostAddresses(dns.lookup, new RealClock());

  constructor(options: TcpNetworkOptions = {}) {
    this.#options = { ...DEFAULTS, ...options };
    this.#readBuffer = new Uint8Array(this.#options.readBufferBytes);
  }

  /** @param certificates - With them, by TLS. They are shown to the other side, and check it. */
  connect(
    address: string,
    handlers: ConnectHandlers,
    certificates: Certificates | null = null,
  ): ByteStream {
    const { threads } = this.#options;
    const { bulkSilenceMs: silenceMs } = handlers;
    if (threads === null || silenceMs === undefined || this.#isClosed)
      return this.dial(address, handlers, certificates?.context ?? null, 0);
    const stream = threads.connect({
      address,
      silenceMs,
      material: certificates?.material ?? null,
    });
    this.#keep(stream);
    stream.own(handlers);
    return stream;
  }

  /** Connects from this thread, and opens after a silence. */
  dial(
    address: string,
    handlers: ConnectHandlers,
    context: tls.SecureContext | null,
    silenceMs: number,
  ): ByteStream {
    const target = parseAddress(address);
    if (this.#isClosed) return new UnusableStream(address, handlers, 'this process is stopping');
    if (target === undefined) {
      return new UnusableStream(address, handlers, 'it is not of the form host:port');
    }
    const stream = new TcpStream(address, this.#turns);
    const options = {
      ...target,
      lookup: this.#hosts.lookupFor((error) => void socket.destroy(error)),
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: KEEP_ALIVE_MS,
      allowHalfOpen: true,
      onread: this.#reader(stream),
    };
    const isSecureAtOnce = context !== null && silenceMs === 0;
    const socket: net.Socket = isSecureAtOnce
      ? connectSecurely(options, context)
      : net.connect(options);
    stream.attach(socket);
    this.#keep(stream);
    stream.own(handlers);
    const { connectTimeoutMs } = this.#options;
    const onOpen = (): void => handlers.onOpen();
    const secure = (by: tls.SecureContext): void => {
      stream.attach(connectSecurely({ ...target, socket }, by), { readsByEvents: true });
      stream.startReading();
      stream.openWithin(connectTimeoutMs, 'secureConnect', onOpen);
    };
    const breakSilence = context === null ? onOpen : () => secure(context);
    const onConnected = silenceMs === 0 ? onOpen : () => stream.wait(silenceMs, breakSilence);
    stream.openWithin(connectTimeoutMs, isSecureAtOnce ? 'secureConnect' : 'connect', onConnected);
    return stream;
  }

  /** With I/O threads, they get the connections that were opened for bulk data. */
  listen(
    host: string,
    port: number,
    accept: Accept,
    gate: TlsGate | null = null,
  ): Promise<Listener> {
    return this.#listen({ host, port }, accept, gate, moveIfSilent);
  }

  /** The threads get every connection: nothing says in time which client will send much. */
  listenForBulk(
    host: string,
    port: number,
    accept: Accept,
    gate: TlsGate | null = null,
  ): Promise<Listener> {
    return this.#listen({ host, port }, accept, gate, (socket, { move }) => move(socket));
  }

  async #listen(
    at: ListenAt,
    accept: Accept,
    gate: TlsGate | null,
    place: Place,
  ): Promise<Listener> {
    const take = this.#taker(accept, gate);
    const keep = (socket: net.Socket, first: Uint8Array | null): void => {
      if (gate !== null && first !== null) socket.unshift(first);
      if (gate === null) this.adopt(socket, { ...PLAIN, first }, take);
      else gate.admit(socket, (passed, arrival) => this.adopt(passed, arrival, take));
    };
    const server = net.createServer({
      pauseOnConnect: true,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: KEEP_ALIVE_MS,
      allowHalfOpen: true,
    });
    const bulk = this.#options.threads?.openPort(gate, take);
    const move = (socket: net.Socket): void =>
      server.listening ? bulk?.move(socket) : resetSocket(socket);
    server.on('connection', (socket) => {
      if (bulk === undefined) keep(socket, null);
      else place(socket, { move, keep });
    });
    await listen(server, { ...at, backlog: BACKLOG });
    server.on('error', (error) => {
      // Most likely, too many files are open. The client was closed, and the listener continues.
      this.#options.logger.log('warn', 'A connection could not be accepted', {
        reason: error.message,
      });
    });
    const listener = listenerOf(server, () => {
      gate?.close();
      bulk?.close();
    });
    this.#listeners.add(listener);
    server.once('close', () => this.#listeners.delete(listener));
    return listener;
  }

  /** Counts the streams of one listener, and finds their owners. */
  #taker(accept: Accept, gate: TlsGate | null): Take {
    let streamCount = 0;
    return (stream) => {
      const isOver = streamCount >= this.#options.maxStreams;
      if (this.#isClosed || isOver) {
        stream.reset();
        if (isOver) this.#options.onRefused();
        return NO_OWNER;
      }
      streamCount += 1;
      stream.onceClosed(() => {
        streamCount -= 1;
      });
      if (gate !== null && stream.security === null) stream.onceClosed(gate.countPlain());
      this.#keep(stream);
      return accept(stream);
    };
  }

  /** Makes a stream of an accepted socket. */
  adopt(socket: net.Socket, arrival: Arrival, take: Take): void {
    const address = `${socket.remoteAddress ?? '?'}:${socket.remotePort ?? 0}`;
    const stream = new TcpStream(address, this.#turns, arrival);
    const isShared =
      this.#options.sharesBuffer &&
      readInto(socket, this.#reader(stream), () => stream.nextBuffer(this.#readBuffer));
    stream.attach(socket, { readsByEvents: !isShared });
    stream.own(take(stream));
    if (arrival.first !== null) stream.receive(arrival.first);
    stream.startReading();
  }

  /**
   * Stops listening, refuses to connect, and ends every stream. Streams that are ending get
   * `lingerMs` to send their last replies.
   */
  async close(lingerMs: number): Promise<void> {
    this.#isClosed = true;
    for (const listener of this.#listeners) void listener.close();
    for (const stream of this.#streams) stream.end();
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, lingerMs);
      const check = (): void => {
        if (this.#streams.size > 0) return;
        clearTimeout(timer);
        resolve();
      };
      for (const stream of this.#streams) stream.onceClosed(check);
      check();
    });
    for (const stream of this.#streams) stream.reset();
    await this.#options.threads?.close();
  }

  #keep(stream: ManagedStream): void {
    this.#streams.add(stream);
    stream.onceClosed(() => this.#streams.delete(stream));
  }

  #reader(stream: TcpStream): Reader {
    return {
      buffer: this.#readBuffer,
      callback: (length, buffer) => {
        stream.receive(buffer.subarray(0, length));
        return true; // pausing is done by pause()
      },
    };
  }
}

/** The certificate must be signed by a trusted authority, and be for the host of the address. */
function connectSecurely(
  options: tls.ConnectionOptions & { readonly host: string },
  context: tls.SecureContext,
): tls.TLSSocket {
  const { host } = options;
  const name = net.isIP(host) === 0 ? { servername: host } : {};
  const socket = tls.connect({ ...options, ...name, secureContext: context });
  return socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS);
}

function listenerOf(server: net.Server, onClose: () => void): Listener {
  return {
    port: (server.address() as AddressInfo).port,
    // The port is free when close() returns. Its callback would also wait for streams, which belong
    // to their owners.
    close: () => {
      server.close();
      onClose();
      return Promise.resolve();
    },
  };
}

/** The result of `connect` when no connection is possible: closed from the start. */
class UnusableStream implements ByteStream {
  readonly remoteAddress: string;
  readonly pendingBytes = 0;

  constructor(address: string, handlers: StreamHandlers, reason: string) {
    this.remoteAddress = address;
    setImmediate(() => {
      handlers.onClose(connectionError(address, reason));
    });
  }

  write(): void {
    // Closed.
  }
  pause(): void {
    // Closed.
  }
  resume(): void {
    // Closed.
  }
  end(): void {
    // Closed.
  }
  destroy(): void {
    // Closed.
  }
}
