/**
 * One client connection. Recognises the protocol from the first bytes, then passes everything to
 * the session for that protocol. Until then it is silent, and may have to give up its slot.
 */
import type { Timer } from '../../base/system/clock.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { ByteStream, StreamHandlers } from '../../base/system/network.ts';
import {
  CLIENT_MAGIC,
  DIALECT_BYTES_MAX,
  SILENT_MS_MAX,
  dialectOf,
  httpRefusal,
} from '../../protocol/dialect.ts';
import type { Dialect } from '../../protocol/dialect.ts';
import { encodeFailure } from '../../protocol/client/frames.ts';
import { encodeTextReply, failureText } from '../../protocol/text.ts';
import type { Principal, PrincipalOptions } from '../security/principal.ts';
import type { LocalClients } from '../services/admin/localClients.ts';
import type { Services } from '../services/services.ts';
import { isAdminHandshake } from './adminHandshake.ts';
import { BinarySession } from './binary/binarySession.ts';
import { ClientStream } from './clientStream.ts';
import { KafkaSession } from './kafka/kafkaSession.ts';
import type { NodeMemory } from './load/nodeMemory.ts';
import { TextSession } from './text/textSession.ts';
import type { Flusher } from './text/textSession.ts';

const HTTP_REJECTION = httpRefusal(
  'This is the client port of a Walrus node: it speaks its own protocols and that of Kafka, not HTTP.',
);
/** How long a connection that will be rejected may stay silent. */
const REJECTED_FIRST_BYTES_MS = 1_000;
/** How long a client may take to authenticate where it must. */
const LOGIN_MS_MAX = 60_000;
/** The correlation id of a response that belongs to no request: the connection ends. */
const NO_CORRELATION_ID = 0;
/** Alert, TLS 1.2, 2 bytes: fatal, handshake_failure. */
const TLS_REJECTION = Uint8Array.of(0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x28);

export interface SharedByConnections {
  readonly services: Services;
  readonly flusher: Flusher;
  readonly memory: NodeMemory;
  readonly clients: Pick<LocalClients, 'opened' | 'closed'>;
  principalOf(
    peer: Pick<ByteStream, 'remoteAddress' | 'security'>,
    options: PrincipalOptions,
  ): Principal;
}

export interface ConnectionOptions {
  /** null for the default listener. */
  readonly listener: string | null;
  /** Why it cannot be served, which it is told in its own protocol; null if it is served. */
  readonly refusal: WalrusError | null;
  /** Takes a reserved slot, if one is free. null unless that would lift the refusal. */
  readonly admitAdmin: ((connection: Connection) => boolean) | null;
  /** Its protocol is known. */
  onIdentified(connection: Connection): void;
  onClosed(connection: Connection): void;
}

/** One connection of a front end. */
export type Session = StreamHandlers & {
  readonly isIdle: boolean;
  /** Accepts nothing more, and ends once pending requests are answered. */
  finish(): void;
  /** Whether it still reads the requests of a login after `finish`. */
  readonly isInHandshake?: boolean;
  /** For a session that cannot always be reset: ends without answering pending requests. */
  abort?(): void;
  /** The client has to wait, for a quota or for memory. Tells it, if the protocol can. */
  onThrottled?(): void;
  /** For a session that outlives its stream: calls back once it has served all its requests. */
  whenServed?(callback: () => void): void;
};

export class Connection implements StreamHandlers {
  readonly #services: Services;
  readonly #flusher: Flusher;
  readonly #clients: SharedByConnections['clients'];
  readonly #stream: ClientStream;
  readonly #principal: Principal;
  readonly #options: ConnectionOptions;
  readonly #hasCertificateName: boolean;
  readonly #firstBytesTimer: Timer;
  #loginTimer: Timer | null = null;
  #first = new Uint8Array(0);
  #session: Session | null = null;
  #dialect: Dialect | null = null;
  #isRejected = false;

  constructor(shared: SharedByConnections, stream: ByteStream, options: ConnectionOptions) {
    const { services } = shared;
    this.#services = services;
    this.#flusher = shared.flusher;
    this.#clients = shared.clients;
    this.#principal = shared.principalOf(stream, {
      listener: options.listener,
      resumed: () => this.onDrain(),
      slowed: () => this.#session?.onThrottled?.(),
    });
    const { authenticator, caller, quota } = this.#principal;
    this.#stream = new ClientStream(shared.memory, stream, quota, {
      isUnauthenticated: () => authenticator.isOwed,
      deliver: (chunk) => this.onData(chunk),
      onReview: (isWaiting) => {
        if (isWaiting && this.#stream.pendingBytes === 0) this.#session?.onThrottled?.();
        this.onDrain();
      },
    });
    this.#options = options;
    this.#hasCertificateName = typeof stream.security?.certificateName === 'string';
    // A port rejects an encrypted connection only for its certificate.
    if (caller.isEncrypted && stream.refusal) authenticator.certificateRejected(stream.refusal);
    else if (this.#hasCertificateName && options.refusal === null) authenticator.byCertificate();
    authenticator.session.onExpiry(() => this.finish());
    const withinMs = options.refusal === null ? SILENT_MS_MAX : REJECTED_FIRST_BYTES_MS;
    this.#firstBytesTimer = services.context.clock.setTimer(withinMs, () => this.abort());
  }

  /** null until it is known. */
  get dialect(): Dialect | null {
    return this.#dialect;
  }

  /** Whether nothing is pending. */
  get isIdle(): boolean {
    return this.#stream.requests.spilledBytes === 0 && (this.#session?.isIdle ?? true);
  }

  /** The memory of replies that are not sent, and of a request that is arriving. */
  get transitBytes(): number {
    return this.#stream.transitBytes;
  }

  /** Accepts nothing more, and closes once pending requests are answered. */
  finish(): void {
    if (this.#session === null) this.end();
    else this.#stream.requests.whenDelivered(() => this.#session?.finish());
  }

  /** Closes without answering pending requests. */
  abort(): void {
    if (this.#session?.abort === undefined) this.#stream.reset();
    else this.#session.abort();
  }

  /** Closes once everything written has been sent. */
  end(): void {
    this.#stream.end();
  }

  onData(chunk: Uint8Array): void {
    if (this.#stream.requests.trySpill(chunk)) return;
    if (this.#session !== null) this.#pass(this.#session, chunk);
    else if (!this.#isRejected) this.#sniff(chunk);
  }

  #pass(session: Session, chunk: Uint8Array): void {
    const expiry = this.#principal.expiry();
    if (expiry !== null) {
      // With replies pending, the client would take the reason for one of them.
      if (session.isIdle && this.#dialect !== 'KAFKA') this.#rejectService(this.#dialect, expiry);
      session.finish();
      if (session.isInHandshake !== true) return;
    }
    // A Kafka session counts only the bytes of Produce requests.
    if (this.#dialect !== 'KAFKA') this.#stream.received(chunk.length);
    session.onData(chunk);
  }

  receiveBuffer(): Uint8Array | null {
    // Spilled bytes bypass the session, whose buffer goes back to the pool before the next read.
    if (this.#stream.requests.spilledBytes > 0) return null;
    return this.#session?.receiveBuffer?.() ?? null;
  }

  readsAfterEnd(): boolean {
    return this.#session?.readsAfterEnd?.() ?? false;
  }

  readBytesMax(): number {
    return this.#stream.requests.readBytesMax;
  }

  onDrain(): void {
    this.#stream.responses.update();
    this.#session?.onDrain();
  }

  onEnd(): void {
    this.#clients.closed(this.#principal); // a long poll may keep the connection open
    this.#stream.allowOrderlyEnd();
    if (this.#session === null) this.#stream.end();
    else this.#stream.requests.whenDelivered(() => this.#session?.onEnd?.());
  }

  onClose(error: Error | null): void {
    this.#stream.requests.whenDelivered(() => this.#close(error));
  }

  #close(error: Error | null): void {
    this.#firstBytesTimer.cancel();
    this.#loginTimer?.cancel();
    this.#principal.authenticator.session.end();
    this.#clients.closed(this.#principal);
    this.#stream.closed();
    this.#session?.onClose(error);
    const release = (): void => this.#options.onClosed(this);
    if (this.#session?.whenServed === undefined) release();
    else this.#session.whenServed(release);
  }

  #sniff(chunk: Uint8Array): void {
    let bytes = chunk;
    if (this.#first.length > 0) {
      bytes = new Uint8Array(this.#first.length + chunk.length);
      bytes.set(this.#first);
      bytes.set(chunk, this.#first.length);
    }
    const dialect = dialectOf(bytes.subarray(0, DIALECT_BYTES_MAX));
    const { refusal, admitAdmin } = this.#options;
    const isAdmin = dialect === 'BINARY' && admitAdmin !== null && isAdminHandshake(bytes);
    if (dialect === null || isAdmin === null) {
      this.#first = bytes.slice();
      return;
    }
    this.#first = new Uint8Array(0);
    this.#dialect = dialect;
    this.#firstBytesTimer.cancel();
    this.#options.onIdentified(this);
    if (dialect !== 'KAFKA') this.#stream.allowOrderlyEnd();
    if (refusal === null || (isAdmin && this.#enterAsAdmin())) this.#begin(dialect, bytes);
    else this.#rejectService(dialect, refusal);
  }

  #enterAsAdmin(): boolean {
    if (this.#options.admitAdmin?.(this) !== true) return false;
    if (this.#hasCertificateName) this.#principal.authenticator.byCertificate();
    return true;
  }

  #awaitLogin(): void {
    const { authenticator } = this.#principal;
    if (!authenticator.isOwed) return;
    this.#loginTimer = this.#services.context.clock.setTimer(LOGIN_MS_MAX, () => {
      if (authenticator.isOwed) this.#stream.reset();
    });
  }

  #begin(dialect: Dialect, bytes: Uint8Array): void {
    this.#awaitLogin();
    if (dialect !== 'HTTP' && dialect !== 'TLS')
      this.#clients.opened(this.#principal, dialect.toLowerCase());
    switch (dialect) {
      case 'TEXT':
        this.#session = new TextSession(
          { ...this.#services, flusher: this.#flusher },
          this.#stream,
          this.#principal,
        );
        this.#pass(this.#session, bytes);
        break;
      case 'BINARY':
        this.#session = new BinarySession(this.#services, this.#stream, this.#principal);
        if (bytes.length > CLIENT_MAGIC.length) {
          this.#pass(this.#session, bytes.subarray(CLIENT_MAGIC.length));
        }
        break;
      case 'KAFKA':
        this.#session = new KafkaSession(this.#services, this.#stream, this.#principal);
        this.#pass(this.#session, bytes);
        break;
      case 'HTTP':
        this.#reject(HTTP_REJECTION, dialect);
        break;
      case 'TLS':
        this.#reject(TLS_REJECTION, dialect);
        break;
    }
  }

  #rejectService(dialect: Dialect | null, refusal: WalrusError): void {
    const { metrics } = this.#services.context;
    if (dialect === 'TEXT') {
      metrics.failed('text', refusal.code);
      this.#writeAndEnd(encodeTextReply({ type: 'ERR', message: failureText(refusal) }));
    } else if (dialect === 'BINARY') {
      metrics.failed('binary', refusal.code);
      this.#writeAndEnd(...encodeFailure(NO_CORRELATION_ID, refusal));
    } else {
      if (refusal.code !== 'OVERLOADED') this.#stream.allowOrderlyEnd();
      this.#writeAndEnd();
    }
  }

  /** The last message on this connection. */
  #writeAndEnd(...parts: readonly Uint8Array[]): void {
    this.#isRejected = true;
    for (const part of parts) this.#stream.write(part);
    this.#stream.end();
  }

  #reject(reply: Uint8Array, dialect: Dialect): void {
    const { logger, metrics } = this.#services.context;
    logger.log('info', 'a connection uses a protocol that this port does not serve', {
      dialect,
      peer: this.#stream.remoteAddress,
    });
    metrics.failed('text', 'UNKNOWN_COMMAND');
    this.#writeAndEnd(reply.slice());
  }
}
