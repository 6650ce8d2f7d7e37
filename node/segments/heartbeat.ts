/**
 * This node's session with the metadata leader. It sends heartbeats; their answers give it the
 * right to acknowledge writes (the write lease, docs/internals/design.md). A node that is cut off
 * stops by itself after `leaseMs`, or after the longer lease that it was granted in a starved
 * cluster.
 *
 * The metadata leader takes a node for dead only when its lease has ended (config/timing.ts). As
 * long as a node has a lease, it is not replaced before it knows (recovery.ts), whatever is wrong
 * with it. A node without a lease, because it is new or the lease has lapsed, gets the next one
 * only when it has applied the metadata that the leader had when it answered. Otherwise, a node
 * that was paused could say that its segments have no more records, while others already lead the
 * successors.
 */
import { supports } from '../../base/cluster/features.ts';
import type { Clock, Timer } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { LogIndex, NodeId, SegmentId } from '../../base/units.ts';
import { inVersion } from '../../protocol/client/codec.ts';
import { HEARTBEAT } from '../../protocol/peer/requests.ts';
import type {
  DamagedCopy,
  HeartbeatRequest,
  HeartbeatResponse,
} from '../../protocol/peer/requests.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { PeerRpc } from '../peers/types.ts';
import { type NodeStatus, getStatus } from '../state/availability.ts';
import { LeaseNeed } from './leaseNeed.ts';
import type { NodeSession } from './types.ts';

/**
 * A heartbeat follows the last answer this share of an interval early. So heartbeats drift until
 * they arrive just before Raft's own heartbeat, whose round of messages then serves both
 * (controller.ts). The share must be more than timers are late on an idle machine. Without an
 * answer, the next heartbeat is late by the same share.
 */
const EARLY_SHARE = 0.05;
/** How often a node that knows no metadata leader asks whether it is still a member. */
const LEADERLESS_CHECK_MS = 3000;
/**
 * How long the metadata may overstate a node's availability. Beyond that, this node cannot apply it
 * or the leader cannot commit, and a leader without a new epoch is better than a dead one.
 */
const RECORD_LAG_MS_MAX = 2000;

export interface HeartbeatOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly rpc: PeerRpc;
  readonly metadata: MetadataService;
  readonly intervalMs: number;
  /** No longer than any timeout of the leader, so that a node stops before it is replaced. */
  readonly leaseMs: number;
  readonly starvation: { readonly graceMs: number };
  /** What to report about this node now. */
  describe(): HeartbeatRequest;
  /**
   * Registers this boot once more.
   * @throws {WalrusError} NODE_REMOVED if the node has left the cluster; DISK_REFUSED.
   */
  confirm(): Promise<void>;
  /** The metadata names another disk or a newer boot for this node, so this process must end. */
  onRefused(error: WalrusError): void;
}

/**
 * A lease that becomes valid once this node has applied the metadata that the first answer since
 * the last lapse tells of.
 */
interface ComingLease {
  readonly appliedIndex: LogIndex;
  /**
   * From the newest answer. The answers had no gap, so nobody has taken this node for dead since
   * the first one.
   */
  untilMs: number;
}

function hasExactly(set: ReadonlySet<NodeId>, ids: readonly NodeId[]): boolean {
  return set.size === ids.length && ids.every((id) => set.has(id));
}

export class Heartbeat implements NodeSession {
  readonly #options: HeartbeatOptions;
  #freshUntilMs = Number.NEGATIVE_INFINITY;
  #coming: ComingLease | null = null;
  #alive: ReadonlySet<NodeId> = new Set();
  #staying: ReadonlySet<NodeId> = new Set();
  /** Since when the metadata overstates a node's availability. */
  #overstatedMs: number | null = null;
  #isRecordStale = false;
  #damaged: readonly DamagedCopy[] = [];
  damagedSegments: ReadonlySet<SegmentId> = new Set();
  readonly #livenessListeners: (() => void)[] = [];
  #refusal: WalrusError | null = null;
  #isStopped = false;
  readonly #need: LeaseNeed;
  /** The newest heartbeat, until its request has ended. */
  #underWay: { readonly address: string; readonly sentMs: number } | null = null;
  /** When the newest heartbeat that has got a response was sent. */
  #answeredSentMs = Number.NEGATIVE_INFINITY;
  /** The leader that was known at the last heartbeat. */
  #leaderAddress: string | null = null;
  /** null while a leader is known. */
  #leaderlessCheckAtMs: number | null = null;
  #next: { readonly timer: Timer; readonly dueMs: number } | null = null;

  constructor(options: HeartbeatOptions) {
    this.#options = options;
    this.#need = new LeaseNeed(options.leaseMs);
  }

  get isFresh(): boolean {
    return this.#options.clock.monotonicMs() < this.#freshUntilMs;
  }

  get aliveNodeIds(): ReadonlySet<NodeId> {
    return this.#alive;
  }

  get stayingNodeIds(): ReadonlySet<NodeId> {
    return this.#staying;
  }

  readonly statusOf = (id: NodeId): NodeStatus => {
    const { state } = this.#options.metadata;
    return this.#isRecordStale ? this.#getHeardStatus(id) : getStatus(state.availability, id);
  };

  #getHeardStatus(id: NodeId): NodeStatus {
    // A node that has just started has not heard who is alive.
    if (this.#staying.has(id) || this.#alive.size === 0) return 'Staying';
    return this.#alive.has(id) ? 'Draining' : 'Down';
  }

  onLiveness(listener: () => void): void {
    this.#livenessListeners.push(listener);
  }

  damagedNodes(segmentId: SegmentId): readonly NodeId[] {
    return this.#damaged.filter((copy) => copy.segmentId === segmentId).map(({ nodeId }) => nodeId);
  }

  get refusal(): WalrusError | null {
    return this.#refusal;
  }

  /** Starts to send heartbeats. Called once the node is registered. */
  start(): void {
    this.#beat();
  }

  /** A new metadata leader hears from this node at once: its lease may be about to end. */
  followLeader(): void {
    const address = this.#options.metadata.leaderAddress;
    if (this.#next === null || address === null || address === this.#leaderAddress) return;
    this.#beatWithin(0);
  }

  stop(): void {
    this.#isStopped = true;
    this.#freshUntilMs = Number.NEGATIVE_INFINITY;
  }

  #beat(): void {
    if (this.#isStopped) return;
    this.#next = null;
    this.#beatWithin(this.#pauseMs(EARLY_SHARE));
    void this.#send();
    this.#checkIfLeaderless();
  }

  /** To a node that has missed its removal, the cluster seems to have lost its quorum. */
  #checkIfLeaderless(): void {
    if (this.#leaderAddress !== null) {
      this.#leaderlessCheckAtMs = null;
      return;
    }
    const nowMs = this.#options.clock.monotonicMs();
    this.#leaderlessCheckAtMs ??= nowMs + LEADERLESS_CHECK_MS;
    if (nowMs < this.#leaderlessCheckAtMs) return;
    this.#leaderlessCheckAtMs = nowMs + LEADERLESS_CHECK_MS;
    this.#checkRemoval().catch((error: unknown) => {
      if (!isWalrusError(error)) throw error; // the next check tries again
    });
  }

  #pauseMs(lateShare: number): number {
    return (1 + lateShare) * this.#options.intervalMs;
  }

  #beatWithin(delayMs: number): void {
    const { clock } = this.#options;
    const dueMs = clock.monotonicMs() + delayMs;
    if (this.#next !== null && this.#next.dueMs <= dueMs) return;
    this.#next?.timer.cancel();
    this.#next = { timer: clock.setTimer(delayMs, () => this.#beat()), dueMs };
  }

  async #send(): Promise<void> {
    const { clock, metadata, leaseMs, logger } = this.#options;
    const address = metadata.leaderAddress;
    this.#leaderAddress = address;
    // The lease counts from when the heartbeat was sent; the leader starts to count later.
    const sentMs = clock.monotonicMs();
    if (address === null || this.#isAwaiting(address, sentMs)) return;
    const underWay = (this.#underWay = { address, sentMs });
    try {
      const answer = await this.#call(address, sentMs);
      if (sentMs < this.#answeredSentMs) return;
      this.#answeredSentMs = sentMs;
      this.#need.note(clock.monotonicMs() - sentMs, clock.monotonicMs());
      this.#beatWithin(this.#pauseMs(-EARLY_SHARE));
      const { isRegistered, extensionMs = 0 } = answer;
      if (isRegistered) this.#heard(sentMs + leaseMs + extensionMs, answer);
      else await this.#checkRefusal();
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      logger.log('debug', 'a heartbeat got no response', { address, code: error.code });
    } finally {
      if (this.#underWay === underWay) this.#underWay = null;
    }
  }

  /**
   * One heartbeat at a time goes to each leader: one that has died must not keep this node from its
   * successor. In a starved cluster a request stays open for seconds, but it may have been lost.
   */
  #isAwaiting(address: string, nowMs: number): boolean {
    const underWay = this.#underWay;
    return underWay?.address === address && nowMs - underWay.sentMs < this.#options.leaseMs;
  }

  #call(address: string, nowMs: number): Promise<HeartbeatResponse> {
    const { rpc, metadata, leaseMs, starvation } = this.#options;
    const mayExtend = supports(metadata.state, 'leaseExtensions');
    const api = mayExtend ? HEARTBEAT : inVersion(HEARTBEAT, 0);
    const extensionMs = mayExtend ? this.#need.extensionMs(starvation.graceMs, nowMs) : 0;
    return rpc.call(address, api, { ...this.#options.describe(), extensionMs }, leaseMs);
  }

  #heard(untilMs: number, answer: HeartbeatResponse): void {
    if (this.#isStopped) return;
    this.#noteLiveness(answer);
    this.#damaged = answer.damagedCopies;
    this.damagedSegments = new Set(this.#damaged.map(({ segmentId }) => segmentId));
    if (this.isFresh) this.#renew(untilMs);
    else if (this.#coming !== null && this.#options.clock.monotonicMs() < this.#coming.untilMs) {
      this.#coming.untilMs = Math.max(this.#coming.untilMs, untilMs);
    } else {
      this.#coming = { appliedIndex: answer.appliedIndex, untilMs };
      void this.#renewOnceApplied(this.#coming);
    }
  }

  #noteLiveness({ aliveNodeIds, drainingNodeIds }: HeartbeatResponse): void {
    const staying = aliveNodeIds.filter((id) => !drainingNodeIds.includes(id));
    const isSame = hasExactly(this.#alive, aliveNodeIds) && hasExactly(this.#staying, staying);
    if (!isSame) {
      this.#alive = new Set(aliveNodeIds);
      this.#staying = new Set(staying);
    }
    const wasStale = this.#isRecordStale;
    this.#compareWithRecord();
    if (isSame && wasStale === this.#isRecordStale) return;
    for (const listener of this.#livenessListeners) listener();
  }

  #compareWithRecord(): void {
    const { clock, metadata } = this.#options;
    const { nodes, availability } = metadata.state;
    const isOverstated = (id: NodeId): boolean => {
      const recorded = getStatus(availability, id);
      if (recorded === 'Down') return false;
      return !(recorded === 'Staying' ? this.#staying : this.#alive).has(id);
    };
    const nowMs = clock.monotonicMs();
    if ([...nodes.keys()].some(isOverstated)) this.#overstatedMs ??= nowMs;
    else this.#overstatedMs = null;
    this.#isRecordStale = nowMs - (this.#overstatedMs ?? nowMs) >= RECORD_LAG_MS_MAX;
  }

  #renew(untilMs: number): void {
    if (!this.#isStopped) this.#freshUntilMs = Math.max(this.#freshUntilMs, untilMs);
  }

  /**
   * While the lease had lapsed, other nodes may have taken this node's place. It continues only
   * when it would know that.
   */
  async #renewOnceApplied(coming: ComingLease): Promise<void> {
    const { clock, metadata, logger } = this.#options;
    while (this.#coming === coming) {
      const leftMs = coming.untilMs - clock.monotonicMs();
      if (leftMs <= 0) {
        this.#coming = null;
        logger.log('debug', 'metadata changes arrive too late to keep the lease', { ...coming });
        return;
      }
      try {
        await metadata.applied(coming.appliedIndex, leftMs);
        if (this.#coming !== coming) return;
        this.#coming = null;
        this.#renew(coming.untilMs);
      } catch (error) {
        // Later answers may have arrived in the meantime.
        if (!isWalrusError(error, 'TIMED_OUT')) throw error;
      }
    }
  }

  /**
   * A leader with old metadata may not know this boot yet. Only the metadata itself can say that
   * this boot is over.
   */
  async #checkRefusal(): Promise<void> {
    const { metadata } = this.#options;
    const { nodeId, diskId, bootEpoch } = this.#options.describe();
    const { leavingNodes, nodes } = metadata.state;
    if (leavingNodes.has(nodeId) || !nodes.has(nodeId)) await this.#checkRemoval();
    if (this.#isStopped) return;
    await metadata.barrier();
    const node = metadata.state.nodes.get(nodeId);
    const disk = metadata.state.disks.get(diskId);
    const isSame =
      node?.diskId === diskId && disk?.bootEpoch === bootEpoch && disk.state === 'REGISTERED';
    if (isSame) return;
    const why = `disk ${diskId} is ${disk?.state === 'LOST' ? 'marked as lost' : 'registered by a later start'}`;
    const error = new WalrusError('DISK_REFUSED', `Node ${nodeId} has to stop: its ${why}`);
    this.#refuse(error);
  }

  /** A node that was removed gets no more of the metadata, and so does not hear of it there. */
  async #checkRemoval(): Promise<void> {
    try {
      await this.#options.confirm();
    } catch (error) {
      if (!isWalrusError(error) || !['NODE_REMOVED', 'DISK_REFUSED'].includes(error.code))
        throw error;
      if (!this.#isStopped) this.#refuse(error);
    }
  }

  #refuse(error: WalrusError): void {
    this.#refusal = error;
    this.stop();
    this.#options.onRefused(error);
  }
}
