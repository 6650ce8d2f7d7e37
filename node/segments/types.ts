/** What the client port needs from the segments that this node leads, and from its session. */
import type { SharedBytes } from '../../base/binary/bufferPool.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { NodeId, SegmentId } from '../../base/units.ts';
import type { AckLevel, AppendCallback } from '../replication/pendingAppends.ts';
import type { StatusLookup } from '../state/availability.ts';
import type { SegmentRecord } from '../state/types.ts';

/** `Opening` includes a segment that this node's metadata does not have yet. */
export type LeaderStage = 'Opening' | 'Open' | 'Closed';

/** The leader's side of this node's segments, as the server sees it. */
export interface SegmentAppender {
  /**
   * Appends a record batch to an open segment that this node leads. The batch is changed in place
   * and valid during the call only.
   * @param done - Called once. NOT_LEADER names the leader in `details.leader` (node id) if it is
   *   known. Retriable errors mean that this call did not append the batch; after TIMED_OUT, it is
   *   unknown.
   */
  append(partition: AppendTarget, batch: Uint8Array, acks: AckLevel, done: AppendCallback): void;
  /** Whether a segment that this process is to lead accepts appends. */
  stageOf(segmentId: SegmentId): LeaderStage;
  /** Calls back whenever a segment has become `Open`. */
  onLeading(listener: () => void): void;
  /** What keeps a partition from storing what was appended here; null if nothing is known. */
  obstacleOf(partition: { readonly topic: string; readonly partition: number }): WalrusError | null;
  /** Segments that this node leads at the moment. */
  readonly ledSegmentIds: readonly SegmentId[];
}

/**
 * Runs before a segment that this node leads is closed, and before its successor can serve (shared
 * cursors).
 */
export type BeforeClose = (segment: SegmentRecord) => Promise<void>;

/** A node's session with the metadata leader. */
export interface NodeSession {
  /**
   * Whether this node may acknowledge writes now (docs/internals/design.md, write lease): as far as
   * clocks can tell, no other node has taken its place without its knowledge.
   */
  readonly isFresh: boolean;
  /** Nodes that are alive, according to the metadata leader's last answer. */
  readonly aliveNodeIds: ReadonlySet<NodeId>;
  /**
   * Those of them that neither drain nor have a failed disk, and so can take over from another
   * node.
   */
  readonly stayingNodeIds: ReadonlySet<NodeId>;
  /** What advertised leaders follow: the metadata's record, or these sets while it lags. */
  readonly statusOf: StatusLookup;
  /** Calls back whenever these sets have changed, or whether `statusOf` follows them. */
  onLiveness(listener: () => void): void;
  /** The nodes whose copy of a segment is damaged, according to the same answer. */
  damagedNodes(segmentId: SegmentId): readonly NodeId[];
  /** Why the node was refused. It must stop serving and end. */
  readonly refusal: WalrusError | null;
}

/** Where a batch goes. */
export interface AppendTarget {
  readonly topic: string;
  readonly partition: number;
  /** It comes from a mirror worker, and keeps its offset. */
  readonly isMirrored?: boolean;
  /** As for `SegmentLeader.append`. */
  readonly shared?: SharedBytes | undefined;
}
