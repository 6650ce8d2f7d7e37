/** Receiving RequestVote (Raft Figure 2, §5.4.1; thesis §9.6). */
import type { RequestVote } from '../messages.ts';
import { resetElectionTimeout } from '../raft.ts';
import type { Raft } from '../raft.ts';
import { sendVote } from '../send.ts';
import type { ServerId } from '../types.ts';

/**
 * Decides on a vote. The candidate need not be in this server's configuration, and this server may
 * be a learner: the candidate's log may have a configuration that this server has not seen (thesis
 * §4.2.3).
 */
export function recvRequestVote(raft: Raft, from: ServerId, request: RequestVote): void {
  if (!raft.isAdmitted) return; // it may not even record a vote
  const isUpToDate = isLogUpToDate(raft, request);
  if (request.isPreVote) {
    sendVote(raft, from, request, isUpToDate && request.term > raft.currentTerm);
    return;
  }
  // "If votedFor is null or candidateId, and candidate's log is at least as up-to-date as
  // receiver's log, grant vote" (Raft Figure 2).
  const isFree = raft.votedFor === from || (raft.votedFor === null && raft.leaderId === null);
  const voteGranted = isFree && isUpToDate;
  if (voteGranted) {
    raft.votedFor = from;
    resetElectionTimeout(raft);
  }
  sendVote(raft, from, request, voteGranted);
}

/**
 * "The log with the later term is more up-to-date; with the same term, the longer one" (Raft
 * §5.4.1).
 */
function isLogUpToDate(raft: Raft, { lastLogTerm, lastLogIndex }: RequestVote): boolean {
  const { lastTerm, lastIndex } = raft.trail;
  return lastLogTerm > lastTerm || (lastLogTerm === lastTerm && lastLogIndex >= lastIndex);
}
