/**
 * Chooses partitions whose preferred leader, the first member of the ensemble, should change so
 * that each node is advertised for about equally many (O5). Pure.
 */
import type { NodeId } from '../../../base/units.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { hasRoomForSegment } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { replicationOf } from '../liveness/failureDetector.ts';
import { bestEnsemble, isAvailable } from './placement.ts';
import type { Candidate } from './placement.ts';

/** How many partitions move at once. Each one takes a rollover. */
export const LEADER_MOVE_COUNT_MAX = 16;

/** The successor of an open segment is to have another first member. */
export interface LeaderMove {
  readonly segment: SegmentRecord;
  readonly to: NodeId;
}

interface Share {
  readonly nodeId: NodeId;
  readonly diskRank: number;
  count: number;
  /** Its open segments. */
  byTopic?: Map<string, SegmentRecord[]>;
}

/** Returns the next moves; none once the nodes differ by one partition at most. */
export function nextLeaderMoves(
  metadata: IndexedMetadata,
  candidates: readonly Candidate[],
): readonly LeaderMove[] {
  const shares = candidates
    .filter((each) => isAvailable(each) && !each.isLeaving)
    .map(({ place: { nodeId }, diskRank, preferredCount: count }): Share => {
      return { nodeId, diskRank, count };
    });
  // The placement would not put a worse disk first.
  const bestRank = Math.min(1, ...shares.map(({ diskRank }) => diskRank));
  const moves: LeaderMove[] = [];
  while (moves.length < LEADER_MOVE_COUNT_MAX) {
    shares.sort((a, b) => a.count - b.count);
    const [to, from] = [shares.find(({ diskRank }) => diskRank === bestRank), shares.at(-1)];
    if (to === undefined || from === undefined || from.count - to.count < 2) break;
    const segment = take(metadata, candidates, { from, to });
    if (segment === undefined) break;
    from.count -= 1;
    to.count += 1;
    moves.push({ segment, to: to.nodeId });
  }
  return moves;
}

/** Moves a segment of the topic that is most uneven between two nodes, so topics spread too. */
function take(
  metadata: IndexedMetadata,
  candidates: readonly Candidate[],
  { from, to }: { readonly from: Share; readonly to: Share },
): SegmentRecord | undefined {
  const [giving, taking] = [topicsOf(metadata, from), topicsOf(metadata, to)];
  const surplusOf = (topic: string): number =>
    (giving.get(topic)?.length ?? 0) - (taking.get(topic)?.length ?? 0);
  for (const [topic, segments] of [...giving].sort(([a], [b]) => surplusOf(b) - surplusOf(a))) {
    const segment = segments.findLast((each) => hasRoomForSegment(metadata, topic, each.partition));
    // A segment that closes without a place for its successor stops the partition.
    if (!segment || bestEnsemble(candidates, replicationOf(metadata, segment)) === null) continue;
    segments.splice(segments.lastIndexOf(segment), 1);
    taking.set(topic, [...(taking.get(topic) ?? []), segment]);
    return segment;
  }
  return undefined;
}

function topicsOf(metadata: IndexedMetadata, share: Share): Map<string, SegmentRecord[]> {
  share.byTopic ??= Map.groupBy(
    [...(metadata.unsealedByPreferred.get(share.nodeId) ?? [])]
      .flatMap((id) => metadata.segments.get(id) ?? [])
      .filter(({ state }) => state === 'OPEN'),
    ({ topic }) => topic,
  );
  return share.byTopic;
}
