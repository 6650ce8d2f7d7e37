/** The members of one group: who they are, who leads, and what all of them know. */
import { assertDefined } from '../../../../base/assert.ts';
import type { Deadline } from './deadline.ts';
import type { GroupProtocol, JoinResult, MemberSubscription, SyncResult } from '../types.ts';

const NOTHING: Uint8Array = new Uint8Array(0);
/** What a member takes in addition to its own bytes. */
const MEMBER_BYTES = 1024;
/** The memory for the members of all groups of one node. */
const MEMORY_BYTES_MAX = 64 * 1024 * 1024;

export interface Member {
  readonly id: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  /** Of its latest request. */
  clientAddress: string;
  /** Ends when the member has been silent for too long. */
  readonly session: Deadline;
  wishes: MemberSubscription;
  assignment: Uint8Array;
  /** It has not been part of a generation yet. */
  isNew: boolean;
  /** Answers the member, which waits for the others to join. */
  joining: ((answer: JoinResult) => void) | null;
  /** Answers the member, which waits for its share. */
  syncing: ((answer: SyncResult) => void) | null;
}

/** The memory of all groups that a node coordinates. */
export interface GroupMemory {
  usedBytes: number;
}

export class Members {
  readonly #memory: GroupMemory;
  /** In the order in which they came. */
  readonly #byId = new Map<string, Member>();
  readonly #idsByInstance = new Map<string, string>();
  #leaderId: string | null = null;

  constructor(memory: GroupMemory) {
    this.#memory = memory;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** '' when there is none. */
  get leaderId(): string {
    return this.#leaderId ?? '';
  }

  /** As long as the most patient member asks for. */
  get rebalanceTimeoutMs(): number {
    return Math.max(0, ...this.all().map(({ wishes }) => wishes.rebalanceTimeoutMs));
  }

  get haveAllJoined(): boolean {
    return this.all().every(({ joining }) => joining !== null);
  }

  /** Whether there is memory for more. What takes less than before always has room. */
  hasRoom(moreBytes: number): boolean {
    return moreBytes <= 0 || this.#memory.usedBytes + moreBytes <= MEMORY_BYTES_MAX;
  }

  all(): readonly Member[] {
    return [...this.#byId.values()];
  }

  get(id: string): Member | undefined {
    return this.#byId.get(id);
  }

  /** The present id of a static member. */
  idOf(instanceId: string): string | undefined {
    return this.#idsByInstance.get(instanceId);
  }

  add(member: Member): void {
    this.#byId.set(member.id, member);
    this.#memory.usedBytes += sizeOf(member);
    if (member.instanceId !== null) this.#idsByInstance.set(member.instanceId, member.id);
    this.#leaderId ??= member.id;
  }

  remove(member: Member): void {
    member.session.clear();
    if (!this.#byId.delete(member.id)) return;
    this.#memory.usedBytes -= sizeOf(member);
    if (member.instanceId !== null) this.#idsByInstance.delete(member.instanceId);
    if (this.#leaderId === member.id) this.#leaderId = this.all()[0]?.id ?? null;
  }

  setLeader(id: string): void {
    if (this.#byId.has(id)) this.#leaderId = id;
  }

  /** The new member takes over what the old one was and had. */
  replace(old: Member, member: Member): void {
    const isLeader = this.#leaderId === old.id;
    this.remove(old);
    this.add(member);
    if (isLeader) this.#leaderId = member.id;
  }

  setWishes(member: Member, wishes: MemberSubscription): void {
    this.#memory.usedBytes -= sizeOf(member);
    member.wishes = wishes;
    this.#memory.usedBytes += sizeOf(member);
  }

  assign(member: Member, assignment = NOTHING): void {
    this.#memory.usedBytes += assignment.length - member.assignment.length;
    member.assignment = assignment;
  }

  /** A leader that has not joined again is replaced. @returns false if nobody has joined. */
  electLeader(): boolean {
    if ((this.get(this.leaderId)?.joining ?? null) !== null) return true;
    const joined = this.all().find(({ joining }) => joining !== null);
    if (joined === undefined) return false;
    this.#leaderId = joined.id;
    return true;
  }

  /** Whether one of these is known to every member. */
  isOneShared(protocols: readonly GroupProtocol[]): boolean {
    return protocols.some(({ name }) => this.#isShared(name));
  }

  #isShared(name: string): boolean {
    return this.all().every((member) => metadataOf(member, name) !== undefined);
  }

  /** Each member votes for the first that all know; the most votes win. */
  chooseProtocol(): string {
    const [member] = this.#byId.values();
    const names = member?.wishes.protocols.map(({ name }) => name) ?? [];
    const shared = new Set(names.filter((name) => this.#isShared(name)));
    const votes = new Map<string, number>();
    for (const { wishes } of this.#byId.values()) {
      const choice = wishes.protocols.find(({ name }) => shared.has(name))?.name;
      const name = assertDefined(choice, 'All members must know one protocol');
      votes.set(name, (votes.get(name) ?? 0) + 1);
    }
    const [first] = [...votes].sort(([, a], [, b]) => b - a);
    return assertDefined(first, 'A group that votes must have members')[0];
  }
}

/** What a member says about itself under a protocol. */
export function metadataOf({ wishes }: Member, protocol: string): Uint8Array | undefined {
  return wishes.protocols.find(({ name }) => name === protocol)?.metadata;
}

/** The size of what a member offers. */
export function bytesOf(protocols: readonly GroupProtocol[]): number {
  return protocols.reduce((sum, { name, metadata }) => sum + name.length + metadata.length, 0);
}

function sizeOf({ id, instanceId, clientId, wishes, assignment }: Member): number {
  const length = id.length + clientId.length + (instanceId?.length ?? 0);
  return MEMBER_BYTES + length + bytesOf(wishes.protocols) + assignment.length;
}
