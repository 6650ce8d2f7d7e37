/** Kafka requests whose permissions depend on what they name. */
import { KIB } from '../../../base/units.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { onCluster, onTransactionalId } from '../../security/guard.ts';
import { GROUP_VARIANTS } from './groupVariants.ts';
import { onOrders, onReaders } from './sample.ts';
import type { KafkaVariants } from './sample.ts';

const AS_PAYER = onTransactionalId('Write', 'payer');
const GROUP = { resources: [{ resourceType: 32, resourceName: 'readers' }] };
const DEFAULTS = { resources: [{ resourceType: 4, resourceName: '' }] };
const BATCH = { transactionalId: 'payer', topics: [{ name: 'orders', partitions: [0] }] };

function transactionalBatch(): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: KIB });
  builder.append({ value: null, timestampMs: 1 });
  return builder.finish({
    producerId: 1,
    producerEpoch: 0,
    baseSequence: 0,
    isTransactional: true,
  });
}

export const KAFKA_VARIANTS: KafkaVariants = [
  ...GROUP_VARIANTS,
  {
    name: 'InitProducerId',
    form: 'with a transactional id',
    request: { transactionalId: 'payer', transactionTimeoutMs: 1000 },
    needs: [AS_PAYER],
  },
  {
    name: 'Produce',
    form: 'in a transaction',
    version: 3,
    request: {
      transactionalId: 'sender',
      acks: -1,
      topicData: [{ name: 'orders', partitionData: [{ records: transactionalBatch() }] }],
    },
    needs: [onTransactionalId('Write', 'sender'), ...onOrders('Write')],
  },
  {
    name: 'FindCoordinator',
    form: 'of a transactional id',
    version: 1,
    request: { key: 'payer', keyType: 1 },
    needs: [onTransactionalId('Describe', 'payer')],
  },
  ...[false, true].map((verifyOnly) => ({
    name: 'AddPartitionsToTxn' as const,
    form: verifyOnly ? 'that only verifies' : 'of a broker',
    version: 4,
    request: { transactions: [{ ...BATCH, verifyOnly }] },
    needs: [onCluster('Operate'), AS_PAYER, ...(verifyOnly ? [] : onOrders('Write'))],
  })),
  {
    name: 'DescribeConfigs',
    form: 'of a group',
    request: GROUP,
    needs: onReaders('DescribeConfigs'),
  },
  ...(['AlterConfigs', 'IncrementalAlterConfigs'] as const).flatMap((name) => [
    { name, form: 'of a group', request: GROUP, needs: onReaders('AlterConfigs') },
    { name, form: 'of the defaults', request: DEFAULTS, needs: [onCluster('AlterConfigs')] },
  ]),
];
