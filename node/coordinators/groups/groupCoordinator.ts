/**
 * The groups with members that this node coordinates. The metadata name the coordinator of each
 * group, with an epoch that its commits carry: once another node has taken over, nothing that this
 * one still commits or stores counts. The new one restores the members from the metadata.
 *
 * Two rules make that change invisible (ADR 0192):
 * - A member learns of a generation or an assignment only once it is stored.
 * - A member is told that it is out only once this node has confirmed that it is the coordinator.
 */
import { crc32c } from '../../../base/crc32c.ts';
import { encodeUtf8 } from '../../../base/bytes.ts';
import type { Timer } from '../../../base/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { quoted } from '../../../base/quoting.ts';
import { logIndex } from '../../../base/units.ts';
import type { LogIndex, NodeId } from '../../../base/units.ts';
import type { MetadataChange } from '../../state/change.ts';
import type { CommittedOffset, OffsetsCommit } from '../../state/commands.ts';
import type { Metadata } from '../../state/types.ts';
import { OffsetCommitter, reasonOf } from './offsetCommitter.ts';
import type { ServerContext } from '../../start/serverContext.ts';
import { CoordinatedGroup } from './coordinatedGroup.ts';
import type { GroupExpiry } from './groupExpiry.ts';
import { checkGroupLevel, commitCommandOf } from './groupLevel.ts';
import type { ClassicGroup } from './classic/classicGroup.ts';
import type {
  GenerationClaim,
  GroupDescription,
  GroupProblem,
  JoinResult,
  JoinRequest,
  MemberClaim,
  SyncResult,
  SyncRequest,
} from './types.ts';

const PASS_MS = 1000;
/** How often this node looks for groups that an earlier coordinator has left behind. */
const SWEEP_MS = 60_000;
/** How long a group without members keeps its coordinator. */
const EMPTY_MS = 60_000;
/** How often a commit is tried when its offsets or coordinator have changed meanwhile. */
const COMMIT_ATTEMPTS_MAX = 5;
/** How many groups are forgotten at once. */
const FORGET_COUNT_MAX = 500;

/** These cost a member its partitions. */
const EXCLUSIONS: ReadonlySet<GroupProblem | null> = new Set([
  'UNKNOWN_MEMBER',
  'ILLEGAL_GENERATION',
  'FENCED_INSTANCE',
] as const);

export class GroupCoordinator {
  readonly #context: ServerContext;
  readonly #committer: OffsetCommitter<OffsetsCommit>;
  readonly #led = new Map<string, CoordinatedGroup>();
  /** Groups that this node is taking over or forgetting. */
  readonly #changing = new Map<string, Promise<void>>();
  readonly #memory = { usedBytes: 0 };
  #timer: Timer | null = null;
  #sweepTimer: Timer | null = null;
  #isStopped = false;

  constructor(context: ServerContext, expiry: GroupExpiry) {
    this.#context = context;
    const { metadata } = context.parts;
    this.#committer = new OffsetCommitter(metadata, expiry, (commits) =>
      commitCommandOf(metadata.metadata, commits),
    );
    metadata.onApplied((change) => this.#onApplied(change));
    this.#sweepLater();
  }

  get #metadata(): Metadata {
    return this.#context.parts.metadata.metadata;
  }

  /** The node that coordinates a group, or will once somebody joins it. */
  nodeOf(name: string): NodeId {
    return this.placement()(name);
  }

  /** Returns the same as a function, for many groups. */
  placement(): (name: string) => NodeId {
    const { self, session, drain } = this.#context.parts;
    const { stayingNodeIds, aliveNodeIds } = session;
    const isLeaving = drain.isDraining && drain.hasHeir;
    const fit = [...(stayingNodeIds.size > 0 ? stayingNodeIds : aliveNodeIds)]
      .filter((id) => !isLeaving || id !== self.nodeId)
      .map((id) => ({ id, suffix: encodeUtf8(`/${id}`) }));
    return (name) => {
      const named = this.#metadata.coordinators.get(name)?.nodeId;
      // A node that has just started has not heard who is alive.
      if (fit.length === 0) return named ?? self.nodeId;
      if (named !== undefined && fit.some(({ id }) => id === named)) return named;
      // All nodes come to the same one, and each gets its part of the groups.
      const hash = crc32c(encodeUtf8(name));
      const ranked = fit.map(({ id, suffix }) => ({ id, rank: crc32c(suffix, hash) }));
      return ranked.reduce((best, each) => (each.rank > best.rank ? each : best)).id;
    };
  }

  isHere(name: string): boolean {
    return !this.#isStopped && this.nodeOf(name) === this.#context.parts.self.nodeId;
  }

  /** null: this node has not loaded the group. */
  describe(name: string): GroupDescription | null {
    return this.#led.get(name)?.group.describe() ?? null;
  }

  /**
   * Catches up with the metadata, and takes the group over if it has members.
   * @returns false if this node does not coordinate the group, or cannot confirm that it does.
   */
  async load(name: string): Promise<boolean> {
    if (!this.#led.has(name) && !this.isHere(name)) return false;
    try {
      await this.#led.get(name)?.whenStored;
      await this.#context.parts.metadata.barrier();
      if (!this.#metadata.groupMembers.has(name)) return this.#led.has(name) || this.isHere(name);
      await this.#takeOver(name);
      return this.#led.has(name);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return false;
    }
  }

  /**
   * The answer comes once all members have joined.
   * @throws {WalrusError} FEATURE_UNAVAILABLE, LIMIT_REACHED; METADATA_UNAVAILABLE, TIMED_OUT: the
   *   member may try again.
   */
  async join(name: string, request: JoinRequest): Promise<JoinResult> {
    const { memberId } = request;
    if (memberId === '') await this.#takeOver(name);
    const rejection = (problem: GroupProblem): JoinResult => ({
      // A new member finds no group only if the takeover has failed.
      problem: memberId === '' ? 'NOT_COORDINATOR' : problem,
      memberId,
    });
    return await this.#serve(name, rejection, (group, answer) => group.join(request, answer));
  }

  /** The answer comes once the leader has assigned the partitions. */
  sync(name: string, request: SyncRequest): Promise<SyncResult> {
    return this.#serve<SyncResult>(name, verdict, (group, answer) => group.sync(request, answer));
  }

  async heartbeat(name: string, claim: GenerationClaim): Promise<GroupProblem | null> {
    const { problem } = await this.#serve<Verdict>(name, verdict, (group, answer) => {
      answer({ problem: group.heartbeat(claim) });
    });
    return problem;
  }

  /** @returns what was wrong with each of them. */
  async leave(
    name: string,
    claims: readonly MemberClaim[],
  ): Promise<readonly (GroupProblem | null)[]> {
    let problems: readonly (GroupProblem | null)[] = [];
    const { problem } = await this.#serve<Verdict>(name, verdict, (group, answer) => {
      problems = group.leave(claims);
      answer({ problem: null });
    });
    return problem === null ? problems : claims.map(() => problem);
  }

  /** Passes a request to its group, and holds the answer until the next coordinator would agree. */
  async #serve<T extends Verdict>(
    name: string,
    rejection: (problem: GroupProblem) => T,
    ask: (group: ClassicGroup, answer: (answer: T) => void) => void,
  ): Promise<T> {
    if (!this.#led.has(name) && !(await this.load(name))) return rejection('NOT_COORDINATOR');
    const led = this.#led.get(name);
    if (led === undefined) return rejection(this.#absence(name));
    const answer = await new Promise<T>((resolve) => ask(led.group, resolve));
    if (!led.isClosed) await led.whenStored;
    const isConfirmed = !EXCLUSIONS.has(answer.problem) || (await this.load(name));
    return isConfirmed && !led.isClosed ? answer : rejection('NOT_COORDINATOR');
  }

  /** Why a member's group is not here. */
  #absence(name: string): GroupProblem {
    const isEmpty = this.isHere(name) && !this.#metadata.groupMembers.has(name);
    return isEmpty ? 'UNKNOWN_MEMBER' : 'NOT_COORDINATOR';
  }

  /**
   * Commits offsets: all or none.
   * @param claim - null for an administrator, who need not be a member.
   * @throws {WalrusError} The first refusal of the metadata; the failure of the proposal.
   */
  async commit(
    name: string,
    claim: GenerationClaim | null,
    positions: readonly CommittedOffset[],
  ): Promise<GroupProblem | null> {
    checkGroupLevel(this.#metadata, name);
    let problem = await this.#commitOnce(name, claim, positions);
    for (let attempts = 1; problem !== null && problem !== 'REBALANCING'; attempts += 1) {
      // This node may not have loaded the group, or may have been replaced.
      const led = this.#led.get(name);
      if (attempts >= COMMIT_ATTEMPTS_MAX || !(await this.load(name))) return 'NOT_COORDINATOR';
      if (EXCLUSIONS.has(problem) && led === this.#led.get(name)) return problem;
      problem = await this.#commitOnce(name, claim, positions);
    }
    return problem;
  }

  async #commitOnce(
    name: string,
    claim: GenerationClaim | null,
    positions: readonly CommittedOffset[],
  ): Promise<GroupProblem | null> {
    let problem = this.#commitProblem(name, claim);
    if (problem !== null) return problem;
    const outcome = await this.#committer.commit(positions.length, () => {
      problem = this.#commitProblem(name, claim); // the member may have been removed meanwhile
      return problem === null ? this.#commitOf(name, positions) : null;
    });
    const code = outcome?.refusal?.code;
    if (code === undefined) return problem;
    // CONFLICT: an earlier commit whose outcome was unknown has been applied just before.
    if (code === 'FENCED' || code === 'CONFLICT') return 'NOT_COORDINATOR';
    throw new WalrusError(
      code,
      `Cannot commit offsets of group ${quoted(name)}: ${reasonOf(code)}`,
    );
  }

  /** If it is applied late, or again, it changes nothing that was committed since. */
  #commitOf(group: string, positions: readonly CommittedOffset[]): OffsetsCommit {
    const { lastApplied: unchangedSince } = this.#metadata;
    return { group, epoch: this.#epochOf(group), unchangedSince, positions };
  }

  /**
   * While nobody is in a group, its positions belong to those who name no generation: tools, and
   * consumers that assign partitions themselves.
   */
  #commitProblem(name: string, claim: GenerationClaim | null): GroupProblem | null {
    if (claim === null) return null;
    const group = this.#led.get(name)?.group;
    if (group !== undefined && group.state !== 'Empty') return group.commitProblem(claim);
    const problem = group === undefined ? this.#absence(name) : 'UNKNOWN_MEMBER';
    return problem === 'UNKNOWN_MEMBER' && claim.generation < 0 ? null : problem;
  }

  /** Sends all members to the next coordinator. */
  stop(): void {
    this.#isStopped = true;
    this.#sweepTimer?.cancel();
    this.#closeAll();
  }

  #closeAll(): void {
    for (const led of this.#led.values()) led.close();
  }

  /** The epoch is always a new one: an earlier start of this node may have commits under way. */
  async #takeOver(name: string): Promise<void> {
    if (this.#led.has(name) || !this.isHere(name)) return;
    checkGroupLevel(this.#metadata, name);
    await this.#change(name, async () => {
      const [context, memory] = [this.#context, this.#memory];
      const epoch = await this.#name(name, context.parts.self.nodeId);
      if (epoch === null || this.#epochOf(name) !== epoch || this.#isStopped) return;
      const onClosed = (): void => void this.#led.delete(name);
      this.#led.set(name, new CoordinatedGroup({ context, name, epoch, memory, onClosed }));
      this.#schedule();
    });
  }

  /** Begins a change of the coordinator, unless one is under way, and resolves at its end. */
  #change(name: string, work: () => Promise<void>): Promise<void> {
    const change = this.#changing.get(name) ?? work().finally(() => this.#changing.delete(name));
    this.#changing.set(name, change);
    return change;
  }

  #epochOf(name: string): LogIndex {
    return this.#metadata.coordinators.get(name)?.epoch ?? logIndex(0);
  }

  /** @returns null if another node was quicker. */
  async #name(group: string, nodeId: NodeId | null): Promise<LogIndex | null> {
    const { metadata } = this.#context.parts;
    const expectedEpoch = this.#epochOf(group);
    const result = await metadata.propose({
      ...{ type: 'NameCoordinator', group, nodeId, expectedEpoch },
    });
    if (result.ok) return result.value.type === 'Coordinator' ? result.value.epoch : null;
    if (result.code === 'CONFLICT') return null;
    throw new WalrusError(result.code, result.message);
  }

  #onApplied({ groups, isRestored, isConfigChanged }: MetadataChange): void {
    const isAll = isRestored || isConfigChanged;
    for (const name of isAll ? this.#led.keys() : groups) {
      const led = this.#led.get(name);
      if (led === undefined) continue;
      if (led.epoch !== this.#epochOf(name)) led.close();
      // The feature level may have risen.
      else if (isAll && !this.#metadata.groupMembers.has(name)) led.store();
    }
  }

  #schedule(): void {
    if (this.#timer !== null || this.#led.size === 0) return;
    this.#timer = this.#context.clock.setTimer(PASS_MS, () => {
      this.#timer = null;
      this.#pass();
      this.#schedule();
    });
  }

  /** Gives away what another node should have, and forgets groups without members. */
  #pass(): void {
    const { clock, parts } = this.#context;
    if (parts.drain.isDraining && parts.drain.hasHeir) this.#closeAll();
    const nowMs = clock.monotonicMs();
    for (const [name, led] of this.#led) {
      if (!led.group.isEmpty) led.usedMs = nowMs;
      else if (nowMs - led.usedMs >= EMPTY_MS && this.#changing.size < FORGET_COUNT_MAX) {
        this.#forget(name).catch((error: unknown) => this.#unlessBug(error));
      }
    }
  }

  /** Whoever joins meanwhile finds the coordinator again. */
  #forget(name: string): Promise<void> {
    return this.#change(name, async () => {
      await this.#name(name, null);
    });
  }

  #sweepLater(): void {
    if (this.#isStopped) return;
    this.#sweepTimer = this.#context.clock.setTimer(SWEEP_MS, () => {
      this.#sweep()
        .catch((error: unknown) => this.#unlessBug(error))
        .finally(() => this.#sweepLater());
    });
  }

  /** Members that died with their coordinator send no request, but must time out somewhere. */
  async #sweep(): Promise<void> {
    const { coordinators, groupMembers } = this.#metadata;
    for (const name of new Set([...coordinators.keys(), ...groupMembers.keys()])) {
      if (this.#led.has(name) || !this.#context.parts.session.isFresh || !this.isHere(name))
        continue;
      await (this.#metadata.groupMembers.has(name) ? this.#takeOver(name) : this.#forget(name));
    }
  }

  /** The next pass or sweep retries what has failed. */
  #unlessBug(error: unknown): void {
    if (!isWalrusError(error)) this.#context.onBug(error);
  }
}

interface Verdict {
  readonly problem: GroupProblem | null;
}

function verdict(problem: GroupProblem): { readonly problem: GroupProblem } {
  return { problem };
}
