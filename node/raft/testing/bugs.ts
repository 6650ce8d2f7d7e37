/** Ways to break Raft, as patches that tests plant from outside. */
import type { SourceChange } from '../../../base/testing/plant.ts';

export function change(file: string, find: string, replace: string): SourceChange {
  return { file: `node/raft/${file}`, find, replace };
}

const MATCH = 'Math.min(raft.persistedIndex, raft.matchedIndex)';

export const CHANGES = {
  voteNotPersisted: [
    change('step.ts', 'votedFor !== savedHardState.votedFor', 'false'),
    change('step.ts', '= { currentTerm, votedFor }', '= { currentTerm, votedFor: null }'),
  ],
  commitOlderTerm: [change('commit.ts', 'raft.trail.termAt(index) !== raft.currentTerm', 'false')],
  learnerCounted: [
    change(
      'commit.ts',
      'quorumValue(voters.map(({ id }) => matchOf(id)))',
      `[...voters, ...latestConfiguration(raft).configuration.learners]
        .map(({ id }) => matchOf(id)).sort((a, b) => b - a)[voters.length >> 1] ?? 0`,
    ),
  ],
  concurrentMembershipChanges: [
    change('membership.ts', 'raft.trail.termAt(raft.commitIndex) !== raft.currentTerm', 'false'),
    change('membership.ts', 'latestConfiguration(raft).index > raft.commitIndex', 'false'),
  ],
  ackBeforePersisted: [
    change('recv/appendEntries.ts', '!hasWritten', 'true'),
    change('send.ts', MATCH, 'raft.matchedIndex'),
    change('send.ts', 'matchIndex <= raft.persistedIndex', 'true'),
  ],
  ackUnmatched: [change('send.ts', MATCH, 'raft.persistedIndex')],
  readWithoutQuorum: [
    change('readIndex.ts', 'return quorumValue(', 'return Number.MAX_SAFE_INTEGER; quorumValue('),
  ],
  voteForStaleLog: [change('recv/requestVote.ts', '= isLogUpToDate(raft, request)', '= true')],
  commitBeyondMatch: [
    change(
      'recv/appendEntries.ts',
      'leaderCommit, lastNewIndex)',
      'leaderCommit, raft.trail.lastIndex)',
    ),
  ],
  prevTermNotCompared: [change('recv/appendEntries.ts', '=== prevLogTerm', '!== null')],
};
