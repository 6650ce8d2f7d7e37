/**
 * Tells TLS from other protocols by the first bytes, and lets a connection pass when it is
 * encrypted, or plain. Those that do not get so far in time are closed; if there are too many of
 * them, the oldest, so that slow strangers keep nobody out. Handshakes begin in order, a few in
 * each turn, so a crowd gets in at a steady rate.
 *
 * This runs in whichever thread has the socket, and judges no certificate (tlsGate.ts).
 */
import type net from 'node:net';
import tls from 'node:tls';
import { concatBytes } from '../../../base/binary/bytes.ts';
import { tlsProblem } from '../../../base/certificates/tlsProblem.ts';
import { KeyedSemaphore, type Permit } from '../../../base/scheduling/keyedSemaphore.ts';
import { TURN_COST_MAX, WorkTurns } from '../../../base/scheduling/workTurns.ts';
import { DIALECT_BYTES_MAX, dialectOf } from '../../../protocol/dialect.ts';
import { memoryPressure } from '../../config/memoryLimit.ts';
import { resetSocket } from '../net/resetSocket.ts';
import { processMemory } from '../process/containerMemory.ts';
import { RealClock } from '../process/realClock.ts';
import type { TlsMaterialOptions } from './certificates.ts';
import { type PresentedCertificate, presentedBy } from './shownCertificate.ts';
import { WriteSlices } from './writeSlices.ts';

/** A handshake takes one or two milliseconds. */
const HANDSHAKE_COST = TURN_COST_MAX / 2;
/** A handshake takes as much memory as a connection, so fewer run at once while that is short. */
const SHORT_HANDSHAKE_COUNT_MAX = 128;

/** Plain data, so that it can be sent to a thread. */
export interface HandshakeSettings {
  readonly material: TlsMaterialOptions;
  readonly asksForCertificate: boolean;
  /** How long a connection may wait before its first bytes. */
  readonly silentMsMax: number;
  readonly passMsMax: number;
  /** How many connections may be on their way. */
  readonly waitingCountMax: number;
  /** Whether the port may have so many connections that it needs `CrowdLimits`. */
  readonly hasCrowds: boolean;
}

/** What the ports with many connections share in one thread. */
export interface CrowdLimits {
  readonly slices?: WriteSlices;
  readonly isMemoryShort?: () => boolean;
  /** How many threads divide each limit among them. */
  readonly shareCount?: number;
}

/** What a connection has shown. Plain data, too. */
export interface Passage {
  readonly isEncrypted: boolean;
  readonly certificate: PresentedCertificate | null;
}

export const NOT_ENCRYPTED: Passage = { isEncrypted: false, certificate: null };

/** @param first - What has been read from a plain connection. */
type Pass = (socket: net.Socket, passage: Passage, first: Uint8Array | null) => void;

interface Waiting {
  readonly socket: net.Socket;
  readonly timer: NodeJS.Timeout;
  readonly pass: Pass;
  permit?: Permit;
}

/** Returns one thread's part of a node's limits. */
export function crowdLimits(shareCount = 1): Required<CrowdLimits> {
  const memory = processMemory();
  const isMemoryShort = (): boolean => memoryPressure(memory) !== 'Low';
  return { slices: new WriteSlices(shareCount), isMemoryShort, shareCount };
}

export class TlsHandshakes {
  readonly #settings: HandshakeSettings;
  readonly #limits: CrowdLimits;
  readonly #shareCount: number;
  readonly #server: tls.Server;
  /** By the other end, the oldest first. A handshake counts from its beginning. */
  readonly #waiting = new Map<string, Waiting>();
  readonly #turns = new WorkTurns(new RealClock());
  readonly #handshakes: KeyedSemaphore;
  /** Of the last connection that closed here: its failure follows, and does not name it. */
  #closedAddress = '';

  constructor(
    settings: HandshakeSettings,
    limits: CrowdLimits,
    onFailure: (host: string, reason: string) => void,
  ) {
    this.#settings = settings;
    this.#limits = settings.hasCrowds ? limits : {};
    this.#shareCount = this.#limits.shareCount ?? 1;
    this.#handshakes = new KeyedSemaphore(Math.ceil(SHORT_HANDSHAKE_COUNT_MAX / this.#shareCount));
    // It never listens: connections are handed to it.
    this.#server = tls.createServer({
      ...settings.material,
      requestCert: settings.asksForCertificate,
      rejectUnauthorized: false, // the gate's rule decides, and the other end is told why
    });
    this.#server.on('secureConnection', (socket) => this.#onSecure(socket));
    this.#server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      const reason = tlsProblem(error) ?? error.message.trim();
      onFailure(socket.remoteAddress ?? this.#closedAddress, reason);
      socket.destroy();
    });
  }

  /** Later handshakes use this. */
  setMaterial(material: TlsMaterialOptions): void {
    this.#server.setSecureContext(material);
  }

  /** Takes a new connection, which must be paused, and calls back when it has passed. */
  admit(socket: net.Socket, pass: Pass): void {
    const { passMsMax, silentMsMax } = this.#settings;
    const waitingCountMax = this.#settings.waitingCountMax / this.#shareCount;
    const [oldest] = this.#waiting.size >= waitingCountMax ? this.#waiting.keys() : [];
    const evicted = oldest === undefined ? undefined : this.#leave(oldest);
    if (evicted !== undefined) resetSocket(evicted.socket);
    const key = keyOf(socket);
    const waitFor = (timeoutMs: number): void => {
      this.#leave(key);
      const timer = setTimeout(() => resetSocket(socket), timeoutMs);
      this.#waiting.set(key, { socket, timer, pass });
    };
    waitFor(silentMsMax);
    let first: Uint8Array = new Uint8Array(0);
    const onData = (chunk: Uint8Array): void => {
      first = first.length === 0 ? chunk : concatBytes([first, chunk]);
      const dialect = dialectOf(first.subarray(0, DIALECT_BYTES_MAX));
      if (dialect === null) return;
      socket.off('data', onData).off('end', onEnd);
      socket.pause();
      if (dialect === 'TLS') {
        waitFor(passMsMax);
        socket.unshift(first);
        socket.allowHalfOpen = false; // who sends no more gives the handshake up
        void this.#beginHandshake(socket);
        return;
      }
      socket.off('close', onClose).off('error', ignore);
      this.#leave(key);
      pass(socket, NOT_ENCRYPTED, first);
    };
    const onClose = (): void => {
      this.#closedAddress = socket.remoteAddress ?? '';
      if (this.#waiting.get(key)?.socket === socket) this.#leave(key);
    };
    const onEnd = (): void => void socket.destroy();
    socket.on('close', onClose).on('end', onEnd).on('error', ignore).on('data', onData);
    socket.resume();
  }

  async #beginHandshake(socket: net.Socket): Promise<void> {
    const turn = this.#turns.wait(true);
    if (turn !== null) await turn;
    if (socket.destroyed) return;
    this.#turns.charge(HANDSHAKE_COST);
    const waiting = this.#waiting.get(keyOf(socket));
    if (waiting !== undefined && this.#limits.isMemoryShort?.() === true) {
      waiting.permit = this.#handshakes.request();
      await waiting.permit.granted;
    }
    if (socket.writable) this.#server.emit('connection', socket);
  }

  /** Ends the connections that are on their way. */
  close(): void {
    for (const { socket } of this.#waiting.values()) resetSocket(socket);
  }

  #leave(key: string): Waiting | undefined {
    const waiting = this.#waiting.get(key);
    clearTimeout(waiting?.timer);
    waiting?.permit?.release();
    this.#waiting.delete(key);
    return waiting;
  }

  #onSecure(socket: tls.TLSSocket): void {
    const waiting = this.#leave(keyOf(socket));
    if (waiting === undefined) {
      socket.destroy(); // closed in the meantime
      return;
    }
    socket.allowHalfOpen = true;
    this.#limits.slices?.apply(socket);
    const certificate = this.#settings.asksForCertificate ? presentedBy(socket) : null;
    waiting.pass(socket, { isEncrypted: true, certificate }, null);
  }
}

/** The other end of a connection. Node does not say which connection a TLS socket was made for. */
function keyOf({ remoteAddress, remotePort, localAddress, localPort }: net.Socket): string {
  return `${remoteAddress ?? ''} ${remotePort ?? 0} ${localAddress ?? ''} ${localPort ?? 0}`;
}

function ignore(): void {
  // 'close' follows.
}
