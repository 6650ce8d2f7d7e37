/** A Kafka request, and the permissions that it needs. */
import type { Access } from '../../../base/access/access.ts';
import type { KafkaApiName } from '../../../protocol/kafka/messages/index.ts';

interface KafkaSample {
  readonly request: object;
  /** The first version whose response shows a denial. Default: the first that is served. */
  readonly version?: number;
  /** Empty: for everybody. */
  readonly needs: readonly Access[];
}

export type KafkaSamples = { readonly [Name in KafkaApiName]?: KafkaSample };

/** An operation on the topic of the samples. */
export function onOrders(operation: Access['operation']): readonly Access[] {
  return [{ operation, resource: 'topic', name: 'orders' }];
}

/** An operation on the group of the samples. */
export function onReaders(operation: Access['operation']): readonly Access[] {
  return [{ operation, resource: 'group', name: 'readers' }];
}
