/** Describing and operating the cluster. */
import type { UpgradeStatus } from '../../protocol/admin/types.ts';
import type { DecommissionNodeRequest } from '../../protocol/client/decommissionNode.ts';
import type { DescribeClusterResponse } from '../../protocol/client/describeCluster.ts';
import type { DescribeNodesResponse } from '../../protocol/client/describeNodes.ts';
import type {
  MarkDiskLostRequest,
  MarkDiskLostResponse,
} from '../../protocol/client/markDiskLost.ts';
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
import type { PartitionName } from '../log/router.ts';
import { onCluster } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import type { Metadata } from '../state/types.ts';
import type { DiskUsage } from './admin/diskUsage.ts';
import { diskUsage } from './admin/diskUsage.ts';
import type { PartitionSelection } from './partitionSelection.ts';
import { Service } from './service.ts';

const DESCRIBE = [onCluster('Describe')];
const OPERATE = onCluster('Operate');

/** What Describe on the cluster allows. */
export interface ClusterView {
  /** The cluster as this node knows it. */
  local(): NodeView;
  describe(): DescribeClusterResponse;
  quorum(): Promise<Quorum>;
  diskUsage(topics: PartitionSelection): Promise<DiskUsage>;
}

/** What Alter on the cluster allows. */
export interface ClusterEditor {
  /** The metadata after all changes so far. */
  current(): Promise<Metadata>;
  /** undefined if the partition does not exist. */
  hasLiveLeader(name: PartitionName): boolean | undefined;
  upgradeStatus(): Promise<UpgradeStatus>;
  finishUpgrade(): Promise<UpgradeStatus>;
}

export class ClusterService extends Service {
  view(principal: Principal): ClusterView {
    this.guard.authorize(principal, 'DescribeCluster', DESCRIBE);
    const { context, describe, nodes } = this.backend;
    return {
      local: () => clusterView(context.parts, 'Memory'),
      describe: () => describe.cluster(principal.listener),
      quorum: () => nodes.quorum(),
      diskUsage: (topics) => diskUsage(this.backend, topics),
    };
  }

  editor(principal: Principal): ClusterEditor {
    const audited = this.guard.authorizeChange(principal, 'AlterCluster', onCluster('Alter'));
    const { context, nodes, router } = this.backend;
    return {
      async current() {
        await router.barrier();
        return router.metadata;
      },
      hasLiveLeader(name) {
        const leadership = router.leadership(name);
        if (leadership === undefined) return undefined;
        const { nodeId } = leadership.segment.leader;
        return leadership.type !== 'Nobody' && context.parts.session.aliveNodeIds.has(nodeId);
      },
      upgradeStatus: () => nodes.upgrade(false),
      finishUpgrade: () => audited(() => nodes.upgrade(true), 'the feature level'),
    };
  }

  async nodes(principal: Principal): Promise<DescribeNodesResponse> {
    this.guard.authorize(principal, 'DescribeNodes', DESCRIBE);
    return this.backend.describe.nodes(await this.backend.nodes.describe(), principal.listener);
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
