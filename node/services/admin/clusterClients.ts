/** Collects the clients of all nodes. It needs no metadata leader. */
import { sumByClient } from '../../../base/cluster/clientTotals.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { ConnectedClients } from '../../../protocol/client/listClients.ts';
import type { Api } from '../../../protocol/client/codec.ts';
import type { TopClients } from '../../../protocol/client/topClients.ts';
import { NODE_CLIENTS, NODE_TOP_CLIENTS } from '../../../protocol/peer/clients.ts';
import { clusterView } from '../../controller/clusterView.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { LocalClients, mergeClients } from './localClients.ts';
import { heaviestFirst } from './clientUsage.ts';

type Context = ServerContext<
  'controller' | 'health' | 'metadata' | 'raft' | 'rpc' | 'self' | 'session'
>;

const TIMEOUT_MS = 1500;
const SEARCH_LENGTH_MAX = 250;
/** Collections in progress. Callers with the same search share one. */
const COLLECTION_COUNT_MAX = 16;

export class ClusterClients {
  readonly local: LocalClients;
  readonly #context: Context;
  readonly #collections = new Map<string, Promise<ConnectedClients>>();
  /** Callers share the one in progress. */
  #top: Promise<TopClients> | null = null;

  constructor(context: Context) {
    const { rpc, self, health, clock } = context;
    this.#context = context;
    this.local = new LocalClients(clock);
    rpc.handle(NODE_CLIENTS, ({ search }) => this.local.list(self.nodeId, search));
    rpc.handle(NODE_TOP_CLIENTS, () => ({
      clients: this.local.measure().heaviest(self.nodeId),
    }));
    health.onSample(() => void this.local.measure());
  }

  top(): Promise<TopClients> {
    this.#top ??= this.#askAll(NODE_TOP_CLIENTS, null)
      .then(({ lists, missingNodes }) => ({
        clients: heaviestFirst(sumByClient(lists.flatMap(({ clients }) => clients))).flatMap(
          ({ parts }) => parts,
        ),
        missingNodes,
      }))
      .finally(() => (this.#top = null));
    return this.#top;
  }

  /** @throws {WalrusError} MALFORMED, OVERLOADED */
  async list(search: string): Promise<ConnectedClients> {
    if (search.length > SEARCH_LENGTH_MAX)
      throw new WalrusError(
        'MALFORMED',
        `The search is longer than ${SEARCH_LENGTH_MAX} characters`,
      );
    const running = this.#collections.get(search);
    if (running !== undefined) return await running;
    if (this.#collections.size >= COLLECTION_COUNT_MAX)
      throw new WalrusError('OVERLOADED', 'Too many searches for clients are running: try again');
    const collection = this.#collect(search).finally(() => this.#collections.delete(search));
    this.#collections.set(search, collection);
    return await collection;
  }

  async #collect(search: string): Promise<ConnectedClients> {
    const { lists, missingNodes } = await this.#askAll(NODE_CLIENTS, { search });
    return { ...mergeClients(lists), missingNodes };
  }

  async #askAll<Request, List>(
    api: Api<Request, List>,
    request: Request,
  ): Promise<{ lists: List[] } & Pick<ConnectedClients, 'missingNodes'>> {
    const { session, self, rpc } = this.#context;
    const lists: List[] = [];
    const members = [...clusterView(this.#context, 'Memory').members.values()];
    const failures = members.map(async ({ record: { nodeId, peerAddress }, isAlive }) => {
      if (!isAlive && session.isFresh && nodeId !== self.nodeId)
        return [{ nodeId, reason: 'it is down' }];
      try {
        lists.push(await rpc.call(peerAddress, api, request, TIMEOUT_MS));
        return [];
      } catch (error) {
        if (!isWalrusError(error)) throw error;
        return [{ nodeId, reason: 'it does not respond' }];
      }
    });
    const missingNodes = (await Promise.all(failures)).flat();
    return { lists, missingNodes };
  }
}
