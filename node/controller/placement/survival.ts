/** Whether the cluster would survive the loss of any one zone or host. Pure. */
import type {
  DomainKind,
  DomainStatus,
  FailureDomains,
} from '../../../protocol/admin/failureDomains.ts';
import { majority } from '../../raft/configuration.ts';
import { registeredDisk, segmentsLedBy } from '../../state/queries.ts';
import type { ReplicaPlace } from '../../state/types.ts';
import type { ClusterView } from '../clusterView.ts';
import { Dependencies, domainName } from './dependencies.ts';
import { replicationOf } from '../liveness/failureDetector.ts';
import { locationOf } from './failureDomains.ts';
import type { Location } from './failureDomains.ts';
import type { SpreadFindings } from './spreadSurvey.ts';

const NAMED_COUNT_MAX = 5;

/**
 * Judges voters and unsealed segments as they are now, and most sealed ones by the last survey.
 * @param sealed - The under-replicated ones, by the replicas that the census has found.
 */
export function survivalOf(
  view: ClusterView,
  spread: SpreadFindings,
  sealed = new Dependencies(),
): FailureDomains {
  const { metadata, members } = view;
  const { voters, partitions } = quorumsOf(view);
  const locations = [...members.values()]
    .filter(({ record }) => registeredDisk(metadata, record) !== undefined)
    .map(({ record }) => locationOf(metadata, record));
  const statusOf = (kind: DomainKind): DomainStatus => {
    const names = [...new Set(locations.map((location) => domainName(kind, location)))].sort();
    const critical = names
      .map((name) => ({
        name,
        losesMetadataQuorum: voters.on(kind, name) > 0,
        unwritablePartitions: partitions.on(kind, name),
        unreadableSegments: Math.max(spread.sealed.on(kind, name), sealed.on(kind, name)),
      }))
      .filter(
        (one) => one.losesMetadataQuorum || one.unwritablePartitions + one.unreadableSegments > 0,
      );
    return { count: names.length, critical };
  };
  const single = [...metadata.topics.values()].filter(
    ({ replication }) => replication.replicas === 1,
  );
  const firstNames = single
    .map(({ name }) => name)
    .sort()
    .slice(0, NAMED_COUNT_MAX);
  return {
    zone: statusOf('zone'),
    host: statusOf('host'),
    misplacedSegments: spread.misplacedCount,
    ...(single.length > 0 && { unreplicatedTopics: { count: single.length, firstNames } }),
  };
}

function quorumsOf(view: ClusterView): Record<'voters' | 'partitions', Dependencies> {
  const { metadata } = view;
  const members = [...view.members.values()];
  const up = new Map(
    members
      .filter(({ isAlive, isDiskWritable }) => isAlive && isDiskWritable)
      .map(({ record }) => [record.diskId, locationOf(metadata, record)]),
  );
  const upAt = (places: readonly ReplicaPlace[]): Location[] =>
    places.map(({ diskId }) => up.get(diskId)).filter((one) => one !== undefined);
  const voters = new Dependencies();
  const partitions = new Dependencies();
  const voting = members.filter(({ role }) => role === 'Voter').map(({ record }) => record);
  voters.add(upAt(voting), majority(view.voters.length));
  for (const leader of metadata.unsealedByLeader.keys()) {
    for (const segment of segmentsLedBy(metadata, leader)) {
      if (replicationOf(metadata, segment).replicas === 1) continue;
      partitions.add(upAt(segment.ensemble), segment.ackQuorum);
    }
  }
  return { voters, partitions };
}
