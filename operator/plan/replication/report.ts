/** The metadata leader's report on replicas, and what it says about each disk. */
import { walrusCommand } from '../../../base/text/printedCommand.ts';
import { NO_RECORDS, rangesText, replicationStateOf } from '../../../protocol/admin/replication.ts';
import type { DiskRisk, ReplicationStatus } from '../../../protocol/admin/replication.ts';
import type { ClusterStatus } from '../../../protocol/admin/types.ts';

/** Returns null unless the status comes from a leader that a majority has just confirmed. */
export function reportOf(status: ClusterStatus | null): ReplicationStatus | null {
  return status?.leader.isFresh === true ? (status.replication ?? null) : null;
}

function riskOf(status: ClusterStatus | null, diskId: string): DiskRisk | undefined {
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
  return risk?.irreplaceable.segments === 0 && reportOf(status)?.unreportedNodes.length === 0;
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
  if (risk.irreplaceable.segments > 0) return 'it may hold the last replica of some records';
  if (isByHost && risk.isHostRedundant === true) return null;
  return risk.areOthersComplete ? null : 'other nodes lack replicas';
}

/** Says in a sentence what giving up a disk would destroy. */
export function costOfLosing(status: ClusterStatus | null, diskId: string): string {
  const records = riskOf(status, diskId)?.irreplaceable ?? null;
  if (records === null) {
    return `Giving up the disk may destroy records: check with ${walrusCommand('cluster mark-disk-lost', [diskId])}`;
  }
  if (records.segments === 0) return 'Giving up the disk would destroy no records';
  return `Giving up the disk would destroy the last known replica of ${rangesText(records)}`;
}
