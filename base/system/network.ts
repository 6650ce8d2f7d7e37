/**
 * The network, as a parameter. The real one (TCP) is in node/io and client/io, the simulated one in
 * node/sim. A stream is a two-way byte pipe. It is ordered and reliable until it closes, and may
 * cut the bytes into chunks at any place.
 */

import type { WalrusError } from '../errors.ts';

/** Calls that a stream makes to its owner. None is made after `onClose`. */
export interface StreamHandlers {
  /** Bytes arrived. `chunk` is valid during the call only: the buffer is reused. */
  onData(chunk: Uint8Array): void;
  /**
   * Where the owner wants the next bytes, which saves it a copy; null for anywhere. A stream may
   * ask after each `onData`. The next chunk is then the beginning of that memory.
   */
  receiveBuffer?(): Uint8Array | null;
  /** The most that the owner wants in the next chunk. A stream may ask after each `onData`. */
  readBytesMax?(): number;
  /** Whether the owner wants a chunk that has arrived after it called `end`. By default, no. */
  readsAfterEnd?(): boolean;
  /** The queue of unsent bytes has become empty. */
  onDrain(): void;
  /**
   * The stream has ended, because either side closed it or because of a failure. Called exactly
   * once.
   */
  onClose(error: Error | null): void;
  /**
   * The other side sends no more, but may still read. An owner with this callback must call `end`
   * after its last bytes. Without the callback, the stream ends on its own.
   */
  onEnd?(): void;
}

/** For a stream that was closed as it came. */
export const NO_OWNER: StreamHandlers = {
  onData: () => undefined,
  onDrain: () => undefined,
  onClose: () => undefined,
};

/** The owner of a connection that this side opens. */
export interface ConnectHandlers extends StreamHandlers {
  /**
   * Set if it is for bulk data, and may be slower for a lone message: how long it may stay silent
   * before it opens. That silence tells the other side what it is for.
   */
  readonly bulkSilenceMs?: number | undefined;
  onOpen(): void;
}

/** What TLS has shown of the other end, before the first byte of the owner. */
export interface StreamSecurity {
  /** The common name of its certificate, which a trusted authority has signed; null without one. */
  readonly certificateName: string | null;
}

export interface ByteStream {
  /** The other end as `host:port`, for messages. */
  readonly remoteAddress: string;
  /** null or undefined: the bytes are not encrypted. */
  readonly security?: StreamSecurity | null;
  /**
   * Why this port does not take the connection, by its settings for TLS. The owner serves nothing:
   * it says so in the protocol of the other end, and closes.
   */
  readonly refusal?: WalrusError | null;
  /**
   * Bytes that were passed to `write`, but not to the operating system yet. The owner limits them.
   */
  readonly pendingBytes: number;
  /** Changes while the other end takes bytes, where `pendingBytes` falls only by whole writes. */
  sendProgress?(): number;
  /** Grows while bytes arrive, also those of a TLS record that is not complete. */
  receiveProgress?(): number;
  /**
   * Queues bytes in order. The writes of one turn are sent together. From now on, the stream owns
   * `bytes`, and the caller must not change them. Ignored after close.
   * @param onReleased - Called at most once, and never immediately: the stream no longer needs the
   *   bytes, so they may change. Not called if the stream closes before that.
   */
  write(bytes: Uint8Array, onReleased?: () => void): void;
  /**
   * As `write`, when nothing more follows in this turn, so the bytes may be sent at once. If the
   * system takes them all, no `onDrain` follows.
   */
  writeLast?(bytes: Uint8Array): void;
  /** Stops and restarts `onData` (back-pressure to the sender). */
  pause(): void;
  resume(): void;
  /** Sends what is queued, then closes. */
  end(): void;
  /** Closes at once, dropping what is queued. */
  destroy(): void;
  /** As `destroy`, but the other side sees a failure instead of an orderly end. */
  reset?(): void;
}

/** Closes at once, with a reset if the stream has one. */
export function resetStream(stream: Pick<ByteStream, 'destroy' | 'reset'>): void {
  if (stream.reset === undefined) stream.destroy();
  else stream.reset();
}

export interface Listener {
  /** The port that it listens on (the one chosen by the system when 0 was asked for). */
  readonly port: number;
  close(): Promise<void>;
}

export interface Network {
  /**
   * Connects to `host:port`. If nobody listens there, the first call to the handlers may be
   * `onClose`. Otherwise, `onOpen` comes first.
   */
  connect(address: string, handlers: ConnectHandlers): ByteStream;
  /**
   * Listens; `accept` returns the handlers for each new stream.
   * @throws {WalrusError} ADDRESS_IN_USE
   */
  listen(
    host: string,
    port: number,
    accept: (stream: ByteStream) => StreamHandlers,
  ): Promise<Listener>;
}

/**
 * Messages between nodes: datagrams that may be lost, duplicated, delayed and reordered, but never
 * damaged, because the transport checks them. The sender has its own timeouts and retries.
 */
export interface PeerTransport {
  /** Sets the id for handshakes, and who hears of peers with another one. */
  setMembership?(membership: PeerMembership): void;
  /** Sets how much longer than usual a connection may be quiet, because this node is starved. */
  setGrace?(graceMs: () => number): void;
  /** Closes the connections whose handshake would fail now, as after a change of the id. */
  dropForeignPeers?(): void;
  /**
   * Sends a message to the node at a peer address. It is silently dropped if the peer's queue is
   * full or nobody answers. From now on, the transport owns `parts`.
   * @param onReleased - Called at most once, when the transport no longer needs `parts` and they
   *   may change; perhaps never.
   * @returns false if it was dropped at once because the queue is full, as a hint to back off.
   */
  send(address: string, parts: readonly Uint8Array[], onReleased?: () => void): boolean;
  /** As `send`, for Raft and heartbeats, which must not wait behind records. */
  sendUrgent(address: string, parts: readonly Uint8Array[]): boolean;
  /**
   * Why the last attempt to reach the node at an address failed; null if it succeeded. For messages
   * and hints only.
   */
  problemOf?(address: string): WalrusError | null;
  /** Why a peer that this node has tried to reach is too old for it; null if none is. */
  findOlderPeer?(): WalrusError | null;
  /** Whether the host at an address is reachable, but nothing listens there. */
  isRefusing?(address: string): boolean;
  /** How many bytes have arrived from an address, apart from its connection for Raft. */
  receivedBytes?(address: string): number;
  /** Replaces the connections to an address, except recent ones. Their queues are dropped. */
  reconnect?(address: string): void;
  /** Sets the one receiver. `message` is valid during the call only. */
  onMessage(receiver: (from: PeerIdentity, message: Uint8Array) => void): void;
}

/** Who sent a message, as checked in the transport's handshake. */
export interface PeerIdentity {
  readonly nodeId: number;
  /** The address at which the sender accepts messages: `host:port`. */
  readonly address: string;
}

/** Which peers a node talks to. */
export interface PeerMembership {
  /** The cluster id with its generation; '' while a joining node does not know it. */
  clusterId(): string;
  /** What a peer is told when its handshake is rejected. */
  standing(): GenerationStanding;
  /** Called when a handshake was rejected, by either side. */
  onMismatch(peer: ForeignPeer): void;
}

/** How well a node's generation of its cluster works (node/peers/rivalry.ts). */
export interface GenerationStanding {
  /** The node has a session with a metadata leader. */
  readonly hasQuorum: boolean;
  /** More than half of the cluster's nodes have a disk in this generation. */
  readonly hasMostNodes: boolean;
}

/** A peer with another cluster id or generation. */
export interface ForeignPeer {
  readonly clusterId: string;
  readonly address: string;
  /** null if it was the one that connected. */
  readonly standing: GenerationStanding | null;
}
