/**
 * What the event loop and an I/O thread tell each other. A record's id names a stream, and a
 * position counts the bytes of one direction of that stream.
 */
import type net from 'node:net';
import type { ErrorCode, WalrusError } from '../../../../base/errors.ts';
import { KIB } from '../../../../base/units.ts';
import type { TlsMaterialOptions } from '../../tls/certificates.ts';
import type { HandshakeSettings, Passage } from '../../tls/tlsHandshakes.ts';
import type { Channel } from './channel.ts';

/** What a thread may read from a new connection before the event loop has heard of it. */
export const FIRST_CREDIT_BYTES = 16 * KIB;
/** A socket takes a buffer of this size for its next read before there is credit. */
export const GRANT_BYTES_MIN = FIRST_CREDIT_BYTES / 2;

/** From the event loop. */
export const COMMAND = {
  /** Connects as the value, a `Dial`, says. */
  CONNECT: 1,
  /** Allows reading up to position `a`. */
  CREDIT: 2,
  /** The `c` bytes from position `a` on belong at offset `b` of the region. */
  READ_INTO: 3,
  /** Sends the record's bytes. */
  WRITE: 4,
  /** Sends `b` bytes from offset `a` of the region. */
  WRITE_FROM: 5,
  REPORT_PROGRESS: 6,
  END: 7,
  DESTROY: 8,
  RESET: 9,
  /** Ends the thread. */
  STOP: 10,
} as const;

/** From a thread. */
export const REPORT = {
  /** A connection has passed its port's handshake. The value is an `Arrived`. */
  ARRIVED: 1,
  /** The value is a `HandshakeFailure`. */
  HANDSHAKE_FAILED: 2,
  OPENED: 3,
  /** The record has the next bytes. */
  DATA: 4,
  /** The next `a` bytes are where READ_INTO wanted them, and their checksums are noted. */
  FILLED: 5,
  /** The operating system has taken everything up to position `a`. */
  SENT: 6,
  /** The counts of `sendProgress` and `receiveProgress`, in `a` and `b`. */
  PROGRESS: 7,
  /** The other end sends no more. */
  ENDED: 8,
  /** The thread no longer uses anything of the stream. The value is a `ClonedError`, or null. */
  CLOSED: 9,
} as const;

export type Command = (typeof COMMAND)[keyof typeof COMMAND];
export type Report = (typeof REPORT)[keyof typeof REPORT];
export type LoopChannel = Channel<Command, Report>;
export type ThreadChannel = Channel<Report, Command>;

export interface Dial {
  readonly address: string;
  /** As `ConnectHandlers.bulkSilenceMs`. */
  readonly silenceMs: number;
  /** null: without TLS. */
  readonly material: TlsMaterialOptions | null;
}

export interface Arrived {
  readonly portId: number;
  /** The other end as `host:port`. */
  readonly address: string;
  readonly passage: Passage;
}

export interface HandshakeFailure {
  readonly portId: number;
  readonly host: string;
  readonly reason: string;
}

export interface ClonedError {
  readonly code: ErrorCode;
  readonly message: string;
  readonly details: WalrusError['details'];
}

export interface IoWorkerData {
  readonly region: SharedArrayBuffer;
  readonly checksumNotes: Int32Array;
  readonly commands: SharedArrayBuffer;
  readonly reports: SharedArrayBuffer;
  /** The threads divide the limits of handshakes among them. */
  readonly threadCount: number;
}

/** Only a message can carry a socket, so ports use messages too. null says: read the channel. */
export type PortMessage =
  | { readonly type: 'Secure'; readonly portId: number; readonly settings: HandshakeSettings }
  | { readonly type: 'Take'; readonly portId: number; readonly socket: net.Socket }
  | { readonly type: 'Close'; readonly portId: number }
  | null;
