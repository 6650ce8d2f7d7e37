/**
 * What the metadata leader knows about which nodes are alive. It is volatile and comes from
 * heartbeats. No record depends on it: a node that is wrongly taken for dead is fenced, and
 * continues with other segments. But what readers are told about the end of a segment does depend
 * on it, so nobody replaces a leader that may hold a lease and does not know of its replacement
 * (`mayStillLead`).
 *
 * Each node has the session timeout that it registered with. While the setting is changed node by
 * node, the values differ.
 */
import { assert } from '../../../base/assert.ts';
import type { Clock } from '../../../base/system/clock.ts';
import { logIndex, nodeId } from '../../../base/units.ts';
import type { LogIndex, NodeId } from '../../../base/units.ts';
import { leaseMsOf } from '../../config/timing.ts';
import { DAMAGED_IDS_MAX } from '../../../protocol/peer/requests.ts';
import type { DamagedCopy, HeartbeatRequest } from '../../../protocol/peer/requests.ts';
import type { Health } from '../../peers/health/health.ts';
import { WINDOW_MS } from '../../peers/health/lostTime.ts';
import { GRACE_MS_MAX } from '../../peers/starvation.ts';
import { nodeOfServer, serverId } from '../../raft/types.ts';
import type { ServerId } from '../../raft/types.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { registeredDisk } from '../../state/queries.ts';
import type { NodeRecord, SegmentRecord } from '../../state/types.ts';

/** How many damaged replicas the response to a heartbeat names at most. */
export const DAMAGED_TOLD_MAX = 1024;

/**
 * A node that is alive but has not applied committed metadata for this long is stuck. Slow syncs,
 * lost messages and snapshots take less time, but every partition that the node should lead waits
 * meanwhile. This is also how often a node that only crawls may lose what it leads.
 */
export const STUCK_MS = 5000;

/** How long a new or a draining leader waits to hear from every node. */
const SETTLE_MS_MAX = 1000;
const SETTLE_POLL_MS = 20;

interface SessionState {
  readonly beat: HeartbeatRequest | null;
  readonly atMs: number;
  readonly timeoutMs: number;
  /** The grace for starved nodes at its last sign of life. */
  readonly graceMs: number;
  /** As in LeaseState. Unlike the grace, it outlasts the process, and stalls do not postpone it. */
  readonly extendedMs: number;
  /** Raft has sent to it since the election, but has received nothing back yet. */
  readonly isSilent: boolean;
  /** The index that it should apply next, and since when. */
  readonly dueIndex: LogIndex;
  readonly dueMs: number;
}

function unheard(atMs: number, timeoutMs: number): SessionState {
  return {
    beat: null,
    atMs,
    timeoutMs,
    graceMs: 0,
    extendedMs: atMs,
    isSilent: false,
    dueIndex: logIndex(0),
    dueMs: atMs,
  };
}

function leftMsOf(session: SessionState, nowMs: number): number {
  const { isSilent, timeoutMs, graceMs, atMs, extendedMs } = session;
  const leaseMs = leaseMsOf(timeoutMs);
  return Math.max(atMs + (isSilent ? leaseMs : timeoutMs + graceMs), extendedMs + leaseMs) - nowMs;
}

/** The most by which the lease for a heartbeat is extended. */
export function extensionOf({ extensionMs = 0 }: HeartbeatRequest): number {
  return Math.min(extensionMs, GRACE_MS_MAX);
}

function timeoutMsOf({ disks }: IndexedMetadata, diskId: string): number {
  const disk = disks.get(diskId);
  assert(disk !== undefined, 'Nodes and segments are only on disks that are known');
  return disk.sessionTimeoutMs;
}

/** The lease that a process may have, as far as is known. */
interface LeaseState {
  readonly bootEpoch: number;
  /** Its leases end at most the usual time after this: a heartbeat's arrival plus its extension. */
  readonly extendedMs: number;
  readonly appliedIndex: LogIndex;
}

type Degradations = Pick<Health, 'isDegraded' | 'isBypassed'>;
const ALL_WELL: Degradations = { isDegraded: () => false, isBypassed: () => false };

export class Sessions {
  readonly health: Degradations;
  readonly #clock: Clock;
  readonly #starvation: { readonly graceMs: number };
  readonly #sessions = new Map<NodeId, SessionState>();
  /**
   * By disk: a node may have another disk by now, while an old process continues with the former
   * one.
   */
  readonly #leases = new Map<string, LeaseState>();
  /** By disk: the process gets no lease until it has applied the metadata up to this index. */
  readonly #withheld = new Map<string, Pick<LeaseState, 'bootEpoch' | 'appliedIndex'>>();
  /** Those that drained under the former leader. They may have stopped since. */
  #drainedBefore: readonly NodeId[] = [];
  /** When each process last returned after it had counted as dead. */
  readonly #revivedMs = new Map<NodeId, number>();
  #begunMs = Number.NEGATIVE_INFINITY;
  #commitIndex = logIndex(0);

  constructor(clock: Clock, starvation = { graceMs: 0 }, health = ALL_WELL) {
    this.health = health;
    this.#starvation = starvation;
    this.#clock = clock;
  }

  /**
   * A new leader knows nothing, so every registered node gets one timeout to be heard from. A node
   * that Raft sends to gets only a part of it until it responds: a live node responds at once, and
   * if it died together with the former metadata leader, the election has already taken time. The
   * part is never shorter than a lease, because the former leader may have given one right before
   * the election.
   * @param raftPeers - The servers that this leader's Raft sends to.
   */
  begin(
    metadata: IndexedMetadata,
    raftPeers: ReadonlySet<ServerId>,
    draining: readonly NodeId[] = [],
  ): void {
    this.#drainedBefore = draining;
    this.#sessions.clear();
    this.#leases.clear();
    this.#withheld.clear();
    this.#revivedMs.clear();
    const atMs = this.#clock.monotonicMs();
    this.#begunMs = atMs;
    const { graceMs } = this.#starvation;
    const extendedMs = atMs + metadata.leaseExtensionMs;
    for (const [id, { diskId }] of metadata.nodes) {
      const isSilent = raftPeers.has(serverId(id, diskId));
      const session = unheard(atMs, timeoutMsOf(metadata, diskId));
      this.#sessions.set(id, { ...session, isSilent, graceMs, extendedMs });
    }
  }

  /**
   * Raft has received a response from the server since the election, so its node gets a whole
   * timeout to send a heartbeat.
   */
  answered(server: ServerId): void {
    const id = nodeId(nodeOfServer(server));
    const session = this.#sessions.get(id);
    if (session?.isSilent === true) this.#sessions.set(id, { ...session, isSilent: false });
  }

  /**
   * This node did not run for this long. What it missed meanwhile is no evidence against any node.
   */
  stalled(forMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [id, session] of this.#sessions) {
      const atMs = Math.min(session.atMs + forMs, nowMs);
      const dueMs = Math.min(session.dueMs + forMs, nowMs);
      this.#sessions.set(id, { ...session, atMs, dueMs });
    }
  }

  /** The node's process is gone, so starvation does not explain its silence. */
  endGrace(id: NodeId): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) this.#sessions.set(id, { ...session, graceMs: 0 });
  }

  /** The metadata is committed up to this index, so nodes should apply it. */
  committed(index: LogIndex): void {
    this.#commitIndex = index;
  }

  /** A node has registered. It gets one timeout to be heard from, with the value of this start. */
  expect({ nodeId: id, diskId }: NodeRecord, metadata: IndexedMetadata): void {
    const timeoutMs = timeoutMsOf(metadata, diskId);
    const session = this.#sessions.get(id) ?? unheard(this.#clock.monotonicMs(), timeoutMs);
    if (session.timeoutMs !== timeoutMs || session.beat === null) {
      this.#sessions.set(id, { ...session, timeoutMs });
    }
  }

  /** @returns whether the node is the one that the metadata names. */
  heard(beat: HeartbeatRequest, metadata: IndexedMetadata): boolean {
    const node = metadata.nodes.get(beat.nodeId);
    if (node?.diskId !== beat.diskId) return false;
    const disk = registeredDisk(metadata, node);
    if (disk?.bootEpoch !== beat.bootEpoch) return false;
    const atMs = this.#clock.monotonicMs();
    const { diskId, bootEpoch, appliedIndex } = beat;
    const timeoutMs = disk.sessionTimeoutMs;
    const { dueIndex, dueMs } = this.#sessions.get(beat.nodeId) ?? unheard(atMs, timeoutMs);
    const due =
      appliedIndex < dueIndex ? { dueIndex, dueMs } : { dueIndex: this.#commitIndex, dueMs: atMs };
    const { graceMs } = this.#starvation;
    this.#noteRevival(beat, atMs);
    // An earlier lease with a longer extension may outlast this one.
    const earlierMs = this.#leases.get(diskId)?.extendedMs ?? atMs;
    const extendedMs = Math.max(atMs + extensionOf(beat), earlierMs);
    const times = { atMs, timeoutMs, graceMs, extendedMs };
    this.#sessions.set(beat.nodeId, { beat, isSilent: false, ...times, ...due });
    if (this.isWithheld(beat)) return true;
    this.#withheld.delete(diskId);
    this.#leases.set(diskId, { bootEpoch, extendedMs, appliedIndex });
    return true;
  }

  #noteRevival({ nodeId: id, diskId, bootEpoch }: HeartbeatRequest, atMs: number): void {
    const last = this.#sessions.get(id)?.beat;
    if (last?.diskId !== diskId || last.bootEpoch !== bootEpoch) this.#revivedMs.delete(id);
    else if (!this.isAlive(id)) this.#revivedMs.set(id, atMs);
  }

  /**
   * The nodes whose sessions have recently expired without a restart. They may be unwell, and the
   * health checks need time to find out (U2).
   */
  lapsedNodeIds(): readonly NodeId[] {
    const nowMs = this.#clock.monotonicMs();
    return [...this.#revivedMs].filter(([, atMs]) => nowMs - atMs < WINDOW_MS).map(([id]) => id);
  }

  /**
   * The process that leads a segment is alive but does not learn that it has been replaced. It gets
   * no lease until it does, so nobody has to wait for it longer than one lease.
   */
  withhold({ leader, leaderBootEpoch }: SegmentRecord, decidedIndex: LogIndex): void {
    const until = { bootEpoch: leaderBootEpoch, appliedIndex: decidedIndex };
    this.#withheld.set(leader.diskId, until);
  }

  /** Whether the process gets no lease for this heartbeat. */
  isWithheld({ diskId, bootEpoch, appliedIndex }: HeartbeatRequest): boolean {
    const withheld = this.#withheld.get(diskId);
    return withheld?.bootEpoch === bootEpoch && appliedIndex < withheld.appliedIndex;
  }

  /**
   * Whether the process that leads a segment may continue as its leader. That is so if it may have
   * a lease, from this metadata leader or the former one, and is not known to have applied the
   * decision about the segment.
   * @param decidedIndex - The metadata index of the decision.
   */
  mayStillLead(
    { leader, leaderBootEpoch }: SegmentRecord,
    decidedIndex: LogIndex,
    metadata: IndexedMetadata,
  ): boolean {
    const lease = this.#leases.get(leader.diskId);
    // A later process on the same disk began after this one had ended, because the data directory
    // is locked.
    if (lease !== undefined && lease.bootEpoch > leaderBootEpoch) return false;
    if (lease !== undefined && lease.appliedIndex >= decidedIndex) return false;
    const inheritedMs = this.#begunMs + metadata.leaseExtensionMs;
    const newestMs = Math.max(inheritedMs, lease?.extendedMs ?? Number.NEGATIVE_INFINITY);
    const leaseMs = leaseMsOf(timeoutMsOf(metadata, leader.diskId));
    return this.#clock.monotonicMs() - newestMs < leaseMs;
  }

  /**
   * Resolves once every node has been heard from since the election, or counts as dead. Before
   * that, it is unknown which nodes are alive.
   */
  async settled(): Promise<void> {
    const untilMs = this.#clock.monotonicMs() + SETTLE_MS_MAX;
    const isAwaited = ([id, { beat }]: readonly [NodeId, SessionState]): boolean =>
      beat === null && this.isAlive(id);
    await this.#waitWhile(() => [...this.#sessions].some(isAwaited), untilMs);
  }

  /** Resolves once the live nodes know of a drain, so that the next leader begins with it. */
  async toldOfDrain(id: NodeId): Promise<void> {
    const untilMs = this.#clock.monotonicMs() + SETTLE_MS_MAX;
    await this.#waitWhile(() => this.beatOf(id)?.isDraining !== true, untilMs);
    // A second heartbeat follows the response to the first.
    for (let round = 0; round < 2; round += 1) {
      const beats = this.aliveNodeIds().flatMap((each) => this.beatOf(each) ?? []);
      await this.#waitWhile(() => beats.some((beat) => this.beatOf(beat.nodeId) === beat), untilMs);
    }
  }

  async #waitWhile(isAwaited: () => boolean, untilMs: number): Promise<void> {
    while (isAwaited() && this.#clock.monotonicMs() < untilMs) {
      await new Promise<void>((resolve) => this.#clock.setTimer(SETTLE_POLL_MS, resolve));
    }
  }

  isAlive(id: NodeId): boolean {
    const session = this.#sessions.get(id);
    return session !== undefined && leftMsOf(session, this.#clock.monotonicMs()) > 0;
  }

  /** How soon a live node would count as dead if no more heartbeats came. */
  leastLeftMs(): number {
    const nowMs = this.#clock.monotonicMs();
    let leastMs = Number.POSITIVE_INFINITY;
    for (const session of this.#sessions.values()) {
      const leftMs = leftMsOf(session, nowMs);
      if (leftMs > 0) leastMs = Math.min(leastMs, leftMs);
    }
    return leastMs;
  }

  /**
   * Whether the node's Raft stands still although the node sends heartbeats, for example because a
   * sync hangs. It then does not learn what it should lead or keep. This ends as soon as it has
   * applied what it lacked. It is never declared sooner than a silent node counts as dead.
   */
  isStuck(id: NodeId): boolean {
    const session = this.#sessions.get(id);
    if (session === undefined) return false;
    const stuckMs = Math.max(STUCK_MS, session.timeoutMs) + session.graceMs;
    return session.atMs - session.dueMs >= stuckMs;
  }

  /** For how long a dead or stuck node has not kept up, as far as this leader knows; else 0. */
  downForMs(id: NodeId): number {
    const session = this.#sessions.get(id);
    if (session === undefined || (this.isAlive(id) && !this.isStuck(id))) return 0;
    return this.#clock.monotonicMs() - session.dueMs;
  }

  /** The last heartbeat of a node that is alive; null before the first one. */
  beatOf(id: NodeId): HeartbeatRequest | null {
    return this.isAlive(id) ? (this.#sessions.get(id)?.beat ?? null) : null;
  }

  /**
   * The damaged replicas that live nodes have reported: first the most urgent one of each node,
   * then the second ones.
   */
  damagedCopies(): readonly DamagedCopy[] {
    const found: DamagedCopy[] = [];
    for (let rank = 0; rank < DAMAGED_IDS_MAX; rank += 1) {
      const { length } = found;
      for (const nodeId of this.#sessions.keys()) {
        const segmentId = this.beatOf(nodeId)?.damagedSegmentIds[rank];
        if (segmentId !== undefined) found.push({ nodeId, segmentId });
      }
      if (found.length === length) break;
    }
    return found;
  }

  /**
   * The damaged replicas that nodes are told about. If there are too many, some of each node; the
   * others follow as these are repaired.
   */
  damagedCopiesTold(): readonly DamagedCopy[] {
    return this.damagedCopies().slice(0, DAMAGED_TOLD_MAX);
  }

  /** Nodes that lack committed records, as the live leaders of segments report. */
  behindNodeIds(): ReadonlySet<NodeId> {
    const found = new Set<NodeId>();
    for (const id of this.#sessions.keys()) {
      for (const behind of this.beatOf(id)?.behindNodeIds ?? []) found.add(behind);
    }
    return found;
  }

  aliveNodeIds(): readonly NodeId[] {
    return [...this.#sessions.keys()].filter((id) => this.isAlive(id)).sort((a, b) => a - b);
  }

  /**
   * The live nodes that clients should leave: those that drain or are degraded, and those that
   * cannot follow the metadata because their disk hangs or has failed.
   */
  drainingNodeIds(): readonly NodeId[] {
    return this.aliveNodeIds().filter((id) => {
      if (this.health.isDegraded(id)) return true;
      const beat = this.beatOf(id);
      if (beat === null) return this.#drainedBefore.includes(id);
      return beat.isDraining || !beat.isDiskWritable || this.isStuck(id);
    });
  }
}
