/**
 * Asks leaders to close their segments, so that the next ones get better places: a better ensemble
 * (W6), or a leader that does not drain. Each leader decides independently, and may be gone.
 */
import type { Clock } from '../../../base/system/clock.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { SegmentId } from '../../../base/units.ts';
import { ROLL_SEGMENT } from '../../../protocol/peer/replicas.ts';
import type { DamagedCopy } from '../../../protocol/peer/requests.ts';
import { canAddSegment, partitionCountOf } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { segmentsToRoll } from '../liveness/failureDetector.ts';
import type { Candidate } from './placement.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { PeerRpc } from '../../peers/types.ts';

/** The pause between two requests to roll the same segment to a better ensemble (W6). */
export const ROLL_INTERVAL_MS = 5000;
const ROLL_TIMEOUT_MS = 1000;
/** Requested rollovers that have not happened yet, beyond which a pass asks for no more. */
const REQUESTED_COUNT_MAX = 256;
/** A search may look at every open segment, so with many of them it is rarer than a pass. */
const SEARCHED_PER_MS = 10;

export interface RollerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly rpc: PeerRpc;
  readonly metadata: MetadataService;
}

export class Roller {
  readonly #options: RollerOptions;
  readonly #requestedMs = new Map<SegmentId, number>();
  #isBusy = false;
  #nextSearchMs = 0;
  /** What the last search has left to ask for, the next one last. */
  #found: SegmentRecord[] = [];
  #lastAskedId = 0;

  constructor(options: RollerOptions) {
    this.#options = options;
  }

  /** Whether the last search has found segments that need better places. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** This node has just begun to lead the metadata. */
  begin(): void {
    this.#nextSearchMs = 0;
    this.#isBusy = false;
  }

  /** Checks once. */
  pass(candidates: readonly Candidate[], damaged: readonly DamagedCopy[]): void {
    const metadata = this.#options.metadata.state;
    const nowMs = this.#options.clock.monotonicMs();
    const isOpen = (id: SegmentId): boolean => metadata.segments.get(id)?.state === 'OPEN';
    for (const [id, atMs] of this.#requestedMs) {
      if (nowMs - atMs >= ROLL_INTERVAL_MS || !isOpen(id)) this.#requestedMs.delete(id);
    }
    if (nowMs >= this.#nextSearchMs) this.#search(candidates, damaged, nowMs);
    while (this.#requestedMs.size < REQUESTED_COUNT_MAX) {
      const segment = this.#found.pop();
      if (segment === undefined) return;
      this.#lastAskedId = segment.segmentId;
      if (isOpen(segment.segmentId)) this.ask(segment);
    }
  }

  #search(candidates: readonly Candidate[], damaged: readonly DamagedCopy[], nowMs: number): void {
    const metadata = this.#options.metadata.state;
    this.#nextSearchMs = nowMs + partitionCountOf(metadata) / SEARCHED_PER_MS;
    const toRoll = segmentsToRoll(metadata, candidates, damaged);
    // By turns, so that segments that never close do not keep the others waiting.
    const from = toRoll.findLastIndex(({ segmentId }) => segmentId <= this.#lastAskedId) + 1;
    this.#found = [...toRoll.slice(from), ...toRoll.slice(0, from)].reverse();
    this.#isBusy = toRoll.length > 0;
  }

  /** Asks the leader of a segment to close it, unless it was asked a moment ago. */
  ask({ segmentId, leader, topic, partition }: SegmentRecord): void {
    const { rpc, logger, clock } = this.#options;
    const metadata = this.#options.metadata.state;
    if (this.#requestedMs.has(segmentId) || !canAddSegment(metadata, topic, partition)) return;
    this.#requestedMs.set(segmentId, clock.monotonicMs());
    const address = metadata.nodes.get(leader.nodeId)?.peerAddress;
    if (address === undefined) return;
    rpc.call(address, ROLL_SEGMENT, { segmentId }, ROLL_TIMEOUT_MS).catch((error: unknown) => {
      logger.log('info', 'cannot request a segment rollover', {
        segmentId,
        error: String(error),
      });
    });
  }
}
