/**
 * One test for each sentence of the Raft paper (extended version) and thesis that the core must
 * live up to. Clusters are driven by hand: nothing is delivered or made durable but by the test.
 */
import { describe, expect, test } from '@jest/globals';
import { logIndex, term } from '../../base/units.ts';
import type { LogIndex } from '../../base/units.ts';
import type { RaftEvent, RaftOutput } from './events.ts';
import { statusOf } from './driver/status.ts';
import { decodeMessage } from './messageCodec.ts';
import type { Message } from './messages.ts';
import type { Raft } from './raft.ts';
import { allCheckers } from './testing/checkers/all.ts';
import { idOf, memberOf, SimCluster } from './testing/simCluster.ts';
import type { SimClusterOptions } from './testing/simCluster.ts';
import type { MembershipChange } from './types.ts';

/** A cluster with short names for what tests do with it. */
class Scenario {
  readonly cluster: SimCluster;

  constructor(options: Partial<SimClusterOptions> = {}) {
    this.cluster = new SimCluster({
      seed: 1,
      voters: [1, 2, 3],
      checkers: allCheckers(),
      persistAtOnce: true,
      ...options,
    });
  }

  raft(number: number): Raft {
    const { raft } = this.cluster.server(idOf(number));
    if (raft === null) throw new Error(`server ${number} is down`);
    return raft;
  }

  run(number: number, event: RaftEvent): RaftOutput {
    const output = this.cluster.run(idOf(number), event);
    if (output === null) throw new Error(`server ${number} is down`);
    return output;
  }

  receive(to: number, from: number, message: Message): RaftOutput {
    return this.run(to, { type: 'Receive', from: idOf(from), message });
  }

  tick(number: number, count = 1): void {
    for (let i = 0; i < count; i += 1) this.run(number, { type: 'Tick' });
  }

  /** The messages on their way from one server to another, decoded. */
  between(from: number, to: number): Message[] {
    return this.cluster.packets
      .filter((packet) => packet.from === idOf(from) && packet.to === idOf(to))
      .map(({ bytes }) => decodeMessage(bytes).message);
  }

  drop(): void {
    this.cluster.packets = [];
  }

  /** Delivers everything, also what comes of it; not to and from those that are cut off. */
  settle(...cutOff: number[]): void {
    const isCut = new Set(cutOff.map(idOf));
    for (let i = 0; i < 10_000; i += 1) {
      const packet = this.cluster.packets.shift();
      if (packet === undefined) return;
      if (!isCut.has(packet.from) && !isCut.has(packet.to)) this.cluster.deliver(packet);
    }
    throw new Error('the cluster does not come to rest');
  }

  /** Lets the leases of a former leader run out. */
  forgetLeader(...numbers: number[]): void {
    for (const number of numbers) {
      this.raft(number).leaderElapsedTicks = 100;
    }
  }

  elect(number: number, ...cutOff: number[]): void {
    this.run(number, { type: 'Campaign' });
    this.settle(...cutOff);
    expect(this.raft(number).role).toBe('Leader');
  }
}

const requestVote = {
  type: 'RequestVote',
  term: term(5),
  isPreVote: false,
  isTransfer: false,
  lastLogIndex: logIndex(1),
  lastLogTerm: term(1),
} as const;

function heartbeatOf(leaderTerm: number, leaderCommit = 0): Message {
  return {
    type: 'AppendEntries',
    term: term(leaderTerm),
    prevLogIndex: logIndex(0),
    prevLogTerm: term(0),
    leaderCommit: logIndex(leaderCommit),
    round: 0,
    entries: [],
  };
}

describe('Terms (§5.1)', () => {
  test('"If one server\'s current term is smaller than the other\'s, then it updates its current term"', () => {
    const scenario = new Scenario();
    const output = scenario.receive(1, 2, requestVote);
    expect(output.hardState).toEqual({ currentTerm: 5, votedFor: idOf(2) });
  });

  test('"If a candidate or leader discovers that its term is out of date, it immediately reverts to follower"', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.receive(1, 2, heartbeatOf(9));
    expect(scenario.raft(1)).toMatchObject({ role: 'Follower', currentTerm: 9, leaderId: idOf(2) });
  });

  test('"If a server receives a request with a stale term number, it rejects the request"', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.receive(2, 3, heartbeatOf(1));
    expect(scenario.between(2, 3).at(-1)).toMatchObject({
      term: 2,
      outcome: { type: 'StaleTerm' },
    });
  });
});

describe('Elections (§5.2, §5.4.1)', () => {
  test('"Each server will vote for at most one candidate in a given term, first-come-first-served"', () => {
    const scenario = new Scenario();
    scenario.receive(1, 2, requestVote);
    scenario.receive(1, 3, requestVote);
    expect(scenario.between(1, 2)).toMatchObject([{ voteGranted: true }]);
    expect(scenario.between(1, 3)).toMatchObject([{ voteGranted: false }]);
  });

  test('a vote survives a crash', () => {
    const scenario = new Scenario();
    scenario.receive(1, 2, requestVote);
    scenario.cluster.crash(idOf(1));
    scenario.cluster.restart(idOf(1));
    scenario.receive(1, 3, requestVote);
    expect(scenario.between(1, 3)).toMatchObject([{ voteGranted: false }]);
  });

  test('the same candidate gets its vote again when it asks again', () => {
    const scenario = new Scenario();
    scenario.receive(1, 2, requestVote);
    scenario.drop();
    scenario.receive(1, 2, requestVote);
    expect(scenario.between(1, 2)).toMatchObject([{ voteGranted: true }]);
  });

  test('"the voter denies its vote if its own log is more up-to-date than that of the candidate"', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.forgetLeader(2);
    scenario.drop();
    scenario.receive(2, 3, { ...requestVote, lastLogIndex: logIndex(99) });
    expect(scenario.between(2, 3)).toMatchObject([{ voteGranted: false }]);
  });

  test('"A candidate wins an election if it receives votes from a majority of the servers"', () => {
    const scenario = new Scenario({ voters: [1, 2, 3, 4, 5] });
    scenario.run(1, { type: 'Campaign' });
    scenario.settle(4, 5);
    expect(scenario.raft(1).role).toBe('Leader');
    const lonely = new Scenario({ voters: [1, 2, 3, 4, 5] });
    lonely.run(1, { type: 'Campaign' });
    lonely.settle(3, 4, 5);
    expect(lonely.raft(1).role).toBe('PreCandidate');
  });

  test('"If the leader\'s term is at least as large as the candidate\'s, the candidate returns to follower state"', () => {
    const scenario = new Scenario();
    scenario.run(1, { type: 'Campaign' });
    scenario.receive(1, 2, {
      type: 'RequestVoteResponse',
      term: term(2),
      isPreVote: true,
      voteGranted: true,
    });
    expect(scenario.raft(1).role).toBe('Candidate');
    scenario.receive(1, 3, heartbeatOf(2));
    expect(scenario.raft(1)).toMatchObject({ role: 'Follower', leaderId: idOf(3) });
  });

  test('"each candidate restarts its randomized election timeout at the start of an election"', () => {
    const timeouts = new Set<number>();
    const scenario = new Scenario();
    for (let i = 0; i < 40; i += 1) {
      scenario.tick(1, scenario.raft(1).electionTimeoutTicks);
      timeouts.add(scenario.raft(1).electionTimeoutTicks);
    }
    expect(Math.min(...timeouts)).toBeGreaterThanOrEqual(10);
    expect(Math.max(...timeouts)).toBeLessThanOrEqual(20);
    expect(timeouts.size).toBeGreaterThan(5);
  });

  test('a server with a timeout of 10 to 20 ticks campaigns within 20, and retries without responses', () => {
    const scenario = new Scenario();
    scenario.tick(1, 20);
    scenario.drop();
    scenario.tick(1, 2);
    expect(scenario.between(1, 2)).toMatchObject([
      { type: 'RequestVote', isPreVote: true, term: 2 },
    ]);
  });
});

describe('Pre-vote and leases (thesis §9.6, §4.2.3)', () => {
  test('a server that is cut off does not raise its term', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.tick(3, 500);
    expect(scenario.raft(3)).toMatchObject({ role: 'PreCandidate', currentTerm: 2 });
    scenario.settle();
    scenario.tick(1, 2);
    scenario.settle();
    expect(scenario.raft(1).role).toBe('Leader');
    expect(scenario.raft(3)).toMatchObject({ role: 'Follower', leaderId: idOf(1), currentTerm: 2 });
  });

  test('"If a server receives a RequestVote within the minimum election timeout of hearing from a current leader, it does not update its term or grant its vote"', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.tick(2, 9);
    scenario.drop();
    expect(scenario.receive(2, 3, { ...requestVote, lastLogTerm: term(4) }).messages).toEqual([]);
    expect(scenario.raft(2).currentTerm).toBe(2);
    scenario.tick(2);
    scenario.receive(2, 3, { ...requestVote, lastLogTerm: term(4) });
    expect(scenario.raft(2)).toMatchObject({ currentTerm: 5, votedFor: idOf(3) });
  });

  test('a pre-vote is not a vote: any number may be granted', () => {
    const scenario = new Scenario();
    const preVote = { ...requestVote, isPreVote: true } as const;
    expect(scenario.receive(1, 2, preVote).hardState).toBeNull();
    scenario.receive(1, 3, preVote);
    expect(scenario.between(1, 2)).toMatchObject([{ voteGranted: true, term: 5 }]);
    expect(scenario.between(1, 3)).toMatchObject([{ voteGranted: true, term: 5 }]);
  });

  test('a server that is not admitted stores what it gets and promises nothing (ADR 0011)', () => {
    const scenario = new Scenario();
    scenario.run(3, { type: 'SetAdmitted', isAdmitted: false });
    scenario.receive(3, 2, { ...requestVote, isPreVote: true });
    scenario.tick(3, 100);
    expect(scenario.raft(3).role).toBe('Follower');
    scenario.elect(1);
    expect(scenario.between(3, 1)).toEqual([]);
    expect(scenario.raft(1).progress.get(idOf(3))).toMatchObject({ matchIndex: 0, ackedRound: 0 });
    scenario.tick(1, 2);
    scenario.run(3, { type: 'SetAdmitted', isAdmitted: true });
    scenario.settle();
    expect(scenario.raft(1).progress.get(idOf(3))?.matchIndex).toBe(2);
  });

  test('a leader that is not admitted any more steps down', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.run(1, { type: 'SetAdmitted', isAdmitted: false });
    expect(scenario.raft(1)).toMatchObject({ role: 'Follower', leaderId: null });
  });
});

describe('Check-quorum (thesis §6.2)', () => {
  test('"a leader steps down if an election timeout elapses without a successful round of heartbeats to a majority"', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.tick(1, 20);
    expect(scenario.raft(1)).toMatchObject({ role: 'Follower', leaderId: null });
  });

  test('a leader that a majority answers stays', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    for (let i = 0; i < 100; i += 1) {
      scenario.tick(1);
      scenario.settle(3);
    }
    expect(scenario.raft(1).role).toBe('Leader');
  });

  test('a follower is active while it answers heartbeats, and inactive after an election timeout', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    const areActive = (): readonly boolean[] =>
      statusOf(scenario.raft(1)).progress.map(({ isActive }) => isActive);
    for (let i = 0; i < 100; i += 1) {
      scenario.tick(1);
      expect(areActive()).toEqual([true, true]);
      scenario.settle();
    }
    for (let i = 0; i < 11; i += 1) {
      scenario.tick(1);
      scenario.settle(3);
    }
    expect(areActive()).toEqual([true, false]);
  });
});

describe('Replication (§5.3)', () => {
  test('"The leader appends the command to its log, then issues AppendEntries in parallel", before its own disk is done', () => {
    const scenario = new Scenario({ persistAtOnce: false });
    scenario.cluster.persist(idOf(1), 9);
    scenario.run(1, { type: 'Campaign' });
    for (let i = 0; i < 9; i += 1) {
      scenario.settle();
      for (const number of [1, 2, 3]) scenario.cluster.persist(idOf(number), 9);
    }
    const output = scenario.cluster.propose(idOf(1));
    expect(output?.messages.map(({ message }) => message.type)).toEqual([
      'AppendEntries',
      'AppendEntries',
    ]);
    expect(scenario.raft(1).commitIndex).toBe(2);
  });

  test('a follower acknowledges entries only when they are durable', () => {
    const scenario = new Scenario({ persistAtOnce: false });
    scenario.run(1, { type: 'Campaign' });
    scenario.settle();
    expect(scenario.between(2, 1)).toEqual([]);
    expect(scenario.raft(1)).toMatchObject({ role: 'Leader', commitIndex: 0 });
    scenario.cluster.persist(idOf(2), 9);
    expect(scenario.between(2, 1)).toMatchObject([{ outcome: { type: 'Match', matchIndex: 2 } }]);
  });

  test('the leader commits without its own disk when a majority of the others has the entry, and applies when its own has it', () => {
    const scenario = new Scenario({ persistAtOnce: false });
    scenario.run(1, { type: 'Campaign' });
    scenario.settle();
    for (const number of [2, 3]) scenario.cluster.persist(idOf(number), 9);
    scenario.settle();
    expect(scenario.raft(1)).toMatchObject({ commitIndex: 2, persistedIndex: 1, lastApplied: 1 });
    scenario.cluster.persist(idOf(1), 9);
    expect(scenario.raft(1).lastApplied).toBe(2);
  });

  test('followers apply within one round trip: an advanced commit index is sent at once', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.cluster.propose(idOf(1));
    scenario.settle();
    for (const number of [1, 2, 3]) expect(scenario.raft(number).lastApplied).toBe(3);
    expect(scenario.cluster.packets).toEqual([]);
  });

  test('"If AppendEntries fails because of log inconsistency: decrement nextIndex and retry": conflicting entries are replaced', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    for (let i = 0; i < 10; i += 1) scenario.cluster.propose(idOf(1));
    scenario.drop();
    scenario.cluster.crash(idOf(1));
    scenario.forgetLeader(2, 3);
    scenario.elect(2, 1);
    scenario.cluster.propose(idOf(2), 2);
    scenario.settle(1);
    scenario.cluster.restart(idOf(1));
    scenario.tick(2, 2);
    scenario.settle();
    expect(scenario.raft(1)).toMatchObject({ commitIndex: 5, lastApplied: 5 });
    expect(scenario.raft(1).trail.lastTerm).toBe(3);
  });

  test('messages in flight are bounded, and lost ones are detected by the next heartbeat', () => {
    const scenario = new Scenario({ raftOptions: { inFlightMessagesMax: 4 } });
    scenario.elect(1);
    for (let i = 0; i < 20; i += 1) scenario.cluster.propose(idOf(1));
    expect(scenario.between(1, 2)).toHaveLength(4);
    scenario.drop();
    scenario.tick(1, 2);
    scenario.settle();
    for (const number of [1, 2, 3]) expect(scenario.raft(number).lastApplied).toBe(22);
  });

  test('an idle group sends heartbeats only', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    let count = 0;
    for (let i = 0; i < 100; i += 1) {
      for (const number of [1, 2, 3]) scenario.tick(number);
      count += scenario.cluster.packets.length;
      scenario.settle();
    }
    expect(count).toBe(100);
    expect(scenario.raft(1).trail.lastIndex).toBe(2);
  });
});

/** Figure 8, with three servers: an entry of an old term is on a majority, and still not safe. */
function figure8(): Scenario {
  const scenario = new Scenario({ raftOptions: { appendBytesMax: 1 } });
  scenario.elect(1);
  scenario.cluster.propose(idOf(1)); // 3@2 on server 1 only
  scenario.drop();
  scenario.cluster.crash(idOf(1));
  scenario.forgetLeader(2, 3);
  scenario.run(2, { type: 'Campaign' }); // 3@3 on server 2 only
  for (let i = 0; i < 4; i += 1) {
    const packet = scenario.cluster.packets.find(
      ({ from, to }) => from !== idOf(1) && to !== idOf(1),
    );
    if (packet === undefined) break;
    scenario.cluster.packets = scenario.cluster.packets.filter((one) => one !== packet);
    if (scenario.raft(2).role !== 'Leader') scenario.cluster.deliver(packet);
  }
  expect(scenario.raft(2)).toMatchObject({ role: 'Leader', currentTerm: 3 });
  scenario.drop();
  scenario.cluster.crash(idOf(2));
  scenario.cluster.restart(idOf(1));
  scenario.forgetLeader(3);
  scenario.run(1, { type: 'Campaign' });
  for (let i = 0; i < 30 && scenario.raft(3).trail.lastIndex < 3; i += 1) {
    const packet = scenario.cluster.packets.shift();
    if (packet === undefined) scenario.tick(1);
    else if (packet.to !== idOf(2)) scenario.cluster.deliver(packet);
  }
  expect(scenario.raft(3).trail.lastTerm).toBe(2); // 3@2 is on servers 1 and 3 now
  for (const packet of scenario.cluster.packets.splice(0))
    if (packet.to === idOf(1)) scenario.cluster.deliver(packet);
  return scenario;
}

describe('Committing entries of earlier terms (§5.4.2, Figure 8)', () => {
  test('"Raft never commits log entries from previous terms by counting replicas"', () => {
    const scenario = figure8();
    expect(scenario.raft(1)).toMatchObject({ role: 'Leader', currentTerm: 4, commitIndex: 0 });
    expect(scenario.raft(1).progress.get(idOf(3))?.matchIndex).toBe(3);
  });
});

describe('Membership (thesis §4)', () => {
  const addFour: MembershipChange = { type: 'AddLearner', member: memberOf(4) };

  test('"each server adopts C_new as soon as it is added to its log"', () => {
    const scenario = new Scenario({ others: [4] });
    scenario.elect(1);
    scenario.run(1, { type: 'ProposeMembership', change: addFour });
    expect(scenario.between(1, 4)).toHaveLength(1);
    scenario.settle();
    expect(scenario.raft(4)).toMatchObject({ role: 'Learner', lastApplied: 3 });
  });

  test('a learner neither counts in votes nor campaigns until it is promoted', () => {
    const scenario = new Scenario({ voters: [1], others: [4] });
    scenario.run(1, { type: 'Campaign' });
    scenario.run(1, { type: 'ProposeMembership', change: addFour });
    expect(scenario.raft(1).commitIndex).toBe(3); // without the learner
    scenario.settle();
    scenario.tick(4, 100);
    expect(scenario.raft(4).role).toBe('Learner');
    scenario.run(1, { type: 'ProposeMembership', change: { type: 'PromoteLearner', id: idOf(4) } });
    expect(scenario.raft(1).commitIndex).toBe(3); // not without the new voter
    scenario.settle();
    expect(scenario.raft(1).commitIndex).toBe(4);
    expect(scenario.raft(4).role).toBe('Follower');
  });

  test('a learner that has not caught up is not promoted', () => {
    const scenario = new Scenario({ others: [4], raftOptions: { promoteLagMax: 3 } });
    scenario.elect(1);
    scenario.run(1, { type: 'ProposeMembership', change: addFour });
    scenario.settle(4);
    const output = scenario.run(1, {
      type: 'ProposeMembership',
      change: { type: 'PromoteLearner', id: idOf(4) },
    });
    expect(output.rejected).toMatchObject({ reason: 'INVALID_MEMBERSHIP' });
  });

  test('one change at a time, and none before an entry of the own term is committed', () => {
    const scenario = new Scenario({ others: [4] });
    scenario.elect(1, 2); // 3 gets it
    scenario.run(1, { type: 'ProposeMembership', change: addFour });
    const second = scenario.run(1, {
      type: 'ProposeMembership',
      change: { type: 'RemoveServer', id: idOf(3) },
    });
    expect(second.rejected?.message).toMatch(/another change is not committed/);
    scenario.drop();
    scenario.forgetLeader(2, 3);
    scenario.cluster.crash(idOf(1));
    scenario.run(3, { type: 'Campaign' });
    while (scenario.raft(3).role !== 'Leader') {
      const packet = scenario.cluster.packets.shift();
      if (packet !== undefined && packet.to !== idOf(1)) scenario.cluster.deliver(packet);
    }
    const early = scenario.run(3, { type: 'ProposeMembership', change: addFour });
    expect(early.rejected?.message).toMatch(/has not committed an entry of its term/);
  });

  test('a leader that is removed steps down once that is committed, and the next one is elected at once', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.run(1, { type: 'ProposeMembership', change: { type: 'RemoveServer', id: idOf(1) } });
    expect(scenario.raft(1).role).toBe('Leader');
    scenario.settle();
    expect(scenario.raft(1).role).toBe('Learner');
    expect([scenario.raft(2).role, scenario.raft(3).role]).toContain('Leader');
  });

  test('a removed server learns of it, and does not disturb the others if it did not', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.run(1, { type: 'ProposeMembership', change: { type: 'RemoveServer', id: idOf(3) } });
    scenario.settle();
    expect(scenario.raft(3)).toMatchObject({ role: 'Learner', commitIndex: 3 });
    expect([...scenario.raft(1).progress.keys()]).toEqual([idOf(2)]);
  });

  test('"a server that is not part of its own latest configuration should still start new elections"', () => {
    const scenario = new Scenario({ voters: [1, 2] });
    scenario.elect(1);
    scenario.run(1, { type: 'ProposeMembership', change: { type: 'RemoveServer', id: idOf(1) } });
    scenario.drop();
    scenario.cluster.crash(idOf(1));
    scenario.cluster.restart(idOf(1));
    // Server 2 lacks the entry, so only server 1 can win.
    scenario.forgetLeader(2);
    scenario.tick(1, 20);
    scenario.settle();
    scenario.tick(1, 2);
    scenario.settle();
    expect(scenario.raft(2)).toMatchObject({ role: 'Leader' });
    expect(scenario.raft(1).role).toBe('Learner');
  });

  test('the last voter cannot be removed or demoted', () => {
    const scenario = new Scenario({ voters: [1] });
    scenario.run(1, { type: 'Campaign' });
    for (const type of ['RemoveServer', 'DemoteVoter'] as const) {
      const output = scenario.run(1, { type: 'ProposeMembership', change: { type, id: idOf(1) } });
      expect(output.rejected?.message).toMatch(/the only voter/);
    }
  });
});

describe('Leadership transfer (thesis §3.10)', () => {
  test('"The prior leader stops accepting new client requests, brings the target up to date, sends TimeoutNow"', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.cluster.propose(idOf(1));
    scenario.drop();
    scenario.run(1, { type: 'TransferLeadership', to: idOf(3) });
    expect(scenario.cluster.propose(idOf(1))?.rejected?.reason).toBe('TRANSFERRING');
    expect(scenario.between(1, 3).map(({ type }) => type)).not.toContain('TimeoutNow');
    scenario.tick(1, 2);
    scenario.settle();
    expect(scenario.raft(3).role).toBe('Leader');
    expect(scenario.raft(1).role).toBe('Follower');
  });

  test('"If leadership transfer does not complete after about an election timeout, the prior leader aborts and resumes"', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.run(1, { type: 'TransferLeadership', to: idOf(3) });
    let aborted = false;
    for (let i = 0; i < 10; i += 1) {
      aborted ||= scenario.run(1, { type: 'Tick' }).transferAborted;
      scenario.settle(3);
    }
    expect(aborted).toBe(true);
    expect(scenario.cluster.propose(idOf(1))?.proposed).not.toBeNull();
  });

  test('learners and non-members cannot be targets', () => {
    const scenario = new Scenario({ others: [4] });
    scenario.elect(1);
    const output = scenario.run(1, { type: 'TransferLeadership', to: idOf(4) });
    expect(output.rejected?.reason).toBe('INVALID_TARGET');
  });
});

describe('Snapshots (§7)', () => {
  function compacted(): Scenario {
    const scenario = new Scenario({ raftOptions: { trailingEntries: 2, snapshotChunkBytes: 5 } });
    scenario.elect(1, 3);
    scenario.cluster.propose(idOf(1), 10);
    scenario.settle(3);
    scenario.cluster.snapshot(idOf(1));
    return scenario;
  }

  test('the log is compacted below a snapshot, except some entries for lagging followers', () => {
    const { trail, snapshot } = compacted().raft(1);
    expect([trail.baseIndex, snapshot?.index, trail.lastIndex]).toEqual([10, 12, 12]);
  });

  test('"the leader sends snapshots to followers that lag behind", in chunks', () => {
    const scenario = compacted();
    scenario.tick(1, 2);
    scenario.settle();
    const last = scenario.cluster.server(idOf(3));
    expect(scenario.raft(3)).toMatchObject({ lastApplied: 12, commitIndex: 12 });
    expect(last.stateHash).toBe(scenario.cluster.server(idOf(1)).stateHash);
    expect(scenario.raft(1).progress.get(idOf(3))?.state).toBe('Replicate');
  });

  test('a transfer continues after a lost chunk, and starts over after a restart of the follower', () => {
    const scenario = compacted();
    scenario.tick(1, 2);
    for (let i = 0; i < 200 && scenario.raft(3).incoming === null; i += 1) {
      const packet = scenario.cluster.packets.shift();
      if (packet !== undefined) scenario.cluster.deliver(packet);
    }
    expect(scenario.raft(3).incoming).not.toBeNull();
    scenario.cluster.crash(idOf(3));
    scenario.cluster.restart(idOf(3));
    scenario.settle();
    scenario.drop();
    for (let i = 0; i < 30; i += 1) {
      scenario.tick(1);
      scenario.settle();
    }
    expect(scenario.raft(3).lastApplied).toBe(12);
  });

  test("a follower that has the snapshot's last entry keeps its log", () => {
    const scenario = compacted();
    const snapshot = scenario.raft(1).snapshot;
    if (snapshot === null) throw new Error('there is a snapshot');
    const before = scenario.raft(2).trail.lastIndex;
    const data = new Uint8Array(snapshot.sizeBytes);
    scenario.receive(2, 1, { type: 'InstallSnapshot', term: term(2), snapshot, offset: 0, data });
    expect(scenario.raft(2).trail.lastIndex).toBe(before);
    expect(scenario.raft(2).incoming).toBeNull();
  });
});

describe('Reads (§8, thesis §6.4)', () => {
  function answers(output: RaftOutput): (LogIndex | null)[] {
    return output.readStates.map(({ index }) => index);
  }

  test('a read waits for a round of heartbeats to a majority', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    const output = scenario.run(1, { type: 'ReadIndex', context: 1 });
    expect(answers(output)).toEqual([]);
    const [packet] = scenario.cluster.packets;
    if (packet === undefined) throw new Error('a round is started');
    scenario.cluster.deliver(packet);
    const [reply] = scenario.cluster.packets.filter(({ to }) => to === idOf(1));
    if (reply === undefined) throw new Error('the round is answered');
    const { message } = decodeMessage(reply.bytes);
    expect(answers(scenario.receive(1, 2, message))).toEqual([2]);
  });

  test('a read that waits for the heartbeat is confirmed by it, and by no earlier round', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    const { round, options } = scenario.raft(1);
    const { packets } = scenario.cluster;
    const output = scenario.run(1, { type: 'ReadIndex', context: 1, waitsForHeartbeat: true });
    expect([answers(output), packets]).toEqual([[], []]);
    for (let tick = 0; tick < options.heartbeatTicks; tick += 1) scenario.run(1, { type: 'Tick' });
    expect(scenario.between(1, 2)).toMatchObject([{ type: 'AppendEntries', round: round + 1 }]);
    const { currentTerm, commitIndex } = scenario.raft(1);
    const answer = {
      type: 'AppendEntriesResponse',
      term: currentTerm,
      outcome: { type: 'Match', matchIndex: commitIndex },
    } as const;
    expect(answers(scenario.receive(1, 2, { ...answer, round }))).toEqual([]);
    expect(answers(scenario.receive(1, 2, { ...answer, round: round + 1 }))).toEqual([2]);
  });

  test('"A leader must have the latest information on which entries are committed": none before an own-term commit', () => {
    const scenario = new Scenario();
    scenario.run(1, { type: 'Campaign' });
    while (scenario.raft(1).role !== 'Leader') {
      const packet = scenario.cluster.packets.shift();
      if (packet !== undefined) scenario.cluster.deliver(packet);
    }
    scenario.run(1, { type: 'ReadIndex', context: 1 });
    expect(scenario.raft(1).reads).toMatchObject([{ index: null }]);
    scenario.settle();
    expect(scenario.raft(1).reads).toEqual([]);
  });

  test('a follower asks the leader; a server without a leader says so', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.run(2, { type: 'ReadIndex', context: 7 });
    expect(scenario.between(2, 1)).toMatchObject([{ type: 'ReadIndexRequest', context: 7 }]);
    const lonely = new Scenario();
    expect(answers(lonely.run(1, { type: 'ReadIndex', context: 1 }))).toEqual([null]);
  });

  test('a leader that steps down tells its readers to retry', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    scenario.run(1, { type: 'ReadIndex', context: 1 });
    expect(answers(scenario.receive(1, 2, heartbeatOf(9)))).toEqual([null]);
  });

  test('many reads share a round', () => {
    const scenario = new Scenario();
    scenario.elect(1);
    for (let context = 1; context <= 100; context += 1)
      scenario.run(1, { type: 'ReadIndex', context });
    expect(scenario.cluster.packets).toHaveLength(2);
    scenario.settle();
    expect(scenario.raft(1).reads).toEqual([]);
    expect(scenario.raft(1).round).toBe(2);
  });
});
