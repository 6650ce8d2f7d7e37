/**
 * A node as a process: the real clock, disk and network, and the ports.
 *
 * It stops in the reverse order of construction, after an orderly stop has handed over what the
 * node leads. So clients are sent away before the disk closes, the threads and the peer port
 * outlast the disk's last writes, and health checks are answered until the end.
 */
import * as zlib from 'node:zlib';
import { Registry } from 'prom-client';
import type { BufferPool } from '../base/binary/bufferPool.ts';
import { ClockScope } from '../base/scheduling/clockScope.ts';
import { WalrusError, isWalrusError, messageOf } from '../base/errors.ts';
import { NO_OWNER, resetStream } from '../base/system/network.ts';
import type { Logger } from '../base/system/log.ts';
import { nodeId } from '../base/units.ts';
import { SOFTWARE_VERSION } from '../base/version.ts';
import type { BootstrapRequest } from '../protocol/admin/types.ts';
import { installZlib } from '../protocol/compression/decompress.ts';
import { installEncoders } from '../protocol/compression/recompress.ts';
import type { NodeSettings } from './config/config.ts';
import { awaitsFirstRaise } from './controller/featureLevels.ts';
import { accessSetupOf } from './io/access/accessSetup.ts';
import { auditLoggerOf } from './io/logs/auditLogger.ts';
import { loweredSettings } from './config/memoryLimit.ts';
import { heapBytes, nodeBuffers } from './io/process/buffers.ts';
import { memoryLimitBytes } from './io/process/containerMemory.ts';
import { ClientPorts } from './io/net/clientPorts.ts';
import { realClientServer } from './io/net/realClientServer.ts';
import { CompactorThread } from './io/threads/compactorThread.ts';
import { InspectorThread } from './io/threads/inspectorThread.ts';
import { RecompressorThread } from './io/threads/recompressorThread.ts';
import { ConsoleLogger } from './io/logs/consoleLogger.ts';
import { openHttpPort } from './io/http/nodeHttpPort.ts';
import type { Check, RunningHttpServer } from './io/http/httpServer.ts';
import { watchEventLoop } from './io/metrics/eventLoopSampler.ts';
import { PrometheusMetrics } from './io/metrics/metrics.ts';
import { nativeEncoders } from './io/threads/encoders.ts';
import { peerSecretsOf } from './io/access/peerSecrets.ts';
import { keepLoopsOptimized } from './io/process/v8Tuning.ts';
import { RealClock, cpuMs } from './io/process/realClock.ts';
import { ThreadedDisk } from './io/disk/diskThread.ts';
import { RealRandom } from './io/process/realRandom.ts';
import { SchemaRegistry } from './io/schemas/schemaRegistry.ts';
import { RealStores } from './io/store/realStores.ts';
import { nodeNetwork } from './io/net/nodeNetwork.ts';
import type { TcpNetwork } from './io/net/tcpNetwork.ts';
import { NodeTls } from './io/tls/nodeTls.ts';
import { meteredDisk } from './metrics/meteredDisk.ts';
import { AdminApi } from './admin/adminApi.ts';
import type { AdminNode } from './admin/adminApi.ts';
import { LeaderAdmin } from './admin/leaderAdmin.ts';
import { AuditLog } from './security/auditLog.ts';
import type { ClientServer } from './frontends/clientServer.ts';
import type { GroupLag } from './coordinators/lag/groupLag.ts';
import { StreamPeerTransport } from './peers/peerTransport.ts';
import type { TokenVerifier } from './security/tokenVerifier.ts';
import { type LivenessView, livenessViewOf } from './start/livenessView.ts';
import { leaveInOrder } from './start/orderlyStop.ts';
import { announceListeners } from './start/ownListeners.ts';
import type { NodePorts, RunningNode } from './start/runningNode.ts';
import { BoundedStops } from './start/stops.ts';
import { WalrusNode } from './walrusNode.ts';
import type { NodeParts } from './start/nodeParts.ts';
import { sharedSettingsOf } from './config/sharedSettings.ts';
import { advertisedAddress, nodeOptionsOf, setupOf } from './start/nodeOptions.ts';
import { isRestart } from './start/restart.ts';
import type { EventLoopLoad } from './metrics/eventLoopLoad.ts';

export { type LivenessView, type RunningNode, isRestart };

/** How long connections may take to end on their own. */
const LINGER_MS_MAX = 500;

/**
 * Starts a node. It listens when this resolves; `registered` resolves when it serves.
 * @throws {WalrusError} ADDRESS_IN_USE, INVALID_CONFIG
 */
export async function runNode(settings: NodeSettings): Promise<RunningNode> {
  const logger = new ConsoleLogger({
    level: settings.logLevel,
    file: settings.logFile,
    fields: { nodeId: settings.nodeId },
  });
  keepLoopsOptimized();
  installZlib(zlib);
  installEncoders(nativeEncoders(logger));
  // Scoped, so that stopping the node cancels all its timers.
  const clock = new ClockScope(new RealClock());
  const oidc = settings.oidcIssuers.length > 0 ? await import('./io/oidc/oidcVerifier.ts') : null;
  const verifyToken = await oidc?.oidcVerifier(settings.oidcIssuers, { clock, logger });
  const tls = await NodeTls.open({ settings, clock, logger });
  const lowered = loweredSettings(settings, memoryLimitBytes());
  if (Object.keys(lowered).length > 0)
    logger.log('info', 'lowered to fit the memory limit', lowered);
  const node = new NodeProcess({
    settings: { ...settings, ...lowered },
    logger,
    clock,
    tls,
    verifyToken,
  });
  await node.listen();
  // The caller reports a start that fails.
  node.registered.then(
    () => logger.stopBlocking(),
    () => undefined,
  );
  return node;
}

class NodeProcess implements RunningNode, AdminNode {
  readonly ended: Promise<WalrusError | null>;
  readonly version = SOFTWARE_VERSION;
  readonly startedAtMs: number;
  registered: Promise<void> = Promise.resolve();
  readonly #settings: NodeSettings;
  readonly #logger: Logger;
  readonly #audit: AuditLog;
  readonly #clock: ClockScope;
  /** What a node that has left its cluster keeps, to answer health checks. */
  readonly #processStops: BoundedStops;
  /** Everything else. */
  readonly #nodeStops: BoundedStops;
  /** null: TLS is off. */
  readonly #tls: NodeTls | null;
  readonly #verifyToken: TokenVerifier | undefined;
  readonly #random = new RealRandom();
  readonly #registry = new Registry();
  readonly #metrics = new PrometheusMetrics(this.#registry);
  readonly #buffers: BufferPool;
  readonly #network: TcpNetwork;
  readonly #transport: StreamPeerTransport;
  readonly #clientPorts: ClientPorts;
  readonly #compactor: CompactorThread;
  readonly #stores: RealStores;
  readonly #recompressor: RecompressorThread;
  readonly #inspector: InspectorThread;
  readonly #schemas: SchemaRegistry;
  #peerAddress = '';
  #node: WalrusNode | null = null;
  #server: ClientServer | null = null;
  #http: RunningHttpServer | null = null;
  #peerPort = 0;
  #registeredMs = Infinity;
  #isStopping = false;
  /** Set once the node has left the cluster. */
  #removal: WalrusError | null = null;
  #end: (reason: WalrusError | null) => void = () => undefined;

  constructor(options: {
    readonly settings: NodeSettings;
    readonly logger: Logger;
    readonly clock: ClockScope;
    readonly tls: NodeTls | null;
    readonly verifyToken: TokenVerifier | undefined;
  }) {
    const { settings, logger, clock, tls } = options;
    this.#settings = settings;
    this.#logger = logger;
    this.#clock = clock;
    this.#tls = tls;
    this.#verifyToken = options.verifyToken;
    this.startedAtMs = clock.wallMs();
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
    this.#processStops = new BoundedStops(clock, logger);
    this.#processStops.defer('cancelling timers', () => clock.end());
    this.#audit = new AuditLog(auditLoggerOf(settings, logger), clock);
    this.#processStops.defer('flushing the audit log', () => this.#audit.flush());
    this.#buffers = nodeBuffers(settings);
    this.#network = nodeNetwork(settings, {
      region: this.#buffers.region,
      logger,
      onRefused: () => this.#server?.connectionRefused(),
      onFailed: (error) => this.#fail(error),
    });
    this.#processStops.defer('closing connections', () => this.#network.close(LINGER_MS_MAX));
    const stops = (this.#nodeStops = new BoundedStops(clock, logger));
    this.#transport = new StreamPeerTransport({
      network: tls?.peerNetwork(this.#network, () => this.parts) ?? this.#network,
      clock: this.#clock,
      random: this.#random,
      logger,
      buffers: this.#buffers,
      hasBulkLane: settings.ioThreads > 0,
      maxQueueBytes: settings.maxPeerQueueBytes,
      secrets: peerSecretsOf(settings, logger),
      onDropped: () => this.#metrics.peerMessageDropped(),
      local: () => ({
        clusterId: this.clusterId,
        nodeId: nodeId(settings.nodeId),
        address: this.#peerAddress,
        softwareVersion: SOFTWARE_VERSION,
      }),
    });
    stops.defer('closing the peer port', () => this.#transport.stop());
    this.#recompressor = stops.add('ending recompression', new RecompressorThread(logger));
    this.#inspector = stops.add('ending the checks of batches', new InspectorThread(logger));
    this.#compactor = stops.add('ending compaction', new CompactorThread(clock));
    this.#stores = stops.add('closing the object stores', new RealStores(settings, clock));
    const schemas = new SchemaRegistry(settings, clock, logger);
    this.#schemas = stops.add('closing the schema registry', schemas);
    const clientPorts = new ClientPorts(this.#network, tls?.listenerGates);
    this.#clientPorts = stops.add('closing the client ports', clientPorts);
  }

  get ports(): NodePorts {
    const http = this.#http?.port ?? 0;
    return { client: this.#clientPorts.port, peer: this.#peerPort, http, ...this.#schemas.ports };
  }

  get nodeId(): number {
    return this.#settings.nodeId;
  }

  get clusterId(): string {
    return this.#node?.clusterId ?? this.#settings.clusterId;
  }

  get diskId(): string | null {
    return this.#node?.identity?.diskId ?? null;
  }

  get isRegistered(): boolean {
    return this.#node?.isRegistered === true;
  }

  get waitReason(): string | undefined {
    return this.#node?.seeding.waitReason;
  }

  get versionProblem(): string | undefined {
    return this.#node?.versionProblem ?? undefined;
  }

  get restoreProgress(): string | undefined {
    return this.#node?.restoring.text ?? undefined;
  }

  get #startProgress(): string | null | undefined {
    return this.restoreProgress ?? this.#node?.opening.progress ?? this.versionProblem;
  }

  get isRemoved(): boolean {
    return this.#removal !== null;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  get parts(): NodeParts | null {
    return this.#node?.isOpen === true ? this.#node.parts : null;
  }

  get view(): LivenessView | null {
    return this.parts !== null && this.#ready().isOk ? livenessViewOf(this.parts) : null;
  }

  get eventLoop(): EventLoopLoad['status'] {
    return this.#server?.eventLoop ?? null;
  }

  get groupLag(): GroupLag | null {
    return this.#server?.groupLag ?? null;
  }

  /** @throws {WalrusError} As `WalrusNode.bootstrap`. */
  async bootstrap(request: BootstrapRequest): Promise<void> {
    await this.#node?.bootstrap(request);
  }

  get clientAddress(): string {
    return advertisedAddress(this.#settings, 'client', this.ports.client);
  }

  #adminApi(): AdminApi {
    const settings = this.#settings;
    const access = accessSetupOf(settings, this.#tls);
    return new AdminApi(this, { ...setupOf(settings), shared: sharedSettingsOf(settings), access });
  }

  /** Opens the ports, then starts the node behind them: one that joins must answer hellos. */
  async listen(): Promise<void> {
    const settings = this.#settings;
    try {
      this.#peerPort = await this.#transport.listen(settings.peerHost, settings.peerPort);
      this.#peerAddress = advertisedAddress(settings, 'peer', this.#peerPort);
      await this.#clientPorts.open(settings, (stream, listener) => {
        if (this.#server !== null && !this.#isStopping && !this.#nodeStops.hasBegun)
          return this.#server.accept(stream, listener);
        resetStream(stream); // not serving yet, or no longer: the client tries another node
        return NO_OWNER;
      });
      const common = {
        logger: this.#logger,
        clientAddress: this.clientAddress,
        onBound: () => this.parts?.bounds.note('HttpConnections'),
      };
      await this.#schemas.listen(
        { ...common, gate: this.#tls?.gates.client ?? null },
        () => (this.isRegistered ? this.#server?.registry : null) ?? null,
      );
      const http = await openHttpPort({
        ...common,
        settings,
        clock: this.#clock,
        registry: this.#registry,
        tls: this.#tls,
        audit: this.#audit,
        transport: this.#transport,
        admin: this.#adminApi(),
        node: this,
        server: () => this.#server,
        ready: () => this.#ready(),
      });
      this.#http = this.#processStops.add('closing the http port', http);
    } catch (error) {
      await this.#close();
      throw error;
    }
    // The end cancels all timers, so a start that waits for one would never settle.
    const cutShort = this.ended.then((reason) => {
      throw reason ?? new WalrusError('SHUTTING_DOWN', 'The node has stopped');
    });
    this.registered = Promise.race([this.#start(), cutShort]);
    this.registered.catch((error: unknown) => this.#fail(error));
  }

  async #start(): Promise<void> {
    const settings = this.#settings;
    const threaded = new ThreadedDisk(settings.dataDir, this.#buffers.region);
    const node = new WalrusNode(
      nodeOptionsOf(settings, {
        peer: this.#peerAddress,
        client: this.clientAddress,
        http: advertisedAddress(settings, 'http', this.ports.http),
      }),
      {
        clock: this.#clock,
        random: this.#random,
        disk: meteredDisk(threaded, this.#metrics),
        logger: this.#logger,
        transport: this.#transport,
        metrics: this.#metrics,
        buffers: this.#buffers,
        compactor: this.#compactor,
        openStore: this.#stores.open,
        heapBytes: heapBytes(),
        cpuMs,
        onFatal: (error) => this.#fail(error),
      },
    );
    this.#node = node;
    this.#nodeStops.defer('closing the disk', () => node.stop());
    await node.start((parts) => this.#serve(parts));
    this.#registeredMs = this.#clock.monotonicMs();
    this.#announce(node.parts);
  }

  #serve(parts: NodeParts): void {
    const settings = this.#settings;
    new LeaderAdmin(parts);
    this.#adminApi().servePeers(parts);
    const server = realClientServer(parts, {
      settings,
      clock: this.#clock,
      random: this.#random,
      logger: this.#logger,
      metrics: this.#metrics,
      buffers: this.#buffers,
      recompressor: this.#recompressor,
      inspector: settings.ioThreads > 0 ? this.#inspector : undefined,
      audit: this.#audit,
      verifyToken: this.#verifyToken,
      schemas: this.#schemas,
    });
    this.#server = server;
    this.#nodeStops.defer('sending clients away', () => server.stop());
    watchEventLoop(this.#clock, parts);
    server.groupLag.start(settings.groupMetricsMax);
  }

  /** Publishes the addresses of its extra listeners, so that every node can advertise them. */
  #announce({ self, metadata }: NodeParts): void {
    this.#logger.log('info', 'the node serves', { client: this.clientAddress });
    const { clientListeners, clientListenerAddresses: addresses } = this.#settings;
    const names = clientListeners.map(({ listener }) => listener);
    const world = { clock: this.#clock, logger: this.#logger, metadata };
    void announceListeners({ nodeId: self.nodeId, names, addresses }, world);
  }

  #ready(): Check {
    const reasons: string[] = [];
    if (this.#isStopping) reasons.push('The node is stopping');
    else if (this.#removal !== null) reasons.push(this.#removal.message);
    else if (this.#node?.isRegistered !== true)
      reasons.push(this.#startProgress ?? 'The node is not registered yet');
    else {
      const { storage, metadata } = this.#node.parts;
      if (storage.health.state === 'READ_ONLY') reasons.push(storage.health.error.message);
      if (awaitsFirstRaise(metadata.state, this.#clock.monotonicMs() - this.#registeredMs))
        reasons.push('The new cluster is enabling its features');
    }
    return { isOk: reasons.length === 0, reasons };
  }

  /** The node cannot continue. */
  #fail(error: unknown): void {
    const reason = isWalrusError(error)
      ? error
      : new WalrusError('DISK_FAILED', messageOf(error), { cause: error });
    if (this.#isStopping || this.#removal !== null) return;
    if (reason.code === 'NODE_REMOVED') {
      void this.#retire(reason);
      return;
    }
    this.#isStopping = true;
    const fields = { code: reason.code, reason: reason.message };
    if (isRestart(reason)) this.#logger.log('warn', 'the node starts again', fields);
    else this.#logger.log('error', 'the node stops because of an error', fields);
    void this.#close().then(() => this.#end(reason));
  }

  /**
   * The node has left the cluster. Its process stays, and answers health checks: a process manager
   * would start it again and again if it ended, and each start would be refused.
   */
  async #retire(removal: WalrusError): Promise<void> {
    this.#removal = removal;
    this.#logger.log('warn', removal.message, { code: removal.code });
    await this.#nodeStops.run();
  }

  async stop(): Promise<void> {
    if (this.#isStopping) {
      await this.ended;
      return;
    }
    this.#isStopping = true;
    this.#logger.log('info', 'the node is stopping');
    if (this.#removal === null) {
      const closePorts = (): Promise<void> => this.#clientPorts.close();
      const node = { clock: this.#clock, logger: this.#logger, server: this.#server, closePorts };
      await leaveInOrder({ ...node, parts: this.parts }, this.#settings.shutdownTimeout);
    }
    await this.#close();
    this.#end(null);
  }

  async #close(): Promise<void> {
    await this.#nodeStops.run();
    await this.#processStops.run();
  }
}
