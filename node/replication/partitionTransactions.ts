/**
 * What a partition's log says about transactions: which are open, and whose marker each producer
 * got last. It is part of the producer state, so it passes from leader to leader (T2).
 */
import { KAFKA_PRODUCER_ID_MIN } from '../../base/cluster/producerIds.ts';
import { assert } from '../../base/assert.ts';
import { offset } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import { TRANSACTION_NUMBER_MODULUS } from '../state/transactions.ts';

/** Numbers wrap. A producer's last marker is never this far ahead of one that is still owed. */
const NUMBER_WINDOW = 2 ** 24;

/** The part of a producer snapshot. */
export interface TransactionsSnapshot {
  /** By first offset. */
  readonly open: readonly { readonly producerId: number; readonly firstOffset: number }[];
  readonly ended: readonly { readonly producerId: number; readonly number: number }[];
}

export const NO_TRANSACTIONS: TransactionsSnapshot = { open: [], ended: [] };

export class PartitionTransactions {
  /** The first offset of each open transaction, by producer id; the lowest comes first. */
  readonly #open: Map<number, number>;
  /** By producer id. The offset is -1 for a marker of an earlier segment. */
  readonly #ended: Map<number, { readonly number: number; readonly markerOffset: number }>;
  /** On a leader: the transactions whose marker may not be committed yet. */
  #ending: { readonly firstOffset: number; readonly markerOffset: number }[] | null = null;

  constructor({ open, ended }: TransactionsSnapshot) {
    this.#open = new Map(open.map(({ producerId, firstOffset }) => [producerId, firstOffset]));
    this.#ended = new Map(
      ended.map(({ producerId, number }) => [producerId, { number, markerOffset: -1 }]),
    );
  }

  /**
   * Prepares for the leader of a new segment. It forgets the producers whose transactions have all
   * finished: their marker is stored, or has gone into a hole.
   * @param isUnfinished - Gets the first offset of the producer's open records, if it has any.
   */
  lead(isUnfinished: (producerId: number, firstOffset: number | undefined) => boolean): void {
    this.#ending = [];
    for (const byProducer of [this.#open, this.#ended]) {
      for (const producerId of byProducer.keys())
        if (!isUnfinished(producerId, this.#open.get(producerId))) byProducer.delete(producerId);
    }
  }

  /** The producers that have records without a marker. */
  openProducerIds(): number[] {
    return [...this.#open.keys()];
  }

  isOpen(producerId: number): boolean {
    return this.#open.has(producerId);
  }

  noteRecords(producerId: number, baseOffset: Offset): void {
    assert(producerId >= KAFKA_PRODUCER_ID_MIN, 'A transaction has a producer id from its range');
    assert(baseOffset > this.#lastMarkerOf(producerId), 'Records follow the previous marker');
    if (!this.#open.has(producerId)) this.#open.set(producerId, baseOffset);
  }

  noteMarker(producerId: number, number: number, markerOffset: Offset): void {
    const firstOffset = this.#open.get(producerId);
    assert(markerOffset > (firstOffset ?? -1), 'A marker follows the records of its transaction');
    assert(markerOffset > this.#lastMarkerOf(producerId), "A producer's markers are in order");
    if (firstOffset !== undefined) this.#ending?.push({ firstOffset, markerOffset });
    this.#open.delete(producerId);
    this.#ended.set(producerId, { number, markerOffset });
  }

  #lastMarkerOf(producerId: number): number {
    return this.#ended.get(producerId)?.markerOffset ?? -1;
  }

  /** The offset of a transaction's marker or of a later one; null if the log has neither. */
  markerOffsetOf({ producerId, number }: { producerId: number; number: number }): number | null {
    const last = this.#ended.get(producerId);
    if (last === undefined) return null;
    const ahead = (last.number - number + TRANSACTION_NUMBER_MODULUS) % TRANSACTION_NUMBER_MODULUS;
    return ahead < NUMBER_WINDOW ? last.markerOffset : null;
  }

  /** On a leader: the last stable offset. A transaction is open until its marker is committed. */
  stableOffset(highWatermark: Offset): Offset {
    if (this.#open.size === 0 && this.#ending?.length === 0) return highWatermark;
    const ending = (this.#ending ?? []).filter(({ markerOffset }) => markerOffset >= highWatermark);
    this.#ending &&= ending;
    const [first = Infinity] = this.#open.values();
    return offset(
      ending.reduce((low, each) => Math.min(low, each.firstOffset), Math.min(first, highWatermark)),
    );
  }

  snapshot(): TransactionsSnapshot {
    return {
      open: [...this.#open].map(([producerId, firstOffset]) => ({ producerId, firstOffset })),
      ended: [...this.#ended].map(([producerId, { number }]) => ({ producerId, number })),
    };
  }
}
