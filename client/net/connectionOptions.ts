/** The settings and callbacks of a connection. */
import type { WalrusError } from '../../base/errors.ts';
import type { HandshakeResponse } from '../../protocol/client/handshake.ts';
import type { Credentials } from './credentials.ts';

export interface ConnectionOptions {
  /** `host:port`. */
  readonly address: string;
  readonly clientName: string;
  /** Authenticates before any request is sent. */
  readonly credentials?: Credentials | undefined;
  /** The time for connecting and the handshake together, in ms. */
  readonly connectTimeoutMs: number;
  /** The largest request that a topic allows, which may exceed the limit in the handshake. */
  readonly topicFrameBytes?: () => number;
  /** Returns why the node must not be used, or null. Called before and after authentication. */
  readonly objection?: (node: HandshakeResponse) => WalrusError | null;
  /** Called once, when the connection is over. */
  readonly onClosed: (error: WalrusError) => void;
  readonly onOpen: (node: HandshakeResponse) => void;
  /** Called after `onClosed`, if the node has stopped responding altogether. */
  readonly onSilent?: () => void;
  /** Called each time that the node reports that it is degraded or cut off. */
  readonly onUnwell?: () => void;
}
