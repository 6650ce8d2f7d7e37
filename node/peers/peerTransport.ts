/**
 * Messages between nodes over byte streams. A node has outgoing connections to each peer address
 * for its own messages. The peer's messages arrive on those that the peer has opened.
 *
 * - A connection begins with a hello, in which both sides check the versions and the
 *   cluster (protocol/peer/envelope.ts). A refusal is sent to the other side, and logged here once,
 *   not at every retry. In a secured cluster, both also prove a secret (peerAuthenticator.ts).
 * - Messages are datagrams (base/system/network.ts): those that cannot be sent soon are dropped.
 *   Messages wait while a connection is being made, and are dropped if that fails. The number of
 *   waiting bytes per peer is limited.
 * - Urgent messages and large ones each have a connection of their own. Otherwise, heartbeats and
 *   Raft messages would wait behind records, and a busy node could be taken for dead.
 * - With I/O threads, the other messages use a fourth connection, in a thread, while some of them
 *   are bulky. They all change over together, so they keep their order, except in that moment.
 * - TCP takes minutes to notice a dead connection, after a cut cable or the loss of a host. So if a
 *   peer gets messages but says nothing for `SILENCE_MS`, the connection is replaced. It is also
 *   replaced when the peer connects from a new IP address, since such a peer is not silent, and
 *   when other connections to a silent peer keep failing.
 * - One connection can be stuck while the peer is heard on the others. Receipts find that.
 */
import { AssertionError, assert } from '../../base/assert.ts';
import type { WalrusError } from '../../base/errors.ts';
import type {
  Listener,
  PeerIdentity,
  PeerMembership,
  PeerTransport,
} from '../../base/system/network.ts';
import { KIB, MIB } from '../../base/units.ts';
import { LARGE_MESSAGE_BYTES, PEER_FRAME_HEADER_BYTES } from '../../protocol/peer/envelope.ts';
import { IncomingPeers } from './incomingPeers.ts';
import { OutgoingPeer } from './outgoingPeer.ts';
import { PeerAuthenticator } from './peerAuthenticator.ts';
import { MAX_PEERS, TroubleLog } from './peerContext.ts';
import type { PeerContext, PeerTransportOptions } from './peerContext.ts';

const DEFAULT_QUEUE_BYTES = 64 * MIB;
/** The largest batch, with the producers' state (1 MiB) and headers. */
const DEFAULT_MESSAGE_BYTES = 66 * MIB;

/** The connections to one address. Each is opened with its first message. */
type Lanes = readonly [
  usual: OutgoingPeer,
  urgent: OutgoingPeer,
  large: OutgoingPeer,
  bulk: OutgoingPeer,
];
const USUAL = 0;
const URGENT = 1;
const LARGE = 2;
const BULK = 3;
/**
 * The other side must accept a connection while it is silent, and is busiest just when bulk data
 * begins. Nothing waits for the bulk lane, but the first large message does for its own.
 */
const BULK_SILENCE_MS = 2000;
const LARGE_SILENCE_MS = 250;
/** A smaller message costs the event loop no more than its way through a thread would. */
export const BULK_BYTES_MIN = 32 * KIB;
/** After this long without such a message, small ones take the shorter way again. */
export const BULK_IDLE_MS = 1000;

/** The transport between nodes over a `Network`. */
export class StreamPeerTransport implements PeerTransport {
  readonly #context: PeerContext;
  readonly #onDropped: () => void;
  readonly #outgoing = new Map<string, Lanes>();
  /** Where the last hello of each peer address came from, the oldest first. */
  readonly #sourceIps = new Map<string, string>();
  /** When a peer last got a bulky message. */
  readonly #bulkyMs = new WeakMap<Lanes, number>();
  readonly #incoming: IncomingPeers;
  #receiver: ((from: PeerIdentity, message: Uint8Array) => void) | undefined;
  #listener: Listener | undefined;
  #membership: PeerMembership | undefined;
  #graceMs = (): number => 0;
  #isStopped = false;

  constructor(options: PeerTransportOptions) {
    const { onDropped, secrets, ...rest } = options;
    this.#context = {
      maxQueueBytes: DEFAULT_QUEUE_BYTES,
      maxMessageBytes: DEFAULT_MESSAGE_BYTES,
      hasBulkLane: false,
      ...rest,
      local: () => {
        const local = options.local();
        return { ...local, clusterId: this.#membership?.clusterId() ?? local.clusterId };
      },
      standing: () => this.#membership?.standing() ?? { hasQuorum: false, hasMostNodes: false },
      onMismatch: (peer) => this.#membership?.onMismatch(peer),
      graceMs: () => this.#graceMs(),
      authenticator: new PeerAuthenticator(secrets, options.random),
    };
    this.#onDropped = onDropped ?? (() => undefined);
    this.#incoming = new IncomingPeers(this.#context, {
      onHello: ({ address }, sourceIp) => {
        this.#noteSource(address, sourceIp);
        for (const lane of this.#outgoing.get(address) ?? []) lane.heardHello();
      },
      onBytes: ({ address }, count) => {
        const usual = this.#outgoing.get(address)?.[USUAL];
        if (usual !== undefined) usual.receivedBytes += count;
      },
      onMessage: (from, message) => {
        for (const lane of this.#outgoing.get(from.address) ?? []) lane.heard();
        this.#receiver?.(from, message);
      },
    });
  }

  setMembership(membership: PeerMembership): void {
    this.#membership = membership;
  }

  setGrace(graceMs: () => number): void {
    this.#graceMs = graceMs;
  }

  dropForeignPeers(): void {
    this.#incoming.dropForeignPeers();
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
    return this.#send(address, parts, USUAL, onReleased);
  }

  sendUrgent(address: string, parts: readonly Uint8Array[]): boolean {
    return this.#send(address, parts, URGENT);
  }

  #send(
    address: string,
    parts: readonly Uint8Array[],
    lane: typeof USUAL | typeof URGENT,
    onReleased?: () => void,
  ): boolean {
    if (this.#isStopped) return false;
    let bytes = PEER_FRAME_HEADER_BYTES;
    for (const part of parts) bytes += part.length;
    const { maxMessageBytes: max } = this.#context;
    if (bytes > max) {
      throw new AssertionError(`A message between nodes has at most ${max} bytes, has ${bytes}`);
    }
    const peer = this.#choose(this.#lanesOf(address), lane, bytes);
    const isTaken = peer.send(parts, bytes, onReleased);
    if (!isTaken) this.#onDropped();
    return isTaken;
  }

  #choose(lanes: Lanes, lane: typeof USUAL | typeof URGENT, bytes: number): OutgoingPeer {
    if (bytes > LARGE_MESSAGE_BYTES) return lanes[LARGE];
    if (lane === URGENT || !this.#context.hasBulkLane) return lanes[lane];
    const bulk = lanes[BULK];
    const nowMs = this.#context.clock.monotonicMs();
    if (bytes >= BULK_BYTES_MIN) {
      this.#bulkyMs.set(lanes, nowMs);
      bulk.open();
    }
    const idleMs = nowMs - (this.#bulkyMs.get(lanes) ?? -Infinity);
    // A long queue stays the only one, which keeps the peer's bound and the order.
    if (lanes[USUAL].queuedBytes > LARGE_MESSAGE_BYTES || !bulk.isReady) return lanes[USUAL];
    return idleMs < BULK_IDLE_MS || bulk.queuedBytes >= BULK_BYTES_MIN ? bulk : lanes[USUAL];
  }

  problemOf(address: string): WalrusError | null {
    const lanes = this.#outgoing.get(address);
    if (lanes === undefined || lanes.some(isReady)) return null;
    return lanes[USUAL].problem ?? lanes[URGENT].problem;
  }

  findOlderPeer(): WalrusError | null {
    const problems = [...this.#outgoing.keys()].map((address) => this.problemOf(address));
    return problems.find((problem) => problem?.details['peerVersion'] !== undefined) ?? null;
  }

  isRefusing(address: string): boolean {
    return this.problemOf(address)?.details['errno'] === 'ECONNREFUSED';
  }

  receivedBytes(address: string): number {
    return this.#outgoing.get(address)?.[USUAL].receivedBytes ?? 0;
  }

  reconnect(address: string): void {
    for (const lane of this.#outgoing.get(address) ?? []) lane.renew();
  }

  onMessage(receiver: (from: PeerIdentity, message: Uint8Array) => void): void {
    assert(this.#receiver === undefined, 'The peer transport has one receiver');
    this.#receiver = receiver;
  }

  /** Bytes that wait to be sent, of all peers. */
  queuedBytes(): number {
    let bytes = 0;
    for (const peer of [...this.#outgoing.values()].flat()) bytes += peer.queuedBytes;
    return bytes;
  }

  /** Connections of other nodes that have sent a valid hello. */
  connectionCount(): number {
    return this.#incoming.count;
  }

  /** Closes everything; later messages are dropped. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const peer of [...this.#outgoing.values()].flat()) peer.stop();
    this.#outgoing.clear();
    this.#incoming.stop();
    await this.#listener?.close();
  }

  #noteSource(address: string, sourceIp: string): void {
    const previous = this.#sourceIps.get(address) ?? sourceIp;
    this.#sourceIps.delete(address);
    this.#sourceIps.set(address, sourceIp);
    const [oldest = address] = this.#sourceIps.keys();
    if (this.#sourceIps.size > MAX_PEERS) this.#sourceIps.delete(oldest);
    if (previous === sourceIp) return;
    for (const lane of this.#outgoing.get(address) ?? []) lane.renew();
  }

  #lanesOf(address: string): Lanes {
    const known = this.#outgoing.get(address);
    if (known !== undefined) return known;
    if (this.#outgoing.size >= MAX_PEERS) this.#forgetOne();
    const trouble = new TroubleLog(this.#context.logger);
    const onFailed = (): void => {
      for (const each of lanes) each.siblingFailed();
    };
    const lane = (bulkSilenceMs?: number): OutgoingPeer =>
      new OutgoingPeer(address, this.#context, { trouble, onFailed, bulkSilenceMs });
    const lanes: Lanes = [lane(), lane(), lane(LARGE_SILENCE_MS), lane(BULK_SILENCE_MS)];
    this.#outgoing.set(address, lanes);
    return lanes;
  }

  /** Removes the oldest entry without a connection to make room. */
  #forgetOne(): void {
    const peers = [...this.#outgoing];
    const [address, lanes] = peers.find(([, each]) => !each.some(isReady)) ?? peers[0] ?? [];
    if (address === undefined || lanes === undefined) return;
    for (const lane of lanes) lane.stop();
    this.#outgoing.delete(address);
  }
}

function isReady(lane: OutgoingPeer): boolean {
  return lane.isReady;
}
