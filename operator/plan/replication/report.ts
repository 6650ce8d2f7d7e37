/** The metadata leader's report on replicas, in one form for nodes of every release. */
import { NO_RECORDS, rangesText, replicationStateOf } from '../../../protocol/admin/replication.ts';
import type { RecordSet, ReplicationStatus } from '../../../protocol/admin/replication.ts';
import type { ClusterStatus, MemberStatus } from '../../../protocol/admin/types.ts';

/** A `DiskRisk`. Its `irreplaceable` is null if the nodes are too old to report that. */
interface Risk {
  readonly diskId: string;
  readonly irreplaceable: RecordSet | null;
  readonly unreplicated?: number;
  readonly areOthersComplete: boolean;
  readonly isHostRedundant?: boolean;
}

export interface Report extends Omit<ReplicationStatus, 'disks'> {
  readonly disks: readonly Risk[];
}

/** Returns null unless the status comes from a leader that a majority has just confirmed. */
export function reportOf(status: ClusterStatus | null): Report | null {
  if (status?.leader.isFresh !== true) return null;
  return status.replication ?? estimate(status);
}

/** Nodes up to release 0.5.0 only count ensembles. Any doubt counts as a missing replica. */
function estimate({ nodes, segments, replicasMax = 1 }: ClusterStatus): Report {
  const isComplete = (node: MemberStatus): boolean =>
    node.isAlive && node.isCaughtUp && node.incompleteReplicas === 0;
  const areComplete = (others: readonly MemberStatus[]): boolean => {
    if (!others.every(isComplete)) return false;
    if (segments.underReplicated === 0) return true;
    // With too few nodes, new segments always lack a replica. Every node should then hold every
    // segment, so one with fewer replicas than another is still being refilled.
    const counts = new Set(others.map(({ replicas }) => replicas));
    return others.length < replicasMax && counts.size === 1;
  };
  const underReplicated = Math.max(segments.underReplicated, segments.degraded ?? 0);
  const unreportedNodes = nodes.filter((node) => !isComplete(node)).map(({ nodeId }) => nodeId);
  const otherwise = unreportedNodes.length > 0 ? 'Unknown' : 'Complete';
  return {
    state: underReplicated > 0 ? 'UnderReplicated' : otherwise,
    underReplicated,
    rebuilding: nodes.every(({ isAlive }) => isAlive) ? underReplicated : 0,
    rebuildingBytes: 0,
    remainingMs: null,
    offline: NO_RECORDS,
    lost: NO_RECORDS,
    unreportedNodes,
    disks: nodes.map(({ diskId }) => ({
      diskId,
      irreplaceable: null,
      areOthersComplete: areComplete(nodes.filter((node) => node.diskId !== diskId)),
    })),
  };
}

function riskOf(status: ClusterStatus | null, diskId: string): Risk | undefined {
  return reportOf(status)?.disks.find((disk) => disk.diskId === diskId);
}

/** Whether a disk, or any disk, holds records of a topic with one replica. */
export function hasSoleReplicas(status: ClusterStatus | null, diskId?: string): boolean {
  const { disks = [] } = reportOf(status) ?? {};
  return disks.some(
    (disk) => (diskId ?? disk.diskId) === disk.diskId && (disk.unreplicated ?? 0) > 0,
  );
}

/**
 * Returns the status as if topics with one replica were neither at risk nor lost. Waiting cannot
 * bring their records back, so they must not keep the other topics from healing (ADR 0391).
 */
export function ofReplicatedTopics(status: ClusterStatus | null): ClusterStatus | null {
  if (status?.replication === undefined) return status;
  const disks = status.replication.disks.map((disk) =>
    disk.irreplaceable.segments === disk.unreplicated
      ? { ...disk, irreplaceable: NO_RECORDS }
      : disk,
  );
  return { ...status, replication: { ...withoutLostUnreplicated(status.replication), disks } };
}

function withoutLostUnreplicated(report: ReplicationStatus): ReplicationStatus {
  if (report.lost.segments !== report.lostUnreplicated) return report;
  const underReplicated = report.underReplicated - report.lostUnreplicated;
  const rest = { ...report, underReplicated, lost: NO_RECORDS };
  return { ...rest, state: replicationStateOf(rest) };
}

/**
 * Whether the other disks are known to hold every record of the replicated topics at least once.
 */
export function isCoveredByOthers(status: ClusterStatus | null, diskId: string): boolean {
  const risk = riskOf(ofReplicatedTopics(status), diskId);
  return risk?.irreplaceable?.segments === 0 && reportOf(status)?.unreportedNodes.length === 0;
}

/**
 * Says why the cluster cannot spare a disk; null if it can.
 * @param isByHost - The other nodes of its host may be missing too.
 */
export function whyNeeded(
  status: ClusterStatus | null,
  diskId: string,
  isByHost = false,
): string | null {
  const risk = riskOf(status, diskId);
  if (risk === undefined) return 'no metadata leader reports what it holds';
  if ((risk.irreplaceable?.segments ?? 0) > 0)
    return 'it may hold the last replica of some records';
  if (isByHost && risk.isHostRedundant === true) return null;
  return risk.areOthersComplete ? null : 'other nodes lack replicas';
}

/** Says in a sentence what giving up a disk would destroy. */
export function costOfLosing(status: ClusterStatus | null, diskId: string): string {
  const records = riskOf(status, diskId)?.irreplaceable ?? null;
  if (records === null) {
    return `Giving up the disk may destroy records: check with walrus cluster mark-disk-lost ${diskId}`;
  }
  if (records.segments === 0) return 'Giving up the disk would destroy no records';
  return `Giving up the disk would destroy the last known replica of ${rangesText(records)}`;
}
