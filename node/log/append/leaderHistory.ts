/** Remembers which nodes were a partition's advertised leader lately, for handovers (O7). */
import { innerMap } from '../../../base/innerMap.ts';
import type { NodeId, SegmentId } from '../../../base/units.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { findDesignatedLeader } from '../../state/availability.ts';
import type { MetadataChange } from '../../state/change.ts';
import { isUnsealed } from '../../state/queries.ts';
import type { Availability, SegmentRecord } from '../../state/types.ts';
import { advertisedLeaderOf } from '../advertisedLeader.ts';
import type { PartitionName } from '../router.ts';

type Context = ServerContext<'metadata' | 'session'>;

/** Nodes learn of a new leader within this time of each other: a few heartbeats. */
export const DISAGREEMENT_MS_MAX = 1000;
/** Twice the clients' default `metadata.max.age.ms`: by then, all have seen a change. */
const HANDOVER_MS_MAX = 600_000;
/** For so long after a change, a lock that was still being stored may bring a leader back (Q5). */
const LATE_LOCK_MS_MAX = 5000;

/** The time of one advertised leader. It is replaced, never changed. */
export interface Tenure {
  readonly leader: NodeId | null;
  readonly sinceMs: number;
  /** The nodes that clients may have written through before. */
  readonly formers: readonly NodeId[];
  /** Whether this process has seen the tenure before. */
  readonly isMove: boolean;
}

export class LeaderHistory {
  readonly #context: Context;
  readonly #startMs: number;
  /** By topic and partition, until the topic is deleted. */
  readonly #tenures = new Map<string, Map<number, Tenure>>();
  #availability: Availability | null = null;
  /** The segments whose leader may change with the locks of a queue. */
  readonly #watched = new Set<SegmentId>();

  constructor(context: Context) {
    this.#context = context;
    this.#startMs = context.clock.monotonicMs();
    context.metadata.onApplied((change) => this.#onApplied(change));
    context.session.onLiveness(() => this.#observeAll());
    this.#observeAll();
  }

  /** undefined if this node does not know the partition. */
  tenureOf({ topic, partition }: PartitionName): Tenure | undefined {
    return this.#tenures.get(topic)?.get(partition);
  }

  /** The nodes that clients may still take for the leader. */
  formersOf({ formers, sinceMs }: Tenure): readonly NodeId[] {
    return this.#context.clock.monotonicMs() - sinceMs < HANDOVER_MS_MAX ? formers : [];
  }

  #onApplied({ isRestored, isConfigChanged, topics, segments }: MetadataChange): void {
    const metadata = this.#context.metadata.state;
    for (const name of isRestored ? this.#tenures.keys() : topics) {
      if (!metadata.topics.has(name)) this.#tenures.delete(name);
    }
    if (isRestored || isConfigChanged || metadata.availability !== this.#availability)
      this.#observeAll();
    const ids = [...segments, ...this.#watched];
    this.#watched.clear();
    for (const id of ids) this.#observe(metadata.segments.get(id));
  }

  #observeAll(): void {
    const { unsealedByLeader, segments, availability } = this.#context.metadata.state;
    this.#availability = availability;
    for (const ids of unsealedByLeader.values()) {
      for (const id of ids) this.#observe(segments.get(id));
    }
  }

  #dependsOnLocks(
    segment: SegmentRecord,
    leader: NodeId | null,
    last: Tenure | undefined,
  ): boolean {
    const { clock, metadata, session } = this.#context;
    if (!metadata.state.shares.isConsumed(segment)) return false;
    const isRecent =
      last?.leader !== leader || clock.monotonicMs() - last.sinceMs < LATE_LOCK_MS_MAX;
    return isRecent || leader !== findDesignatedLeader(segment, session.statusOf);
  }

  #observe(segment: SegmentRecord | undefined): void {
    if (segment === undefined || !isUnsealed(segment)) return;
    const tenures = innerMap(this.#tenures, segment.topic);
    const last = tenures.get(segment.partition);
    const leader = advertisedLeaderOf(segment, this.#context);
    if (this.#dependsOnLocks(segment, leader, last)) this.#watched.add(segment.segmentId);
    if (last?.leader !== leader)
      tenures.set(segment.partition, this.#beginTenure(segment, leader, last));
  }

  #beginTenure(segment: SegmentRecord, leader: NodeId | null, last: Tenure | undefined): Tenure {
    // Any member may have stood in before this process started.
    const members = segment.ensemble.map(({ nodeId }) => nodeId);
    const earlier = last === undefined ? members : [last.leader, ...this.formersOf(last)];
    return {
      leader,
      sinceMs: last === undefined ? this.#startMs : this.#context.clock.monotonicMs(),
      formers: [...new Set(earlier)].filter((id) => id !== null).filter((id) => id !== leader),
      isMove: last !== undefined,
    };
  }
}
