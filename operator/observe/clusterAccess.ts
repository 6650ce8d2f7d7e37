/**
 * How the operator reaches the nodes of each cluster: with TLS or without, which authorities it
 * trusts there, and as whom. Kept apart from everything that is compared, logged or written down.
 */
import { OPERATOR_USER } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { serverNameOf } from '../desired/security.ts';
import type { ClusterKeys } from './security.ts';
import type { PodView } from './types.ts';

interface Trust {
  /** In PEM. */
  readonly ca: string;
  /** The name in the certificates: pods are reached by their addresses. */
  readonly serverName: string;
}

/** For the http port of a node. */
export interface AdminAccess {
  /** null: HTTP. */
  readonly tls: Trust | null;
  /** '' if the cluster has none. */
  readonly token: string;
}

/** For the client ports of a cluster. */
export interface ClientAccess {
  readonly tls: Trust | null;
  /** null: as the environment of the operator says. */
  readonly credentials: { readonly user: string; readonly password: string } | null;
}

const PLAIN: AdminAccess = { tls: null, token: '' };

interface Known {
  readonly addresses: readonly string[];
  readonly client: ClientAccess;
  readonly token: string;
}

export class ClusterAccess {
  /** By the address of a pod. */
  readonly #nodes = new Map<string, AdminAccess>();
  /** By `namespace/name`. */
  readonly #clusters = new Map<string, Known>();

  /** What a pass has found out. Its requests follow. */
  note(cluster: WalrusCluster, pods: readonly PodView[], keys: ClusterKeys): void {
    this.forget(keyOf(cluster));
    const { ca, token, password } = keys;
    const trust = { ca, serverName: serverNameOf(cluster) };
    const running = pods.flatMap(({ ip, tls }) => (ip === null ? [] : [{ ip, tls }]));
    for (const { ip, tls } of running) {
      this.#nodes.set(ip, { tls: tls.http === 'Disabled' ? null : trust, token });
    }
    // A client learns the addresses of all nodes, and speaks to all of them in the same way.
    const hasTls = ca !== '' && running.every(({ tls }) => tls.clients !== 'Disabled');
    const credentials = password === '' ? null : { user: OPERATOR_USER, password };
    this.#clusters.set(keyOf(cluster), {
      addresses: running.map(({ ip }) => ip),
      client: { tls: hasTls ? trust : null, credentials },
      token,
    });
  }

  /** @param key - `namespace/name` */
  forget(key: string): void {
    for (const address of this.#clusters.get(key)?.addresses ?? []) this.#nodes.delete(address);
    this.#clusters.delete(key);
  }

  /** @param host - The address of a pod. */
  node(host: string): AdminAccess {
    return this.#nodes.get(host) ?? PLAIN;
  }

  /** @returns '' until a pass has found it. */
  adminToken(cluster: WalrusCluster): string {
    return this.#clusters.get(keyOf(cluster))?.token ?? '';
  }

  /** @returns null until a pass has found it out. */
  clients(cluster: WalrusCluster): ClientAccess | null {
    return this.#clusters.get(keyOf(cluster))?.client ?? null;
  }
}

function keyOf({ metadata: { namespace, name } }: WalrusCluster): string {
  return `${namespace}/${name}`;
}
