/**
 * Fetch: committed batches of several partitions, with a long poll. A partition is read here if
 * this node has a copy. Otherwise, the request goes to the leader's node or to one with a copy, one
 * hop away. Either way, the leader confirms the high watermark first.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { Timer } from '../../../base/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { MIB, offset } from '../../../base/units.ts';
import type { Offset } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type {
  FetchPartition,
  FetchRequest,
  FetchResponse,
  FetchResult,
  FetchedPartition,
} from '../../../protocol/client/fetch.ts';
import { batchSizeOf, recordsCountOf } from '../../../protocol/recordBatch.ts';
import { leaderWaitMs } from './highWatermarks.ts';
import type { HighWatermarks, PartitionEnd } from './highWatermarks.ts';
import { partitionNotFound } from './logReader.ts';
import type { LogReader } from './logReader.ts';
import type { Progress } from './progress.ts';
import { fetchFrom, fetchInTurn } from './remoteFetch.ts';
import type { Holder, Router } from '../router.ts';
import { beforeKnownEnd, endUnconfirmed } from './unconfirmedReads.ts';
import { within } from './within.ts';
import type { Reservation } from './responseBudget.ts';
import type { ServerContext } from '../../start/serverContext.ts';

/** The longest time that a fetch waits, whatever it asks for. */
const WAIT_MS_MAX = 60_000;
/** The wait for a leader where the client can do without a confirmed high watermark. */
const CONFIRM_MS_MAX = 500;
/** How long a response is held back for records that another node is known to have. */
const BACKLOG_WAIT_MS = 500;
const PARTITION_COUNT_MAX = 10_000;
/** The most that another node may return, apart from one larger batch: an answer is one message. */
const NODE_BYTES_MAX = 64 * MIB;
/** How much the last batch may exceed the wanted size if it is not the only one. */
const EXCESS_BYTES_MAX = MIB;
const NO_BATCHES = new Uint8Array(0);
/** The result for a connection that is gone. */
const NOBODY: FetchResponse = { results: [] };

/** A partition with a limit of its own, which a Kafka client may set. */
export interface WantedPartition extends FetchPartition {
  readonly maxBytes?: number;
  /** Set by the service: the confirmed end when the fetch began, or null without a leader. */
  readonly end?: PartitionEnd | null;
}

interface WantedRecords extends FetchRequest {
  readonly partitions: readonly WantedPartition[];
  /** The client takes the high watermark for the end, so a lower bound will not do. */
  readonly needsTrueEnd?: boolean;
}

/** A partition of a request that other nodes have. */
interface Remote {
  readonly index: number;
  readonly wanted: WantedPartition;
  readonly holders: readonly Holder[];
}

export interface FetchServices {
  readonly context: ServerContext;
  readonly router: Router;
  readonly reader: LogReader;
  readonly progress: Progress;
}

/** The result of one look at a partition: records, or the nodes to ask, one after the other. */
type Look = FetchResult | { readonly holders: readonly Holder[] };

export class Fetcher {
  readonly #services: FetchServices;
  /** Counts the looks, so that each one begins with another partition. */
  #lookCount = 0;

  constructor(services: FetchServices) {
    this.#services = services;
    services.context.parts.rpc.handle(
      APIS.Fetch,
      async (request) => await this.#fetch(await this.#prepare(request, true), null),
    );
  }

  get watermarks(): HighWatermarks {
    return this.#services.reader.watermarks;
  }

  /**
   * @param reservation - Room from the client's connection. It covers the response when this
   *   resolves.
   * @throws {WalrusError} MALFORMED; failures of single partitions are among the results.
   */
  async fetch(request: WantedRecords, reservation: Reservation): Promise<FetchResponse> {
    const maxBytes = Math.min(request.maxBytes, reservation.wantedBytesMax);
    const prepared = await this.#prepare({ ...request, maxBytes }, false);
    const results = (await this.#fetch(prepared, reservation)).results.map((result, index) => {
      const wanted = partitionAt(prepared, index);
      return lacksEnd(prepared, wanted) ? beforeKnownEnd(wanted, result) : result;
    });
    let bytes = 0;
    let records = 0;
    for (const result of results) {
      if (result instanceof WalrusError) continue;
      bytes += result.batches.length;
      records += countRecords(result.batches);
    }
    reservation.noteSize(bytes);
    if (records > 0) this.#services.context.metrics.read(records, bytes);
    return { results };
  }

  /** @param reservation - null for another node, which limits its requests by itself. */
  async #fetch(request: WantedRecords, reservation: Reservation | null): Promise<FetchResponse> {
    const { clock } = this.#services.context;
    const deadlineMs = clock.monotonicMs() + Math.min(request.maxWaitMs, WAIT_MS_MAX);
    for (;;) {
      const maxBytes = await this.#room(request, reservation);
      if (reservation?.isOpen === false) return NOBODY;
      const leftMs = mayWait(reservation) ? Math.max(0, deadlineMs - clock.monotonicMs()) : 0;
      const looks = this.#lookAll(request, maxBytes, reservation);
      reservation?.keep(bytesOf(looks));
      if (looks.some((look) => 'holders' in look)) {
        return { results: await this.#withOthers(request, looks, { leftMs, reservation }) };
      }
      const results = looks as FetchResult[];
      if (leftMs <= 0 || isEnough(results, request.minBytes)) return { results };
      reservation?.keep(0);
      reservation?.buffers.release();
      await this.#moved(request.partitions, leftMs, reservation);
    }
  }

  /** @returns how many bytes may be read now. Waits while the client has too much unread data. */
  async #room({ maxBytes }: FetchRequest, reservation: Reservation | null): Promise<number> {
    const { maxFetchBytes, maxFrameBytes } = this.#services.context.limits;
    const wantedBytes = Math.min(maxBytes, maxFetchBytes);
    if (reservation === null) return Math.min(wantedBytes, NODE_BYTES_MAX);
    // A batch that is larger than the wanted size is read as a whole.
    return Math.min(
      wantedBytes,
      await reservation.take({ leastBytes: maxFrameBytes, wantedBytes }),
    );
  }

  /** Waits for partitions that this node does not know yet, for their ends, and for the disk. */
  async #prepare(request: WantedRecords, isNode: boolean): Promise<WantedRecords> {
    const { router, reader, context } = this.#services;
    const { partitions, needsTrueEnd = false } = request;
    if (partitions.length > PARTITION_COUNT_MAX) {
      throw new WalrusError('MALFORMED', `A fetch has at most ${PARTITION_COUNT_MAX} partitions`);
    }
    const startMs = context.clock.monotonicMs();
    if (!partitions.every((wanted) => router.knowsPartition(wanted))) await router.barrier();
    const ends = isNode
      ? partitions.map((wanted) => reader.watermarks.asLeader(wanted))
      : await reader.watermarks.confirm(
          partitions,
          needsTrueEnd ? leaderWaitMs(context) : CONFIRM_MS_MAX,
        );
    const cached = reader.whenCached(partitions);
    if (cached !== null) await cached;
    return {
      ...request,
      maxWaitMs: Math.max(0, request.maxWaitMs - (context.clock.monotonicMs() - startMs)),
      partitions: partitions.map((wanted, index) => ({ ...wanted, end: ends[index] ?? null })),
    };
  }

  /**
   * The first batch is returned whatever its size, further ones as far as they fit. Each look
   * begins with another partition, so that none is left out for good.
   */
  #lookAll(request: WantedRecords, maxBytes: number, reservation: Reservation | null): Look[] {
    const { partitions } = request;
    const looks = new Map<number, Look>();
    const first = this.#lookCount % Math.max(1, partitions.length);
    this.#lookCount += 1;
    let left = maxBytes;
    for (let i = 0; i < partitions.length && left > 0; i += 1) {
      const index = (first + i) % partitions.length;
      const wanted = partitionAt({ partitions }, index);
      const look =
        this.#refusal(request, wanted) ??
        this.#lookOrFail(wanted, Math.min(left, wanted.maxBytes ?? left), reservation);
      const bytes = bytesOf([look]);
      // It will be returned when it comes first.
      if (left < maxBytes && bytes > left + EXCESS_BYTES_MAX) break;
      looks.set(index, look);
      left -= bytes;
    }
    return partitions.map(
      (wanted, index) =>
        looks.get(index) ??
        this.#refusal(request, wanted) ??
        this.#result(wanted, wanted.offset, NO_BATCHES),
    );
  }

  /** What the end of a partition rules out. A replica may lag, so its own end rules out nothing. */
  #refusal(request: WantedRecords, wanted: WantedPartition): WalrusError | null {
    const { router, reader } = this.#services;
    const record = router.knownTopic(wanted.topic)?.partitions[wanted.partition];
    if (record === undefined) return partitionNotFound(wanted);
    if (wanted.offset < record.logStartOffset || isBeyondEnd(wanted))
      return this.#outOfRange(wanted);
    if (!lacksEnd(request, wanted)) return null;
    return reader.watermarks.isOffline(wanted) ? null : endUnconfirmed(wanted);
  }

  #lookOrFail(wanted: WantedPartition, maxBytes: number, reservation: Reservation | null): Look {
    try {
      return this.#look(wanted, maxBytes, reservation);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return error;
    }
  }

  #look(wanted: WantedPartition, maxBytes: number, reservation: Reservation | null): Look {
    const { reader } = this.#services;
    let at = wanted.offset;
    for (;;) {
      const found = reader.readHere(wanted, at, maxBytes, reservation?.buffers);
      switch (found.type) {
        case 'Removed':
          return this.#outOfRange(wanted);
        case 'Skip':
          if (found.to === at) return this.#result(wanted, at, NO_BATCHES);
          at = found.to;
          break;
        case 'Elsewhere':
          return this.#elsewhere(found.segment, reservation === null);
        case 'End':
          // A lagging replica must not hold its readers back.
          if (isBehind(wanted, at)) return this.#elsewhere(found.segment, reservation === null);
          return this.#result(wanted, at, NO_BATCHES);
        case 'Batches': {
          const { bytes, nextOffset } = found.read;
          return this.#result(wanted, nextOffset, bytes);
        }
      }
    }
  }

  #elsewhere(segment: Parameters<Router['otherHolders']>[0], isNode: boolean): Look {
    const holders = this.#services.router.otherHolders(segment);
    if (holders.length === 0 || isNode) {
      const what = `segment ${segment.segmentId}`;
      return new WalrusError('REPLICA_UNKNOWN', `This node cannot read ${what} now: try again`);
    }
    return { holders };
  }

  #outOfRange({ topic, partition, offset: wanted }: FetchPartition): WalrusError {
    const { committedOffset, logStartOffset } = this.#bounds({ topic, partition });
    const range = `it holds ${logStartOffset} to ${committedOffset}`;
    return new WalrusError(
      'OFFSET_OUT_OF_RANGE',
      `Cannot read ${topic}/${partition} from offset ${wanted}: ${range}`,
      { details: { logStartOffset, committedOffset } },
    );
  }

  #bounds({ topic, partition, end }: Pick<WantedPartition, 'topic' | 'partition' | 'end'>): {
    committedOffset: Offset;
    logStartOffset: Offset;
  } {
    const { router, reader } = this.#services;
    const known = reader.watermarks.known({ topic, partition });
    const record = router.knownTopic(topic)?.partitions[partition];
    return {
      committedOffset: offset(Math.max(end?.highWatermark ?? 0, known)),
      logStartOffset: record?.logStartOffset ?? offset(0),
    };
  }

  #result(wanted: WantedPartition, nextOffset: Offset, batches: Uint8Array): FetchedPartition {
    return { ...this.#bounds(wanted), nextOffset, batches };
  }

  /** Fetches what is not here from other nodes. */
  async #withOthers(
    request: WantedRecords,
    looks: readonly Look[],
    { leftMs, reservation }: { leftMs: number; reservation: Reservation | null },
  ): Promise<FetchResult[]> {
    const remotes: Remote[] = [];
    const results = looks.map((look, index): FetchResult => {
      if (!('holders' in look)) return look;
      const wanted = partitionAt(request, index);
      remotes.push({ index, wanted, holders: look.holders });
      return this.#result(wanted, wanted.offset, NO_BATCHES);
    });
    const here = looks.filter((look): look is FetchResult => !('holders' in look));
    const maxWaitMs = here.length > 0 && isEnough(here, request.minBytes) ? 0 : Math.ceil(leftMs);
    const byNode = [...Map.groupBy(remotes, ({ holders }) => holders[0]?.address).values()];
    const maxBytes = await this.#share(request, byNode.length, reservation);
    if (reservation?.isOpen === false) return results;
    const limits = { maxWaitMs, maxBytes, minBytes: request.minBytes };
    const questions = byNode.map((group) => this.#fetchRemote(group, limits, results));
    if (questions.length === 1 && here.length === 0) {
      await orWaitsEnd(questions, reservation);
      return [...results];
    }
    // The first node that has something ends the long poll, but must not starve a slower one.
    await Promise.race([...questions, this.#moved(request.partitions, leftMs, reservation)]);
    const backlogs = questions.filter(
      (_, i) => byNode[i]?.some(({ wanted }) => isBehind(wanted, wanted.offset)) === true,
    );
    if (backlogs.length > 0 && mayWait(reservation)) {
      await within(this.#services.context.clock, BACKLOG_WAIT_MS, Promise.all(backlogs));
    }
    return [...results];
  }

  /** Fetches partitions that have the same first holder, into `results`. */
  async #fetchRemote(
    group: readonly Remote[],
    limits: Omit<FetchRequest, 'partitions'>,
    results: FetchResult[],
  ): Promise<void> {
    const { rpc } = this.#services.context.parts;
    const partitions = group.map(({ wanted }) => wanted);
    const wantedBytes = partitions.reduce((sum, { maxBytes = Infinity }) => sum + maxBytes, 0);
    const maxBytes = Math.min(limits.maxBytes, wantedBytes);
    const address = assertDefined(group[0]?.holders[0], 'A remote partition has a holder').address;
    const first = await fetchFrom(rpc, address, { ...limits, maxBytes, partitions });
    const each = { ...limits, maxBytes: Math.ceil(maxBytes / group.length) };
    await Promise.all(
      group.map(async ({ index, wanted, holders }, i) => {
        const replicas = { holders: holders.slice(1), soFar: first[i] };
        const result = await fetchInTurn(rpc, { ...each, partitions: [wanted] }, replicas);
        results[index] =
          result instanceof WalrusError ? result : this.#withKnownEnd(wanted, result);
      }),
    );
  }

  /** A node with an old segment may know little about the open one. */
  #withKnownEnd(wanted: WantedPartition, result: FetchedPartition): FetchedPartition {
    const known = this.#bounds(wanted).committedOffset;
    return { ...result, committedOffset: offset(Math.max(result.committedOffset, known)) };
  }

  /** @returns how many bytes each of several nodes may return. */
  async #share(
    { maxBytes }: FetchRequest,
    nodesCount: number,
    reservation: Reservation | null,
  ): Promise<number> {
    const { maxFetchBytes, maxFrameBytes } = this.#services.context.limits;
    const eachBytes = Math.min(maxBytes, maxFetchBytes);
    if (reservation === null) return eachBytes;
    const need = {
      leastBytes: maxFrameBytes * nodesCount,
      wantedBytes: eachBytes * nodesCount,
    };
    return Math.min(eachBytes, Math.floor((await reservation.takeShare(need)) / nodesCount));
  }

  /**
   * Waits until one of the topics advances, the time is over, or the request is no longer wanted.
   */
  #moved(
    partitions: readonly FetchPartition[],
    withinMs: number,
    reservation: Reservation | null,
  ): Promise<void> {
    const { context, progress } = this.#services;
    return new Promise((resolve) => {
      const forgets: (() => void)[] = [];
      const finish = (): void => {
        timer.cancel();
        for (const forget of forgets) forget();
        resolve();
      };
      const timer: Timer = context.clock.setTimer(withinMs, finish);
      for (const topic of new Set(partitions.map((wanted) => wanted.topic))) {
        forgets.push(progress.onMove(topic, finish));
      }
      if (reservation !== null) forgets.push(reservation.onWaitsEnd(finish));
    });
  }
}

function isBeyondEnd({ offset: at, end }: WantedPartition): boolean {
  return at > (end?.logEndOffset ?? Infinity);
}

function lacksEnd({ needsTrueEnd }: WantedRecords, { end }: WantedPartition): boolean {
  return needsTrueEnd === true && end === null;
}

/** Whether committed records are known to follow an offset. */
function isBehind({ end }: WantedPartition, at: Offset): boolean {
  return at < (end?.highWatermark ?? 0);
}

/** Another node waits as long as it has been told. */
function mayWait(reservation: Reservation | null): boolean {
  return reservation?.mayWait !== false;
}

/** Waits until something has arrived, or the request is no longer wanted. */
async function orWaitsEnd(
  questions: readonly Promise<void>[],
  reservation: Reservation | null,
): Promise<void> {
  let forget: (() => void) | undefined;
  const end = new Promise<void>((resolve) => {
    forget = reservation?.onWaitsEnd(resolve);
  });
  await Promise.race([...questions, end]);
  forget?.();
}

function partitionAt(
  { partitions }: Pick<WantedRecords, 'partitions'>,
  index: number,
): WantedPartition {
  return partitions[index] as WantedPartition;
}

function bytesOf(looks: readonly Look[]): number {
  let bytes = 0;
  for (const look of looks) if ('batches' in look) bytes += look.batches.length;
  return bytes;
}

/** Whether there is enough for an answer: records, or a failure that the client should see. */
function isEnough(results: readonly FetchResult[], minBytes: number): boolean {
  let bytes = 0;
  for (const result of results) {
    if (result instanceof WalrusError) return true;
    bytes += result.batches.length;
  }
  return bytes >= minBytes;
}

function countRecords(batches: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < batches.length; at += batchSizeOf(batches, at)) {
    count += recordsCountOf(batches, at);
  }
  return count;
}
