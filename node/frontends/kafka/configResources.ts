/** ListConfigResources: what has configs. Version 0 lists only client metrics subscriptions. */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { listConfigResources as api } from '../../../protocol/kafka/messages/listConfigResources.ts';
import type { KafkaCall } from './call.ts';
import { orFailure } from './call.ts';

const RESOURCE = { TOPIC: 2, BROKER: 4, BROKER_LOGGER: 8, CLIENT_METRICS: 16, GROUP: 32 } as const;
const ALL_TYPES: readonly number[] = Object.values(RESOURCE);

export async function listConfigResources(
  { resourceTypes }: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<ResponseOf<typeof api>> {
  return await orFailure(call, () => {
    const nodeIds = call.services.cluster.configurableNodes(call.principal);
    if (resourceTypes.some((type) => !ALL_TYPES.includes(type)))
      return { errorCode: KAFKA_ERROR.UNSUPPORTED_VERSION };
    const defaults = call.version === 0 ? [RESOURCE.CLIENT_METRICS] : ALL_TYPES;
    const types = new Set(resourceTypes.length > 0 ? resourceTypes : defaults);
    const visible = call.services.topics.list(call.principal).map(({ name }) => name);
    const resources = [
      ...visible.map((resourceName) => ({ resourceName, resourceType: RESOURCE.TOPIC })),
      ...call.services.queueAdmin
        .configured(call.principal)
        .map((resourceName) => ({ resourceName, resourceType: RESOURCE.GROUP })),
      ...nodeIds.map((id) => ({
        resourceName: String(id),
        resourceType: RESOURCE.BROKER,
      })),
    ];
    return { configResources: resources.filter(({ resourceType }) => types.has(resourceType)) };
  });
}
