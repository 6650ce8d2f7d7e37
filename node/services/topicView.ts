/** A read-only handle on one topic. */
import type { NodeId } from '../../base/units.ts';
import type { TopicInfo } from '../../protocol/client/metadata.ts';
import { advertisedLeaderOf, getAdvertisedEpoch } from '../log/advertisedLeader.ts';
import { whyOffline } from '../log/outage.ts';
import { factorOf } from '../state/replicationFactor.ts';
import type { SegmentRecord, TopicRecord } from '../state/types.ts';
import type { Backend } from './backend.ts';
import { ReplicaSets, lacksReplica, replicaSetSources } from './replicaSets.ts';
import type { ReplicaSet } from './replicaSets.ts';

const NO_REPLICAS: ReplicaSet = { replicaNodes: [], inSyncNodes: [] };

/** What Describe on one topic allows. */
export interface TopicView {
  readonly name: string;
  /** Whether the topic exists, as far as this node knows. */
  isKnown(): boolean;
  /** Waits for metadata if the topic is not known. @throws {WalrusError} TOPIC_NOT_FOUND */
  find(): Promise<TopicRecord>;
  /** undefined if this node does not know the topic. */
  layout(): TopicLayout | undefined;
  /** The newest segments of a partition, oldest first. */
  segments(partition: number, countMax: number): readonly SegmentStatus[];
}

export interface TopicLayout extends TopicInfo {
  /** The replication factor that was asked for. */
  readonly factor: number;
  readonly partitions: readonly (TopicInfo['partitions'][number] &
    ReplicaSet & {
      /** The leader for Kafka clients (O5); null while the partition is offline. */
      readonly advertisedLeader: NodeId | null;
      readonly leaderEpoch: number;
    })[];
}

export interface SegmentStatus extends SegmentRecord {
  readonly damagedNodes: readonly NodeId[];
}

/** Opens a topic that the caller has authorized. */
export function viewOf({ router, describe, context }: Backend, name: string): TopicView {
  return {
    name,
    isKnown: () => router.knownTopic(name) !== undefined,
    find: () => router.findTopic(name),
    layout() {
      const topic = router.knownTopic(name);
      if (topic === undefined) return undefined;
      const info = describe.topicInfo(topic);
      const sets = new ReplicaSets(replicaSetSources(context), topic);
      const partitions = info.partitions.map((each) => {
        const segment = router.metadata.segments.get(each.segmentId);
        const isLed = segment !== undefined && whyOffline(segment, context) === null;
        const advertisedLeader = isLed ? advertisedLeaderOf(segment, context) : null;
        const replicas = segment === undefined ? NO_REPLICAS : sets.of(segment, advertisedLeader);
        // Spreads are slow, and a Metadata request can list thousands of partitions.
        return {
          partition: each.partition,
          leader: each.leader,
          segmentId: each.segmentId,
          logStartOffset: each.logStartOffset,
          replicaNodes: replicas.replicaNodes,
          inSyncNodes: replicas.inSyncNodes,
          advertisedLeader,
          leaderEpoch: getAdvertisedEpoch(router.metadata, each.segmentId),
        };
      });
      return { ...info, factor: factorOf(topic), partitions };
    },
    segments: (partition, countMax) =>
      (router.knownTopic(name)?.partitions[partition]?.segments ?? [])
        .slice(-countMax)
        .flatMap((id) => router.metadata.segments.get(id) ?? [])
        .map((each) => ({
          ...each,
          isUnderReplicated: lacksReplica(replicaSetSources(context), each),
          damagedNodes: context.session.damagedNodes(each.segmentId),
        })),
  };
}
