/** Forwards the partitions that a fetch cannot read locally, with one request per node. */
import { assertDefined } from '../../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { within } from '../../../base/scheduling/within.ts';
import type { SegmentId } from '../../../base/units.ts';
import type { FetchRequest, FetchResult } from '../../../protocol/client/fetch.ts';
import { segmentContaining, unsealedSegment } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { fetchFrom, fetchInTurn } from './remoteFetch.ts';
import type { Holder } from '../router.ts';
import type { Reservation } from './responseBudget.ts';
import { NO_BATCHES, bytesOf, isBehind, isEnough, partitionAt } from './fetchState.ts';
import type { FetchServices, PartitionRead, PartitionFetch, FetchSpec } from './fetchState.ts';
import type { LocalFetcher } from './localFetcher.ts';
import { mayWait, waitForProgress } from './longPoll.ts';

/** How long a response is held back for records that another node is known to have. */
const BACKLOG_WAIT_MS = 500;
/** How long either side of a forwarded fetch waits for a rollover that the other may have seen. */
export const ROLLOVER_CATCH_UP_MS = 500;

/** A partition that must be fetched from another node. */
interface Remote {
  readonly index: number;
  readonly wanted: PartitionFetch;
  readonly holders: readonly Holder[];
  /** At the wanted offset, when the holders were chosen. */
  readonly segment: SegmentRecord | undefined;
}

/** A fetch whose partitions are on several nodes. */
interface SplitFetch {
  readonly request: FetchSpec;
  readonly byNode: readonly (readonly Remote[])[];
  /** The limits for each node. */
  readonly limits: Omit<FetchRequest, 'partitions'>;
  /** Filled in as nodes respond. */
  readonly results: FetchResult[];
  readonly leftMs: number;
  readonly reservation: Reservation;
}

export class FetchForwarder {
  readonly #services: FetchServices;
  readonly #local: LocalFetcher;

  constructor(services: FetchServices, local: LocalFetcher) {
    this.#services = services;
    this.#local = local;
  }

  /**
   * Completes the local results with those of other nodes.
   * @returns null to read again: memory is short, or a partition has moved on to other nodes.
   */
  async forward(
    request: FetchSpec,
    reads: readonly PartitionRead[],
    { leftMs, reservation }: Pick<SplitFetch, 'leftMs' | 'reservation'>,
  ): Promise<FetchResult[] | null> {
    const remotes: Remote[] = [];
    const results = reads.map((read, index): FetchResult => {
      if (!('holders' in read)) return read;
      const wanted = partitionAt(request, index);
      remotes.push({ index, wanted, holders: read.holders, segment: this.#findSegment(wanted) });
      return this.#local.result(wanted, wanted.offset, NO_BATCHES);
    });
    const here = reads.filter((read): read is FetchResult => !('holders' in read));
    const maxWaitMs = here.length > 0 && isEnough(here, request.minBytes) ? 0 : Math.ceil(leftMs);
    const byNode = [...Map.groupBy(remotes, ({ holders }) => holders[0]?.address).values()];
    const maxBytes = await this.#reservePerNode(request, byNode.length, reservation);
    if (!reservation.isOpen) return results;
    const limits = { maxWaitMs, maxBytes, minBytes: request.minBytes };
    const fetch = { request, byNode, limits, results, leftMs, reservation };
    if (!holdExpected(fetch)) return null;
    if (isOfOneNode(fetch)) {
      const response = this.#fetchRemote(remotes, limits, results);
      await reservation.until(this.#services.context.clock, Infinity, response);
    } else if (maxWaitMs > 0 && request.minBytes > 1) await this.#awaitMinBytes(fetch);
    else await this.#awaitAny(fetch);
    const arrived = [...results];
    const missed = remotes.filter(({ index }) => isWalrusError(arrived[index], 'REPLICA_UNKNOWN'));
    if (missed.length > 0 && (await this.#hasAnyMoved(missed))) return null;
    if (!reservation.tryHold(bytesOf(arrived))) return null;
    reservation.settle(bytesOf(arrived));
    return arrived;
  }

  /** The holders may have seen a rollover before this node. */
  async #hasAnyMoved(remotes: readonly Remote[]): Promise<boolean> {
    const hasMoved = ({ wanted, segment }: Remote): boolean =>
      this.#findSegment(wanted) !== segment;
    if (!remotes.some(hasMoved)) await this.#services.router.catchUp(ROLLOVER_CATCH_UP_MS);
    return remotes.some(hasMoved);
  }

  #findSegment(wanted: PartitionFetch): SegmentRecord | undefined {
    return segmentContaining(this.#services.router.metadata, wanted, wanted.offset);
  }

  /** The first node that has something ends the long poll, but must not starve a slower one. */
  async #awaitAny(fetch: SplitFetch): Promise<void> {
    const { request, byNode, limits, results, reservation } = fetch;
    const requests = byNode.map((group) => this.#fetchRemote(group, limits, results));
    await Promise.race([...requests, waitForProgress(this.#services, request, fetch)]);
    const backlogs = requests.filter(
      (_, i) => byNode[i]?.some(({ wanted }) => isBehind(wanted, wanted.offset)) === true,
    );
    if (backlogs.length > 0 && mayWait(reservation)) {
      await within(this.#services.context.clock, BACKLOG_WAIT_MS, Promise.all(backlogs));
    }
  }

  /**
   * `minBytes` counts for all nodes together, so they first return what they have. Then each waits
   * for its share of the rest: before the sum is reached, one of them has its share.
   */
  async #awaitMinBytes(fetch: SplitFetch): Promise<void> {
    const { request, byNode, limits, results, reservation } = fetch;
    const { clock } = this.#services.context;
    const deadlineMs = clock.monotonicMs() + fetch.leftMs;
    const hasChangedHere = this.#watchLocal(fetch);
    const isOver = (): boolean => !mayWait(reservation, request.wakeUp) || hasChangedHere();
    await this.#awaitAny({ ...fetch, limits: { ...limits, maxWaitMs: 0 } });
    const leftMs = Math.ceil(deadlineMs - clock.monotonicMs());
    if (leftMs <= 0 || isEnough(results, request.minBytes) || results.some(hasBacklog)) return;
    if (isOver()) return;
    const shareBytes = Math.ceil((request.minBytes - bytesOf(results)) / (byNode.length + 1));
    const polls = byNode.map((group) => {
      const minBytes = bytesOf(group.flatMap(({ index }) => results[index] ?? [])) + shareBytes;
      return this.#fetchRemote(group, { ...limits, maxWaitMs: leftMs, minBytes }, results);
    });
    const response = Promise.race(polls).then(() => true);
    // A change of a topic's metadata also ends the wait.
    for (let waitMs = leftMs; waitMs > 0; waitMs = deadlineMs - clock.monotonicMs()) {
      const progress = waitForProgress(this.#services, request, {
        leftMs: waitMs,
        reservation,
      });
      if ((await Promise.race([response, progress])) === true || isOver()) return;
    }
  }

  /**
   * Returns a test of whether a local partition has grown, or has rolled over: this node may have
   * no replica of the next segment, and would not notice its records.
   */
  #watchLocal({ request, byNode, results }: SplitFetch): () => boolean {
    const { reader, router } = this.#services;
    const openIdOf = ({ topic, partition }: PartitionFetch): SegmentId | undefined =>
      unsealedSegment(router.metadata, topic, partition)?.segmentId;
    const remote = new Set(byNode.flat().map(({ index }) => index));
    const local = results.flatMap((result, index) => {
      if (remote.has(index) || result instanceof WalrusError) return [];
      const wanted = partitionAt(request, index);
      return { wanted, nextOffset: result.nextOffset, openId: openIdOf(wanted) };
    });
    return () =>
      local.some(
        ({ wanted, nextOffset, openId }) =>
          reader.watermarks.known(wanted) > nextOffset || openIdOf(wanted) !== openId,
      );
  }

  /** Fetches partitions that have the same first holder, into `results`. */
  async #fetchRemote(
    group: readonly Remote[],
    limits: SplitFetch['limits'],
    results: FetchResult[],
  ): Promise<void> {
    const { rpc } = this.#services.context;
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
          result instanceof WalrusError ? result : this.#local.withKnownEnd(wanted, result);
      }),
    );
  }

  /** @returns how many bytes each of several nodes may return. */
  async #reservePerNode(
    { maxBytes }: FetchRequest,
    nodesCount: number,
    reservation: Reservation,
  ): Promise<number> {
    const { maxFetchBytes, maxFrameBytes } = this.#services.context.limits;
    const eachBytes = Math.min(maxBytes, maxFetchBytes);
    const need = {
      leastBytes: maxFrameBytes * nodesCount,
      wantedBytes: eachBytes * nodesCount,
    };
    const takenBytes = await reservation.takeForwarded(need);
    const allBytes = Math.min(takenBytes, reservation.shareBytes);
    return Math.min(eachBytes, Math.floor(allBytes / nodesCount));
  }
}

function isOfOneNode({ request, byNode }: SplitFetch): boolean {
  return byNode[0]?.length === request.partitions.length && request.wakeUp === undefined;
}

/** Holds memory for a backlog on other nodes. What may be a long poll holds none for them. */
function holdExpected({ byNode, limits, results, reservation }: SplitFetch): boolean {
  const localBytes = bytesOf(results);
  const mayPoll = limits.maxWaitMs > BACKLOG_WAIT_MS && limits.minBytes > 1;
  const behind = byNode.filter(
    (group) =>
      reservation.wasRefused ||
      (!mayPoll && group.some(({ wanted }) => isBehind(wanted, wanted.offset))),
  );
  if (!reservation.isLight && behind.length > 0)
    return reservation.tryHold(localBytes + behind.length * limits.maxBytes);
  reservation.shrink(localBytes);
  return true;
}

function hasBacklog(result: FetchResult): boolean {
  if (result instanceof WalrusError) return false;
  return result.batches.length > 0 && result.nextOffset < result.highWatermark;
}
