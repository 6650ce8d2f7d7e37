/**
 * Stands before a port that speaks TLS. It decides, by the port's settings, who a connection is and
 * whether it is refused, and counts them. That happens on the event loop, wherever the handshake
 * ran (tlsHandshakes.ts).
 */
import type net from 'node:net';
import { WalrusError } from '../../../base/errors.ts';
import { LogThrottle } from '../../../base/scheduling/logThrottle.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { Arrival, StreamStart } from '../net/tcpStream.ts';
import type { CertificateNamer } from './certificateUser.ts';
import type { Certificates } from './certificates.ts';
import { certificateOf } from './shownCertificate.ts';
import type { CertificateRule, ShownCertificate } from './shownCertificate.ts';
import { TlsHandshakes } from './tlsHandshakes.ts';
import type { CrowdLimits, HandshakeSettings, Passage } from './tlsHandshakes.ts';

/** The time for the handshake, and by default also for the first bytes. */
const PASS_MS_MAX = 10_000;
/** How many connections may be on their way through the gate. */
const WAITING_COUNT_MAX = 1_000;
/** The same on a client port, where a fleet reconnects at once. */
export const CLIENT_WAITING_COUNT_MAX = 4_096;
/** The shortest pause between two log lines about failed handshakes. */
const LOG_EVERY_MS = 10_000;

export interface TlsGateOptions extends CrowdLimits {
  readonly certificates: Certificates;
  /** What connections without TLS are told, which are refused then; null: they pass. */
  readonly plainRefusal: string | null;
  /** null: the other end is not asked for a certificate. */
  readonly rule: CertificateRule | null;
  /** Which CAs it trusts; by default, those of the nodes. */
  readonly clientCaFile?: string;
  /** Names the users of a client listener. */
  readonly userOf?: CertificateNamer;
  readonly logger: Logger;
  /** How long a connection may wait before its first bytes. */
  readonly silentMsMax?: number;
  readonly passMsMax?: number;
  readonly waitingCountMax?: number;
}

export class TlsGate {
  readonly #options: TlsGateOptions;
  readonly #handshakes: TlsHandshakes;
  #plainCount = 0;
  #plainTotal = 0;
  /** Of the handshakes. */
  #failureCount = 0;
  #loggedCount = 0;
  readonly #logThrottle = new LogThrottle(LOG_EVERY_MS);

  constructor(options: TlsGateOptions) {
    this.#options = options;
    this.#handshakes = new TlsHandshakes(this.#settings, options, (host, reason) =>
      this.noteFailure(host, reason),
    );
    options.certificates.onChanged(() => this.#handshakes.setMaterial(this.#settings.material));
  }

  /** Open connections that have passed without TLS. */
  get plainCount(): number {
    return this.#plainCount;
  }

  /** All connections that ever passed without TLS. */
  get plainTotal(): number {
    return this.#plainTotal;
  }

  /** Handshakes that have failed, or whose certificate the rule has refused. */
  get failureCount(): number {
    return this.#failureCount;
  }

  /** For handshakes in other threads: calls back now, and whenever the certificates change. */
  watchSettings(listener: (settings: HandshakeSettings) => void): void {
    listener(this.#settings);
    this.#options.certificates.onChanged(() => listener(this.#settings));
  }

  /** Takes a new connection, which must be paused, and calls back when it has passed. */
  admit(accepted: net.Socket, pass: (socket: net.Socket, arrival: Arrival) => void): void {
    this.#handshakes.admit(accepted, (socket, passage, first) => {
      pass(socket, { ...this.judge(passage, socket.remoteAddress ?? ''), first });
    });
  }

  /** Ends the connections that are on their way. */
  close(): void {
    this.#handshakes.close();
  }

  /** Decides about a connection that has passed its handshake, or needs none. */
  judge({ isEncrypted, certificate }: Passage, host: string): StreamStart {
    const { plainRefusal, rule, userOf = ({ name }: ShownCertificate) => name } = this.#options;
    if (!isEncrypted) {
      const refusal = plainRefusal === null ? null : new WalrusError('TLS_FAILED', plainRefusal);
      return { security: null, refusal };
    }
    const shown = certificate && certificateOf(certificate);
    const user = shown?.problem === null ? userOf(shown) : null;
    const [certificateName, unnamed] = user instanceof WalrusError ? [null, user] : [user, null];
    const refusal = rule?.(shown) ?? unnamed;
    if (refusal !== null) this.noteFailure(host, refusal.message);
    return { security: { certificateName }, refusal };
  }

  /**
   * An open connection without TLS is counted until the returned function is called. One that is
   * open only to be told of its refusal is not.
   */
  countPlain(): () => void {
    if (this.#options.plainRefusal !== null) return () => undefined;
    this.#plainCount += 1;
    this.#plainTotal += 1;
    return () => {
      this.#plainCount -= 1;
    };
  }

  /** A handshake has failed. */
  noteFailure(host: string, reason: string): void {
    this.#failureCount += 1;
    if (this.#logThrottle.allows(performance.now())) {
      this.#options.logger.log('info', 'The TLS handshake of a connection failed', {
        peer: host,
        reason,
        failures: this.#failureCount - this.#loggedCount,
      });
      this.#loggedCount = this.#failureCount;
    }
  }

  get #settings(): HandshakeSettings {
    const { certificates, clientCaFile = '', rule, slices, isMemoryShort } = this.#options;
    const { passMsMax = PASS_MS_MAX, waitingCountMax = WAITING_COUNT_MAX } = this.#options;
    return {
      material: certificates.materialTrusting(clientCaFile),
      asksForCertificate: rule !== null,
      silentMsMax: this.#options.silentMsMax ?? passMsMax,
      passMsMax,
      waitingCountMax,
      hasCrowds: slices !== undefined || isMemoryShort !== undefined,
    };
  }
}
