/** Who uses the cluster: its connected clients, and the consumers of a topic. */
import { inTurns } from '../../base/scheduling/sliced.ts';
import type { ConnectedClients } from '../../protocol/client/listClients.ts';
import type { ListConsumersResponse } from '../../protocol/client/listConsumers.ts';
import type { TopClients } from '../../protocol/client/topClients.ts';
import { onCluster, onGroup, onTopic } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import { consumersOf, describeConsumer, namedConsumer } from './admin/topicConsumers.ts';
import { Service } from './service.ts';

/** Describing a consumer asks the leaders of its partitions. */
const PAGE_COUNT = 100;

export class ClientService extends Service {
  /** Lists the clients of all nodes that respond. */
  async list(principal: Principal, search: string): Promise<ConnectedClients> {
    this.guard.authorize(principal, 'ListClients', [onCluster('Describe')]);
    return await this.backend.clients.list(search);
  }

  /** Lists the heaviest clients of each node that responds. */
  async top(principal: Principal): Promise<TopClients> {
    this.guard.authorize(principal, 'TopClients', [onCluster('Describe')]);
    return await this.backend.clients.top();
  }

  /**
   * Names the consumers that the principal may list, and describes those that it may describe.
   * @throws {WalrusError} TOPIC_NOT_FOUND
   */
  async consumers(
    principal: Principal,
    { topic, skip }: { readonly topic: string; readonly skip: number },
  ): Promise<ListConsumersResponse> {
    this.guard.authorize(principal, 'ListConsumers', [onTopic('Describe', topic)]);
    const { router, context } = this.backend;
    await router.barrier();
    await router.findPartition({ topic, partition: 0 });
    const all = await inTurns(context.clock, consumersOf(router.metadata, topic));
    const mayDescribe = (name: string): boolean =>
      this.guard.permits(principal, onGroup('Describe', name));
    const names = this.guard.permits(principal, onCluster('Describe'))
      ? all
      : all.filter(mayDescribe);
    const consumers = names.slice(skip, skip + PAGE_COUNT).map(async (name) => {
      const named = namedConsumer(router.metadata, name);
      return mayDescribe(name) ? await describeConsumer(this.backend, named, topic) : named;
    });
    return { total: names.length, consumers: await Promise.all(consumers) };
  }
}
