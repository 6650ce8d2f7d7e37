/**
 * One fetch, from its arrival to its results. Each turn of its loop confirms the partitions' ends
 * unless it has them, reserves memory, and reads.
 *
 * It reads again when:
 * - a cold disk has loaded the records, or they did not fit into the reserved memory;
 * - a partition has moved on to other nodes;
 * - it has too few records, and a partition has advanced or the wait is over;
 * - it has found only batches that compaction has emptied. It continues behind them;
 * - `read_committed` has left nothing. It continues behind aborted records, with new ends.
 *
 * It ends when:
 * - it has `minBytes`, an error, or a result that waiting would not enlarge (`isEnough`);
 * - `maxWaitMs` has passed, or the connection or the fetch session has ended the wait;
 * - other nodes have responded for their partitions (fetchForwarder.ts);
 * - it has skipped SKIP_COUNT_MAX times;
 * - the connection has closed. It then has no results.
 */
import { WalrusError } from '../../../base/errors.ts';
import { sleep } from '../../../base/system/clock.ts';
import type { FetchResult, FetchedPartition } from '../../../protocol/client/fetch.ts';
import { recordsCountOf, someBatch } from '../../../protocol/recordBatch.ts';
import { dropUncommitted, watchForMarkers } from './committedReads.ts';
import type { CommittedRead } from './committedReads.ts';
import type { FetchForwarder } from './fetchForwarder.ts';
import { awaitsDownload, bytesOf, isEnough, lacksEnd, partitionAt } from './fetchState.ts';
import type { FetchServices, FetchSpec, PartitionFetch } from './fetchState.ts';
import type { LocalFetcher } from './localFetcher.ts';
import { LongPoll, mayWait, whenLoaded } from './longPoll.ts';
import type { Reservation } from './responseBudget.ts';
import { beforeKnownEnd } from './unconfirmedReads.ts';

/** Caps the `maxWaitMs` of a request. */
export const WAIT_MS_MAX = 60_000;
/** How long a fetch without any record waits for the object store, whatever its `maxWaitMs`. */
const DOWNLOAD_WAIT_MS = 1000;
/** For empty batches, and again for aborted ones. After that, the client skips them itself. */
const SKIP_COUNT_MAX = 64;
/** A busy open transaction ends every poll at once, so further polls are spaced out up to this. */
const PAUSE_MS_MAX = 10;
/** Looking at a partition takes about as long as serving this many bytes. */
const PARTITION_COST = 512;

export interface FetchSteps {
  readonly services: FetchServices;
  readonly local: LocalFetcher;
  readonly forwarder: FetchForwarder;
  /** Adds the ends of the partitions. */
  confirm(request: FetchSpec, isPeer: boolean): Promise<FetchSpec>;
}

/** What the loop reads until it moves on to other offsets. */
interface Position {
  /** The request with its ends. */
  readonly confirmed: FetchSpec;
  /** The same at the offsets that are read. */
  readonly reading: FetchSpec;
  readonly poll: LongPoll;
  readonly startMs: number;
  readonly gapCount: number;
}

export class FetchLoop {
  readonly #steps: FetchSteps;
  readonly #reservation: Reservation;
  /** A peer has waited in line on its side, and filters the results there. */
  readonly #isPeer: boolean;
  readonly #deadlineMs: number;
  #request: FetchSpec;
  /** null while the ends have to be confirmed. */
  #position: Position | null = null;
  #heldBackCount = 0;
  #abortedCount = 0;

  constructor(steps: FetchSteps, request: FetchSpec, reservation: Reservation, isPeer = false) {
    this.#steps = steps;
    this.#request = request;
    this.#reservation = reservation;
    this.#isPeer = isPeer;
    this.#deadlineMs = this.#nowMs + Math.min(request.maxWaitMs, WAIT_MS_MAX);
  }

  get #nowMs(): number {
    return this.#steps.services.context.clock.monotonicMs();
  }

  /** The reservation covers the results when this resolves. @throws {WalrusError} As `confirm`. */
  async run(): Promise<readonly FetchResult[]> {
    const { services } = this.#steps;
    try {
      for (;;) {
        this.#discardReads();
        const position = this.#position ?? (await this.#confirm());
        const maxBytes = await this.#reserve(position.reading);
        if (maxBytes === null) return [];
        const attempt = this.#read(position, maxBytes);
        const read = attempt instanceof Promise ? await attempt : attempt;
        if (read === null) continue;
        if (this.#isPeer) return read;
        if (this.#skipGaps(position, read)) continue;
        const results = withEnds(position.confirmed, read);
        if (this.#request.isCommitted !== true) return results;
        const committed = await dropUncommitted(services, position.confirmed, results);
        const pauseMs = this.#skipUncommitted(committed);
        if (pauseMs === null) return committed.results;
        if (pauseMs > 0) await sleep(services.context.clock, pauseMs);
      }
    } finally {
      this.#position?.poll.close();
    }
  }

  async #confirm(): Promise<Position> {
    const confirmed = await this.#steps.confirm(this.#request, this.#isPeer);
    const reading = confirmed.isCommitted === true ? watchForMarkers(confirmed) : confirmed;
    return this.#moveTo({ confirmed, reading, gapCount: 0 });
  }

  #moveTo({ confirmed, reading, gapCount }: Omit<Position, 'poll' | 'startMs'>): Position {
    this.#position?.poll.close();
    const poll = new LongPoll(this.#steps.services, reading);
    return (this.#position = { confirmed, reading, poll, startMs: this.#nowMs, gapCount });
  }

  /**
   * Waits for the connection's budget, the node's memory and a turn of the event loop.
   * @returns how many bytes may be read now; null if the connection has closed.
   */
  async #reserve({ maxBytes }: FetchSpec): Promise<number | null> {
    const { limits, turns } = this.#steps.services.context;
    const reservation = this.#reservation;
    const wantedBytes = Math.min(maxBytes, limits.maxFetchBytes);
    // A batch that is larger than the wanted size is read as a whole.
    const need = { leastBytes: limits.maxFrameBytes, wantedBytes };
    const bytes = Math.min(wantedBytes, await reservation.take(need));
    const queuedMs = this.#nowMs;
    const grant = reservation.isOpen ? reservation.reserve(bytes) : null;
    if (grant !== null) await grant;
    const turn = turns.wait(!this.#isPeer && !reservation.isLight);
    if (turn !== null) await turn;
    reservation.queuedMs += this.#nowMs - queuedMs;
    return reservation.isOpen ? Math.min(bytes, reservation.shareBytes) : null;
  }

  /** Reads once. @returns null when it is time to read again. */
  #read(
    { reading, poll, startMs, gapCount }: Position,
    maxBytes: number,
  ): FetchResult[] | null | Promise<FetchResult[] | null> {
    const { services, local, forwarder } = this.#steps;
    const { clock, turns } = services.context;
    const reservation = this.#reservation;
    const buffers = this.#isPeer ? null : reservation.buffers;
    const untilMs = gapCount === 0 || reading.waitsBehindGaps === true ? this.#deadlineMs : startMs;
    let leftMs = this.#msUntil(untilMs);
    const reads = local.readAll(reading, maxBytes, buffers, poll.unchanged);
    const bytes = bytesOf(reads);
    turns.charge(bytes + PARTITION_COST * reads.length);
    const loaded = whenLoaded(clock, reads, startMs);
    if (loaded !== null) {
      this.#discardReads();
      return loaded.then(() => null);
    }
    if (!reservation.tryHold(bytes)) return null;
    if (reads.some((read) => 'holders' in read)) {
      reservation.keep(bytes);
      return forwarder.forward(reading, reads, { leftMs, reservation });
    }
    reservation.settle(bytes);
    reservation.keep(bytes);
    const results = reads as FetchResult[];
    if (awaitsDownload(results))
      leftMs = this.#msUntil(Math.max(untilMs, startMs + DOWNLOAD_WAIT_MS));
    else if (isEnough(results, reading.minBytes)) leftMs = 0;
    if (leftMs <= 0) return results;
    this.#discardReads();
    return poll.wait(results, { leftMs, reservation });
  }

  /** Some clients get stuck on a response with nothing but empty batches. @returns true if so. */
  #skipGaps({ confirmed, reading, gapCount }: Position, results: readonly FetchResult[]): boolean {
    if (gapCount === SKIP_COUNT_MAX || !results.some(isGap)) return false;
    const partitions = reading.partitions.map((wanted, at) => {
      const result = results[at];
      return isGap(result) ? { ...wanted, offset: result.nextOffset } : wanted;
    });
    this.#moveTo({ confirmed, reading: { ...reading, partitions }, gapCount: gapCount + 1 });
    return true;
  }

  /** @returns the pause before the next turn; null if these results end the fetch. */
  #skipUncommitted({ results, isHeldBack }: CommittedRead): number | null {
    const request = this.#request;
    if (!isHeldBack || results.some(hasNews)) return null;
    const partitions = request.partitions.map((wanted, at) => {
      const result = results[at];
      return result === undefined || result instanceof WalrusError
        ? wanted
        : { ...wanted, offset: result.nextOffset };
    });
    const hasSkipped = partitions.some((each, at) => each.offset > partitionAt(request, at).offset);
    this.#abortedCount += Number(hasSkipped);
    const leftMs = this.#msUntil(this.#deadlineMs);
    if (hasSkipped ? this.#abortedCount > SKIP_COUNT_MAX : leftMs === 0) return null;
    const pauseMs = hasSkipped
      ? 0
      : Math.max(0, Math.min(this.#heldBackCount - 2, PAUSE_MS_MAX, leftMs));
    this.#heldBackCount += 1;
    this.#request = { ...request, partitions };
    this.#position?.poll.close();
    this.#position = null;
    return pauseMs;
  }

  /** How long the fetch may still wait. */
  #msUntil(endMs: number): number {
    return mayWait(this.#reservation, this.#request.wakeUp) ? Math.max(0, endMs - this.#nowMs) : 0;
  }

  #discardReads(): void {
    this.#reservation.end();
    this.#reservation.buffers.release();
  }
}

/** Applies what the confirmed ends say, or that there are none. */
function withEnds(confirmed: FetchSpec, results: readonly FetchResult[]): FetchResult[] {
  return results.map((result, at) => {
    const wanted = partitionAt(confirmed, at);
    return lacksEnd(confirmed, wanted)
      ? beforeKnownEnd(wanted, result)
      : withStableOffset(wanted, result);
  });
}

function hasNews(result: FetchResult): boolean {
  return result instanceof WalrusError || result.batches.length > 0;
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
