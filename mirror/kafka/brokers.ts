/**
 * The brokers of a source, and a pool of connections to each. A broker serves a connection's
 * requests in order, so each caller borrows a connection for itself. A connection whose SASL
 * session is about to expire is replaced.
 */
import { parseAddress } from '../../base/net/address.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { ClientWorld } from '../../client/world.ts';
import { BrokerConnection } from './brokerConnection.ts';
import type { Throttle } from './brokerConnection.ts';
import type { Received } from './requests.ts';
import { authenticate } from './sasl.ts';
import type { SourceSasl } from './sasl.ts';

/** For each broker: so many for fetches, and as many for other requests. */
const CONNECTIONS_MAX = 128;
/** Load balancers silently drop connections that are idle for a few minutes. */
const IDLE_MS_MAX = 120_000;
/** No request starts after this share of a SASL session. */
const SESSION_SHARE = 0.8;
/** How many brokers one call tries. The next call begins with the others. */
const BROKERS_TRIED_MAX = 5;
/** The Metadata of Kafka 2.4. Earlier brokers give stale leader epochs during a reassignment. */
const RELIABLE_EPOCHS_VERSION = 9;

export interface KafkaSourceOptions {
  /** The bootstrap brokers, as `host:port`. TLS belongs to the world's network. */
  readonly addresses: readonly string[];
  /** Read for each new connection. */
  readonly sasl?: SourceSasl | undefined;
  readonly clientId?: string | undefined;
}

type Work<T> = (connection: BrokerConnection) => Promise<T>;
/** Fetches have their own quota, whose throttle must not delay other requests. */
export type Purpose = 'fetch' | 'control';

interface Pooled {
  readonly connection: BrokerConnection;
  expiresAtMs: number;
  /** Infinity while it is borrowed. */
  idleSinceMs: number;
}

interface Pool {
  readonly members: Set<Pooled>;
  readonly throttle: Throttle;
}

export class Brokers {
  readonly #world: ClientWorld;
  readonly #options: KafkaSourceOptions;
  readonly #pools = new Map<string, Pool>();
  #addresses: ReadonlyMap<number, string> = new Map();
  #clusterId: string | null = null;
  /** Where `any` begins. It stays with a broker that works, so that metadata rarely goes back. */
  #preferred = 0;
  #isClosed = false;

  constructor(world: ClientWorld, options: KafkaSourceOptions) {
    this.#world = world;
    this.#options = options;
  }

  /** Describes these topics, or all for null, and notes where the brokers are. */
  metadata(names: readonly string[] | null): Promise<Received<'Metadata'>> {
    return this.any(async (connection) => {
      const response = await connection.call('Metadata', {
        topics: names?.map((name) => ({ name })) ?? null,
      });
      // A broker that has just started knows no topics either, which would look like deletions.
      if (response.brokers.length === 0)
        throw new WalrusError('METADATA_UNAVAILABLE', 'The source lists no brokers');
      this.#addresses = new Map(response.brokers.map((each) => [each.nodeId, addressOf(each)]));
      const hasEpochs = connection.versionOf('Metadata') >= RELIABLE_EPOCHS_VERSION;
      return hasEpochs ? response : withoutEpochs(response);
    });
  }

  /** Runs `work` with the first broker that responds. */
  async any<T>(work: Work<T>): Promise<T> {
    const addresses = [
      ...new Set([...this.#options.addresses, ...[...this.#addresses.values()].sort()]),
    ];
    const first = this.#preferred;
    let failure: WalrusError | undefined;
    for (let i = 0; i < Math.min(addresses.length, BROKERS_TRIED_MAX); i += 1) {
      const index = (first + i) % addresses.length;
      try {
        return await this.#borrow(addresses[index] ?? '', 'control', work);
      } catch (error) {
        if (!isWalrusError(error)) throw error;
        if (failure === undefined || !error.retriable) failure = error;
        this.#preferred = index + 1;
      }
    }
    throw failure ?? new WalrusError('INVALID_CONFIG', 'The source needs the address of a broker');
  }

  /** Runs `work` with one broker. */
  async at<T>(brokerId: number, work: Work<T>, purpose: Purpose = 'control'): Promise<T> {
    if (!this.#addresses.has(brokerId)) await this.metadata([]);
    const address = this.#addresses.get(brokerId);
    if (address === undefined)
      throw new WalrusError('CONNECTION_FAILED', `Broker ${brokerId} of the source is offline`);
    return this.#borrow(address, purpose, work);
  }

  close(): void {
    this.#isClosed = true;
    for (const { members } of this.#pools.values())
      for (const { connection } of members) connection.close();
    this.#pools.clear();
  }

  async #borrow<T>(address: string, purpose: Purpose, work: Work<T>): Promise<T> {
    if (this.#isClosed) throw new WalrusError('SHUTTING_DOWN', 'The source is closed');
    this.#dropStale();
    const key = `${purpose} ${address}`;
    const pool = this.#pools.getOrInsertComputed(key, () => ({
      members: new Set<Pooled>(),
      throttle: { untilMs: -Infinity },
    }));
    const idle = [...pool.members].find(({ idleSinceMs }) => idleSinceMs !== Infinity);
    const pooled = idle ?? this.#connect(address, pool);
    pooled.idleSinceMs = Infinity;
    try {
      if (idle === undefined) await this.#greet(pooled, address);
      return await work(pooled.connection);
    } catch (error) {
      pooled.connection.close();
      // If the broker's host is gone, each idle connection would cost another timeout.
      for (const each of pool.members) if (each.idleSinceMs !== Infinity) each.connection.close();
      throw error;
    } finally {
      pooled.idleSinceMs = this.#world.clock.monotonicMs();
    }
  }

  #dropStale(): void {
    const nowMs = this.#world.clock.monotonicMs();
    for (const [key, { members, throttle }] of this.#pools) {
      const sendsAtMs = Math.max(nowMs, throttle.untilMs);
      for (const pooled of members) {
        const { connection, idleSinceMs, expiresAtMs } = pooled;
        if (idleSinceMs === Infinity) continue;
        if (sendsAtMs >= Math.min(expiresAtMs, idleSinceMs + IDLE_MS_MAX)) connection.close();
        if (connection.isClosed) members.delete(pooled);
      }
      if (members.size === 0 && sendsAtMs === nowMs) this.#pools.delete(key);
    }
  }

  #connect(address: string, { members, throttle }: Pool): Pooled {
    if (members.size >= CONNECTIONS_MAX) {
      throw new WalrusError(
        'OVERLOADED',
        `${CONNECTIONS_MAX} requests already wait for the source at ${address}`,
      );
    }
    const { clientId = 'walrus-mirror' } = this.#options;
    const connection = new BrokerConnection(this.#world, { address, clientId, throttle });
    const pooled = { connection, expiresAtMs: Infinity, idleSinceMs: Infinity };
    members.add(pooled);
    return pooled;
  }

  async #greet(pooled: Pooled, address: string): Promise<void> {
    const { connection } = pooled;
    const { sasl } = this.#options;
    await connection.negotiate();
    const startMs = this.#world.clock.monotonicMs();
    const lifetimeMs = sasl === undefined ? 0 : await authenticate(this.#world, connection, sasl);
    if (lifetimeMs > 0) pooled.expiresAtMs = startMs + SESSION_SHARE * lifetimeMs;
    const { clusterId } = await connection
      .call('Metadata', { topics: [] })
      .catch((cause: unknown) => {
        if (sasl !== undefined || !isWalrusError(cause, 'CONNECTION_FAILED')) throw cause;
        const advice = 'If it requires SASL, set security.protocol to SASL_SSL or SASL_PLAINTEXT';
        throw new WalrusError('CONNECTION_FAILED', `${cause.message}. ${advice}`, { cause });
      });
    if (clusterId === null || clusterId === '') {
      throw new WalrusError('METADATA_UNAVAILABLE', `The source at ${address} has no cluster id`);
    }
    this.#clusterId ??= clusterId;
    if (clusterId === this.#clusterId) return;
    const message = `The broker at ${address} belongs to cluster ${clusterId}, but the source is cluster ${this.#clusterId}`;
    throw new WalrusError('WRONG_CLUSTER', message, { details: { clusterId } });
  }
}

/** A leader would fence every request that names a stale epoch. It does not check -1. */
function withoutEpochs(response: Received<'Metadata'>): Received<'Metadata'> {
  const topics = response.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((each) => ({ ...each, leaderEpoch: -1 })),
  }));
  return { ...response, topics };
}

function addressOf({ nodeId, host, port }: Received<'Metadata'>['brokers'][number]): string {
  const address = /^[^[].*:/.test(host) ? `[${host}]:${port}` : `${host}:${port}`;
  if (parseAddress(address) !== undefined) return address;
  throw new WalrusError(
    'MALFORMED',
    `Broker ${nodeId} of the source advertises an invalid address`,
  );
}
