/**
 * The cluster as one node sees it at one moment, for status and for decisions. The metadata leader
 * sees most, because every node sends it heartbeats. Plain data and look-ups; nothing waits here.
 */
import { nodeId } from '../../base/units.ts';
import type { NodeId, SegmentId } from '../../base/units.ts';
import { DAMAGED_IDS_MAX } from '../../protocol/peer/requests.ts';
import type { HeartbeatRequest } from '../../protocol/peer/requests.ts';
import type { Health } from '../peers/health/health.ts';
import { nodeOfServer, serverId } from '../raft/types.ts';
import type { Configuration, Member, RaftNode, RaftStatus, ServerId } from '../raft/types.ts';
import type { IndexedMetadata } from '../state/mutableMetadata.ts';
import { registeredDisk } from '../state/queries.ts';
import type { NodeRecord } from '../state/types.ts';
import { CAUGHT_UP_LAG_MAX } from './membership.ts';
import type { DiskStatus } from '../../protocol/admin/types.ts';
import type { DiskRanks } from './liveness/diskRanks.ts';
import type { Sessions } from './liveness/sessions.ts';
import type { SpreadFindings } from './placement/spreadSurvey.ts';

/** The state of a node. */
export interface MemberView {
  readonly record: NodeRecord;
  /**
   * It runs on its registered disk, and has not been silent for a session timeout. A new leader
   * may not have heard from it yet.
   */
  readonly isAlive: boolean;
  readonly isDraining: boolean;
  readonly isDiskWritable: boolean;
  readonly disk?: DiskStatus;
  readonly role: 'Voter' | 'Learner' | 'None';
  /**
   * It has the metadata, except for what is still on its way. False for a node that has not been
   * heard from yet.
   */
  readonly hasMetadata: boolean;
  /** Some of its replicas are incomplete, or do not keep up with their leaders. */
  readonly isCatchingUp: boolean;
  readonly incompleteCopies: number;
  readonly damagedSegmentIds: readonly SegmentId[];
}

export interface ClusterView {
  readonly metadata: IndexedMetadata;
  /** The Raft term. */
  readonly epoch: number;
  readonly leaderId: NodeId | null;
  /** From a leader that a majority has confirmed. */
  readonly isFresh: boolean;
  readonly voters: readonly ServerId[];
  readonly members: ReadonlyMap<NodeId, MemberView>;
  /** Only the metadata leader has it, once it has examined every segment. */
  readonly spread?: SpreadFindings | null;
  readonly health?: Pick<Health, 'degraded' | 'stalledLinks'>;
}

/** The view with this node's Raft status. */
export interface NodeView extends ClusterView {
  readonly raft: RaftStatus;
}

/** The parts of a node that a view is made from. */
export interface ViewSources {
  readonly metadata: { readonly state: IndexedMetadata };
  readonly raft: Pick<RaftNode, 'status'>;
  readonly health: Pick<Health, 'degraded' | 'stalledLinks'>;
  /** What the metadata leader has told this node. */
  readonly session: { readonly aliveNodeIds: ReadonlySet<NodeId> };
  readonly controller: {
    readonly sessions: Sessions;
    readonly disks: Pick<DiskRanks, 'statusOf'>;
    readonly mover: { readonly spread: SpreadFindings | null };
  };
}

/**
 * What this node knows about its cluster. The admin API, the metrics and both client protocols
 * answer from it.
 * @param from - `Heartbeats`: what the metadata leader sees; the caller has made sure that this
 *   node leads. `Memory`: what any node remembers; no decision may rest on it.
 */
export function clusterView(sources: ViewSources, from: 'Heartbeats' | 'Memory'): NodeView {
  const metadata = sources.metadata.state;
  const raft = sources.raft.status();
  const { currentTerm, leaderId, configuration } = raft;
  const isFresh = from === 'Heartbeats';
  const stateOf = isFresh
    ? heardState(sources.controller, raft)
    : ({ nodeId: id }: NodeRecord) => stateBy(null, sources.session.aliveNodeIds.has(id));
  const members = new Map<NodeId, MemberView>();
  for (const record of [...metadata.nodes.values()].sort((a, b) => a.nodeId - b.nodeId)) {
    const state = stateOf(record);
    const isAlive = state.isAlive && registeredDisk(metadata, record) !== undefined;
    members.set(record.nodeId, { record, ...state, isAlive, role: roleOf(record, configuration) });
  }
  return {
    metadata,
    epoch: currentTerm,
    leaderId: leaderId === null ? null : nodeId(nodeOfServer(leaderId)),
    isFresh,
    voters: configuration.voters.map(({ id }) => id),
    members,
    spread: isFresh ? sources.controller.mover.spread : null,
    health: sources.health,
    raft,
  };
}

type MemberState = Omit<MemberView, 'record' | 'role'>;

function heardState(
  { sessions, disks }: ViewSources['controller'],
  raft: RaftStatus,
): (record: NodeRecord) => MemberState {
  const behind = sessions.behindNodeIds();
  return (record) => {
    const beat = sessions.beatOf(record.nodeId);
    const disk = disks.statusOf(record.nodeId);
    return {
      ...(disk === undefined ? {} : { disk }),
      ...stateBy(beat, sessions.isAlive(record.nodeId)),
      hasMetadata:
        beat !== null && !sessions.isStuck(record.nodeId) && hasMetadata(raft, record, beat),
      isCatchingUp: beat?.isCatchingUp === true || behind.has(record.nodeId),
    };
  };
}

function stateBy(beat: HeartbeatRequest | null, isAlive: boolean): MemberState {
  return {
    isAlive,
    isDraining: beat?.isDraining ?? false,
    isDiskWritable: beat?.isDiskWritable ?? isAlive,
    hasMetadata: false,
    isCatchingUp: false,
    incompleteCopies: beat?.incompleteCopies ?? 0,
    damagedSegmentIds: beat?.damagedSegmentIds ?? [],
  };
}

function roleOf({ nodeId: id, diskId }: NodeRecord, raft: Configuration): MemberView['role'] {
  const isIn = (list: readonly Member[]): boolean =>
    list.some((member) => member.id === serverId(id, diskId));
  return isIn(raft.voters) ? 'Voter' : isIn(raft.learners) ? 'Learner' : 'None';
}

/** Whether its Raft log and its applied index are both close to the leader's. */
function hasMetadata(status: RaftStatus, record: NodeRecord, beat: HeartbeatRequest): boolean {
  const id = serverId(record.nodeId, record.diskId);
  if (beat.appliedIndex + CAUGHT_UP_LAG_MAX < status.commitIndex) return false;
  if (id === status.id) return true;
  const peer = status.progress.find((each) => each.id === id);
  return (
    peer !== undefined && peer.isActive && peer.matchIndex + CAUGHT_UP_LAG_MAX >= status.lastIndex
  );
}

/** Whether a node's copy may be damaged: it names a bounded number of them only. */
export function mayBeDamaged({ damagedSegmentIds }: MemberView, segmentId: SegmentId): boolean {
  return damagedSegmentIds.length >= DAMAGED_IDS_MAX || damagedSegmentIds.includes(segmentId);
}
