/**
 * Messages between simulated nodes. They can be delayed, lost, duplicated, reordered (through
 * different delays) and cut off, in one or both directions. It is deterministic: every fault is
 * drawn from the injected Random when a message is sent.
 */
import { concatBytes } from '../../base/binary/bytes.ts';
import type { PeerIdentity, PeerMembership, PeerTransport } from '../../base/system/network.ts';
import { chance } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { splitBundle } from '../../protocol/peer/bundle.ts';
import { MESSAGE_KIND, type MessageKind } from '../../protocol/peer/envelope.ts';
import { decodeRpcRequestHeader } from '../../protocol/peer/rpc.ts';
import { clusterMismatch } from '../peers/peerContext.ts';
import type { Scheduler } from './scheduler.ts';
import type { Ingress } from './simIngress.ts';
import type { SimProcess } from './simProcess.ts';

/** The possible faults. Probabilities are 0..1, times in virtual milliseconds. */
export interface NetworkFaults {
  readonly lossProbability: number;
  readonly duplicateProbability: number;
  /** Every message takes between `min` and `max`; a slow one up to `slowMs` more. */
  readonly delayMs: { readonly min: number; readonly max: number };
  readonly slowProbability: number;
  readonly slowMs: number;
  /** Only messages of this kind (`MESSAGE_KIND`) are slow; undefined: of any. */
  readonly slowKind?: number;
  /** Only messages to this address are slow; undefined: to any. */
  readonly slowTo?: string;
  /** Only requests with this key are slow, if they are not bundled; undefined: any message. */
  readonly slowApiKey?: number;
}

export const CALM_NETWORK: NetworkFaults = {
  lossProbability: 0,
  duplicateProbability: 0,
  delayMs: { min: 0.05, max: 0.3 },
  slowProbability: 0,
  slowMs: 0,
};

const PACKET_BYTES = 1400;

interface Endpoint {
  readonly identity: PeerIdentity;
  readonly process: SimProcess;
  membership?: PeerMembership;
  receive: (from: PeerIdentity, message: Uint8Array) => void;
}

function maySlow(
  { slowKind, slowTo, slowApiKey }: NetworkFaults,
  to: string,
  message: Uint8Array,
): boolean {
  if ((slowKind ?? message[0]) !== message[0] || (slowTo ?? to) !== to) return false;
  return slowApiKey === undefined || isRequest(message, slowApiKey);
}

function isRequest(message: Uint8Array, apiKey: number): boolean {
  return (
    message[0] === MESSAGE_KIND.RPC_REQUEST && decodeRpcRequestHeader(message).apiKey === apiKey
  );
}

export class SimNetwork {
  /** May be replaced at any time. */
  faults: NetworkFaults = CALM_NETWORK;
  /** By address: how much longer every message from or to it takes. */
  readonly distancesMs = new Map<string, number>();
  /** By receiver: a link with a limited bandwidth. */
  readonly ingresses = new Map<string, Ingress>();
  /** By sender: the API whose requests are lost. */
  readonly lostApiKeys = new Map<string, number>();
  /** `sentBytes` leaves out probes, which do not depend on the load. */
  readonly counts = { sent: 0, sentBytes: 0, lost: 0, duplicated: 0 };
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #endpoints = new Map<string, Endpoint>();
  /** By direction: the kinds of messages that still pass. */
  readonly #cut = new Map<string, readonly MessageKind[]>();
  /** By sender: the deliveries that wait for `heal`. */
  readonly #stalled = new Map<string, (() => void)[]>();
  #jammed: string | null = null;
  readonly #observe: (message: Uint8Array) => void;

  constructor(
    scheduler: Scheduler,
    random: Random,
    observe: (message: Uint8Array) => void = () => undefined,
  ) {
    this.#observe = observe;
    this.#scheduler = scheduler;
    this.#random = random;
  }

  /** The transport of one process. It replaces that of an earlier one at the same address. */
  attach(identity: PeerIdentity, process: SimProcess): PeerTransport {
    const endpoint: Endpoint = { identity, process, receive: () => undefined };
    this.#endpoints.set(identity.address, endpoint);
    const send = (to: string, message: Uint8Array, jammedBytesMax: number): void => {
      const isJammed = this.#jammed === to || this.#jammed === identity.address;
      if (isJammed && message.length > jammedBytesMax) this.counts.lost += 1;
      else if (process.isAlive) this.#send(endpoint, to, message);
    };
    return {
      sendUrgent: (address, parts) => {
        send(address, concatBytes(parts), PACKET_BYTES);
        return true;
      },
      send: (address, parts, onReleased) => {
        const message = concatBytes(parts);
        const delayMs = this.ingresses.get(address)?.carry(message.length, this.#scheduler.nowMs);
        if (delayMs === undefined) send(address, message, 0);
        else this.#scheduler.schedule(delayMs, () => send(address, message, 0));
        onReleased?.(); // the parts were copied
        return true;
      },
      isRefusing: (address) => this.#endpoints.get(address)?.process.isAlive === false,
      setMembership: (membership) => {
        endpoint.membership = membership;
      },
      onMessage: (receiver) => {
        endpoint.receive = receiver;
      },
    };
  }

  /** Messages from one address to another are lost until `heal`, except for some kinds. */
  cut(from: string, to: string, except: readonly MessageKind[] = []): void {
    this.#cut.set(`${from} ${to}`, except);
  }

  /** Cuts an address off from all others, both ways. */
  isolate(address: string): void {
    for (const other of this.#endpoints.keys()) {
      if (other === address) continue;
      this.cut(address, other);
      this.cut(other, address);
    }
  }

  /**
   * Full-size packets from and to an address are lost until `heal`. That blocks its connections for
   * records, so only small urgent messages pass.
   */
  jam(address: string): void {
    this.#jammed = address;
  }

  /** Holds back the messages from an address until everything is healed, as TCP may. */
  stall(from: string): void {
    this.#stalled.getOrInsert(from, []);
  }

  /** Repairs one direction, or everything. */
  heal(from?: string, to?: string): void {
    if (from !== undefined && to !== undefined) {
      this.#cut.delete(`${from} ${to}`);
      return;
    }
    this.#cut.clear();
    this.#jammed = null;
    const held = [...this.#stalled.values()].flat();
    this.#stalled.clear();
    for (const send of held) send();
  }

  #isCut(from: string, to: string, message: Uint8Array): boolean {
    const lostKey = this.lostApiKeys.get(from);
    if (lostKey !== undefined && isRequest(message, lostKey)) return true;
    return this.#cut.get(`${from} ${to}`)?.every((kind) => kind !== message[0]) ?? false;
  }

  /** Whether a fault depends on the kind of a message, so that a bundle has no common fate. */
  #tellsKinds(from: string, to: string): boolean {
    return this.faults.slowKind !== undefined || this.#cut.has(`${from} ${to}`);
  }

  #send(from: Endpoint, to: string, message: Uint8Array): void {
    const held = this.#stalled.get(from.identity.address);
    if (held !== undefined) {
      held.push(() => this.#send(from, to, message));
      return;
    }
    if (message[0] === MESSAGE_KIND.BUNDLE && this.#tellsKinds(from.identity.address, to)) {
      for (const each of splitBundle(message)) this.#send(from, to, each);
      return;
    }
    this.counts.sent += 1;
    if (message[0] !== MESSAGE_KIND.PROBE) this.counts.sentBytes += message.length;
    const isLost = chance(this.#random, this.faults.lossProbability);
    if (isLost || this.#isCut(from.identity.address, to, message)) {
      this.counts.lost += 1;
      return;
    }
    this.#deliverLater(from, to, message);
    if (chance(this.#random, this.faults.duplicateProbability)) {
      this.counts.duplicated += 1;
      this.#deliverLater(from, to, message);
    }
  }

  #deliverLater(sender: Endpoint, to: string, message: Uint8Array): void {
    const from = sender.identity;
    const { delayMs, slowProbability, slowMs } = this.faults;
    let delay = delayMs.min + this.#fraction() * (delayMs.max - delayMs.min);
    if (maySlow(this.faults, to, message) && chance(this.#random, slowProbability))
      delay += this.#fraction() * slowMs;
    delay += (this.distancesMs.get(from.address) ?? 0) + (this.distancesMs.get(to) ?? 0);
    this.#scheduler.schedule(delay, () => {
      const endpoint = this.#endpoints.get(to);
      // A cut also affects messages in flight.
      if (endpoint === undefined || this.#isCut(from.address, to, message)) return;
      // Uses a separate buffer that is overwritten afterwards, so that a view which is used too
      // long is noticed.
      endpoint.process.enter(() => {
        if (!shakeHands(sender, endpoint)) return;
        const view = message.slice();
        this.#observe(view);
        endpoint.receive(from, view);
        view.fill(0xdb);
      });
    });
  }

  #fraction(): number {
    return this.#random.uint32() / 2 ** 32;
  }
}

/**
 * As in the real handshake, nodes of different clusters learn only each other's id and standing.
 */
function shakeHands(sender: Endpoint, receiver: Endpoint): boolean {
  const from = sender.membership;
  const to = receiver.membership;
  if (from === undefined || to === undefined) return true;
  const theirs = from.clusterId();
  const ours = to.clusterId();
  if (clusterMismatch(ours, theirs, sender.identity.address) === null) return true;
  const refusal = { clusterId: ours, address: receiver.identity.address, standing: to.standing() };
  to.onMismatch({ clusterId: theirs, address: sender.identity.address, standing: null });
  sender.process.enter(() => from.onMismatch(refusal));
  return false;
}
