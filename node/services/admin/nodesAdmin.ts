/**
 * Requests about the set of nodes. Any node accepts them and passes them to the metadata leader;
 * elections in between are hidden.
 */
import { WalrusError } from '../../../base/errors.ts';
import { nodeId as asNodeId } from '../../../base/units.ts';
import type { UpgradeStatus } from '../../../protocol/admin/types.ts';
import { upgradeWaitText } from '../../../protocol/admin/upgrade.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { EMPTY } from '../../../protocol/client/codec.ts';
import type { DecommissionNodeRequest } from '../../../protocol/client/decommissionNode.ts';
import type { DescribeNodesResponse } from '../../../protocol/client/describeNodes.ts';
import { UPGRADE } from '../../../protocol/peer/admin.ts';
import { DESCRIBE_QUORUM } from '../../../protocol/peer/quorum.ts';
import type { Quorum } from '../../../protocol/peer/quorum.ts';
import { clusterView } from '../../controller/clusterView.ts';
import { setLeaving } from '../../controller/placement/decommission.ts';
import { describeNodes } from '../../controller/nodeList.ts';
import { diskOfServer, nodeOfServer } from '../../raft/types.ts';
import type { RaftStatus } from '../../raft/types.ts';
import { refusal } from '../../../protocol/admin/refusal.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { callLeader, isLeaderless } from './leaderRequests.ts';
import type { LeaderCall } from './leaderRequests.ts';
import type { ClusterLoad } from '../../../protocol/client/describeLoad.ts';
import { checkLeads } from '../../controller/checkLeads.ts';
import { checkUpgrade } from './upgradeStatus.ts';

type Context = ServerContext<'controller' | 'health' | 'metadata' | 'raft' | 'rpc' | 'session'>;

const LEADER_TIMEOUT_MS = 6000;

export class NodesAdmin {
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
    const { rpc } = context;
    rpc.handle(APIS.DescribeNodes, () => this.#describe());
    rpc.handle(APIS.DescribeLoad, () => {
      checkLeads(context.metadata);
      return context.controller.balancer.describe();
    });
    rpc.handle(DESCRIBE_QUORUM, () => quorumOf(context.raft.status()));
    rpc.handle(UPGRADE, ({ finish }) => this.#upgrade(finish));
    rpc.handle(APIS.DecommissionNode, async ({ nodeId, isLeaving }) => {
      const { metadata, controller } = context;
      const spaceOf = controller.facts.of.bind(controller.facts);
      const nowMs = context.clock.wallMs();
      await setLeaving({ metadata, spaceOf, nowMs }, nodeId, isLeaving);
      return EMPTY;
    });
  }

  /** @throws {WalrusError} METADATA_UNAVAILABLE, and as `setLeaving` */
  async decommission(request: DecommissionNodeRequest): Promise<typeof EMPTY> {
    return await this.#callLeader({ api: APIS.DecommissionNode, request });
  }

  /** @throws {WalrusError} METADATA_UNAVAILABLE */
  async describe(): Promise<DescribeNodesResponse> {
    return await this.#callLeader({ api: APIS.DescribeNodes, request: EMPTY });
  }

  /** @throws {WalrusError} METADATA_UNAVAILABLE */
  async load(): Promise<ClusterLoad> {
    return await this.#callLeader({ api: APIS.DescribeLoad, request: EMPTY });
  }

  /** @throws {WalrusError} METADATA_UNAVAILABLE */
  async quorum(): Promise<Quorum> {
    return await this.#callLeader({ api: DESCRIBE_QUORUM, request: EMPTY });
  }

  /**
   * Describes the upgrade, or finalizes it. @throws {WalrusError} METADATA_UNAVAILABLE, CONFLICT
   */
  async upgrade(finish: boolean): Promise<UpgradeStatus> {
    const reported = await this.#callLeader({ api: UPGRADE, request: { finish } });
    return checkUpgrade(reported, this.#context.metadata.state, finish);
  }

  async #describe(): Promise<DescribeNodesResponse> {
    const { controller, metadata } = this.#context;
    await controller.sessions.settled();
    await metadata.barrier();
    if (!metadata.isLeader) {
      throw new WalrusError('NOT_LEADER', 'This node is not the metadata leader');
    }
    return describeNodes(clusterView(this.#context, 'Heartbeats'), controller);
  }

  async #upgrade(isToFinish: boolean): Promise<UpgradeStatus> {
    const { metadata, controller } = this.#context;
    const { levels, sessions } = controller;
    await sessions.settled();
    await metadata.barrier();
    if (!metadata.isLeader) throw refusal('NoLeader', 'This node is not the metadata leader');
    const status = isToFinish ? await levels.finish() : levels.status();
    if (!isToFinish || status.featureLevel === status.featureLevelMax) return status;
    throw refusal('NodesBehind', `Cannot finalize the upgrade yet: it ${upgradeWaitText(status)}`);
  }

  /** All of them are safe to retry. */
  async #callLeader<Request, Response>(call: LeaderCall<Request, Response>): Promise<Response> {
    return await callLeader(this.#context, call, {
      timeoutMs: LEADER_TIMEOUT_MS,
      isRetried: (error) => isLeaderless(error) || error.code === 'TIMED_OUT',
    });
  }
}

/** @throws {WalrusError} NOT_LEADER */
function quorumOf(status: RaftStatus): Quorum {
  if (status.role !== 'Leader')
    throw new WalrusError('NOT_LEADER', 'This node is not the metadata leader');
  const { voters, learners } = status.configuration;
  const own = { id: status.id, matchIndex: status.lastIndex, isActive: true, hasAnswered: true };
  const members = [...voters, ...learners].map(({ id, address }, index) => {
    const progress = [own, ...status.progress].find((each) => each.id === id && each.hasAnswered);
    return {
      nodeId: asNodeId(nodeOfServer(id)),
      diskId: diskOfServer(id),
      address,
      isVoter: index < voters.length,
      matchIndex: progress?.matchIndex,
      isActive: progress?.isActive ?? false,
    };
  });
  const leaderId = asNodeId(nodeOfServer(status.id));
  return { leaderId, term: status.currentTerm, commitIndex: status.commitIndex, members };
}
