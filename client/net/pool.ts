/**
 * The connections to the nodes of a cluster, one per address, and requests that any node can serve.
 * These go to the node that answered last, and if that fails to the next one, with a jittered
 * back-off between rounds.
 */
import { sleep } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { lastingFailure, leavesDoubt, toldAtEnd } from '../../base/scheduling/lastingFailure.ts';
import { between, pick } from '../../base/system/random.ts';
import type { NodeId } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { AnyApi, Api } from '../../protocol/client/codec.ts';
import { Connection, THROTTLED_MS_MAX } from './connection.ts';
import { OwnCluster } from './ownCluster.ts';
import { SideConnection } from './sideConnection.ts';
import { lacksCredentials } from './tokenAuthenticator.ts';
import type { Credentials } from './credentials.ts';
import type { ClientWorld } from '../world.ts';
import { backOffMs } from '../world.ts';
import type { AbortOptions } from '../abort.ts';

/** How much longer than the time in a request a node may take to answer. */
export const ANSWER_EXTRA_MS = 2000;
/** The shortest time that a node gets to answer before another one is asked. */
const SHORT_ATTEMPT_MS = 2000;
/** When a node has not answered a request for metadata by then, another one is asked as well. */
const SECOND_NODE_MS = 500;
const HEDGED: ReadonlySet<number> = new Set([APIS.Metadata.apiKey, APIS.DescribeCluster.apiKey]);
/** How long a node that has refused the password is not asked again. */
const REFUSED_MS = 5000;
/** How long other nodes are preferred to one that was silent or unwell. */
const AVOID_MS = 10_000;
const READ_NAMES = [
  'Metadata',
  'ListOffsets',
  'StableOffset',
  'FetchPositions',
  'ListGroups',
  'DescribeTopic',
  'DescribeGroup',
  'DescribeSettings',
] as const;
/** Requests that change nothing. */
const READS: ReadonlySet<number> = new Set(READ_NAMES.map((name) => APIS[name].apiKey));
/** How many addresses are remembered in addition to the given ones. */
const LEARNED_ADDRESS_COUNT_MAX = 1000;

export interface PoolOptions {
  /** `host:port` of any nodes of the cluster; at least one. */
  readonly addresses: readonly string[];
  readonly clientName: string;
  readonly credentials?: Credentials | undefined;
  readonly connectTimeoutMs: number;
  /** How long to try a request while no node has ever answered. */
  readonly firstContactMs: number;
}

/** The state of an address. */
interface Node {
  connection: Connection | null;
  failures: number;
  retryAtMs: number;
  /** The last attempt has failed because of TLS. */
  isInsecure: boolean;
  /** The node has refused the password. Until then, requests get the same answer. */
  refusedUntilMs: number;
}

/**
 * Ranks addresses, the best one first: one with an open connection, then those that did not fail,
 * then the one whose failure is longest ago.
 */
function rankOf({ connection, retryAtMs }: Node): number {
  return connection?.isOpen === true ? -1 : retryAtMs;
}

function nodeIdOf(node: Node | undefined): NodeId | undefined {
  return node?.connection?.node?.nodeId;
}

export class ConnectionPool {
  readonly #world: ClientWorld;
  readonly #options: PoolOptions;
  readonly #nodes = new Map<string, Node>();
  readonly #sides = new WeakMap<Connection, SideConnection>();
  /** Addresses that `lookUpNames` has not seen yet. */
  readonly #toLookUp: string[] = [];
  readonly #cluster: OwnCluster;
  #maxBatchBytes = Infinity;
  /** The largest request that the topic of any producer allows. */
  topicFrameBytes = 0;
  #preferred: string;
  #isClosed = false;

  constructor(world: ClientWorld, options: PoolOptions) {
    this.#world = world;
    this.#options = options;
    this.#cluster = new OwnCluster(options.addresses);
    if (options.addresses.length === 0) {
      throw new WalrusError('INVALID_CONFIG', 'Cannot connect: give the address of a node');
    }
    for (const address of options.addresses) this.#node(address);
    const first = between(world.random, 0, options.addresses.length - 1);
    this.#preferred = options.addresses[first] as string;
  }

  /**
   * The largest batch that connected nodes accept, in bytes; Infinity before the first one has
   * reported its limit.
   */
  get maxBatchBytes(): number {
    return this.#maxBatchBytes;
  }

  /** null until a node has responded. */
  get clusterId(): string | null {
    return this.#cluster.id;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get clientName(): string {
    return this.#options.clientName;
  }

  /** Remembers the addresses of the nodes in the metadata. */
  learn(addresses: readonly string[]): void {
    for (const address of addresses) {
      if (this.#nodes.size < LEARNED_ADDRESS_COUNT_MAX) this.#node(address);
    }
  }

  /**
   * Has the names of all nodes looked up, once each. When one of them is needed because a host has
   * died, a name server may have died with it.
   */
  lookUpNames(): void {
    for (const address of this.#toLookUp.splice(0)) this.#world.lookUp?.(address);
  }

  /** Whether the last attempt at an address has just failed, or its node is avoided. */
  isResting(address: string): boolean {
    const node = this.#nodes.get(address);
    return node !== undefined && node.retryAtMs > this.#world.clock.monotonicMs();
  }

  /** The connection to a node. Opens it if there is none. */
  to(address: string): Connection {
    if (this.#isClosed) throw closed();
    const node = this.#node(address);
    const { connection } = node;
    const isRefused = node.refusedUntilMs > this.#world.clock.monotonicMs();
    if (connection !== null && (isRefused || !connection.isClosed)) return connection;
    return (node.connection = this.#open(address, node));
  }

  /** For requests that must not wait behind a connection's transfers. It ends with that one. */
  sideOf(main: Connection): SideConnection {
    return this.#sides.getOrInsertComputed(
      main,
      () => new SideConnection(this.#world.clock, main, () => this.#openSide(main.address)),
    );
  }

  #openSide(address: string): Connection {
    const { clientName, connectTimeoutMs, credentials } = this.#options;
    return new Connection(this.#world, {
      address,
      clientName,
      connectTimeoutMs,
      credentials,
      objection: ({ clusterId }) => this.#cluster.objectionTo(address, clusterId),
      onOpen: () => undefined,
      onClosed: () => undefined,
    });
  }

  /**
   * A connection to some node: an open one, otherwise one to the address whose failure is longest
   * ago.
   */
  any(): Connection {
    let best = this.#preferred;
    let bestRank = rankOf(this.#node(best));
    for (const [address, node] of this.#nodes) {
      const rank = rankOf(node);
      if (rank < bestRank) {
        best = address;
        bestRank = rank;
      }
    }
    this.#preferred = best;
    return this.to(best);
  }

  /**
   * A connection to a node other than the given one, unless there is just one: an open connection
   * if possible. null if the others have just failed. Two addresses may lead to the same node, if
   * one is that of a Service.
   */
  besides(address: string): Connection | null {
    const isAlone = this.#nodes.size === 1;
    const given = nodeIdOf(this.#nodes.get(address));
    let best: string | null = null;
    let bestRank = isAlone ? Infinity : this.#world.clock.monotonicMs();
    for (const [other, node] of this.#nodes) {
      const rank = rankOf(node);
      const isSame = other === address || (given !== undefined && nodeIdOf(node) === given);
      if ((isAlone || !isSame) && rank < bestRank) {
        best = other;
        bestRank = rank;
      }
    }
    return best === null ? null : this.to(best);
  }

  /**
   * Asks any node, and others if it fails, until the time is over.
   * @param retry - Returns the request for the next attempt after a retriable failure; null to give
   *   up.
   */
  async call<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
    options: AbortOptions & {
      readonly timeoutMs: number;
      /** Whether the time also ends while a slow link is moving bytes. */
      readonly isStrict?: boolean;
      retry?(error: WalrusError): Request | null;
    },
  ): Promise<Response> {
    const { clock } = this.#world;
    const startMs = clock.monotonicMs();
    const deadlineMs = startMs + options.timeoutMs;
    let current = request;
    let failure: WalrusError | null = null;
    let isInDoubt = false;
    for (let failures = 1; ; failures += 1) {
      const connection = this.#anyUnlessAborted(options);
      try {
        return await this.#attempt(connection, api, {
          request: current,
          deadlineMs,
          isStrict: options.isStrict === true,
        });
      } catch (error) {
        if (!isWalrusError(error) || !error.retriable || this.#isRetryUseless) throw error;
        const isSilent = isSilence(error, api, connection);
        failure = this.#toTell(failure, error, isSilent);
        if (!isSilent) isInDoubt ||= leavesDoubt(error);
        const next = options.retry === undefined ? current : options.retry(error);
        const waitMs = backOffMs(this.#world, failures);
        const untilMs = Math.min(deadlineMs, startMs + this.#contactMs);
        if (next === null || clock.monotonicMs() + waitMs >= untilMs) {
          throw toldAtEnd(failure, isInDoubt);
        }
        current = next;
        if (error.code !== 'CONNECTION_FAILED') this.#turnFrom(connection.address);
        await sleep(this.#world.clock, waitMs);
      }
    }
  }

  #anyUnlessAborted({ signal }: AbortOptions): Connection {
    signal?.throwIfAborted();
    return this.any();
  }

  /**
   * A host without power closes no connection, and writers wait until the metadata names a new
   * leader. So the question for it does not wait for one node's timeout: the first answer counts.
   */
  #attempt<Request, Response>(
    connection: Connection,
    api: Api<Request, Response>,
    attempt: { readonly request: Request; readonly deadlineMs: number; readonly isStrict: boolean },
  ): Promise<Response> {
    const { request, deadlineMs, isStrict } = attempt;
    const timeoutMs = this.#attemptMs(api, deadlineMs);
    const first = connection.request(api, request, timeoutMs, isStrict ? { deadlineMs } : {});
    if (!HEDGED.has(api.apiKey) || this.#nodes.size === 1) return first;
    return new Promise((resolve, reject) => {
      const timer = this.#world.clock.setTimer(SECOND_NODE_MS, () => {
        const other = this.#isClosed ? null : this.besides(connection.address);
        other?.request(api, request, timeoutMs).then(
          (answer) => {
            this.#preferred = other.address;
            resolve(answer);
          },
          () => undefined, // the outcome is that of the first node
        );
      });
      void first.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  /**
   * Whether the client is closed, or TLS fails with every node and has never succeeded: then the
   * settings are wrong, and nobody should wait for that message. Later, certificates may be renewed
   * in time.
   */
  get #isRetryUseless(): boolean {
    if (this.#isClosed) return true;
    return this.#cluster.id === null && [...this.#nodes.values()].every((node) => node.isInsecure);
  }

  /** How long to look for a cluster. */
  get #contactMs(): number {
    return this.#cluster.id === null ? this.#options.firstContactMs : Infinity;
  }

  /** Which of two successive failures to report: a node's answer says more than silence. */
  #toTell(before: WalrusError | null, error: WalrusError, isSilent: boolean): WalrusError {
    if (!isSilent) return lastingFailure(before, error);
    if (before !== null) return before;
    if (error.code !== 'CONNECTION_FAILED' || this.#nodes.size === 1 || lacksCredentials(error))
      return error;
    const addresses = [...this.#nodes.keys()].join(', ');
    const message = `None of the nodes responds (${addresses}): ${error.message}`;
    return new WalrusError(error.code, message, { details: { addresses }, cause: error });
  }

  /**
   * If there are other nodes, one that hangs does not get all of the time, but half of what is
   * left. For requests that every node answers at once, it gets only a short time.
   * A single address may be that of a Service, where a new connection leads to another node. So
   * requests that change nothing are tried again there, too.
   */
  #attemptMs({ apiKey }: AnyApi, deadlineMs: number): number {
    const leftMs = Math.max(1, deadlineMs - this.#world.clock.monotonicMs());
    const isAlone = this.#nodes.size === 1;
    if ((isAlone && !READS.has(apiKey)) || leftMs <= SHORT_ATTEMPT_MS) return leftMs;
    if (!isAlone && apiKey === APIS.Metadata.apiKey) return SHORT_ATTEMPT_MS;
    return Math.max(SHORT_ATTEMPT_MS, leftMs / 2);
  }

  /** Closes all connections. Every request fails. */
  close(): void {
    this.#isClosed = true;
    for (const { connection } of this.#nodes.values()) connection?.close();
  }

  /** If there are other nodes, one that cannot help now is not asked again at once. */
  #turnFrom(address: string): void {
    const addresses = [...this.#nodes.keys()];
    const next = addresses[(addresses.indexOf(address) + 1) % addresses.length] ?? address;
    if (!this.isResting(next)) this.#preferred = next;
  }

  #node(address: string): Node {
    let node = this.#nodes.get(address);
    if (node === undefined) {
      node = { connection: null, failures: 0, retryAtMs: 0, isInsecure: false, refusedUntilMs: 0 };
      this.#nodes.set(address, node);
      this.#toLookUp.push(address);
    }
    return node;
  }

  #open(address: string, node: Node): Connection {
    const { clientName, connectTimeoutMs, credentials } = this.#options;
    const connection = new Connection(this.#world, {
      address,
      clientName,
      connectTimeoutMs,
      credentials,
      topicFrameBytes: () => this.topicFrameBytes,
      objection: ({ clusterId }) => this.#cluster.objectionTo(address, clusterId),
      onOpen: ({ clusterId, maxBatchBytes }) => {
        // Only current connections count, since a node restarts to raise its limit.
        const limits = [...this.#nodes.values()].flatMap(
          (each) => each.connection?.node?.maxBatchBytes ?? [],
        );
        this.#maxBatchBytes = Math.min(maxBatchBytes, ...limits);
        node.failures = 0;
        node.retryAtMs = 0;
        this.#cluster.noteOpen(clusterId);
      },
      onClosed: ({ code }) => {
        this.#sides.get(connection)?.close();
        node.isInsecure = code === 'TLS_FAILED';
        // A closed connection answers with the reason.
        if (code === 'AUTHENTICATION_FAILED') {
          node.refusedUntilMs = this.#world.clock.monotonicMs() + REFUSED_MS;
        } else node.connection = null;
        node.failures += 1;
        node.retryAtMs = this.#world.clock.monotonicMs() + backOffMs(this.#world, node.failures);
      },
      onSilent: () => this.#avoid(connection),
      onUnwell: () => this.#leave(connection),
    });
    return connection;
  }

  /**
   * Leaves an unwell node once another reports that it is well. Until then, this one may be the
   * last with the records, or the only one that this client can reach.
   */
  #leave(unwell: Connection): void {
    const others = [...this.#nodes].filter(
      ([address, node]) => nodeIdOf(node) !== unwell.node?.nodeId && !this.isResting(address),
    );
    if (others.length === 0) return;
    const [address] = pick(this.#world.random, others);
    this.to(address)
      .request(APIS.Ping, {}, THROTTLED_MS_MAX)
      .then(
        ({ isUnwell }) => {
          if (isUnwell) return;
          this.#preferred = address;
          this.#avoid(unwell);
        },
        () => undefined, // its next report leads to another attempt
      );
  }

  /** Fails what waits for a node, through any of its addresses, so that it is retried elsewhere. */
  #avoid(connection: Connection): void {
    for (const [address, node] of this.#nodes) {
      if (address !== connection.address && nodeIdOf(node) !== connection.node?.nodeId) continue;
      const message = `The connection with ${address} was closed: the node is unwell`;
      node.connection?.close(
        new WalrusError('CONNECTION_FAILED', message, { details: { address } }),
      );
      node.retryAtMs = this.#world.clock.monotonicMs() + AVOID_MS;
    }
  }
}

/** Whether no node has answered, and nothing can have changed. */
function isSilence({ code }: WalrusError, api: AnyApi, { node }: Connection): boolean {
  if (code === 'CONNECTION_FAILED') return node === null || READS.has(api.apiKey);
  return code === 'TIMED_OUT' && READS.has(api.apiKey);
}

/** The error for calls after the client or a producer was closed. */
export function closed(what: 'client' | 'producer' = 'client'): WalrusError {
  return new WalrusError('SHUTTING_DOWN', `The ${what} is closed`);
}
