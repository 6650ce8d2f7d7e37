/** A harmless sample of each Kafka request about producers. */
import type { Access } from '../../../base/access/access.ts';
import { onCluster } from '../../security/guard.ts';
import { onOrders, onReaders } from './sample.ts';
import type { KafkaSamples } from './sample.ts';

const PAYER = { transactionalId: 'payer', producerId: 1 };

function onPayer(operation: Access['operation']): readonly Access[] {
  return [{ operation, resource: 'transactionalId', name: 'payer' }];
}

export const PRODUCER_SAMPLES: KafkaSamples = {
  Produce: {
    request: { acks: 1, topicData: [{ name: 'orders', partitionData: [{ records: null }] }] },
    needs: onOrders('Write'),
  },
  InitProducerId: { request: { transactionalId: null }, needs: [] },
  AddPartitionsToTxn: {
    request: {
      v3AndBelowTransactionalId: 'payer',
      v3AndBelowTopics: [{ name: 'orders', partitions: [0] }],
    },
    needs: [...onPayer('Write'), ...onOrders('Write')],
  },
  AddOffsetsToTxn: {
    request: { ...PAYER, groupId: 'readers' },
    needs: [...onPayer('Write'), ...onReaders('Read')],
  },
  TxnOffsetCommit: {
    request: { ...PAYER, groupId: 'readers', topics: [{ name: 'orders', partitions: [{}] }] },
    needs: [...onPayer('Write'), ...onReaders('Read'), ...onOrders('Read')],
  },
  EndTxn: { request: PAYER, needs: onPayer('Write') },
  DescribeTransactions: { request: { transactionalIds: ['payer'] }, needs: onPayer('Describe') },
  ListTransactions: { request: {}, needs: [] },
  WriteTxnMarkers: {
    request: { markers: [{ topics: [{ name: 'orders', partitionIndexes: [0] }] }] },
    needs: [onCluster('Alter')],
  },
  DescribeProducers: {
    request: { topics: [{ name: 'orders', partitionIndexes: [0] }] },
    needs: onOrders('Read'),
  },
};
