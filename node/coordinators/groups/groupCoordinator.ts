/**
 * The groups that this node coordinates, of any type. The metadata names each group's coordinator
 * with an epoch, which fences its writes once another node has taken over. The new coordinator
 * restores the members from the metadata.
 *
 * Two rules hide a failover from members (ADR 0192):
 * - A member learns of a generation or an assignment only once it is stored.
 * - A member is excluded only once this node has confirmed that it is still the coordinator.
 */
import type { Timer } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { quoted } from '../../../base/text/quoting.ts';
import { logIndex } from '../../../base/units.ts';
import type { LogIndex, NodeId } from '../../../base/units.ts';
import type { PartitionName } from '../../log/router.ts';
import { NOTICE_MS } from '../../segments/lead/drain.ts';
import type { MetadataChange } from '../../state/change.ts';
import type { OffsetToCommit, OffsetsCommit } from '../../state/commands.ts';
import type { Metadata } from '../../state/types.ts';
import { AssignedGroup, memberHeartbeat } from './assigned/assignedGroup.ts';
import { type HeartbeatResult, MEMBER_EPOCH, type MemberHeartbeat } from './assigned/member.ts';
import type { JoinRequest, JoinResult, SyncRequest, SyncResult } from './classic/messages.ts';
import { groupTypeOf } from './groupType.ts';
import { OffsetCommitter, reasonOf } from './offsetCommitter.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { CoordinatedGroup } from './coordinatedGroup.ts';
import { chooseCoordinator } from './coordinatorChoice.ts';
import type { GroupExpiry } from './groupExpiry.ts';
import { heartbeat, joinGroup, leaveGroup, syncGroup } from './classic/operations.ts';
import type {
  GroupOperation,
  GroupResponse,
  GenerationClaim,
  GroupDescription,
  GroupProblem,
  MemberClaim,
} from './group.ts';

type Context = ServerContext<'drain' | 'health' | 'metadata' | 'self' | 'session'>;

const PASS_MS = 1000;
/** How often this node looks for groups that an earlier coordinator has left behind. */
const SWEEP_MS = 60_000;
/** How long a group without members keeps its coordinator. */
const EMPTY_MS = 60_000;
/** How often a commit is tried when its offsets or coordinator have changed meanwhile. */
const COMMIT_ATTEMPTS_MAX = 5;
/** How many groups are released at once. */
const RELEASE_COUNT_MAX = 500;

/** These cost a member its partitions. */
const EXCLUSIONS: ReadonlySet<GroupProblem | null> = new Set([
  'UNKNOWN_MEMBER',
  'ILLEGAL_GENERATION',
  'FENCED_INSTANCE',
  'FENCED_EPOCH',
  'STALE_EPOCH',
  'UNRELEASED_INSTANCE',
  'OTHER_TYPE',
] as const);

export class GroupCoordinator {
  readonly #context: Context;
  readonly #committer: OffsetCommitter<OffsetsCommit>;
  readonly #groups = new Map<string, CoordinatedGroup>();
  /** Groups that this node is taking over or releasing. */
  readonly #changing = new Map<string, Promise<void>>();
  readonly #memory = { usedBytes: 0 };
  #timer: Timer | null = null;
  #sweepTimer: Timer | null = null;
  #isStopped = false;
  /** When this node last sent the members of a group away. */
  #movedMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context, expiry: GroupExpiry) {
    this.#context = context;
    const { metadata } = context;
    this.#committer = new OffsetCommitter(metadata, expiry, (commits) => ({
      type: 'CommitOffsets',
      commits,
    }));
    metadata.onApplied((change) => this.#onApplied(change));
    this.#sweepLater();
  }

  get #metadata(): Metadata {
    return this.#context.metadata.state;
  }

  /** The nodes that may coordinate groups. Those that drain or leave do only if no other can. */
  #eligibleNodeIds(): NodeId[] {
    const { drain, self, session } = this.#context;
    const { stayingNodeIds, aliveNodeIds } = session;
    const isOut = this.#isUnfit && drain.hasSuccessor;
    const able = [...(stayingNodeIds.size > 0 ? stayingNodeIds : aliveNodeIds)].filter(
      (id) => !isOut || id !== self.nodeId,
    );
    const kept = able.filter((id) => !this.#isDecommissioned(id));
    return kept.length > 0 ? kept : able;
  }

  #isDecommissioned(id: NodeId): boolean {
    return this.#metadata.leavingNodes.has(id);
  }

  get #isUnfit(): boolean {
    const { drain, health, self } = this.#context;
    return drain.isDraining || health.isDegraded(self.nodeId);
  }

  get #isLeaving(): boolean {
    const { drain, self } = this.#context;
    if (this.#isUnfit) return drain.hasSuccessor;
    return this.#isDecommissioned(self.nodeId) && !this.#eligibleNodeIds().includes(self.nodeId);
  }

  /** Whether members may still take this node for their coordinator. That delays its removal. */
  get isExpectedByMembers(): boolean {
    return this.#hasMembers || this.#context.clock.monotonicMs() < this.#movedMs + NOTICE_MS;
  }

  get #hasMembers(): boolean {
    return [...this.#groups.values()].some(({ group }) => !group.isEmpty);
  }

  /** The node that coordinates a group, or will once a member joins. */
  nodeOf(name: string): NodeId {
    return this.placement()(name);
  }

  /** Like `nodeOf`, but cheaper for many groups. */
  placement(): (name: string) => NodeId {
    const { self } = this.#context;
    const eligible = this.#eligibleNodeIds();
    const choose = (group: string): NodeId => chooseCoordinator(group, eligible);
    return (name) => {
      const named = this.#metadata.coordinators.get(name)?.nodeId;
      // A node that has just started has not heard who is alive.
      if (eligible.length === 0) return named ?? self.nodeId;
      return named !== undefined && eligible.includes(named) ? named : choose(name);
    };
  }

  isHere(name: string): boolean {
    return !this.#isStopped && this.nodeOf(name) === this.#context.self.nodeId;
  }

  /** null: this node has not loaded the group. */
  describe(name: string): GroupDescription | null {
    return this.#groups.get(name)?.group.describe() ?? null;
  }

  /**
   * Catches up with the metadata, and takes the group over if it has members.
   * @returns false if this node does not coordinate the group, or cannot confirm that it does.
   */
  async load(name: string): Promise<boolean> {
    if (!this.#groups.has(name) && !this.isHere(name)) return false;
    try {
      await this.#groups.get(name)?.whenStored;
      await this.#context.metadata.barrier();
      if (!this.#metadata.groupMembers.has(name))
        return this.#groups.has(name) || this.isHere(name);
      await this.#takeOver(name);
      return this.#groups.has(name);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return false;
    }
  }

  /**
   * Resolves once all members have joined.
   * @throws {WalrusError} FEATURE_UNAVAILABLE, LIMIT_REACHED; METADATA_UNAVAILABLE, TIMED_OUT: the
   *   member may try again.
   */
  async join(name: string, request: JoinRequest): Promise<JoinResult> {
    if (request.memberId === '') await this.#takeOver(name);
    return await this.#serve(name, joinGroup(request));
  }

  /** Resolves once the leader has assigned the partitions. */
  sync(name: string, request: SyncRequest): Promise<SyncResult> {
    return this.#serve(name, syncGroup(request));
  }

  async heartbeat(name: string, claim: GenerationClaim): Promise<GroupProblem | null> {
    return (await this.#serve(name, heartbeat(claim))).problem;
  }

  /** The one request of consumer and share groups. @throws {WalrusError} As `join`. */
  async memberHeartbeat(
    name: string,
    request: MemberHeartbeat,
    mayDescribe: (topic: string) => boolean,
  ): Promise<HeartbeatResult> {
    if (request.epoch === MEMBER_EPOCH.JOIN) await this.#takeOver(name);
    return await this.#serve(name, memberHeartbeat(request, mayDescribe));
  }

  /** @returns the error for each member, in request order. */
  async leave(
    name: string,
    claims: readonly MemberClaim[],
  ): Promise<readonly (GroupProblem | null)[]> {
    return (await this.#serve(name, leaveGroup(claims))).problems;
  }

  /** Runs an operation, and holds its response until the next coordinator would agree with it. */
  async #serve<T extends GroupResponse>(name: string, operation: GroupOperation<T>): Promise<T> {
    if (!this.#groups.has(name) && !(await this.load(name)))
      return operation.reject('NOT_COORDINATOR');
    const loaded = this.#groups.get(name);
    if (loaded === undefined) return operation.reject(this.#notLoaded(name));
    loaded.adapt(operation.joinsAs);
    const response = await new Promise<T>((resolve) => operation.run(loaded.group, resolve));
    if (!loaded.isClosed) await loaded.whenStored;
    const isConfirmed = !EXCLUSIONS.has(response.problem) || (await this.load(name));
    return isConfirmed && !loaded.isClosed ? response : operation.reject('NOT_COORDINATOR');
  }

  /** The error for a request to a group that is not loaded. */
  #notLoaded(name: string): GroupProblem {
    const isEmpty = this.isHere(name) && !this.#metadata.groupMembers.has(name);
    return isEmpty ? 'UNKNOWN_MEMBER' : 'NOT_COORDINATOR';
  }

  /**
   * Commits offsets atomically.
   * @param claim - null for an administrator, who need not be a member.
   * @throws {WalrusError} if the metadata rejects an offset, or the proposal fails.
   */
  async commit(
    name: string,
    claim: GenerationClaim | null,
    offsets: readonly OffsetToCommit[],
  ): Promise<GroupProblem | null> {
    return await this.#untilConfirmed(name, () => this.#commitOnce(name, claim, offsets));
  }

  /**
   * Checks a member that commits offsets in a transaction, which it may also during a rebalance.
   * @returns why it may not, or an index of the metadata at which it still was a member.
   */
  async checkMember(
    name: string,
    claim: GenerationClaim,
    partitions: readonly PartitionName[],
  ): Promise<GroupProblem | LogIndex> {
    let checkedAt = logIndex(0);
    const problem = await this.#untilConfirmed(name, () => {
      checkedAt = this.#metadata.lastApplied;
      return Promise.resolve(this.#commitProblem(name, claim, partitions));
    });
    if (problem === 'STALE_EPOCH') return 'ILLEGAL_GENERATION'; // producers know only this one
    return problem === null || problem === 'REBALANCING' ? checkedAt : problem;
  }

  /** Checks a member of a consumer group that reads offsets. Other nodes serve it unchecked. */
  checkReader(name: string, claim: GenerationClaim): Promise<GroupProblem | null> {
    return this.#untilConfirmed(name, () => {
      const group = this.#groups.get(name)?.group;
      return Promise.resolve(
        group instanceof AssignedGroup ? group.validateOffsetFetch(claim) : null,
      );
    });
  }

  async #untilConfirmed(
    name: string,
    attempt: () => Promise<GroupProblem | null>,
  ): Promise<GroupProblem | null> {
    let problem = await attempt();
    for (let attempts = 1; problem !== null && problem !== 'REBALANCING'; attempts += 1) {
      // This node may not have loaded the group, or may have been replaced.
      const loaded = this.#groups.get(name);
      if (attempts >= COMMIT_ATTEMPTS_MAX || !(await this.load(name))) return 'NOT_COORDINATOR';
      if (EXCLUSIONS.has(problem) && loaded === this.#groups.get(name)) return problem;
      problem = await attempt();
    }
    return problem;
  }

  async #commitOnce(
    name: string,
    claim: GenerationClaim | null,
    offsets: readonly OffsetToCommit[],
  ): Promise<GroupProblem | null> {
    let problem = this.#commitProblem(name, claim, offsets);
    if (problem !== null) return problem;
    const outcome = await this.#committer.commit(offsets.length, () => {
      problem = this.#commitProblem(name, claim, offsets); // the member may have been removed meanwhile
      return problem === null ? this.#commitOf(name, offsets) : null;
    });
    const code = outcome?.rejection?.code;
    if (code === undefined) return problem;
    // CONFLICT: an earlier commit whose outcome was unknown has been applied just before.
    if (code === 'FENCED' || code === 'CONFLICT') return 'NOT_COORDINATOR';
    throw new WalrusError(
      code,
      `Cannot commit offsets of group ${quoted(name)}: ${reasonOf(code)}`,
    );
  }

  /** A late or duplicate commit cannot overwrite a newer one. */
  #commitOf(group: string, offsets: readonly OffsetToCommit[]): OffsetsCommit {
    const { lastApplied: unchangedSince } = this.#metadata;
    return { group, epoch: this.#epochOf(group), unchangedSince, offsets };
  }

  /**
   * An empty group accepts commits without a generation, from tools and from consumers that assign
   * partitions manually.
   */
  #commitProblem(
    name: string,
    claim: GenerationClaim | null,
    partitions: readonly PartitionName[],
  ): GroupProblem | null {
    if (claim === null) return null;
    const group = this.#groups.get(name)?.group;
    if (groupTypeOf(this.#metadata, name) === 'share') return 'OTHER_TYPE';
    if (group !== undefined && group.state !== 'Empty')
      return group.validateOffsetCommit(claim, partitions);
    const problem = group === undefined ? this.#notLoaded(name) : 'UNKNOWN_MEMBER';
    return problem === 'UNKNOWN_MEMBER' && claim.generation < 0 ? null : problem;
  }

  /** Sends all members to the next coordinator. */
  stop(): void {
    this.#isStopped = true;
    this.#sweepTimer?.cancel();
    this.#closeAll();
  }

  #closeAll(): void {
    for (const loaded of this.#groups.values()) loaded.close();
  }

  /** Always takes a new epoch: an earlier boot of this node may have commits in flight. */
  async #takeOver(name: string): Promise<void> {
    if (this.#groups.has(name) || !this.isHere(name)) return;
    await this.#change(name, async () => {
      const context = this.#context;
      const memory = this.#memory;
      const epoch = await this.#setCoordinator(name, context.self.nodeId);
      if (epoch === null || this.#epochOf(name) !== epoch || this.#isStopped) return;
      const onClosed = (): void => void this.#groups.delete(name);
      this.#groups.set(name, new CoordinatedGroup({ context, name, epoch, memory, onClosed }));
      this.#schedule();
    });
  }

  /** Starts a coordinator change, or joins the one in progress. */
  #change(name: string, work: () => Promise<void>): Promise<void> {
    return this.#changing.getOrInsertComputed(name, () =>
      work().finally(() => this.#changing.delete(name)),
    );
  }

  #epochOf(name: string): LogIndex {
    return this.#metadata.coordinators.get(name)?.epoch ?? logIndex(0);
  }

  /** @returns the new epoch; null if another node won the race. */
  async #setCoordinator(group: string, nodeId: NodeId | null): Promise<LogIndex | null> {
    const { metadata } = this.#context;
    const expectedEpoch = this.#epochOf(group);
    const result = await metadata.propose({
      type: 'NameCoordinator',
      group,
      nodeId,
      expectedEpoch,
    });
    if (result.ok) return result.value.type === 'Coordinator' ? result.value.epoch : null;
    if (result.code === 'CONFLICT') return null;
    throw new WalrusError(result.code, result.message);
  }

  #onApplied({ groups, isRestored, isConfigChanged }: MetadataChange): void {
    const isAll = isRestored || isConfigChanged;
    for (const name of isAll ? this.#groups.keys() : groups) {
      const loaded = this.#groups.get(name);
      if (loaded === undefined) continue;
      if (loaded.epoch !== this.#epochOf(name)) loaded.close();
      // The feature level may have risen.
      else if (isAll && !this.#metadata.groupMembers.has(name)) loaded.store();
    }
  }

  #schedule(): void {
    if (this.#timer !== null || this.#groups.size === 0) return;
    this.#timer = this.#context.clock.setTimer(PASS_MS, () => {
      this.#timer = null;
      this.#pass();
      this.#schedule();
    });
  }

  /**
   * Releases empty groups, which the hash then places again, and all if this node drains, leaves
   * or is degraded. A running group never moves for balance: some clients do not survive that.
   */
  #pass(): void {
    const { clock } = this.#context;
    const nowMs = clock.monotonicMs();
    if (this.#isLeaving) {
      if (this.#hasMembers) this.#movedMs = nowMs;
      this.#closeAll();
    }
    for (const [name, loaded] of this.#groups) {
      if (!loaded.group.isEmpty) loaded.usedMs = nowMs;
      else if (nowMs - loaded.usedMs >= EMPTY_MS && this.#changing.size < RELEASE_COUNT_MAX) {
        this.#release(name).catch((error: unknown) => this.#reportIfBug(error));
      }
    }
  }

  /** A member that joins meanwhile rediscovers the coordinator. */
  #release(name: string): Promise<void> {
    return this.#change(name, async () => {
      await this.#setCoordinator(name, null);
    });
  }

  #sweepLater(): void {
    if (this.#isStopped) return;
    this.#sweepTimer = this.#context.clock.setTimer(SWEEP_MS, () => {
      this.#sweep()
        .catch((error: unknown) => this.#reportIfBug(error))
        .finally(() => this.#sweepLater());
    });
  }

  /** Members that died with their coordinator send no request, but must time out somewhere. */
  async #sweep(): Promise<void> {
    const { coordinators, groupMembers } = this.#metadata;
    for (const name of new Set([...coordinators.keys(), ...groupMembers.keys()])) {
      if (this.#groups.has(name) || !this.#context.session.isFresh || !this.isHere(name)) continue;
      await (this.#metadata.groupMembers.has(name) ? this.#takeOver(name) : this.#release(name));
    }
  }

  /** The next pass or sweep retries what has failed. */
  #reportIfBug(error: unknown): void {
    if (!isWalrusError(error)) this.#context.onBug(error);
  }
}
