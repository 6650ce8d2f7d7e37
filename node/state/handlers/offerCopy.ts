/**
 * OfferCopy: rules S2 and S6. A planned place has a whole copy of a sealed segment. The current
 * metadata decides what it is for: it fills a gap in the replica set, takes the place of the
 * replica that moves, or is one too many and is deleted.
 *
 * An offer may be applied late, when the place has been told to delete its copy, and even after it
 * was planned again. Replica sets come back to what they were, so a comparison with them does not
 * find that. The index does: an offer is void when any copy was dropped since its place looked.
 */
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { MAX_EXTRA_PLACES } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import type { ReplicaPlace, SegmentRecord } from '../types.ts';
import { dropped } from './deletion.ts';
import { includesPlace, isSamePlace, placesWithout } from './places.ts';

/** Harmless when the place is a replica already. */
export function offerCopy(state: MutableMetadata, command: CommandOf<'OfferCopy'>): ApplyResult {
  const { segmentId, place, seenAt } = command;
  const segment = state.segments.get(segmentId);
  if (segment === undefined) {
    return refuse('SEGMENT_NOT_FOUND', `Cannot use a replica of segment ${segmentId}: it is gone`);
  }
  if (segment.state === 'SEALED' && includesPlace(segment.ensemble, place)) return done();
  const isPlanned = segment.state === 'SEALED' && includesPlace(segment.partialPlaces, place);
  if (!isPlanned || segment.copyDroppedAt > seenAt) {
    const why = isPlanned
      ? 'a replica was dropped since it was verified'
      : 'no repair or move needs it any more';
    return refuse('CONFLICT', `Cannot use a replica of segment ${segmentId}: ${why}`);
  }
  const ensemble = replicasWith(state, segment, place);
  const places = placesWithout([...segment.ensemble, place], ensemble);
  const former = dropped(
    state,
    segment,
    places.filter((each) => state.isRegistered(each)),
  );
  const { length } = former.formerPlaces;
  const partialPlaces = placesWithout(segment.partialPlaces, [place]);
  if (length + partialPlaces.length > MAX_EXTRA_PLACES) {
    const why = `${length} disks still have to delete theirs`;
    return refuse('LIMIT_REACHED', `Cannot use a replica of segment ${segmentId}: ${why}`);
  }
  state.putSegment({
    ...segment,
    ensemble,
    partialPlaces,
    ...former,
    isUnderReplicated: ensemble.length < wantedFor(state, segment),
  });
  return done();
}

/** The replicas once the copy is there; the same as before when it is one too many. */
function replicasWith(
  state: MutableMetadata,
  segment: SegmentRecord,
  place: ReplicaPlace,
): readonly ReplicaPlace[] {
  const { segmentId, ensemble } = segment;
  const kept = ensemble.filter((each) => state.isRegistered(each) && each.nodeId !== place.nodeId);
  if (kept.length < wantedFor(state, segment)) return [...kept, place];
  const move = state.moves.get(segmentId);
  if (move === undefined || !isSamePlace(move.to, place)) return ensemble;
  return ensemble.map((each) => (isSamePlace(each, move.from) ? place : each));
}

function wantedFor(state: MutableMetadata, { topic }: SegmentRecord): number {
  return state.topics.get(topic)?.replication.replicas ?? 0;
}
