/** Connections from other nodes to this one. Checks their hello, then passes on their messages. */
import { assertDefined } from '../../base/assert.ts';
import type { Timer } from '../../base/system/clock.ts';
import { WalrusError } from '../../base/errors.ts';
import type { ByteStream, PeerIdentity, StreamHandlers } from '../../base/system/network.ts';
import { encodeFailure } from '../../protocol/client/frames.ts';
import { DIALECT_BYTES_MAX, dialectOf, httpRefusal } from '../../protocol/dialect.ts';
import { FrameDecoder } from '../../protocol/frame.ts';
import {
  HELLO_FRAME_LIMIT_BYTES,
  LARGE_MESSAGE_BYTES,
  MESSAGE_KIND,
  PEER_PROTOCOL_VERSION,
  decodeHello,
  encodeHelloAnswer,
  encodePeerFrame,
  isHello,
  openPeerFrame,
} from '../../protocol/peer/envelope.ts';
import type { PeerHello } from '../../protocol/peer/envelope.ts';
import { decodeProof, encodeChallenge, encodeProof } from '../../protocol/peer/challenge.ts';
import { encodeReceipt } from '../../protocol/peer/receipt.ts';
import { encodeTextReply, failureText } from '../../protocol/text.ts';
import { HELLO_TIMEOUT_MS, TroubleLog, clusterMismatch, versionMismatch } from './peerContext.ts';
import type { PeerContext } from './peerContext.ts';
import { ReceiptSender } from './receipts.ts';

const WRONG_PORT = 'This is the peer port of a Walrus node: give its client port, 9091 by default';
/** The correlation id of an answer to no request, before the connection closes. */
const NO_CORRELATION_ID = 0;
/** The most incoming connections at once, including those of strangers. */
const MAX_INCOMING = 1024;

export interface IncomingListener {
  onHello(from: PeerIdentity, sourceIp: string): void;
  onMessage(from: PeerIdentity, message: Uint8Array): void;
  /** Bytes have arrived on a connection that may carry records. */
  onBytes(from: PeerIdentity, count: number): void;
}

interface Connection {
  readonly stream: ByteStream;
  readonly receipts: ReceiptSender;
  /** Nothing has arrived yet. */
  isNew: boolean;
  /**
   * The name for the log: the host until the peer has sent its address, because the port differs at
   * every retry.
   */
  name: string;
  /** Limits the time until the hello has arrived. */
  timer: Timer | undefined;
  from: PeerIdentity | undefined;
  hello?: PeerHello;
  /** The nonce that it has been sent. */
  challenge?: Uint8Array;
  isProven?: boolean;
  carriesRaft?: boolean;
}

export class IncomingPeers {
  readonly #context: PeerContext;
  readonly #listener: IncomingListener;
  readonly #trouble: TroubleLog;
  readonly #connections = new Set<Connection>();

  constructor(context: PeerContext, listener: IncomingListener) {
    this.#context = context;
    this.#listener = listener;
    this.#trouble = new TroubleLog(context.logger);
  }

  /** Peers that have sent a valid hello. */
  get count(): number {
    let count = 0;
    for (const { from } of this.#connections) if (from !== undefined) count += 1;
    return count;
  }

  accept(stream: ByteStream): StreamHandlers {
    const name = sourceIpOf(stream);
    const receipts = new ReceiptSender(this.#context.clock, (receivedBytes) => {
      send(stream, encodeReceipt(receivedBytes));
    });
    const connection: Connection = {
      stream,
      receipts,
      isNew: true,
      name,
      timer: undefined,
      from: undefined,
    };
    if (this.#connections.size >= MAX_INCOMING) stream.destroy();
    else this.#connections.add(connection);
    const helloMs = HELLO_TIMEOUT_MS + this.#context.graceMs();
    connection.timer = this.#context.clock.setTimer(helloMs, () => {
      stream.destroy();
    });
    const decoder = new FrameDecoder({
      maxFrameBytes: HELLO_FRAME_LIMIT_BYTES,
      trustedBytes: LARGE_MESSAGE_BYTES,
      what: 'peer message',
      pool: this.#context.buffers,
      onFrame: (frame) => {
        this.#onFrame(connection, decoder, frame);
      },
    });
    return {
      receiveBuffer: () => decoder.receiveBuffer,
      onData: (chunk) => {
        const dialect = connection.isNew ? dialectOf(chunk.subarray(0, DIALECT_BYTES_MAX)) : null;
        if (dialect === 'BINARY' || dialect === 'HTTP') {
          this.#refuseClient(connection, decoder, dialect);
          return;
        }
        connection.isNew = false;
        if (stream.refusal) {
          this.#refuse(connection, decoder, stream.refusal);
          return;
        }
        if (connection.from !== undefined && connection.carriesRaft !== true)
          this.#listener.onBytes(connection.from, chunk.length);
        receipts.noteReceived(chunk.length);
        const error = decoder.push(chunk);
        if (error !== null) this.#refuse(connection, decoder, error);
      },
      onDrain: () => undefined,
      onClose: () => {
        connection.timer?.cancel();
        receipts.stop();
        decoder.stop();
        this.#connections.delete(connection);
      },
    };
  }

  /** As PeerTransport. */
  dropForeignPeers(): void {
    for (const { stream, hello, from } of this.#connections) {
      if (hello === undefined || from === undefined) continue;
      const { clusterId } = this.#context.local();
      if (clusterMismatch(clusterId, hello.clusterId, hello.address) !== null) stream.destroy();
    }
  }

  stop(): void {
    for (const { stream } of this.#connections) stream.destroy();
  }

  #onFrame(connection: Connection, decoder: FrameDecoder, frame: Uint8Array): void {
    let message: Uint8Array | undefined;
    try {
      if (connection.from !== undefined) message = openPeerFrame(frame);
      else if (this.#onHandshake(connection, decoder, frame)) this.#welcome(connection, decoder);
    } catch (error) {
      if (!(error instanceof WalrusError)) throw error;
      this.#refuse(connection, decoder, error);
    }
    // Outside of the try block: an error of the receiver is not the sender's fault.
    if (message === undefined || connection.from === undefined) return;
    if (message[0] === MESSAGE_KIND.RAFT) connection.carriesRaft = true;
    if (message[0] === MESSAGE_KIND.RECEIPT) connection.receipts.start();
    else this.#listener.onMessage(connection.from, message);
  }

  /** @returns whether the peer has sent all that it has to. */
  #onHandshake(connection: Connection, decoder: FrameDecoder, frame: Uint8Array): boolean {
    const { authenticator } = this.#context;
    const { stream, hello, challenge } = connection;
    if (hello !== undefined && challenge !== undefined) {
      const proof = decodeProof(frame);
      if (proof === null) throw new WalrusError('MALFORMED', 'A peer has ignored its challenge');
      const transcript = { hello, challenge, nonce: proof.nonce };
      connection.isProven = authenticator.verify('connecting', transcript, proof);
      if (connection.isProven)
        send(stream, encodeProof(authenticator.prove('accepting', transcript)));
      return true;
    }
    if (!isHello(frame)) {
      this.#refuseClient(connection, decoder, 'TEXT');
      return false;
    }
    connection.hello = decodeHello(frame);
    connection.name = connection.hello.address;
    const tooOld = versionMismatch(this.#context.local(), connection.hello);
    if (tooOld !== null) throw tooOld;
    const nonce = authenticator.challenge();
    if (nonce === null) return true;
    connection.challenge = nonce;
    send(stream, encodeChallenge(nonce));
    return false;
  }

  /** A stranger is refused first: a hello with another generation can make this node give way. */
  #welcome(connection: Connection, decoder: FrameDecoder): void {
    const hello = assertDefined(connection.hello, 'A handshake begins with a hello');
    const refusal =
      connection.isProven === true ? null : this.#context.authenticator.refusalOf(hello.address);
    if (refusal !== null) throw refusal;
    const local = this.#context.local();
    const mismatch = clusterMismatch(local.clusterId, hello.clusterId, hello.address);
    if (mismatch !== null) {
      const details = { ...mismatch.details, ...this.#context.standing() };
      const { clusterId, address } = hello;
      this.#context.onMismatch({ clusterId, address, standing: null });
      throw new WalrusError(mismatch.code, mismatch.message, { details });
    }
    const { nodeId, address } = hello;
    connection.from = { nodeId, address };
    connection.timer?.cancel();
    decoder.setMaxFrameBytes(this.#context.maxMessageBytes);
    send(
      connection.stream,
      encodeHelloAnswer({ protocolVersion: PEER_PROTOCOL_VERSION, ...local }),
    );
    this.#trouble.clear(connection.name);
    this.#listener.onHello(connection.from, sourceIpOf(connection.stream));
  }

  /** Tells a client, in its own protocol, that this is the wrong port. */
  #refuseClient(
    { stream, name }: Connection,
    decoder: FrameDecoder,
    dialect: 'BINARY' | 'HTTP' | 'TEXT',
  ): void {
    decoder.stop();
    const error = new WalrusError('MALFORMED', WRONG_PORT);
    this.#trouble.report(
      name,
      'Something that is not a Walrus node has connected to the peer port',
      error,
    );
    for (const part of refusalIn(dialect, error)) stream.write(part);
    stream.end();
  }

  /** Tells the other side the reason if it has not been greeted yet, and closes. */
  #refuse(connection: Connection, decoder: FrameDecoder, error: WalrusError): void {
    const { stream, from, name } = connection;
    decoder.stop();
    this.#trouble.report(name, 'A peer connection was rejected', error);
    if (from !== undefined) {
      stream.destroy();
      return;
    }
    send(stream, encodeHelloAnswer(error));
    stream.end();
  }
}

function send(stream: ByteStream, payload: Uint8Array): void {
  for (const part of encodePeerFrame([payload])) stream.write(part);
}

function sourceIpOf({ remoteAddress }: ByteStream): string {
  return remoteAddress.slice(0, remoteAddress.lastIndexOf(':'));
}

function refusalIn(dialect: 'BINARY' | 'HTTP' | 'TEXT', error: WalrusError): readonly Uint8Array[] {
  switch (dialect) {
    case 'BINARY':
      return encodeFailure(NO_CORRELATION_ID, error);
    case 'HTTP':
      return [httpRefusal(error.message)];
    case 'TEXT':
      return [encodeTextReply({ type: 'ERR', message: failureText(error) })];
  }
}
