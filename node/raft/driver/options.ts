/** What a driver needs, and its limits. */
import type { Clock } from '../../../base/system/clock.ts';
import type { QueuedDisk } from '../../../base/system/diskQueue.ts';
import type { WalrusError } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { Random } from '../../../base/system/random.ts';
import { MIB } from '../../../base/units.ts';
import { DEFAULT_SEGMENT_BYTES } from '../log/raftLog.ts';
import type { RaftOptions } from '../raft.ts';
import type { Configuration, Member, ServerId, StateMachine } from '../types.ts';

/** Settings that have defaults. */
export interface RaftDriverSettings {
  readonly tickMs: number;
  /** A snapshot is taken after this many log entries, or bytes of them. */
  readonly snapshotThresholdEntries: number;
  readonly snapshotThresholdBytes: number;
  /** Proposals that are not settled. More are refused with OVERLOADED. */
  readonly proposalsMax: number;
  readonly proposalBytesMax: number;
  /** The largest command. A larger one is refused with TOO_LARGE. */
  readonly commandBytesMax: number;
  /** Commands written and sent together. */
  readonly batchBytesMax: number;
  /** Reads that are not settled. */
  readonly readsMax: number;
  /** How long a read waits before it gives up with TIMED_OUT. */
  readonly readTimeoutMs: number;
  readonly segmentBytes: number;
}

export const DEFAULT_DRIVER_SETTINGS: RaftDriverSettings = {
  tickMs: 50,
  snapshotThresholdEntries: 10_000,
  snapshotThresholdBytes: 16 * MIB,
  proposalsMax: 100_000,
  proposalBytesMax: 64 * MIB,
  // A topic's 10,000 partitions with five replicas each take 1.7 MB.
  commandBytesMax: 2 * MIB,
  batchBytesMax: 4 * MIB,
  readsMax: 100_000,
  readTimeoutMs: 5000,
  segmentBytes: DEFAULT_SEGMENT_BYTES,
};

export interface RaftDriverOptions {
  readonly id: ServerId;
  /** The address at which peers reach this server. It is part of every message. */
  readonly address: string;
  /**
   * The first configuration of a new cluster, the same on every server that starts with one; null
   * for a server that joins. Used only when the directory holds no log yet.
   */
  readonly bootstrap: Configuration | null;
  /** This server is known to have had entries, so an empty log is refused (I3). */
  readonly hasHistory: boolean;
  readonly disk: QueuedDisk;
  readonly directory: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly stateMachine: StateMachine;
  readonly logger: Logger;
  /** Sends a message, as parts of one frame. May lose, delay, repeat and reorder it. */
  readonly send: (to: Member, parts: readonly Uint8Array[]) => void;
  /** The disk has failed or is damaged, and the server has stopped permanently. */
  readonly onFatal: (error: WalrusError) => void;
  /** How much longer starved servers may be silent. Default: 0. */
  readonly graceTicks?: () => number;
  readonly settings?: Partial<RaftDriverSettings>;
  readonly raftOptions?: Partial<RaftOptions>;
}
