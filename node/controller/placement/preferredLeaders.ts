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

/** Smaller differences, as a part of the busiest node's partitions, are not worth a move. */
const UNEVEN_RATIO = 0.2;

/** The successor of an open segment is to have another first member. */
export interface LeaderMove {
  readonly segment: SegmentRecord;
  readonly to: NodeId;
}

interface LeaderLoad {
  readonly nodeId: NodeId;
  readonly diskRank: number;
  count: number;
  /** Its open segments. */
  byTopic?: Map<string, SegmentRecord[]>;
}

interface Balancing {
  /** Once begun, it continues until the nodes differ by one partition at most. */
  readonly hasBegun: boolean;
  readonly isIdle: (segment: SegmentRecord) => boolean;
}

/** Returns the next moves. */
export function nextLeaderMoves(
  metadata: IndexedMetadata,
  candidates: readonly Candidate[],
  { hasBegun, isIdle }: Balancing,
): readonly LeaderMove[] {
  const shares = candidates
    .filter((each) => isAvailable(each) && !each.isLeaving && each.isEvacuating !== true)
    .map(({ place: { nodeId }, diskRank, preferredCount: count }): LeaderLoad => {
      return { nodeId, diskRank, count };
    });
  // The placement would not put a worse disk first.
  const bestRank = Math.min(1, ...shares.map(({ diskRank }) => diskRank));
  const moves: LeaderMove[] = [];
  while (moves.length < LEADER_MOVE_COUNT_MAX) {
    shares.sort((a, b) => a.count - b.count);
    const to = shares.find(({ diskRank }) => diskRank === bestRank);
    const from = shares.at(-1);
    if (to === undefined || from === undefined || from.count - to.count < 2) break;
    if (!hasBegun && from.count - to.count <= UNEVEN_RATIO * from.count) break;
    const segment = take(metadata, candidates, { from, to, isIdle });
    if (segment === undefined) break;
    from.count -= 1;
    to.count += 1;
    moves.push({ segment, to: to.nodeId });
  }
  return moves;
}

/**
 * Takes an idle partition if possible. But topics that are themselves uneven between the two nodes
 * go first, or a new node would get no traffic.
 */
function take(
  metadata: IndexedMetadata,
  candidates: readonly Candidate[],
  {
    from,
    to,
    isIdle,
  }: { readonly from: LeaderLoad; readonly to: LeaderLoad } & Pick<Balancing, 'isIdle'>,
): SegmentRecord | undefined {
  const giving = topicsOf(metadata, from);
  const taking = topicsOf(metadata, to);
  const surplusOf = (topic: string): number =>
    (giving.get(topic)?.length ?? 0) - (taking.get(topic)?.length ?? 0);
  const ranked = [...giving]
    .map(([topic, segments]) => ({
      topic,
      segments,
      surplus: surplusOf(topic),
      hasIdle: segments.some(isIdle),
    }))
    .sort(
      (a, b) =>
        Number(b.surplus > 1) - Number(a.surplus > 1) ||
        Number(b.hasIdle) - Number(a.hasIdle) ||
        b.surplus - a.surplus,
    );
  for (const { topic, segments } of ranked) {
    const mayRoll = (each: SegmentRecord): boolean =>
      hasRoomForSegment(metadata, topic, each.partition);
    const segment =
      segments.findLast((each) => isIdle(each) && mayRoll(each)) ?? segments.findLast(mayRoll);
    // A segment that closes without a place for its successor stops the partition.
    if (!segment || bestEnsemble(candidates, replicationOf(metadata, segment)) === null) continue;
    segments.splice(segments.lastIndexOf(segment), 1);
    taking.set(topic, [...(taking.get(topic) ?? []), segment]);
    return segment;
  }
  return undefined;
}

function topicsOf(metadata: IndexedMetadata, share: LeaderLoad): Map<string, SegmentRecord[]> {
  share.byTopic ??= Map.groupBy(
    [...(metadata.unsealedByPreferred.get(share.nodeId) ?? [])]
      .flatMap((id) => metadata.segments.get(id) ?? [])
      .filter(({ state }) => state === 'OPEN'),
    ({ topic }) => topic,
  );
  return share.byTopic;
}
