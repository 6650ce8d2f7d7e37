/** The ports on which a node listens for clients: the default one, and one for each listener. */
import type { ByteStream, Listener, StreamHandlers } from '../../../base/system/network.ts';
import type { NodeSettings } from '../../config/config.ts';
import type { TcpNetwork } from './tcpNetwork.ts';
import type { TlsGate } from '../tls/tlsGate.ts';

/** Takes a connection. @param listener - The name of the listener; null for the default one. */
type Accept = (stream: ByteStream, listener: string | null) => StreamHandlers;

export class ClientPorts {
  readonly #network: TcpNetwork;
  /** Of the listeners with TLS. */
  readonly #gates: ReadonlyMap<string | null, TlsGate>;
  readonly #listeners: Listener[] = [];

  constructor(network: TcpNetwork, gates: ReadonlyMap<string | null, TlsGate> = new Map()) {
    this.#network = network;
    this.#gates = gates;
  }

  /** The default port; 0 before it is open. */
  get port(): number {
    return this.#listeners[0]?.port ?? 0;
  }

  /** @throws {WalrusError} ADDRESS_IN_USE */
  async open(settings: NodeSettings, accept: Accept): Promise<void> {
    const ports = [{ listener: null, port: settings.clientPort }, ...settings.clientListeners];
    for (const { listener, port } of ports) {
      const take = (stream: ByteStream): StreamHandlers => accept(stream, listener);
      const gate = this.#gates.get(listener) ?? null;
      const opened = await this.#network.listenForBulk(settings.clientHost, port, take, gate);
      this.#listeners.push(opened);
    }
  }

  async close(): Promise<void> {
    for (const listener of this.#listeners) await listener.close();
  }
}
