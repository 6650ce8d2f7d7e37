/**
 * Decides when advertised leaders move (O5). Clients notice that, so an imbalance must last, and
 * meanwhile the sizes of the open segments show which partitions are idle.
 */
import type { SegmentId } from '../../../base/units.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { PeerRpc } from '../../peers/types.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { committedSizes } from '../retention/committedSizes.ts';
import type { Candidate } from './placement.ts';
import { type LeaderMove, nextLeaderMoves } from './preferredLeaders.ts';

/** How long an imbalance must last. Topics are often deleted and created in a series. */
export const LEADER_MOVE_DELAY_MS = 30_000;
/** Two samples fit into the delay. */
const SAMPLE_INTERVAL_MS = 12_000;

interface Imbalance {
  readonly sinceMs: number;
  sampledMs: number;
  sizes?: ReadonlyMap<SegmentId, number>;
  /** The segments that had the same size in the sample before. */
  unchanged?: ReadonlySet<SegmentId>;
}

interface BalancerOptions {
  readonly rpc: PeerRpc;
  readonly metadata: MetadataService;
}

export class LeaderBalancer {
  readonly #options: BalancerOptions;
  #imbalance: Imbalance | null = null;

  constructor(options: BalancerOptions) {
    this.#options = options;
  }

  /** The delay starts again. */
  reset(): void {
    this.#imbalance = null;
  }

  /** The moves that are due. */
  next(candidates: readonly Candidate[], nowMs: number): readonly LeaderMove[] {
    const metadata = this.#options.metadata.state;
    const imbalance = this.#imbalance ?? { sinceMs: nowMs, sampledMs: nowMs };
    const isIdle = (segment: SegmentRecord): boolean =>
      imbalance.unchanged?.has(segment.segmentId) === true &&
      metadata.shares.sessionLocksIn(segment).length === 0;
    const hasBegun = nowMs - imbalance.sinceMs >= LEADER_MOVE_DELAY_MS;
    const moves = nextLeaderMoves(metadata, candidates, { hasBegun, isIdle });
    this.#imbalance = moves.length > 0 ? imbalance : null;
    if (nowMs - imbalance.sampledMs >= SAMPLE_INTERVAL_MS) void this.#sample(imbalance, nowMs);
    return hasBegun ? moves : [];
  }

  async #sample(imbalance: Imbalance, nowMs: number): Promise<void> {
    const metadata = this.#options.metadata.state;
    imbalance.sampledMs = nowMs;
    const open = [...metadata.unsealedByLeader.values()].flatMap((ids) =>
      [...ids].flatMap((id) => metadata.segments.get(id) ?? []),
    );
    const sizes = await committedSizes(this.#options.rpc, metadata, open);
    imbalance.unchanged = new Set(
      [...sizes.keys()].filter((id) => sizes.get(id) === imbalance.sizes?.get(id)),
    );
    imbalance.sizes = sizes;
  }
}
