/**
 * Messages between nodes over byte streams. A node has one outgoing connection to each peer address
 * for its own messages. The peer's messages arrive on the connection that the peer has opened.
 *
 * - A connection begins with a hello, in which both sides check the protocol version and the
 *   cluster (protocol/peer/envelope.ts). A refusal is sent to the other side, and logged here once,
 *   not at every retry.
 * - Messages are datagrams (base/network.ts): those that cannot be sent soon are dropped. Messages
 *   wait while a connection is being made, and are dropped if that fails. The number of waiting
 *   bytes per peer is limited.
 * - Large messages have their own connection. Otherwise, heartbeats and Raft messages would wait
 *   behind them, and a node could be taken for dead.
 * - TCP takes minutes to notice a dead connection, after a cut cable or the loss of a host. So if a
 *   peer gets messages but says nothing for `SILENCE_MS`, the connection is replaced.
 */
import { AssertionError, assert } from '../../base/assert.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { Listener, PeerIdentity, PeerTransport } from '../../base/network.ts';
import { MIB } from '../../base/units.ts';
import { LARGE_MESSAGE_BYTES, PEER_FRAME_HEADER_BYTES } from '../../protocol/peer/envelope.ts';
import { IncomingPeers } from './incomingPeers.ts';
import { OutgoingPeer } from './outgoingPeer.ts';
import { MAX_PEERS } from './peerContext.ts';
import type { PeerContext, PeerTransportOptions } from './peerContext.ts';

const DEFAULT_QUEUE_BYTES = 64 * MIB;
/** The largest batch, with the producers' state (1 MiB) and headers. */
const DEFAULT_MESSAGE_BYTES = 66 * MIB;

/** The transport between nodes over a `Network`. */
export class StreamPeerTransport implements PeerTransport {
  readonly #context: PeerContext;
  readonly #onDropped: () => void;
  /** By address. Those for large messages by `largeKeyOf`. */
  readonly #outgoing = new Map<string, OutgoingPeer>();
  #hasSentLarge = false;
  readonly #incoming: IncomingPeers;
  #receiver: ((from: PeerIdentity, message: Uint8Array) => void) | undefined;
  #listener: Listener | undefined;
  #isStopped = false;

  constructor(options: PeerTransportOptions) {
    const { onDropped, ...rest } = options;
    this.#context = {
      maxQueueBytes: DEFAULT_QUEUE_BYTES,
      maxMessageBytes: DEFAULT_MESSAGE_BYTES,
      ...rest,
    };
    this.#onDropped = onDropped ?? (() => undefined);
    this.#incoming = new IncomingPeers(this.#context, {
      onHello: ({ address }) => {
        this.#outgoing.get(address)?.heardHello();
        this.#outgoing.get(largeKeyOf(address))?.heardHello();
      },
      onMessage: (from, message) => {
        this.#outgoing.get(from.address)?.heard();
        if (this.#hasSentLarge) this.#outgoing.get(largeKeyOf(from.address))?.heard();
        this.#receiver?.(from, message);
      },
    });
  }

  /**
   * Starts to accept connections.
   * @returns the port.
   * @throws {WalrusError} ADDRESS_IN_USE
   */
  async listen(host: string, port: number): Promise<number> {
    assert(this.#listener === undefined, 'The peer transport listens once');
    const { network } = this.#context;
    this.#listener = await network.listen(host, port, (stream) => this.#incoming.accept(stream));
    return this.#listener.port;
  }

  send(address: string, parts: readonly Uint8Array[], onReleased?: () => void): boolean {
    if (this.#isStopped) return false;
    let bytes = PEER_FRAME_HEADER_BYTES;
    for (const part of parts) bytes += part.length;
    const { maxMessageBytes: max } = this.#context;
    if (bytes > max) {
      throw new AssertionError(`A message between nodes has at most ${max} bytes, has ${bytes}`);
    }
    const isTaken = this.#peer(address, bytes).send(parts, bytes, onReleased);
    if (!isTaken) this.#onDropped();
    return isTaken;
  }

  problemOf(address: string): WalrusError | null {
    return this.#outgoing.get(address)?.problem ?? null;
  }

  onMessage(receiver: (from: PeerIdentity, message: Uint8Array) => void): void {
    assert(this.#receiver === undefined, 'The peer transport has one receiver');
    this.#receiver = receiver;
  }

  /** Bytes that wait to be sent, of all peers. */
  queuedBytes(): number {
    let bytes = 0;
    for (const peer of this.#outgoing.values()) bytes += peer.queuedBytes;
    return bytes;
  }

  /** Connections of other nodes that have sent a valid hello. */
  connectionCount(): number {
    return this.#incoming.count;
  }

  /** Closes everything; later messages are dropped. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const peer of this.#outgoing.values()) peer.stop();
    this.#outgoing.clear();
    this.#incoming.stop();
    await this.#listener?.close();
  }

  /** The connection for a message of `bytes`. */
  #peer(address: string, bytes: number): OutgoingPeer {
    const key = bytes > LARGE_MESSAGE_BYTES ? largeKeyOf(address) : address;
    this.#hasSentLarge ||= key !== address;
    const known = this.#outgoing.get(key);
    if (known !== undefined) return known;
    if (this.#outgoing.size >= MAX_PEERS) this.#forgetOne();
    const peer = new OutgoingPeer(address, this.#context);
    this.#outgoing.set(key, peer);
    return peer;
  }

  /** Removes the oldest entry without a connection to make room. */
  #forgetOne(): void {
    const peers = [...this.#outgoing];
    const [address, peer] = peers.find(([, { isReady }]) => !isReady) ?? peers[0] ?? [];
    if (address === undefined || peer === undefined) return;
    peer.stop();
    this.#outgoing.delete(address);
  }
}

function largeKeyOf(address: string): string {
  return `${address} large`;
}
