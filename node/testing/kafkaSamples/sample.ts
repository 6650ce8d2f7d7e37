/** A Kafka request, and the permissions that it needs. */
import type { Access } from '../../../base/access/access.ts';
import type { KafkaApiName } from '../../../protocol/kafka/messages/index.ts';
import type { SimKafkaClient } from '../../sim/simKafkaClient.ts';

export interface KafkaSample {
  readonly request: object;
  /** Runs first, as a super user. @returns further fields of the request. */
  readonly prepare?: (client: SimKafkaClient) => Promise<object>;
  /** The first version whose response shows a denial. Default: the first that is served. */
  readonly version?: number;
  /** Empty: for everybody. */
  readonly needs: readonly Access[];
}

export type KafkaSamples = { readonly [Name in KafkaApiName]?: KafkaSample };

/** Other forms of requests, which need other permissions. */
export type KafkaVariants = readonly (KafkaSample & {
  readonly name: KafkaApiName;
  readonly form: string;
})[];

/** An operation on the topic of the samples. */
export function onOrders(operation: Access['operation']): readonly Access[] {
  return [{ operation, resource: 'topic', name: 'orders' }];
}

/** An operation on the group of the samples. */
export function onReaders(operation: Access['operation']): readonly Access[] {
  return [{ operation, resource: 'group', name: 'readers' }];
}
