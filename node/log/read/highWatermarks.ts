/**
 * Where partitions end, on any node (docs/adr/0196). A confirmed high watermark covers everything
 * that was committed before the call began, so it never goes backwards between nodes.
 *
 * A segment's end, as its leader gives it, is the end of the partition if the leader holds a lease
 * and has not begun to close the segment, or if the segment was still the last one after a barrier.
 */
import { supports } from '../../../base/cluster/features.ts';
import { sleep } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { Backoff } from '../../../base/scheduling/backoff.ts';
import { offset } from '../../../base/units.ts';
import type { Offset, SegmentId } from '../../../base/units.ts';
import { within } from '../../../base/scheduling/within.ts';
import { STABLE_ENDS } from '../../../protocol/peer/watermarks.ts';
import type { SegmentEnd } from '../../../protocol/peer/watermarks.ts';
import { nextBaseOffset, partitionRecord, unsealedSegment } from '../../state/queries.ts';
import type { PartitionRecord, SegmentRecord } from '../../state/types.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { PartitionName, Router } from '../router.ts';
import { SharedConfirmations } from './sharedConfirmations.ts';

type Context = ServerContext<'host' | 'rpc' | 'segments' | 'starvation'>;

/** The longest wait for a leader. Every client waits longer for its response. */
const LEADER_WAIT_MS = 1500;
/** The wait for a leader that has just failed to respond, so that other partitions keep flowing. */
const PROBE_MS = 100;
/** How often such a leader gets the full wait again. */
const FULL_WAIT_INTERVAL_MS = 10_000;
/** After this time without a leader, a partition is offline rather than failing over. */
export const OFFLINE_AFTER_MS = 30_000;
const RETRY_BACKOFF = new Backoff({ minMs: 2, maxMs: 100 });

/** On starved nodes a rollover takes seconds, and kafkajs rejoins its group after any error. */
export function leaderWaitMs({ starvation }: Context): number {
  return LEADER_WAIT_MS + starvation.graceMs;
}

export interface PartitionEnd {
  readonly highWatermark: Offset;
  /** Where the first open transaction begins, or the high watermark. */
  readonly stableOffset: Offset;
  /** Includes the records that are not committed yet. */
  readonly logEndOffset: Offset;
}

type LeaderEnd = PartitionEnd & { readonly isLast: boolean };

/** The time in which the leader of a segment has confirmed nothing. */
interface Outage {
  readonly segmentId: SegmentId;
  readonly sinceMs: number;
  readonly waitedAtMs: number;
}

interface Query {
  readonly name: PartitionName;
  end: PartitionEnd | null;
}

interface Attempt {
  readonly isAfterBarrier: boolean;
  readonly timeoutMs: number;
}

export class HighWatermarks {
  readonly #context: Context;
  readonly #router: Router;
  readonly #confirmations: SharedConfirmations<SegmentRecord, LeaderEnd>;
  readonly #highest = new WeakMap<PartitionRecord, Offset>();
  readonly #outages = new WeakMap<PartitionRecord, Outage>();

  constructor(context: Context, router: Router) {
    this.#context = context;
    this.#router = router;
    this.#confirmations = new SharedConfirmations(context.clock, (address, segments, timeoutMs) =>
      this.#request(address, segments, timeoutMs),
    );
    context.rpc.handle(STABLE_ENDS, ({ segmentIds }) => ({
      ends: segmentIds.map((id) => this.#endOf(router.metadata.segments.get(id))),
    }));
  }

  /** The confirmed end, if this node can give it without waiting. */
  asLeader(name: PartitionName): PartitionEnd | null {
    const end = this.#endOf(this.#lastSegment(name));
    return end?.isLast === true ? end : null;
  }

  /** The highest high watermark that this node has seen. The true one is no lower. */
  known(name: PartitionName): Offset {
    const record = this.#recordOf(name);
    const segment = this.#lastSegment(name);
    if (record === undefined || segment === undefined) return offset(0);
    const local = this.#context.host.highWatermark(segment);
    return offset(Math.max(local, record.logStartOffset, this.#highest.get(record) ?? 0));
  }

  /** Whether a partition has had no leader for longer than a failover takes. */
  isOffline(name: PartitionName): boolean {
    const sinceMs = this.#outageOf(name)?.sinceMs ?? Infinity;
    return this.#context.clock.monotonicMs() - sinceMs >= OFFLINE_AFTER_MS;
  }

  /**
   * @param sinceMs - When the client's request arrived. The ends cover what was committed by then.
   * @returns the end of each partition; null if it does not exist or has no leader in time.
   */
  async confirm(
    names: readonly PartitionName[],
    timeoutMs: number,
    sinceMs = Infinity,
  ): Promise<(PartitionEnd | null)[]> {
    const queries = names.map((name): Query => ({ name, end: this.#confirmHere(name, sinceMs) }));
    const pending = queries.filter((query) => this.#isPending(query));
    if (pending.length > 0) {
      const recentMs = this.#context.clock.monotonicMs() - FULL_WAIT_INTERVAL_MS;
      const isFailing = ({ name }: Query): boolean =>
        (this.#outageOf(name)?.waitedAtMs ?? -Infinity) > recentMs;
      const failing = pending.filter(isFailing);
      const probe =
        failing.length > 0 &&
        this.#attempt(failing, { isAfterBarrier: false, timeoutMs: PROBE_MS });
      const others = this.#retry(
        pending.filter((query) => !isFailing(query)),
        timeoutMs,
      );
      await (probe === false ? others : Promise.all([probe, others]));
    }
    for (const { name, end } of queries) {
      const record = this.#recordOf(name);
      if (end !== null && record !== undefined) this.#outages.delete(record);
    }
    return queries.map(({ end }) => end);
  }

  /** Whether this node has learned the present end without a request: as leader, or by notice. */
  isConfirmedLocally(name: PartitionName): boolean {
    return this.#confirmHere(name, -Infinity) !== null;
  }

  #confirmHere(name: PartitionName, sinceMs: number): PartitionEnd | null {
    const segment = this.#lastSegment(name);
    if (segment === undefined) return null;
    return this.#context.host.noticedEnd(segment.segmentId, sinceMs) ?? this.asLeader(name);
  }

  #isPending({ name, end }: Query): boolean {
    return end === null && this.#router.knowsPartition(name);
  }

  async #retry(queries: readonly Query[], timeoutMs: number): Promise<void> {
    const { clock } = this.#context;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const leftMs = (): number => Math.max(1, deadlineMs - clock.monotonicMs());
    let pending = queries;
    let isAfterBarrier = false;
    for (let pauseMs = RETRY_BACKOFF.minMs; ; pauseMs = RETRY_BACKOFF.after(pauseMs)) {
      await this.#attempt(pending, { isAfterBarrier, timeoutMs: leftMs() });
      pending = pending.filter((query) => this.#isPending(query));
      if (pending.length === 0 || leftMs() <= pauseMs) break;
      const barrier = isAfterBarrier ? null : within(clock, leftMs(), this.#router.barrier());
      if ((await barrier?.catch(unavailable)) === true) isAfterBarrier = true;
      else await sleep(clock, pauseMs);
    }
    for (const { name } of pending) this.#noteOutage(name);
  }

  /** Sends one request to each leader. */
  async #attempt(queries: readonly Query[], { isAfterBarrier, timeoutMs }: Attempt): Promise<void> {
    const led = queries.flatMap((query) => {
      const leadership = this.#router.leadership(query.name);
      if (leadership === undefined) return [];
      if (leadership.type === 'Nobody' && !isNeverLed(leadership.segment)) return [];
      const address = leadership.type === 'There' ? leadership.address : null;
      return [{ query, address, segment: leadership.segment, record: this.#recordOf(query.name) }];
    });
    const requests = [...Map.groupBy(led, ({ address }) => address)].map(
      async ([address, group]) => {
        const segments = group.map(({ segment }) => segment);
        const ends =
          address === null ? null : await this.#confirmations.request(address, segments, timeoutMs);
        for (const { query, record, segment } of group) {
          const end = ends === null ? this.#endOf(segment) : ends.get(segment.segmentId);
          // The topic may have been replaced by another one of its name.
          if (record === undefined || record !== this.#recordOf(query.name)) continue;
          if (end === undefined || !(end.isLast || isAfterBarrier)) continue;
          query.end = end;
          this.#highest.set(record, offset(Math.max(end.highWatermark, this.known(query.name))));
        }
      },
    );
    await Promise.all(requests);
  }

  async #request(
    address: string,
    segments: readonly SegmentRecord[],
    timeoutMs: number,
  ): Promise<readonly (LeaderEnd | undefined)[]> {
    const { rpc } = this.#context;
    try {
      const segmentIds = segments.map(({ segmentId }) => segmentId);
      return (await rpc.call(address, STABLE_ENDS, { segmentIds }, timeoutMs)).ends;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return [];
    }
  }

  #endOf(segment: SegmentRecord | undefined): SegmentEnd | undefined {
    if (segment === undefined) return undefined;
    if (segment.state === 'SEALED' || isNeverLed(segment)) return this.#finalEndOf(segment);
    if (segment.state !== 'OPEN' || !this.#router.isMine(segment)) return undefined;
    const { host, segments } = this.#context;
    const { segmentId, baseOffset } = segment;
    const highWatermark = host.highWatermark(segment);
    const stableOffset = this.#stableOffset(segment, highWatermark);
    if (stableOffset === null) return undefined;
    return {
      highWatermark,
      stableOffset,
      logEndOffset: host.replica(segmentId)?.tail ?? baseOffset,
      // The successor may commit records before this node has applied its own seal.
      isLast: segments.namesEnd(segment) && segments.stageOf(segmentId) !== 'Closed',
    };
  }

  #finalEndOf(segment: SegmentRecord): SegmentEnd | undefined {
    const end = segment.state === 'SEALED' ? nextBaseOffset(segment) : segment.baseOffset;
    const stableOffset = isNeverLed(segment) ? end : this.#stableOffset(segment, end);
    if (stableOffset === null) return undefined;
    return { highWatermark: end, stableOffset, logEndOffset: end, isLast: false };
  }

  /** The metadata does not know the transactions that enlist late (T7). */
  #mayHaveTransaction(segment: SegmentRecord): boolean {
    const { metadata } = this.#router;
    if (metadata.transactions.inPartition(segment).length > 0) return true;
    if (metadata.transactions.byId.size === 0 || !supports(metadata, 'lateEnlistment'))
      return false;
    return !this.#context.segments.beginsStable(segment.segmentId);
  }

  /** @returns null if only the segment's leader could tell, and it has not begun, or has ended. */
  #stableOffset(segment: SegmentRecord, highWatermark: Offset): Offset | null {
    const leader = this.#context.segments.leaderOf(segment.segmentId);
    if (leader === undefined || segment.state !== 'OPEN')
      return this.#mayHaveTransaction(segment) ? null : highWatermark;
    const stableOffset = leader.transactions.stableOffset(highWatermark);
    if (stableOffset === highWatermark) return highWatermark;
    // Retention does not wait for a transaction.
    const startOffset = this.#recordOf(segment)?.logStartOffset ?? 0;
    return offset(Math.min(highWatermark, Math.max(stableOffset, startOffset)));
  }

  #noteOutage(name: PartitionName): void {
    const record = this.#recordOf(name);
    const segment = this.#lastSegment(name);
    if (record === undefined || segment === undefined) return;
    const waitedAtMs = this.#context.clock.monotonicMs();
    const sinceMs = this.#outageOf(name)?.sinceMs ?? waitedAtMs;
    this.#outages.set(record, { segmentId: segment.segmentId, sinceMs, waitedAtMs });
  }

  #outageOf(name: PartitionName): Outage | undefined {
    const record = this.#recordOf(name);
    const outage = record && this.#outages.get(record);
    return outage?.segmentId === record?.segments.at(-1) ? outage : undefined;
  }

  #recordOf({ topic, partition }: PartitionName): PartitionRecord | undefined {
    return partitionRecord(this.#router.metadata, topic, partition);
  }

  #lastSegment({ topic, partition }: PartitionName): SegmentRecord | undefined {
    return unsealedSegment(this.#router.metadata, topic, partition);
  }
}

/** A forced recovery leaves such a segment until enough nodes have joined. It stays empty. */
function isNeverLed({ leaderBootEpoch }: SegmentRecord): boolean {
  return leaderBootEpoch === 0;
}

function unavailable(error: unknown): undefined {
  if (!isWalrusError(error)) throw error;
  return undefined;
}
