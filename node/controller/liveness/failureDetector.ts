/**
 * Finds what is wrong with segments, for the metadata leader: leaders that are gone, recoveries
 * that nobody runs, ensembles that could be better. Pure over the metadata and the sessions; the
 * controller acts.
 */
import { Backoff } from '../../../base/scheduling/backoff.ts';
import type { SegmentId } from '../../../base/units.ts';
import type { DamagedCopy } from '../../../protocol/peer/requests.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import {
  partitionRecord,
  recoveringSegments,
  registeredDisk,
  segmentsLedBy,
  unsealedSegmentsOn,
} from '../../state/queries.ts';
import type { NodeRecord, Replication, SegmentRecord } from '../../state/types.ts';
import { isBetterEnsemblePossible, isBetterLeaderPossible } from '../placement/placement.ts';
import type { Candidate } from '../placement/placement.ts';
import { evidenceNeeded } from '../recovery/evidence.ts';
import type { Sessions } from './sessions.ts';

/**
 * The pause between two leaders of one partition that cannot begin. A recovery does not help while
 * no node can lead.
 */
const REPLACE_BACKOFF = new Backoff({ minMs: 1000, maxMs: 64_000 });

/**
 * Whether a node can lead: it is alive, runs on its registered disk, can write to it, and knows
 * what it should lead.
 */
export function canLead(metadata: IndexedMetadata, sessions: Sessions, node: NodeRecord): boolean {
  if (registeredDisk(metadata, node) === undefined || !sessions.isAlive(node.nodeId)) return false;
  const beat = sessions.beatOf(node.nodeId);
  // Not heard from yet: it has until its timeout.
  return beat === null || (beat.isDiskWritable && !sessions.isStuck(node.nodeId));
}

/**
 * The segments to recover now: of nodes that cannot lead, of earlier boots (W1), of leaders that
 * cannot continue, and those whose recovery has already begun.
 * @param isBootChecked - Whether a node's segments were checked since its last registration.
 * @param nowMs - The time since 1970.
 */
export function segmentsToRecover(
  metadata: IndexedMetadata,
  sessions: Sessions,
  isBootChecked: (node: NodeRecord) => boolean,
  nowMs: number,
): SegmentRecord[] {
  const found = new Map<number, SegmentRecord>();
  for (const node of metadata.nodes.values()) {
    const isAble = canLead(metadata, sessions, node);
    if (isAble && isBootChecked(node) && !sessions.health.isBypassed(node.nodeId)) continue;
    for (const segment of segmentsLedBy(metadata, node.nodeId)) {
      if (!isAble || isToBeRecovered(metadata, sessions, segment))
        found.set(segment.segmentId, segment);
    }
  }
  for (const segment of recoveringSegments(metadata)) found.set(segment.segmentId, segment);
  for (const segment of findUnleadable(metadata, sessions, nowMs))
    found.set(segment.segmentId, segment);
  return [...found.values()].sort((a, b) => a.segmentId - b.segmentId);
}

/** Whether the segment's leader is this start of the node. */
function isOfThisBoot(
  metadata: IndexedMetadata,
  node: NodeRecord,
  { leader, leaderBootEpoch }: SegmentRecord,
): boolean {
  const disk = registeredDisk(metadata, node);
  return leader.diskId === disk?.diskId && leaderBootEpoch === disk.bootEpoch;
}

/**
 * Whether a segment that was found to need a recovery still does. What its leader itself reports is
 * checked again in each pass.
 */
export function isToBeRecovered(
  metadata: IndexedMetadata,
  sessions: Sessions,
  segment: SegmentRecord,
): boolean {
  if (segment.state !== 'OPEN') return segment.state === 'RECOVERING';
  const node = metadata.nodes.get(segment.leader.nodeId);
  if (node === undefined || !canLead(metadata, sessions, node)) return true;
  return !isOfThisBoot(metadata, node, segment) || isLeaderBypassed(metadata, sessions, segment);
}

/** U3: its degraded leader has not closed it, and the other members can do without that node. */
function isLeaderBypassed(
  metadata: IndexedMetadata,
  sessions: Sessions,
  segment: SegmentRecord,
): boolean {
  if (!sessions.health.isBypassed(segment.leader.nodeId)) return false;
  const draining = sessions.drainingNodeIds();
  const able = segment.ensemble.filter(({ nodeId, diskId }) => {
    const beat = sessions.beatOf(nodeId);
    if (beat?.diskId !== diskId || beat.isDiskFull) return false;
    return !draining.includes(nodeId) && !metadata.leavingNodes.has(nodeId);
  });
  return able.length >= Math.max(evidenceNeeded(segment), segment.ackQuorum);
}

/**
 * Open segments whose leader cannot continue, as its own node reports. Its replica is damaged, so
 * it can neither serve nor copy the damaged part to others; or it is frozen; or it could not begin.
 */
function findUnleadable(
  metadata: IndexedMetadata,
  sessions: Sessions,
  nowMs: number,
): readonly SegmentRecord[] {
  const found: SegmentRecord[] = [];
  const hasSpace = ({ nodeId }: NodeRecord): boolean =>
    sessions.beatOf(nodeId)?.isDiskFull === false;
  const isAllFull = ![...metadata.nodes.values()].some(hasSpace);
  for (const { nodeId } of metadata.nodes.values()) {
    const beat = sessions.beatOf(nodeId);
    const led = (ids: readonly SegmentId[] = []): SegmentRecord[] =>
      ids
        .map((id) => metadata.segments.get(id))
        .filter((segment) => segment?.state === 'OPEN' && segment.leader.nodeId === nodeId)
        .filter((segment) => segment !== undefined);
    const isDue = (segment: SegmentRecord): boolean => {
      const ageMs = nowMs - segment.openedAtMs;
      const pauseMs = replacePauseMs(metadata, segment);
      // No other leader could begin either, and each recovery takes of the last space.
      if (isAllFull && pauseMs > 0) return false;
      return ageMs < 0 || ageMs >= pauseMs; // below 0: the clock was put back
    };
    found.push(...led(beat?.damagedSegmentIds), ...led(beat?.unledSegmentIds).filter(isDue));
  }
  return found;
}

/**
 * How long a leader may fail to begin. The time doubles with each earlier leader that failed and
 * left its segment empty.
 */
function replacePauseMs(metadata: IndexedMetadata, segment: SegmentRecord): number {
  const ids = partitionRecord(metadata, segment.topic, segment.partition)?.segments ?? [];
  let pauseMs = 0;
  for (let at = ids.lastIndexOf(segment.segmentId) - 1; at >= 0; at -= 1) {
    const id = ids[at];
    const earlier = id === undefined ? undefined : metadata.segments.get(id);
    if (earlier === undefined || earlier.endOffset !== earlier.baseOffset) break;
    if (pauseMs >= REPLACE_BACKOFF.maxMs) break;
    pauseMs = REPLACE_BACKOFF.after(pauseMs);
  }
  return pauseMs;
}

/**
 * Open segments with healthy leaders that should be rolled: the next ensemble would have more or
 * healthier members (W6, W7) or better disks, the leader drains, or a member's replica is damaged
 * and can only be repaired once the segment is sealed.
 */
export function segmentsToRoll(
  metadata: IndexedMetadata,
  candidates: readonly Candidate[],
  damagedCopies: readonly DamagedCopy[],
): SegmentRecord[] {
  const damaged = new Set(damagedCopies.map(({ segmentId }) => segmentId));
  const suspects = new Map<number, SegmentRecord>();
  for (const segment of unsealedMisreplicated(metadata)) suspects.set(segment.segmentId, segment);
  for (const candidate of candidates) {
    if (candidate.isHealthy && candidate.diskRank === 0) continue;
    for (const segment of unsealedSegmentsOn(metadata, candidate.place.diskId)) {
      suspects.set(segment.segmentId, segment);
    }
  }
  for (const segmentId of damaged) {
    const segment = metadata.segments.get(segmentId);
    if (segment !== undefined) suspects.set(segmentId, segment);
  }
  const leaving = new Set(ledByDraining(metadata, candidates));
  for (const segment of leaving) suspects.set(segment.segmentId, segment);
  const hasBetterPlace = betterPlaceCheck(candidates);
  return [...suspects.values()]
    .filter((segment) => segment.state === 'OPEN')
    .filter(
      (segment) =>
        damaged.has(segment.segmentId) ||
        leaving.has(segment) ||
        metadata.overReplicated.has(segment.segmentId) ||
        hasBetterPlace(segment, replicationOf(metadata, segment)),
    )
    .sort((a, b) => a.segmentId - b.segmentId);
}

/** Without a look at the sealed ones, of which a lost disk may leave very many. */
function unsealedMisreplicated(metadata: IndexedMetadata): readonly SegmentRecord[] {
  const { underReplicated, overReplicated, unsealedByLeader, segments } = metadata;
  if (underReplicated.size + overReplicated.size === 0) return [];
  return [...unsealedByLeader.values()]
    .flatMap((ids) => [...ids].filter((id) => underReplicated.has(id) || overReplicated.has(id)))
    .flatMap((id) => segments.get(id) ?? []);
}

/** Judges each placement once, since many partitions share it. */
function betterPlaceCheck(
  candidates: readonly Candidate[],
): (segment: SegmentRecord, replication: Replication) => boolean {
  const verdicts = new Map<string, boolean>();
  const positions = new Map(candidates.map(({ place }, at) => [place.diskId, at]));
  return ({ leader, ensemble }, replication) => {
    let key = `${replication.replicas}/${replication.ackQuorum}`;
    for (const { diskId } of [leader, ...ensemble]) key += ` ${positions.get(diskId) ?? diskId}`;
    return verdicts.getOrInsertComputed(
      key,
      () =>
        isBetterLeaderPossible(candidates, leader, replication) ||
        isBetterEnsemblePossible(candidates, ensemble, replication),
    );
  };
}

/** Segments of draining nodes that another node could lead. The placement prefers that one. */
function ledByDraining(
  metadata: IndexedMetadata,
  candidates: readonly Candidate[],
): readonly SegmentRecord[] {
  if (!candidates.some(({ isHealthy, isDraining }) => isHealthy && !isDraining)) return [];
  return candidates
    .filter(({ isDraining }) => isDraining)
    .flatMap(({ place }) => segmentsLedBy(metadata, place.nodeId));
}

/** The replication factor of the segment's topic. */
export function replicationOf(metadata: IndexedMetadata, segment: SegmentRecord): Replication {
  const topic = metadata.topics.get(segment.topic);
  if (topic?.topicId === segment.topicId) return topic.replication;
  return { replicas: segment.ensemble.length, ackQuorum: segment.ackQuorum };
}
