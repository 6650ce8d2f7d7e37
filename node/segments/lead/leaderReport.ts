/** What a node reports with each heartbeat about the segments that it leads, or should lead. */
import type { Clock } from '../../../base/system/clock.ts';
import type { NodeId, Offset, SegmentId } from '../../../base/units.ts';
import { UNLED_IDS_MAX } from '../../../protocol/peer/requests.ts';
import type { SegmentLeader } from '../../replication/segmentLeader.ts';

/** How long a segment may be without a leader here before another node takes over. */
export const OPEN_MS_MAX = 3000;

export class LeaderReport {
  readonly #clock: Clock;
  readonly #starvation: { readonly graceMs: number };
  /** When each segment that this node should lead lost its leader. */
  #missingSinceMs = new Map<SegmentId, number>();
  /** What each segment had committed at the last check of whether its members keep up. */
  readonly #committedBefore = new Map<SegmentId, Offset>();

  constructor(clock: Clock, starvation: { readonly graceMs: number }) {
    this.#clock = clock;
    this.#starvation = starvation;
  }

  /**
   * Nodes that still lack what was already committed at the last call, in a segment that this node
   * leads. They do not keep up, or are down. Called with each heartbeat.
   */
  takeBehindNodeIds(leaders: ReadonlyMap<SegmentId, SegmentLeader>): NodeId[] {
    const behind = new Set<NodeId>();
    const committed = this.#committedBefore;
    // A loop over thousands of entries would make an array of each.
    leaders.forEach((leader, segmentId) => {
      const before = committed.get(segmentId) ?? leader.segment.baseOffset;
      for (const { place, durableTail, heldBytes, nextOffset } of leader.followers) {
        // What the leader holds back is not the member's fault.
        const dueOffset = heldBytes > 0 ? Math.min(before, nextOffset) : before;
        if (durableTail < dueOffset) behind.add(place.nodeId);
      }
      committed.set(segmentId, leader.highWatermark);
    });
    if (committed.size > leaders.size) {
      for (const segmentId of committed.keys()) {
        if (!leaders.has(segmentId)) committed.delete(segmentId);
      }
    }
    return [...behind];
  }

  /**
   * Segments without a leader that can continue: it is permanently frozen without an end to
   * propose, or none could begin. This node cannot resolve that; a recovery has to. Called with
   * each heartbeat.
   * @param led - The open segments whose leader in the metadata is this node.
   * @param isMine - Whether one of them was opened for this start of the node.
   */
  takeUnledSegmentIds(
    led: Iterable<SegmentId>,
    isMine: (segmentId: SegmentId) => boolean,
    leaders: ReadonlyMap<SegmentId, SegmentLeader>,
    sealing: ReadonlySet<SegmentId>,
  ): SegmentId[] {
    const nowMs = this.#clock.monotonicMs();
    const missing = new Map<SegmentId, number>();
    const unled: SegmentId[] = [];
    for (const segmentId of led) {
      const leader = leaders.get(segmentId);
      const isFrozen = leader?.state === 'Frozen' && !sealing.has(segmentId);
      if ((leader !== undefined && !isFrozen) || !isMine(segmentId)) continue;
      if (leader === undefined) {
        const sinceMs = this.#missingSinceMs.get(segmentId) ?? nowMs;
        missing.set(segmentId, sinceMs);
        if (nowMs - sinceMs < OPEN_MS_MAX + this.#starvation.graceMs) continue;
      }
      unled.push(segmentId);
    }
    this.#missingSinceMs = missing;
    return unled.sort((a, b) => a - b).slice(0, UNLED_IDS_MAX);
  }
}
