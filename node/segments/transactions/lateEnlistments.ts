/**
 * T7: a leader may store a batch before the metadata has its partition in the transaction, if the
 * producer's commit will name the partition. Until then, only the leader knows of those records,
 * so it sees to their end:
 *
 * - While their epoch lasts, it soon enlists the partition, so that the transaction can time out.
 * - If their epoch has ended without the partition, they are an orphan, and it aborts them.
 */
import { supports } from '../../../base/cluster/features.ts';
import { isWalrusError } from '../../../base/errors.ts';
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { markerBatch } from '../../../protocol/marker.ts';
import type { StepQueue } from '../../metadata/stepQueue.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { SegmentLeader } from '../../replication/segmentLeader.ts';
import { isSame } from '../../state/handlers/transactionContent.ts';
import { MAX_DECIDED_PER_ID, MAX_TRANSACTION_ENTRIES } from '../../state/limits.ts';
import { unsealedSegment } from '../../state/queries.ts';
import {
  type Producer,
  TRANSACTION_NUMBER_MODULUS,
  type Transaction,
  type TransactionalId,
  currentNumberOf,
  hasPartition,
  transactionsOf,
} from '../../state/transactions.ts';
import type { SegmentManager } from '../lead/segmentManager.ts';

/** A transaction that is open for one or two such intervals gets enlisted. Failures wait one. */
export const ADOPTION_INTERVAL_MS = 50;

export interface LateEnlistmentsOptions {
  readonly clock: Clock;
  readonly metadata: MetadataService;
  readonly segments: Pick<SegmentManager, 'leaderOf' | 'append' | 'onLeading'>;
  readonly steps: StepQueue;
}

/** A producer that has, or is about to have, records that the metadata does not know. */
interface Watch {
  /** The epoch whose batches are admitted; null if the records are a former leader's. */
  readonly permittedEpoch: number | null;
  stage: 'New' | 'Due' | 'Adopting';
}

export class LateEnlistments {
  readonly #options: LateEnlistmentsOptions;
  /** By producer id. */
  readonly #watches = new Map<number, Map<SegmentLeader, Watch>>();
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(options: LateEnlistmentsOptions) {
    this.#options = options;
    options.metadata.onApplied(({ transactions }) => {
      if (this.#watches.size > 0) for (const id of transactions) this.#follow(id);
    });
    options.segments.onLeading((leader) => {
      for (const producerId of leader.transactions.openProducerIds())
        if (this.#unknownIn(leader, producerId) !== null) this.#watch(leader, producerId, null);
    });
  }

  get #table(): MetadataService['state']['transactions'] {
    return this.#options.metadata.state.transactions;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /**
   * Lets a producer's batches in without their partition being enlisted.
   * @returns false unless this node leads it and knows the epoch. At a limit, the ordinary way
   *   also tells the producer before it commits.
   */
  permit(
    { topic, partition }: { readonly topic: string; readonly partition: number },
    claim: Producer & { readonly transactionalId: string },
  ): boolean {
    const { metadata, segments } = this.#options;
    const record = this.#table.byId.get(claim.transactionalId);
    const segment = unsealedSegment(metadata.state, topic, partition);
    const leader = segment && segments.leaderOf(segment.segmentId);
    if (leader?.state !== 'Open' || !supports(metadata.state, 'lateEnlistment')) return false;
    if (record === undefined || !isSame(record, claim) || !this.#hasCapacity(record)) return false;
    if (!this.isPermitted(leader, claim))
      this.#watch(leader, claim.producerId, claim.producerEpoch);
    return true;
  }

  #hasCapacity({ decided }: TransactionalId): boolean {
    return decided.length < MAX_DECIDED_PER_ID && this.#table.entryCount < MAX_TRANSACTION_ENTRIES;
  }

  /** T1 for such a batch, in the turn of its append. */
  isPermitted(leader: SegmentLeader, producer: Producer): boolean {
    const watch = this.#watches.get(producer.producerId)?.get(leader);
    return watch?.permittedEpoch === producer.producerEpoch && this.#ownerOf(producer) !== null;
  }

  /**
   * It must precede the producer's next batch or marker, which would decide the orphan's outcome.
   * @returns whether the log has no orphan of the producer now.
   */
  abortOrphan(leader: SegmentLeader, producerId: number): boolean {
    const { segments, clock } = this.#options;
    const producer = this.#unknownIn(leader, producerId);
    if (producer === null || this.#ownerOf(producer) !== null) return true;
    if (leader.state !== 'Open') return false;
    const number = this.#numberForOrphan(leader, producerId);
    const marker = { ...producer, number, isCommitted: false };
    // If it is cut off, the next leader finds the orphan again.
    const batch = markerBatch(marker, Math.floor(clock.wallMs()));
    segments.append(leader.segment, batch, 'quorum', () => undefined);
    return this.#unknownIn(leader, producerId) === null;
  }

  /** The id that still has this producer and epoch. */
  #ownerOf(producer: Producer): TransactionalId | null {
    const record = this.#table.withProducerId(producer.producerId);
    return record !== undefined && isSame(record, producer) ? record : null;
  }

  /** The producer of the open records that no transaction of the metadata will end, if any. */
  #unknownIn(leader: SegmentLeader, producerId: number): Producer | null {
    const producerEpoch = leader.openEpochOf(producerId);
    if (producerEpoch === null || !supports(this.#options.metadata.state, 'lateEnlistment'))
      return null;
    // Records follow the markers of earlier epochs (T2), so the first that is missing is theirs.
    const [first] = this.#unmarkedIn(leader, producerId);
    return (first?.producerEpoch ?? Infinity) <= producerEpoch
      ? null
      : { producerId, producerEpoch };
  }

  /** The producer's transactions that have the partition and no marker in it, oldest first. */
  #unmarkedIn({ segment, transactions }: SegmentLeader, producerId: number): Transaction[] {
    return transactionsOf(this.#table.ofProducer(segment, producerId)).filter(
      (each) =>
        each.producerId === producerId &&
        hasPartition(each, segment) &&
        transactions.markerOffsetOf(each) === null,
    );
  }

  /** A marker stands for those with lower numbers, so it must stay below all that are to come. */
  #numberForOrphan(leader: SegmentLeader, producerId: number): number {
    const table = this.#table;
    const record = table.ofProducer(leader.segment, producerId) ?? table.withProducerId(producerId);
    if (record === undefined) return 0;
    const next = this.#unmarkedIn(leader, producerId)[0]?.number ?? currentNumberOf(record);
    return (next - 1 + TRANSACTION_NUMBER_MODULUS) % TRANSACTION_NUMBER_MODULUS;
  }

  #watch(leader: SegmentLeader, producerId: number, permittedEpoch: number | null): void {
    const watches = this.#watches.getOrInsertComputed(producerId, () => new Map());
    // Inherited records get no new grace, or a series of rollovers would put off their timeout.
    const isInherited =
      permittedEpoch === null ||
      permittedEpoch === this.#unknownIn(leader, producerId)?.producerEpoch;
    watches.set(leader, { permittedEpoch, stage: isInherited ? 'Due' : 'New' });
    this.#passLater();
  }

  /** Readers should not wait for the next pass after an abort. */
  #follow(transactionalId: string): void {
    const producerId = this.#table.byId.get(transactionalId)?.previous?.producerId;
    if (producerId === undefined || this.#isStopped) return;
    for (const leader of this.#watches.get(producerId)?.keys() ?? [])
      this.abortOrphan(leader, producerId);
  }

  #passLater(): void {
    if (this.#timer !== null || this.#isStopped || this.#watches.size === 0) return;
    this.#timer = this.#options.clock.setTimer(ADOPTION_INTERVAL_MS, () => {
      this.#timer = null;
      for (const [producerId, watches] of this.#watches) {
        for (const [leader, watch] of watches)
          if (!this.#visit(leader, producerId, watch)) watches.delete(leader);
        if (watches.size === 0) this.#watches.delete(producerId);
      }
      this.#passLater();
    });
  }

  /** @returns whether the watch continues. */
  #visit(leader: SegmentLeader, producerId: number, watch: Watch): boolean {
    if (leader.state === 'Ended') return false;
    if (!this.abortOrphan(leader, producerId)) return true;
    if (watch.stage === 'New') {
      watch.stage = 'Due';
      return true;
    }
    const producer = this.#unknownIn(leader, producerId);
    const owner = producer && this.#ownerOf(producer);
    if (owner !== null && watch.stage === 'Due') void this.#adopt(leader, owner, watch);
    return owner !== null;
  }

  async #adopt({ segment }: SegmentLeader, owner: TransactionalId, watch: Watch): Promise<void> {
    const { transactionalId, producerId, producerEpoch } = owner;
    const { topic, topicId, partition } = segment;
    const claim = { transactionalId, producerId, producerEpoch, number: null };
    const partitions = [{ topic, topicId, partition }];
    watch.stage = 'Adopting';
    try {
      await this.#options.steps.submit({ type: 'Add', ...claim, partitions });
    } catch (error) {
      if (!isWalrusError(error)) throw error; // the next pass sees whether it is still needed
    }
    watch.stage = 'Due';
  }
}
