/** What the gatherer reads: over the client and HTTP ports for `doctor`, or between nodes. */
import type { Clock } from '../base/system/clock.ts';
import type { NodeDescription } from '../protocol/client/describeNodes.ts';
import type { MirroredTopics } from '../protocol/client/mirrors.ts';
import type { QueueDescription } from '../protocol/client/queues.ts';
import type { TransactionDescription } from '../protocol/client/transactions.ts';
import type {
  ClusterStatus,
  GroupStatus,
  NodeStatus,
  UpgradeStatus,
} from '../protocol/admin/types.ts';
import type { Facts, GroupFacts, NodeFacts } from './facts.ts';

/** A node as the cluster describes it. */
export type KnownNode = Pick<
  NodeFacts,
  | 'nodeId'
  | 'peerAddress'
  | 'clientAddress'
  | 'httpAddress'
  | 'version'
  | 'isAlive'
  | 'isVoter'
  | 'status'
>;

/** The result of contacting a node. */
export interface Probe {
  /** Whether clients can connect to it. */
  readonly isReachable: boolean;
  readonly answer: {
    /** An earlier release reports less. */
    readonly own: Partial<NodeStatus>;
    readonly isInOtherCluster: boolean;
    readonly clockAheadMs: number | null;
  } | null;
}

export interface GroupSource {
  listGroups(): Promise<readonly string[]>;
  describeConsumerGroup(group: string): Promise<{
    readonly offsets: readonly CommittedOffset[];
    readonly members?: GroupStatus['members'] | undefined;
  }>;
}

export interface QueueSource {
  listQueues(): Promise<readonly string[]>;
  describeQueue(group: string): Promise<QueueDescription>;
}

/** A missing field is unknown. */
interface CommittedOffset extends Pick<GroupFacts, 'behindMs' | 'isAbandoned'> {
  readonly topic: string;
  readonly partition: number;
  readonly isBelowStart?: boolean | undefined;
  readonly lag?: number | null | undefined;
  readonly unmovedMs?: number | null | undefined;
}

/** What needs a metadata leader. Each may be missing, or fail with a `WalrusError`. */
export interface RecordSources {
  /** For each of them. Default: their own timeouts. */
  readonly timeoutMs?: number;
  readonly groups?: GroupSource;
  readonly queues?: QueueSource;
  readonly transactions?: () => Promise<readonly TransactionDescription[]>;
  readonly mirrors?: () => Promise<MirroredTopics>;
  readonly nodes?: () => Promise<readonly Pick<NodeDescription, 'nodeId' | 'departure'>[]>;
  readonly highWatermark?: (topic: string, partition: number) => Promise<number>;
  /** Called only without a status. */
  readonly segments?: () => Promise<Facts['segments']>;
}

export interface FactSources {
  readonly clock: Clock;
  /** How many nodes, and how many groups, are asked at once. */
  readonly concurrency: number;
  /** What became of the first attempts to reach the cluster. */
  readonly contact: Pick<
    Facts,
    'addresses' | 'clientProblem' | 'clientErrorCode' | 'httpProblem' | 'statusProblem' | 'waiting'
  >;
  readonly status: ClusterStatus | null;
  /** What a client port tells, for when there is no status. */
  readonly fallback?:
    | { readonly leaderId: number | null; readonly nodes: readonly KnownNode[] }
    | undefined;
  readonly records: RecordSources;
  probe(node: KnownNode): Promise<Probe>;
  readonly upgrade: UpgradeStatus | null;
}
