/** PlanMove: rule S6, a replica of a sealed segment is to move to another disk. */
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import type { SegmentRecord } from '../types.ts';
import { includesPlace } from './places.ts';
import { planCopies } from './planCopies.ts';

/**
 * Names the target as a place that a copy goes to. Only while the segment has all its replicas: one
 * that lacks some gets them first, wherever they are made.
 */
export function planMove(state: MutableMetadata, command: CommandOf<'PlanMove'>): ApplyResult {
  const { segmentId, from, to } = command;
  const segment = state.segments.get(segmentId);
  const refusal = segment === undefined ? null : checkMove(state, segment, command);
  if (refusal !== null) return refusal;
  const planned = planCopies(state, { type: 'PlanCopies', segmentId, places: [to] });
  if (planned.ok) state.putMove({ segmentId, from, to });
  return planned;
}

function checkMove(
  state: MutableMetadata,
  segment: SegmentRecord,
  { from, to }: CommandOf<'PlanMove'>,
): Refusal | null {
  const { segmentId, ensemble } = segment;
  const conflict = (why: string): Refusal =>
    refuse('CONFLICT', `Cannot move a replica of segment ${segmentId}: ${why}`);
  if (segment.state !== 'SEALED') return conflict(`it is ${segment.state}`);
  if (state.moves.has(segmentId)) return conflict('another one is moving');
  if (!includesPlace(ensemble, from)) return conflict(`node ${from.nodeId} has none`);
  if (ensemble.some(({ nodeId }) => nodeId === to.nodeId)) {
    return conflict(`node ${to.nodeId} has one already`);
  }
  return state.underReplicated.has(segmentId) ? conflict('it has too few replicas') : null;
}
