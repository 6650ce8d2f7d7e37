/**
 * The responses to `STATE t` and `METRICS`: the ancestor's field names, in JSON
 * (docs/reference/protocol.md).
 */
import type { TextMetrics, TextTopicState } from '../../../protocol/text.ts';
import { nodeOfServer } from '../../raft/types.ts';
import type { RaftStatus } from '../../raft/types.ts';
import type { RaftView } from '../../services/clusterService.ts';
import type { SegmentStatus, TopicView } from '../../services/topicView.ts';
import type { SegmentRecord } from '../../state/types.ts';

/** Sealed segments that STATE lists at most: the newest. */
const SEGMENT_COUNT_MAX = 10_000;

interface PartitionState extends TextTopicState {
  readonly partition: number;
}

/**
 * `STATE` of a topic; with several partitions the first one's fields, and all of them in
 * `partitions`.
 */
export async function topicState(topic: Pick<TopicView, 'find' | 'segments'>): Promise<string> {
  const partitions = (await topic.find()).partitions.map((_, partition) => {
    const segments = topic.segments(partition, SEGMENT_COUNT_MAX);
    return { ...partitionState(segments, partition), damaged_copies: damagedOf(segments) };
  });
  // A topic has at least one partition.
  return JSON.stringify(partitions.length > 1 ? { ...partitions[0], partitions } : partitions[0]);
}

/** The nodes with a damaged replica, by segment. */
function damagedOf(segments: readonly SegmentStatus[]): Record<string, readonly number[]> {
  const damaged = segments.filter(({ damagedNodes }) => damagedNodes.length > 0);
  return Object.fromEntries(damaged.map((each) => [each.segmentId, each.damagedNodes]));
}

function partitionState(
  segments: readonly SegmentRecord[],
  partition: number,
): Omit<PartitionState, 'damaged_copies'> {
  const current = segments.at(-1);
  const sealed: Record<string, number> = {};
  const leaders: Record<string, number> = {};
  for (const { segmentId, endOffset, baseOffset, leader } of segments) {
    if (endOffset !== null) sealed[segmentId] = endOffset - baseOffset;
    leaders[segmentId] = leader.nodeId;
  }
  return {
    current_segment: current?.segmentId ?? 0,
    leader_node: current?.leader.nodeId ?? 0,
    last_sealed_entry_offset: current?.baseOffset ?? 0,
    sealed_segments: sealed,
    segment_leaders: leaders,
    partition,
  };
}

const STATES = {
  Follower: 'Follower',
  PreCandidate: 'Candidate',
  Candidate: 'Candidate',
  Leader: 'Leader',
  Learner: 'Learner',
} as const;

/** `METRICS`: the metadata's Raft group as this node sees it. */
export function raftMetrics({ raft, leaderId, nodes }: RaftView): string {
  const { voters, learners } = raft.configuration;
  const members = [...voters, ...learners].map(({ id, address }) => [
    String(nodeOfServer(id)),
    { address: nodes.get(nodeOfServer(id) as never)?.peerAddress ?? address },
  ]);
  const metrics: TextMetrics = {
    id: nodeOfServer(raft.id),
    current_term: raft.currentTerm,
    state: STATES[raft.role],
    current_leader: leaderId,
    last_log_index: raft.lastIndex,
    last_applied: { index: raft.lastApplied },
    membership_config: {
      membership: {
        configs: [voters.map(({ id }) => nodeOfServer(id))],
        nodes: Object.fromEntries(members) as Record<string, unknown>,
      },
    },
    replication: raft.role === 'Leader' ? replicationOf(raft) : null,
  };
  return JSON.stringify(metrics);
}

function replicationOf(status: RaftStatus): Record<string, { index: number }> {
  const reached = status.progress.map(({ id, matchIndex }): [string, { index: number }] => [
    String(nodeOfServer(id)),
    { index: matchIndex },
  ]);
  return { ...Object.fromEntries(reached), [nodeOfServer(status.id)]: { index: status.lastIndex } };
}
