/** Keeps a consumer's traffic within its zone: finds a replica there, and lets it catch up. */
import { sleep } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import type { NodeId } from '../../../base/units.ts';
import type { FetchPartition } from '../../../protocol/client/fetch.ts';
import { PEER_FETCH } from '../../../protocol/peer/forwarding.ts';
import { isMember, unsealedSegment } from '../../state/queries.ts';
import { advertisedLeaderOf } from '../advertisedLeader.ts';
import type { PartitionName } from '../router.ts';
import { isBehind } from './fetchState.ts';
import type { FetchServices, PartitionFetch } from './fetchState.ts';
import { leaderWaitMs } from './highWatermarks.ts';
import { waitForProgress } from './longPoll.ts';

/** A follower that needs longer than this to reach a high watermark lags. */
const CATCH_UP_MS = 60;
/** The wait for a follower to report its end. */
const PROBE_MS = 250;

/** A member that has to reach the confirmed high watermark, `offset`. */
interface Candidate extends FetchPartition {
  readonly index: number;
  readonly nodeId: NodeId;
}

export class ZoneReads {
  readonly #services: FetchServices;

  constructor(services: FetchServices) {
    this.#services = services;
  }

  /** Whether this node is the advertised leader. Followers must not redirect, or clients loop. */
  mayRedirect({ topic, partition }: PartitionName): boolean {
    const { self } = this.#services.context;
    const segment = unsealedSegment(this.#services.router.metadata, topic, partition);
    return (
      segment !== undefined && advertisedLeaderOf(segment, this.#services.context) === self.nodeId
    );
  }

  /** For each partition, a healthy member of its open segment in the zone that does not lag. */
  async replicasIn(zone: string, names: readonly PartitionName[]): Promise<(NodeId | undefined)[]> {
    const { reader, context } = this.#services;
    const members = names.flatMap(({ topic, partition }, index) => {
      const nodeId = this.#memberIn(zone, { topic, partition });
      return nodeId === undefined ? [] : [{ topic, partition, index, nodeId }];
    });
    const ends = await reader.watermarks.confirm(members, leaderWaitMs(context));
    const candidates = members.flatMap((member, at) =>
      ends[at] ? [{ ...member, offset: ends[at].highWatermark }] : [],
    );
    const found = names.map((): NodeId | undefined => undefined);
    const probes = [...Map.groupBy(candidates, ({ nodeId }) => nodeId)].map(async ([id, group]) => {
      let current = await this.#caughtUp(id, group);
      if (current.length < group.length) {
        await sleep(context.clock, CATCH_UP_MS);
        current = await this.#caughtUp(id, group);
      }
      for (const { index } of current) found[index] = id;
    });
    await Promise.all(probes);
    return found;
  }

  /**
   * Waits briefly for committed records that are on their way here. Under load a follower always
   * trails a little, and forwarding its fetches would send those records across zones again.
   */
  async catchUp(partitions: readonly PartitionFetch[]): Promise<void> {
    const { clock } = this.#services.context;
    const deadlineMs = clock.monotonicMs() + CATCH_UP_MS;
    let trailing = partitions;
    for (let leftMs = CATCH_UP_MS; leftMs > 0; leftMs = deadlineMs - clock.monotonicMs()) {
      trailing = trailing.filter((each) => this.isTrailing(each));
      if (trailing.length === 0) return;
      await waitForProgress(this.#services, { partitions: trailing }, { leftMs });
    }
  }

  /** Whether `catchUp` would wait for a partition. */
  isTrailing(wanted: PartitionFetch): boolean {
    return isBehind(wanted, wanted.offset) && this.#isLocalReplicaBehind(wanted);
  }

  #isLocalReplicaBehind({ topic, partition, offset }: PartitionFetch): boolean {
    const { router, context } = this.#services;
    const { host, self } = context;
    const segment = unsealedSegment(router.metadata, topic, partition);
    if (segment === undefined || !isMember(segment, self.diskId)) return false;
    return offset >= host.highWatermark(segment) && !router.isInOwnZone(segment.leader.nodeId);
  }

  #memberIn(zone: string, { topic, partition }: PartitionName): NodeId | undefined {
    const { metadata } = this.#services.router;
    const { session } = this.#services.context;
    const segment = unsealedSegment(metadata, topic, partition);
    return segment?.ensemble.find(({ nodeId, diskId }) => {
      const node = metadata.nodes.get(nodeId);
      return (
        node?.zone === zone &&
        node.diskId === diskId &&
        session.statusOf(nodeId) === 'Staying' &&
        !session.damagedNodes(segment.segmentId).includes(nodeId)
      );
    })?.nodeId;
  }

  async #caughtUp(nodeId: NodeId, partitions: readonly Candidate[]): Promise<Candidate[]> {
    const { router, context } = this.#services;
    const { rpc, self, host } = context;
    if (nodeId === self.nodeId) {
      return partitions.filter(({ topic, partition, offset }) => {
        const segment = unsealedSegment(router.metadata, topic, partition);
        return segment !== undefined && host.highWatermark(segment) >= offset;
      });
    }
    const address = router.addressOf(nodeId);
    if (address === null) return [];
    try {
      // Without space for records, a fetch only reports the ends.
      const request = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, partitions };
      const { results } = await rpc.call(address, PEER_FETCH, request, PROBE_MS);
      return partitions.filter(({ offset }, at) => {
        const result = results[at];
        return result !== undefined && 'batches' in result && result.highWatermark >= offset;
      });
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return [];
    }
  }
}
