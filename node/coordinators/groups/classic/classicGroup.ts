/**
 * One group with members, as its coordinator sees it: Kafka's classic protocol. All members join;
 * one of them, the leader, shares out the partitions; each gets its share (sync), and shows by
 * heartbeats that it is there. When a member comes, goes or wants something else, all of them join
 * again, which begins a new generation. What comes from an earlier generation is refused.
 *
 * ```
 * Empty ──▶ PreparingRebalance ──▶ CompletingRebalance ──▶ Stable
 *   ▲         │ ▲ all join           the leader assigns      │
 *   └─────────┘ └──────────────────────────┴─────────────────┘ somebody comes, goes or changes
 * ```
 *
 * This file decides only. It knows nothing of connections, nodes and the metadata.
 */
import { assertDefined } from '../../../../base/assert.ts';
import type { Clock } from '../../../../base/clock.ts';
import { Deadline } from './deadline.ts';
import {
  descriptionOf,
  joinedAs,
  keepsGeneration,
  refuse,
  shareOf,
  wishesOf,
} from './responses.ts';
import type { Generation } from './responses.ts';
import { Members, bytesOf } from './members.ts';
import type { GroupMemory, Member } from './members.ts';
import type { StoredGroup } from './storedMembers.ts';
import type {
  GenerationClaim,
  GroupDescription,
  GroupProblem,
  GroupState,
  JoinResult,
  JoinRequest,
  MemberClaim,
  MemberSubscription,
  SyncResult,
  SyncRequest,
} from '../types.ts';

/** How long a new group waits for more members, again after each that comes. */
export const GATHER_MS = 1000;
/** How long a new member waits for the others. */
export const NEW_MEMBER_MS_MAX = 5 * 60_000;
export const MEMBERS_MAX = 1000;
/** How many ways to share out partitions a member may know. */
export const PROTOCOLS_MAX = 100;
const NOTHING: Uint8Array = new Uint8Array(0);

export interface ClassicGroupOptions {
  readonly clock: Clock;
  /** Makes an id that nobody has had. */
  readonly newMemberId: (prefix: string) => string;
  readonly memory: GroupMemory;
  /** Called in the turn in which `stored()` changes. */
  readonly onChange: () => void;
  /**
   * Whether a quota delays the requests of a connection. Its member does not time out meanwhile.
   */
  readonly isThrottled: (clientAddress: string) => boolean;
}

type Applicant = MemberSubscription & Pick<Member, 'instanceId' | 'clientId' | 'clientAddress'>;
type Answer<T> = (answer: T) => void;

export class ClassicGroup {
  readonly #options: ClassicGroupOptions;
  readonly #members: Members;
  /** New members that have got an id and have not joined with it yet. */
  readonly #expected = new Map<string, Deadline>();
  /** Members of this generation that have not asked for their share yet. */
  readonly #unsynced = new Set<string>();
  readonly #joinEnd: Deadline;
  readonly #syncEnd: Deadline;
  #state: GroupState = 'Empty';
  #now: Generation = { generation: 0, protocolType: '', protocol: '' };
  /** While the first members gather: how much longer they may. */
  #gatherMs: number | null = null;
  #isGrowing = false;

  constructor(options: ClassicGroupOptions) {
    this.#options = options;
    this.#members = new Members(options.memory);
    const isExcused = (): boolean => this.#awaitsThrottled();
    this.#joinEnd = new Deadline(options.clock, () => this.#joinEnded(), isExcused);
    this.#syncEnd = new Deadline(options.clock, () => this.#syncEnded(), isExcused);
  }

  #awaitsThrottled(): boolean {
    const isAwaited = ({ id, joining }: Member): boolean =>
      this.#state === 'PreparingRebalance' ? joining === null : this.#unsynced.has(id);
    const awaited = this.#members.all().filter(isAwaited);
    return awaited.some(({ clientAddress }) => this.#options.isThrottled(clientAddress));
  }

  /** What another coordinator needs to continue the group. */
  stored(): StoredGroup {
    const [state, { leaderId }] = [this.#state, this.#members];
    if (state === 'Empty') return { ...this.#now, members: null };
    const members = this.#members.all().filter(({ isNew }) => !isNew);
    return { ...this.#now, members: { ...this.#now, state, leaderId, members } };
  }

  /** Continues where another coordinator stopped, also within a rebalance. Timeouts start again. */
  restore({ generation, protocolType, members: stored }: StoredGroup): void {
    this.#now = { generation, protocolType, protocol: '' };
    if (stored === null || stored.members.length === 0) return;
    this.#now = { generation, protocolType: stored.protocolType, protocol: stored.protocol };
    this.#state = stored.state;
    for (const { id, wishes, assignment, ...client } of stored.members) {
      const member = this.#memberOf(id, { ...client, ...wishes });
      this.#members.add(member);
      this.#members.assign(member, assignment);
      this.#begin(member);
    }
    this.#members.setLeader(stored.leaderId);
    if (stored.state === 'CompletingRebalance') this.#syncEnd.set(this.#members.rebalanceTimeoutMs);
    else this.#unsynced.clear();
    if (stored.state === 'PreparingRebalance') this.#joinEnd.set(this.#members.rebalanceTimeoutMs);
  }

  get state(): GroupState {
    return this.#state;
  }

  /** Whether nobody is in it, or about to be. */
  get isEmpty(): boolean {
    return this.#state === 'Empty' && this.#expected.size === 0;
  }

  describe(): GroupDescription {
    return { state: this.#state, ...descriptionOf(this.#members, this.#now) };
  }

  /** The answer comes once all members have joined, or the time for that is over. */
  join(request: JoinRequest, answer: Answer<JoinResult>): void {
    const { memberId, instanceId } = request;
    const problem = this.#joinProblem(request);
    if (problem !== null) answer({ problem, memberId });
    else if (memberId === '') this.#joinFirst(request, answer);
    else if (instanceId === null && this.#expected.has(memberId)) {
      this.#add(memberId, request, answer);
    } else this.#joinAgain(request, answer);
  }

  #joinProblem(request: JoinRequest): GroupProblem | null {
    const { memberId, protocolType, protocols } = request;
    const member = this.#members.get(memberId);
    const isKnown = member !== undefined || this.#expected.has(memberId);
    const isFull = this.#members.size + this.#expected.size >= MEMBERS_MAX;
    const moreBytes = offeredBytes(request) - bytesOf(member?.wishes.protocols ?? []);
    if ((!isKnown && isFull) || !this.#members.hasRoom(moreBytes)) return 'FULL';
    const isFirst = this.#members.size === 0;
    const isSame = isFirst ? protocolType !== '' : protocolType === this.#now.protocolType;
    const isShared = protocols.length <= PROTOCOLS_MAX && this.#members.isOneShared(protocols);
    return isSame && isShared ? null : 'INCONSISTENT_PROTOCOL';
  }

  #joinFirst(request: JoinRequest, answer: Answer<JoinResult>): void {
    const { instanceId, clientId, isIdGivenFirst, sessionTimeoutMs } = request;
    const memberId = this.#options.newMemberId(instanceId ?? clientId);
    const earlier = instanceId === null ? undefined : this.#members.idOf(instanceId);
    if (earlier !== undefined) this.#comeBack(earlier, memberId, request, answer);
    else if (instanceId === null && isIdGivenFirst) {
      const deadline = new Deadline(this.#options.clock, () => {
        this.#expected.delete(memberId);
        this.#completeIfAllJoined();
      });
      deadline.set(sessionTimeoutMs);
      this.#expected.set(memberId, deadline);
      answer({ problem: 'MEMBER_ID_REQUIRED', memberId });
    } else this.#add(memberId, request, answer);
  }

  #forgetExpected(memberId: string): boolean {
    this.#expected.get(memberId)?.clear();
    return this.#expected.delete(memberId);
  }

  #add(memberId: string, request: JoinRequest, answer: Answer<JoinResult>): void {
    this.#forgetExpected(memberId);
    const member = this.#memberOf(memberId, request);
    member.joining = answer;
    if (this.#members.size === 0) this.#now.protocolType = request.protocolType;
    this.#members.add(member);
    member.session.set(NEW_MEMBER_MS_MAX);
    this.#isGrowing = true;
    this.#rebalance();
  }

  #memberOf(id: string, request: Applicant): Member {
    const { instanceId, clientId, clientAddress } = request;
    const isExcused = (): boolean => this.#options.isThrottled(member.clientAddress);
    const member: Member = {
      ...{ id, instanceId, clientId, clientAddress },
      session: new Deadline(this.#options.clock, () => this.#sessionEnded(id), isExcused),
      wishes: wishesOf(request),
      assignment: NOTHING,
      isNew: true,
      joining: null,
      syncing: null,
    };
    return member;
  }

  #joinAgain(request: JoinRequest, answer: Answer<JoinResult>): void {
    const { memberId } = request;
    const member = this.#claimed(request);
    if (typeof member === 'string') {
      answer({ problem: member, memberId });
      return;
    }
    member.clientAddress = request.clientAddress;
    const group = { ...this.#now, state: this.#state, leaderId: this.#members.leaderId };
    if (keepsGeneration(member, request, group)) {
      answer(joinedAs(this.#members, this.#now, member));
      return;
    }
    this.#members.setWishes(member, wishesOf(request));
    member.joining?.({ problem: 'REBALANCING', memberId }); // an earlier request of the same member
    member.joining = answer;
    this.#rebalance();
  }

  /** A static member has started again. It keeps its share, unless the others are joining. */
  #comeBack(
    earlierId: string,
    memberId: string,
    request: JoinRequest,
    answer: Answer<JoinResult>,
  ): void {
    const earlier = assertDefined(this.#members.get(earlierId), 'A static member must be known');
    const { leaderId } = this.#members;
    refuse(earlier, 'FENCED_INSTANCE');
    const member = this.#memberOf(memberId, request);
    member.assignment = earlier.assignment;
    member.isNew = earlier.isNew;
    this.#members.replace(earlier, member);
    this.#options.onChange();
    member.session.set(member.isNew ? NEW_MEMBER_MS_MAX : member.wishes.sessionTimeoutMs);
    if (this.#unsynced.delete(earlierId)) this.#unsynced.add(memberId);
    if (this.#state === 'Stable' && this.#members.chooseProtocol() === this.#now.protocol) {
      const joined = joinedAs(this.#members, this.#now, member);
      const isAssigned = leaderId === earlierId;
      if (request.knowsAssigned) answer({ ...joined, isAssigned });
      // Otherwise it would share out the partitions again.
      else answer({ ...joined, leaderId, members: [] });
      return;
    }
    member.joining = answer;
    this.#rebalance();
  }

  /** All members have to join again. */
  #rebalance(): void {
    if (this.#state === 'PreparingRebalance') {
      this.#completeIfAllJoined();
      return;
    }
    for (const member of this.#members.all()) {
      if (this.#state === 'CompletingRebalance') this.#members.assign(member);
      if (member.syncing === null) continue;
      this.#isAlive(member); // it could send no heartbeats while it waited
      member.syncing({ problem: 'REBALANCING' });
      member.syncing = null;
    }
    this.#unsynced.clear();
    this.#syncEnd.clear();
    const isFirst = this.#state === 'Empty';
    this.#enter('PreparingRebalance');
    if (isFirst) {
      this.#isGrowing = false;
      this.#gatherMs = Math.max(0, this.#members.rebalanceTimeoutMs - GATHER_MS);
      this.#joinEnd.set(GATHER_MS);
    } else {
      this.#joinEnd.set(this.#members.rebalanceTimeoutMs);
      this.#completeIfAllJoined();
    }
  }

  #enter(state: GroupState): void {
    this.#state = state;
    this.#options.onChange();
  }

  #completeIfAllJoined(): void {
    const isWaiting = this.#state === 'PreparingRebalance' && this.#gatherMs === null;
    if (isWaiting && this.#expected.size === 0 && this.#members.haveAllJoined) this.#complete();
  }

  #joinEnded(): void {
    if (!this.#isGrowing || this.#gatherMs === null || this.#gatherMs === 0) {
      this.#complete();
      return;
    }
    this.#isGrowing = false;
    const delayMs = Math.min(GATHER_MS, this.#gatherMs);
    this.#gatherMs -= delayMs;
    this.#joinEnd.set(delayMs);
  }

  /** Begins the next generation with those who have joined, and static members that are away. */
  #complete(): void {
    this.#joinEnd.clear();
    this.#gatherMs = null;
    for (const member of this.#members.all()) {
      if (member.joining === null && member.instanceId === null) this.#remove(member);
    }
    if (this.#members.size > 0 && !this.#members.electLeader()) {
      this.#joinEnd.set(this.#members.rebalanceTimeoutMs);
      return;
    }
    this.#now.generation += 1;
    this.#unsynced.clear();
    if (this.#members.size === 0) {
      this.#enter('Empty');
      this.#now.protocol = '';
      return;
    }
    this.#enter('CompletingRebalance');
    this.#now.protocol = this.#members.chooseProtocol();
    this.#syncEnd.set(this.#members.rebalanceTimeoutMs);
    for (const member of this.#members.all()) this.#begin(member);
  }

  #begin(member: Member): void {
    this.#unsynced.add(member.id);
    member.isNew = false;
    member.session.set(member.wishes.sessionTimeoutMs);
    member.joining?.(joinedAs(this.#members, this.#now, member));
    member.joining = null;
  }

  /** The answer comes once the leader has shared out the partitions. */
  sync(request: SyncRequest, answer: Answer<SyncResult>): void {
    const member = this.#ofThisGeneration(request);
    if (typeof member === 'string') {
      answer({ problem: member });
      return;
    }
    const problem = this.#syncProblem(request, member);
    if (problem !== null) {
      answer({ problem });
      return;
    }
    this.#unsynced.delete(member.id);
    member.syncing?.({ problem: 'REBALANCING' }); // an earlier request of the same member
    member.syncing = answer;
    const isLeader = member.id === this.#members.leaderId;
    if (this.#state === 'CompletingRebalance' && isLeader) this.#assign(request.assignments);
    else if (this.#state === 'Stable') this.#tellShare(member);
  }

  #syncProblem(request: SyncRequest, { id }: Member): GroupProblem | null {
    const { protocolType, protocol, assignments } = request;
    const isOther = (said: string | null, is: string): boolean => said !== null && said !== is;
    if (isOther(protocolType, this.#now.protocolType) || isOther(protocol, this.#now.protocol)) {
      return 'INCONSISTENT_PROTOCOL';
    }
    if (this.#state === 'PreparingRebalance') return 'REBALANCING';
    const isSharingOut = this.#state === 'CompletingRebalance' && id === this.#members.leaderId;
    const sharedBytes = [...assignments.values()].reduce((sum, { length }) => sum + length, 0);
    return isSharingOut && !this.#members.hasRoom(sharedBytes) ? 'FULL' : null;
  }

  #assign(assignments: SyncRequest['assignments']): void {
    this.#enter('Stable');
    for (const member of this.#members.all()) {
      this.#members.assign(member, assignments.get(member.id));
      this.#tellShare(member);
    }
  }

  #tellShare(member: Member): void {
    if (member.syncing === null) return;
    member.session.set(member.wishes.sessionTimeoutMs);
    member.syncing(shareOf(member, this.#now));
    member.syncing = null;
  }

  /** Those who never asked for their share are gone. */
  #syncEnded(): void {
    if (this.#unsynced.size === 0) return;
    for (const id of this.#unsynced) {
      const member = this.#members.get(id);
      if (member !== undefined) this.#members.remove(member);
    }
    this.#rebalance();
  }

  /** @returns null: the member belongs to the group, and has nothing to do. */
  heartbeat(claim: GenerationClaim): GroupProblem | null {
    const member = this.#ofThisGeneration(claim);
    if (typeof member === 'string') return member;
    this.#isAlive(member);
    return this.#state === 'PreparingRebalance' ? 'REBALANCING' : null;
  }

  /** Whether the member may say where the group goes on to read. */
  commitProblem(claim: GenerationClaim): GroupProblem | null {
    const member = this.#ofThisGeneration(claim);
    if (typeof member === 'string') return member;
    if (this.#state === 'CompletingRebalance') return 'REBALANCING';
    this.#isAlive(member);
    return null;
  }

  /** A new member has more time until its first generation. */
  #isAlive(member: Member): void {
    if (!member.isNew) member.session.set(member.wishes.sessionTimeoutMs);
  }

  /** @returns what was wrong with each of the names, in their order. */
  leave(claims: readonly MemberClaim[]): readonly (GroupProblem | null)[] {
    const problems = claims.map((claim) => this.#leave(claim));
    if (!problems.includes(null)) return problems;
    if (this.#state === 'PreparingRebalance') this.#completeIfAllJoined();
    else if (this.#state !== 'Empty') this.#rebalance();
    return problems;
  }

  #leave({ memberId, instanceId }: MemberClaim): GroupProblem | null {
    if (this.#forgetExpected(memberId)) return null;
    // An administrator may name a static member by its instance alone.
    const known =
      memberId === '' && instanceId !== null ? this.#members.idOf(instanceId) : memberId;
    const member = this.#claimed({ memberId: known ?? '', instanceId });
    if (typeof member === 'string') return member;
    this.#remove(member);
    return null;
  }

  #remove(member: Member): void {
    refuse(member, 'UNKNOWN_MEMBER');
    this.#unsynced.delete(member.id);
    this.#members.remove(member);
    this.#options.onChange();
  }

  #sessionEnded(id: string): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    // Whoever waits for an answer cannot send heartbeats. Its time begins again with the answer.
    if (!member.isNew && (member.joining !== null || member.syncing !== null)) return;
    this.#remove(member);
    this.#rebalance();
  }

  #claimed({ memberId, instanceId }: MemberClaim): Member | GroupProblem {
    if (instanceId !== null) {
      const present = this.#members.idOf(instanceId);
      if (present !== undefined && present !== memberId) return 'FENCED_INSTANCE';
      if (present === undefined) return 'UNKNOWN_MEMBER';
    }
    return this.#members.get(memberId) ?? 'UNKNOWN_MEMBER';
  }

  #ofThisGeneration(claim: GenerationClaim): Member | GroupProblem {
    const member = this.#claimed(claim);
    if (typeof member === 'string') return member;
    member.clientAddress = claim.clientAddress ?? member.clientAddress;
    return claim.generation === this.#now.generation ? member : 'ILLEGAL_GENERATION';
  }

  /** Another node coordinates the group. Waiting members are sent there. */
  close(): void {
    this.#joinEnd.clear();
    this.#syncEnd.clear();
    for (const id of [...this.#expected.keys()]) this.#forgetExpected(id);
    for (const member of this.#members.all()) {
      refuse(member, 'NOT_COORDINATOR');
      this.#members.remove(member);
    }
  }
}

function offeredBytes({ protocols, instanceId }: JoinRequest): number {
  return bytesOf(protocols) + (instanceId?.length ?? 0);
}
