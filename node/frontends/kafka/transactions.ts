/** The requests of a transactional producer, in both versions of KIP-890. */
import { isWalrusError } from '../../../base/errors.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import type { KAFKA_APIS, KafkaApiName } from '../../../protocol/kafka/messages/index.ts';
import type { TransactionClaim } from '../../coordinators/transactions/transactions.ts';
import { isSame } from '../../state/handlers/transactionContent.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';
import { inGroup, withCodes } from './groupCall.ts';
import { codeOf, offsetsIn } from './groupOffsets.ts';

type Apis = typeof KAFKA_APIS;

/** The version from which each transaction has an epoch of its own. */
const FIRST_OWNING_EPOCH: { readonly [Name in KafkaApiName]?: number } = {
  Produce: 12,
  EndTxn: 5,
  TxnOffsetCommit: 5,
};
/** The version from which clients know PRODUCER_FENCED. */
const FIRST_WITH_FENCED: { readonly [Name in KafkaApiName]?: number } = {
  InitProducerId: 4,
  AddPartitionsToTxn: 2,
  AddOffsetsToTxn: 2,
  EndTxn: 2,
};

/** Who has sent a request. */
export function claimOf(
  { transactionalId, producerId, producerEpoch }: Omit<TransactionClaim, 'ownsEpoch' | 'isWanted'>,
  { api, version, reservation }: KafkaCall,
): TransactionClaim {
  const ownsEpoch = version >= (FIRST_OWNING_EPOCH[api] ?? Infinity);
  return {
    transactionalId,
    producerId,
    producerEpoch,
    ownsEpoch,
    isWanted: () => reservation.isOpen,
  };
}

/** The error code of a failed request to the transaction coordinator. */
export function transactionFailureOf(call: KafkaCall, error: unknown): number {
  const { errorCode } = failureOf(call, error);
  if (
    isWalrusError(error, 'PRODUCER_FENCED') &&
    call.version >= (FIRST_WITH_FENCED[call.api] ?? Infinity)
  ) {
    return K.PRODUCER_FENCED;
  }
  if (isWalrusError(error, 'OVERLOADED')) return K.CONCURRENT_TRANSACTIONS;
  return isWalrusError(error) && error.retriable ? K.COORDINATOR_NOT_AVAILABLE : errorCode;
}

export async function addOffsetsToTxn(
  request: RequestOf<Apis['AddOffsetsToTxn']>,
  call: KafkaCall,
): Promise<ResponseOf<Apis['AddOffsetsToTxn']>> {
  try {
    await call.services.transactions.addGroup(
      call.principal,
      claimOf(request, call),
      request.groupId,
    );
    return {};
  } catch (error) {
    return { errorCode: transactionFailureOf(call, error) };
  }
}

export async function txnOffsetCommit(
  request: RequestOf<Apis['TxnOffsetCommit']>,
  call: KafkaCall,
): Promise<ResponseOf<Apis['TxnOffsetCommit']>> {
  const { groupId: group, topics, memberId, groupInstanceId: instanceId } = request;
  const generation = request.generationIdOrMemberEpoch;
  // A producer that names only the group is fenced by its transactional id alone (KIP-447).
  const isMember = generation >= 0 || memberId !== '' || instanceId !== null;
  const consumer = { group, member: isMember ? { memberId, instanceId, generation } : null };
  const offsets = offsetsIn(topics);
  const outcome = await inGroup(call, group, () =>
    call.services.transactions.stage(call.principal, claimOf(request, call), consumer, offsets),
  );
  const codes =
    'errorCode' in outcome
      ? offsets.map(() => outcome.errorCode)
      : outcome.map((failure) => codeOf(failure, call));
  return { topics: withCodes(topics, codes) };
}

export async function endTxn(
  request: RequestOf<Apis['EndTxn']>,
  call: KafkaCall,
): Promise<ResponseOf<Apis['EndTxn']>> {
  const { services, principal, session } = call;
  const claim = claimOf(request, call);
  const isRepeated = session.deferredCommit !== null && isSame(session.deferredCommit, claim);
  session.deferredCommit = null;
  // A commit does not show that it has overtaken its records, but a retry follows them (ADR 0221).
  if (request.committed && !isRepeated && session.quirks.has('commitsBeforeRecords')) {
    session.deferredCommit = { producerId: claim.producerId, producerEpoch: claim.producerEpoch };
    return { errorCode: K.CONCURRENT_TRANSACTIONS };
  }
  try {
    return await services.transactions.end(principal, claim, request.committed);
  } catch (error) {
    return { errorCode: transactionFailureOf(call, error) };
  }
}
