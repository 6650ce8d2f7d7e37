/** The clients of this node. Front ends report their connections, and HTTP its requests. */
import type { Clock } from '../../../base/system/clock.ts';
import type { NodeId } from '../../../base/units.ts';
import type { ConnectedClient, ConnectedClients } from '../../../protocol/client/listClients.ts';
import type { Principal } from '../../security/principal.ts';
import { ClientUsage } from './clientUsage.ts';

/** For one list, and for the HTTP clients that a node remembers. */
export const CLIENT_COUNT_MAX = 1000;
/** An HTTP client has a user only during a request, so it stays listed this long after one. */
export const LINGER_MS = 60_000;

type ClientList = Omit<ConnectedClients, 'missingNodes'>;
type Identity = Pick<ConnectedClient, 'user' | 'address' | 'protocol' | 'clientId' | 'software'>;

interface Recent {
  readonly identity: Identity;
  readonly sinceMs: number;
  readonly untilMs: number;
}

export class LocalClients {
  readonly #clock: Clock;
  readonly #open = new Map<Principal, { readonly protocol: string; readonly sinceMs: number }>();
  /** The least recently used first. */
  readonly #recent = new Map<string, Recent>();
  readonly #usage: ClientUsage;
  #truncatedUntilMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#usage = new ClientUsage(clock.monotonicMs());
  }

  /** Ends the interval of the measurement if it is due. */
  measure(): ClientUsage {
    const nowMs = this.#clock.monotonicMs();
    if (this.#usage.isDue(nowMs)) {
      for (const [principal, { protocol }] of this.#open) this.#count(principal, protocol);
      this.#usage.endInterval(nowMs);
    }
    return this.#usage;
  }

  #count(principal: Principal, protocol: string): void {
    const amounts = principal.quota.takeUsed();
    if (amounts !== null) this.#usage.add(identityOf(principal, protocol), amounts);
  }

  opened(principal: Principal, protocol: string): void {
    this.#open.set(principal, { protocol, sinceMs: this.#clock.monotonicMs() });
  }

  /** Ignores a principal that was never reported. */
  closed(principal: Principal): void {
    const open = this.#open.get(principal);
    this.#open.delete(principal);
    if (open !== undefined) this.#count(principal, open.protocol);
    if (open?.protocol !== 'http') return;
    const identity = identityOf(principal, open.protocol);
    const key = keyOf(identity);
    const known = this.#recent.get(key);
    const { sinceMs } = known !== undefined && known.untilMs > open.sinceMs ? known : open;
    this.#recent.delete(key);
    this.#recent.set(key, { identity, sinceMs, untilMs: this.#clock.monotonicMs() + LINGER_MS });
    if (this.#recent.size <= CLIENT_COUNT_MAX) return;
    const [oldest = ''] = this.#recent.keys();
    this.#truncatedUntilMs = this.#recent.get(oldest)?.untilMs ?? 0;
    this.#recent.delete(oldest);
  }

  /** @param search - A part of a user, address, protocol, client id or software, in any case. */
  list(nodeId: NodeId, search: string): ClientList {
    const nowMs = this.#clock.monotonicMs();
    const wanted = search.toLowerCase();
    const clients: ConnectedClient[] = [];
    const add = (identity: Identity, sinceMs: number, connections: number): void => {
      if (!Object.values(identity).some((text) => text.toLowerCase().includes(wanted))) return;
      clients.push({
        ...identity,
        connections,
        connectedMs: Math.round(nowMs - sinceMs),
        nodeIds: [nodeId],
      });
    };
    for (const [principal, { protocol, sinceMs }] of this.#open)
      add(identityOf(principal, protocol), sinceMs, 1);
    for (const { identity, sinceMs, untilMs } of this.#recent.values())
      if (untilMs > nowMs) add(identity, sinceMs, 0);
    return mergeClients([{ clients, isTruncated: this.#truncatedUntilMs > nowMs }]);
  }
}

/** Adds up the entries of each client, and keeps the clients with the most connections. */
export function mergeClients(lists: readonly ClientList[]): ClientList {
  const merged = [
    ...Map.groupBy(
      lists.flatMap(({ clients }) => clients),
      keyOf,
    ),
  ]
    .map(([key, same]) => ({ key, client: same.reduce(sumOf) }))
    .sort((a, b) => b.client.connections - a.client.connections || (a.key < b.key ? -1 : 1));
  return {
    clients: merged.slice(0, CLIENT_COUNT_MAX).map(({ client }) => client),
    isTruncated: merged.length > CLIENT_COUNT_MAX || lists.some(({ isTruncated }) => isTruncated),
  };
}

function sumOf(one: ConnectedClient, other: ConnectedClient): ConnectedClient {
  return {
    ...one,
    connections: one.connections + other.connections,
    connectedMs: Math.max(one.connectedMs, other.connectedMs),
    nodeIds: [...new Set([...one.nodeIds, ...other.nodeIds])].sort((a, b) => a - b),
  };
}

function identityOf({ caller, client }: Principal, protocol: string): Identity {
  const address = caller.address.replace(/^::ffff:(?=\d+\.)|:\d+$/g, '');
  return { user: caller.user, address, protocol, clientId: client.id, software: client.software };
}

function keyOf({ user, address, protocol, clientId, software }: Identity): string {
  return JSON.stringify([user, address, protocol, clientId, software]);
}
