/**
 * The sender's end of a run: pipelines batches to the leader of one segment and collects their
 * verdicts. What the leader cuts off goes back to the queue, in order.
 *
 * Invariant (O3): a batch without a producer id goes back only if it is certainly not stored.
 */
import type { Clock } from '../../../base/system/clock.ts';
import { hasCapacityFor } from '../../../base/scheduling/queueCapacity.ts';
import { KIB, MIB } from '../../../base/units.ts';
import type { Boot, OrderedAppend, BatchVerdict } from '../../../protocol/peer/forwarding.ts';
import { spanOf } from '../../../protocol/recordBatch.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { LeaderLink } from './leaderLink.ts';
import type { QueuedBatch } from './queuedBatch.ts';

/**
 * What a run may have in flight. The window grows with each stored batch: a small segment would cut
 * off most of a full one, and a backlog would be sent again at every rollover.
 */
const WINDOW_COUNT_MIN = 128;
const WINDOW_BYTES_MIN = 4 * MIB;
const WINDOW_COUNT_MAX = 1024;
const WINDOW_BYTES_MAX = 16 * MIB;
/**
 * After this time without a verdict, the request or its response may be lost. A large batch has
 * its own connection, where a probe overtakes it and cuts it off. So the time grows with the size,
 * and with each run that was cut off.
 */
const PROBE_AFTER_MS = 250;
const PROBE_BYTES_PER_MS = 16 * KIB;
const PROBE_BACKOFF_MAX = 10;
const NO_BATCH = new Uint8Array(0);

interface Sent {
  readonly batch: QueuedBatch;
  readonly index: number;
  readonly sentMs: number;
  isSettled: boolean;
  /** 0 unless it is stored. */
  endOffset: number;
}

export interface RunSenderOptions {
  readonly clock: Clock;
  readonly starvation: { readonly ownGraceMs: number };
  readonly link: LeaderLink;
  readonly segment: SegmentRecord;
  readonly sender: Boot;
  readonly run: number;
  /** Runs in a row that the segment has cut off. If any, one batch goes ahead as a trial. */
  readonly failedCount: number;
  /** A verdict has arrived. */
  readonly onVerdict: (verdict: BatchVerdict) => void;
}

export class RunSender {
  readonly segment: SegmentRecord;
  readonly link: LeaderLink;
  /** As in the options, until a batch is stored. */
  failedCount: number;
  readonly #options: RunSenderOptions;
  readonly #leader: Boot;
  /** In order. The first one is not settled. */
  #sent: Sent[] = [];
  #nextIndex = 0;
  #sizeBytes = 0;
  #windowCount = WINDOW_COUNT_MIN;
  #windowBytes = WINDOW_BYTES_MIN;
  /** The lowest index that was cut off. */
  #cutAt = Infinity;
  /** Batches in flight can only be stored at or above this offset. */
  #floor: number;

  constructor(options: RunSenderOptions) {
    const { segment } = options;
    this.#options = options;
    this.segment = segment;
    this.link = options.link;
    this.#leader = { diskId: segment.leader.diskId, bootEpoch: segment.leaderBootEpoch };
    this.failedCount = options.failedCount;
    this.#floor = segment.baseOffset;
  }

  get isCutOff(): boolean {
    return this.#cutAt !== Infinity;
  }

  /** Whether the verdict on some batch is still unknown. */
  get isUndecided(): boolean {
    return (this.#sent[0]?.index ?? Infinity) < this.#cutAt;
  }

  /** Infinity if nothing is in flight. */
  get oldestSentMs(): number {
    return this.#sent[0]?.sentMs ?? Infinity;
  }

  get isAllIdempotent(): boolean {
    return this.#sent.every(({ batch }) => batch.isIdempotent);
  }

  /** If so, `send` must follow at once. */
  accepts(batch: QueuedBatch): boolean {
    return this.#hasCapacityFor(batch) && this.link.admits(batch);
  }

  #hasCapacityFor(batch: QueuedBatch): boolean {
    if (this.isCutOff) return false;
    if (this.#sent.length === 0) return true;
    if (this.failedCount > 0 || this.#sent.length >= this.#windowCount) return false;
    return hasCapacityFor(batch.bytes.length, this.#sizeBytes, this.#windowBytes);
  }

  send(batch: QueuedBatch): void {
    const sentMs = this.#options.clock.monotonicMs();
    batch.beginAttempt(sentMs);
    const sent: Sent = { batch, index: this.#nextIndex, sentMs, isSettled: false, endOffset: 0 };
    this.#nextIndex += 1;
    this.#sent.push(sent);
    this.#sizeBytes += batch.bytes.length;
    this.link.send(
      batch,
      () => this.#requestOf(sent, batch.bytes),
      (verdict) => this.#decide(sent, verdict),
    );
  }

  #requestOf({ batch, index, sentMs }: Sent, bytes: Uint8Array): OrderedAppend {
    const { topic, partition, segmentId } = this.segment;
    return {
      sender: this.#options.sender,
      leader: this.#leader,
      topic,
      partition,
      segmentId,
      run: this.#options.run,
      index,
      settledBelow: this.#sent[0]?.index ?? index,
      acks: batch.acks,
      timeoutMs: Math.max(1, Math.round(batch.deadlineMs - sentMs)),
      holdMs: Math.max(1, Math.round(batch.leaderDeadlineMs - sentMs)),
      batch: bytes,
    };
  }

  #decide(sent: Sent, verdict: BatchVerdict): void {
    if (sent.isSettled) return;
    const { batch } = sent;
    if (verdict.type === 'CutOff') {
      this.#cutAt = Math.min(this.#cutAt, sent.index);
    } else if (verdict.type === 'Failed') {
      this.#remove(sent);
      batch.fail(verdict.error);
    } else {
      sent.endOffset = verdict.baseOffset + spanOf(batch.bytes);
      this.failedCount = 0;
      this.#windowCount = Math.min(this.#windowCount + 1, WINDOW_COUNT_MAX);
      this.#windowBytes = Math.min(this.#windowBytes + batch.bytes.length, WINDOW_BYTES_MAX);
      this.#remove(sent);
      batch.succeed(verdict);
    }
    this.#options.onVerdict(verdict);
  }

  #remove(sent: Sent): void {
    sent.isSettled = true;
    this.#sizeBytes -= sent.batch.bytes.length;
    while (this.#sent[0]?.isSettled === true) {
      this.#floor = Math.max(this.#floor, this.#sent[0].endOffset);
      this.#sent.shift();
    }
  }

  /** Fails the batches whose timeout has passed, and probes for an overdue verdict. */
  tick(nowMs: number, aliveNodeIds: ReadonlySet<number>): void {
    const graceMs = this.link.graceMs + this.#options.starvation.ownGraceMs;
    const isOverdue = ({ batch, isSettled }: Sent): boolean =>
      !isSettled && nowMs >= batch.deadlineMs + graceMs;
    for (const sent of this.#sent.filter(isOverdue)) this.#giveUp(sent);
    // The seal decides for a dead leader. A node that has just started knows of nobody.
    if (aliveNodeIds.size === 0 || aliveNodeIds.has(this.segment.leader.nodeId)) this.#probe();
  }

  #probe(): void {
    const first = this.#sent[0];
    if (first === undefined) return;
    const afterMs =
      (PROBE_AFTER_MS + first.batch.bytes.length / PROBE_BYTES_PER_MS) *
      (1 + Math.min(this.failedCount, PROBE_BACKOFF_MAX));
    const { clock, starvation } = this.#options;
    if (clock.monotonicMs() - first.sentMs < afterMs + starvation.ownGraceMs) return;
    this.link.probe?.(this.#requestOf(first, NO_BATCH), (verdict) => {
      this.#decide(first, verdict);
      if (this.isUndecided) this.#probe();
    });
  }

  #giveUp(sent: Sent): void {
    const error = this.link.timeoutError(this.segment, sent.batch);
    this.#decide(sent, { type: 'Failed', error });
  }

  /** Cuts off the batches in flight if the sealed end proves that none of them was stored. */
  sealedAt(endOffset: number): void {
    if (endOffset <= this.#floor) this.#cutAt = 0;
  }

  /** Stops waiting for the leader of a segment that has ended. */
  abandon(): void {
    const undecided = this.#sent.filter(({ index }) => index < this.#cutAt);
    for (const { batch } of undecided) batch.isInDoubt = true;
    for (const sent of undecided) if (!sent.batch.isIdempotent) this.#giveUp(sent);
    this.#cutAt = 0;
  }

  /** Ends the run. @returns the batches that are not settled, in order. */
  end(): QueuedBatch[] {
    const rest = this.#sent.filter(({ isSettled }) => !isSettled);
    this.#sent = [];
    for (const sent of rest) {
      sent.isSettled = true;
      sent.batch.isInDoubt ||= sent.index < this.#cutAt;
    }
    return rest.map(({ batch }) => batch);
  }
}
