/** Traces of Metadata.tla, and the bugs that they must catch. */
import { change, CHANGES } from '../../../node/raft/testing/bugs.ts';
import type { TracedSpec } from '../types.ts';

export const METADATA: TracedSpec = {
  spec: 'Metadata',
  load: async () => (await import('./run.ts')).recordRun,
  bugs: [
    {
      name: 'VoteNotPersisted',
      rejectedAt: 'WinPreVote',
      changes: CHANGES.voteNotPersisted,
    },
    { name: 'VoteForStaleLog', rejectedAt: 'HandlePreVote', changes: CHANGES.voteForStaleLog },
    {
      name: 'HeartbeatAcksUnsynced',
      rejectedAt: 'AcknowledgeSynced',
      changes: CHANGES.ackBeforePersisted.filter(({ file }) => file.endsWith('/send.ts')),
    },
    { name: 'CommitOlderTerm', rejectedAt: 'AdvanceCommitIndex', changes: CHANGES.commitOlderTerm },
    {
      name: 'ConcurrentChanges',
      rejectedAt: 'ProposeChange',
      changes: CHANGES.concurrentMembershipChanges,
    },
    {
      name: 'ReadCountsOldRound',
      rejectedAt: 'ServeRead',
      changes: [change('readIndex.ts', 'read.round = raft.round + 1', 'read.round = raft.round')],
    },
    {
      name: 'TransferToLaggingVoter',
      rejectedAt: 'SendTimeoutNow',
      changes: [change('transfer.ts', '=== raft.trail.lastIndex', '!== undefined')],
    },
  ],
};
