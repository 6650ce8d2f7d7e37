/**
 * Fetch: committed batches of several partitions, with a long poll. A partition is read here if
 * this node has a copy. Otherwise, the request goes to the leader's node or to one with a copy, one
 * hop away.
 */
import type { Timer } from '../../../base/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { lastingFailure } from '../../../base/lastingFailure.ts';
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
import { unsealedSegment } from '../../state/queries.ts';
import type { LogReader } from './logReader.ts';
import type { Progress } from './progress.ts';
import type { Holder, Router } from './router.ts';
import type { Reservation } from '../responseRoom.ts';
import type { ServerContext } from '../serverContext.ts';

/** The longest time that a fetch waits, whatever it asks for. */
const WAIT_MS_MAX = 60_000;
/** How much longer than the wait another node may take to answer. */
const ASK_EXTRA_MS = 2000;
const PARTITION_COUNT_MAX = 10_000;
/** The most that another node may return, apart from one larger batch: an answer is one message. */
const NODE_BYTES_MAX = 64 * MIB;
/** How much the last batch may exceed the wanted size if it is not the only one. */
const EXCESS_BYTES_MAX = MIB;
const NO_BATCHES = new Uint8Array(0);
/** The result for a connection that is gone. */
const NOBODY: FetchResponse = { results: [] };
/** The answer of a node, or the error in its place, when another copy may be readable. */
const ASK_ANOTHER = [
  'REPLICA_UNKNOWN',
  'CORRUPT_SEGMENT',
  'DISK_FAILED',
  'PARTITION_NOT_FOUND', // its metadata lags
  'CONNECTION_FAILED',
  'TIMED_OUT',
  'OVERLOADED',
  'SHUTTING_DOWN',
] as const;

/** A partition with a limit of its own, which a Kafka client may set. */
export interface WantedPartition extends FetchPartition {
  readonly maxBytes?: number;
}

interface WantedRecords extends FetchRequest {
  readonly partitions: readonly WantedPartition[];
}

export interface FetchServices {
  readonly context: ServerContext;
  readonly router: Router;
  readonly reader: LogReader;
  readonly progress: Progress;
}

/** The result of one look at a partition: records, or the nodes to ask, one after the other. */
type Look = FetchResult | { readonly holders: readonly Holder[] };

export class FetchService {
  readonly #services: FetchServices;
  /** Counts the looks, so that each one begins with another partition. */
  #lookCount = 0;

  constructor(services: FetchServices) {
    this.#services = services;
    services.context.parts.rpc.handle(APIS.Fetch, (request) => this.#fetch(request, null));
  }

  /**
   * @param reservation - Room from the client's connection. It covers the response when this
   *   resolves.
   * @throws {WalrusError} MALFORMED; failures of single partitions are among the results.
   */
  async fetch(request: WantedRecords, reservation: Reservation): Promise<FetchResponse> {
    const maxBytes = Math.min(request.maxBytes, reservation.wantedBytesMax);
    const response = await this.#fetch({ ...request, maxBytes }, reservation);
    let bytes = 0;
    let records = 0;
    for (const result of response.results) {
      if (result instanceof WalrusError) continue;
      bytes += result.batches.length;
      records += countRecords(result.batches);
    }
    reservation.noteSize(bytes);
    if (records > 0) this.#services.context.metrics.read(records, bytes);
    return response;
  }

  /** @param reservation - null for another node, which limits its requests by itself. */
  async #fetch(request: WantedRecords, reservation: Reservation | null): Promise<FetchResponse> {
    if (request.partitions.length > PARTITION_COUNT_MAX) {
      throw new WalrusError('MALFORMED', `A fetch has at most ${PARTITION_COUNT_MAX} partitions`);
    }
    await this.#prepare(request);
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

  /** One barrier for partitions that this node does not know yet, and one wait for the disk. */
  async #prepare({ partitions }: FetchRequest): Promise<void> {
    const { router, reader } = this.#services;
    if (!partitions.every((wanted) => router.knowsPartition(wanted))) await router.barrier();
    const cached = reader.whenCached(partitions);
    if (cached !== null) await cached;
  }

  /**
   * The first batch is returned whatever its size, further ones as far as they fit. Each look
   * begins with another partition, so that none is left out for good.
   */
  #lookAll(
    { partitions }: WantedRecords,
    maxBytes: number,
    reservation: Reservation | null,
  ): Look[] {
    const looks = new Map<number, Look>();
    const first = this.#lookCount % Math.max(1, partitions.length);
    this.#lookCount += 1;
    let left = maxBytes;
    for (let i = 0; i < partitions.length && left > 0; i += 1) {
      const index = (first + i) % partitions.length;
      const wanted = partitionAt({ partitions }, index);
      const look = this.#lookOrFail(wanted, Math.min(left, wanted.maxBytes ?? left), reservation);
      const bytes = bytesOf([look]);
      // It will be returned when it comes first.
      if (left < maxBytes && bytes > left + EXCESS_BYTES_MAX) break;
      looks.set(index, look);
      left -= bytes;
    }
    return partitions.map(
      (wanted, index) => looks.get(index) ?? this.#result(wanted, wanted.offset, NO_BATCHES),
    );
  }

  #lookOrFail(wanted: FetchPartition, maxBytes: number, reservation: Reservation | null): Look {
    try {
      return this.#look(wanted, maxBytes, reservation);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return error;
    }
  }

  #look(wanted: FetchPartition, maxBytes: number, reservation: Reservation | null): Look {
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
          return this.#atEnd(wanted, at, found.committedOffset);
        case 'Batches': {
          const { bytes, nextOffset } = found.read;
          return this.#result(wanted, nextOffset, bytes);
        }
      }
    }
  }

  /** This node has nothing at `at`. The leader may have something, or `at` is beyond the end. */
  #atEnd(wanted: FetchPartition, at: Offset, committedOffset: Offset): Look {
    if (at === committedOffset) return this.#result(wanted, at, NO_BATCHES);
    const leadership = this.#services.router.leadership(wanted);
    const { host, segments } = this.#services.context.parts;
    // A copy may know of less than is committed. Only the leader can say that an offset is beyond
    // the end, and only if it cannot have been replaced without hearing of it.
    if (leadership?.type !== 'Here' || !segments.namesEnd(leadership.segment)) {
      return this.#result(wanted, at, NO_BATCHES);
    }
    const tail = host.replica(leadership.segment.segmentId)?.tail ?? committedOffset;
    return at <= tail ? this.#result(wanted, at, NO_BATCHES) : this.#outOfRange(wanted);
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

  #bounds({ topic, partition }: { topic: string; partition: number }): {
    committedOffset: Offset;
    logStartOffset: Offset;
  } {
    const { router, context } = this.#services;
    const segment = unsealedSegment(router.metadata, topic, partition);
    const record = router.knownTopic(topic)?.partitions[partition];
    return {
      committedOffset:
        segment === undefined ? offset(0) : context.parts.host.committedOffset(segment),
      logStartOffset: record?.logStartOffset ?? offset(0),
    };
  }

  #result(wanted: FetchPartition, nextOffset: Offset, batches: Uint8Array): FetchedPartition {
    return { ...this.#bounds(wanted), nextOffset, batches };
  }

  /** Asks other nodes for what is not here. Waits for them only if there is nothing else. */
  async #withOthers(
    request: FetchRequest,
    looks: readonly Look[],
    { leftMs, reservation }: { leftMs: number; reservation: Reservation | null },
  ): Promise<FetchResult[]> {
    const results: FetchResult[] = looks.map((look, index) =>
      'holders' in look
        ? this.#result(partitionAt(request, index), partitionAt(request, index).offset, NO_BATCHES)
        : look,
    );
    const here = looks.filter((look): look is FetchResult => !('holders' in look));
    const maxWaitMs = here.length > 0 && isEnough(here, request.minBytes) ? 0 : Math.ceil(leftMs);
    const asked = new Map<string, number[]>();
    for (const [index, look] of looks.entries()) {
      const address = 'holders' in look ? look.holders[0]?.address : undefined;
      if (address !== undefined) asked.set(address, [...(asked.get(address) ?? []), index]);
    }
    const maxBytes = await this.#share(request, asked.size, reservation);
    if (reservation?.isOpen === false) return results;
    const questions = [...asked].map(async ([address, indexes]) => {
      const partitions = indexes.map((i) => partitionAt(request, i));
      const answers = await this.#ask(address, { ...request, maxWaitMs, maxBytes, partitions });
      await Promise.all(
        indexes.map(async (index, i) => {
          const look = looks[index];
          const others = look !== undefined && 'holders' in look ? look.holders.slice(1) : [];
          const wanted = {
            ...request,
            maxWaitMs,
            maxBytes: Math.ceil(maxBytes / indexes.length),
            partitions: [partitionAt(request, index)],
          };
          results[index] = await this.#askInTurn(wanted, answers[i] ?? unanswered(), others);
        }),
      );
    });
    // With several nodes, the first one that has something ends the wait for all.
    if (questions.length === 1 && here.length === 0) await orWaitsEnd(questions, reservation);
    else
      await Promise.race([
        Promise.all(questions),
        ...questions,
        this.#moved(request.partitions, leftMs, reservation),
      ]);
    return [...results];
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

  /** Asks the next node as long as an answer only says that its copy cannot be read. */
  async #askInTurn(
    request: FetchRequest,
    answer: FetchResult,
    others: readonly Holder[],
  ): Promise<FetchResult> {
    let result = answer;
    for (const { address } of others) {
      if (!isWalrusError(result, ...ASK_ANOTHER)) return result;
      const next = (await this.#ask(address, request))[0] ?? unanswered();
      result = next instanceof WalrusError ? lastingFailure(result, next) : next;
    }
    return result;
  }

  async #ask(address: string, request: FetchRequest): Promise<readonly FetchResult[]> {
    try {
      const timeoutMs = request.maxWaitMs + ASK_EXTRA_MS;
      const { rpc } = this.#services.context.parts;
      return (await rpc.call(address, APIS.Fetch, request, timeoutMs)).results;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return request.partitions.map(() => error);
    }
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

function unanswered(): WalrusError {
  return new WalrusError('MALFORMED', 'The answer of another node lacks a partition');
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
