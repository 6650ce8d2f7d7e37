/**
 * What a leader does at each tick: it sends heartbeats, and steps down if nobody answers (thesis
 * §6.2).
 */
import { majority } from './configuration.ts';
import { isActive } from './progress.ts';
import { latestConfiguration } from './raft.ts';
import type { Raft } from './raft.ts';
import { advanceReads } from './readIndex.ts';
import { heartbeat } from './replication.ts';
import { sendChunk } from './snapshot.ts';
import { becomeFollower } from './terms.ts';

/** One tick of a leader: heartbeats, and a check that a majority still answers (thesis §6.2). */
export function tickLeader(raft: Raft, graceTicks = 0): void {
  for (const progress of raft.progress.values()) progress.silentTicks += 1;
  raft.quorumElapsedTicks += 1;
  if (raft.quorumElapsedTicks >= raft.options.electionTicksMin) {
    raft.quorumElapsedTicks = 0;
    if (!checkQuorum(raft, raft.options.electionTicksMin + graceTicks)) {
      becomeFollower(raft, raft.currentTerm, null);
      return;
    }
  }
  tickTransfer(raft);
  tickSnapshots(raft);
  raft.heartbeatElapsedTicks += 1;
  // A round for waiting reads is a heartbeat, too.
  if (raft.heartbeatElapsedTicks >= raft.options.heartbeatTicks) advanceReads(raft);
  if (raft.heartbeatElapsedTicks >= raft.options.heartbeatTicks) heartbeat(raft);
}

/**
 * A leader that a majority does not answer steps down, so that clients go elsewhere (thesis §6.2).
 */
function checkQuorum(raft: Raft, silentTicksMax: number): boolean {
  const { voters } = latestConfiguration(raft).configuration;
  const active = voters.filter(({ id }) => {
    const progress = raft.progress.get(id);
    return id === raft.id || (progress !== undefined && isActive(progress, silentTicksMax));
  });
  return active.length >= majority(voters.length);
}

/** A transfer that takes longer than an election is abandoned (thesis §3.10). */
function tickTransfer(raft: Raft): void {
  if (raft.transfer === null) return;
  raft.transfer.elapsedTicks += 1;
  if (raft.transfer.elapsedTicks < raft.options.electionTicksMin) return;
  raft.transfer = null;
  raft.output.transferAborted = true;
}

/** A chunk that is not answered within an election timeout is sent again. */
function tickSnapshots(raft: Raft): void {
  for (const [id, progress] of raft.progress) {
    if (progress.transfer === null) continue;
    progress.transfer.idleTicks += 1;
    if (progress.transfer.idleTicks >= raft.options.electionTicksMin) sendChunk(raft, id, progress);
  }
}
