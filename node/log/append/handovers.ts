/**
 * Keeps a producer without idempotence in order when its partition's advertised leader changes
 * (O7). Clients send to a new leader at once, while earlier batches are still on their way through
 * the old one. So a connection's first batch waits until the old one has flushed them.
 *
 * A node that is not the leader may be about to learn that it is, so it has the leader flush too.
 * A leader's flush skips batches that wait for a flush themselves, so no two wait for each other.
 */
import { sleep } from '../../../base/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import type { NodeId } from '../../../base/units.ts';
import { FLUSH_PARTITION } from '../../../protocol/peer/forwarding.ts';
import type { FlushRequest } from '../../../protocol/peer/forwarding.ts';
import type { ServerContext } from '../../start/serverContext.ts';
import type { PartitionName } from '../router.ts';
import { LeaderHistory } from './leaderHistory.ts';
import type { Tenure } from './leaderHistory.ts';

/** A flush first waits for batches that were sent just before the one that has caused it. */
const TRANSIT_MS = 5;
/**
 * Backpressure hides batches in sockets, so a handover waits until none has come for this long...
 */
const QUIET_MS = 100;
/** ...or, as other producers may keep writing, until those of this first period are decided. */
const QUIET_WAIT_MS_MAX = 1000;
/** Nodes learn of a new leader within this time of each other: a few heartbeats. */
export const DISAGREEMENT_MS_MAX = 1000;
const AGREEMENT_POLL_MS = 20;
/** After this, a batch no longer waits for a node that is alive but does not respond. */
const FLUSH_TIMEOUT_MS = 5000;

/** The batches without a producer id that reach this node for one partition. */
interface Inflow {
  /** Resolve once all that have arrived, or that were let into the queue, are decided. */
  arrived: Promise<void>;
  queued: Promise<void>;
  decidedMs: number;
  readonly lanes: WeakMap<ProducerConnection, Lane>;
  /** The lanes with pending batches. */
  readonly busy: Set<Lane>;
}

/** One connection's part of an inflow. */
interface Lane {
  readonly connection: ProducerConnection;
  /** As of its last batch. */
  tenure: Tenure | null;
  readMs: number;
  pendingCount: number;
  /** What its batches wait for. */
  gate: Promise<void> | null;
}

export interface ProducerConnection {
  /** Resolves once the requests that have been read so far no longer wait for their turn. */
  whenBegun(): Promise<void>;
}

/** Where a batch comes from. */
export interface Origin {
  readonly connection: ProducerConnection;
  /** When its request was read. */
  readonly readMs: number;
}

interface Passage<Result> extends PartitionName, Origin {
  /** Valid during the call only. */
  readonly batches: Uint8Array;
  readonly append: (batches: Uint8Array) => Promise<Result>;
}

const ignore = (): void => undefined;

export class Handovers {
  readonly #context: ServerContext;
  readonly #history: LeaderHistory;
  /** By topic and partition, until the topic is deleted. */
  readonly #inflows = new Map<string, Inflow[]>();
  /** Ends each pending flush request, if its node dies. */
  readonly #awaited = new Map<() => void, NodeId>();

  constructor(context: ServerContext) {
    this.#context = context;
    this.#history = new LeaderHistory(context);
    const { rpc, session, metadata } = context.parts;
    rpc.handle(FLUSH_PARTITION, (request) => this.#flush(request).then(() => null));
    session.onLiveness(() => {
      for (const [end, nodeId] of this.#awaited) if (!session.aliveNodeIds.has(nodeId)) end();
    });
    metadata.onApplied(({ isRestored, topics }) => {
      for (const name of isRestored ? this.#inflows.keys() : topics) {
        if (!metadata.metadata.topics.has(name)) this.#inflows.delete(name);
      }
    });
  }

  /** Appends a batch once it cannot overtake the earlier ones of its client. */
  pass<Result>(passage: Passage<Result>): Promise<Result> {
    const tenure = this.#history.tenureOf(passage);
    if (tenure === undefined) return passage.append(passage.batches);
    const inflow = this.#inflowOf(passage);
    const lane = inflow.lanes.get(passage.connection) ?? newLane(inflow, passage.connection);
    // A client that sent its batch before the change has not followed it.
    if (passage.readMs >= tenure.sinceMs) this.#closeGate(lane, tenure, passage);
    lane.readMs = passage.readMs;
    const append = (batches: Uint8Array): Promise<Result> => {
      const appended = passage.append(batches);
      inflow.queued = both(inflow.queued, appended.then(ignore, ignore));
      return appended;
    };
    const held = lane.gate === null ? passage.batches : passage.batches.slice();
    const result = lane.gate?.then(() => append(held)) ?? append(held);
    const decided = (): void => {
      lane.pendingCount -= 1;
      if (lane.pendingCount === 0) inflow.busy.delete(lane);
      inflow.decidedMs = this.#context.clock.monotonicMs();
    };
    lane.pendingCount += 1;
    inflow.busy.add(lane);
    inflow.arrived = both(inflow.arrived, result.then(decided, decided));
    return result;
  }

  #inflowOf({ topic, partition }: PartitionName): Inflow {
    const inflows = this.#inflows.get(topic) ?? [];
    this.#inflows.set(topic, inflows);
    return (inflows[partition] ??= newInflow());
  }

  /** Makes a lane wait if its client may have come from another node. */
  #closeGate(
    lane: Lane,
    tenure: Tenure,
    { topic, partition, readMs }: PartitionName & Origin,
  ): void {
    const { self, session } = this.#context.parts;
    const { leader } = tenure;
    const isHandover = leader === self.nodeId;
    // A client that keeps writing here has not been away, whatever has changed meanwhile.
    const isSettled =
      readMs - lane.readMs < DISAGREEMENT_MS_MAX || (isHandover && lane.tenure === tenure);
    lane.tenure = tenure;
    if (isSettled || leader === null) return;
    const flushes = (isHandover ? this.#history.formersOf(tenure) : [leader])
      .filter((id) => session.aliveNodeIds.has(id))
      .map((id) => this.#request(id, { topic, partition, leader }));
    if (flushes.length === 0) return;
    const gate = Promise.all([lane.gate, ...flushes]).then(ignore);
    lane.gate = gate;
    // The batches that wait are appended right after this, before another one can arrive.
    void gate.then(() => {
      if (lane.gate === gate) lane.gate = null;
    });
  }

  /** Resolves on a failure too: releases before 0.4.0 do not know the request. */
  #request(nodeId: NodeId, request: FlushRequest): Promise<void> {
    const { rpc, metadata } = this.#context.parts;
    const address = metadata.metadata.nodes.get(nodeId)?.peerAddress;
    if (address === undefined) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        this.#awaited.delete(end);
        resolve();
      };
      this.#awaited.set(end, nodeId);
      rpc.call(address, FLUSH_PARTITION, request, FLUSH_TIMEOUT_MS).then(end, (error: unknown) => {
        if (!isWalrusError(error)) throw error;
        end();
      });
    });
  }

  async #flush(request: FlushRequest): Promise<void> {
    const { clock, parts } = this.#context;
    await sleep(clock, TRANSIT_MS);
    const isAgreed = await this.#awaitAgreement(request);
    const inflow = this.#inflows.get(request.topic)?.[request.partition];
    if (inflow === undefined) return;
    if (request.leader !== parts.self.nodeId) {
      await Promise.all([...inflow.busy].map(({ connection }) => connection.whenBegun()));
      if (isAgreed) await inflow.arrived;
      await this.#awaitQuiet(inflow);
    }
    await inflow.queued;
  }

  /** If two nodes disagree about the leader, one is about to learn better. Is it this one? */
  async #awaitAgreement(request: FlushRequest): Promise<boolean> {
    const { clock } = this.#context;
    const untilMs = clock.monotonicMs() + DISAGREEMENT_MS_MAX;
    while (this.#history.tenureOf(request)?.leader !== request.leader) {
      if (clock.monotonicMs() >= untilMs) return false;
      await sleep(clock, AGREEMENT_POLL_MS);
    }
    return true;
  }

  async #awaitQuiet(inflow: Inflow): Promise<void> {
    const { clock } = this.#context;
    const untilMs = clock.monotonicMs() + QUIET_WAIT_MS_MAX;
    while (clock.monotonicMs() < untilMs) {
      const { queued } = inflow;
      await queued;
      const leftMs = inflow.decidedMs + QUIET_MS - clock.monotonicMs();
      if (leftMs > 0) await sleep(clock, Math.ceil(leftMs));
      else if (queued === inflow.queued) return;
    }
  }
}

function both(one: Promise<void>, other: Promise<void>): Promise<void> {
  return one.then(() => other);
}

function newInflow(): Inflow {
  const done = Promise.resolve();
  return {
    arrived: done,
    queued: done,
    decidedMs: -Infinity,
    lanes: new WeakMap(),
    busy: new Set(),
  };
}

function newLane({ lanes }: Inflow, connection: ProducerConnection): Lane {
  const lane = { connection, tenure: null, readMs: -Infinity, pendingCount: 0, gate: null };
  lanes.set(connection, lane);
  return lane;
}
