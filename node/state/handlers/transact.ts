/**
 * Transact: steps of many transactions in one command, each decided on its own (ADR 0221). This is
 * all that Kafka's transaction coordinator does, apart from writing markers.
 */
import { assertNever } from '../../../base/assert.ts';
import { transactionalIdProblem } from '../../../base/cluster/producerIds.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { maxTransactionalIdsAt, maxTransactionTimeoutAt } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { accept, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import { partitionKey } from '../partitionKey.ts';
import type { Producer, TransactionalId } from '../transactions.ts';
import type { StepOf, StepResult, TransactionStep } from '../transactionSteps.ts';
import { add, addWritten, checkProducer, isSame, stage, stale } from './transactionContent.ts';
import { abortOpen, newProducer, withDecision, withNextEpoch } from './transactionEnds.ts';

const NO_PRODUCER = { ok: true, producerId: -1, producerEpoch: -1 } as const;

/** The value has the result of each step. */
export function transact(
  state: MutableMetadata,
  { steps, nowMs }: CommandOf<'Transact'>,
): ApplyResult {
  return accept({ type: 'Steps', results: steps.map((step) => applyStep(state, step, nowMs)) });
}

function applyStep(state: MutableMetadata, step: TransactionStep, nowMs: number): StepResult {
  const record = state.transactions.byId.get(step.transactionalId);
  if (step.type === 'Done' || step.type === 'Abort' || step.type === 'Expire') {
    if (record !== undefined) tidy(state, record, step);
    return NO_PRODUCER;
  }
  const next =
    step.type === 'Init' ? init(state, record, step) : byProducer(state, record, step, nowMs);
  if ('ok' in next) return next;
  if (next !== record) state.putTransactionalId({ ...next, usedAtMs: nowMs });
  return { ok: true, producerId: next.producerId, producerEpoch: next.producerEpoch };
}

function byProducer(
  state: MutableMetadata,
  record: TransactionalId | undefined,
  step: StepOf<'Add' | 'Stage' | 'End' | 'Commit'>,
  nowMs: number,
): TransactionalId | Refusal {
  if (record === undefined)
    return refuse('TRANSACTIONAL_ID_NOT_FOUND', 'it is unknown, or has expired');
  switch (step.type) {
    case 'Add':
      return add(state, record, step, nowMs);
    case 'Stage':
      return stage(state, record, step, nowMs);
    case 'End':
      return end(state, record, step);
    case 'Commit':
      return commit(state, record, step, nowMs);
    default:
      return assertNever(step, 'A step must be known');
  }
}

function init(
  state: MutableMetadata,
  record: TransactionalId | undefined,
  step: StepOf<'Init'>,
): TransactionalId | Refusal {
  const { producer, timeoutMs } = step;
  if (timeoutMs < 1 || timeoutMs > maxTransactionTimeoutAt(state)) {
    return refuse(
      'INVALID_CONFIG',
      `its timeout must be 1 to ${maxTransactionTimeoutAt(state)} ms`,
    );
  }
  if (step.expectedAt !== (record?.initializedAt ?? 0)) return stale();
  if (record === undefined) return create(state, step);
  if (producer !== null && !isSame(record, producer)) {
    // The response to the last raise was lost, or the transaction has timed out.
    return isPrevious(record, producer)
      ? record
      : refuse('PRODUCER_FENCED', 'a newer producer has it');
  }
  const wasCommitted = record.open === null ? null : false;
  const raised = withNextEpoch(state, withDecision(state, record, false));
  const previous = producer && raised.previous;
  return { ...raised, previous, wasCommitted, timeoutMs, initializedAt: state.lastApplied };
}

function create(
  state: MutableMetadata,
  { transactionalId, timeoutMs }: StepOf<'Init'>,
): TransactionalId | Refusal {
  const problem = transactionalIdProblem(transactionalId);
  if (problem !== null) return refuse('MALFORMED', problem);
  if (state.transactions.byId.size >= maxTransactionalIdsAt(state)) {
    const why = `the cluster has ${maxTransactionalIdsAt(state)}, and none can be evicted`;
    return refuse('LIMIT_REACHED', `${why}; end their transactions`);
  }
  return {
    transactionalId,
    ...newProducer(state),
    previous: null,
    timeoutMs,
    initializedAt: state.lastApplied,
    usedAtMs: 0,
    number: 0,
    wasCommitted: null,
    open: null,
    decided: [],
  };
}

function isPrevious({ previous }: TransactionalId, producer: Producer): boolean {
  return previous !== null && isSame(previous, producer);
}

function end(
  state: MutableMetadata,
  record: TransactionalId,
  step: StepOf<'End'>,
): TransactionalId | Refusal {
  const raisesEpoch = step.number === null;
  const mayRepeat = raisesEpoch || (step.isCommitted && record.wasCommitted === true);
  if (mayRepeat && record.open === null && isPrevious(record, step)) return repeated(record, step);
  const refusal = checkProducer(record, step);
  if (refusal !== null) return refusal;
  // Flink begins a transaction in version 2 of KIP-890, and after a failure commits it in version
  // 1.
  return raisesEpoch || record.open?.ownsEpoch === true
    ? endWithEpoch(state, record, step)
    : endByNumber(state, record, step);
}

function commit(
  state: MutableMetadata,
  record: TransactionalId,
  step: StepOf<'Commit'>,
  nowMs: number,
): TransactionalId | Refusal {
  // With another epoch, it is a repeat or is fenced, as an End would be.
  const whole = isSame(record, step) ? addWritten(state, record, step, nowMs) : record;
  return 'ok' in whole ? whole : end(state, whole, { ...step, type: 'End', isCommitted: true });
}

function endWithEpoch(
  state: MutableMetadata,
  record: TransactionalId,
  { isCommitted }: StepOf<'End'>,
): TransactionalId | Refusal {
  if (record.open === null && isCommitted) return noneOpen();
  // Also without a transaction, an abort raises the epoch: a late batch must not open one.
  const decided = withDecision(state, record, isCommitted);
  return withNextEpoch(state, { ...decided, wasCommitted: isCommitted });
}

function endByNumber(
  state: MutableMetadata,
  record: TransactionalId,
  step: StepOf<'End'>,
): TransactionalId | Refusal {
  if (step.number !== record.number) return stale();
  if (record.open === null) return repeated(record, step);
  // From now on, the last outcome is not that of the previous epoch.
  return { ...withDecision(state, record, step.isCommitted), previous: null };
}

function repeated(
  record: TransactionalId,
  { isCommitted }: StepOf<'End'>,
): TransactionalId | Refusal {
  if (record.wasCommitted === isCommitted) return record;
  if (record.wasCommitted === null) return noneOpen();
  const what = record.wasCommitted ? 'committed' : 'aborted, possibly after its timeout';
  return refuse('INVALID_TRANSACTION_STATE', `its transaction was ${what}`);
}

function noneOpen(): Refusal {
  return refuse('INVALID_TRANSACTION_STATE', 'it has no open transaction');
}

/** The steps of nodes. One that no longer applies does nothing. */
function tidy(
  state: MutableMetadata,
  record: TransactionalId,
  step: StepOf<'Done' | 'Abort' | 'Expire'>,
): void {
  const { open, decided } = record;
  if (step.type === 'Expire') {
    const isIdle = open === null && decided.length === 0 && record.usedAtMs === step.usedAtMs;
    if (isIdle) state.removeTransactionalId(record.transactionalId);
    return;
  }
  const isMeant = (each: { producerId: number; number: number }): boolean =>
    each.producerId === step.producerId && each.number === step.number;
  if (step.type === 'Abort') {
    if (open !== null && isMeant(open)) abortOpen(state, record);
    return;
  }
  const last = decided.findIndex(isMeant);
  if (last < 0) return;
  const done = new Set(step.partitions.map(partitionKey));
  const left = decided.flatMap((each, at) => {
    if (at > last || each.producerId !== step.producerId) return [each];
    const partitions = each.partitions.filter((partition) => !done.has(partitionKey(partition)));
    return partitions.length === 0 ? [] : [{ ...each, partitions }];
  });
  state.putTransactionalId({ ...record, decided: left });
}
