/**
 * After a disk replacement, a node joins like a new one. This is reported as recovery, not as
 * scaling out.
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
 * Whether this ordinal was once a member. Nodes are added in order, so any ordinal below a member's
 * was.
 */
export function hadMember({ observed, places }: Situation, { ordinal }: Place): boolean {
  const last = observed.cluster.status?.operation;
  if (last?.kind === 'Recover' && last.ordinal === ordinal) return true;
  return places.some((place) => place.ordinal > ordinal && place.member !== null);
}
