/** Presents the open segments of the metadata to the move planner. Pure. */
import type { NodeId, SegmentId } from '../../../base/units.ts';
import { maxSegmentsAt } from '../../state/limits.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { canAddSegment, segmentsLedBy, unsealedSegment } from '../../state/queries.ts';
import type { Metadata, SegmentRecord } from '../../state/types.ts';
import { replicationOf } from '../liveness/failureDetector.ts';
import { bestEnsemble, isAvailable } from '../placement/placement.ts';
import type { Candidate } from '../placement/placement.ts';
import { formatKey } from './loadHistory.ts';
import type { LoadHistory } from './loadHistory.ts';
import type { Layout, WeightedPartition } from './loadSheet.ts';
import type { BalanceView, OpenPartition } from './movePlanner.ts';

/** The partitions of a node among which a round chooses by count. */
const SAMPLE_COUNT_MAX = 256;
/** Moves leave the last segments to rollovers and failovers. */
const SEGMENTS_PART_MAX = 0.9;

type Places = Pick<SegmentRecord, 'leader' | 'ensemble'>;

/** The unsealed segment of the partition that `formatKey` has named. */
export function findSegment(metadata: Metadata, key: string): SegmentRecord | undefined {
  const slash = key.lastIndexOf('/');
  return unsealedSegment(metadata, key.slice(0, slash), Number(key.slice(slash + 1)));
}

export function toLayout({ leader, ensemble }: Places): Layout {
  return { leader: leader.nodeId, members: ensemble.map(({ nodeId }) => nodeId) };
}

/** The leader first. */
export function listReplicas({ leader, ensemble }: Places): NodeId[] {
  return [...new Set([leader, ...ensemble].map(({ nodeId }) => nodeId))];
}

export function listLoaded(metadata: Metadata, history: LoadHistory): WeightedPartition[] {
  return [...history.weights].flatMap(([key, weight]) => {
    const segment = findSegment(metadata, key);
    return segment ? { key, topic: segment.topic, weight, layout: toLayout(segment) } : [];
  });
}

interface Sources {
  readonly metadata: IndexedMetadata;
  readonly nodes: readonly Candidate[];
  readonly history: LoadHistory;
  readonly hasKafkaWriters: (segment: SegmentRecord) => boolean;
}

export function viewPartitions(
  sources: Sources,
): Pick<BalanceView, 'listPreferred' | 'listDisplaced' | 'mayMove'> {
  const { metadata, nodes, history } = sources;
  const available = new Set(nodes.filter(isAvailable).map(({ place }) => place.nodeId));
  const describe = (segment: SegmentRecord): OpenPartition => {
    const key = formatKey(segment);
    const hasKafkaWriters = sources.hasKafkaWriters(segment);
    const hasJobs = metadata.shares.sessionLocksIn(segment).length > 0;
    const isIdle = !history.hasTraffic(key) && !hasKafkaWriters && !hasJobs;
    return { key, topic: segment.topic, layout: toLayout(segment), isIdle, hasKafkaWriters };
  };
  const isDisplaced = ({ leader, ensemble }: SegmentRecord): boolean =>
    ensemble.find(({ nodeId }) => available.has(nodeId))?.nodeId !== leader.nodeId;
  return {
    listPreferred: (id) =>
      takeSample([...(metadata.unsealedByPreferred.get(id) ?? [])])
        .flatMap((segmentId) => metadata.segments.get(segmentId) ?? [])
        .map(describe),
    listDisplaced: () =>
      [...available].flatMap((id) => segmentsLedBy(metadata, id).filter(isDisplaced)).map(describe),
    mayMove: createMoveCheck(sources),
  };
}

function takeSample(ids: readonly SegmentId[]): SegmentId[] {
  const stride = Math.ceil(ids.length / SAMPLE_COUNT_MAX);
  return ids.filter((_, at) => at % stride === 0);
}

/** A segment that closes without a place for its successor would stop its partition. */
function createMoveCheck({ metadata, nodes }: Sources): (key: string) => boolean {
  if (metadata.segments.size >= SEGMENTS_PART_MAX * maxSegmentsAt(metadata)) return () => false;
  const verdicts = new Map<string, boolean>();
  return (key) => {
    const segment = findSegment(metadata, key);
    if (segment?.state !== 'OPEN') return false;
    const replication = replicationOf(metadata, segment);
    const kind = `${replication.replicas}/${replication.ackQuorum}`;
    const hasPlace = verdicts.getOrInsertComputed(
      kind,
      () => bestEnsemble(nodes, replication) !== null,
    );
    return hasPlace && canAddSegment(metadata, segment.topic, segment.partition);
  };
}
