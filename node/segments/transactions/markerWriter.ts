/**
 * A leader's part in transactions: it admits their batches (T1), writes the markers of those that
 * the metadata has decided (T2), and reports the markers that are committed. Nobody tells it to:
 * each node finds what is owed in the partitions that it leads.
 */
import { assert } from '../../../base/assert.ts';
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { markerBatch } from '../../../protocol/marker.ts';
import { producerEpochOf, producerIdOf } from '../../../protocol/recordBatch.ts';
import type { StepQueue } from '../../metadata/stepQueue.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { SegmentLeader } from '../../replication/segmentLeader.ts';
import { isSame } from '../../state/handlers/transactionContent.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { hasPartition } from '../../state/transactions.ts';
import type {
  DecidedTransaction,
  Producer,
  TransactionPartition,
  TransactionalId,
} from '../../state/transactions.ts';
import type { SegmentManager } from '../lead/segmentManager.ts';
import { LateEnlistments } from './lateEnlistments.ts';

/** Reports wait this long, so that one command has many. No client waits for them. */
const REPORT_AFTER_MS = 10;
/** How often a marker or a report that has failed is tried again. */
const RETRY_MS = 200;
/** The partitions of one report. */
const REPORT_COUNT_MAX = 2000;

export interface MarkerWriterOptions {
  readonly clock: Clock;
  readonly metadata: MetadataService;
  readonly segments: Pick<SegmentManager, 'leaderOf' | 'append' | 'onLeading'>;
  readonly steps: StepQueue;
}

/** `Refresh`: ask again after a barrier that has begun since the batch arrived. */
export type BatchAdmission = 'Accept' | 'Refresh' | WalrusError;

export class MarkerWriter {
  readonly late: LateEnlistments;
  readonly #options: MarkerWriterOptions;
  /** The ids that may owe a marker or a report here. */
  readonly #owing = new Set<string>();
  /** Those whose report is on its way. */
  readonly #reporting = new Set<string>();
  #timer: { readonly timer: Timer; readonly delayMs: number } | null = null;
  #isStopped = false;

  constructor(options: MarkerWriterOptions) {
    this.#options = options;
    this.late = new LateEnlistments(options);
    const all = (): Iterable<string> => options.metadata.state.transactions.unfinished;
    options.metadata.onApplied((change) =>
      this.#visit(change.isRestored ? all() : change.transactions),
    );
    options.segments.onLeading(({ segment }) => {
      const records = options.metadata.state.transactions.inPartition(segment);
      this.#visit(records.map(({ transactionalId }) => transactionalId));
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.timer.cancel();
    this.late.stop();
  }

  /**
   * T1, in the turn of the append. This node's metadata may lag, so a batch is rejected only after
   * a barrier. If the transaction does not own its epoch, it is also accepted only then: the one
   * that seems open may be the producer's previous one.
   * @param isFresh - Whether a barrier has begun and ended since the batch arrived.
   */
  admit(leader: SegmentLeader, batch: Uint8Array, isFresh: boolean): BatchAdmission {
    const { segment } = leader;
    const producer = { producerId: producerIdOf(batch), producerEpoch: producerEpochOf(batch) };
    const { transactions } = this.#options.metadata.state;
    const record = transactions.ofProducer(segment, producer.producerId);
    const open = record?.open ?? null;
    const isOpen = open !== null && isSame(open, producer) && hasPartition(open, segment);
    if (this.late.isPermitted(leader, producer)) return this.#afterMarkers(leader, producer);
    if (!isFresh && !(isOpen && open.ownsEpoch)) return 'Refresh';
    if (record === undefined || !isOpen) return rejection(segment, record, producer);
    assert(
      !record.decided.some((each) => isSame(each, open) && each.number === open.number),
      'An open transaction is not decided',
    );
    return this.#afterMarkers(leader, producer);
  }

  /** Accepts a batch once the producer's earlier transactions have ended in the log (T2, T7). */
  #afterMarkers(leader: SegmentLeader, { producerId }: Producer): BatchAdmission {
    const { segment } = leader;
    const record = this.#options.metadata.state.transactions.ofProducer(segment, producerId);
    const owed = record?.decided.filter((each) => hasPartition(each, segment)) ?? [];
    if (this.#writeOwed(leader, owed) && this.late.abortOrphan(leader, producerId)) return 'Accept';
    return new WalrusError('NOT_LEADER', 'The previous transaction has no marker yet');
  }

  /** T2. @returns whether the log has the markers of all these transactions now. */
  #writeOwed(leader: SegmentLeader, decided: readonly DecidedTransaction[]): boolean {
    const { segments, clock } = this.#options;
    const isWritten = (each: DecidedTransaction): boolean =>
      leader.transactions.markerOffsetOf(each) !== null;
    return decided.every((each) => {
      assert(hasPartition(each, leader.segment), 'A marker goes to a partition of its transaction');
      if (isWritten(each)) return true;
      if (leader.state !== 'Open' || !this.late.abortOrphan(leader, each.producerId)) return false;
      segments.append(
        leader.segment,
        markerBatch(each, Math.floor(clock.wallMs())),
        'quorum',
        (error) => {
          if (error === null) this.#passIn(REPORT_AFTER_MS);
        },
      );
      return isWritten(each);
    });
  }

  /**
   * The partitions of an id's decided transactions that this node leads, with what each is owed.
   */
  #ledOf({ decided }: TransactionalId): Map<SegmentLeader, DecidedTransaction[]> {
    const { metadata, segments } = this.#options;
    const led = new Map<SegmentLeader, DecidedTransaction[]>();
    for (const each of decided) {
      for (const { topic, partition } of each.partitions) {
        const segment = unsealedSegment(metadata.state, topic, partition);
        const leader = segment && segments.leaderOf(segment.segmentId);
        if (leader !== undefined) led.set(leader, [...(led.get(leader) ?? []), each]);
      }
    }
    return led;
  }

  #visit(ids: Iterable<string>): void {
    if (this.#isStopped) return;
    const { byId } = this.#options.metadata.state.transactions;
    for (const id of ids) {
      const record = byId.get(id);
      if (record === undefined || record.decided.length === 0) continue;
      for (const [leader, decided] of this.#ledOf(record)) {
        this.#owing.add(id);
        this.#writeOwed(leader, decided);
      }
    }
    if (this.#owing.size > 0) this.#passIn(RETRY_MS);
  }

  #passIn(delayMs: number): void {
    if (this.#isStopped || (this.#timer !== null && this.#timer.delayMs <= delayMs)) return;
    this.#timer?.timer.cancel();
    const timer = this.#options.clock.setTimer(delayMs, () => {
      this.#timer = null;
      const ids = [...this.#owing];
      this.#owing.clear();
      this.#visit(ids);
      for (const id of this.#owing) if (!this.#reporting.has(id)) void this.#report(id);
    });
    this.#timer = { timer, delayMs };
  }

  /** Reports the latest committed marker of each partition, which stands for the earlier ones. */
  async #report(transactionalId: string): Promise<void> {
    const { metadata, steps } = this.#options;
    const record = metadata.state.transactions.byId.get(transactionalId);
    const done = new Map<DecidedTransaction, TransactionPartition[]>();
    for (const [leader, decided] of record === undefined ? [] : this.#ledOf(record)) {
      const last = decided.findLast(
        (each) => (leader.transactions.markerOffsetOf(each) ?? Infinity) < leader.highWatermark,
      );
      if (last === undefined) continue;
      const { topic, topicId, partition } = leader.segment;
      const partitions = done.getOrInsertComputed(last, () => []);
      if (partitions.length < REPORT_COUNT_MAX) partitions.push({ topic, topicId, partition });
    }
    if (done.size === 0) return;
    this.#reporting.add(transactionalId);
    try {
      await Promise.all(
        [...done].map(([{ producerId, number }, partitions]) =>
          steps.submit({ type: 'Done', transactionalId, producerId, number, partitions }),
        ),
      );
      this.#passIn(REPORT_AFTER_MS); // more may have been committed meanwhile
    } catch (error) {
      if (!isWalrusError(error)) throw error; // the next pass tries again
    } finally {
      this.#reporting.delete(transactionalId);
    }
  }
}

function rejection(
  { topic, partition }: TransactionPartition,
  record: TransactionalId | undefined,
  producer: Producer,
): WalrusError {
  const what = `Cannot append to ${topic}/${partition} for producer ${producer.producerId}`;
  return record === undefined || isSame(record, producer)
    ? new WalrusError('INVALID_TRANSACTION_STATE', `${what}: no open transaction has the partition`)
    : new WalrusError('PRODUCER_FENCED', `${what}: its transaction has ended`);
}
