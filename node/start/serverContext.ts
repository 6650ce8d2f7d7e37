/** What all parts of the client server share: the node's parts, its limits, and its metrics. */
import type { BufferPool } from '../../base/bufferPool.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/log.ts';
import type { Random } from '../../base/random.ts';
import type { ScramMath } from '../../protocol/scram.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { NodeParts } from './nodeParts.ts';
import type { Authorizer, AccessOptions } from '../security/authorizer.ts';
import type { AuditLog } from '../security/auditLog.ts';
import type { Passwords } from '../security/passwords.ts';
import type { UserQuotas } from '../security/quotas/userQuotas.ts';

export interface ServerLimits {
  /** Clients connected at once. */
  readonly maxConnections: number;
  readonly maxFrameBytes: number;
  /** The memory for requests and replies of one connection. */
  readonly maxConnectionInFlightBytes: number;
  /** The same for all connections together. Beyond it, writes get OVERLOADED. */
  readonly maxNodeInFlightBytes: number;
  /** The largest batch, also decompressed, that the node's memory allows. Default: 64 MiB. */
  readonly maxBatchBytes?: number;
  readonly maxFetchBytes: number;
  /** When a request without a time of its own fails with TIMED_OUT. */
  readonly requestTimeoutMs: number;
  /** How long an idle group keeps its offsets. Default: 0, forever. */
  readonly groupRetentionMs?: number;
  /** Whether Kafka clients may create topics by requesting their metadata. Default: false. */
  readonly autoCreateTopics?: boolean;
}

/** Who may do what. Without it, everybody may do everything, and nobody can sign in. */
export interface SecurityOptions extends AccessOptions {
  readonly scram: ScramMath;
  readonly random: Random;
  readonly audit: AuditLog;
}

export interface ServerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly buffers: BufferPool;
  readonly limits: ServerLimits;
  readonly softwareVersion: string;
  readonly security?: SecurityOptions;
}

/** The bytes of pending requests and replies of this node's clients. */
export class Budget {
  inFlightBytes = 0;
  /** What requests that have not come whole take beyond the memory of their connections. */
  excessBytes = 0;
  readonly #limitBytes: number;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  get isExhausted(): boolean {
    return this.inFlightBytes >= this.#limitBytes;
  }
}

export interface ServerContext extends ServerOptions {
  /** Reports a bug, something that must never happen, to the owner of the process. */
  onBug(bug: unknown): void;
  readonly parts: NodeParts;
  readonly budget: Budget;
  readonly access: Authorizer;
  readonly paces: UserQuotas;
  /** null: nobody can sign in with one. */
  readonly passwords: Passwords | null;
}

/** The message for clients while the node has too many requests pending. */
export const OVERLOADED_MESSAGE =
  'overloaded: this node has too many requests under way, slow down and try again';
