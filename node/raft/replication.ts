/** The leader's side of log replication: what to send to each peer (Raft §5.3). */
import { assert } from '../../base/assert.ts';
import { logIndex } from '../../base/units.ts';
import type { LogIndex, Term } from '../../base/units.ts';
import { isVoter, membersOf } from './configuration.ts';
import { becomeProbe, becomeSnapshot, isPaused, newProgress, recordSent } from './progress.ts';
import type { Progress } from './progress.ts';
import { latestConfiguration } from './raft.ts';
import type { Raft } from './raft.ts';
import { send } from './send.ts';
import { sendChunk } from './snapshot.ts';
import type { ServerId } from './types.ts';

/**
 * Keeps the progress of each peer. Peers that a change removes are kept until the change is
 * committed, so that they learn of their removal.
 * @param knownTo - Where new peers are probed: the entries after it are sent first.
 */
export function syncProgress(raft: Raft, knownTo = raft.trail.lastIndex): void {
  const wanted = new Set<ServerId>();
  const { configurations } = raft;
  const committed = configurations.findLastIndex((one) => one.index <= raft.commitIndex);
  for (const { configuration } of configurations.slice(Math.max(committed, 0)))
    for (const { id } of membersOf(configuration)) if (id !== raft.id) wanted.add(id);
  for (const id of [...raft.progress.keys()]) if (!wanted.has(id)) raft.progress.delete(id);
  for (const id of wanted) if (!raft.progress.has(id)) raft.progress.set(id, newProgress(knownTo));
}

/** Sends every peer what it lacks. */
export function broadcastEntries(raft: Raft): void {
  for (const [id, progress] of raft.progress) sendEntries(raft, id, progress);
}

/**
 * Notes who waits to apply the entries that are appended next.
 * @param awaitedBy - Default: every peer.
 */
export function noteAwaited(raft: Raft, awaitedBy?: ReadonlySet<ServerId>): void {
  for (const [id, progress] of raft.progress) {
    const isAwaited = awaitedBy?.has(id) ?? true;
    progress.awaitedIndex = isAwaited
      ? Infinity
      : Math.min(progress.awaitedIndex, raft.trail.lastIndex);
  }
}

/** Whether a peer's next entries can wait. A snapshot must not overtake them meanwhile. */
function canWait(raft: Raft, to: ServerId, progress: Progress): boolean {
  const { state, nextIndex, awaitedIndex, isSpare } = progress;
  if (state !== 'Replicate' || nextIndex <= awaitedIndex) return false;
  const isNear = 2 * (raft.trail.lastIndex - nextIndex + 1) < raft.options.trailingEntries;
  const isHeld = isSpare && raft.holdsForSpares && raft.transfer === null;
  return isNear && (isHeld || !isVoter(latestConfiguration(raft).configuration, to));
}

/** Sends a peer what it needs now, as far as the limits allow: entries, and the commit index. */
export function sendEntries(raft: Raft, to: ServerId, progress: Progress): void {
  while (!isPaused(progress, raft.options) && progress.nextIndex <= raft.trail.lastIndex) {
    if (canWait(raft, to, progress)) break;
    const prevTerm = raft.trail.termAt(progress.nextIndex - 1);
    if (prevTerm === null) {
      startSnapshot(raft, to, progress);
      return;
    }
    const from = progress.nextIndex;
    const { last, sizeBytes } = raft.trail.lastFitting(from, raft.options.appendBytesMax);
    sendRange(raft, to, { progress, prevTerm, lastIndex: last });
    if (progress.state === 'Probe') progress.isProbeSent = true;
    else recordSent(progress, last, sizeBytes);
  }
  const awaitedCommit = Math.min(raft.commitIndex, progress.awaitedIndex);
  if (progress.state === 'Replicate' && progress.sentCommit < awaitedCommit)
    sendEmpty(raft, to, progress);
}

function sendRange(
  raft: Raft,
  to: ServerId,
  range: { readonly progress: Progress; readonly prevTerm: Term; readonly lastIndex: LogIndex },
): void {
  range.progress.sentCommit = raft.commitIndex;
  send(raft, to, {
    type: 'AppendEntries',
    term: raft.currentTerm,
    prevLogIndex: logIndex(range.progress.nextIndex - 1),
    prevLogTerm: range.prevTerm,
    lastIndex: range.lastIndex,
    leaderCommit: raft.commitIndex,
    round: raft.round,
  });
}

/**
 * Sends an AppendEntries without entries: as a heartbeat, for a round of reads, or for a new commit
 * index. Its consistency check detects lost messages. A peer that is getting a snapshot is not
 * checked (index 0).
 */
export function sendEmpty(raft: Raft, to: ServerId, progress: Progress): void {
  const prevIndex = logIndex(progress.nextIndex - 1);
  const prevTerm = raft.trail.termAt(prevIndex);
  if (progress.state !== 'Snapshot' && prevTerm !== null) {
    sendRange(raft, to, { progress, prevTerm, lastIndex: prevIndex });
    return;
  }
  // What was in flight is compacted. If it was lost, nothing else would ever find out.
  if (progress.state !== 'Snapshot') startSnapshot(raft, to, progress);
  send(raft, to, {
    type: 'AppendEntries',
    term: raft.currentTerm,
    prevLogIndex: logIndex(0),
    prevLogTerm: 0 as Term,
    lastIndex: logIndex(0),
    leaderCommit: raft.commitIndex,
    round: raft.round,
  });
}

function startSnapshot(raft: Raft, to: ServerId, progress: Progress): void {
  const { snapshot } = raft;
  assert(snapshot !== null, 'A log is compacted only below a snapshot');
  becomeSnapshot(progress, snapshot);
  sendChunk(raft, to, progress);
}

/** Sends a heartbeat to every peer. One whose probe was not answered is probed again. */
export function heartbeat(raft: Raft): void {
  raft.heartbeatElapsedTicks = 0;
  for (const [id, progress] of raft.progress) {
    progress.isProbeSent = false;
    const { nextIndex } = progress;
    if (nextIndex <= raft.trail.lastIndex && canWait(raft, id, progress))
      catchUp(raft, id, raft.trail.lastIndex);
    if (progress.nextIndex === nextIndex) sendEmpty(raft, id, progress);
  }
}

/** Lets a peer apply the log up to an index as soon as possible. */
export function catchUp(raft: Raft, id: ServerId, index: LogIndex): void {
  const progress = raft.progress.get(id);
  if (progress === undefined || progress.awaitedIndex >= index) return;
  progress.awaitedIndex = index;
  sendEntries(raft, id, progress);
}

/** Sends the newest round of reads. Only voters confirm it, unless it serves as the heartbeat. */
export function sendRound(raft: Raft): void {
  const { voters, learners } = latestConfiguration(raft).configuration;
  if (learners.length === 0 || raft.heartbeatElapsedTicks >= raft.options.heartbeatTicks) {
    heartbeat(raft);
    return;
  }
  for (const { id } of voters) {
    const progress = raft.progress.get(id);
    if (progress !== undefined) sendEmpty(raft, id, progress);
  }
}

/** A peer could not be reached. Messages in flight to it count as lost. */
export function peerUnreachable(raft: Raft, id: ServerId): void {
  const progress = raft.progress.get(id);
  if (progress?.state === 'Replicate') becomeProbe(progress);
}
