/** Names the actions that send a message and leave the sender as it is. Pure. */
import type { Envelope } from '../../../node/raft/events.ts';
import type { RequestVoteResponse } from '../../../node/raft/messages.ts';
import type { Step } from '../types.ts';
import { nameOf, shifted, type Part } from './state.ts';
import { headerOf, voteRequestOf, type Call } from './transitions.ts';

export function sends(call: Call): Part[] {
  return call.output.messages.flatMap((each) => stepsOf(call, each)).map((step) => ({ step }));
}

/** Other messages are part of a transition, and are checked when they take effect. */
function stepsOf(call: Call, { to, message }: Envelope): Step[] {
  const { event, after } = call;
  const term = shifted(message.term);
  if (message.type === 'RequestVoteResponse') return preVote(call, message);
  if (message.type === 'TimeoutNow' && after.role === 'Leader')
    return [{ action: 'SendTimeoutNow', target: nameOf(to), sent: { type: 'TimeoutNow', term } }];
  if (message.type !== 'AppendEntriesResponse') return [];
  const { outcome } = message;
  if (outcome.type === 'StaleTerm' && event.type === 'Receive') {
    const got = headerOf(to, event.message);
    return [{ action: 'RefuseAppendEntries', got, sent: { type: 'AppendRefusal', term } }];
  }
  const index = outcome.type === 'Match' ? shifted(outcome.matchIndex) : 0;
  return index === 0 ? [] : [{ action: 'AcknowledgeSynced', got: headerOf(to, message), index }];
}

function preVote({ event }: Call, { isPreVote, voteGranted, term }: RequestVoteResponse): Step[] {
  if (!isPreVote || event.type !== 'Receive' || event.message.type !== 'RequestVote') return [];
  // A rejection without a higher term can only lead to AbandonElection, which needs no message.
  if (!voteGranted && term < event.message.term) return [];
  const sent = { type: 'PreVoteReply', term: shifted(term), granted: voteGranted };
  return [{ action: 'HandlePreVote', got: voteRequestOf(event.from, event.message), sent }];
}
