/** DescribeTransactions and ListTransactions. */
import { isWalrusError } from '../../../base/errors.ts';
import { linearRegex } from '../../../base/text/linearRegex.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { describeTransactions as describeApi } from '../../../protocol/kafka/messages/describeTransactions.ts';
import type { listTransactions as listApi } from '../../../protocol/kafka/messages/listTransactions.ts';
import { TRANSACTION_STATES } from '../../services/transactionService.ts';
import type { KafkaCall } from './call.ts';
import { transactionFailureOf } from './transactions.ts';

type Described = NonNullable<ResponseOf<typeof describeApi>['transactionStates']>[number];

/** Kafka also has these, which no id is ever in here. */
const STATES: ReadonlySet<string> = new Set([...TRANSACTION_STATES, 'Dead', 'PrepareEpochFence']);

export async function describeTransactions(
  { transactionalIds }: RequestOf<typeof describeApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof describeApi>> {
  return { transactionStates: await Promise.all(transactionalIds.map((id) => describe(id, call))) };
}

async function describe(transactionalId: string, call: KafkaCall): Promise<Described> {
  try {
    const found = await call.services.transactions.describe(call.principal, transactionalId);
    return {
      transactionalId,
      transactionState: found.state,
      transactionTimeoutMs: found.timeoutMs,
      transactionStartTimeMs: found.startedAtMs ?? -1,
      producerId: found.producerId,
      producerEpoch: found.producerEpoch,
      topics: [...Map.groupBy(found.partitions, ({ topic }) => topic)].map(([topic, some]) => ({
        topic,
        partitions: some.map(({ partition }) => partition),
      })),
    };
  } catch (error) {
    const isUnknown = isWalrusError(error, 'TRANSACTIONAL_ID_NOT_FOUND');
    return {
      transactionalId,
      errorCode: isUnknown
        ? KAFKA_ERROR.TRANSACTIONAL_ID_NOT_FOUND
        : transactionFailureOf(call, error),
    };
  }
}

/** Clients query all nodes, and add up their lists. */
export async function listTransactions(
  request: RequestOf<typeof listApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof listApi>> {
  const {
    stateFilters,
    producerIdFilters,
    durationFilter,
    transactionalIdPattern: pattern,
  } = request;
  try {
    const matches = pattern === null || pattern === '' ? undefined : linearRegex(pattern);
    const all = await call.services.transactions.list(call.principal, 'coordinated', matches);
    const nowMs = call.services.context.clock.wallMs();
    const states = new Set(stateFilters);
    const producerIds = new Set(producerIdFilters);
    const transactionStates = all
      .filter(({ state }) => states.size === 0 || states.has(state))
      .filter(({ producerId }) => producerIds.size === 0 || producerIds.has(producerId))
      .filter(
        ({ startedAtMs }) =>
          durationFilter < 0 || nowMs - (startedAtMs ?? Infinity) > durationFilter,
      )
      .map(({ transactionalId, producerId, state }) => ({
        transactionalId,
        producerId,
        transactionState: state,
      }));
    return {
      transactionStates,
      unknownStateFilters: [...states].filter((each) => !STATES.has(each)),
    };
  } catch (error) {
    if (error instanceof SyntaxError) return { errorCode: KAFKA_ERROR.INVALID_REGULAR_EXPRESSION };
    // The only code on which the admin client asks this node again.
    const isTemporary = isWalrusError(error) && error.retriable;
    return {
      errorCode: isTemporary
        ? KAFKA_ERROR.COORDINATOR_LOAD_IN_PROGRESS
        : transactionFailureOf(call, error),
    };
  }
}
