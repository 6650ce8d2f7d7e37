/**
 * A partition's replicas and ISR, as Kafka's tools expect them: one set for all its segments. It is
 * that of the open segment, but has fewer members in sync while an older segment lacks a replica.
 * While one has none, the ISR is empty. The leader stays, because newer records are still served.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { NodeId, SegmentId } from '../../base/units.ts';
import type { Heartbeat } from '../segments/heartbeat.ts';
import type { ServerContext } from '../server/serverContext.ts';
import type { IndexedMetadata } from '../state/mutableMetadata.ts';
import { registeredAddress } from '../state/queries.ts';
import { factorOf } from '../state/replicationFactor.ts';
import type { PartitionRecord, ReplicaPlace, SegmentRecord, TopicRecord } from '../state/types.ts';

type Context = ServerContext<'metadata' | 'self' | 'session' | 'transport'>;

/** How long a search of a partition's segments stands: clients ask often during an outage. */
const SEARCH_AGE_MS_MAX = 2000;

export interface ReplicaSet {
  readonly replicaNodes: readonly NodeId[];
  readonly inSyncNodes: readonly NodeId[];
}

/** What a node knows about its cluster. */
export interface ReplicaSetSources {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly metadata: IndexedMetadata;
  readonly isUp: (id: NodeId) => boolean;
  readonly damage: Pick<Heartbeat, 'damagedSegments' | 'damagedNodes'>;
}

/** Whether a node has drained and closed its port. It counts as alive until its session ends. */
export function hasStopped({ session, metadata, transport }: Context, id: NodeId): boolean {
  if (!session.aliveNodeIds.has(id) || session.stayingNodeIds.has(id)) return false;
  const address = metadata.state.nodes.get(id)?.peerAddress;
  return address !== undefined && transport.isRefusing?.(address) === true;
}

/** What this node knows now. */
export function replicaSetSources(context: Context): ReplicaSetSources {
  const { clock, self, metadata, session } = context;
  const isUp = (id: NodeId): boolean =>
    (session.statusOf(id) !== 'Down' && !hasStopped(context, id)) || id === self.nodeId;
  return { clock, metadata: metadata.state, isUp, damage: session };
}

/** Whether a segment lacks a replica now. Its record only says whether it was given too few. */
export function lacksReplica(
  { metadata, isUp }: ReplicaSetSources,
  segment: SegmentRecord,
): boolean {
  return (
    metadata.underReplicated.has(segment.segmentId) ||
    segment.ensemble.some(({ nodeId }) => !isUp(nodeId))
  );
}

const searches = new WeakMap<PartitionRecord, { atMs: number; found: SegmentId | undefined }>();

/** For one response about a topic. */
export class ReplicaSets {
  readonly #sources: ReplicaSetSources;
  readonly #topic: TopicRecord;
  readonly #downNodes: readonly NodeId[];
  /** Empty in a healthy cluster. */
  readonly #suspects: readonly ReadonlySet<SegmentId>[];

  constructor(sources: ReplicaSetSources, topic: TopicRecord) {
    this.#sources = sources;
    this.#topic = topic;
    const { nodes, segmentsByDisk, underReplicated } = sources.metadata;
    const down = [...nodes.values()].filter(({ nodeId }) => !sources.isUp(nodeId));
    this.#downNodes = down.map(({ nodeId }) => nodeId);
    const onDown = down.flatMap(({ diskId }) => segmentsByDisk.get(diskId) ?? []);
    this.#suspects = [underReplicated, sources.damage.damagedSegments, ...onDown].filter(
      ({ size }) => size > 0,
    );
  }

  /** @param leader - The advertised leader. */
  of(open: SegmentRecord, leader: NodeId | null): ReplicaSet {
    const { metadata, isUp } = this.#sources;
    const factor = factorOf(this.#topic);
    const members = shownMembers(open, leader, factor);
    const short = this.#weakestSegment(open.partition);
    if (short === undefined) return { replicaNodes: members, inSyncNodes: members.filter(isUp) };
    const holders = this.#holdersOf(short);
    const rank = (id: NodeId): number => (id === leader ? 0 : holders.includes(id) ? 1 : 2);
    const best = members
      .filter(isUp)
      .sort((a, b) => rank(a) - rank(b))
      .slice(0, Math.max(1, holders.length));
    const absent = short.ensemble.map(({ nodeId }) => nodeId).filter((id) => !isUp(id));
    const byNeed = [...best, ...absent, ...members, ...this.#downNodes, ...metadata.nodes.keys()];
    const shown = [...new Set(byNeed)].filter((id) => metadata.nodes.has(id)).slice(0, factor);
    return {
      replicaNodes: [...new Set([...members.filter((id) => shown.includes(id)), ...shown])],
      inSyncNodes: holders.length === 0 ? [] : members.filter((id) => best.includes(id)),
    };
  }

  /** The oldest of the segments with the fewest replicas, if it has too few. */
  #weakestSegment(partition: number): SegmentRecord | undefined {
    const record = this.#topic.partitions[partition];
    if (record === undefined || this.#suspects.length === 0) return undefined;
    const { clock, metadata } = this.#sources;
    const atMs = clock.monotonicMs();
    let search = searches.get(record);
    if (search === undefined || atMs - search.atMs > SEARCH_AGE_MS_MAX) {
      search = { atMs, found: this.#search(record) };
      searches.set(record, search);
    }
    return search.found === undefined ? undefined : metadata.segments.get(search.found);
  }

  #search({ segments }: PartitionRecord): SegmentId | undefined {
    let weakest: SegmentId | undefined;
    let fewest = factorOf(this.#topic);
    for (const id of segments) {
      if (!this.#suspects.some((ids) => ids.has(id))) continue;
      const segment = this.#sources.metadata.segments.get(id);
      const count = segment === undefined ? fewest : this.#holdersOf(segment).length;
      if (count < fewest) [weakest, fewest] = [id, count];
    }
    return weakest;
  }

  #holdersOf({ segmentId, ensemble }: SegmentRecord): readonly NodeId[] {
    const { metadata, isUp, damage } = this.#sources;
    const damaged = damage.damagedSegments.has(segmentId) ? damage.damagedNodes(segmentId) : [];
    const holds = (place: ReplicaPlace): boolean =>
      isUp(place.nodeId) &&
      !damaged.includes(place.nodeId) &&
      registeredAddress(metadata, place) !== null;
    return ensemble.filter(holds).map(({ nodeId }) => nodeId);
  }
}

function shownMembers(open: SegmentRecord, leader: NodeId | null, factor: number): NodeId[] {
  const nodes = open.ensemble.map(({ nodeId }) => nodeId);
  // Clients expect their leader among the replicas, also one that only waits for jobs (Q5).
  if (leader !== null && !nodes.includes(leader)) nodes.splice(-1, 1, leader);
  // Declarative tools compare this list with the even factor that they have asked for.
  const hidden = nodes.length > factor ? nodes.findLast((id) => id !== leader) : undefined;
  return nodes.filter((id) => id !== hidden);
}
