/**
 * ReplaceReplicas: rule S2, a compare-and-set on the replica set of a sealed segment, after the
 * copy was made, synced and verified. Removed members become former places: they delete their copy
 * and confirm it. A place that is still deleting cannot become a replica again, because its
 * deletion would remove a copy that counts.
 */
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { MAX_EXTRA_PLACES } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import type { SegmentRecord } from '../types.ts';
import { dropped } from './deletion.ts';
import {
  areSamePlaces,
  checkDistinctNodes,
  checkRegistered,
  describePlaces,
  includesPlace,
  placesWithout,
} from './places.ts';

type ReplaceReplicas = CommandOf<'ReplaceReplicas'>;

/** Replaces the replica set of a sealed segment. */
export function replaceReplicas(state: MutableMetadata, command: ReplaceReplicas): ApplyResult {
  const segment = state.segments.get(command.segmentId);
  if (segment === undefined) {
    return refuse(
      'SEGMENT_NOT_FOUND',
      `Cannot replace replicas of segment ${command.segmentId}: it does not exist`,
    );
  }
  const wanted = state.topics.get(segment.topic)?.replication.replicas ?? 0;
  const refusal =
    checkExpected(segment, command) ??
    checkDistinctNodes(command.replicas) ??
    checkRegistered(state, command.replicas) ??
    checkNotFormer(segment, command) ??
    checkCount(state, segment, command, wanted);
  if (refusal !== null) return refusal;
  const places = placesWithout(segment.ensemble, command.replicas);
  const former = dropped(
    state,
    segment,
    places.filter((place) => state.isRegistered(place)),
  );
  const { length } = former.formerPlaces;
  if (length + segment.partialPlaces.length > MAX_EXTRA_PLACES) {
    return refuse(
      'LIMIT_REACHED',
      `Cannot replace replicas of segment ${segment.segmentId}: ${length} disks have ` +
        'yet to delete their replicas',
    );
  }
  state.putSegment({
    ...segment,
    ensemble: command.replicas,
    partialPlaces: placesWithout(segment.partialPlaces, command.replicas),
    ...former,
    isUnderReplicated: command.replicas.length < wanted,
  });
  return done();
}

function checkExpected(segment: SegmentRecord, command: ReplaceReplicas): Refusal | null {
  const { segmentId } = segment;
  if (segment.state !== 'SEALED') {
    return refuse(
      'CONFLICT',
      `Cannot replace replicas of segment ${segmentId}: it is ${segment.state}, not SEALED`,
    );
  }
  if (areSamePlaces(segment.ensemble, command.expected)) return null;
  return refuse(
    'CONFLICT',
    `Cannot replace replicas of segment ${segmentId}: they are ` +
      `${describePlaces(segment.ensemble)}, not ${describePlaces(command.expected)}`,
  );
}

function checkNotFormer(segment: SegmentRecord, command: ReplaceReplicas): Refusal | null {
  if (!command.replicas.some((place) => includesPlace(segment.formerPlaces, place))) return null;
  return refuse(
    'CONFLICT',
    `Cannot replace replicas of segment ${segment.segmentId}: a new one is deleting its replica`,
  );
}

/** At most R copies. Fewer than W only if there were even fewer before, or R has been lowered. */
function checkCount(
  state: MutableMetadata,
  segment: SegmentRecord,
  command: ReplaceReplicas,
  wanted: number,
): Refusal | null {
  const count = command.replicas.length;
  const isEnough =
    count >= Math.min(segment.ackQuorum, wanted) || count > state.registeredCount(segment.ensemble);
  if (count <= wanted && isEnough) return null;
  return refuse(
    'NOT_ENOUGH_REPLICAS',
    `Cannot replace replicas of segment ${segment.segmentId} by ${count}: it needs ` +
      `${segment.ackQuorum} to ${wanted}`,
  );
}
