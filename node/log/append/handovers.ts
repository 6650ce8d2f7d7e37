/**
 * Keeps a producer without idempotence in order when its partition's advertised leader changes
 * (O7). Clients send to a new leader at once, while earlier batches are still on their way through
 * the old one. So a connection's first batch waits until the old one has flushed them.
 *
 * A node that is not the leader may be about to learn that it is, so it has the leader flush too.
 * A leader's flush skips batches that wait for a flush themselves, so no two wait for each other.
 */
import { copyOf } from '../../../base/binary/copy.ts';
import { sleep } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { InProgress } from '../../../base/scheduling/inProgress.ts';
import { MIB } from '../../../base/units.ts';
import { FLUSH_PARTITION } from '../../../protocol/peer/forwarding.ts';
import type { FlushRequest } from '../../../protocol/peer/forwarding.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { LeaderMoves } from '../leaderMoves.ts';
import { isAwaited } from '../outage.ts';
import type { PartitionName } from '../router.ts';
import type { AppendQueues } from './appendQueues.ts';
import type { OnProduced } from './appender.ts';
import { FlushRequests } from './flushRequests.ts';
import { DISAGREEMENT_MS_MAX, LeaderHistory } from './leaderHistory.ts';
import type { Tenure } from './leaderHistory.ts';
import { notServed, releasedError } from './stall.ts';

type Context = ServerContext<'bounds' | 'health' | 'metadata' | 'rpc' | 'self' | 'session'>;

/** A flush first waits for batches that were sent just before the one that has caused it. */
const TRANSIT_MS = 5;
/** More may be on the wire, so a handover waits until none has come for this long... */
const QUIET_MS = 100;
/** ...or, as other producers may keep writing, until those of this first period are decided. */
const QUIET_WAIT_MS_MAX = 1000;
const AGREEMENT_POLL_MS = 20;
/**
 * Backpressure hides batches in sockets. A handover waits until each such connection has caught up,
 * or has been read for as much as its sockets can hold, or else warns after this time.
 */
const SOCKET_BYTES_MAX = 16 * MIB;
const BACKLOG_MS_MAX = 60_000;
/** A connection has caught up after this long without backpressure. Either end may lack CPU. */
const CAUGHT_UP_MS = 1000;

/** What batches wait for, and then fail with; null if they need not wait. */
type Gate = Promise<WalrusError | null> | null;

/** The batches without a producer id that reach this node for one partition. */
interface Inflow {
  /** The undecided ones among all that have arrived, and among those let into the queue. */
  readonly arrived: InProgress;
  readonly queued: InProgress;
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
  gate: Gate;
}

export interface ProducerConnection {
  /** Resolves once the requests that have been read so far no longer wait for their turn. */
  whenBegun(): Promise<void>;
  hasWaitingRequests(): boolean;
  /** How much has been read, and when backpressure last kept more from being read. */
  reading(): { readonly sizeBytes: number; readonly pausedMs: number };
  /** Resolves once nothing more is read. */
  readonly whenEnded: Promise<void>;
}

/** Where a batch comes from. */
export interface Origin {
  readonly connection: ProducerConnection;
  /** When its request was read. */
  readonly readMs: number;
}

interface Passage extends PartitionName, Origin {
  /** Valid during the call only. */
  readonly batches: Uint8Array;
  /** How long the batches may wait for a leader, which includes its handover (O10). */
  readonly leaderWaitMs?: number | undefined;
  readonly append: (
    batches: Uint8Array,
    leaderWaitMs: number | undefined,
    done: OnProduced,
  ) => void;
}

export class Handovers {
  readonly moves: LeaderMoves;
  readonly #context: Context;
  readonly #history: LeaderHistory;
  /** By topic and partition, until the topic is deleted. */
  readonly #inflows = new Map<string, Inflow[]>();
  readonly #flushes: FlushRequests;
  /** The open connections that have a lane, each with the handovers that its batches wait for. */
  readonly #connections = new Map<ProducerConnection, Set<Tenure>>();
  readonly #queues: Pick<AppendQueues, 'releasedMs'>;

  constructor(context: Context, queues: Pick<AppendQueues, 'releasedMs'>) {
    this.#queues = queues;
    this.#context = context;
    this.#history = new LeaderHistory(context);
    this.moves = new LeaderMoves(context, this.#history);
    this.#flushes = new FlushRequests(context);
    const { rpc, metadata } = context;
    rpc.handle(FLUSH_PARTITION, (request) => this.#flush(request).then(() => null));
    metadata.onApplied(({ isRestored, topics }) => {
      for (const name of isRestored ? this.#inflows.keys() : topics) {
        if (!metadata.state.topics.has(name)) this.#inflows.delete(name);
      }
    });
  }

  /**
   * Whether a flush would see all that a connection has sent. Otherwise it has to infer what the
   * client knows, which works only if the client learns of all moves at once.
   */
  isCaughtUp(connection: ProducerConnection): boolean {
    const unpausedMs = this.#context.clock.monotonicMs() - connection.reading().pausedMs;
    const isGated = (this.#connections.get(connection)?.size ?? 0) > 0;
    return unpausedMs >= CAUGHT_UP_MS && !isGated && !connection.hasWaitingRequests();
  }

  /** Appends a batch once it cannot overtake the earlier ones of its client. */
  pass(passage: Passage, done: OnProduced): void {
    const tenure = this.#history.tenureOf(passage);
    if (tenure === undefined) {
      this.#append(passage, done);
      return;
    }
    const inflow = this.#inflowOf(passage);
    const lane = inflow.lanes.get(passage.connection) ?? this.#newLane(inflow, passage.connection);
    // A client that sent its batch before the change has not followed it.
    if (passage.readMs >= tenure.sinceMs) this.#closeGate(lane, tenure, passage);
    lane.readMs = passage.readMs;
    lane.pendingCount += 1;
    inflow.busy.add(lane);
    const ticket = inflow.arrived.begin();
    const decided: OnProduced = (result) => {
      lane.pendingCount -= 1;
      if (lane.pendingCount === 0) inflow.busy.delete(lane);
      inflow.decidedMs = this.#context.clock.monotonicMs();
      inflow.arrived.end(ticket);
      done(result);
    };
    if (lane.gate === null) {
      this.#enqueue(inflow, passage, decided);
      return;
    }
    const { clock } = this.#context;
    const batches = copyOf(passage.batches);
    const deadlineMs = clock.monotonicMs() + (passage.leaderWaitMs ?? Infinity);
    lane.gate
      .then((error) => {
        const leaderWaitMs = deadlineMs - clock.monotonicMs();
        if (error !== null || leaderWaitMs <= 0) decided(error ?? notServed(passage, null));
        else this.#enqueue(inflow, { ...passage, batches, leaderWaitMs }, decided);
      })
      .catch((bug: unknown) => this.#context.onBug(bug));
  }

  #enqueue({ queued }: Inflow, passage: Passage, done: OnProduced): void {
    const ticket = queued.begin();
    this.#append(passage, (result) => {
      queued.end(ticket);
      done(result);
    });
  }

  #append(passage: Passage, done: OnProduced): void {
    const isReleased = passage.readMs <= this.#queues.releasedMs;
    if (isReleased) done(releasedError(passage));
    else passage.append(passage.batches, passage.leaderWaitMs, done);
  }

  #newLane({ lanes }: Inflow, connection: ProducerConnection): Lane {
    const lane = { connection, tenure: null, readMs: -Infinity, pendingCount: 0, gate: null };
    lanes.set(connection, lane);
    if (!this.#connections.has(connection)) {
      this.#connections.set(connection, new Set());
      void connection.whenEnded.then(() => this.#connections.delete(connection));
    }
    return lane;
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
    const { self } = this.#context;
    const { leader } = tenure;
    const isHandover = leader === self.nodeId;
    // A client that keeps writing here has not been away, whatever has changed meanwhile.
    const isSettled =
      readMs - lane.readMs < DISAGREEMENT_MS_MAX || (isHandover && lane.tenure === tenure);
    lane.tenure = tenure;
    if (isSettled) return;
    const flushed = this.#flushed(lane, tenure, { topic, partition });
    if (flushed === null) return;
    const gate = firstError([lane.gate, flushed]);
    lane.gate = gate;
    // The batches that wait are appended right after this, before another one can arrive.
    void gate.then((error) => {
      if (lane.gate === gate) lane.gate = null;
      // The next batch has to ask again.
      if (error !== null) {
        lane.tenure = null;
        lane.readMs = -Infinity;
      }
    });
  }

  /** Has the nodes flush that a lane's client may have come from; null if there are none. */
  #flushed(lane: Lane, tenure: Tenure, name: PartitionName): Gate {
    const { self } = this.#context;
    const { leader } = tenure;
    if (leader === null) return null;
    const isHandover = leader === self.nodeId;
    const flushes = (isHandover ? this.#history.formersOf(tenure) : [leader])
      .filter((id) => isAwaited(id, this.#context))
      .map((id) => this.#flushes.send(id, { ...name, leader }));
    if (flushes.length === 0) return null;
    if (!isHandover) return this.#reconsider(firstError(flushes), lane, name);
    const awaited = this.#connections.get(lane.connection)?.add(tenure);
    return firstError(flushes).finally(() => awaited?.delete(tenure));
  }

  /** The client may have known before this node that it leads. That needs a handover's flush. */
  async #reconsider(flushed: Gate, lane: Lane, name: PartitionName): Promise<WalrusError | null> {
    const { clock, self } = this.#context;
    const startMs = clock.monotonicMs();
    const error = await flushed;
    if (error !== null) return error;
    if (clock.monotonicMs() - startMs >= DISAGREEMENT_MS_MAX) await this.#catchUp();
    const tenure = this.#history.tenureOf(name);
    return tenure?.leader === self.nodeId ? await this.#flushed(lane, tenure, name) : null;
  }

  /** A node that is short of CPU can be behind for longer than a few heartbeats. */
  async #catchUp(): Promise<void> {
    await this.#context.metadata.barrier().catch((error: unknown) => {
      if (!isWalrusError(error)) throw error; // without a quorum, no leader changes
    });
  }

  async #flush(request: FlushRequest): Promise<void> {
    const { clock, self } = this.#context;
    await sleep(clock, TRANSIT_MS);
    const isAgreed = await this.#awaitAgreement(request);
    const inflow = this.#inflows.get(request.topic)?.[request.partition];
    if (inflow === undefined) return;
    if (request.leader !== self.nodeId) {
      const lanes = [...this.#connections.keys()].flatMap((each) => inflow.lanes.get(each) ?? []);
      if (isAgreed) await Promise.all(lanes.map((lane) => this.#awaitBacklog(lane, request)));
      // Requests behind a gate cannot begin, and the gate may be waiting for the sender's flush.
      const busy = [...inflow.busy].filter(({ gate }) => isAgreed || gate === null);
      await Promise.all(busy.map(({ connection }) => connection.whenBegun()));
      if (isAgreed) await inflow.arrived.whenEnded();
      await this.#awaitQuiet(inflow);
    }
    await inflow.queued.whenEnded();
  }

  /** If two nodes disagree about the leader, one is about to learn better. Is it this one? */
  async #awaitAgreement(request: FlushRequest): Promise<boolean> {
    const { clock } = this.#context;
    const untilMs = clock.monotonicMs() + DISAGREEMENT_MS_MAX;
    const isAgreed = (): boolean => this.#history.tenureOf(request)?.leader === request.leader;
    while (!isAgreed() && clock.monotonicMs() < untilMs) await sleep(clock, AGREEMENT_POLL_MS);
    if (!isAgreed()) await this.#catchUp();
    return isAgreed();
  }

  async #awaitBacklog({ connection, readMs }: Lane, name: FlushRequest): Promise<void> {
    const { clock, logger } = this.#context;
    const startMs = clock.monotonicMs();
    const endBytes = connection.reading().sizeBytes + SOCKET_BYTES_MAX;
    const sinceMs = this.#history.tenureOf(name)?.sinceMs ?? 0;
    const isBehind = (): boolean => {
      const { sizeBytes, pausedMs } = connection.reading();
      return sizeBytes < endBytes && clock.monotonicMs() - pausedMs < CAUGHT_UP_MS;
    };
    if (startMs - readMs >= BACKLOG_MS_MAX || !isBehind()) return;
    while (isBehind()) {
      const awaited = this.#connections.get(connection);
      if (awaited === undefined) break;
      // Its client knows of a later change, and so of this one. Two nodes that have swapped
      // partitions would otherwise wait for each other.
      if ([...awaited].some((tenure) => tenure.sinceMs >= sinceMs)) return;
      if (clock.monotonicMs() - startMs >= BACKLOG_MS_MAX) {
        const what = 'a handover may reorder the unread batches of a producer without idempotence';
        this.#context.bounds.note('HandoverBacklog');
        logger.log('warn', what, { ...name, waitedMs: BACKLOG_MS_MAX });
        return;
      }
      await sleep(clock, QUIET_MS);
    }
    await connection.whenBegun();
  }

  async #awaitQuiet(inflow: Inflow): Promise<void> {
    const { clock } = this.#context;
    const untilMs = clock.monotonicMs() + QUIET_WAIT_MS_MAX;
    while (clock.monotonicMs() < untilMs) {
      const { begunCount } = inflow.queued;
      await inflow.queued.whenEnded();
      const leftMs = inflow.decidedMs + QUIET_MS - clock.monotonicMs();
      if (leftMs > 0) await sleep(clock, Math.ceil(leftMs));
      else if (begunCount === inflow.queued.begunCount) return;
    }
  }
}

async function firstError(gates: readonly Gate[]): Promise<WalrusError | null> {
  const errors = await Promise.all(gates.filter((gate) => gate !== null));
  return errors.find((error) => error !== null) ?? null;
}

function newInflow(): Inflow {
  return {
    arrived: new InProgress(),
    queued: new InProgress(),
    decidedMs: -Infinity,
    lanes: new WeakMap(),
    busy: new Set(),
  };
}
