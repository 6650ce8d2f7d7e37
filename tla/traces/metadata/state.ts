/** A Raft server's state in the terms of Metadata.tla. */
import { assertDefined } from '../../../base/assert.ts';
import type { Raft } from '../../../node/raft/raft.ts';
import { lastIndexOf, termOf, type SimServer } from '../../../node/raft/testing/simServer.ts';
import { nodeOfServer, type HardState, type ServerId } from '../../../node/raft/types.ts';
import type { Step } from '../types.ts';

export const NONE = 'none';

export const INITIAL_STATE = {
  role: 'Follower',
  /** Only one that was heard within the minimum election timeout. */
  leader: NONE,
  term: 0,
  vote: NONE,
  savedTerm: 0,
  savedVote: NONE,
  lastIndex: 0,
  lastTerm: 0,
  /** The last entry on the disk, which may be one that the log in memory has replaced. */
  syncedIndex: 0,
  syncedTerm: 0,
  commit: 0,
  snapshot: 0,
};

/** `StateOf` in TraceMetadata.tla. */
export type ServerState = Readonly<typeof INITIAL_STATE>;

/** One of the specification's actions that a call of Raft's `step` consists of. */
export interface Part {
  readonly step: Step;
  /**
   * Absent if the action only sends. States inside a call cannot be observed, so they are given
   * here. The last part that has `sets` gets the observed state instead.
   */
  readonly sets?: Partial<ServerState>;
}

export function nameOf(id: ServerId | null): string {
  return id === null ? NONE : `s${nodeOfServer(id)}`;
}

/**
 * Converts an index or a term. The code's first configuration is entry 1 of term 1, and the
 * specification's is entry 0 of term 0.
 */
export function shifted(value: number): number {
  return Math.max(value - 1, 0);
}

export function syncedOf({ durable }: SimServer): Pick<ServerState, 'syncedIndex' | 'syncedTerm'> {
  const index = lastIndexOf(durable.log);
  const term = assertDefined(termOf(durable.log, index), 'A log knows its last term');
  return { syncedIndex: shifted(index), syncedTerm: shifted(term) };
}

/** @param saved - What is durable when the step's messages leave. */
export function stateOf(server: SimServer, raft: Raft, saved: HardState): ServerState {
  const isHeard = raft.role === 'Leader' || raft.leaderElapsedTicks < raft.options.electionTicksMin;
  return {
    role: raft.role === 'Learner' ? 'Follower' : raft.role,
    leader: isHeard ? nameOf(raft.leaderId) : NONE,
    term: shifted(raft.currentTerm),
    vote: nameOf(raft.votedFor),
    savedTerm: shifted(saved.currentTerm),
    savedVote: nameOf(saved.votedFor),
    lastIndex: shifted(raft.trail.lastIndex),
    lastTerm: shifted(raft.trail.lastTerm),
    ...syncedOf(server),
    commit: shifted(raft.commitIndex),
    snapshot: shifted(raft.snapshot?.index ?? 0),
  };
}

/** The values that differ; null if none does. */
export function changesOf(before: ServerState, after: ServerState): Partial<ServerState> | null {
  const changed = Object.entries(after).filter(
    ([field, value]) => before[field as keyof ServerState] !== value,
  );
  return changed.length === 0 ? null : Object.fromEntries(changed);
}
