/** What a node tells the metadata leader's census about the replicas that it holds and leads. */
import { visitEach } from '../../base/scheduling/sliced.ts';
import type { Sliced } from '../../base/scheduling/sliced.ts';
import type { SegmentId } from '../../base/units.ts';
import { REPORTED_COUNT_MAX } from '../../protocol/peer/replicaReport.ts';
import type { ReplicaReport, Shortfall } from '../../protocol/peer/replicaReport.ts';
import type { SegmentLeader } from '../replication/segmentLeader.ts';
import { isMember } from '../state/queries.ts';
import type { Reporter } from './nodeReport.ts';

/** Looks only at the segments that this node leads or repairs. */
export function* replicaReport(reporter: Omit<Reporter, 'raft' | 'space'>): Sliced<ReplicaReport> {
  const { identity, storage, metadata, segments, repair } = reporter;
  const { nodeId, diskId, bootEpoch } = identity;
  const appliedIndex = metadata.state.lastApplied;
  const { hasChecked } = repair;
  const followers = segments.leaders().flatMap(trailingFollowers);
  const sealed: Shortfall[] = [];
  const unlisted: SegmentId[] = [];
  yield* visitEach(repair.incomplete(), (segmentId) => {
    const segment = metadata.state.segments.get(segmentId);
    if (segment?.state !== 'SEALED' || segment.endOffset === null) return;
    const tail = storage.replica(segmentId)?.tail ?? segment.baseOffset;
    const end = segment.endOffset;
    if (isMember(segment, diskId)) {
      if (tail < end) sealed.push({ segmentId, nodeId, tail, end });
    } else if (tail >= end) unlisted.push(segmentId);
  });
  const damaged = storage.damaged();
  const lists = [sealed, followers, damaged, unlisted];
  return {
    diskId,
    bootEpoch,
    appliedIndex,
    isExhaustive: hasChecked && lists.every(({ length }) => length <= REPORTED_COUNT_MAX),
    sealed: sealed.slice(0, REPORTED_COUNT_MAX),
    followers: followers.slice(0, REPORTED_COUNT_MAX),
    damaged: damaged.slice(0, REPORTED_COUNT_MAX),
    unlisted: unlisted.slice(0, REPORTED_COUNT_MAX),
  };
}

function trailingFollowers({ segment, followers, highWatermark }: SegmentLeader): Shortfall[] {
  return followers
    .filter(({ durableTail }) => durableTail < highWatermark)
    .map(({ place, durableTail }) => ({
      segmentId: segment.segmentId,
      nodeId: place.nodeId,
      tail: durableTail,
      end: highWatermark,
    }));
}
