/** Authorizes a Kafka request on the cluster, and reports its failure at the top level. */
import type { ClientCall } from '../../security/requirements.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

/** Our requests that need the same permission. */
export const EQUIVALENTS = {
  Describe: { name: 'DescribeCluster', request: {} },
  Alter: { name: 'AlterTopic', request: { changes: {} } },
} as const satisfies Record<string, ClientCall>;

/** Serves a request if its user may do an operation on the cluster. */
export async function onCluster<Response>(
  call: KafkaCall,
  operation: keyof typeof EQUIVALENTS,
  serve: () => Response | Promise<Response>,
): Promise<Response | ReturnType<typeof failureOf>> {
  try {
    const refusal = call.guard.refusal(EQUIVALENTS[operation]);
    if (refusal !== null) throw refusal;
    return await serve();
  } catch (error) {
    return failureOf(call, error);
  }
}
