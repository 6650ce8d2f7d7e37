/** Kafka's requests about producers. */
import { addPartitionsToTxn } from '../addPartitionsToTxn.ts';
import { describeProducers } from '../describeProducers.ts';
import { initProducerId } from '../initProducerId.ts';
import { isReadyInAnyVersion, produceInAnyVersion } from '../produceById.ts';
import { describeTransactions, listTransactions } from '../transactionAdmin.ts';
import { addOffsetsToTxn, endTxn, txnOffsetCommit } from '../transactions.ts';
import { writeTxnMarkers } from '../writeTxnMarkers.ts';
import type { Handlers } from './types.ts';

export const PRODUCER_HANDLERS: Handlers = {
  Produce: { versions: [3, 13], isConcurrent: isReadyInAnyVersion, serve: produceInAnyVersion },
  InitProducerId: { versions: [0, 5], serve: initProducerId },
  AddPartitionsToTxn: { versions: [0, 5], serve: addPartitionsToTxn },
  AddOffsetsToTxn: { versions: [0, 4], serve: addOffsetsToTxn },
  TxnOffsetCommit: { versions: [0, 5], serve: txnOffsetCommit },
  EndTxn: { versions: [0, 5], serve: endTxn },
  DescribeTransactions: { versions: [0, 0], serve: describeTransactions },
  ListTransactions: { versions: [0, 2], serve: listTransactions },
  WriteTxnMarkers: { versions: [1, 2], serve: writeTxnMarkers },
  DescribeProducers: { versions: [0, 0], serve: describeProducers },
};
