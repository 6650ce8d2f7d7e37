/**
 * Closes the segments in which a live member is far behind (W8, docs/adr/0510). A replica has no
 * gaps, so such a member could store no new record before all the old ones. In the successor it
 * counts towards the quorum at once, and it copies the rest of the sealed segment as a repair.
 */
import { isWalrusError } from '../../../base/errors.ts';
import { untilNextMultiple } from '../../../base/scheduling/timeGrid.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { Logger } from '../../../base/system/log.ts';
import { KIB } from '../../../base/units.ts';
import type { NodeId, Offset, SegmentId } from '../../../base/units.ts';
import { CATCH_UP_BYTES_MAX } from '../../replication/catchUpWindow.ts';
import type { Follower } from '../../replication/follower.ts';
import type { SegmentLeader } from '../../replication/segmentLeader.ts';
import type { NodeSession } from '../types.ts';
import { canCatchUp } from './drainLeader.ts';
import { LagProbation } from './lagProbation.ts';

const SAMPLE_INTERVAL_MS = 1000;
/** A member lags if it lacks what was committed this many intervals ago, whatever the load. */
const OVERDUE_INTERVALS = 2;
/** While a member lags, this is how soon its return, or another member's failure, is noticed. */
const LAGGING_INTERVAL_MS = 100;
/** A smaller gap costs less to send than a rollover does. */
export const GAP_BYTES_MIN = 64 * KIB;

interface LagWatchOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly session: Pick<NodeSession, 'aliveNodeIds' | 'isFresh'>;
  /** Owned by the SegmentManager. */
  readonly leaders: ReadonlyMap<SegmentId, SegmentLeader>;
  /** Whether the segment is open, not about to close, and can have a successor. */
  canClose(leader: SegmentLeader): boolean;
  close(leader: SegmentLeader): void;
}

interface Lag {
  readonly leader: SegmentLeader;
  readonly follower: Follower;
  /** What every member should have reached by now. */
  readonly dueOffset: Offset;
}

interface Gap extends Lag {
  readonly sizeBytes: number;
}

interface Peer {
  readonly probation: LagProbation;
  /** Measuring its gaps reads the disk, so that happens at most once in an interval. */
  nextMeasureMs: number;
}

export class LagWatch {
  readonly #options: LagWatchOptions;
  /** The high watermarks that some member had not reached, the oldest sample first. */
  readonly #samples: ReadonlyMap<SegmentId, Offset>[] = [];
  readonly #peers = new Map<NodeId, Peer>();
  #nextSampleMs = 0;
  #isStopped = false;

  constructor(options: LagWatchOptions) {
    this.#options = options;
    this.#schedule(SAMPLE_INTERVAL_MS);
  }

  stop(): void {
    this.#isStopped = true;
  }

  #schedule(intervalMs: number): void {
    const { clock } = this.#options;
    clock.setTimer(untilNextMultiple(clock, intervalMs), () => {
      if (this.#isStopped) return;
      this.#schedule(this.#check() ? LAGGING_INTERVAL_MS : SAMPLE_INTERVAL_MS);
    });
  }

  /** @returns whether any member lags. */
  #check(): boolean {
    const { clock, session } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#nextSampleMs) this.#sample(nowMs);
    const lagsByNode = Map.groupBy(this.#findLags(), ({ follower }) => follower.place.nodeId);
    for (const [nodeId, { probation }] of this.#peers)
      probation.note(session.aliveNodeIds.has(nodeId) && !lagsByNode.has(nodeId), nowMs);
    for (const [nodeId, lags] of lagsByNode) {
      const peer = this.#peers.getOrInsertComputed(nodeId, () => ({
        probation: new LagProbation(),
        nextMeasureMs: 0,
      }));
      // A member that is away would only fall behind in the successor, too.
      const isBack = lags.some(({ follower }) => follower.isOpened && this.#isStoring(follower));
      if (isBack && nowMs >= peer.nextMeasureMs) void this.#closeLargest(nodeId, peer, lags);
    }
    return lagsByNode.size > 0;
  }

  #sample(nowMs: number): void {
    const sample = new Map<SegmentId, Offset>();
    this.#options.leaders.forEach(({ followers, highWatermark }, segmentId) => {
      if (followers.some(({ durableTail }) => durableTail < highWatermark))
        sample.set(segmentId, highWatermark);
    });
    if (this.#samples.push(sample) > OVERDUE_INTERVALS + 1) this.#samples.shift();
    // The timer of the next interval may be a little less late than this one.
    this.#nextSampleMs = nowMs + SAMPLE_INTERVAL_MS - LAGGING_INTERVAL_MS / 2;
  }

  *#findLags(): Iterable<Lag> {
    for (const [segmentId, dueOffset] of this.#samples.at(-1 - OVERDUE_INTERVALS) ?? []) {
      const leader = this.#options.leaders.get(segmentId);
      if (leader?.state !== 'Open') continue;
      for (const follower of leader.followers)
        if (follower.durableTail < dueOffset) yield { leader, follower, dueOffset };
    }
  }

  /** Closes segments, those with the largest gaps first, until the rest fits the peer's window. */
  async #closeLargest(nodeId: NodeId, peer: Peer, lags: readonly Lag[]): Promise<void> {
    const { clock, logger } = this.#options;
    const candidates = lags.filter((lag) => this.#shouldClose(lag, peer));
    if (candidates.length === 0) return;
    peer.nextMeasureMs = Infinity;
    const gaps = await Promise.all(candidates.map(measureGap));
    peer.nextMeasureMs = clock.monotonicMs() + SAMPLE_INTERVAL_MS;
    if (this.#isStopped) return;
    const closed = selectLargest(gaps.filter((gap) => this.#shouldClose(gap, peer)));
    if (closed.length === 0) return;
    logger.log('info', 'closing segments, so that a node that lags can store new records', {
      laggingNodeId: nodeId,
      segments: closed.length,
      missingBytes: sumBytes(closed),
    });
    for (const { leader } of closed) this.#options.close(leader);
    peer.probation.begin(clock.monotonicMs());
  }

  #shouldClose({ leader, follower, dueOffset }: Lag, { probation }: Peer): boolean {
    const { session } = this.#options;
    if (!session.isFresh || follower.trouble === 'refuses') return false;
    const isCurrent = (each: Follower): boolean =>
      each.durableTail >= dueOffset && this.#isStoring(each);
    const currentCount = 1 + leader.followers.filter(isCurrent).length;
    // Writes that wait for the member outrank its probation. They cannot widen its gap again.
    if (probation.isActive && currentCount >= leader.segment.ackQuorum) return false;
    // The close would wait for the member (O6), and accept no records meanwhile.
    if (leader.awaitedMemberCount > currentCount && canCatchUp(leader, session)) return false;
    return this.#options.canClose(leader);
  }

  #isStoring({ place, trouble }: Follower): boolean {
    return trouble === null && this.#options.session.aliveNodeIds.has(place.nodeId);
  }
}

async function measureGap(lag: Lag): Promise<Gap> {
  try {
    return { ...lag, sizeBytes: await lag.leader.measureFrom(lag.follower.durableTail) };
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return { ...lag, sizeBytes: 0 }; // the leader's replica is damaged, so a recovery follows
  }
}

function selectLargest(gaps: readonly Gap[]): readonly Gap[] {
  const selected: Gap[] = [];
  let leftBytes = sumBytes(gaps);
  for (const gap of gaps.toSorted((a, b) => b.sizeBytes - a.sizeBytes)) {
    if (leftBytes <= CATCH_UP_BYTES_MAX || gap.sizeBytes < GAP_BYTES_MIN) break;
    selected.push(gap);
    leftBytes -= gap.sizeBytes;
  }
  return selected;
}

function sumBytes(gaps: readonly Gap[]): number {
  return gaps.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
