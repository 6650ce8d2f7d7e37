/**
 * Chooses places for new segments, as the metadata leader sees the cluster. Planned segments count
 * as load at once: when many segments are recovered together, none of their successors is in the
 * metadata yet when the next one is planned.
 */
import type { Random } from '../../../base/system/random.ts';
import type { NodeId, SegmentId } from '../../../base/units.ts';
import type { CommandOf, OpenPlan } from '../../state/commands.ts';
import { isUnsealed } from '../../state/queries.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import type { Replication, ReplicaPlace, SegmentRecord } from '../../state/types.ts';
import { gatherCandidates, planOpen } from './candidates.ts';
import { replicationOf } from '../liveness/failureDetector.ts';
import { crowding, penalty } from './failureDomains.ts';
import { KafkaPartitions } from './kafkaPartitions.ts';
import { candidatesAt, predecessorOf, withSegment } from './placement.ts';
import type { Candidate } from './placement.ts';
import { PlannedLoad } from './plannedLoad.ts';
import type { Balancer } from '../balance/balancer.ts';
import type { DiskRanks } from '../liveness/diskRanks.ts';
import { nextCopies } from './replicationPlan.ts';
import { Sweep } from '../sweep.ts';
import type { Sessions } from '../liveness/sessions.ts';
import type { MetadataService } from '../../metadata/types.ts';

/** What the controller knows about the nodes. */
interface Known {
  readonly sessions: Sessions;
  readonly balancer: Pick<Balancer, 'advise' | 'notePlan'>;
  readonly disks: Pick<DiskRanks, 'rankOf'>;
  readonly evacuator: { readonly nodeIds: readonly NodeId[] };
}

export class Planner {
  readonly kafkaPartitions: KafkaPartitions;
  readonly #metadata: MetadataService;
  readonly #known: Known;
  readonly #random: Random;
  /**
   * The plans for the successors of segments that are not sealed yet, as far as this node has
   * applied.
   */
  readonly #plans = new PlannedLoad();
  /** The new partitions that are being proposed. */
  readonly #creations = new PlannedLoad();
  readonly #underReplicated = new Sweep<SegmentId>();

  constructor(metadata: MetadataService, known: Known, random: Random) {
    this.#metadata = metadata;
    this.kafkaPartitions = new KafkaPartitions(metadata);
    this.#known = known;
    this.#random = random;
    metadata.onApplied(({ segments, isRestored }) => {
      for (const id of isRestored ? this.#plans.segmentIds : segments) {
        if (openSegment(metadata.state, id) === null) this.#plans.delete(id);
      }
    });
  }

  /** Forgets all plans, because this node has just begun to lead the metadata. */
  begin(): void {
    this.#plans.clear();
  }

  /** The disks, including the planned load. */
  candidates(): readonly Candidate[] {
    const metadata = this.#metadata.state;
    const { sessions, disks, evacuator } = this.#known;
    return gatherCandidates(metadata, sessions, disks, evacuator.nodeIds).map((each) =>
      this.#creations.addedTo(this.#plans.addedTo(each)),
    );
  }

  /**
   * Plans the successor of a segment. A leader that closes hands its partition to another node,
   * unless Kafka clients write most; after a recovery, it need not.
   * @throws {WalrusError} NOT_ENOUGH_REPLICAS
   */
  successor(segment: SegmentRecord): OpenPlan {
    this.#plans.delete(segment.segmentId);
    const replication = replicationOf(this.#metadata.state, segment);
    const kept = predecessorOf(segment, this.kafkaPartitions.has(segment));
    const { balancer } = this.#known;
    const candidates = this.candidates();
    const previous = { ...kept, ...balancer.advise(segment, candidates) };
    const plan = planOpen(candidates, { replication, previous }, this.#random);
    balancer.notePlan(segment, plan);
    if (openSegment(this.#metadata.state, segment.segmentId) !== null)
      this.#plans.add(segment, plan);
    return plan;
  }

  /**
   * Plans the first segments of a topic.
   * @throws {WalrusError} NOT_ENOUGH_REPLICAS
   */
  topic(partitionCount: number, replication: Replication): readonly OpenPlan[] {
    let candidates = this.candidates();
    return Array.from({ length: partitionCount }, () => {
      const plan = planOpen(candidates, { replication, previous: null }, this.#random);
      candidates = withSegment(candidates, plan, null);
      return plan;
    });
  }

  /** Counts new partitions as load during their proposal, so that concurrent ones go elsewhere. */
  async creating<T>(plans: readonly OpenPlan[], proposal: Promise<T>): Promise<T> {
    this.#creations.countNew(plans, 1);
    try {
      return await proposal;
    } finally {
      this.#creations.countNew(plans, -1);
    }
  }

  /** Plans new replicas for some of the sealed segments that have too few. */
  repairs(): readonly CommandOf<'PlanCopies'>[] {
    return nextCopies(this.#metadata.state, this.candidates(), this.#underReplicated);
  }

  /**
   * Healthy disks with free space for a recovery's copy, best first: apart from the holders, then
   * apart from the members that may return. A holder's host is the last resort, because the
   * partition accepts no writes until the seal.
   */
  freshPlaces(segment: SegmentRecord, holders: readonly ReplicaPlace[]): readonly ReplicaPlace[] {
    const candidates = this.candidates();
    const holding = candidatesAt(candidates, holders);
    const members = candidatesAt(candidates, segment.ensemble);
    const nodes = new Set(segment.ensemble.map((place) => place.nodeId));
    return candidates
      .filter((candidate) => candidate.isHealthy && candidate.diskRank < 2)
      .sort(
        (a, b) =>
          Number(a.isLeaving) - Number(b.isLeaving) ||
          penalty(a, holding) - penalty(b, holding) ||
          crowding(a, members) - crowding(b, members) ||
          Number(nodes.has(a.place.nodeId)) - Number(nodes.has(b.place.nodeId)),
      )
      .map((candidate) => candidate.place);
  }
}

function openSegment(metadata: IndexedMetadata, segmentId: SegmentId): SegmentRecord | null {
  const segment = metadata.segments.get(segmentId);
  return segment !== undefined && isUnsealed(segment) ? segment : null;
}
