/**
 * The admin API of one node (protocol/admin/types.ts, docs/reference/admin-api.md). The metadata
 * leader decides what concerns the cluster; this node decides what concerns only itself.
 */
import { checkOffsetGap } from '../../base/cluster/offsetGap.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { nodeId } from '../../base/units.ts';
import type { EventLoopStatus } from '../../protocol/admin/eventLoop.ts';
import type { EvacuationRequest } from '../../protocol/admin/replication.ts';
import type {
  BackupAction,
  BackupProgress,
  StartedTopicRestore,
  TopicRestoreList,
  VerifiedTails,
} from '../../protocol/admin/tiering.ts';
import type {
  BootstrapRequest,
  ClusterStatus,
  DrainStatus,
  GroupNames,
  GroupStatus,
  LeadershipResult,
  NodeListeners,
  NodePhase,
  NodeSetup,
  NodeStatus,
  NodeZone,
  PasswordOrigin,
  Teams,
  UpgradeStatus,
  UserResult,
  Verdict,
  VotersStatus,
} from '../../protocol/admin/types.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { EMPTY } from '../../protocol/client/codec.ts';
import type { Api } from '../../protocol/client/codec.ts';
import type {
  DescribeNodesResponse,
  NodeDescription,
} from '../../protocol/client/describeNodes.ts';
import type { MarkDiskLostResponse } from '../../protocol/client/markDiskLost.ts';
import {
  CAN_RESTART,
  CLUSTER_STATUS,
  NODE_STATUS,
  MOVE_LEADERSHIP,
  SET_VOTERS,
  UPGRADE,
} from '../../protocol/peer/admin.ts';
import {
  BACK_UP,
  DECIDE_ON_BACKUPS,
  LIST_TOPIC_RESTORES,
  RESTORE_TOPIC,
  RESTORE_TOPIC_TIMEOUT_MS,
  VERIFY_TAILS,
  VERIFY_TAILS_TIMEOUT_MS,
} from '../../protocol/peer/tiering.ts';
import type { GroupLag } from '../coordinators/lag/groupLag.ts';
import { AccessAdmin } from '../services/admin/accessAdmin.ts';
import { clusterView } from '../controller/clusterView.ts';
import type { NodeParts } from '../start/nodeParts.ts';
import type { CommandOf } from '../state/commands.ts';
import { clusterStatusOf } from '../services/admin/clusterStatus.ts';
import { recoveryStatusOf, requestRecovery } from './forcedRecovery.ts';
import { groupNameOf, groupStatusOf } from './groupStatus.ts';
import { refusal } from '../../protocol/admin/refusal.ts';
import {
  backupActionOf,
  bootstrapRequestOf,
  confirmationOf,
  diskIdOf,
  evacuatedNodesOf,
  leadershipRequestOf,
  listenerAddressesOf,
  nodeIdOf,
  recoveryRequestOf,
  tailPositionOf,
  isGeneratedOf,
  teamsOf,
  topicRestoreOf,
  userOf,
  votersRequestOf,
  zoneOf,
} from './requests.ts';
import type { ClusterLoad } from '../../protocol/client/describeLoad.ts';
import { checkUpgrade } from '../services/admin/upgradeStatus.ts';

/** How long the metadata leader may take: a barrier, and an answer from memory. */
const ASK_TIMEOUT_MS = 2000;
/** The leader gives up a transfer or a proposal before this time, so its answer still arrives. */
const MOVE_TIMEOUT_MS = 6000;

/** Of a node that has not opened its disk. */
const NOTHING_LED: DrainStatus = {
  isDraining: false,
  isDrained: true,
  ledSegments: 0,
  leadsMetadata: false,
  hasHeir: false,
  soleCopies: 0,
};

/** The node that is administered, from before it opens its disk until it stops. */
export interface AdminNode {
  readonly nodeId: number;
  readonly version: string;
  readonly startedAtMs: number;
  /** '' while unknown. */
  readonly clusterId: string;
  readonly isRegistered: boolean;
  readonly waitReason?: string | undefined;
  readonly versionProblem?: string | undefined;
  readonly restoreProgress?: string | undefined;
  readonly isStopping: boolean;
  /** It has left the cluster and is empty. */
  readonly isRemoved: boolean;
  /** null until the disk is formatted. */
  readonly diskId: string | null;
  /** null until the disk is open. */
  readonly parts: NodeParts | null;
  /** null until the disk is open. */
  readonly groupLag: GroupLag | null;
  readonly eventLoop?: EventLoopStatus | null;
  /** Begins the cluster that the node waits for. */
  bootstrap(request: BootstrapRequest): Promise<void>;
}

export class AdminApi {
  readonly #node: AdminNode;
  readonly #setup: NodeSetup | undefined;

  constructor(node: AdminNode, setup?: NodeSetup) {
    this.#setup = setup;
    this.#node = node;
  }

  /** Tells other nodes the same as `node()` tells `doctor`, for their consoles. */
  servePeers({ rpc }: NodeParts): void {
    rpc.handle(NODE_STATUS, () => this.node());
  }

  node(): NodeStatus {
    const { diskId, clusterId, version, startedAtMs, parts, eventLoop } = this.#node;
    return {
      nodeId: this.#node.nodeId,
      diskId,
      clusterId,
      version,
      phase: this.#phase(),
      isDiskReadOnly: parts?.storage.health.state === 'READ_ONLY',
      startedAtMs,
      waitReason: this.#node.waitReason,
      versionProblem: this.#node.versionProblem,
      restoreProgress: this.#node.restoreProgress,
      setup: this.#setup,
      evacuating: this.#evacuating(),
      ...(eventLoop && { eventLoop }),
      ...(parts === null ? {} : recoveryStatusOf(parts)),
      ...(parts === null ? {} : listRecentTroubles(parts)),
    };
  }

  /**
   * @throws {WalrusError} MALFORMED; reasons NoLeader: too early, OtherDisk, AlreadyBootstrapped.
   */
  async bootstrap(body: unknown): Promise<NodeStatus> {
    const request = bootstrapRequestOf(body);
    if (this.#node.diskId === null) throw refusal('NoLeader', 'This node has no disk yet');
    await this.#node.bootstrap(request);
    return this.node();
  }

  /** @throws {WalrusError} MALFORMED; reason NoLeader; those of `requestRecovery`. */
  recover(body: unknown): NodeStatus {
    const request = recoveryRequestOf(body);
    requestRecovery(this.#opened(), request);
    return this.node();
  }

  /** Replaces the nodes to evacuate. @throws {WalrusError} MALFORMED; reason NoLeader. */
  evacuate(body: unknown): EvacuationRequest {
    const nodes = evacuatedNodesOf(body);
    this.#opened().controller.evacuator.request(nodes);
    return { nodes };
  }

  #evacuating(): readonly number[] {
    return this.#node.parts?.controller.evacuator.nodeIds ?? [];
  }

  #phase(): NodePhase {
    const { isStopping, isRemoved, isRegistered, parts } = this.#node;
    if (isStopping) return 'Stopping';
    if (isRemoved) return 'Removed';
    if (parts === null) return 'Joining';
    if (!isRegistered) return 'Registering';
    return parts.drain.isDraining ? 'Draining' : 'Serving';
  }

  /** @throws {WalrusError} METADATA_UNAVAILABLE while this node has no cluster. */
  #opened(): NodeParts {
    const { parts } = this.#node;
    if (parts === null) throw refusal('NoLeader', 'This node has not found its cluster yet');
    return parts;
  }

  /** Asks the metadata leader. If it does not answer, returns what this node remembers. */
  async cluster(): Promise<ClusterStatus> {
    const parts = this.#opened();
    try {
      return await this.#askLeader(CLUSTER_STATUS, null, ASK_TIMEOUT_MS);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return clusterStatusOf(clusterView(parts, 'Memory'));
    }
  }

  /** @throws {WalrusError} Reason NoLeader. */
  async groups(): Promise<GroupNames> {
    return { groups: await this.#groupLag().names() };
  }

  /** @throws {WalrusError} MALFORMED, GROUP_NOT_FOUND; reason NoLeader. */
  async group(name: string): Promise<GroupStatus> {
    const group = groupNameOf(name);
    return groupStatusOf(group, await this.#groupLag().describe(group));
  }

  #groupLag(): GroupLag {
    const { groupLag } = this.#node;
    if (groupLag === null) throw refusal('NoLeader', 'This node has not found its cluster yet');
    return groupLag;
  }

  /** @throws {WalrusError} MALFORMED; reasons NoLeader and UnknownNode. */
  async canRestart(node: string): Promise<Verdict> {
    return await this.#askLeader(CAN_RESTART, { nodeId: nodeIdOf(node) }, ASK_TIMEOUT_MS);
  }

  /**
   * @throws {WalrusError} MALFORMED; TIMED_OUT: outcome unknown; reasons NoLeader, StaleEpoch,
   *   UnknownNode, AnotherNodeIsDown, StillLeading.
   */
  async moveLeadership(body: unknown): Promise<LeadershipResult> {
    const { to, epoch } = leadershipRequestOf(body);
    const request = { to: to === null ? undefined : nodeId(to), epoch };
    return await this.#tellLeader(MOVE_LEADERSHIP, request);
  }

  /**
   * @throws {WalrusError} MALFORMED; TIMED_OUT: outcome unknown; reasons NoLeader, StaleEpoch,
   *   NotEnoughNodes.
   */
  async setVoters(body: unknown): Promise<VotersStatus> {
    return await this.#tellLeader(SET_VOTERS, votersRequestOf(body));
  }

  /** @throws {WalrusError} TIMED_OUT: outcome unknown; reasons NoLeader, NodesBehind. */
  async upgrade(finish: boolean): Promise<UpgradeStatus> {
    const reported = finish
      ? await this.#tellLeader(UPGRADE, { finish })
      : await this.#askLeader(UPGRADE, { finish }, ASK_TIMEOUT_MS);
    return checkUpgrade(reported, this.#opened().metadata.state, finish);
  }

  /**
   * Begins or continues a backup, and reports the progress; callers repeat it with the ticket.
   * @throws {WalrusError} MALFORMED; INVALID_CONFIG without an object store; reason NoLeader.
   */
  async backUp(body: unknown): Promise<BackupProgress> {
    const { ticket = '' } = (body ?? {}) as { readonly ticket?: unknown };
    if (typeof ticket !== 'string') throw new WalrusError('MALFORMED', 'ticket must be a string');
    return await this.#askLeader(BACK_UP, { ticket }, MOVE_TIMEOUT_MS);
  }

  /** @throws {WalrusError} MALFORMED, INVALID_CONFIG, TOPIC_NOT_FOUND, FEATURE_UNAVAILABLE */
  async decideOnBackups(type: BackupAction['type'], body: unknown): Promise<BackupAction> {
    const action = backupActionOf(type, body);
    await this.#askAboutBackups(DECIDE_ON_BACKUPS, action, MOVE_TIMEOUT_MS);
    return action;
  }

  /** Begins to restore a topic. @throws {WalrusError} As above, and TOPIC_EXISTS. */
  async restoreTopic(body: unknown): Promise<StartedTopicRestore> {
    const request = topicRestoreOf(body);
    checkOffsetGap(request.offsetGap);
    return await this.#askAboutBackups(RESTORE_TOPIC, request, RESTORE_TOPIC_TIMEOUT_MS);
  }

  /** @throws {WalrusError} FEATURE_UNAVAILABLE; reason NoLeader. */
  async topicRestores(): Promise<TopicRestoreList> {
    return await this.#askAboutBackups(LIST_TOPIC_RESTORES, null, ASK_TIMEOUT_MS);
  }

  /** @throws {WalrusError} MALFORMED, FEATURE_UNAVAILABLE, a store's error; reason NoLeader. */
  async verifyTails(body: unknown): Promise<VerifiedTails> {
    const from = tailPositionOf(body);
    return await this.#askAboutBackups(VERIFY_TAILS, { from }, VERIFY_TAILS_TIMEOUT_MS);
  }

  /** All of these can be repeated. */
  async #askAboutBackups<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
    timeoutMs: number,
  ): Promise<Response> {
    return await this.#askLeader(api, request, timeoutMs);
  }

  /** @throws {WalrusError} reason NoLeader. */
  async nodes(): Promise<DescribeNodesResponse> {
    return await this.#askLeader(APIS.DescribeNodes, EMPTY, ASK_TIMEOUT_MS);
  }

  /** @throws {WalrusError} FEATURE_UNAVAILABLE; reason NoLeader. */
  async load(): Promise<ClusterLoad> {
    return await this.#askLeader(APIS.DescribeLoad, EMPTY, ASK_TIMEOUT_MS);
  }

  /**
   * What a node that leaves still has. One that the cluster does not know (any more) has nothing.
   * @throws {WalrusError} MALFORMED; reasons NoLeader and UnknownNode.
   */
  async leavingNode(node: string): Promise<NodeDescription> {
    const id = nodeIdOf(node);
    const found = (await this.nodes()).nodes.find(({ nodeId: each }) => each === id);
    if (found === undefined) throw refusal('UnknownNode', `The cluster has no node ${id}`);
    return found;
  }

  /**
   * Begins or cancels a decommission, and reports the progress; callers repeat it.
   * @throws {WalrusError} MALFORMED; TIMED_OUT: outcome unknown; reasons NoLeader, UnknownNode,
   *   NotEnoughNodes, NoRoom.
   */
  async decommission(node: string, isLeaving: boolean): Promise<NodeDescription> {
    await this.#tellLeader(APIS.DecommissionNode, { nodeId: nodeIdOf(node), isLeaving });
    return await this.leavingNode(node);
  }

  /**
   * Marks a disk as lost for ever, or only says what that would mean.
   * @throws {WalrusError} MALFORMED; DISK_REFUSED for an unknown disk; CONFLICT while it is in use;
   *   TIMED_OUT: outcome unknown; reason NoLeader.
   */
  async markDiskLost(disk: string, body: unknown): Promise<MarkDiskLostResponse> {
    const request = { diskId: diskIdOf(disk), confirm: confirmationOf(body) };
    return await this.#tellLeader(APIS.MarkDiskLost, request);
  }

  /**
   * Creates a user, or gives it another password: the first user of a cluster with access control
   * cannot be created by a client.
   * @throws {WalrusError} MALFORMED, INVALID_CONFIG, LIMIT_REACHED, FEATURE_UNAVAILABLE.
   */
  async putUser(name: string, body: unknown): Promise<UserResult> {
    const users = new AccessAdmin(this.#opened().metadata);
    await users.putUser(userOf(name, body));
    return { name };
  }

  /** Says whether an operator has generated a user's password. */
  passwordOrigin(name: string): PasswordOrigin {
    const user = this.#opened().metadata.state.users.get(name);
    return { isGenerated: user?.isPasswordGenerated ?? null };
  }

  /** @throws {WalrusError} MALFORMED, USER_NOT_FOUND, FEATURE_UNAVAILABLE. */
  async setPasswordOrigin(name: string, body: unknown): Promise<PasswordOrigin> {
    const isGenerated = isGeneratedOf(body);
    if (this.passwordOrigin(name).isGenerated !== isGenerated)
      await this.#propose({ type: 'SetPasswordOrigin', name, isGenerated });
    return { isGenerated };
  }

  /**
   * Sets what clients of further listeners are told to connect to for a node.
   * @throws {WalrusError} MALFORMED, FEATURE_UNAVAILABLE; TIMED_OUT: outcome unknown; reasons
   *   NoLeader and UnknownNode.
   */
  async setListeners(node: string, body: unknown): Promise<NodeListeners> {
    const addresses = listenerAddressesOf(body);
    const command = { type: 'SetListenerAddresses', nodeId: nodeIdOf(node), addresses } as const;
    await this.#propose(command);
    return body as NodeListeners;
  }

  /** Gives a zone to a node that has none of its own. @throws {WalrusError} As `setListeners`. */
  async setZone(node: string, body: unknown): Promise<NodeZone> {
    const id = nodeIdOf(node);
    await this.#propose({ type: 'SetZone', nodeId: id, zone: zoneOf(body) });
    return { zone: this.#opened().metadata.state.nodes.get(id)?.zone ?? '' };
  }

  /** Replaces the teams. @throws {WalrusError} MALFORMED, INVALID_CONFIG, FEATURE_UNAVAILABLE. */
  async setTeams(body: unknown): Promise<Teams> {
    const teams = teamsOf(body);
    await this.#propose({ type: 'SetTeams', teams });
    return { teams };
  }

  async #propose(
    command: CommandOf<'SetListenerAddresses' | 'SetZone' | 'SetTeams' | 'SetPasswordOrigin'>,
  ): Promise<void> {
    const result = await this.#opened().metadata.propose(command);
    if (result.ok) return;
    if (result.code === 'NODE_NOT_FOUND') throw refusal('UnknownNode', result.message);
    throw new WalrusError(result.code, result.message);
  }

  /**
   * Begins to drain and reports the progress; callers repeat it. A node without a cluster leads
   * nothing, so it has nothing to drain.
   */
  drain(): DrainStatus {
    const { parts } = this.#node;
    parts?.drain.begin();
    return parts?.drain.status() ?? NOTHING_LED;
  }

  undrain(): DrainStatus {
    const { parts, isStopping } = this.#node;
    if (!isStopping) parts?.drain.end();
    return parts?.drain.status() ?? NOTHING_LED;
  }

  /** For requests that change nothing: if the leader does not answer, nothing was decided. */
  async #askLeader<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
    timeoutMs: number,
  ): Promise<Response> {
    try {
      return await this.#callLeader(api, request, timeoutMs);
    } catch (error) {
      if (!isUnanswered(error)) throw error;
      const message = `The metadata leader does not respond: ${error.message}`;
      throw refusal('NoLeader', message, error);
    }
  }

  /**
   * For requests that change something: if the leader does not answer, the change may have taken
   * effect, or may still do so.
   */
  async #tellLeader<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
  ): Promise<Response> {
    try {
      return await this.#callLeader(api, request, MOVE_TIMEOUT_MS);
    } catch (cause) {
      if (!isUnanswered(cause)) throw cause;
      const message = `It is unknown whether the request took effect, so retry it: ${cause.message}`;
      throw new WalrusError('TIMED_OUT', message, { cause });
    }
  }

  async #callLeader<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
    timeoutMs: number,
  ): Promise<Response> {
    const { metadata, rpc } = this.#opened();
    const address = metadata.leaderAddress;
    if (address === null) throw refusal('NoLeader', 'The metadata has no leader at the moment');
    return await rpc.call(address, api, request, timeoutMs);
  }
}

/**
 * The leader said neither what the outcome is, nor that it did not begin. A refusal would carry its
 * reason.
 */
function isUnanswered(error: unknown): error is WalrusError {
  return (
    isWalrusError(error, 'TIMED_OUT', 'CONNECTION_FAILED', 'SHUTTING_DOWN') &&
    error.details['reason'] === undefined
  );
}

function listRecentTroubles(
  parts: NodeParts,
): Pick<NodeStatus, 'reachedBounds' | 'missingTopics' | 'droppedBatches'> {
  const reachedBounds = parts.bounds.recent;
  const missingTopics = parts.missingTopics.recent;
  const droppedBatches = parts.droppedBatches.recent;
  return {
    ...(reachedBounds.length > 0 && { reachedBounds }),
    ...(missingTopics.length > 0 && { missingTopics }),
    ...(droppedBatches.length > 0 && { droppedBatches }),
  };
}
