/** How transactions end in the metadata, also when their topic or segment goes (T4). */
import { KAFKA_PRODUCER_ID_MIN } from '../../../base/cluster/producerIds.ts';
import { PRODUCER_EPOCH_MAX } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { hasPartition } from '../transactions.ts';
import type {
  Producer,
  StagedOffset,
  Transaction,
  TransactionPartition,
  TransactionalId,
} from '../transactions.ts';
import { discardSuperseded } from './supersededOffsets.ts';

/** Takes a producer id that was never used. */
export function newProducer(state: MutableMetadata): Producer {
  state.nextProducerId += 1;
  return { producerId: KAFKA_PRODUCER_ID_MIN + state.nextProducerId - 1, producerEpoch: 0 };
}

/** Raises the epoch, or takes a new producer id after the last one. */
export function withNextEpoch(state: MutableMetadata, record: TransactionalId): TransactionalId {
  const { producerId, producerEpoch } = record;
  const next =
    producerEpoch < PRODUCER_EPOCH_MAX ? { producerEpoch: producerEpoch + 1 } : newProducer(state);
  return { ...record, ...next, previous: { producerId, producerEpoch } };
}

/** Decides the open transaction, if there is one. A commit publishes its offsets. */
export function withDecision(
  state: MutableMetadata,
  record: TransactionalId,
  isCommitted: boolean,
): TransactionalId {
  if (record.open === null) return record;
  const { offsets, ...transaction } = record.open;
  if (isCommitted) publish(state, offsets);
  const owed = transaction.partitions.length === 0 ? [] : [{ ...transaction, isCommitted }];
  return {
    ...record,
    open: null,
    wasCommitted: isCommitted,
    decided: [...record.decided, ...owed],
  };
}

function publish(state: MutableMetadata, offsets: readonly StagedOffset[]): void {
  for (const { group, topic, partition, offset, leaderEpoch, text } of offsets) {
    const value = { rawOffset: offset, leaderEpoch, text, changedAt: state.lastApplied };
    state.putOffset({ group, topic, partition }, value);
  }
  for (const [group, published] of Map.groupBy(offsets, (each) => each.group))
    discardSuperseded(state, group, published);
}

/**
 * Aborts the open transaction behind its producer's back. The producer finds its epoch outdated.
 */
export function abortOpen(state: MutableMetadata, record: TransactionalId): void {
  state.putTransactionalId(withNextEpoch(state, withDecision(state, record, false)));
}

/** An unclean seal may have lost records of these transactions, so they must not commit. */
export function abortOpenIn(state: MutableMetadata, at: TransactionPartition): void {
  const hit = state.transactions
    .inPartition(at)
    .filter(({ open }) => open !== null && hasPartition(open, at));
  // The index has another order after a restore, and an abort may take a producer id.
  hit.sort((a, b) => a.producerId - b.producerId);
  for (const record of hit) abortOpen(state, record);
}

/** A deleted topic needs no markers, and has no offsets. */
export function forgetTopic(state: MutableMetadata, topicId: number): void {
  const isKept = (each: TransactionPartition): boolean => each.topicId !== topicId;
  const pruned = <T extends Transaction>(each: T): T => ({
    ...each,
    partitions: each.partitions.filter(isKept),
  });
  for (const id of [...state.transactions.unfinished]) {
    const record = state.transactions.byId.get(id);
    if (record === undefined) continue;
    const open = record.open && {
      ...pruned(record.open),
      offsets: record.open.offsets.filter(isKept),
    };
    const decided = record.decided.map(pruned).filter(({ partitions }) => partitions.length > 0);
    state.putTransactionalId({ ...record, open, decided });
  }
}
