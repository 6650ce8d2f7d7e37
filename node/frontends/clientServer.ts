/**
 * Serves the clients of one node on the connections that it is given, in every protocol of the
 * client port, and other nodes that forward requests of their clients. This file only puts the
 * parts together; every concern has its own file.
 */
import { SILENT } from '../../base/log.ts';
import type { ByteStream, StreamHandlers } from '../../base/network.ts';
import type { ClientProtocol } from '../metrics/metrics.ts';
import type { NodeParts } from '../start/nodeParts.ts';
import { AccessAdmin } from '../services/admin/accessAdmin.ts';
import { Authorizer } from '../security/authorizer.ts';
import { AuditLog } from '../security/auditLog.ts';
import { Passwords } from '../security/passwords.ts';
import { AppendQueues } from '../log/append/appendQueues.ts';
import { ClusterAdmin } from '../services/admin/clusterAdmin.ts';
import { ReplicaVerification } from '../services/admin/replicaVerification.ts';
import { NodesAdmin } from '../services/admin/nodesAdmin.ts';
import { Connection } from './connection.ts';
import { ConnectionLimit } from './connectionLimit.ts';
import type { ConnectionServices } from './connection.ts';
import { DescribeService } from '../services/admin/describeService.ts';
import { Fetcher } from '../log/read/fetcher.ts';
import { DescribedMembers } from '../coordinators/groups/describedMembers.ts';
import { GroupCoordinator } from '../coordinators/groups/groupCoordinator.ts';
import { GroupExpiry } from '../coordinators/groups/groupExpiry.ts';
import { Membership } from '../coordinators/groups/membership.ts';
import { CommittedOffsets } from '../coordinators/groups/committedOffsets.ts';
import { GroupLag } from '../coordinators/lag/groupLag.ts';
import { LogReader } from '../log/read/logReader.ts';
import { OffsetLookup } from '../log/read/offsetLookup.ts';
import { LeaderPins } from './kafka/leaderPins.ts';
import { TopicIds } from './kafka/topicIds.ts';
import type { PutGroup } from './text/putProducer.ts';
import { UserQuotas } from '../security/quotas/userQuotas.ts';
import { OffsetCommitter } from '../coordinators/groups/offsetCommitter.ts';
import { serveLeaderProducers } from '../log/append/leaderProducers.ts';
import { ProducerIds } from '../log/append/producerIds.ts';
import { Appender } from '../log/append/appender.ts';
import { Progress } from '../log/read/progress.ts';
import { PutMerger } from './text/putMerger.ts';
import { RecordDeletion } from '../services/admin/recordDeletion.ts';
import { Router } from '../log/router.ts';
import { Budget } from '../start/serverContext.ts';
import type { ServerContext, ServerOptions } from '../start/serverContext.ts';
import { SharedCursors } from '../coordinators/cursors/sharedCursors.ts';
import { TextCommands } from './text/textCommands.ts';
import { Flusher } from './text/textSession.ts';
import { TopicAdmin } from '../services/admin/topicAdmin.ts';
import { TopicWatch } from '../services/admin/topicWatch.ts';

/** How often a drain checks whether everything is answered. */
const DRAIN_CHECK_MS = 10;

export class ClientServer {
  readonly #context: ServerContext;
  readonly #services: ConnectionServices;
  /** The same for those of further listeners, by name. */
  readonly #listenerServices = new Map<string, ConnectionServices>();
  readonly #queues: AppendQueues;
  readonly #merger: PutMerger;
  readonly #cursors: SharedCursors;
  readonly #expiry: GroupExpiry;
  readonly #connections = new Set<Connection>();
  readonly #limit: ConnectionLimit;
  /** The groups with members that this node coordinates. */
  readonly coordinator: GroupCoordinator;
  /** How far groups are behind. It watches them once it is started. */
  readonly groupLag: GroupLag;
  #isStopped = false;

  /** Registers the requests of other nodes. Must be called before the node is registered. */
  constructor(parts: NodeParts, options: ServerOptions) {
    const context = contextOf(parts, options);
    this.#context = context;
    this.#limit = new ConnectionLimit({ ...options, ...options.limits });
    const flusher = new Flusher();
    const router = new Router(parts);
    const reader = new LogReader(context, router);
    const progress = new Progress(parts);
    this.#expiry = new GroupExpiry(context);
    const committer = new OffsetCommitter(parts.metadata, this.#expiry, (commits) => ({
      ...{ type: 'CommitPositions', commits },
    }));
    const groups = new CommittedOffsets(context, router, committer);
    this.coordinator = new GroupCoordinator(context, this.#expiry);
    const producerIds = new ProducerIds(parts.metadata, context.clock);
    serveLeaderProducers(context);
    const queues = new AppendQueues(context, router);
    this.#queues = queues;
    const produce = new Appender(context, router, queues);
    const topics = new TopicAdmin(context, router);
    const reading = { context, router, reader, progress };
    const offsets = new OffsetLookup(reading);
    const cursors = new SharedCursors({ ...reading, committer });
    const describe = new DescribeService(context, router);
    const fetch = new Fetcher(reading);
    const deletion = new RecordDeletion(reading, offsets);
    const access = new AccessAdmin(context.parts.metadata);
    const shared = {
      ...{ context, router, produce, topics, producerIds },
      ...{ fetch, offsets, describe, deletion, groups, access },
      ...{ cluster: new ClusterAdmin(context), nodes: new NodesAdmin(context) },
    };
    const members = new DescribedMembers(context, router, this.coordinator);
    this.groupLag = new GroupLag({ ...reading, members });
    const answer = (
      group: PutGroup,
      error: Parameters<PutGroup['owners'][number]['put']>[1],
    ): void => {
      answerGroup(context, group, error);
      flusher.flush();
    };
    this.#merger = new PutMerger({ context, router, producerIds, queues, answer });
    this.#cursors = cursors;
    const commands = new TextCommands({ context, router, merger: this.#merger, cursors, topics });
    this.#services = {
      context,
      text: { context, commands, flusher },
      binary: {
        ...shared,
        cursors,
        membership: new Membership(router, this.coordinator),
        lag: this.groupLag,
        watch: new TopicWatch(context),
        verification: new ReplicaVerification(context, router),
      },
      kafka: {
        ...shared,
        coordinator: this.coordinator,
        topicIds: new TopicIds(router),
        pins: new LeaderPins(context),
      },
    };
  }

  /**
   * Takes a new connection.
   * @param listener - The name of the listener that it came through; null for the default one.
   */
  accept(stream: ByteStream, listener: string | null = null): StreamHandlers {
    const connection = new Connection(this.#servicesOf(listener), stream, {
      refusal: stream.refusal ?? this.#limit.refusal(this.#connections.size),
      onClosed: (closed) => void this.#connections.delete(closed),
    });
    this.#connections.add(connection);
    if (this.#isStopped) connection.end();
    return connection;
  }

  /** All the same, but that clients are told the addresses of their own listener. */
  #servicesOf(listener: string | null): ConnectionServices {
    if (listener === null) return this.#services;
    const known = this.#listenerServices.get(listener);
    if (known !== undefined) return known;
    const { context, text, binary, kafka } = this.#services;
    const describe = new DescribeService(context, binary.router, listener);
    const kept = { context, text, binary: { ...binary, describe }, kafka: { ...kafka, describe } };
    this.#listenerServices.set(listener, kept);
    return kept;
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

  /** Bytes of requests and replies that clients have under way. */
  get inFlightBytes(): number {
    let bytes = this.#context.budget.inFlightBytes;
    for (const { pendingBytes } of this.#connections) bytes += pendingBytes;
    return bytes;
  }

  /**
   * Answers pending requests, accepts nothing more, and ends each connection that has nothing
   * pending. A connection that always has something pending would delay the stop for the whole
   * time. Resolves once all have ended, after `withinMs`, or when no node could confirm what is
   * pending.
   */
  async drain(withinMs: number): Promise<void> {
    const { clock, parts } = this.#context;
    for (const connection of this.#connections) connection.finish();
    this.coordinator.stop();
    const deadlineMs = clock.monotonicMs() + withinMs;
    const mayBeConfirmed = (): boolean => !parts.drain.isLeaderless;
    while (!this.#isIdle() && clock.monotonicMs() < deadlineMs && mayBeConfirmed()) {
      await new Promise<void>((resolve) => clock.setTimer(DRAIN_CHECK_MS, resolve));
    }
  }

  #isIdle(): boolean {
    if (!this.#merger.isIdle || !this.#queues.isIdle) return false;
    for (const connection of this.#connections) if (!connection.isIdle) return false;
    return true;
  }

  /** Fails pending requests and closes all connections. */
  stop(): void {
    this.#isStopped = true;
    this.#merger.stop();
    this.#queues.stop();
    this.#services.kafka.pins.stop();
    this.#cursors.stop();
    this.coordinator.stop();
    this.#expiry.stop();
    this.groupLag.stop();
    for (const connection of this.#connections) connection.end();
  }
}

function contextOf(parts: NodeParts, options: ServerOptions): ServerContext {
  return {
    ...options,
    parts,
    ...securityOf(parts, options),
    paces: new UserQuotas({ ...options, metadata: parts.metadata }),
    budget: new Budget(options.limits.maxNodeInFlightBytes),
    onBug: (bug) => {
      options.clock.defer(() => {
        throw bug;
      });
    },
  };
}

function securityOf(
  { metadata }: NodeParts,
  { security, clock, metrics }: ServerOptions,
): Pick<ServerContext, 'access' | 'passwords'> {
  const audit = security?.audit ?? new AuditLog(SILENT, clock);
  const access = security ?? { mode: 'off', superUsers: [] };
  return {
    access: new Authorizer({ access, metadata, metrics, audit }),
    passwords:
      security === undefined
        ? null
        : new Passwords({ math: security.scram, random: security.random, clock, metadata }),
  };
}

function answerGroup(
  { clock, metrics }: ServerContext,
  { owners, slots, startMs }: PutGroup,
  error: Parameters<PutGroup['owners'][number]['put']>[1],
): void {
  // One observation per batch: one per record would cost more than the record itself.
  metrics.requested('text', clock.monotonicMs() - startMs);
  for (let i = 0; i < owners.length; i += 1) owners[i]?.put(slots[i] ?? 0, error);
}
