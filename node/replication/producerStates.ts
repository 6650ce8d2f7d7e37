/**
 * Idempotence of one partition: which batches of which producers its log holds (KIP-98).
 *
 * Every replica folds its batches into the snapshot with which the segment began. So the next
 * leader recognises the retry of a stored batch across rollovers, crashes and elections (ADR 0111).
 *
 * An evicted Walrus producer is never accepted again, since a late retry would be stored twice. An
 * evicted Kafka producer may resume, because its client expects that (ADR 0191).
 */
import { assert } from '../../base/assert.ts';
import { WalrusError } from '../../base/errors.ts';
import type { ErrorDetails } from '../../base/errors.ts';
import { offset } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import { isOfTransaction, markerOf } from '../../protocol/marker.ts';
import type { Marker } from '../../protocol/marker.ts';
import {
  baseSequenceOf,
  latestTimestampOf,
  producerEpochOf,
  producerIdOf,
  recordsCountOf,
  spanOf,
  splitBatches,
} from '../../protocol/recordBatch.ts';
import { PartitionTransactions } from './partitionTransactions.ts';
import { REPEATABLE_BATCH_COUNT_MAX, nextSequenceOf } from './producerEntry.ts';
import type { ProducerEntry } from './producerEntry.ts';
import { atOpening, withinBudget } from './producerEviction.ts';
import type { Opening } from './producerEviction.ts';
import { isKafkaProducer, serialOf } from './producerKinds.ts';
import { NO_PRODUCERS, decodeSnapshot, encodeSnapshot } from './producerSnapshot.ts';
import type { ProducerSnapshot } from './producerSnapshot.ts';

/** How many producers are held as objects before they are packed into the table. */
const ACTIVE_COUNT_MAX = 4096;
/** About what such an object takes on the heap. */
const ACTIVE_BYTES = 400;

/**
 * What idempotence needs from a batch's header. `producerId` is -1 for a producer without
 * idempotence.
 */
export interface ProducerBatch {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly recordsCount: number;
  readonly timestampMs?: number;
  readonly isOfTransaction?: boolean;
  /** A marker has no sequence. */
  readonly marker?: Marker | null;
}

/** Reads these from the header of the batch at `at`. */
export function producerBatchOf(bytes: Uint8Array, at: number): ProducerBatch {
  return {
    producerId: producerIdOf(bytes, at),
    producerEpoch: producerEpochOf(bytes, at),
    baseSequence: baseSequenceOf(bytes, at),
    recordsCount: recordsCountOf(bytes, at),
    timestampMs: latestTimestampOf(bytes, at),
    isOfTransaction: isOfTransaction(bytes, at),
    marker: markerOf(bytes, at),
  };
}

export type SequenceVerdict =
  | { readonly type: 'Accept' }
  /** The log holds this very batch already, at `baseOffset`. */
  | { readonly type: 'Duplicate'; readonly baseOffset: Offset }
  | { readonly type: 'Refuse'; readonly error: WalrusError };

const ACCEPT: SequenceVerdict = { type: 'Accept' };
/** Makes a Kafka client retry the batch. */
const UNCONFIRMED: ErrorDetails = { problem: 'UNCONFIRMED_SEQUENCE' };

export class ProducerStates {
  readonly transactions: PartitionTransactions;
  #packed: ProducerSnapshot;
  /** The producers that have written since the last packing. They override the table. */
  readonly #active = new Map<number, ProducerEntry>();
  #confirms: (batch: ProducerBatch) => boolean = () => false;

  constructor(snapshot = NO_PRODUCERS) {
    this.#packed = snapshot;
    this.transactions = new PartitionTransactions(snapshot.transactions);
  }

  /**
   * Prepares the state for the leader of a new segment.
   * @param confirms - Whether an unknown producer resumes with this batch (ProducerResumptions).
   */
  open(opening: Opening, confirms: (batch: ProducerBatch) => boolean): void {
    this.#evict(this.#pack(), (all) => atOpening(all, opening));
    this.#confirms = confirms;
  }

  /** Says whether a batch may be appended next. */
  check(batch: ProducerBatch): SequenceVerdict {
    if (batch.producerId < 0 || batch.marker) return ACCEPT;
    const producer = this.#find(batch.producerId);
    if (producer === undefined) return this.#checkUnknown(batch);
    if (batch.producerEpoch < producer.epoch) {
      return refuse('PRODUCER_FENCED', batch, `a newer one with epoch ${producer.epoch} took over`);
    }
    if (batch.producerEpoch > producer.epoch) {
      if (batch.baseSequence === 0) return ACCEPT;
      return refuse('OUT_OF_ORDER_SEQUENCE', batch, 'a new epoch must begin with sequence 0');
    }
    return checkSequence(producer, batch);
  }

  #checkUnknown(batch: ProducerBatch): SequenceVerdict {
    const { rejectedBelow, resumableBelow } = this.#packed;
    const isFirst = batch.baseSequence === 0;
    if (!isKafkaProducer(batch)) {
      if (isFirst && batch.producerId >= rejectedBelow) return ACCEPT;
      return refuse(
        'UNKNOWN_PRODUCER',
        batch,
        'this partition does not know the producer (any more)',
      );
    }
    if (serialOf(batch.producerId) >= resumableBelow) {
      return isFirst ? ACCEPT : refuse('OUT_OF_ORDER_SEQUENCE', batch, 'its next sequence is 0');
    }
    // Sequence 0 is noted too, in case the leader fails to store it.
    if (this.#confirms(batch) || isFirst) return ACCEPT;
    const why = 'this partition does not know the producer; retry, beginning with the oldest batch';
    const error = new WalrusError('UNKNOWN_PRODUCER', messageOf(batch, why), {
      details: UNCONFIRMED,
    });
    return { type: 'Refuse', error };
  }

  /** Records a batch that was appended to the log. */
  record(batch: ProducerBatch, baseOffset: Offset): void {
    const { producerId, producerEpoch: epoch, baseSequence, recordsCount } = batch;
    if (producerId < 0) return;
    if (batch.marker) {
      this.transactions.noteMarker(producerId, batch.marker.number, baseOffset);
      return;
    }
    if (batch.isOfTransaction === true) this.transactions.noteRecords(producerId, baseOffset);
    let producer = this.#find(producerId);
    // The leader may have evicted and readmitted a producer that this replica still knows.
    if (producer?.epoch !== epoch || nextSequenceOf(producer) !== baseSequence) {
      producer = { producerId, epoch, lastTimestampMs: -1, batches: [] };
    }
    assert(
      baseOffset > (producer.batches.at(-1)?.baseOffset ?? -1),
      'Batches are recorded in order',
    );
    producer.lastTimestampMs = batch.timestampMs ?? -1;
    producer.batches.push({ baseSequence, recordsCount, baseOffset });
    if (producer.batches.length > REPEATABLE_BATCH_COUNT_MAX) producer.batches.shift();
    this.#active.set(producerId, producer);
    if (this.#active.size >= ACTIVE_COUNT_MAX) this.#pack();
  }

  /** Records every batch of a piece of the log that begins at `from`. */
  recordAll(batches: Uint8Array, from: Offset): void {
    let at = from;
    for (const bytes of splitBatches(batches)) {
      const batch = producerBatchOf(bytes, 0);
      this.record(batch, at);
      at = offset(at + spanOf(bytes));
    }
  }

  /** The epoch of a producer's records without a marker; null if it has none, or it is unknown. */
  openEpochOf(producerId: number): number | null {
    return this.transactions.isOpen(producerId) ? (this.#find(producerId)?.epoch ?? null) : null;
  }

  /** The memory that the producers take. */
  get sizeBytes(): number {
    return this.#packed.table.bytes.length + ACTIVE_BYTES * this.#active.size;
  }

  /** Packs all producers, and evicts those that have been idle longest if that is not enough. */
  shrinkTo(sizeBytes: number): void {
    this.#evict(this.#pack(), (all) => withinBudget(all, sizeBytes));
  }

  #find(producerId: number): ProducerEntry | undefined {
    return this.#active.get(producerId) ?? this.#packed.table.get(producerId);
  }

  #pack(): ProducerSnapshot {
    const table = this.#packed.table.with([...this.#active.values()]);
    this.#active.clear();
    this.#evict({ ...this.#packed, table }, withinBudget);
    return this.#packed;
  }

  /** A producer with open records stays, because only its entry has their epoch (T7). */
  #evict(all: ProducerSnapshot, choose: (all: ProducerSnapshot) => ProducerSnapshot): void {
    const kept = choose(all);
    const ids = kept.table === all.table ? [] : this.transactions.openProducerIds();
    const table = kept.table.with(ids.flatMap((id) => all.table.get(id) ?? []));
    this.#packed = { ...kept, table };
  }

  encode(): Uint8Array {
    return encodeSnapshot({ ...this.#pack(), transactions: this.transactions.snapshot() });
  }

  /** @throws {WalrusError} MALFORMED, UNSUPPORTED_VERSION */
  static decode(bytes: Uint8Array): ProducerStates {
    return new ProducerStates(decodeSnapshot(bytes));
  }
}

function checkSequence(producer: ProducerEntry, batch: ProducerBatch): SequenceVerdict {
  for (const { baseSequence, recordsCount, baseOffset } of producer.batches) {
    if (baseSequence === batch.baseSequence && recordsCount === batch.recordsCount) {
      return { type: 'Duplicate', baseOffset };
    }
  }
  const expected = nextSequenceOf(producer);
  if (batch.baseSequence === expected) return ACCEPT;
  return refuse('OUT_OF_ORDER_SEQUENCE', batch, `its next sequence is ${expected}`);
}

function refuse(
  code: 'UNKNOWN_PRODUCER' | 'PRODUCER_FENCED' | 'OUT_OF_ORDER_SEQUENCE',
  batch: ProducerBatch,
  why: string,
): SequenceVerdict {
  return { type: 'Refuse', error: new WalrusError(code, messageOf(batch, why)) };
}

function messageOf(
  { baseSequence, producerId, producerEpoch }: ProducerBatch,
  why: string,
): string {
  return `Cannot append sequence ${baseSequence} of producer ${producerId} (epoch ${producerEpoch}): ${why}`;
}
