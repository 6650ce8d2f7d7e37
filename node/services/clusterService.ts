/** Describing and operating the cluster. */
import type { NodeId } from '../../base/units.ts';
import { rangeText } from '../../protocol/admin/replication.ts';
import type { UpgradeStatus } from '../../protocol/admin/types.ts';
import type { DecommissionNodeRequest } from '../../protocol/client/decommissionNode.ts';
import type { DescribeClusterResponse } from '../../protocol/client/describeCluster.ts';
import type { DescribeNodesResponse } from '../../protocol/client/describeNodes.ts';
import { ACCEPTED_COUNT_MAX } from '../../protocol/client/lostRecords.ts';
import type {
  AcceptLossRequest,
  ListLostRecordsRequest,
  LostRanges,
} from '../../protocol/client/lostRecords.ts';
import type {
  MarkDiskLostRequest,
  MarkDiskLostResponse,
} from '../../protocol/client/markDiskLost.ts';
import type {
  RemoteLogDescription,
  VerifiedStep,
  VerifyRemoteLogRequest,
} from '../../protocol/client/remoteLog.ts';
import type { SealUncleanRequest, SealUncleanResponse } from '../../protocol/client/sealUnclean.ts';
import type {
  TransferLeadershipRequest,
  TransferLeadershipResponse,
} from '../../protocol/client/transferLeadership.ts';
import type {
  VerifySegmentRequest,
  VerifySegmentResponse,
} from '../../protocol/client/verifySegment.ts';
import type { Quorum } from '../../protocol/peer/quorum.ts';
import type { NodeView } from '../controller/clusterView.ts';
import { clusterView } from '../controller/clusterView.ts';
import { onCluster, onTopic } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import { verifyRemote } from '../tiering/verification.ts';
import { localStartOf, remoteBytesOf, uploadedTo } from '../state/tiering/remoteLog.ts';
import type { Metadata } from '../state/types.ts';
import type { DiskUsage } from './admin/diskUsage.ts';
import { diskUsage } from './admin/diskUsage.ts';
import type { PartitionPlacement } from './admin/placements.ts';
import { placements } from './admin/placements.ts';
import type { PartitionSelection } from './partitionSelection.ts';
import { Service } from './service.ts';
import type { RecordSources } from '../../doctor/sources.ts';
import { healthOf } from './admin/health.ts';
import type { HealthReport } from './admin/health.ts';
import type { ClusterLoad } from '../../protocol/client/describeLoad.ts';

const DESCRIBE = [onCluster('Describe')];
const OPERATE = onCluster('Operate');

/** The metadata's Raft group, as this node sees it. */
export type RaftView = Pick<NodeView, 'raft' | 'leaderId'> & Pick<Metadata, 'nodes'>;

/** What Describe on the cluster allows. */
export interface DescribableCluster {
  raft(): RaftView;
  placements(topics: PartitionSelection): readonly PartitionPlacement[];
  describe(): DescribeClusterResponse;
  quorum(): Promise<Quorum>;
  health(records: RecordSources): Promise<HealthReport>;
  diskUsage(topics: PartitionSelection): Promise<DiskUsage>;
}

/** What Alter on the cluster allows. */
export interface ClusterEditor {
  /** Includes all changes made through other nodes. */
  placements(topics: PartitionSelection): Promise<readonly PartitionPlacement[]>;
  setReplicationFactor(topic: string, factor: number): Promise<void>;
  upgradeStatus(): Promise<UpgradeStatus>;
  finishUpgrade(): Promise<UpgradeStatus>;
}

export class ClusterService extends Service {
  view(principal: Principal): DescribableCluster {
    this.guard.authorize(principal, 'DescribeCluster', DESCRIBE);
    const { context, describe, nodes } = this.backend;
    return {
      raft() {
        const { raft, leaderId, metadata } = clusterView(context, 'Memory');
        return { raft, leaderId, nodes: metadata.nodes };
      },
      placements: (topics) => placements(this.backend, topics),
      describe: () => describe.cluster(principal.listener),
      health: async (records) => this.#hideTopics(principal, await healthOf(context, records)),
      quorum: () => nodes.quorum(),
      diskUsage: (topics) => diskUsage(this.backend, topics),
    };
  }

  /** Leaves out what clients have done to topics that the principal may not describe. */
  #hideTopics(principal: Principal, report: HealthReport): HealthReport {
    const isVisible = ({ topic }: { readonly topic: string }): boolean =>
      this.guard.permits(principal, onTopic('Describe', topic));
    const nodes = report.facts.nodes.map((node) => ({
      ...node,
      missingTopics: node.missingTopics?.filter(isVisible),
      droppedBatches: node.droppedBatches?.filter(isVisible),
    }));
    return { ...report, facts: { ...report.facts, nodes } };
  }

  /** @throws {WalrusError} NOT_AUTHORIZED unless the principal may read broker configs. */
  checkConfigReader(principal: Principal): void {
    const needs = this.guard.hasKafkaSemantics ? [onCluster('DescribeConfigs')] : [];
    this.guard.authorize(principal, 'DescribeSettings', needs);
  }

  /** Lists the brokers as owners of configs. */
  configurableNodes(principal: Principal): readonly NodeId[] {
    this.guard.authorize(principal, 'DescribeCluster', [onCluster('DescribeConfigs')]);
    return [...this.backend.router.metadata.nodes.keys()];
  }

  editor(principal: Principal): ClusterEditor {
    const audited = this.guard.authorizeChange(principal, 'AlterCluster', onCluster('Alter'));
    const { nodes, router } = this.backend;
    return {
      placements: async (topics) => {
        await router.barrier();
        return placements(this.backend, topics);
      },
      setReplicationFactor: (name, replicationFactor) =>
        audited(
          () => this.backend.topics.alter({ name, changes: {}, replicationFactor }),
          `topic ${name}`,
        ),
      upgradeStatus: () => nodes.upgrade(false),
      finishUpgrade: () => audited(() => nodes.upgrade(true), 'the feature level'),
    };
  }

  async nodes(principal: Principal): Promise<DescribeNodesResponse> {
    this.guard.authorize(principal, 'DescribeNodes', DESCRIBE);
    return this.backend.describe.nodes(await this.backend.nodes.describe(), principal.listener);
  }

  /** Names only the topics that the principal may describe. */
  async load(principal: Principal): Promise<ClusterLoad> {
    this.guard.authorize(principal, 'DescribeLoad', DESCRIBE);
    const { partitions, moves, ...rest } = await this.backend.nodes.load();
    const isVisible = ({ topic }: { readonly topic: string }): boolean =>
      this.guard.permits(principal, onTopic('Describe', topic));
    return { ...rest, partitions: partitions.filter(isVisible), moves: moves.filter(isVisible) };
  }

  async describeRemoteLogs(principal: Principal, topic: string): Promise<RemoteLogDescription[]> {
    this.guard.authorize(principal, 'DescribeRemoteLogs', [onTopic('Describe', topic)]);
    const { router } = this.backend;
    await router.findTopic(topic);
    return (router.knownTopic(topic)?.partitions ?? [])
      .map((record, partition) => ({
        partition,
        logStartOffset: record.logStartOffset,
        localStart: localStartOf(router.metadata, record),
        uploadedTo: uploadedTo(record),
        remoteBytes: remoteBytesOf(record),
      }))
      .filter((each) => each.uploadedTo > 0);
  }

  async verifyRemoteLog(
    principal: Principal,
    request: VerifyRemoteLogRequest,
  ): Promise<VerifiedStep> {
    this.guard.authorize(principal, 'VerifyRemoteLog', [
      ...DESCRIBE,
      onTopic('Describe', request.topic),
    ]);
    await this.backend.router.findPartition(request);
    return await verifyRemote(this.backend.context.remote, request, request.from);
  }

  async verifySegment(
    principal: Principal,
    request: VerifySegmentRequest,
  ): Promise<VerifySegmentResponse> {
    this.guard.authorize(principal, 'VerifySegment', DESCRIBE);
    return await this.backend.verification.verify(request);
  }

  async sealUnclean(
    principal: Principal,
    request: SealUncleanRequest,
  ): Promise<SealUncleanResponse> {
    const audited = this.guard.authorizeChange(principal, 'SealUnclean', OPERATE);
    return await audited(
      () => this.backend.cluster.sealUnclean(request),
      `segment ${request.segmentId}`,
    );
  }

  async listLostRecords(
    principal: Principal,
    request: ListLostRecordsRequest,
  ): Promise<LostRanges> {
    this.guard.authorize(principal, 'ListLostRecords', [OPERATE]);
    return await this.backend.loss.list(request);
  }

  async acceptLoss(principal: Principal, request: AcceptLossRequest): Promise<LostRanges> {
    const audited = this.guard.authorizeChange(principal, 'AcceptLoss', OPERATE);
    const subject = request.ranges.slice(0, ACCEPTED_COUNT_MAX).map(rangeText).join(', ');
    return await audited(() => this.backend.loss.accept(request), subject);
  }

  async markDiskLost(
    principal: Principal,
    request: MarkDiskLostRequest,
  ): Promise<MarkDiskLostResponse> {
    const audited = this.guard.authorizeChange(principal, 'MarkDiskLost', OPERATE);
    return await audited(
      () => this.backend.cluster.markDiskLost(request),
      `disk ${request.diskId}`,
    );
  }

  async transferLeadership(
    principal: Principal,
    request: TransferLeadershipRequest,
  ): Promise<TransferLeadershipResponse> {
    const audited = this.guard.authorizeChange(principal, 'TransferLeadership', OPERATE);
    return await audited(
      () => this.backend.cluster.transferLeadership(request),
      `node ${request.nodeId ?? 'any'}`,
    );
  }

  async decommission(principal: Principal, request: DecommissionNodeRequest): Promise<void> {
    const audited = this.guard.authorizeChange(principal, 'DecommissionNode', OPERATE);
    const subject = `node ${request.nodeId}${request.isLeaving ? '' : ' stays'}`;
    await audited(() => this.backend.nodes.decommission(request), subject);
  }
}
