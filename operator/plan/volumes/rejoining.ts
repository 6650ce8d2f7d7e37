/**
 * A node whose disk was given up is no member for a moment, and joins as a new node does. The
 * cluster does not grow by that: it is the last part of the node's recovery, and is told as such.
 */
import type { Place, Situation } from '../situation.ts';
import type { Operation } from '../types.ts';

/** Lasts until the node serves. */
export function rejoiningStep(ordinal: number): string {
  return `waiting for node ${ordinal} to come back on its new disk`;
}

export function isRejoining(
  operation: Pick<Operation, 'step'> | null | undefined,
  ordinal: number,
): boolean {
  return operation?.step === rejoiningStep(ordinal);
}

/**
 * Of a place without a member. The last operation may have been about another node. But nodes are
 * added in order, so a place before that of a member has had one, too.
 */
export function hadMember({ observed, places }: Situation, { ordinal }: Place): boolean {
  const last = observed.cluster.status?.operation;
  if (last?.kind === 'Recover' && last.ordinal === ordinal) return true;
  return places.some((place) => place.ordinal > ordinal && place.member !== null);
}
