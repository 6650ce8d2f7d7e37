/**
 * The state machine of Kafka's classic group protocol. All members send JoinGroup, the leader
 * computes the assignment, and SyncGroup distributes it. A change of members or subscriptions
 * triggers a rebalance, which starts a new generation and fences the earlier ones.
 *
 * ```
 * Empty ──▶ PreparingRebalance ──▶ CompletingRebalance ──▶ Stable
 *   ▲         │ ▲ all join           the leader assigns      │
 *   └─────────┘ └──────────────────────────┴─────────────────┘ the membership changes
 * ```
 *
 * It knows nothing of connections, nodes and the metadata.
 */
import { assertDefined } from '../../../../base/assert.ts';
import { Deadline } from './deadline.ts';
import type {
  JoinRequest,
  JoinResult,
  MemberSubscription,
  SyncRequest,
  SyncResult,
} from './messages.ts';
import {
  descriptionOf,
  joinResponse,
  keepsGeneration,
  rejectPending,
  syncResponse,
  subscriptionOf,
} from './responses.ts';
import type { Generation } from './responses.ts';
import { Members } from './members.ts';
import type { Member } from './members.ts';
import type {
  Group,
  GroupOptions,
  Respond,
  StoredGroup,
  GenerationClaim,
  GroupDescription,
  GroupProblem,
  GroupState,
  MemberClaim,
} from '../group.ts';
import { JoinTimer } from './joinTimer.ts';
import { PendingMembers } from './pendingMembers.ts';
import { decodeMembers, encodeMembers } from './storedMembers.ts';
import { findMember, validateJoin, validateSync } from './validation.ts';
import type { GroupView } from './validation.ts';

/** How long a new member waits for the others. */
export const NEW_MEMBER_MS_MAX = 5 * 60_000;
const NO_BYTES: Uint8Array = new Uint8Array(0);

type MemberDetails = MemberSubscription & Pick<Member, 'instanceId' | 'clientId' | 'clientAddress'>;

export class ClassicGroup implements Group {
  readonly type = 'classic';
  readonly #options: GroupOptions;
  readonly #members: Members;
  readonly #pending: PendingMembers;
  /** Members of this generation that have not sent SyncGroup yet. */
  readonly #unsynced = new Set<string>();
  readonly #joinTimer: JoinTimer;
  readonly #syncDeadline: Deadline;
  #state: GroupState = 'Empty';
  #current: Generation = { generation: 0, protocolType: '', protocol: '' };

  constructor(options: GroupOptions) {
    this.#options = options;
    this.#members = new Members(options.memory);
    this.#pending = new PendingMembers(options.clock, () => this.#completeIfAllJoined());
    const isExcused = (): boolean => this.#awaitsThrottled();
    this.#joinTimer = new JoinTimer(options, () => this.#completeJoin(), isExcused);
    this.#syncDeadline = new Deadline(options.clock, () => this.#onSyncTimeout(), isExcused);
  }

  #awaitsThrottled(): boolean {
    const isAwaited = ({ id, joining }: Member): boolean =>
      this.#state === 'PreparingRebalance' ? joining === null : this.#unsynced.has(id);
    const awaited = this.#members.all().filter(isAwaited);
    return awaited.some(({ clientAddress }) => this.#options.isThrottled(clientAddress));
  }

  get #view(): GroupView {
    return {
      state: this.#state,
      current: this.#current,
      members: this.#members,
      pending: this.#pending,
    };
  }

  stored(): StoredGroup {
    const state = this.#state;
    const { leaderId } = this.#members;
    if (state === 'Empty') return { ...this.#current, members: null };
    const members = this.#members.all().filter(({ isNew }) => !isNew);
    return {
      ...this.#current,
      members: encodeMembers({ ...this.#current, state, leaderId, members }),
    };
  }

  /** Resumes from another coordinator's state, even mid-rebalance. Timeouts restart. */
  restore({ generation, protocolType, members }: StoredGroup): void {
    const stored = members === null ? null : decodeMembers(members);
    this.#current = { generation, protocolType, protocol: '' };
    if (stored === null || stored.members.length === 0) return;
    this.#current = { generation, protocolType: stored.protocolType, protocol: stored.protocol };
    this.#state = stored.state;
    for (const { id, subscription, assignment, ...client } of stored.members) {
      const member = this.#memberOf(id, { ...client, ...subscription });
      this.#members.add(member);
      this.#members.assign(member, assignment);
      this.#admit(member);
    }
    this.#members.setLeader(stored.leaderId);
    if (stored.state === 'CompletingRebalance')
      this.#syncDeadline.set(this.#members.rebalanceTimeoutMs);
    else this.#unsynced.clear();
    if (stored.state === 'PreparingRebalance')
      this.#joinTimer.set(this.#members.rebalanceTimeoutMs);
  }

  get state(): GroupState {
    return this.#state;
  }

  get isEmpty(): boolean {
    return this.#state === 'Empty' && this.#pending.size === 0;
  }

  describe(): GroupDescription {
    return { state: this.#state, ...descriptionOf(this.#members, this.#current) };
  }

  /** Responds once all members have joined, or the rebalance times out. */
  join(request: JoinRequest, respond: Respond<JoinResult>): void {
    const { memberId, instanceId } = request;
    const problem = validateJoin(this.#view, request);
    if (problem !== null) respond({ problem, memberId });
    else if (memberId === '') this.#joinNew(request, respond);
    else if (instanceId === null && this.#pending.has(memberId)) {
      this.#add(memberId, request, respond);
    } else this.#rejoin(request, respond);
  }

  #joinNew(request: JoinRequest, respond: Respond<JoinResult>): void {
    const { instanceId, clientId, requiresKnownMemberId, sessionTimeoutMs } = request;
    const memberId = this.#options.newMemberId(instanceId ?? clientId);
    const earlier = instanceId === null ? undefined : this.#members.idOf(instanceId);
    if (earlier !== undefined) this.#replaceStaticMember(earlier, memberId, request, respond);
    else if (instanceId === null && requiresKnownMemberId) {
      this.#pending.add(memberId, sessionTimeoutMs);
      respond({ problem: 'MEMBER_ID_REQUIRED', memberId });
    } else this.#add(memberId, request, respond);
  }

  #add(memberId: string, request: JoinRequest, respond: Respond<JoinResult>): void {
    this.#pending.delete(memberId);
    const member = this.#memberOf(memberId, request);
    member.joining = respond;
    if (this.#members.size === 0) this.#current.protocolType = request.protocolType;
    this.#members.add(member);
    member.session.set(NEW_MEMBER_MS_MAX);
    this.#joinTimer.noteNewMember();
    this.#rebalance();
  }

  #memberOf(id: string, request: MemberDetails): Member {
    const { instanceId, clientId, clientAddress } = request;
    const isExcused = (): boolean => this.#options.isThrottled(member.clientAddress);
    const member: Member = {
      id,
      instanceId,
      clientId,
      clientAddress,
      session: new Deadline(this.#options.clock, () => this.#onSessionTimeout(id), isExcused),
      subscription: subscriptionOf(request),
      assignment: NO_BYTES,
      isNew: true,
      joining: null,
      syncing: null,
    };
    return member;
  }

  #rejoin(request: JoinRequest, respond: Respond<JoinResult>): void {
    const { memberId } = request;
    const member = findMember(this.#members, request);
    if (typeof member === 'string') {
      respond({ problem: member, memberId });
      return;
    }
    member.clientAddress = request.clientAddress;
    const group = { ...this.#current, state: this.#state, leaderId: this.#members.leaderId };
    if (keepsGeneration(member, request, group)) {
      respond(joinResponse(this.#members, this.#current, member));
      return;
    }
    this.#members.setSubscription(member, subscriptionOf(request));
    member.joining?.({ problem: 'REBALANCING', memberId }); // an earlier request of the same member
    member.joining = respond;
    this.#rebalance();
  }

  /** A restarted static member keeps its assignment, unless a rebalance is in progress. */
  #replaceStaticMember(
    earlierId: string,
    memberId: string,
    request: JoinRequest,
    respond: Respond<JoinResult>,
  ): void {
    const earlier = assertDefined(this.#members.get(earlierId), 'A static member must be known');
    const { leaderId } = this.#members;
    rejectPending(earlier, 'FENCED_INSTANCE');
    const member = this.#memberOf(memberId, request);
    member.assignment = earlier.assignment;
    member.isNew = earlier.isNew;
    this.#members.replace(earlier, member);
    this.#options.onChange();
    member.session.set(member.isNew ? NEW_MEMBER_MS_MAX : member.subscription.sessionTimeoutMs);
    if (this.#unsynced.delete(earlierId)) this.#unsynced.add(memberId);
    if (this.#state === 'Stable' && this.#members.chooseProtocol() === this.#current.protocol) {
      const joined = joinResponse(this.#members, this.#current, member);
      const isAssigned = leaderId === earlierId;
      if (request.supportsSkipAssignment) respond({ ...joined, isAssigned });
      // An older leader would run its assignor again if it knew that it leads.
      else respond({ ...joined, leaderId, members: [] });
      return;
    }
    member.joining = respond;
    this.#rebalance();
  }

  /** Requires all members to rejoin. */
  #rebalance(): void {
    if (this.#state === 'PreparingRebalance') {
      this.#completeIfAllJoined();
      return;
    }
    for (const member of this.#members.all()) {
      if (this.#state === 'CompletingRebalance') this.#members.assign(member);
      if (member.syncing === null) continue;
      this.#renewSession(member); // it could send no heartbeats while it waited
      member.syncing({ problem: 'REBALANCING' });
      member.syncing = null;
    }
    this.#unsynced.clear();
    this.#syncDeadline.clear();
    const isFirst = this.#state === 'Empty';
    this.#enter('PreparingRebalance');
    if (isFirst) {
      this.#joinTimer.startInitialDelay(this.#members.rebalanceTimeoutMs);
    } else {
      this.#joinTimer.set(this.#members.rebalanceTimeoutMs);
      this.#completeIfAllJoined();
    }
  }

  #enter(state: GroupState): void {
    this.#state = state;
    this.#options.onChange();
  }

  #completeIfAllJoined(): void {
    const isWaiting = this.#state === 'PreparingRebalance' && !this.#joinTimer.isInitialDelay;
    if (isWaiting && this.#pending.size === 0 && this.#members.haveAllJoined) this.#completeJoin();
  }

  /** Starts the next generation with the members that have joined, plus absent static members. */
  #completeJoin(): void {
    this.#joinTimer.clear();
    for (const member of this.#members.all()) {
      if (member.joining === null && member.instanceId === null) this.#remove(member);
    }
    if (this.#members.size > 0 && !this.#members.electLeader()) {
      this.#joinTimer.set(this.#members.rebalanceTimeoutMs);
      return;
    }
    this.#current.generation += 1;
    this.#unsynced.clear();
    if (this.#members.size === 0) {
      this.#enter('Empty');
      this.#current.protocol = '';
      return;
    }
    this.#enter('CompletingRebalance');
    this.#current.protocol = this.#members.chooseProtocol();
    this.#syncDeadline.set(this.#members.rebalanceTimeoutMs);
    for (const member of this.#members.all()) this.#admit(member);
  }

  #admit(member: Member): void {
    this.#unsynced.add(member.id);
    member.isNew = false;
    member.session.set(member.subscription.sessionTimeoutMs);
    member.joining?.(joinResponse(this.#members, this.#current, member));
    member.joining = null;
  }

  /** Responds once the leader has sent the assignments. */
  sync(request: SyncRequest, respond: Respond<SyncResult>): void {
    const member = this.#currentMember(request);
    if (typeof member === 'string') {
      respond({ problem: member });
      return;
    }
    const problem = validateSync(this.#view, request, member);
    if (problem !== null) {
      respond({ problem });
      return;
    }
    this.#unsynced.delete(member.id);
    member.syncing?.({ problem: 'REBALANCING' }); // an earlier request of the same member
    member.syncing = respond;
    const isLeader = member.id === this.#members.leaderId;
    if (this.#state === 'CompletingRebalance' && isLeader) this.#assign(request.assignments);
    else if (this.#state === 'Stable') this.#completeSync(member);
  }

  #assign(assignments: SyncRequest['assignments']): void {
    this.#enter('Stable');
    for (const member of this.#members.all()) {
      this.#members.assign(member, assignments.get(member.id));
      this.#completeSync(member);
    }
  }

  #completeSync(member: Member): void {
    if (member.syncing === null) return;
    member.session.set(member.subscription.sessionTimeoutMs);
    member.syncing(syncResponse(member, this.#current));
    member.syncing = null;
  }

  /** Removes the members that never sent SyncGroup. */
  #onSyncTimeout(): void {
    if (this.#unsynced.size === 0) return;
    for (const id of this.#unsynced) {
      const member = this.#members.get(id);
      if (member !== undefined) this.#members.remove(member);
    }
    this.#rebalance();
  }

  /** @returns null if the member is current and need not rejoin. */
  heartbeat(claim: GenerationClaim): GroupProblem | null {
    const member = this.#currentMember(claim);
    if (typeof member === 'string') return member;
    this.#renewSession(member);
    return this.#state === 'PreparingRebalance' ? 'REBALANCING' : null;
  }

  validateOffsetCommit(claim: GenerationClaim): GroupProblem | null {
    const member = this.#currentMember(claim);
    if (typeof member === 'string') return member;
    if (this.#state === 'CompletingRebalance') return 'REBALANCING';
    this.#renewSession(member);
    return null;
  }

  /** A new member keeps its longer timeout until its first generation. */
  #renewSession(member: Member): void {
    if (!member.isNew) member.session.set(member.subscription.sessionTimeoutMs);
  }

  /** @returns the error for each member, in request order. */
  leave(claims: readonly MemberClaim[]): readonly (GroupProblem | null)[] {
    const problems = claims.map((claim) => this.#leave(claim));
    if (!problems.includes(null)) return problems;
    if (this.#state === 'PreparingRebalance') this.#completeIfAllJoined();
    else if (this.#state !== 'Empty') this.#rebalance();
    return problems;
  }

  #leave({ memberId, instanceId }: MemberClaim): GroupProblem | null {
    if (this.#pending.delete(memberId)) return null;
    // An administrator may name a static member by its instance alone.
    const known =
      memberId === '' && instanceId !== null ? this.#members.idOf(instanceId) : memberId;
    const member = findMember(this.#members, { memberId: known ?? '', instanceId });
    if (typeof member === 'string') return member;
    this.#remove(member);
    return null;
  }

  #remove(member: Member): void {
    rejectPending(member, 'UNKNOWN_MEMBER');
    this.#unsynced.delete(member.id);
    this.#members.remove(member);
    this.#options.onChange();
  }

  #onSessionTimeout(id: string): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    // A member cannot send heartbeats while it awaits a response, which restarts its session.
    if (!member.isNew && (member.joining !== null || member.syncing !== null)) return;
    this.#remove(member);
    this.#rebalance();
  }

  #currentMember(claim: GenerationClaim): Member | GroupProblem {
    const member = findMember(this.#members, claim);
    if (typeof member === 'string') return member;
    member.clientAddress = claim.clientAddress ?? member.clientAddress;
    return claim.generation === this.#current.generation ? member : 'ILLEGAL_GENERATION';
  }

  stop(): void {
    this.#joinTimer.clear();
    this.#syncDeadline.clear();
    this.#pending.clear();
    for (const member of this.#members.all()) {
      rejectPending(member, 'NOT_COORDINATOR');
      this.#members.remove(member);
    }
  }
}
