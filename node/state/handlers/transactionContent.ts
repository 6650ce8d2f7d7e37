/** The steps Add and Stage: what an open transaction consists of. */
import { groupRecordOf } from '../groupQueries.ts';
import {
  MAX_DECIDED_PER_ID,
  MAX_ENTRIES_PER_TRANSACTION,
  MAX_TRANSACTION_ENTRIES,
} from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { hasHoleAfter } from '../queries.ts';
import { refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import { currentNumberOf } from '../transactions.ts';
import { partitionKey } from '../partitionKey.ts';
import type { OpenTransaction, Producer, TransactionalId } from '../transactions.ts';
import type { StepClaim, StepOf } from '../transactionSteps.ts';
import { whyNotCommitted } from './commitOffsets.ts';
import { openMirrorOf } from '../mirrors/queries.ts';

export function isSame(a: Producer, b: Producer): boolean {
  return a.producerId === b.producerId && a.producerEpoch === b.producerEpoch;
}

/** The proposer decides again, with the metadata that it has by then. */
export function stale(): Refusal {
  return refuse('CONFLICT', 'it has changed meanwhile');
}

/** Why a producer does not own a transactional id, or null. */
export function checkProducer(record: TransactionalId, producer: Producer): Refusal | null {
  if (isSame(record, producer)) return null;
  const { producerId } = producer;
  return producerId === record.producerId || producerId === record.previous?.producerId
    ? refuse('PRODUCER_FENCED', 'a newer producer has it, or the transaction has timed out')
    : refuse('TRANSACTIONAL_ID_NOT_FOUND', `it does not belong to producer ${producerId}`);
}

/** The open transaction, or the one that a step would open. */
function current(
  record: TransactionalId,
  claim: StepClaim,
  nowMs: number,
): OpenTransaction | Refusal {
  const number = currentNumberOf(record);
  const refusal =
    checkProducer(record, claim) ?? ((claim.number ?? number) === number ? null : stale());
  if (refusal !== null) return refusal;
  if (record.open !== null) return record.open;
  if (record.decided.length >= MAX_DECIDED_PER_ID) {
    return refuse('OVERLOADED', 'its earlier transactions still wait for their markers');
  }
  const { producerId, producerEpoch } = record;
  const ownsEpoch = claim.number === null;
  return {
    producerId,
    producerEpoch,
    number,
    ownsEpoch,
    startedAtMs: nowMs,
    partitions: [],
    offsets: [],
  };
}

function opened(
  state: MutableMetadata,
  record: TransactionalId,
  open: OpenTransaction,
): TransactionalId | Refusal {
  if (open.partitions.length + open.offsets.length > MAX_ENTRIES_PER_TRANSACTION) {
    return refuse(
      'TOO_LARGE',
      `a transaction has at most ${MAX_ENTRIES_PER_TRANSACTION} partitions and offsets`,
    );
  }
  if (state.transactions.entryCount >= MAX_TRANSACTION_ENTRIES) {
    return refuse(
      'OVERLOADED',
      `the unfinished transactions have ${MAX_TRANSACTION_ENTRIES} partitions and offsets`,
    );
  }
  return { ...record, open, number: open.number, wasCommitted: null };
}

/** Adds all partitions or none. */
export function add(
  state: MutableMetadata,
  record: TransactionalId,
  step: StepOf<'Add'>,
  nowMs: number,
): TransactionalId | Refusal {
  const open = current(record, step, nowMs);
  if ('ok' in open) return open;
  const byKey = new Map(open.partitions.map((each) => [partitionKey(each), each]));
  for (const { topic: name, topicId, partition } of step.partitions) {
    const topic = state.topics.get(name);
    if (topic?.topicId !== topicId || partition >= topic.partitions.length) {
      return refuse('PARTITION_NOT_FOUND', `there is no partition ${name}/${partition}`);
    }
    // M3: even a transaction without records would need an offset for its marker.
    if (openMirrorOf(topic.partitions[partition]) !== undefined) {
      return refuse('TOPIC_READ_ONLY', `topic ${name} is a read-only mirror`);
    }
    byKey.set(partitionKey({ topicId, partition }), { topic: topic.name, topicId, partition });
  }
  if (open === record.open && byKey.size === open.partitions.length) return record;
  return opened(state, record, { ...open, partitions: [...byKey.values()] });
}

/**
 * Adds the partitions that a commit names (T7). An unclean seal could not abort a transaction that
 * it did not know of, so that is checked here. A deleted topic needs no marker.
 */
export function addWritten(
  state: MutableMetadata,
  record: TransactionalId,
  step: StepOf<'Commit'>,
  nowMs: number,
): TransactionalId | Refusal {
  const lost = step.partitions.find((each) => hasHoleAfter(state, each, each.firstOffset));
  if (lost !== undefined) {
    const why = `its records in ${lost.topic}/${lost.partition} may have been lost`;
    return refuse('INVALID_TRANSACTION_STATE', why);
  }
  const partitions = step.partitions.flatMap(({ topic: name, partition }) => {
    const topic = state.topics.get(name);
    if (topic === undefined || partition >= topic.partitions.length) return [];
    return { topic: name, topicId: topic.topicId, partition };
  });
  return add(state, record, { ...step, type: 'Add', partitions }, nowMs);
}

/**
 * Holds offsets until the end. A member's step is void once its group has changed: a member that
 * takes the partition over then either finds these offsets staged (T5), or they never are.
 */
export function stage(
  state: MutableMetadata,
  record: TransactionalId,
  step: StepOf<'Stage'>,
  nowMs: number,
): TransactionalId | Refusal {
  const open = current(record, step, nowMs);
  if ('ok' in open) return open;
  const { group, offsets, unchangedSince } = step;
  if (record.open === null && step.number !== null) {
    return refuse('INVALID_TRANSACTION_STATE', 'it has no open transaction');
  }
  if (step.isByMember && groupRecordOf(state, group).storedAt > unchangedSince) return stale();
  const code = whyNotCommitted(state, group, offsets);
  if (code !== null) return refuse(code, `its offsets cannot be committed: ${code}`);
  const replaced = new Set(offsets.map(partitionKey));
  const kept = open.offsets.filter(
    (each) => each.group !== group || !replaced.has(partitionKey(each)),
  );
  const isLate = open.offsets.some(
    (each) =>
      each.stagedAt > unchangedSince && each.group === group && replaced.has(partitionKey(each)),
  );
  if (isLate) return stale();
  const staged = offsets.map((each) => ({ ...each, group, stagedAt: state.lastApplied }));
  return opened(state, record, { ...open, offsets: [...kept, ...staged] });
}
