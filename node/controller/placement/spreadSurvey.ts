/**
 * Finds the segments whose replicas could be spread better, and the sealed ones that depend on a
 * single zone or host. A step examines a bounded slice of the segments, so the findings in a
 * large cluster are up to one round old.
 */
import type { SegmentId } from '../../../base/units.ts';
import { isListed } from '../../state/mutableMetadata.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { isEmpty } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { replicationOf } from '../liveness/failureDetector.ts';
import { bestOf, crowding, total } from './failureDomains.ts';
import type { Location } from './failureDomains.ts';
import type { Candidate } from './placement.ts';
import { Dependencies } from './dependencies.ts';
import { Sweep } from '../sweep.ts';

/** Segments examined in one step: a round over 200,000 takes 40 steps. */
export const SURVEY_COUNT_MAX = 5000;

/** The result of a complete round. */
export interface SpreadFindings {
  /** Segments that would be spread better if every node were up and had free space. */
  readonly misplacedCount: number;
  /** Sealed segments that the loss of a domain would make unreadable. */
  readonly sealed: Dependencies;
}

/** Judges ensembles against the nodes of one moment. */
export class Topology {
  readonly #byDisk: ReadonlyMap<string, Candidate>;
  readonly #staying: readonly Location[];
  /** The lowest possible crowding, by the number of replicas. */
  readonly #least: number[] = [];

  constructor(candidates: readonly Candidate[]) {
    this.#byDisk = new Map(candidates.map((one) => [one.place.diskId, one]));
    this.#staying = candidates.filter(({ isLeaving }) => !isLeaving);
  }

  /** Without lost disks. */
  membersOf({ ensemble }: SegmentRecord): readonly Candidate[] {
    return ensemble
      .map(({ diskId }) => this.#byDisk.get(diskId))
      .filter((one) => one !== undefined);
  }

  /** Whether as many other nodes, up or not, would share fewer failure domains. */
  isMisplaced(members: readonly Location[]): boolean {
    const { length } = members;
    this.#least[length] ??= total(bestOf(this.#staying, length, crowding), crowding);
    return total(members, crowding) > this.#least[length];
  }
}

export class SpreadSurvey {
  /** null until the first round is complete. */
  findings: SpreadFindings | null = null;
  readonly #segments = new Sweep<SegmentRecord>();
  #round = { misplacedCount: 0, sealed: new Dependencies() };

  /** Examines the next slice, and returns its misplaced segments. */
  step(metadata: IndexedMetadata, topology: Topology): readonly SegmentId[] {
    const misplaced: SegmentId[] = [];
    for (const segment of this.#segments.next(metadata.segments, SURVEY_COUNT_MAX)) {
      if (!isListed(segment) || replicationOf(metadata, segment).replicas === 1) continue;
      const members = topology.membersOf(segment);
      if (topology.isMisplaced(members)) misplaced.push(segment.segmentId);
      if (segment.state !== 'SEALED' || isEmpty(segment)) continue;
      const up = members.filter(({ isHealthy }) => isHealthy);
      this.#round.sealed.add(up, 1);
    }
    this.#round.misplacedCount += misplaced.length;
    if (this.#segments.isAtEnd) {
      this.findings = this.#round;
      this.#round = { misplacedCount: 0, sealed: new Dependencies() };
    }
    return misplaced;
  }
}
