/** The indexes of the segments, which `IndexedMetadata` describes. */
import type { NodeId, SegmentId } from '../../base/units.ts';
import { partitionKey } from './partitionKey.ts';
import type { ReplicaPlace, SegmentRecord } from './types.ts';

/** The places that have, or may have, bytes of a segment. */
export function placesOf(segment: SegmentRecord): readonly ReplicaPlace[] {
  if (segment.state === 'DELETED') return segment.formerPlaces;
  if (segment.partialPlaces.length === 0 && segment.formerPlaces.length === 0) {
    return segment.ensemble;
  }
  return [...segment.ensemble, ...segment.partialPlaces, ...segment.formerPlaces];
}

function addTo<K>(index: Map<K, Set<SegmentId>>, key: K, id: SegmentId): void {
  const ids = index.get(key);
  if (ids === undefined) index.set(key, new Set([id]));
  else ids.add(id);
}

function removeFrom<K>(index: Map<K, Set<SegmentId>>, key: K, id: SegmentId): void {
  const ids = index.get(key);
  if (ids?.delete(id) === true && ids.size === 0) index.delete(key);
}

function isUnsealed(segment: SegmentRecord): boolean {
  return segment.state === 'OPEN' || segment.state === 'RECOVERING';
}

function preferredLeaderOf({ ensemble, leader }: SegmentRecord): NodeId {
  return (ensemble[0] ?? leader).nodeId;
}

function hasHole({ state, lossy }: SegmentRecord): boolean {
  return state === 'SEALED' && lossy !== null;
}

export class SegmentIndexes {
  segmentsByDisk = new Map<string, Set<SegmentId>>();
  formerByDisk = new Map<string, Set<SegmentId>>();
  unsealedByLeader = new Map<NodeId, Set<SegmentId>>();
  unsealedByPreferred = new Map<NodeId, Set<SegmentId>>();
  segmentByToken = new Map<string, SegmentId>();
  holesByPartition = new Map<string, Set<SegmentId>>();
  recovering = new Set<SegmentId>();
  staged = new Set<SegmentId>();
  unsized = new Set<SegmentId>();
  underReplicated = new Set<SegmentId>();
  overReplicated = new Set<SegmentId>();

  protected index(segment: SegmentRecord): void {
    const id = segment.segmentId;
    for (const place of placesOf(segment)) addTo(this.segmentsByDisk, place.diskId, id);
    for (const place of segment.formerPlaces) addTo(this.formerByDisk, place.diskId, id);
    this.segmentByToken.set(segment.token, id);
    if (isUnsealed(segment)) {
      addTo(this.unsealedByLeader, segment.leader.nodeId, id);
      addTo(this.unsealedByPreferred, preferredLeaderOf(segment), id);
    }
    if (hasHole(segment)) addTo(this.holesByPartition, partitionKey(segment), id);
    if (segment.state === 'RECOVERING') this.recovering.add(id);
    if (segment.state === 'STAGED') this.staged.add(id);
    if (segment.state === 'SEALED' && segment.sizeBytes === null) this.unsized.add(id);
  }

  protected unindex(segment: SegmentRecord): void {
    const id = segment.segmentId;
    for (const place of placesOf(segment)) removeFrom(this.segmentsByDisk, place.diskId, id);
    for (const place of segment.formerPlaces) removeFrom(this.formerByDisk, place.diskId, id);
    this.segmentByToken.delete(segment.token);
    if (isUnsealed(segment)) {
      removeFrom(this.unsealedByLeader, segment.leader.nodeId, id);
      removeFrom(this.unsealedByPreferred, preferredLeaderOf(segment), id);
    }
    if (hasHole(segment)) removeFrom(this.holesByPartition, partitionKey(segment), id);
    this.recovering.delete(id);
    this.staged.delete(id);
    this.unsized.delete(id);
    this.underReplicated.delete(id);
    this.overReplicated.delete(id);
  }
}
