/** How far nodes are that leave the cluster: what they still have, and how long it takes. */
import type { NodeId } from '../../../base/units.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { unsealedSegmentsOn } from '../../state/queries.ts';
import type { ReplicaPlace, SegmentRecord } from '../../state/types.ts';
import { Countdown } from '../countdown.ts';
import { replicationOf } from '../liveness/failureDetector.ts';
import type { Space } from './movePlan.ts';
import { withoutLeaving } from './placement.ts';
import type { Candidate } from './placement.ts';

/** The time over which the rate is measured. */
const RATE_WINDOW_MS = 30_000;

interface Look {
  readonly nowMs: number;
  readonly spaceOf: (id: NodeId) => Space | undefined;
  /** Replicas of leaving nodes that no other disk can take now. */
  readonly unplaceable: number;
}

/** Measures while this node leads the metadata. */
export class Departures {
  readonly #countdowns = new Map<NodeId, Countdown>();
  /** Replicas that no other disk can take now. */
  unplaceable = 0;

  /** Forgets everything: this node has just begun to lead the metadata. */
  begin(): void {
    this.#countdowns.clear();
    this.unplaceable = 0;
  }

  /** Notes what each leaving node holds now. */
  note({ leavingNodes }: IndexedMetadata, { nowMs, spaceOf, unplaceable }: Look): void {
    this.unplaceable = unplaceable;
    for (const id of this.#countdowns.keys())
      if (!leavingNodes.has(id)) this.#countdowns.delete(id);
    for (const id of leavingNodes.keys()) {
      const bytes = spaceOf(id)?.usedBytes;
      if (bytes === undefined) continue;
      const countdown = this.#countdowns.getOrInsertComputed(
        id,
        () => new Countdown(RATE_WINDOW_MS, 'inSteps'),
      );
      countdown.note(nowMs, bytes);
    }
  }

  /** The time until a node is empty at the present rate; null while nothing is known. */
  remainingMs(id: NodeId): number | null {
    return this.#countdowns.get(id)?.remainingMs ?? null;
  }
}

/**
 * Open segments with a replica on this disk that other disks could take over: once such a segment
 * is closed, the next one has no replica here.
 */
export function openSegmentsOn(
  metadata: IndexedMetadata,
  { diskId }: ReplicaPlace,
  candidates: readonly Candidate[],
): readonly SegmentRecord[] {
  return unsealedSegmentsOn(metadata, diskId).filter((segment) => {
    if (segment.state !== 'OPEN') return false;
    const { ackQuorum } = replicationOf(metadata, segment);
    return !withoutLeaving(candidates, ackQuorum).some(({ isLeaving }) => isLeaving);
  });
}

/** Whether a disk has only replicas that it was told to delete. */
export function isEmptied(metadata: IndexedMetadata, { diskId }: ReplicaPlace): boolean {
  const countOf = (index: IndexedMetadata['formerByDisk']): number => index.get(diskId)?.size ?? 0;
  return countOf(metadata.segmentsByDisk) === countOf(metadata.formerByDisk);
}
