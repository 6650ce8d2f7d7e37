/** Metadata and the Describe requests: the metadata as this node has applied it. */
import { assert } from '../../../base/assert.ts';
import { nodeId } from '../../../base/units.ts';
import type { NodeId } from '../../../base/units.ts';
import type { DescribeClusterResponse } from '../../../protocol/client/describeCluster.ts';
import type { DescribeNodesResponse } from '../../../protocol/client/describeNodes.ts';
import type {
  DescribeSettingsRequest,
  DescribeSettingsResponse,
} from '../../../protocol/client/describeSettings.ts';
import type {
  DescribeTopicResponse,
  PlaceDescription,
  SegmentDescription,
} from '../../../protocol/client/describeTopic.ts';
import type {
  MetadataRequest,
  MetadataResponse,
  TopicInfo,
} from '../../../protocol/client/metadata.ts';
import { inTurns, visitEach } from '../../../base/scheduling/sliced.ts';
import { encodeAhead } from '../../../protocol/client/describeTopic.ts';
import { clusterView } from '../../controller/clusterView.ts';
import { committedSizes } from '../../controller/retention/committedSizes.ts';
import { addressForClients } from '../../state/queries.ts';
import { diskOfServer, nodeOfServer } from '../../raft/types.ts';
import type { Member } from '../../raft/types.ts';
import type { NodeRecord, PartitionRecord, SegmentRecord, TopicRecord } from '../../state/types.ts';
import type { Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { lacksReplica, replicaSetSources } from '../replicaSets.ts';
import { describeConfigs } from './configsDescription.ts';

type Context = ServerContext<
  'controller' | 'health' | 'metadata' | 'raft' | 'rpc' | 'self' | 'session' | 'transport'
>;

export class DescribeService {
  readonly #context: Context;
  readonly #router: Router;

  constructor(context: Context, router: Router) {
    this.#context = context;
    this.#router = router;
  }

  /** The address of a node for the clients of a listener; null is the default listener. */
  addressOf(node: Pick<NodeRecord, 'nodeId' | 'clientAddress'>, listener: string | null): string {
    return addressForClients(this.#router.metadata, node, listener);
  }

  /**
   * Topics that are asked for by name and not known here are looked for again, once, after a
   * barrier.
   */
  async metadata({ topics }: MetadataRequest, listener: string | null): Promise<MetadataResponse> {
    if (topics?.some((name) => this.#router.knownTopic(name) === undefined) === true) {
      await this.#router.barrier();
    }
    const { metadata, leaderId, members } = clusterView(this.#context, 'Memory');
    const names = topics ?? [...metadata.topics.keys()].sort();
    const known = names.map((name) => metadata.topics.get(name));
    return {
      metadataEpoch: metadata.lastApplied,
      metadataLeader: leaderId ?? undefined,
      nodes: [...members.values()].map(({ record, isAlive }) => ({
        nodeId: record.nodeId,
        clientAddress: this.addressOf(record, listener),
        zone: record.zone,
        isAlive,
      })),
      topics: known
        .filter((topic): topic is TopicRecord => topic !== undefined)
        .map((topic) => this.topicInfo(topic)),
    };
  }

  topicInfo({ name, topicId, replication, partitions }: TopicRecord): TopicInfo {
    return {
      name,
      topicId,
      ...replication,
      partitions: partitions.flatMap(({ segments, logStartOffset }, partition) => {
        const segment = this.#router.metadata.segments.get(segments.at(-1) ?? (0 as never));
        if (segment === undefined) return [];
        const leader = segment.state === 'OPEN' ? segment.leader.nodeId : undefined;
        return [{ partition, leader, segmentId: segment.segmentId, logStartOffset }];
      }),
    };
  }

  /** @throws {WalrusError} TOPIC_NOT_FOUND, METADATA_UNAVAILABLE */
  async topic(name: string): Promise<DescribeTopicResponse> {
    const topic = await this.#router.findTopic(name);
    const { session } = this.#context;
    const partitions: DescribeTopicResponse['partitions'][number][] = [];
    await this.#visitPartitions(topic, (records, { logStartOffset, mirror }) => {
      // Offsets below the source's log start were never here, so they are not lost.
      const shown = (each: SegmentRecord): SegmentRecord =>
        (each.lossy?.to ?? Infinity) <= (mirror?.sourceStart ?? -1)
          ? { ...each, lossy: null }
          : each;
      const sources = replicaSetSources(this.#context);
      const segments = records.map((each) =>
        describeSegment(
          shown(each),
          session.damagedNodes(each.segmentId),
          lacksReplica(sources, each),
        ),
      );
      partitions.push(encodeAhead({ partition: partitions.length, logStartOffset, segments }));
    });
    const { topicId, replication, createdAtMs } = topic;
    return { name, topicId, ...replication, createdAtMs, partitions };
  }

  /** @throws {WalrusError} TOPIC_NOT_FOUND, METADATA_UNAVAILABLE */
  async settings({
    topic,
    wantsSizes,
  }: DescribeSettingsRequest): Promise<DescribeSettingsResponse> {
    await this.#router.awaitReplay();
    const found = topic === undefined ? undefined : await this.#router.findTopic(topic);
    const { metadata } = this.#router;
    const described = describeConfigs(metadata, found?.configs ?? {}, this.#context.limits);
    if (found === undefined) return { ...described, sealedBytes: undefined, sizes: [] };
    let sealedBytes = 0;
    const sizes: DescribeSettingsResponse['sizes'][number][] = [];
    const unsized: SegmentRecord[] = [];
    await this.#visitPartitions(found, (segments) => {
      for (const segment of segments) {
        const { segmentId, sizeBytes } = segment;
        sealedBytes += sizeBytes ?? 0;
        if (wantsSizes !== true) continue;
        if (sizeBytes === null) unsized.push(segment);
        else sizes.push({ segmentId, sizeBytes });
      }
    });
    const known = await committedSizes(this.#context.rpc, metadata, unsized);
    for (const [segmentId, sizeBytes] of known) sizes.push({ segmentId, sizeBytes });
    return { ...described, sealedBytes, sizes };
  }

  /** Each partition is seen at one moment, and other work runs between them. */
  #visitPartitions(
    { partitions }: TopicRecord,
    visit: (segments: readonly SegmentRecord[], partition: PartitionRecord) => void,
  ): Promise<void> {
    const { metadata } = this.#router;
    const work = visitEach(
      partitions,
      (partition) =>
        visit(
          partition.segments.flatMap((id) => metadata.segments.get(id) ?? []),
          partition,
        ),
      ({ segments }) => segments.length,
    );
    return inTurns(this.#context.clock, work);
  }

  /** The metadata leader's list, with a listener's addresses. */
  nodes(all: DescribeNodesResponse, listener: string | null): DescribeNodesResponse {
    const nodes = all.nodes.map((node) => ({
      ...node,
      clientAddress: this.addressOf(node, listener),
    }));
    return { ...all, nodes };
  }

  cluster(listener: string | null): DescribeClusterResponse {
    const { metadata, leaderId, members, raft } = clusterView(this.#context, 'Memory');
    return {
      clusterId: metadata.clusterId,
      metadataEpoch: metadata.lastApplied,
      nodes: [...members.values()].map(({ record, isAlive }) => ({
        ...record,
        clientAddress: this.addressOf(record, listener),
        isAlive,
      })),
      disks: [...metadata.disks.values()].sort((a, b) => a.nodeId - b.nodeId),
      raft: {
        term: raft.currentTerm,
        leader: leaderId ?? undefined,
        commitIndex: raft.commitIndex,
        lastApplied: raft.lastApplied,
        voters: raft.configuration.voters.map(describeMember),
        learners: raft.configuration.learners.map(describeMember),
      },
    };
  }
}

function describeSegment(
  segment: SegmentRecord,
  damagedNodes: readonly NodeId[],
  isUnderReplicated: boolean,
): SegmentDescription {
  assert(segment.state !== 'STAGED', 'A staged segment is in no partition');
  return {
    segmentId: segment.segmentId,
    state: segment.state,
    baseOffset: segment.baseOffset,
    endOffset: segment.endOffset ?? undefined,
    epoch: segment.epoch,
    leader: segment.leader,
    ensemble: segment.ensemble,
    damagedNodes: damagedNodes.filter((id) => segment.ensemble.some((at) => at.nodeId === id)),
    digest: segment.digest ?? undefined,
    isUnderReplicated,
    lossy: segment.lossy ?? undefined,
    openedAtMs: segment.openedAtMs,
    sealedAtMs: segment.sealedAtMs ?? undefined,
  };
}

function describeMember({ id }: Member): PlaceDescription {
  return { nodeId: nodeId(nodeOfServer(id)), diskId: diskOfServer(id) };
}
