/**
 * Serves the clients of one node on the connections that it is given, in every protocol of the
 * client port, and other nodes that forward requests of their clients. This file only puts the
 * parts together; every concern has its own file.
 */
import type { WalrusError } from '../../base/errors.ts';
import { WorkTurns } from '../../base/scheduling/workTurns.ts';
import type { ByteStream, StreamHandlers } from '../../base/system/network.ts';
import type { ClientProtocol, TopicMetricsSource } from '../metrics/metrics.ts';
import { EVENT_LOOP } from '../../protocol/peer/eventLoop.ts';
import type { EventLoopLoad } from '../metrics/eventLoopLoad.ts';
import { TrafficMeter } from '../metrics/trafficMeter.ts';
import { keepFormsDeclared } from '../security/formDeclaration.ts';
import { Principal } from '../security/principal.ts';
import type { SecurityOptions } from '../security/security.ts';
import { securityOf } from '../security/security.ts';
import { Backend } from '../services/backend.ts';
import { servicesOf } from '../services/services.ts';
import type { NodeParts } from '../start/nodeParts.ts';
import { ClientRelease } from './clientRelease.ts';
import type { KafkaClients } from './clientRelease.ts';
import { Connection } from './connection.ts';
import type { SharedByConnections } from './connection.ts';
import { ADMIN_COUNT_MAX, ConnectionLimit } from './connectionLimit.ts';
import { GroupCoordinator } from '../coordinators/groups/groupCoordinator.ts';
import { GroupLag } from '../coordinators/lag/groupLag.ts';
import type { PutGroup } from '../log/append/putProducer.ts';
import { Budget } from '../server/serverContext.ts';
import type { ServerContext, ServerOptions } from '../server/serverContext.ts';
import { Flusher } from './text/textSession.ts';
import type { HttpApiOptions } from './http/exchange.ts';
import { NodeMemory } from './load/nodeMemory.ts';
import { HttpApi } from './http/httpApi.ts';
import { RegistryPort } from './registry/registryPort.ts';

type Context = ServerContext<keyof NodeParts>;

/** How often a drain checks whether everything is answered. */
const DRAIN_CHECK_MS = 10;

export interface ClientServerOptions extends ServerOptions {
  readonly security?: SecurityOptions;
  readonly http?: HttpApiOptions | undefined;
  readonly registry?: HttpApiOptions | undefined;
}

export class ClientServer {
  readonly #context: Context;
  readonly #backend: Backend;
  /** What a front end works with. */
  readonly shared: SharedByConnections;
  readonly #connections = new Set<Connection>();
  /** The admitted connections whose protocol is not known yet, the oldest first. */
  readonly #silent = new Set<Connection>();
  /** Those that were admitted, and those of administrators beyond the memory's limit. */
  readonly #admitted = new Set<Connection>();
  readonly #admins = new Set<Connection>();
  readonly #limit: ConnectionLimit;
  /** The groups with members that this node coordinates. */
  readonly coordinator: GroupCoordinator;
  /** Measures consumer lag, once it is started. */
  readonly groupLag: GroupLag;
  /** The front end on the HTTP port; null if it is off. */
  readonly http: HttpApi | null;
  /** Likewise on the schema registry's port. */
  readonly registry: RegistryPort | null;
  #isStopped = false;

  /** Registers the requests of other nodes. Must be called before the node is registered. */
  constructor(parts: NodeParts, options: ClientServerOptions) {
    const security = securityOf(parts, options, options.security);
    const context = contextOf(parts, options, {
      isThrottled: (address) =>
        security.quotas.isThrottled(address) || this.shared.memory.delays(address),
    });
    keepFormsDeclared(context, options.security?.nameForms ?? []);
    const flusher = new Flusher();
    this.#context = context;
    this.#limit = new ConnectionLimit({ ...context, ...options.limits });
    this.#backend = new Backend(context, security.authorizer, (group, error) => {
      completePuts(context, group, error);
      flusher.flush();
    });
    this.coordinator = this.#backend.coordinator;
    this.groupLag = this.#backend.lag;
    this.shared = {
      services: servicesOf(this.#backend, security),
      principalOf: (stream, own) => new Principal(security, stream, own),
      flusher,
      memory: new NodeMemory(context, () => this.#connections.size),
      clients: this.#backend.clients.local,
    };
    this.http = options.http === undefined ? null : new HttpApi(this.shared, options.http);
    this.registry =
      options.registry === undefined ? null : new RegistryPort(this.shared, options.registry);
    parts.rpc.handle(EVENT_LOOP, () => this.eventLoop);
    const release = new ClientRelease(context, this.#kafkaClients());
    parts.health.onSample(() => release.check());
  }

  #kafkaClients(): KafkaClients {
    const all = (): Connection[] => [...this.#connections].filter((one) => one.dialect === 'KAFKA');
    return {
      finish: () => all().forEach((connection) => connection.finish()),
      abort: () => {
        for (const connection of all()) connection.abort();
        this.#backend.releaseKafkaBatches();
      },
    };
  }

  /**
   * Takes a new connection.
   * @param listener - The name of the listener that it came through; null for the default one.
   */
  accept(stream: ByteStream, listener: string | null = null): StreamHandlers {
    const firmRefusal = stream.refusal ?? this.#takeSlot();
    const refusal = firmRefusal ?? this.#limit.memoryRefusal(this.#admitted.size);
    const connection = new Connection(this.shared, stream, {
      listener,
      refusal,
      admitAdmin: refusal === firmRefusal ? null : (admin) => this.#admitAdmin(admin),
      onIdentified: (identified) => void this.#silent.delete(identified),
      onClosed: (closed) => this.#forget(closed),
    });
    this.#connections.add(connection);
    if (refusal === null) {
      this.#admitted.add(connection);
      this.#silent.add(connection);
    }
    if (this.#isStopped) connection.end();
    return connection;
  }

  /**
   * At the limit, the oldest silent connection gives up its slot.
   * @returns why there is no slot; null if there is one.
   */
  #takeSlot(): WalrusError | null {
    const refusal = this.#limit.refusal(this.#connections.size);
    if (refusal === null) return null;
    const [oldest] = this.#silent;
    if (oldest === undefined) return refusal;
    this.#forget(oldest);
    oldest.abort();
    return null;
  }

  #admitAdmin(connection: Connection): boolean {
    if (this.#admins.size >= ADMIN_COUNT_MAX) return false;
    this.#admins.add(connection);
    return true;
  }

  #forget(connection: Connection): void {
    this.#admitted.delete(connection);
    this.#admins.delete(connection);
    this.#connections.delete(connection);
    this.#silent.delete(connection);
  }

  /** The network has closed a new connection at once, because there are too many. */
  connectionRefused(): void {
    this.#limit.refused();
  }

  /** Open connections by protocol. Those that have not sent anything yet count as text. */
  connectionCounts(): Readonly<Record<ClientProtocol, number>> {
    const counts = { text: 0, binary: 0, kafka: 0 };
    for (const { dialect } of this.#connections) {
      counts[dialect === 'BINARY' ? 'binary' : dialect === 'KAFKA' ? 'kafka' : 'text'] += 1;
    }
    return counts;
  }

  /** Only a real process adds samples. */
  get load(): EventLoopLoad {
    return this.#context.load.eventLoop;
  }

  get eventLoop(): EventLoopLoad['status'] {
    const { status } = this.load;
    if (status === null || status.saturation === null) return status;
    return { ...status, heaviestUser: this.#backend.clients.local.measure().heaviestUser() };
  }

  get topicMetrics(): TopicMetricsSource {
    const { metadata, raft, traffic } = this.#context;
    return {
      names: () => metadata.state.topics.keys(),
      traffic: () => traffic.report(),
      sizes: async () => (raft.status().role === 'Leader' ? await this.#backend.sizes.all() : []),
    };
  }

  /** Bytes of requests and replies that clients have in flight. */
  get inFlightBytes(): number {
    let bytes = this.#context.budget.inFlightBytes;
    for (const { transitBytes } of this.#connections) bytes += transitBytes;
    return bytes;
  }

  /**
   * Completes pending requests, accepts nothing more, and ends each connection that has nothing
   * pending. A connection that always has something pending would delay the stop for the whole
   * time. Resolves once all have ended, after `withinMs`, or when no node could confirm what is
   * pending.
   */
  async drain(withinMs: number): Promise<void> {
    const { clock } = this.#context;
    for (const connection of this.#connections) connection.finish();
    this.http?.finish();
    this.registry?.finish();
    this.coordinator.stop();
    const deadlineMs = clock.monotonicMs() + withinMs;
    const mayBeConfirmed = (): boolean => !this.#context.drain.isLeaderless;
    while (!this.#isIdle() && clock.monotonicMs() < deadlineMs && mayBeConfirmed()) {
      await new Promise<void>((resolve) => clock.setTimer(DRAIN_CHECK_MS, resolve));
    }
  }

  #isIdle(): boolean {
    if (!this.#backend.isIdle) return false;
    for (const connection of this.#connections) if (!connection.isIdle) return false;
    return true;
  }

  /** Fails pending requests and closes all connections. */
  stop(): void {
    this.#isStopped = true;
    this.http?.finish();
    this.registry?.finish();
    this.#backend.stop();
    for (const connection of this.#connections) connection.end();
  }
}

function contextOf(
  parts: NodeParts,
  options: ServerOptions,
  quotas: ServerContext['quotas'],
): Context {
  return {
    ...options,
    ...parts,
    quotas,
    traffic: new TrafficMeter(options.clock, () => parts.metadata.state.topics, {
      load: parts.load,
      metrics: options.metrics,
    }),
    budget: new Budget(options.limits.maxNodeInFlightBytes),
    turns: new WorkTurns(options.clock),
    smallWriters: parts.health.smallWriters,
    freeDiskBytes: () => parts.space.spareBytes,
    noteBound: (name) => parts.bounds.note(name),
    onBug: (bug) => {
      options.clock.defer(() => {
        throw bug;
      });
    },
  };
}

function completePuts(
  { clock, metrics }: Context,
  { owners, slots, startMs }: PutGroup,
  error: WalrusError | null,
): void {
  // One observation per batch: one per record would cost more than the record itself.
  metrics.requested('text', 'PUT', clock.monotonicMs() - startMs);
  for (let i = 0; i < owners.length; i += 1) owners[i]?.put(slots[i] ?? 0, error);
}
