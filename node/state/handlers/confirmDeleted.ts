/** ConfirmDeleted: a disk has deleted its copies of segments. */
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { MAX_SEGMENTS_PER_CONFIRMATION } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import { putOrRemove } from './deletion.ts';

/**
 * Removes a disk from the lists of former places. Segments that do not wait for it are skipped,
 * because of a repeat or because they are gone. So a confirmation never says more than was asked.
 */
export function confirmDeleted(
  state: MutableMetadata,
  command: CommandOf<'ConfirmDeleted'>,
): ApplyResult {
  const { segmentIds, diskId } = command;
  if (segmentIds.length > MAX_SEGMENTS_PER_CONFIRMATION) {
    return refuse(
      'TOO_LARGE',
      `Cannot confirm ${segmentIds.length} deletions at once: up to ` +
        `${MAX_SEGMENTS_PER_CONFIRMATION} are taken`,
    );
  }
  for (const id of segmentIds) {
    const segment = state.segments.get(id);
    const formerPlaces = segment?.formerPlaces.filter((place) => place.diskId !== diskId);
    if (segment === undefined || formerPlaces?.length === segment.formerPlaces.length) continue;
    putOrRemove(state, { ...segment, formerPlaces: formerPlaces ?? [] });
  }
  return done();
}
