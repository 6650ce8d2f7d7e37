/**
 * Fetches committed batches of several partitions, with a long poll. A partition is read from the
 * local replica if there is one, and otherwise from another node, one hop away. Either way, the
 * leader confirms the high watermark first.
 */
import { WalrusError } from '../../../base/errors.ts';
import { MIB } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type {
  FetchRequest,
  FetchResponse,
  FetchResult,
  FetchedPartition,
} from '../../../protocol/client/fetch.ts';
import { batchSizeOf, recordsCountOf, someBatch } from '../../../protocol/recordBatch.ts';
import { isMember, unsealedSegment } from '../../state/queries.ts';
import { fetchCommitted } from './committedFetch.ts';
import type { FetchStages } from './committedFetch.ts';
import { leaderWaitMs } from './highWatermarks.ts';
import type { HighWatermarks } from './highWatermarks.ts';
import { beforeKnownEnd } from './unconfirmedReads.ts';
import { RecordWatches } from './recordWatches.ts';
import { type Reservation, unlimitedReservation } from './responseBudget.ts';
import { type ResponseMemory, unlimitedMemory } from './responseMemory.ts';
import { awaitsDownload, bytesOf, isEnough, lacksEnd, partitionAt } from './fetchState.ts';
import type { FetchServices, FetchSpec, PartitionFetch, WakeUp } from './fetchState.ts';
import { FetchForwarder, ROLLOVER_CATCH_UP_MS } from './fetchForwarder.ts';
import { IdlePartitions } from './idlePartitions.ts';
import { ZoneReads } from './zoneReads.ts';
import { LocalFetcher } from './localFetcher.ts';
import { LongPoll, mayWait, whenLoaded } from './longPoll.ts';

/** Caps the `maxWaitMs` of a request. */
export const WAIT_MS_MAX = 60_000;
/** The wait for a leader where the client can do without a confirmed high watermark. */
const CONFIRM_MS_MAX = 500;
/** How long a fetch without any record waits for the object store, whatever its `maxWaitMs`. */
const DOWNLOAD_WAIT_MS = 1000;
/** How often a fetch starts over. After that, the client skips the empty batches itself. */
const GAP_COUNT_MAX = 64;
const PARTITION_COUNT_MAX = 100_000;
/** The size limit for a peer's response, which is one message. A single batch may exceed it. */
const NODE_BYTES_MAX = 64 * MIB;
/** The result for a connection that is gone. */
const NO_RESPONSE: FetchResponse = { results: [] };
/** Looking at a partition takes about as long as serving this many bytes. */
const PARTITION_COST = 512;

interface Attempt {
  readonly reservation: Reservation | null;
  readonly memory: ResponseMemory;
  readonly poll: LongPoll;
  /** When the fetch began. */
  readonly startMs: number;
  readonly maxBytes: number;
}

export class Fetcher {
  readonly zones: ZoneReads;
  readonly watches: RecordWatches;
  readonly #services: FetchServices;
  readonly #local: LocalFetcher;
  readonly #forwarder: FetchForwarder;

  constructor(services: FetchServices) {
    this.#services = services;
    this.zones = new ZoneReads(services);
    this.watches = new RecordWatches(services.context.clock, (request) => {
      const reservation = unlimitedReservation(services.context.buffers);
      return fetchCommitted(services, request, this.#stages(reservation, undefined)).finally(() =>
        reservation.buffers.release(),
      );
    });
    this.#local = new LocalFetcher(services);
    this.#forwarder = new FetchForwarder(services, this.#local);
    services.context.parts.rpc.handle(
      APIS.Fetch,
      async (request) => await this.#fetch(await this.#prepare(request, true), null),
    );
  }

  get watermarks(): HighWatermarks {
    return this.#services.reader.watermarks;
  }

  /** Creates an empty set. */
  idlePartitions<Item>(): IdlePartitions<Item> {
    return new IdlePartitions(this.#services);
  }

  /**
   * @param reservation - From the connection's budget. It covers the response when this resolves.
   * @throws {WalrusError} MALFORMED. Per-partition errors are in the results.
   */
  async fetch(request: FetchSpec, reservation: Reservation): Promise<FetchResponse> {
    const maxBytes = Math.min(request.maxBytes, reservation.wantedBytesMax);
    const { clock, metrics, traffic, parts } = this.#services.context;
    const startMs = clock.monotonicMs();
    const stages = this.#stages(reservation, request.wakeUp);
    const limited = { ...request, maxBytes, maxWaitMs: Math.min(request.maxWaitMs, WAIT_MS_MAX) };
    const results = await (request.isCommitted === true
      ? fetchCommitted(this.#services, limited, stages)
      : stages.read(await stages.prepare(limited)));
    let bytes = 0;
    let records = 0;
    results.forEach((result, index) => {
      const { topic } = partitionAt(request, index);
      if (result instanceof WalrusError) traffic.failed('fetch', topic);
      else if (result.batches.length > 0) {
        const count = countRecords(result.batches);
        traffic.fetched(topic, count, result.batches.length);
        parts.load.countRead(partitionAt(request, index), result.batches.length);
        traffic.hotPartition.add(partitionAt(request, index), count, result.batches.length);
        bytes += result.batches.length;
        records += count;
      }
    });
    reservation.noteSize(bytes);
    if (records > 0) {
      metrics.read(records, bytes);
      traffic.completed('fetch', startMs);
    }
    return { results };
  }

  #stages(reservation: Reservation, wakeUp: WakeUp | undefined): FetchStages {
    return {
      prepare: (request) => {
        discardReads(reservation);
        return this.#prepare(request, false);
      },
      read: async (prepared) =>
        (await this.#fetchPastGaps(prepared, reservation)).map((result, index) => {
          const wanted = partitionAt(prepared, index);
          return lacksEnd(prepared, wanted)
            ? beforeKnownEnd(wanted, result)
            : withStableOffset(wanted, result);
        }),
      mayWait: () => mayWait(reservation, wakeUp),
    };
  }

  /**
   * Compaction leaves batches without records, and some clients get stuck on a response that has
   * nothing else. So the fetch starts over behind them, until a record or the end comes.
   */
  async #fetchPastGaps(
    first: FetchSpec,
    reservation: Reservation,
  ): Promise<readonly FetchResult[]> {
    for (let request = first, count = 0; ; count += 1) {
      const { results } = await this.#fetch(request, reservation);
      if (count === GAP_COUNT_MAX || !results.some(isGap)) return results;
      const partitions = request.partitions.map((wanted, index) => {
        const result = results[index];
        return isGap(result) ? { ...wanted, offset: result.nextOffset } : wanted;
      });
      request = { ...request, partitions, maxWaitMs: 0 };
      discardReads(reservation);
    }
  }

  /** @param reservation - null for a peer, which limits its own requests. */
  async #fetch(request: FetchSpec, reservation: Reservation | null): Promise<FetchResponse> {
    const poll = new LongPoll(this.#services, request);
    try {
      return await this.#poll(request, reservation, poll);
    } finally {
      poll.close();
    }
  }

  async #poll(
    request: FetchSpec,
    reservation: Reservation | null,
    poll: LongPoll,
  ): Promise<FetchResponse> {
    const { clock, turns } = this.#services.context;
    const startMs = clock.monotonicMs();
    const memory = reservation?.memory ?? unlimitedMemory();
    for (;;) {
      const wantedBytes = await this.#reserve(request, reservation);
      if (isClosed(reservation)) return NO_RESPONSE;
      const queuedMs = clock.monotonicMs();
      const grant = memory.reserve(wantedBytes);
      if (grant !== null) await grant;
      const turn = turns.wait(!memory.isLight);
      if (turn !== null) await turn;
      if (isClosed(reservation)) return NO_RESPONSE;
      memory.queuedMs += clock.monotonicMs() - queuedMs;
      const maxBytes = Math.min(wantedBytes, memory.shareBytes);
      const attempt = this.#attempt(request, { reservation, memory, poll, startMs, maxBytes });
      const results = attempt instanceof Promise ? await attempt : attempt;
      if (Array.isArray(results)) return { results: results as FetchResult[] };
      memory.shrink(0);
      discardReads(reservation);
    }
  }

  /** Reads once. @returns the results, or anything else when it is time to read again. */
  #attempt(request: FetchSpec, attempt: Attempt): FetchResult[] | Promise<unknown> | null {
    const { reservation, memory, poll, startMs, maxBytes } = attempt;
    const { clock, turns } = this.#services.context;
    const waitMs = Math.min(request.maxWaitMs, WAIT_MS_MAX);
    const leftOf = (ms: number): number =>
      mayWait(reservation, request.wakeUp) ? Math.max(0, startMs + ms - clock.monotonicMs()) : 0;
    let leftMs = leftOf(waitMs);
    const reads = this.#local.readAll(request, maxBytes, reservation, poll.unchanged);
    const bytes = bytesOf(reads);
    turns.charge(bytes + PARTITION_COST * reads.length);
    const loaded = whenLoaded(clock, reads, startMs);
    if (loaded !== null) {
      discardReads(reservation);
      return loaded.then(() => null);
    }
    if (!memory.tryHold(bytes)) return null;
    reservation?.keep(bytes);
    if (reads.some((read) => 'holders' in read))
      return this.#forwarder.forward(request, reads, { leftMs, reservation, memory });
    memory.settle(bytes);
    const results = reads as FetchResult[];
    if (awaitsDownload(results)) leftMs = leftOf(Math.max(waitMs, DOWNLOAD_WAIT_MS));
    else if (isEnough(results, request.minBytes)) leftMs = 0;
    if (leftMs <= 0) return results;
    discardReads(reservation);
    return poll.wait(results, { leftMs, reservation });
  }

  /** @returns how many bytes may be read now. Waits while the client has too much unread data. */
  async #reserve({ maxBytes }: FetchRequest, reservation: Reservation | null): Promise<number> {
    const { maxFetchBytes, maxFrameBytes } = this.#services.context.limits;
    const wantedBytes = Math.min(maxBytes, maxFetchBytes);
    if (reservation === null) return Math.min(wantedBytes, NODE_BYTES_MAX);
    // A batch that is larger than the wanted size is read as a whole.
    return Math.min(
      wantedBytes,
      await reservation.take({ leastBytes: maxFrameBytes, wantedBytes }),
    );
  }

  /** Waits for partitions that this node does not know yet, and for their ends. */
  async #prepare(request: FetchSpec, isPeer: boolean): Promise<FetchSpec> {
    const { router, reader, context } = this.#services;
    const { partitions, needsConfirmedEnd = false } = request;
    if (partitions.length > PARTITION_COUNT_MAX) {
      throw new WalrusError('MALFORMED', `A fetch has at most ${PARTITION_COUNT_MAX} partitions`);
    }
    const startMs = context.clock.monotonicMs();
    if (!partitions.every((wanted) => router.knowsPartition(wanted))) await router.barrier();
    else if (isPeer && partitions.some((each) => this.#mayHaveMissedRollover(each)))
      await router.catchUp(ROLLOVER_CATCH_UP_MS);
    const ends = isPeer
      ? partitions.map((wanted) => reader.watermarks.asLeader(wanted))
      : await reader.watermarks.confirm(
          partitions,
          needsConfirmedEnd ? leaderWaitMs(context) : CONFIRM_MS_MAX,
          request.arrivedMs,
        );
    // Spreading would be several times as slow, for every partition of every fetch.
    const confirmed = partitions.map(({ topic, partition, offset, maxBytes = Infinity }, at) => {
      return { topic, partition, offset, maxBytes, end: ends[at] ?? null };
    });
    if (request.prefersOwnZone === true && confirmed.some((each) => this.zones.isTrailing(each)))
      await this.zones.catchUp(confirmed);
    return {
      ...request,
      maxWaitMs: Math.max(0, request.maxWaitMs - (context.clock.monotonicMs() - startMs)),
      partitions: confirmed,
    };
  }

  /** A peer that asks for the open segment of other nodes may have seen it move to this one. */
  #mayHaveMissedRollover({ topic, partition, offset }: PartitionFetch): boolean {
    const { router, context } = this.#services;
    const open = unsealedSegment(router.metadata, topic, partition);
    if (open === undefined || offset < open.baseOffset) return false;
    return !isMember(open, context.parts.self.diskId);
  }
}

function isClosed(reservation: Reservation | null): boolean {
  return reservation?.isOpen === false;
}

function discardReads(reservation: Reservation | null): void {
  reservation?.end();
  reservation?.buffers.release();
}

function withStableOffset({ end }: PartitionFetch, result: FetchResult): FetchResult {
  if (!end || end.stableOffset === end.highWatermark || result instanceof WalrusError)
    return result;
  return { ...result, stableOffset: end.stableOffset };
}

function isGap(result: FetchResult | undefined): result is FetchedPartition {
  if (result === undefined || result instanceof WalrusError) return false;
  return result.batches.length > 0 && !someBatch(result.batches, hasRecords);
}

function hasRecords(batches: Uint8Array, at: number): boolean {
  return recordsCountOf(batches, at) > 0;
}

function countRecords(batches: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < batches.length; at += batchSizeOf(batches, at)) {
    count += recordsCountOf(batches, at);
  }
  return count;
}
