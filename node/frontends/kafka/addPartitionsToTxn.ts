/** AddPartitionsToTxn: for one transaction, or from version 4, for several (KIP-890). */
import type { WalrusError } from '../../../base/errors.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import type { addPartitionsToTxn as api } from '../../../protocol/kafka/messages/addPartitionsToTxn.ts';
import type { PartitionName } from '../../log/router.ts';
import { orFailure } from './call.ts';
import type { KafkaCall } from './call.ts';
import { withCodes } from './groupCall.ts';
import { claimOf, transactionFailureOf } from './transactions.ts';

type Request = RequestOf<typeof api>;
type Response = ResponseOf<typeof api>;
type Transaction = Request['transactions'][number];

const FIRST_BATCHED = 4;

export async function addPartitionsToTxn(request: Request, call: KafkaCall): Promise<Response> {
  if (call.version >= FIRST_BATCHED) return await orFailure(call, () => serveBatch(request, call));
  const transaction = {
    transactionalId: request.v3AndBelowTransactionalId,
    producerId: request.v3AndBelowProducerId,
    producerEpoch: request.v3AndBelowProducerEpoch,
    topics: request.v3AndBelowTopics,
    verifyOnly: false,
  };
  return { resultsByTopicV3AndBelow: await serve(transaction, call) };
}

async function serveBatch({ transactions }: Request, call: KafkaCall): Promise<Response> {
  call.services.transactions.authorizeBatch(call.principal);
  const results = transactions.map(async (each) => ({
    transactionalId: each.transactionalId,
    topicResults: await serve(each, call),
  }));
  return { resultsByTransaction: await Promise.all(results) };
}

async function serve(
  transaction: Transaction,
  call: KafkaCall,
): Promise<NonNullable<Response['resultsByTopicV3AndBelow']>> {
  const { topics } = transaction;
  const names = topics.flatMap(({ name, partitions }) =>
    partitions.map((partition) => ({ topic: name, partition })),
  );
  const codes = await codesOf(transaction, names, call).catch((error: unknown) =>
    new Array<number>(names.length).fill(transactionFailureOf(call, error)),
  );
  const indexed = topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map((partitionIndex) => ({ partitionIndex })),
  }));
  return withCodes(indexed, codes).map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map(({ partitionIndex, errorCode }) => ({
      partitionIndex,
      partitionErrorCode: errorCode,
    })),
  }));
}

async function codesOf(
  transaction: Transaction,
  names: readonly PartitionName[],
  call: KafkaCall,
): Promise<number[]> {
  const { transactions } = call.services;
  const claim = claimOf(transaction, call);
  if (!transaction.verifyOnly) {
    const problems = await transactions.add(call.principal, claim, names);
    return failureCodes(problems, call) ?? names.map(() => K.NONE);
  }
  const { problems, areAdded } = await transactions.verify(call.principal, claim, names);
  return (
    failureCodes(problems, call) ??
    areAdded.map((isAdded) => (isAdded ? K.NONE : K.TRANSACTION_ABORTABLE))
  );
}

/** One partition with a problem fails them all. @returns null if none has one. */
function failureCodes(problems: readonly (WalrusError | null)[], call: KafkaCall): number[] | null {
  if (problems.every((each) => each === null)) return null;
  return problems.map((each) =>
    each === null ? K.OPERATION_NOT_ATTEMPTED : transactionFailureOf(call, each),
  );
}
