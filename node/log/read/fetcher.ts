/**
 * Fetches committed batches of several partitions, with a long poll. A partition is read from the
 * local replica if there is one, and otherwise from another node, one hop away. Either way, the
 * leader confirms the high watermark first.
 */
import { ResponseBuffers } from '../../../base/binary/responseBuffers.ts';
import { WalrusError } from '../../../base/errors.ts';
import { MIB } from '../../../base/units.ts';
import type { FetchResponse } from '../../../protocol/client/fetch.ts';
import { batchSizeOf, recordsCountOf } from '../../../protocol/recordBatch.ts';
import { PEER_FETCH } from '../../../protocol/peer/forwarding.ts';
import { isMember, unsealedSegment } from '../../state/queries.ts';
import { FetchLoop } from './fetchLoop.ts';
import type { FetchSteps } from './fetchLoop.ts';
import { leaderWaitMs } from './highWatermarks.ts';
import type { HighWatermarks } from './highWatermarks.ts';
import { RecordWatches } from './recordWatches.ts';
import { type Reservation, privateReservation } from './responseBudget.ts';
import { partitionAt } from './fetchState.ts';
import type { FetchServices, FetchSpec, PartitionFetch } from './fetchState.ts';
import { FetchForwarder, ROLLOVER_CATCH_UP_MS } from './fetchForwarder.ts';
import { IdlePartitions } from './idlePartitions.ts';
import { ZoneReads } from './zoneReads.ts';
import { LocalFetcher } from './localFetcher.ts';

/** The wait for a leader where the client can do without a confirmed high watermark. */
const CONFIRM_MS_MAX = 500;
const PARTITION_COUNT_MAX = 100_000;
/** The size limit for a peer's response, which is one message. A single batch may exceed it. */
const NODE_BYTES_MAX = 64 * MIB;

export class Fetcher {
  readonly zones: ZoneReads;
  readonly watches: RecordWatches;
  readonly #services: FetchServices;
  readonly #steps: FetchSteps;

  constructor(services: FetchServices) {
    const { clock, buffers, rpc } = services.context;
    const local = new LocalFetcher(services);
    this.#services = services;
    this.#steps = {
      services,
      local,
      forwarder: new FetchForwarder(services, local),
      confirm: (request, isPeer) => this.#confirm(request, isPeer),
    };
    this.zones = new ZoneReads(services);
    this.watches = new RecordWatches(clock, (request) => {
      const reservation = privateReservation(buffers);
      const loop = new FetchLoop(this.#steps, { ...request, isCommitted: true }, reservation);
      return loop.run().finally(() => reservation.buffers.release());
    });
    rpc.handle(PEER_FETCH, async (request, _from, sent) => {
      const reservation = privateReservation(buffers, NODE_BYTES_MAX);
      const results = await new FetchLoop(this.#steps, request, reservation, true).run();
      if (sent instanceof ResponseBuffers) sent.include(reservation.buffers);
      return { results };
    });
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
    const { clock, traffic } = this.#services.context;
    const startMs = clock.monotonicMs();
    const results = await new FetchLoop(this.#steps, { ...request, maxBytes }, reservation).run();
    let records = 0;
    results.forEach((result, index) => {
      const name = partitionAt(request, index);
      if (result instanceof WalrusError) traffic.failed('fetch', name.topic);
      else if (result.batches.length > 0) {
        const count = countRecords(result.batches);
        traffic.countFetch(name, count, result.batches.length);
        records += count;
      }
    });
    if (records > 0) traffic.completed('fetch', startMs);
    return { results };
  }

  /** Waits for partitions that this node does not know yet, and for their ends. */
  async #confirm(request: FetchSpec, isPeer: boolean): Promise<FetchSpec> {
    const { router, reader, context } = this.#services;
    const { partitions, needsConfirmedEnd = false } = request;
    if (partitions.length > PARTITION_COUNT_MAX) {
      throw new WalrusError('MALFORMED', `A fetch has at most ${PARTITION_COUNT_MAX} partitions`);
    }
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
    return { ...request, partitions: confirmed };
  }

  /** A peer that asks for the open segment of other nodes may have seen it move to this one. */
  #mayHaveMissedRollover({ topic, partition, offset }: PartitionFetch): boolean {
    const { router, context } = this.#services;
    const open = unsealedSegment(router.metadata, topic, partition);
    if (open === undefined || offset < open.baseOffset) return false;
    return !isMember(open, context.self.diskId);
  }
}

function countRecords(batches: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < batches.length; at += batchSizeOf(batches, at)) {
    count += recordsCountOf(batches, at);
  }
  return count;
}
