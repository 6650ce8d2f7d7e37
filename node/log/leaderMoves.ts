/** Finds the partitions whose Kafka clients would be better served by another node (ADR 0450). */
import type { NodeId, Offset } from '../../base/units.ts';
import type { ServerContext } from '../server/serverContext.ts';
import { isMember, segmentContaining, unsealedSegment } from '../state/queries.ts';
import { getAdvertisedEpoch } from './advertisedLeader.ts';
import { DISAGREEMENT_MS_MAX } from './append/leaderHistory.ts';
import type { LeaderHistory, Tenure } from './append/leaderHistory.ts';
import type { PartitionName } from './router.ts';

type Context = ServerContext<'metadata' | 'self' | 'session'>;

/** Where a partition's clients should go. */
export interface Move {
  /** The same object until the advertised leader changes again. */
  readonly tenure: Tenure;
  readonly currentLeader: { readonly leaderId: NodeId; readonly leaderEpoch: number };
}

export class LeaderMoves {
  readonly #context: Context;
  readonly #history: LeaderHistory;

  constructor(context: Context, history: LeaderHistory) {
    this.#context = context;
    this.#history = history;
  }

  /** Returns the leader's tenure if it began so recently that clients may still be switching. */
  findRecentTenure(name: PartitionName): Tenure | null {
    const tenure = this.#history.tenureOf(name);
    if (tenure === undefined) return null;
    const isRecent = tenure.isMove && this.#history.formersOf(tenure).length > 0;
    return isRecent ? tenure : null;
  }

  /** Returns a partition's recent move to another node, or null. */
  find(name: PartitionName): Move | null {
    const move = this.#findOtherLeader(name);
    return move !== null && this.findRecentTenure(name) !== null ? move : null;
  }

  /**
   * As `find`, for a consumer. One in this node's zone stays with an available replica.
   * One that reads history from this disk stays too: the leader might have to fetch it from here.
   */
  findForReader(name: PartitionName, offset: Offset, isInZone: boolean): Move | null {
    const { metadata, self, session } = this.#context;
    const open = unsealedSegment(metadata.state, name.topic, name.partition);
    const isStaying = session.statusOf(self.nodeId) === 'Staying';
    if (open === undefined || (isInZone && isStaying && isMember(open, self.diskId))) return null;
    const move = isInZone ? this.#findOtherLeader(name) : this.find(name);
    if (move === null || offset >= open.baseOffset) return move;
    const sealed = segmentContaining(metadata.state, name, offset);
    return sealed !== undefined && isMember(sealed, self.diskId) ? null : move;
  }

  /** Returns the advertised leader if it is another node, is healthy, and is known to all. */
  #findOtherLeader(name: PartitionName): Move | null {
    const { clock, self, session, metadata, limits } = this.#context;
    if (limits.redirectKafkaClients === false) return null;
    const tenure = this.#history.tenureOf(name);
    const leaderId = tenure?.leader ?? self.nodeId;
    if (tenure === undefined || leaderId === self.nodeId) return null;
    if (clock.monotonicMs() - tenure.sinceMs < DISAGREEMENT_MS_MAX) return null;
    if (!session.isFresh || !session.stayingNodeIds.has(leaderId)) return null;
    const segment = unsealedSegment(metadata.state, name.topic, name.partition);
    if (segment === undefined) return null;
    const leaderEpoch = getAdvertisedEpoch(metadata.state, segment.segmentId);
    return { tenure, currentLeader: { leaderId, leaderEpoch } };
  }
}
