/**
 * Decides whether a node may be restarted now: the other nodes must still be able to elect,
 * acknowledge and serve. Pure; the metadata leader calls it with a view that a majority has just
 * confirmed. docs/reference/admin-api.md explains each reason.
 *
 * A restart never endangers acknowledged records, because they are durable. This is about
 * availability. So two kinds of restart are always allowed: of a node that is already down, because
 * the restart costs nothing and may bring it back; and of a node without which there would be no
 * redundancy anyway, because none was asked for (the only node, the only wanted voter, topics with
 * one replica). In that case, the verdict says what the restart costs.
 */
import type { NodeId } from '../../base/units.ts';
import type { RefusalReason, Verdict } from '../../protocol/admin/types.ts';
import { DAMAGED_IDS_MAX } from '../../protocol/peer/requests.ts';
import { majority } from '../raft/configuration.ts';
import { serverId } from '../raft/types.ts';
import { hasLostQuorum } from '../state/loss.ts';
import { isUnsealed, underReplicatedSegments } from '../state/queries.ts';
import type { SegmentRecord } from '../state/types.ts';
import { votersWanted } from '../state/voterCount.ts';
import { mayBeDamaged } from './clusterView.ts';
import type { ClusterView, MemberView } from './clusterView.ts';
import { replicationOf } from './liveness/failureDetector.ts';

/** The reason of a refusal, and the text for people. */
interface Refusal {
  readonly reason: RefusalReason;
  readonly message: string;
}

/** Decides whether a node that the metadata knows may be restarted. */
export function restartVerdict(view: ClusterView, node: MemberView): Verdict {
  const { epoch } = view;
  const { nodeId } = node.record;
  if (!node.isAlive) {
    const message = `Node ${nodeId} is already down, so a restart costs nothing`;
    return { isAllowed: true, epoch, message };
  }
  const refusal =
    whyNotVoters(view, nodeId) ??
    whyNotUnsealed(view, nodeId) ??
    whyNotSealed(view, node) ??
    whyNotOthers(view, nodeId);
  if (refusal !== null) return { isAllowed: false, epoch, ...refusal };
  return { isAllowed: true, epoch, message: costOf(view, nodeId) };
}

/** Nodes to rely on while another one is away: alive, with a writable disk. */
function isUp(member: MemberView | undefined): member is MemberView {
  return member !== undefined && member.isAlive && member.isDiskWritable;
}

/**
 * Whether the metadata cannot have a second voter. That is no fault: only one was asked for, or the
 * cluster has one or two nodes.
 */
function hasOneVoter({ metadata, voters }: ClusterView): boolean {
  return voters.length === 1 && votersWanted(metadata) === 1;
}

function whyNotVoters(view: ClusterView, restarted: NodeId): Refusal | null {
  if (hasOneVoter(view)) return null;
  const { voters, members } = view;
  let up = 0;
  for (const member of members.values()) {
    const { nodeId, diskId } = member.record;
    const isVoter = voters.includes(serverId(nodeId, diskId));
    if (isVoter && nodeId !== restarted && isUp(member) && member.hasMetadata) up += 1;
  }
  const needed = majority(voters.length);
  if (up >= needed) return null;
  const message = `Without node ${restarted}, ${up} of ${voters.length} voters would be up and caught up: ${needed} are needed`;
  return { reason: 'MetadataQuorum', message };
}

function* unsealedSegments({ metadata }: ClusterView): Iterable<SegmentRecord> {
  for (const ids of metadata.unsealedByLeader.values()) {
    for (const id of ids) {
      const segment = metadata.segments.get(id);
      if (segment !== undefined && isUnsealed(segment)) yield segment;
    }
  }
}

/** Members of a segment, without the restarted one, that are up and have their copy. */
function copiesUp(
  { members }: ClusterView,
  { segmentId, ensemble }: SegmentRecord,
  restarted: NodeId | null,
): number {
  let count = 0;
  for (const { nodeId, diskId } of ensemble) {
    const member = members.get(nodeId);
    if (nodeId === restarted || !isUp(member) || member.record.diskId !== diskId) continue;
    if (!mayBeDamaged(member, segmentId)) count += 1;
  }
  return count;
}

/** Whether an unsealed segment can continue, or be recovered, with the members that are up. */
export function hasAckQuorum(view: ClusterView, segment: SegmentRecord): boolean {
  return copiesUp(view, segment, null) >= segment.ackQuorum;
}

/** Whether a topic asks for this: its segments are on one disk, without redundancy. */
function isSingle({ metadata }: ClusterView, segment: SegmentRecord): boolean {
  return replicationOf(metadata, segment).replicas === 1;
}

function nameOf({ segmentId, topic, partition }: SegmentRecord): string {
  return `segment ${segmentId} (${topic}/${partition})`;
}

function whyNotUnsealed(view: ClusterView, restarted: NodeId): Refusal | null {
  for (const segment of unsealedSegments(view)) {
    const isOnlyHere = segment.ensemble.every(({ nodeId }) => nodeId === restarted);
    if (isOnlyHere && isSingle(view, segment)) continue;
    // No restart makes it worse, and it lasts until somebody accepts the loss.
    if (isSingle(view, segment) && hasLostQuorum(view.metadata, segment)) continue;
    const up = copiesUp(view, segment, restarted);
    if (up >= segment.ackQuorum) continue;
    const message = `Without node ${restarted}, ${up} members of ${nameOf(segment)} would be up: it needs ${segment.ackQuorum}`;
    return { reason: 'SegmentQuorum', message };
  }
  return null;
}

/**
 * For a sealed segment, one other complete copy is enough. If all copies are on registered disks
 * and none is damaged, there is one as long as no other node is down or catching up, and that is
 * checked in any case.
 */
function whyNotSealed(view: ClusterView, node: MemberView): Refusal | null {
  const { nodeId, diskId } = node.record;
  for (const segment of doubtfulSegments(view)) {
    const { segmentId, state, ensemble } = segment;
    const isHolder = ensemble.some((place) => place.diskId === diskId);
    if (state !== 'SEALED' || !isHolder || mayBeDamaged(node, segmentId)) continue;
    if (isSingle(view, segment) || copiesUp(view, segment, nodeId) > 0) continue;
    const message = `Node ${nodeId} has the only complete replica of ${nameOf(segment)} that is up`;
    return { reason: 'LastWholeCopy', message };
  }
  return null;
}

function* doubtfulSegments({ metadata, members }: ClusterView): Iterable<SegmentRecord> {
  yield* underReplicatedSegments(metadata);
  for (const { damagedSegmentIds } of members.values()) {
    for (const id of damagedSegmentIds) {
      const segment = metadata.segments.get(id);
      if (segment !== undefined) yield segment;
    }
  }
}

function whyNotOthers({ members }: ClusterView, restarted: NodeId): Refusal | null {
  for (const member of members.values()) {
    const { nodeId } = member.record;
    const problem = nodeId === restarted ? null : problemOf(member);
    if (problem === null) continue;
    return { reason: 'AnotherNodeIsDown', message: `Node ${nodeId} ${problem}` };
  }
  return null;
}

function problemOf(member: MemberView): string | null {
  if (!member.isAlive) return 'is down';
  if (!member.isDiskWritable) return 'has a failed disk';
  if (member.isDraining) return 'is draining';
  if (!member.hasMetadata) return 'may not have the metadata yet';
  if (member.damagedSegmentIds.length >= DAMAGED_IDS_MAX) return 'has many damaged replicas';
  return member.isCatchingUp ? 'is catching up: some of its replicas are incomplete' : null;
}

function costOf(view: ClusterView, nodeId: NodeId): string {
  const costs: string[] = [];
  if (view.members.size === 1)
    return `Node ${nodeId} is the only node: nothing is served while it restarts`;
  if (hasOneVoter(view) && view.leaderId === nodeId) {
    costs.push('it is the only voter: topics and leaders cannot change while it restarts');
  }
  const single = [...unsealedSegments(view)].filter(
    (segment) => isSingle(view, segment) && segment.ensemble[0]?.nodeId === nodeId,
  ).length;
  if (single > 0) {
    costs.push(
      `it leads ${single} partitions with replication factor 1: drain it first, so that other nodes take their writes`,
    );
  }
  return costs.join('; ');
}
