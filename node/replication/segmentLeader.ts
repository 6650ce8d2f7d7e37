/**
 * The leader of one open segment: orders batches, replicates them to the ensemble, and acknowledges
 * what is durable on W members (W1-W7, close).
 *
 * Invariants:
 * - A SegmentLeader lives as long as the process and its segment (W1); it is never made for a
 *   segment that an earlier process life led.
 * - highWatermark never goes back, and every acknowledgement lies at or below it (W5).
 * - Once frozen it acknowledges nothing more until the seal is known from the metadata.
 * - It acknowledges only while its write lease holds; safety does not rest on that, fencing does.
 *
 * Single-threaded; its owner calls it, nothing here waits.
 */
import { assert } from '../../base/assert.ts';
import type { SharedBytes } from '../../base/binary/bufferPool.ts';
import { untilNextMultiple } from '../../base/scheduling/timeGrid.ts';
import type { Timer } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { offset } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import type { AppendAck } from '../../protocol/peer/append.ts';
import {
  leaderEpochOf,
  setBaseOffset,
  setPartitionLeaderEpoch,
} from '../../protocol/recordBatch.ts';
import type { SegmentRecord } from '../state/types.ts';
import type { Replica, ReplicaTail } from '../storage/types.ts';
import type { Follower } from './follower.ts';
import { ACK_LEVELS, PendingAppends } from './pendingAppends.ts';
import type { AckLevel, AppendCallback } from './pendingAppends.ts';
import { producerBatchOf } from './producerStates.ts';
import type { ProducerStates } from './producerStates.ts';
import { Replicator } from './replicator.ts';
import type { ReplicatorOptions } from './replicator.ts';

/**
 * A segment with this many records accepts no more, whatever `maxSegmentEntries` says. So it is
 * always known which offsets its leader cannot have handed out, long afterwards and under any
 * settings.
 */
export const SEGMENT_ENTRIES_MAX = 2 ** 32;
/** How many appends of one segment may wait for their acknowledgement. */
export const PENDING_APPEND_COUNT_MAX = 65_536;
/** How often silent members are checked, while anything is unanswered. */
export const LEADER_TIMER_MS = 100;
/** With more timers on a node, they take longer, so that probes cannot use up its CPU. */
const PROMPT_TIMER_COUNT_MAX = 256;
/** Shared, because a node without a lease rejects the batches of all its partitions. */
const NO_LEASE = new WalrusError(
  'NOT_LEADER',
  'Cannot append: this node has lost contact with the metadata leader',
);

/**
 * `Open` accepts appends; `Closing` waits for those in flight; `Frozen` waits for the seal; `Ended`
 * is final.
 */
export type LeaderState = 'Open' | 'Closing' | 'Frozen' | 'Ended';

/** Whether the disks of a segment have room for more records. */
export interface SpaceCheck {
  /** Why they, or a storage quota, do not take a new batch; null if they do. */
  refusal(batch: Uint8Array): WalrusError | null;
  /** What a producer is told of a failure: for want of space, also what fills the disk. */
  explain(error: WalrusError): WalrusError;
}

export interface SegmentLeaderOptions extends Omit<
  ReplicatorOptions,
  'highWatermark' | 'mayCatchUp' | 'mayNotify' | 'onUnreadable'
> {
  readonly producers: ProducerStates;
  readonly space: SpaceCheck;
  /** The leaders of this node whose timer runs. */
  readonly unsettled?: Set<SegmentLeader>;
  /** Whether the metadata names this leader and the node's session is fresh at this moment. */
  isLeaseHeld(): boolean;
  /** Whether the segment will be closed soon, so that a repair will fill a member's gap. */
  isAboutToClose(): boolean;
  /** The high watermark moved. */
  onCommitted(highWatermark: Offset): void;
  /**
   * A member was fenced, or this node's disk failed. The leader stays frozen, and a recovery
   * decides.
   */
  onDeposed(reason: WalrusError): void;
}

export class SegmentLeader {
  readonly segment: SegmentRecord;
  readonly #options: SegmentLeaderOptions;
  readonly #replica: Replica;
  readonly #replicator: Replicator;
  readonly #pending: Readonly<Record<AckLevel, PendingAppends>> = {
    leader: new PendingAppends(),
    quorum: new PendingAppends(),
    allButOne: new PendingAppends(),
    all: new PendingAppends(),
  };
  #timer: Timer | null = null;
  #state: LeaderState = 'Open';
  #highWatermark: Offset;
  /** The end of the last batch that was acknowledged. */
  #acknowledgedOffset = 0;
  #recordCount = 0;
  #onDrained: (() => void) | null = null;

  constructor(options: SegmentLeaderOptions) {
    const { segment, replica } = options;
    assert(segment.state === 'OPEN', 'Only an open segment has a leader');
    assert(replica.tail === segment.baseOffset, 'A leader begins with an empty segment (W1)');
    assert(replica.token === segment.token, 'The replica belongs to the leader session');
    this.#options = options;
    this.segment = segment;
    this.#replica = replica;
    this.#highWatermark = segment.baseOffset;
    replica.onDurable(() => this.#advance());
    this.#replicator = new Replicator({
      ...options,
      highWatermark: () => this.#highWatermark,
      mayCatchUp: () => this.#mayCatchUp,
      mayNotify: () => this.#isAtStableEnd,
      onUnreadable: (error) => this.#depose(error), // another member must serve
    });
    this.#startTimer();
  }

  get state(): LeaderState {
    return this.#state;
  }

  get highWatermark(): Offset {
    return this.#highWatermark;
  }

  /**
   * How many members must catch up before a seal is invisible to producers: all for a producer that
   * waits for all, a quorum for batches that the leader alone has acknowledged, otherwise none.
   */
  get awaitedMemberCount(): number {
    if (this.#acknowledgedOffset > this.#highWatermark) return this.segment.ackQuorum;
    if (this.#pending.allButOne.size > 0) return this.followers.length;
    return this.#pending.all.size > 0 ? 1 + this.followers.length : 0;
  }

  /** Whether the high watermark is both the partition's end and its last stable offset. */
  get #isAtStableEnd(): boolean {
    const isStable = this.transactions.stableOffset(this.#highWatermark) === this.#highWatermark;
    return isStable && this.#state === 'Open' && this.#options.isLeaseHeld();
  }

  /** A member rejects what arrives after the seal, and would have to get it twice. */
  get #mayCatchUp(): boolean {
    if (this.#state === 'Open') return !this.#options.isAboutToClose();
    return this.#state === 'Closing' && this.awaitedMemberCount > 0;
  }

  get transactions(): ProducerStates['transactions'] {
    return this.#options.producers.transactions;
  }

  /** As ProducerStates. */
  openEpochOf(producerId: number): number | null {
    return this.#options.producers.openEpochOf(producerId);
  }

  get tail(): Offset {
    return this.#replica.tail;
  }

  /** Fewer than its offsets if it mirrors a log with gaps. */
  get recordCount(): number {
    return this.#recordCount;
  }

  get sizeBytes(): number {
    return this.#replica.sizeBytes;
  }

  /**
   * The bytes from a member's tail to the leader's.
   * @throws {WalrusError} CORRUPT_SEGMENT
   */
  async measureFrom(tail: Offset): Promise<number> {
    const replica = this.#replica;
    return await replica.deviceReads.run(() => {
      const sizeBytes = replica.sizeAt(tail);
      return sizeBytes === null ? 0 : (replica.sizeAt(replica.tail) ?? sizeBytes) - sizeBytes;
    });
  }

  /** Every other member, for status and metrics. */
  get followers(): readonly Follower[] {
    return this.#replicator.followers;
  }

  /**
   * Appends one record batch, whose layout and CRC the caller has checked. Its base offset and
   * leader epoch are patched in place.
   * @param batch - Valid during the call only.
   * @param done - Called once: with the outcome when the ack level is reached, or with a
   *   WalrusError. SEGMENT_SEALED means: not in this segment, send it to the successor.
   * @param shared - The batch's buffer, if the caller has one and will not change it any more.
   */
  append(batch: Uint8Array, acks: AckLevel, done: AppendCallback, shared?: SharedBytes): void {
    const refusal = this.#refusal();
    if (refusal !== null) {
      done(refusal, null);
      return;
    }
    const facts = producerBatchOf(batch, 0);
    const verdict = this.#options.producers.check(facts);
    if (verdict.type === 'Refuse') {
      done(verdict.error, null);
      return;
    }
    if (verdict.type === 'Duplicate') {
      const endOffset = offset(verdict.baseOffset + facts.recordsCount);
      this.#await(
        { endOffset, outcome: { baseOffset: verdict.baseOffset, isDuplicate: true }, done },
        acks,
      );
      return;
    }
    // A marker may use a full disk's reserve: without it, readers would wait for ever (T4).
    const noSpace = facts.marker ? null : this.#options.space.refusal(batch);
    if (noSpace !== null) {
      done(noSpace, null);
      return;
    }
    const baseOffset = this.#replica.tail;
    setBaseOffset(batch, 0, baseOffset);
    setPartitionLeaderEpoch(batch, 0, leaderEpochOf(this.segment.segmentId));
    this.#replicator.expect();
    const endOffset = this.#store(batch, done);
    if (endOffset === null) return;
    this.#recordCount += facts.recordsCount;
    this.#options.producers.record(facts, baseOffset);
    this.#replicator.add(batch, shared);
    this.#await({ endOffset, outcome: { baseOffset, isDuplicate: false }, done }, acks);
  }

  #refusal(): WalrusError | null {
    const id = this.segment.segmentId;
    const isAtEnd = this.#replica.tail - this.segment.baseOffset >= SEGMENT_ENTRIES_MAX;
    if (this.#state !== 'Open' || isAtEnd) {
      return new WalrusError(
        'SEGMENT_SEALED',
        `Cannot append to segment ${id}: it is ${isAtEnd ? 'full' : 'being closed'}`,
      );
    }
    if (!this.#options.isLeaseHeld()) return NO_LEASE;
    const waiting = this.#waitingCount;
    if (waiting >= PENDING_APPEND_COUNT_MAX) {
      const why = `${waiting} appends are waiting for their acknowledgement`;
      return new WalrusError('OVERLOADED', `Cannot append to segment ${id}: ${why}`);
    }
    return null;
  }

  /** The leader's own copy: it makes the same checks as every member (W4). */
  #store(batch: Uint8Array, done: AppendCallback): Offset | null {
    try {
      return this.#replica.append(batch, { token: this.segment.token, epoch: 0, isChecked: true });
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      done(this.#options.space.explain(error), null);
      if (isWalrusError(error, 'FENCED', 'WRONG_TOKEN', 'DISK_FAILED', 'CORRUPT_SEGMENT'))
        this.#depose(error);
      return null;
    }
  }

  #await(pending: Parameters<PendingAppends['add']>[0], acks: AckLevel): void {
    this.#pending[acks].add(pending);
    this.#startTimer();
    if (isBeyondQuorum(acks)) this.#replicator.flushToAll();
    if (pending.endOffset <= this.#reached(acks)) this.#acknowledge();
  }

  /** Takes a member's answer. */
  onAck(ack: AppendAck): void {
    if (this.#state === 'Ended' || ack.token !== this.segment.token) return;
    const follower = this.followers.find((member) => member.place.diskId === ack.diskId);
    if (follower === undefined) return;
    if (ack.status === 'FENCED' || ack.status === 'REFUSED') {
      const why = `replica on node ${follower.place.nodeId} responded with ${ack.status}`;
      this.#depose(new WalrusError('FENCED', `Segment ${this.segment.segmentId}: ${why}`));
      return;
    }
    assert(ack.durableTail <= this.#replica.tail, 'A member never holds more than its leader');
    this.#startTimer();
    this.#replicator.acknowledged(follower, ack);
    this.#advance();
  }

  /** Computes again what W members have stored durably, and acknowledges it (W5). */
  #advance(): void {
    if (this.#state === 'Frozen' || this.#state === 'Ended') return;
    const reached = this.#reachedBy(this.segment.ackQuorum);
    if (reached > this.#highWatermark) {
      this.#highWatermark = reached;
      this.#options.onCommitted(reached);
      this.#replicator.committedMoved();
    }
    this.#acknowledge();
  }

  /** The highest offset up to which `count` members are durable. */
  #reachedBy(count: number): Offset {
    const tails: Offset[] = [this.#replica.durableTail];
    // An insertion sort, descending: this runs for every response, and `sort` is slow to start.
    for (const { durableTail } of this.followers) {
      let at = tails.length;
      for (; at > 0 && (tails[at - 1] as Offset) < durableTail; at -= 1)
        tails[at] = tails[at - 1] as Offset;
      tails[at] = durableTail;
    }
    const reached = tails[count - 1];
    assert(reached !== undefined, 'An ensemble has at least W members');
    return reached;
  }

  #reached(acks: AckLevel): Offset {
    switch (acks) {
      case 'leader':
        // A closing segment promises nothing that its seal might cut off.
        return this.#state === 'Open' ? this.#replica.durableTail : this.#highWatermark;
      case 'quorum':
        return this.#highWatermark;
      case 'allButOne':
        return this.#reachedBy(Math.max(this.followers.length, this.segment.ackQuorum));
      case 'all':
        return this.#reachedBy(1 + this.followers.length);
    }
  }

  #acknowledge(): void {
    if (this.#state === 'Open' && this.#waitingCount === 0) return;
    if (this.#state === 'Frozen' || this.#state === 'Ended') return;
    if (!this.#options.isLeaseHeld()) {
      this.#armTimer(); // also without followers: nothing else tells that the lease is back
      return;
    }
    for (const acks of ACK_LEVELS) this.#answerReached(this.#pending[acks], acks);
    const isDrained = this.#highWatermark === this.#replica.tail && this.awaitedMemberCount === 0;
    if (this.#state === 'Closing' && isDrained) this.#onDrained?.();
  }

  #answerReached(queue: PendingAppends, acks: AckLevel): void {
    if (queue.size === 0) return;
    for (const { done, outcome, endOffset } of queue.takeUpTo(this.#reached(acks))) {
      this.#acknowledgedOffset = Math.max(this.#acknowledgedOffset, endOffset);
      done(null, outcome);
    }
  }

  /** Whether only an append, an answer or a close can give the timer something to do. */
  get #isSettled(): boolean {
    return this.#state === 'Open' && this.#waitingCount === 0 && this.#replicator.isSettled;
  }

  get #waitingCount(): number {
    const { leader, quorum, allButOne, all } = this.#pending;
    return leader.size + quorum.size + allButOne.size + all.size;
  }

  /** Starts the timer if it has work. A node that is up again may be a member that is behind. */
  wake(): void {
    if (!this.#isSettled) this.#startTimer();
  }

  #startTimer(): void {
    if (this.followers.length > 0) this.#armTimer();
  }

  #armTimer(): void {
    if (this.#timer !== null || this.#state === 'Ended') return;
    const { clock, unsettled } = this.#options;
    const rounds = Math.ceil((unsettled?.add(this).size ?? 1) / PROMPT_TIMER_COUNT_MAX);
    // On a grid, the leaders of a node share one wake-up, and one message to each peer.
    const delayMs = (rounds - 1) * LEADER_TIMER_MS + untilNextMultiple(clock, LEADER_TIMER_MS);
    this.#timer = clock.setTimer(delayMs, () => {
      unsettled?.delete(this);
      this.#timer = null;
      if (this.#state === 'Ended' || this.#isSettled) return;
      this.#replicator.checkSilence();
      this.#advance(); // if the lease is back, acknowledgements continue
      this.wake();
    });
  }

  /**
   * Stops accepting appends. Calls back once everything accepted is committed, and acknowledged by
   * as many members as was asked for. The caller bounds the wait and calls `freeze` in any case.
   */
  beginClose(onDrained: () => void): void {
    assert(this.#state === 'Open', 'A segment is closed once');
    this.#state = 'Closing';
    this.#onDrained = onDrained;
    this.#startTimer();
    this.#replicator.flushToAll(); // what a member lacks at the seal would need a repair
    this.#advance();
  }

  /**
   * Stops the acknowledgements and returns the end to propose. Records beyond it stay undecided.
   */
  async freeze(): Promise<ReplicaTail> {
    assert(
      this.#state === 'Closing' || this.#state === 'Frozen',
      'A leader freezes while it closes',
    );
    this.#state = 'Frozen';
    this.#onDrained = null;
    const digest = await this.#replica.deviceReads.run(() => {
      if (this.#state !== 'Ended') return this.#replica.digestAt(this.#highWatermark);
      throw new WalrusError('SEGMENT_SEALED', `Segment ${this.segment.segmentId} has ended`);
    });
    assert(digest !== null, 'The high watermark is a batch boundary of the leader');
    return { tail: this.#highWatermark, digest };
  }

  /**
   * The metadata says that the segment has ended. Records below the end are acknowledged. The
   * others are refused with SEGMENT_SEALED, so that they go to the successor. A producer that wants
   * all members to have its record, when that is not known, is told that the outcome is unknown:
   * the other members get the record by repair, and this node will not learn of it.
   * @param endOffset - null when the segment was deleted.
   * @param isLossy - An unclean seal, which may end below what was acknowledged (S4).
   */
  end(endOffset: Offset | null, isLossy: boolean): void {
    if (this.#state === 'Ended') return;
    this.#state = 'Ended';
    this.#timer?.cancel();
    this.#replicator.stop();
    this.#onDrained = null;
    this.#replica.onDurable(null); // or the replica would keep this leader and its producers alive
    const keepsCommitted = endOffset === null || isLossy || endOffset >= this.#highWatermark;
    assert(keepsCommitted, 'A clean seal never ends below what was committed');
    this.#answerAll(endOffset ?? this.segment.baseOffset);
  }

  #answerAll(sealed: Offset): void {
    for (const acks of ACK_LEVELS) {
      const queue = this.#pending[acks];
      const reached = isBeyondQuorum(acks) ? offset(Math.min(this.#reached(acks), sealed)) : sealed;
      for (const { done, outcome } of queue.takeUpTo(reached)) done(null, outcome);
      for (const { done } of queue.takeUpTo(sealed)) done(this.#endError('TIMED_OUT'), null);
      for (const { done } of queue.takeAll()) done(this.#endError('SEGMENT_SEALED'), null);
    }
  }

  #endError(code: 'TIMED_OUT' | 'SEGMENT_SEALED'): WalrusError {
    const what = `Segment ${this.segment.segmentId} was sealed before this record`;
    return new WalrusError(code, code === 'TIMED_OUT' ? `${what} was on all of its members` : what);
  }

  /**
   * The metadata says that a recovery has begun. It decides what becomes of the pending appends.
   */
  suspend(): void {
    this.#replicator.stopCatchUp();
    if (this.#state === 'Frozen' || this.#state === 'Ended') return;
    this.#state = 'Frozen';
    this.#onDrained = null;
  }

  /** The process is stopping: ends without answering anybody. */
  stop(): void {
    this.#state = 'Ended';
    this.#timer?.cancel();
    this.#replicator.stop();
    this.#onDrained = null;
  }

  /** A member refuses this leader. It acknowledges nothing more, and waits for the metadata. */
  #depose(reason: WalrusError): void {
    if (this.#state === 'Frozen' || this.#state === 'Ended') return;
    this.suspend();
    this.#options.onDeposed(reason);
  }
}

function isBeyondQuorum(acks: AckLevel): boolean {
  return acks === 'all' || acks === 'allButOne';
}
