/**
 * Routes `GET` and GetNext requests to the shared cursors of a topic's partitions. Each cursor
 * lives on the leader of the partition's open segment.
 *
 * - A topic is reported as empty only if the leader of every partition has confirmed it.
 * - A request that holds records of one cursor never waits for another cursor, because other
 *   requests are waiting for those records to be delivered.
 */
import { WalrusError } from '../../../base/errors.ts';
import type { PeerIdentity } from '../../../base/system/network.ts';
import { nodeId } from '../../../base/units.ts';
import type { NodeId } from '../../../base/units.ts';
import type { NextRecord } from '../../../protocol/client/getNext.ts';
import { TAKE_NEXT } from '../../../protocol/peer/requests.ts';
import type { TakeNextRequest, TakeNextResponse } from '../../../protocol/peer/requests.ts';
import type { TopicRecord } from '../../state/types.ts';
import { CursorDemand, TAKE_COUNT_MAX } from './cursorDemand.ts';
import type { PollResult } from './cursorDemand.ts';
import type { CursorRecord, NextTaker } from './cursorRecord.ts';
import type { Taken, TakeResult } from './partitionCursor.ts';
import { asWalrusError } from '../../log/append/appender.ts';
import { RemoteCursors } from './remoteCursors.ts';
import type { RemoteResult } from './remoteCursors.ts';
import type { PartitionName } from '../../log/router.ts';
import { LocalCursors } from './localCursors.ts';
import type { CursorServices, LocalCursor } from './localCursors.ts';

const RETRY_MS = 25;

/** The node that requests records. */
interface Requester {
  readonly taker: NodeId;
  readonly count: number;
  isWanted(owned: LocalCursor): boolean;
}

export class SharedCursors {
  readonly #services: CursorServices;
  readonly #local: LocalCursors;
  readonly #remote: RemoteCursors;
  /** Topics that clients are waiting for. */
  readonly #demands = new Map<string, CursorDemand>();
  /** The partition at which each topic's next poll starts, so that none starves. */
  readonly #rotations = new Map<string, number>();

  constructor(services: CursorServices) {
    this.#services = services;
    this.#remote = new RemoteCursors(services.context);
    this.#local = new LocalCursors(services);
    const { rpc, metadata } = services.context;
    metadata.onApplied(({ segments, isRestored }) => {
      if (segments.size === 0 && !isRestored) return;
      this.#dropDeletedTopics();
      this.#local.dropStale(isRestored ? null : segments);
    });
    rpc.handle(TAKE_NEXT, (request, from) => this.#servePeer(request, from));
  }

  stop(): void {
    this.#local.stop();
  }

  #dropDeletedTopics(): void {
    const { metadata } = this.#services.router;
    for (const name of this.#rotations.keys()) {
      if (!metadata.topics.has(name)) this.#rotations.delete(name);
    }
    this.#remote.forgetAllBut(metadata.topics);
  }

  get #self(): NodeId {
    return this.#services.context.self.nodeId;
  }

  /** Takes the next record from any partition of a topic, within the request timeout. */
  next(topic: TopicRecord, waiting: NextTaker): void {
    const { name } = topic;
    const isFirst = topic.partitions.length === 1 && !this.#demands.has(name);
    const owned = isFirst ? this.#local.get({ topic: name, partition: 0 }) : null;
    if (owned === null) {
      this.#demandFor(name).add(waiting);
      return;
    }
    // The usual case, without a promise: there is one partition, and this node leads it.
    owned.cursor.take({
      taker: this.#self,
      count: 1,
      isWanted: () => waiting.isWanted(),
      done: ({ taken: [taken], error }) => {
        if (error?.retriable === true && error.code !== 'OVERLOADED') {
          this.#demandFor(name).add(waiting); // the cursor is being handed over, or opened
        } else waiting.done(error, taken === undefined ? null : this.#handedHere(owned, taken));
      },
    });
  }

  #demandFor(topic: string): CursorDemand {
    const known = this.#demands.get(topic);
    if (known !== undefined) return known;
    const { progress } = this.#services;
    const { clock, limits } = this.#services.context;
    const demand = new CursorDemand({
      clock,
      requestTimeoutMs: limits.requestTimeoutMs,
      poll: (count) => this.#poll(topic, count),
      pause: () => progress.moved(topic, RETRY_MS, clock),
      onIdle: () => void this.#demands.delete(topic),
    });
    this.#demands.set(topic, demand);
    return demand;
  }

  /** Polls the partitions round-robin until there are enough records. */
  async #poll(topic: string, count: number): Promise<PollResult> {
    const handed: CursorRecord[] = [];
    let failure: WalrusError | null = null;
    let isEnd = true;
    try {
      const record = await this.#services.router.findTopic(topic);
      const responses = new Map<string, RemoteResult>();
      for (const partition of this.#pollOrder(topic, record.partitions.length)) {
        if (handed.length >= count) break;
        const name = { topic, partition };
        const left = count - handed.length;
        const found = await (handed.length === 0
          ? this.#takeFromLeader(name, left, responses)
          : this.#takeIfFree(name, this.#asLocal(left)));
        handed.push(...found.handed);
        isEnd &&= found.isEnd;
        failure ??= found.failure;
      }
      const last = handed.at(-1);
      if (last !== undefined) this.#rotations.set(topic, last.partition + 1);
    } catch (error) {
      failure = asWalrusError(error);
    }
    return { handed, isEnd, failure };
  }

  /** Disconnected local clients are filtered out after the poll. */
  #asLocal(count: number): Requester {
    return { taker: this.#self, count, isWanted: () => true };
  }

  /** The partitions in the order of the next poll. */
  #pollOrder(topic: string, count: number): readonly number[] {
    const start = this.#rotations.get(topic) ?? 0;
    return Array.from({ length: count }, (_, i) => (start + i) % count);
  }

  /** @param responses - By address. Each leader gets one request for all its partitions. */
  async #takeFromLeader(
    name: PartitionName,
    count: number,
    responses: Map<string, RemoteResult>,
  ): Promise<PollResult> {
    const leadership = this.#services.router.leadership(name);
    if (leadership?.type === 'Here') return await this.#takeHere(name, this.#asLocal(count));
    if (leadership?.type !== 'There') return failed(noLeader(name));
    const { address } = leadership;
    const response =
      responses.get(address) ?? (await this.#remote.take(address, name.topic, count));
    responses.set(address, { ...response, handed: [] });
    const { handed, ended, failure } = response;
    const isEnd = ended.has(name.partition);
    if (handed.length > 0 || isEnd || failure !== null) return { handed, isEnd, failure };
    // The node skipped this partition: by its own metadata, it is not the leader.
    return failed(noLeader(name));
  }

  /** Takes records from a partition that this node leads. */
  async #takeHere(name: PartitionName, requester: Requester): Promise<PollResult> {
    const owned = this.#local.get(name);
    if (owned === null) return failed(noLeader(name));
    const { taken, isEnd, error } = await take(owned, requester);
    const handed = taken.map((each) => this.#handedHere(owned, each));
    return { handed, isEnd, failure: error };
  }

  /** Like `#takeHere`, but never waits for another taker. For requests that hold records. */
  async #takeIfFree(name: PartitionName, requester: Requester): Promise<PollResult> {
    const owned = this.#local.get(name);
    return owned?.cursor.isFree(requester.taker) === true ? this.#takeHere(name, requester) : MORE;
  }

  /** Serves a peer from the partitions that this node leads. Never forwards, to avoid loops. */
  async #servePeer(request: TakeNextRequest, from: PeerIdentity): Promise<TakeNextResponse> {
    const { topic, maxCount } = request;
    const { partitions } = await this.#services.router.findTopic(topic);
    const led = this.#pollOrder(topic, partitions.length).filter(
      (partition) => this.#services.router.leadership({ topic, partition })?.type === 'Here',
    );
    if (led.length === 0) throw noLeader({ topic, partition: 0 });
    const requester = this.#begin(led, request, nodeId(from.nodeId));
    const records: NextRecord[] = []; // settled by the other node's ConfirmDelivery
    const ended: number[] = [];
    let failure: WalrusError | null = null;
    const count = Math.min(maxCount, TAKE_COUNT_MAX);
    for (const partition of led) {
      if (records.length >= count) break;
      const name = { topic, partition };
      const one = { ...requester, count: count - records.length };
      const found = await (records.length === 0
        ? this.#takeHere(name, one)
        : this.#takeIfFree(name, one));
      for (const { offset: at, value } of found.handed)
        records.push({ partition, offset: at, value });
      if (found.isEnd) ended.push(partition);
      failure ??= found.failure;
    }
    const last = records.at(-1);
    if (last !== undefined) this.#rotations.set(topic, last.partition + 1);
    if (failure !== null && records.length === 0) throw failure;
    return { records, ended };
  }

  /** Registers a peer's request with all cursors in one turn, which releases lost records. */
  #begin(led: readonly number[], call: TakeNextRequest, taker: NodeId): Requester {
    const { topic } = call;
    for (const partition of led) {
      if (this.#local.get({ topic, partition })?.cursor.resume(taker, call) !== false) continue;
      throw new WalrusError(
        'CONFLICT',
        `A later request from node ${taker} has superseded this one`,
      );
    }
    return {
      taker,
      count: 0,
      isWanted: ({ cursor }) => cursor.isCurrent(taker, call),
    };
  }

  #handedHere(owned: LocalCursor, { offset: at, value }: Taken): CursorRecord {
    const { partition } = owned.name;
    return {
      partition,
      offset: at,
      value,
      settle: (wasDelivered) => owned.cursor.settle(at, wasDelivered, this.#self),
    };
  }
}

/** There may be more. */
const MORE: PollResult = { handed: [], isEnd: false, failure: null };

function failed(failure: WalrusError): PollResult {
  return { handed: [], isEnd: false, failure };
}

function take(owned: LocalCursor, requester: Requester): Promise<TakeResult> {
  const { taker, count } = requester;
  return new Promise((done) => {
    owned.cursor.take({ taker, count, isWanted: () => requester.isWanted(owned), done });
  });
}

function noLeader({ topic, partition }: PartitionName): WalrusError {
  return new WalrusError('NOT_LEADER', `${topic}/${partition} has no leader at the moment`);
}
