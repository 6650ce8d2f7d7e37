/** What the clients of this node have asked of it in the last complete interval. */
import { KIB } from '../../../base/units.ts';
import type { HeaviestUser } from '../../../protocol/admin/eventLoop.ts';
import type { ClientLoad } from '../../../protocol/client/topClients.ts';

export const USAGE_INTERVAL_MS = 10_000;
/** For one interval. Further clients are left out. */
const CLIENT_COUNT_MAX = 20_000;
const LISTED_COUNT_MAX = 20;
/** A request takes about as long as serving this many bytes. */
const REQUEST_COST = 16 * KIB;

type Who = Pick<ClientLoad, 'user' | 'clientId' | 'address'>;
type Rate = HeaviestUser['rate'];
type Amounts = Record<Rate, number>;
const RATES = ['produceBytesPerSecond', 'consumeBytesPerSecond', 'requestsPerSecond'] as const;

export class ClientUsage {
  /** The totals of the interval in progress. */
  readonly #current = new Map<string, Who & Amounts>();
  /** The rates of the one before. */
  #last: (Who & Amounts)[] = [];
  #sinceMs: number;

  constructor(nowMs: number) {
    this.#sinceMs = nowMs;
  }

  isDue(nowMs: number): boolean {
    return nowMs - this.#sinceMs >= USAGE_INTERVAL_MS;
  }

  add({ user, clientId, address }: Who, amounts: Amounts): void {
    const key = JSON.stringify([user, clientId, address]);
    const known = this.#current.get(key);
    if (known !== undefined) for (const rate of RATES) known[rate] += amounts[rate];
    else if (this.#current.size < CLIENT_COUNT_MAX)
      this.#current.set(key, { user, clientId, address, ...amounts });
  }

  endInterval(nowMs: number): void {
    const seconds = (nowMs - this.#sinceMs) / 1000;
    this.#last = [...this.#current.values()];
    for (const client of this.#last) for (const rate of RATES) client[rate] /= seconds;
    this.#current.clear();
    this.#sinceMs = nowMs;
  }

  heaviest(nodeId: ClientLoad['nodeId']): ClientLoad[] {
    return heaviestFirst(this.#last)
      .slice(0, LISTED_COUNT_MAX)
      .map((client) => {
        const rounded = { nodeId, ...client };
        for (const rate of RATES) rounded[rate] = Math.round(client[rate]);
        return rounded;
      });
  }

  /** The user and the rate that cost this node most. */
  heaviestUser(): HeaviestUser | undefined {
    const total = this.#last.reduce((sum, client) => sum + totalCostOf(client), 0);
    let heaviest: HeaviestUser | undefined;
    for (const [user, clients] of Map.groupBy(this.#last, (client) => client.user)) {
      for (const rate of RATES) {
        const perSecond = clients.reduce((sum, client) => sum + client[rate], 0);
        const share = costOf(rate, perSecond) / total;
        if (share > (heaviest?.share ?? 0))
          heaviest = { user, rate, perSecond, share, client: heaviestId(clients, rate) };
      }
    }
    return heaviest;
  }
}

/** Sorts by an estimate of the time that each takes. */
export function heaviestFirst<Client extends Amounts>(clients: readonly Client[]): Client[] {
  return clients.toSorted((a, b) => totalCostOf(b) - totalCostOf(a));
}

function heaviestId(clients: readonly (Who & Amounts)[], rate: Rate): HeaviestUser['client'] {
  let heaviest = { id: '', perSecond: 0 };
  for (const [id, same] of Map.groupBy(clients, ({ clientId }) => clientId)) {
    const perSecond = same.reduce((sum, client) => sum + client[rate], 0);
    if (perSecond > heaviest.perSecond) heaviest = { id, perSecond };
  }
  return heaviest;
}

function totalCostOf(amounts: Amounts): number {
  return RATES.reduce((sum, rate) => sum + costOf(rate, amounts[rate]), 0);
}

function costOf(rate: Rate, amount: number): number {
  return rate === 'requestsPerSecond' ? REQUEST_COST * amount : amount;
}
