/**
 * One client connection. Recognises the protocol from the first bytes, then passes everything to
 * the session for that protocol. A connection that sends nothing, or whose protocol cannot be
 * recognised, is closed, because it would take the place of others.
 */
import type { Timer } from '../../base/clock.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { ByteStream, StreamHandlers } from '../../base/network.ts';
import { CLIENT_MAGIC, DIALECT_BYTES_MAX, dialectOf, httpRefusal } from '../../protocol/dialect.ts';
import type { Dialect } from '../../protocol/dialect.ts';
import { encodeFailure } from '../../protocol/client/frames.ts';
import { encodeTextReply, failureText } from '../../protocol/text.ts';
import { callerOf } from '../security/authorizer.ts';
import { Guard } from '../security/guard.ts';
import { BinarySession } from './binary/binarySession.ts';
import { ClientStream } from './clientStream.ts';
import type { DispatchServices } from './binary/dispatch.ts';
import type { KafkaServices } from './kafka/call.ts';
import { KafkaSession } from './kafka/kafkaSession.ts';
import { ConnectionQuota } from '../security/quotas/connectionQuota.ts';
import type { ServerContext } from '../start/serverContext.ts';
import { TextSession } from './text/textSession.ts';
import type { TextServices } from './text/textSession.ts';

const HTTP_REFUSAL = httpRefusal(
  'This is the client port of a Walrus node: it speaks its own protocols and that of Kafka, not HTTP.',
);
/** Within this time, a connection must have sent enough to recognise its protocol. */
export const FIRST_BYTES_MS = 10_000;
/** The same for a connection that will be refused. */
const REFUSED_FIRST_BYTES_MS = 1_000;
/** The correlation id of an answer that belongs to no request: the connection ends. */
const NO_CORRELATION_ID = 0;
/** Alert, TLS 1.2, 2 bytes: fatal, handshake_failure. */
const TLS_REFUSAL = Uint8Array.of(0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x28);

export interface ConnectionServices {
  readonly context: ServerContext;
  readonly text: TextServices;
  readonly binary: DispatchServices;
  readonly kafka: KafkaServices;
}

export interface ConnectionOptions {
  /** Why it cannot be served, which it is told in its own protocol; null if it is served. */
  readonly refusal: WalrusError | null;
  onClosed(connection: Connection): void;
}

type Session = StreamHandlers & {
  readonly isIdle: boolean;
  /** Accepts nothing more, and ends once pending requests are answered. */
  finish(): void;
  /** The user exceeds a limit, so the client has to wait. Tells it, if the protocol can. */
  onSlowed?(): void;
  /** For a session that outlives its stream: calls back once it has served all its requests. */
  whenServed?(callback: () => void): void;
};

export class Connection implements StreamHandlers {
  readonly #services: ConnectionServices;
  readonly #stream: ClientStream;
  readonly #guard: Guard;
  readonly #options: ConnectionOptions;
  readonly #firstBytesTimer: Timer;
  #first = new Uint8Array(0);
  #session: Session | null = null;
  #dialect: Dialect | null = null;
  #isRefused = false;

  constructor(services: ConnectionServices, stream: ByteStream, options: ConnectionOptions) {
    this.#services = services;
    const caller = callerOf(stream);
    const pace = new ConnectionQuota(services.context, caller, {
      resumed: () => this.onDrain(),
      slowed: () => this.#session?.onSlowed?.(),
    });
    this.#stream = new ClientStream(services.context, stream, pace);
    this.#guard = new Guard(services.context, caller, pace);
    this.#options = options;
    const hasName = typeof stream.security?.certificateName === 'string';
    // A port refuses an encrypted connection only for its certificate.
    if (caller.isEncrypted && stream.refusal) this.#guard.signIn.certificateRefused(stream.refusal);
    else if (hasName && options.refusal === null) this.#guard.signIn.byCertificate();
    const withinMs = options.refusal === null ? FIRST_BYTES_MS : REFUSED_FIRST_BYTES_MS;
    this.#firstBytesTimer = services.context.clock.setTimer(withinMs, () => stream.destroy());
  }

  /** null until it is known. */
  get dialect(): Dialect | null {
    return this.#dialect;
  }

  /** Whether nothing is pending. */
  get isIdle(): boolean {
    return this.#session?.isIdle ?? true;
  }

  /** Replies that are written but not sent. */
  get pendingBytes(): number {
    return this.#stream.pendingBytes;
  }

  /** Accepts nothing more, and closes once pending requests are answered. */
  finish(): void {
    if (this.#session === null) this.end();
    else this.#session.finish();
  }

  /** Closes once everything written has been sent. */
  end(): void {
    this.#stream.end();
  }

  onData(chunk: Uint8Array): void {
    if (this.#session !== null) this.#pass(this.#session, chunk);
    else if (!this.#isRefused) this.#sniff(chunk);
  }

  #pass(session: Session, chunk: Uint8Array): void {
    const expiry = this.#guard.expiry();
    if (expiry !== null) {
      // With replies pending, the client would take the reason for one of them.
      if (session.isIdle) this.#refuseService(this.#dialect, expiry);
      session.finish();
      return;
    }
    // A Kafka session counts only the bytes of Produce requests.
    if (this.#dialect !== 'KAFKA') this.#stream.received(chunk.length);
    session.onData(chunk);
  }

  onDrain(): void {
    this.#session?.onDrain();
  }

  onEnd(): void {
    if (this.#session === null) this.#stream.end();
    else this.#session.onEnd?.();
  }

  onClose(error: Error | null): void {
    this.#firstBytesTimer.cancel();
    this.#stream.closed();
    this.#session?.onClose(error);
    const release = (): void => this.#options.onClosed(this);
    if (this.#session?.whenServed === undefined) release();
    else this.#session.whenServed(release);
  }

  #sniff(chunk: Uint8Array): void {
    let bytes: Uint8Array = chunk;
    if (this.#first.length > 0) {
      bytes = new Uint8Array(this.#first.length + chunk.length);
      bytes.set(this.#first);
      bytes.set(chunk, this.#first.length);
    }
    const dialect = dialectOf(bytes.subarray(0, DIALECT_BYTES_MAX));
    if (dialect === null) {
      this.#first = bytes.slice();
      return;
    }
    this.#first = new Uint8Array(0);
    this.#dialect = dialect;
    this.#firstBytesTimer.cancel();
    const { refusal } = this.#options;
    if (refusal === null) this.#begin(dialect, bytes);
    else this.#refuseService(dialect, refusal);
  }

  #begin(dialect: Dialect, bytes: Uint8Array): void {
    switch (dialect) {
      case 'TEXT':
        this.#session = new TextSession(this.#services.text, this.#stream, this.#guard);
        this.#pass(this.#session, bytes);
        break;
      case 'BINARY':
        this.#session = new BinarySession(this.#services.binary, this.#stream, this.#guard);
        if (bytes.length > CLIENT_MAGIC.length) {
          this.#pass(this.#session, bytes.subarray(CLIENT_MAGIC.length));
        }
        break;
      case 'KAFKA':
        this.#session = new KafkaSession(this.#services.kafka, this.#stream, this.#guard);
        this.#pass(this.#session, bytes);
        break;
      case 'HTTP':
        this.#refuse(HTTP_REFUSAL, dialect);
        break;
      case 'TLS':
        this.#refuse(TLS_REFUSAL, dialect);
        break;
    }
  }

  #refuseService(dialect: Dialect | null, refusal: WalrusError): void {
    const { metrics } = this.#services.context;
    if (dialect === 'TEXT') {
      metrics.failed('text', refusal.code);
      this.#say(encodeTextReply({ type: 'ERR', message: failureText(refusal) }));
    } else if (dialect === 'BINARY') {
      metrics.failed('binary', refusal.code);
      this.#say(...encodeFailure(NO_CORRELATION_ID, refusal));
    } else {
      this.#say();
    }
  }

  /** The last message on this connection. */
  #say(...parts: readonly Uint8Array[]): void {
    this.#isRefused = true;
    for (const part of parts) this.#stream.write(part);
    this.#stream.end();
  }

  #refuse(reply: Uint8Array, dialect: Dialect): void {
    const { logger, metrics } = this.#services.context;
    logger.log('info', 'a connection uses a protocol that this port does not serve', {
      dialect,
      peer: this.#stream.remoteAddress,
    });
    metrics.failed('text', 'UNKNOWN_COMMAND');
    this.#say(reply.slice());
  }
}
