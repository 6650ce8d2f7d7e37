/**
 * The files with planted bugs, the properties that several bugs break, and changes that several
 * bugs need.
 */
import type { SourceChange } from '../../../base/testing/plant.ts';
import type { PlantedBug } from './types.ts';

export const LEADER = 'node/replication/segmentLeader.ts';
export const HOST = 'node/replication/replicaHost.ts';
export const RECEIVER = 'node/replication/appendReceiver.ts';
export const RECOVERY = 'node/controller/recovery/recovery.ts';
export const EVIDENCE = 'node/controller/recovery/evidence.ts';
export const COPIES = 'node/controller/recovery/recoveryCopies.ts';
export const MANAGER = 'node/segments/lead/segmentManager.ts';

/** How the loss of acknowledged records shows: the offset has another record, or none. */
export const LOSS: PlantedBug['foundBy'] = ['AcknowledgedNotLost', 'OffsetNeverReused'];
/** The checkpoint usually exposes a missing sync before a reader misses the record. */
export const NOT_DURABLE: PlantedBug['foundBy'] = [...LOSS, 'PowerCutIsNoDamage'];

/**
 * Barriers that safety does not depend on: the clock of the lease, and what a member's metadata
 * happens to say.
 */
export const WITHOUT_LEASE: SourceChange = {
  file: MANAGER,
  find: 'return session.isFresh && current !== undefined && this.#isMine(current);',
  replace: 'return session !== undefined && (current === undefined || true);',
};
/** This property is then broken in any case, and would be found first. */
export const LEASE_NOT_CHECKED: SourceChange = {
  file: 'node/sim/checkers/leaseHeld.ts',
  find: 'if (outcome !== null && !isFresh()) {',
  replace: 'if (outcome !== null && !isFresh() && node.nodeId < 0) {',
};
/** Assertions that would stop the run before the bug does harm. */
export const WITHOUT_TAIL_ASSERTION: SourceChange = {
  file: LEADER,
  find: "assert(ack.durableTail <= this.#replica.tail, 'A member never holds more than its leader');",
  replace:
    'if (ack.durableTail > this.#replica.tail) ack = { ...ack, durableTail: this.#replica.tail };',
};
export const WITHOUT_SEAL_ASSERTION: SourceChange = {
  file: LEADER,
  find: "assert(keepsCommitted, 'A clean seal never ends below what was committed');",
  replace: '',
};
export const WITHOUT_ERASURE_ASSERTION: SourceChange = {
  file: 'node/storage/erasure/chunkErasure.ts',
  find: "assert(!overlaps(pieces, owned), 'E1: the records of a replica are never zeroed');",
  replace: '',
};
export const WITHOUT_SUSPENSION: SourceChange = {
  file: MANAGER,
  find: "case 'RECOVERING':\n        leader?.suspend();",
  replace: "case 'RECOVERING':",
};
export const WITHOUT_METADATA_CHECK: SourceChange = {
  file: RECEIVER,
  find: "if (segment.state !== 'OPEN') return 'FENCED';",
  replace: '',
};
