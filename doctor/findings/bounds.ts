/** Bounds at which a node gives something up and continues, so that no status shows them later. */
import { type Check, type Finding, nodesText } from '../finding.ts';

const BOUNDS = {
  HandoverFlush: {
    what: 'rejected batches after a leader change',
    why: 'The former leader did not flush earlier batches in time, so it is probably overloaded',
    command: 'walrus node list',
  },
  HandoverBacklog: {
    what: 'may have reordered batches at a leader change',
    why: 'A producer without idempotence was too far ahead of the node: set enable.idempotence=true',
    command: 'walrus node list',
  },
  ConnectionMemory: {
    what: 'rejected new connections near the memory limit',
    why: 'A TLS connection takes about 100 KiB. Raise the memory limit, or find the clients with many connections',
    command: 'walrus cluster clients',
  },
  HttpConnections: {
    what: 'closed HTTP connections at their limit',
    why: 'The limit follows the memory and the open files that a node may use. Raise those, or spread the clients over more nodes',
    command: 'walrus node list',
  },
  HttpRequests: {
    what: 'rejected HTTP requests at their limit',
    why: 'Too many were in progress or waiting. Spread the clients over more nodes, or set connection quotas',
    command: 'walrus quota list',
  },
  ClientMemory: {
    what: 'let clients wait for memory for over 10 s',
    why: 'Slow clients take turns in a part of the memory, and so do new ones while the spill file is full or the disk is low on space. Raise maxNodeInFlightBytes, or use smaller batches',
    command: 'walrus cluster clients',
  },
  StalledClients: {
    what: 'closed stalled connections whose memory others needed',
    why: "Their clients moved no byte of a response or a request for 10 s. The node's log has addresses. If they are only busy, raise maxNodeInFlightBytes",
    command: 'walrus cluster clients',
  },
  WithheldDegradations: {
    what: 'left an unwell node in service, because moving its work was unlikely to help',
    why: "The other nodes had no spare capacity, or the stalls moved on after the last degradation. The node's log names the unwell one. Give the nodes more CPU, or reduce the load",
    command: 'walrus cluster status',
  },
  BalanceMoves: {
    what: 'used up the budget of partition moves',
    why: 'The load shifts faster than balancing may follow, so nodes stay uneven for longer. Spread the keys of the topics that keep moving',
    command: 'walrus node list',
  },
  FragileProducers: {
    what: 'removed a node that producers were still writing through',
    why: 'A decommission waits six minutes for Kafka producers. Those that cannot retry safely may have lost or duplicated records. Set their metadata.max.age.ms to five minutes or less',
    command: 'walrus cluster clients',
  },
  RunningJobs: {
    what: 'handed over a partition before its jobs had finished',
    why: 'A stop waits for half of shutdownTimeout, and a drain for five minutes. These jobs are delivered again when their locks end. Before you restart a node, run `walrus drain`',
    command: 'walrus queue list',
  },
  JobRetention: {
    what: 'skipped jobs whose records were deleted',
    why: "Retention must be longer than a queue's delay, retries and backlog, unless the topic has queue.holds=all. Produce those jobs again; the node's log names the queue",
    command: 'walrus queue list',
  },
  TransactionalIds: {
    what: 'evicted finished transactional ids at their limit',
    why: 'That is normal with Flink. Any other producer should keep its id',
    command: 'walrus transaction list',
  },
  BackgroundFloor: {
    what: 'ran background work at its minimum rate for a minute',
    why: 'More would have delayed the writes of clients, or only queued for a slow disk or link. Repairs, moves, uploads and compaction take longer. Reduce the load, or give the nodes faster disks or links',
    command: 'walrus node list',
  },
  SchemaChecks: {
    what: 'rejected schemas that had waited 30 s for their check',
    why: 'A client sends many schemas, or very large ones. Each user has one place in line, so others wait for one check at most. Set a request quota for that user',
    command: 'walrus cluster clients',
  },
  DiskMemory: {
    severity: 'warning',
    what: 'stored over 80% of what the memory allows',
    why: 'A node needs 128 MiB of memory for each TiB that it stores, or its next start may run out. Raise the memory limit, or add nodes',
    command: 'walrus node list',
  },
  DiskSize: {
    severity: 'warning',
    what: 'stored over 80% of the 16 TiB that a node can address',
    why: 'At that size, its disk counts as full, however large the volume is. Add nodes, or shorten the retention',
    command: 'walrus node list',
  },
} as const satisfies Record<string, Omit<Finding, 'severity'> & Partial<Finding>>;

export type BoundName = keyof typeof BOUNDS;

export const BOUND_REPORTED_MS = 3_600_000;

export const boundsReached: Check = ({ nodes }) =>
  Object.entries(BOUNDS).flatMap(([name, bound]) => {
    const found = nodes.filter(({ reachedBounds }) => reachedBounds?.includes(name) === true);
    const what = `${nodesText(found)} ${bound.what} within the last hour`;
    return found.length === 0 ? [] : { severity: 'notice', ...bound, what };
  });
