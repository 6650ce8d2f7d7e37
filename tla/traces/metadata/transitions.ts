/** Names the actions by which one call of Raft's `step` has changed a server. Pure. */
import type { AppendEntries, Message, RequestVote } from '../../../node/raft/messages.ts';
import { latestConfiguration, type Raft } from '../../../node/raft/raft.ts';
import type { StepView } from '../../../node/raft/testing/simCluster.ts';
import type { ServerId } from '../../../node/raft/types.ts';
import type { Value } from '../types.ts';
import { changesOf, nameOf, NONE, shifted, type Part, type ServerState } from './state.ts';

export interface Call extends Pick<StepView, 'raft' | 'event' | 'output'> {
  readonly before: ServerState;
  readonly after: ServerState;
}

const KINDS = { NoOp: 'noop', Command: 'command', Configuration: 'config' };
const APPENDS = { NoOp: 'BecomeLeader', Command: 'ClientRequest', Configuration: 'ProposeChange' };

/** Nothing for a server that has not heard of its cluster yet. */
export function membershipOf(raft: Raft): Record<string, Value> {
  const { voters, learners } = latestConfiguration(raft).configuration;
  if (voters.length === 0) return {};
  return {
    voters: voters.map(({ id }) => nameOf(id)),
    learners: learners.map(({ id }) => nameOf(id)),
  };
}

/** The fields that identify a message among those of the specification. */
export function headerOf(from: ServerId, { term }: { term: number }): Record<string, Value> {
  return { from: nameOf(from), term: shifted(term) };
}

export function voteRequestOf(from: ServerId, request: RequestVote): Value {
  return {
    ...headerOf(from, request),
    lastLogIndex: shifted(request.lastLogIndex),
    lastLogTerm: shifted(request.lastLogTerm),
    ...(request.isPreVote ? {} : { transfer: request.isTransfer }),
  };
}

function inTerm(term: number, vote: string, role: string): Partial<ServerState> {
  return { role, leader: NONE, term, vote, savedTerm: term, savedVote: vote };
}

/** What a server does with a message, apart from counting it. */
export function receipt(call: Call, from: ServerId, message: Message): Part[] {
  const { before, after, output } = call;
  if (changesOf(before, after) === null) return [];
  const got = headerOf(from, message);
  if (message.type === 'AppendEntries') return appends(call, got, message);
  if (message.type === 'InstallSnapshot') {
    const action = after.commit > before.commit ? 'HandleInstallSnapshot' : 'HearLeader';
    return [{ step: { action, got }, sets: {} }];
  }
  if (message.type !== 'RequestVote') return higherTerm(call, got, message);
  const granted = output.messages.some(
    (sent) => sent.message.type === 'RequestVoteResponse' && sent.message.voteGranted,
  );
  const step = { action: 'HandleRequestVote', got: voteRequestOf(from, message), granted };
  return [{ step, sets: {} }];
}

function higherTerm({ before }: Call, got: Value, message: Message): Part[] {
  const term = shifted(message.term);
  const isPreVote = message.type === 'RequestVoteResponse' && message.isPreVote;
  if (term <= before.term || (isPreVote && message.voteGranted)) return [];
  const isModelled = isPreVote || ['AppendEntriesResponse', 'TimeoutNow'].includes(message.type);
  const step = isModelled ? { action: 'HandleHigherTerm', got } : { action: 'LearnTerm' };
  return [{ step, sets: inTerm(term, NONE, 'Follower') }];
}

/** The specification takes a step for a truncation, and one for each entry of a batch. */
function appends(call: Call, got: Value, message: AppendEntries): Part[] {
  const { before, after, output, raft } = call;
  const action = 'HandleAppendEntries';
  const endingAt = (index: number): ServerState => ({
    ...after,
    lastIndex: index,
    lastTerm: shifted(raft.trail.termAt(index + 1) ?? 0),
    commit: before.commit,
  });
  const parts: Part[] = [];
  for (const { prevIndex, entries } of output.writes)
    for (const [at, { type }] of entries.entries()) {
      const index = shifted(prevIndex + 1 + at);
      if (index === 0) continue;
      const step = { action, got, index, leaderCommit: 0 };
      if (at === 0 && index <= before.lastIndex) parts.push({ step, sets: endingAt(index - 1) });
      parts.push({ step: { ...step, kind: KINDS[type] }, sets: endingAt(index) });
    }
  if (parts.length === 0 && after.commit === before.commit)
    return [{ step: { action: 'HearLeader', got }, sets: {} }];
  // The commit index comes with the last entry, which a heartbeat repeats.
  const index = shifted(message.prevLogIndex + message.entries.length);
  const leaderCommit = Math.min(shifted(message.leaderCommit), index);
  const last = parts.pop()?.step ?? { action, got, index };
  return [...parts, { step: { ...last, leaderCommit }, sets: {} }];
}

/** The only voter of a cluster passes all stages of an election in one call. */
export function candidacy({ before, after, event, raft }: Call): Part[] {
  const parts: Part[] = [];
  const hasCampaigned = after.term > before.term && after.role !== 'Follower';
  const hasAsked = after.role === 'PreCandidate' && before.role !== 'PreCandidate';
  if (event.type !== 'Receive' && (hasAsked || hasCampaigned))
    parts.push({
      step: { action: 'ElectionTimeout' },
      sets: { role: 'PreCandidate', leader: NONE },
    });
  if (!hasCampaigned) return parts;
  const step =
    event.type === 'Receive' && event.message.type === 'TimeoutNow'
      ? { action: 'HandleTimeoutNow', got: headerOf(event.from, event.message) }
      : { action: 'WinPreVote', ...membershipOf(raft) };
  return [...parts, { step, sets: inTerm(after.term, nameOf(raft.id), 'Candidate') }];
}

/** Whether the server was the leader of its present term at some point of the call. */
export function hasLed({ before, after }: Call): boolean {
  return after.role === 'Leader' || (before.role === 'Leader' && before.term === after.term);
}

/** What a leader has appended and committed. */
export function leadership({ before, after, output, raft }: Call): Part[] {
  const parts = output.writes.flatMap(({ prevIndex, entries }) =>
    entries.map(({ type, term }, at): Part => ({
      step: { action: APPENDS[type], ...(type === 'Command' ? {} : membershipOf(raft)) },
      sets: {
        role: 'Leader',
        leader: nameOf(raft.id),
        lastIndex: shifted(prevIndex + 1 + at),
        lastTerm: shifted(term),
      },
    })),
  );
  const { commit } = after;
  if (commit > before.commit)
    parts.push({ step: { action: 'AdvanceCommitIndex', index: commit }, sets: { commit } });
  return parts;
}

/** A server is left without a leader, in the same term. */
export function retreat({ before, after, event }: Call): Part[] {
  if (after.term !== before.term || after.role !== 'Follower' || after.leader !== NONE) return [];
  const only = (action: string): Part[] => [{ step: { action }, sets: {} }];
  const isTick = event.type === 'Tick';
  if (before.role === 'Leader') return only(isTick ? 'CheckQuorumFails' : 'RemovedLeaderStepsDown');
  if (before.role !== 'Follower') return only('AbandonElection');
  return isTick && before.leader !== NONE ? only('ForgetLeader') : [];
}
