/** What all parts of the client server share: the node's parts, its limits, and its metrics. */
import type { BufferPool } from '../../base/binary/bufferPool.ts';
import type { WorkTurns } from '../../base/scheduling/workTurns.ts';
import type { SchemaEngine } from '../../base/schemas/engine.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { Logger } from '../../base/system/log.ts';
import type { ScratchFile } from '../../base/system/scratchFile.ts';
import type { Recompressor } from '../../protocol/compression/recompress.ts';
import type { Inspector } from '../../protocol/producedBatch.ts';
import type { ProcessMemory } from '../config/memoryLimit.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { TrafficMeter } from '../metrics/trafficMeter.ts';
import type { BoundName } from '../../doctor/findings/bounds.ts';
import type { SmallWriters } from '../peers/health/smallWriters.ts';
import type { NodeParts } from '../start/nodeParts.ts';

export interface ServerLimits {
  /** Clients connected at once. */
  readonly maxConnections: number;
  readonly maxFrameBytes: number;
  /** The memory for requests and replies of one connection. */
  readonly maxConnectionInFlightBytes: number;
  /** The memory for the requests of all connections, and as much for their responses. */
  readonly maxNodeInFlightBytes: number;
  /** Default: `maxNodeInFlightBytes`. */
  readonly maxKafkaRequestBytes?: number;
  /** Near its limit, new connections are rejected. */
  readonly processMemory?: ProcessMemory;
  /** The largest batch, also decompressed, that the node's memory allows. Default: 64 MiB. */
  readonly maxBatchBytes?: number;
  readonly maxFetchBytes: number;
  /** When a request without a time of its own fails with TIMED_OUT. */
  readonly requestTimeoutMs: number;
  /** How long an idle group keeps its offsets. Default: 0, forever. */
  readonly groupRetentionMs?: number;
  /** The delay of an empty classic group's first rebalance. Default: 1 s. */
  readonly groupInitialDelayMs?: number;
  /** The shortest session timeout of a Kafka client in a classic group. Default: 6 s. */
  readonly groupMinSessionMs?: number;
  /** For topics without `message.timestamp.after.max.ms`. Default: no limit. */
  readonly timestampAheadMsMax?: number | undefined;
  /** The longest timeout of a transaction. Default: 15 minutes. */
  readonly transactionMaxTimeoutMs?: number;
  /** Whether Kafka clients may create topics by requesting their metadata. Default: false. */
  readonly autoCreateTopics?: boolean;
  /** Of a Kafka client's topic that names no count. Default: 1. */
  readonly defaultPartitions?: number;
  /** The lowest replication factor that a client may request. Default: 1. */
  readonly minReplicationFactor?: number;
  /** Whether leadership also rotates where Kafka clients write most. Default: false. */
  readonly alwaysRotateLeaders?: boolean;
  /** Whether Kafka clients are sent to a partition's new leader. Default: true. */
  readonly redirectKafkaClients?: boolean;
}

export interface ServerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly buffers: BufferPool;
  readonly scratch: ScratchFile;
  readonly limits: ServerLimits;
  /** Without one, as in the simulator, batches are recompressed in a later turn. */
  readonly recompressor?: Recompressor;
  /** Without one, the event loop reads the records of compressed batches. */
  readonly inspector?: Inspector | undefined;
  /** Without one, the schema registry is off. */
  readonly schemaEngine?: SchemaEngine | undefined;
  readonly softwareVersion: string;
}

/** The bytes of pending requests and replies of this node's clients. */
export class Budget {
  inFlightBytes = 0;
  /** What the fetch sessions of Kafka clients take. It has its own limit. */
  fetchSessionBytes = 0;
  readonly #limitBytes: number;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  get isExhausted(): boolean {
    return this.inFlightBytes >= this.#limitBytes;
  }
}

/** What front ends get. They reach the cluster only through the services. */
export interface FrontendContext extends ServerOptions {
  /** Reports a bug, something that must never happen, to the owner of the process. */
  onBug(bug: unknown): void;
  /** Tells `walrus doctor` that a bound was reached. */
  noteBound(name: BoundName): void;
  /** The disk space that records can spare. */
  freeDiskBytes(): number;
  readonly smallWriters: SmallWriters;
  readonly budget: Budget;
  readonly turns: WorkTurns;
}

interface SharedContext extends FrontendContext {
  readonly traffic: TrafficMeter;
  /** Tells whether a quota or the node's load may be why a client (`host:port`) is silent. */
  readonly quotas: { isThrottled(address: string): boolean };
}

/** What a service gets: of the node's parts, only those that it names. */
export type ServerContext<Part extends keyof NodeParts = never> = SharedContext &
  Pick<NodeParts, Part>;

/** The message for clients while the node has too many requests pending. */
export const OVERLOADED_MESSAGE =
  'overloaded: this node has too many requests in flight, slow down and try again';
