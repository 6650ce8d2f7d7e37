/**
 * Queries on the metadata. Each takes O(size of its answer) or O(log n); none scans all segments.
 */
import { AssertionError, assertDefined } from '../../base/assert.ts';
import { effectiveConfigs } from '../../base/configs/effectiveConfigs.ts';
import type { StoredConfigs } from '../../base/configs/storedConfigs.ts';
import type { LogIndex, NodeId, Offset, SegmentId } from '../../base/units.ts';
import { maxSegmentsAt, MAX_SEGMENTS_PER_PARTITION } from './limits.ts';
import { isListed } from './mutableMetadata.ts';
import type { IndexedMetadata } from './mutableMetadata.ts';
import type {
  DiskRecord,
  LossyRange,
  Metadata,
  NodeRecord,
  PartitionRecord,
  ReplicaPlace,
  Replication,
  SegmentRecord,
  TopicRecord,
} from './types.ts';

/** Where the segment after a sealed one begins: its end, or the end of the hole after it (S4). */
export function nextBaseOffset(segment: SegmentRecord): Offset {
  return assertDefined(
    segment.lossy?.to ?? segment.endOffset,
    `Segment ${segment.segmentId} must be sealed to have a successor`,
  );
}

/** Whether a hole has taken an offset of a partition, or follows it. */
export function hasHoleAfter(
  metadata: Metadata,
  { topic, partition }: { readonly topic: string; readonly partition: number },
  from: number,
): boolean {
  const ids = partitionRecord(metadata, topic, partition)?.segments ?? [];
  for (let at = ids.length - 1; at >= 0; at -= 1) {
    const { lossy, baseOffset } = segmentAt(metadata, ids, at);
    if (lossy !== null && lossy.to > from) return true;
    if (baseOffset <= from) break;
  }
  return false;
}

/** A topic's partition, or undefined when either does not exist. */
export function partitionRecord(
  metadata: Metadata,
  topic: string,
  partition: number,
): PartitionRecord | undefined {
  return metadata.topics.get(topic)?.partitions[partition];
}

/**
 * The settings of a topic: its own, then the cluster's defaults. If neither has a setting, it is
 * missing: nothing is deleted, and the cluster's config limits the segments.
 */
export function topicConfigsOf(metadata: Metadata, topic: string): StoredConfigs {
  return effectiveConfigs(metadata.topicDefaults, metadata.topics.get(topic)?.configs);
}

/** The segment that is not sealed: OPEN, or RECOVERING while its leader is being replaced. */
export function unsealedSegment(
  metadata: Metadata,
  topic: string,
  partition: number,
): SegmentRecord | undefined {
  const id = partitionRecord(metadata, topic, partition)?.segments.at(-1);
  return id === undefined ? undefined : metadata.segments.get(id);
}

/**
 * The first position in `0..count` for which `isAfter` is true, or `count`. Once true, it must stay
 * true.
 */
export function firstPosition(count: number, isAfter: (position: number) => boolean): number {
  let low = 0;
  let high = count;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isAfter(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** The segment at a position of a partition's list. */
export function segmentAt(
  metadata: Metadata,
  ids: readonly SegmentId[],
  at: number,
): SegmentRecord {
  return segmentOf(metadata, assertDefined(ids[at], 'A position must be within its partition'));
}

/** Not with `assertDefined`, whose message would be made for each of thousands of segments. */
function segmentOf({ segments }: Metadata, id: SegmentId): SegmentRecord {
  const segment = segments.get(id);
  if (segment === undefined) throw new AssertionError(`Segment ${id} must be there`);
  return segment;
}

/**
 * The segment that has or will have an offset. Of several that begin at the same offset, because
 * some are empty, it is the last. For an offset in a hole (S4), it is the segment before the hole;
 * the caller compares with `endOffset`.
 * @returns undefined below the partition's first segment, or if the partition does not exist.
 */
export function segmentContaining(
  metadata: Metadata,
  at: { readonly topic: string; readonly partition: number },
  offset: Offset,
): SegmentRecord | undefined {
  const ids = partitionRecord(metadata, at.topic, at.partition)?.segments ?? [];
  const after = firstPosition(
    ids.length,
    (position) => segmentAt(metadata, ids, position).baseOffset > offset,
  );
  return after === 0 ? undefined : segmentAt(metadata, ids, after - 1);
}

/**
 * Where a reader at an offset continues: at the oldest record if those before it are deleted, and
 * after a hole (S4).
 */
export function nextReadable(
  metadata: Metadata,
  at: { readonly topic: string; readonly partition: number },
  from: Offset,
): Offset {
  const { logStartOffset = from, remote } = partitionRecord(metadata, at.topic, at.partition) ?? {};
  let next = from < logStartOffset ? logStartOffset : from;
  if (remote !== undefined) next = behindHoles(remote.holes, next);
  for (;;) {
    const segment = segmentContaining(metadata, at, next);
    const isBefore =
      segment === undefined || segment.endOffset === null || next < segment.endOffset;
    if (isBefore || nextBaseOffset(segment) <= next) return next;
    next = nextBaseOffset(segment);
  }
}

function behindHoles(holes: readonly LossyRange[], start: Offset): Offset {
  return holes.reduce((at, { from, to }) => (from <= at && at < to ? to : at), start);
}

/** Whether a partition may get another segment. If not, its open one keeps growing. */
export function canAddSegment(metadata: Metadata, topic: string, partition: number): boolean {
  const count = partitionRecord(metadata, topic, partition)?.segments.length ?? 0;
  return metadata.segments.size < maxSegmentsAt(metadata) && count < MAX_SEGMENTS_PER_PARTITION;
}

/** The position of a segment, or of the first later one, in its partition's list. */
export function positionOf(
  metadata: Metadata,
  ids: readonly SegmentId[],
  { originId }: SegmentRecord,
): number {
  return firstPosition(ids.length, (at) => segmentAt(metadata, ids, at).originId >= originId);
}

/** Whether a rewrite has made a segment. Its producer snapshot is then that of its end. */
export function isRewritten({ segmentId, originId }: SegmentRecord): boolean {
  return originId !== segmentId;
}

/** Whether a segment was sealed without records, and without a hole after it (S4). */
export function isEmpty({ baseOffset, endOffset, lossy }: SegmentRecord): boolean {
  return endOffset === baseOffset && lossy === null;
}

/** The size of a sealed segment's batches in bytes; null while it is not known. */
export function sizeOf({ baseOffset, endOffset, sizeBytes }: SegmentRecord): number | null {
  return sizeBytes ?? (endOffset === baseOffset ? 0 : null);
}

/**
 * The segment that follows in the partition, or undefined for the last one and for those in none.
 */
export function successorOf(metadata: Metadata, segment: SegmentRecord): SegmentRecord | undefined {
  if (!isListed(segment)) return undefined;
  const ids = partitionRecord(metadata, segment.topic, segment.partition)?.segments ?? [];
  const at = positionOf(metadata, ids, segment) + 1;
  return at >= ids.length ? undefined : segmentAt(metadata, ids, at);
}

/**
 * The position of the newest sealed segment with records, which has a snapshot of the producers'
 * state (ADR 0111); 0 if there is none.
 * @param ids - The segments of one partition.
 */
export function newestSnapshotAt(metadata: Metadata, ids: readonly SegmentId[]): number {
  for (let at = ids.length - 1; at > 0; at -= 1) {
    const { baseOffset, endOffset } = segmentAt(metadata, ids, at);
    if (endOffset !== null && endOffset > baseOffset) return at;
  }
  return 0;
}

function records(
  metadata: Metadata,
  ids: ReadonlySet<SegmentId> | undefined,
): readonly SegmentRecord[] {
  const sorted = [...(ids ?? [])].sort((a, b) => a - b);
  return sorted.map((id) => segmentOf(metadata, id));
}

/** Looks each record up when it is read, and skips those that are gone by then. */
function* lazyRecords(metadata: Metadata, ids: Iterable<SegmentId> = []): Generator<SegmentRecord> {
  for (const id of [...ids]) {
    const segment = metadata.segments.get(id);
    if (segment !== undefined) yield segment;
  }
}

/** The segments of which a disk has data, may have data, or must delete data. */
export function segmentsOnDisk(metadata: IndexedMetadata, diskId: string): Iterable<SegmentRecord> {
  return lazyRecords(metadata, metadata.segmentsByDisk.get(diskId));
}

/** The sealed segments of which a disk is a replica. */
export function* sealedSegmentsOn(
  metadata: IndexedMetadata,
  diskId: string,
): Iterable<SegmentRecord> {
  for (const segment of segmentsOnDisk(metadata, diskId)) {
    if (segment.state === 'SEALED' && isMember(segment, diskId)) yield segment;
  }
}

/** The unsealed segments whose ensemble has a disk; by id. */
export function unsealedSegmentsOn(
  metadata: IndexedMetadata,
  diskId: string,
): readonly SegmentRecord[] {
  // By leader, because a disk may hold far more sealed segments than there are partitions.
  return [...metadata.unsealedByLeader.values()]
    .flatMap((ids) => [...ids].map((id) => segmentOf(metadata, id)))
    .filter((segment) => isMember(segment, diskId))
    .sort((a, b) => a.segmentId - b.segmentId);
}

/** The segments of which a disk must delete its copy and then propose ConfirmDeleted; by id. */
export function segmentsToDelete(
  metadata: IndexedMetadata,
  diskId: string,
): readonly SegmentRecord[] {
  return records(metadata, metadata.formerByDisk.get(diskId));
}

/** The OPEN and RECOVERING segments that a node leads, or led before their recovery; by id. */
export function segmentsLedBy(metadata: IndexedMetadata, nodeId: NodeId): readonly SegmentRecord[] {
  return records(metadata, metadata.unsealedByLeader.get(nodeId));
}

/** The number of partitions in all topics: each has one unsealed segment. */
export function partitionCountOf({ unsealedByLeader }: IndexedMetadata): number {
  let count = 0;
  for (const { size } of unsealedByLeader.values()) count += size;
  return count;
}

/** Segments that are being recovered; by id. */
export function recoveringSegments(metadata: IndexedMetadata): readonly SegmentRecord[] {
  return records(metadata, metadata.recovering);
}

/** The outputs of the rewrites in progress; by id. */
export function stagedSegments(metadata: IndexedMetadata): readonly SegmentRecord[] {
  return records(metadata, metadata.staged);
}

/** Segments with fewer members on registered disks than their topic wants. */
export function underReplicatedSegments(metadata: IndexedMetadata): Iterable<SegmentRecord> {
  return lazyRecords(metadata, metadata.underReplicated);
}

/** The segment that was opened with a token, in any state. Shows whether a plan was carried out. */
export function segmentWithToken(
  metadata: IndexedMetadata,
  token: string,
): SegmentRecord | undefined {
  const id = metadata.segmentByToken.get(token);
  return id === undefined ? undefined : metadata.segments.get(id);
}

/** Whether a segment is OPEN or RECOVERING. */
export function isUnsealed(segment: SegmentRecord): boolean {
  return segment.state === 'OPEN' || segment.state === 'RECOVERING';
}

/** Whether a disk is in the ensemble, or in the replica set once sealed. */
export function isMember(segment: SegmentRecord, diskId: string): boolean {
  return segment.ensemble.some((place) => place.diskId === diskId);
}

/** Whether a process is the leader of an OPEN segment: its disk, and this very boot of it (W1). */
export function isLeader(
  segment: SegmentRecord,
  self: { readonly diskId: string; readonly bootEpoch: number },
): boolean {
  return (
    segment.state === 'OPEN' &&
    segment.leader.diskId === self.diskId &&
    segment.leaderBootEpoch === self.bootEpoch
  );
}

/** The peer address of a place; null if its disk is lost, or the node now has another one. */
export function registeredAddress(
  { nodes, disks }: Metadata,
  { nodeId, diskId }: ReplicaPlace,
): string | null {
  const node = nodes.get(nodeId);
  if (node?.diskId !== diskId || disks.get(diskId)?.state !== 'REGISTERED') return null;
  return node.peerAddress;
}

/** A node's disk, unless it is lost and not replaced yet. */
export function registeredDisk(metadata: Metadata, node: NodeRecord): DiskRecord | undefined {
  const disk = metadata.disks.get(node.diskId);
  return disk?.state === 'REGISTERED' ? disk : undefined;
}

/** The nodes' disks that are not lost, as places, by node id: where segments can be put. */
export function registeredPlaces(metadata: Metadata): readonly ReplicaPlace[] {
  const places: ReplicaPlace[] = [];
  for (const node of metadata.nodes.values()) {
    if (registeredDisk(metadata, node) !== undefined) {
      places.push({ nodeId: node.nodeId, diskId: node.diskId });
    }
  }
  return places.sort((a, b) => a.nodeId - b.nodeId);
}

/**
 * The replication of a topic that asks for none: 3/2 if the cluster has at least three nodes,
 * otherwise 1/1.
 */
export function defaultReplication(metadata: Metadata): Replication {
  const count = metadata.nodes.size - metadata.leavingNodes.size;
  return count >= 3 ? { replicas: 3, ackQuorum: 2 } : { replicas: 1, ackQuorum: 1 };
}

/** The topic that asks for the most replicas, so for the most nodes; undefined without topics. */
export function mostReplicatedTopic({ topics }: Pick<Metadata, 'topics'>): TopicRecord | undefined {
  let neediest: TopicRecord | undefined;
  for (const topic of topics.values()) {
    const more = topic.replication.replicas - (neediest?.replication.replicas ?? 0);
    // The order of topics is another one after a restore, and every node must name the same one.
    if (more > 0 || (more === 0 && topic.name < (neediest?.name ?? ''))) neediest = topic;
  }
  return neediest;
}

/**
 * What clients are told to connect to for a node.
 * @param listener - The one that they use; null for the default one, whose address also counts
 *   where a node has none for theirs.
 */
export function addressForClients(
  { listenerAddresses }: Pick<Metadata, 'listenerAddresses'>,
  { nodeId, clientAddress }: Pick<NodeRecord, 'nodeId' | 'clientAddress'>,
  listener: string | null,
): string {
  const own = listenerAddresses.get(nodeId)?.find((each) => each.listener === listener);
  return own?.address ?? clientAddress;
}

/** A group's committed offset, or undefined when there is none. */
export function committedOffsetOf(
  metadata: Metadata,
  group: string,
  at: { readonly topic: string; readonly partition: number },
): Offset | undefined {
  return metadata.groups.get(group)?.get(at.topic)?.get(at.partition)?.offset;
}

/** Whether a commit comes from the present coordinator of its group, or there still is none. */
export function isCoordinator(
  { coordinators }: IndexedMetadata,
  { group, epoch }: { readonly group: string; readonly epoch: LogIndex },
): boolean {
  return (coordinators.get(group)?.epoch ?? 0) === epoch;
}
