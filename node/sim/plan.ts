/** What a run consists of: its nodes, topics, clients and faults. `drawPlan.ts` draws it. */
import type { RaftDriverSettings } from '../raft/driver/options.ts';
import type { ClusterConfig } from '../state/types.ts';
import type { ScenarioKind } from './scenarios.ts';
import type { NetworkFaults } from './simNetwork.ts';
import { type SimStorage } from './simStorage.ts';
import type { StreamFaults } from './simStreams.ts';

/** Kinds of faults, with how likely a run has them. */
export const FAULT_PROBABILITIES = {
  /** kill -9, and a start on the same disk. */
  kill: 0.6,
  /** Power failure: unsynced writes are lost or torn. */
  powerFailure: 0.6,
  /** SIGSTOP for up to some seconds. */
  pause: 0.4,
  /** A node cut off from the others, both ways. */
  isolate: 0.4,
  /** Messages in one direction between two nodes are lost. */
  oneWayCut: 0.3,
  clockJump: 0.3,
  slowDisk: 0.3,
  fullDisk: 0.2,
  /**
   * The data directory is emptied while the node is down. Then the disk is declared lost and
   * replaced. Once per run.
   */
  loseDisk: 0.25,
  /** A disk is put back to an earlier state. It is refused, then replaced. Once per run. */
  rollBackDisk: 0.1,
  /** A bit flips anywhere on one disk. Once per run. */
  rot: 0.15,
  /**
   * From some time on, every sync fails. The disk becomes read-only and is replaced. Once per run.
   */
  failSyncs: 0.1,
} as const;

export type FaultKind = keyof typeof FAULT_PROBABILITIES;

/** Faults that cost a disk. R=3/W=2 survives one of them, so a run has at most one. */
export const DISK_LOSSES: readonly FaultKind[] = ['loseDisk', 'rollBackDisk', 'rot', 'failSyncs'];

export interface RunPlan {
  readonly nodeCount: number;
  /** How many nodes form the cluster before the others join. Default: all. */
  readonly firstNodeCount?: number;
  readonly moves?: { readonly costFactor: number };
  readonly topicCount: number;
  readonly partitionsPerTopic: number;
  /** R=5/W=3 instead of the default. */
  readonly isFiveFold: boolean;
  /** R=1/W=1 for the first topic: whatever costs it a copy loses records. */
  readonly isFirstSingle: boolean;
  readonly windowMax: number;
  /** Of the text client; 0 for none. */
  readonly putCount: number;
  /** Of each producer of the client library; 0 for none. */
  readonly libraryCount: number;
  /** Batches of the Kafka producer without idempotence; 0 for none. */
  readonly pipelinedCount: number;
  /** Of each teller of the bank, which uses transactions and compaction; 0 for no bank. */
  readonly transferCount: number;
  /** Whether the bank also has a teller whose partitions join its transactions late. */
  readonly hasLateTeller: boolean;
  /** Members of a group share the partitions of the first topic. */
  readonly hasGroup: boolean;
  readonly streams: StreamFaults;
  readonly producersPerTopic: number;
  readonly recordsPerProducer: number;
  /**
   * The longest pause between two batches of a producer. With a longer pause, more faults overlap
   * in a run.
   */
  readonly paceMs: number;
  readonly config: ClusterConfig;
  readonly raft: Partial<RaftDriverSettings>;
  readonly storage: SimStorage;
  readonly network: NetworkFaults;
  readonly faults: readonly FaultKind[];
  readonly scenarios: readonly ScenarioKind[];
  /** Of a topic that deletes its old records; 0: there is none. */
  readonly retentionMs: number;
  /** All machines lose power once everything is done, before the logs are read. */
  readonly endsWithPowerFailure: boolean;
  /** Between two faults. */
  readonly faultIntervalMs: { readonly min: number; readonly max: number };
  /** How long one lasts. */
  readonly faultDurationMs: { readonly min: number; readonly max: number };
}

/** The topic settings that differ from the defaults. */
export function replicationOf(plan: RunPlan): { replicas?: number; ackQuorum?: number } {
  return plan.isFiveFold ? { replicas: 5, ackQuorum: 3 } : {};
}
