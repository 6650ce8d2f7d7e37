/**
 * Gives every node a loopback port, and advertises those to Kafka clients. It has no credentials,
 * and never shares a connection to a node, so each client authenticates for itself (ADR 0395).
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import { pipeline } from 'node:stream/promises';
import tls from 'node:tls';
import { messageOf } from '../../../base/errors.ts';
import { encodeRequest } from '../../../protocol/kafka/clientFrames.ts';
import { apiVersions } from '../../../protocol/kafka/messages/apiVersions.ts';
import { AddressRewriter } from './addressRewriter.ts';
import type { Endpoint } from './addressRewriter.ts';
import { framesOf } from './frames.ts';

const LOOPBACK = '127.0.0.1';
const CONNECTIONS_PER_PORT_MAX = 256;
const CONNECT_MS_MAX = 15_000;
/** The nodes' ports are below the ephemeral range. */
const NODE_PORT_MIN = 20_000;
const NODE_PORT_COUNT = 12_768;
const PROBE = encodeRequest(apiVersions, { version: 0, correlationId: 0, clientId: 'proxy' }, {});
/** How connections end when a client or a node exits. */
const DISCONNECTS = new Set(['ECONNRESET', 'EPIPE', 'ERR_STREAM_PREMATURE_CLOSE', 'ABORT_ERR']);

export interface KafkaProxyOptions {
  readonly clusterId: string;
  /** The nodes behind the bootstrap port. */
  readonly nodeIds: readonly number[];
  /** How to verify the nodes; null without TLS. */
  readonly trust: { readonly ca: string; readonly servername: string } | null;
  /** Returns a loopback port that leads to the node's client port, replacing a broken one. */
  readonly tunnelTo: (nodeId: number, brokenPort?: number) => Promise<number>;
  readonly onProblem: (message: string) => void;
}

export class KafkaProxy {
  readonly #options: KafkaProxyOptions;
  /** By node id. A new node's port opens when a response first names it. */
  readonly #endpoints = new Map<number, Promise<Endpoint>>();
  readonly #servers: net.Server[] = [];
  readonly #sockets = new Set<net.Socket>();
  /** Rotates the bootstrap nodes, so that an unresponsive one delays only some clients. */
  #turn = 0;
  #bootstrapPort = 0;
  #isClosed = false;

  constructor(options: KafkaProxyOptions) {
    this.#options = options;
  }

  /**
   * @param port - 0: any free one.
   * @returns the bootstrap address.
   * @throws {Error} if no node is reachable, or the port is taken.
   */
  async start(port: number): Promise<string> {
    const { nodeIds } = this.#options;
    (await this.#connectToAny(nodeIds)).end().resume();
    const bootstrap = await this.#listen(port, () => {
      const first = this.#turn++ % nodeIds.length;
      return [...nodeIds.slice(first), ...nodeIds.slice(0, first)];
    }).catch((cause: unknown) => {
      throw new Error(`${messageOf(cause)}. Choose another port with --port`, { cause });
    });
    this.#bootstrapPort = bootstrap.port;
    // The clients of an earlier run may never ask the bootstrap port again.
    for (const nodeId of nodeIds) await this.#endpointOf(nodeId);
    return `${bootstrap.host}:${bootstrap.port}`;
  }

  close(): void {
    this.#isClosed = true;
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #endpointOf(nodeId: number): Promise<Endpoint> {
    return this.#endpoints.getOrInsertComputed(nodeId, () => this.#listenFor(nodeId));
  }

  /**
   * Running clients reconnect to the port that they know. So it is the same in every run, and
   * another one for another cluster.
   */
  #listenFor(nodeId: number): Promise<Endpoint> {
    const hash = createHash('sha256').update(`${this.#options.clusterId} ${this.#bootstrapPort}`);
    const port = NODE_PORT_MIN + ((hash.digest().readUInt32BE() + nodeId) % NODE_PORT_COUNT);
    return this.#listen(port, () => [nodeId]).catch(() => this.#listen(0, () => [nodeId]));
  }

  async #listen(port: number, nodeIds: () => readonly number[]): Promise<Endpoint> {
    if (this.#isClosed) throw new Error('The proxy is closed');
    const server = net.createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
      void this.#serve(this.#track(client), nodeIds());
    });
    server.maxConnections = CONNECTIONS_PER_PORT_MAX;
    server.on('drop', () => {
      this.#options.onProblem(
        `Rejected a client: a port serves ${CONNECTIONS_PER_PORT_MAX} connections`,
      );
    });
    this.#servers.push(server);
    await once(server.listen(port, LOOPBACK), 'listening');
    const bound = server.address() as net.AddressInfo;
    return { host: bound.address, port: bound.port };
  }

  async #serve(client: net.Socket, nodeIds: readonly number[]): Promise<void> {
    let node: net.Socket | undefined;
    try {
      node = await this.#connectToAny(nodeIds);
      const rewriter = new AddressRewriter((nodeId) => this.#endpointOf(nodeId));
      await Promise.all([
        pipeline(rewriter.requests(framesOf(chunksOf(client))), node),
        pipeline(rewriter.responses(framesOf(chunksOf(node))), client),
      ]);
    } catch (error) {
      const { code = '' } = error as NodeJS.ErrnoException;
      if (!this.#isClosed && !DISCONNECTS.has(code)) this.#options.onProblem(messageOf(error));
    } finally {
      client.destroy();
      node?.destroy();
    }
  }

  async #connectToAny(nodeIds: readonly number[]): Promise<net.Socket> {
    let problem = '';
    for (const nodeId of nodeIds) {
      try {
        return await this.#connect(nodeId);
      } catch (error) {
        problem = `Cannot reach node ${nodeId}: ${messageOf(error)}`;
      }
    }
    throw new Error(problem);
  }

  /** A tunnel to a replaced pod still accepts a connection, and only then fails. */
  async #connect(nodeId: number): Promise<net.Socket> {
    const { tunnelTo } = this.#options;
    const port = await tunnelTo(nodeId);
    try {
      return await this.#connectThrough(port);
    } catch {
      return await this.#connectThrough(await tunnelTo(nodeId, port));
    }
  }

  async #connectThrough(port: number): Promise<net.Socket> {
    // With TLS, the handshake proves that a node is there.
    if (this.#options.trust === null) {
      const probe = await this.#open(port);
      probe.write(PROBE);
      await Promise.race([once(probe, 'data'), once(probe, 'close')]);
      if (probe.bytesRead === 0) throw new Error('the connection closed without a response');
      probe.end();
    }
    return (await this.#open(port)).setTimeout(0).setNoDelay();
  }

  async #open(port: number): Promise<net.Socket> {
    const { trust } = this.#options;
    const tunnel = { host: LOOPBACK, port };
    const socket = trust === null ? net.connect(tunnel) : tls.connect({ ...tunnel, ...trust });
    this.#track(socket).setTimeout(CONNECT_MS_MAX, () => {
      socket.destroy(new Error(`no response within ${CONNECT_MS_MAX} ms`));
    });
    await once(socket, trust === null ? 'connect' : 'secureConnect');
    return socket;
  }

  #track(socket: net.Socket): net.Socket {
    this.#sockets.add(socket);
    socket.on('error', () => undefined); // its reader gets the error
    return socket.on('close', () => this.#sockets.delete(socket));
  }
}

/** The end of one direction must not discard what the other still has to write. */
function chunksOf(socket: net.Socket): AsyncIterable<Buffer> {
  return socket.iterator({ destroyOnReturn: false });
}
