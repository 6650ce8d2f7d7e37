/** The members of a classic group, with their leader, common protocols and memory use. */
import { assertDefined } from '../../../../base/assert.ts';
import type { Deadline } from './deadline.ts';
import type { GroupMemory } from '../group.ts';
import type { GroupProtocol, JoinResult, MemberSubscription, SyncResult } from './messages.ts';

const NO_BYTES: Uint8Array = new Uint8Array(0);
/** The fixed memory overhead of a member. */
const MEMBER_BYTES = 1024;
/** The memory for the members of all groups of one node. */
export const MEMORY_BYTES_MAX = 64 * 1024 * 1024;

export interface Member {
  readonly id: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  /** Of its latest request. */
  clientAddress: string;
  /** Expires after the session timeout. */
  readonly session: Deadline;
  subscription: MemberSubscription;
  assignment: Uint8Array;
  /** It has not been part of a generation yet. */
  isNew: boolean;
  /** Completes its pending JoinGroup. */
  joining: ((response: JoinResult) => void) | null;
  /** Completes its pending SyncGroup. */
  syncing: ((response: SyncResult) => void) | null;
}

export class Members {
  readonly #memory: GroupMemory;
  /** In join order. */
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

  /** The longest rebalance timeout of any member. */
  get rebalanceTimeoutMs(): number {
    return Math.max(0, ...this.all().map(({ subscription }) => subscription.rebalanceTimeoutMs));
  }

  get haveAllJoined(): boolean {
    return this.all().every(({ joining }) => joining !== null);
  }

  /** Whether the memory limit allows this growth. Shrinking is always allowed. */
  hasCapacity(moreBytes: number): boolean {
    return moreBytes <= 0 || this.#memory.usedBytes + moreBytes <= MEMORY_BYTES_MAX;
  }

  all(): readonly Member[] {
    return [...this.#byId.values()];
  }

  get(id: string): Member | undefined {
    return this.#byId.get(id);
  }

  /** The current member id of a static member. */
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

  /** Replaces a member. The new one inherits the leadership. */
  replace(old: Member, member: Member): void {
    const isLeader = this.#leaderId === old.id;
    this.remove(old);
    this.add(member);
    if (isLeader) this.#leaderId = member.id;
  }

  setSubscription(member: Member, subscription: MemberSubscription): void {
    this.#memory.usedBytes -= sizeOf(member);
    member.subscription = subscription;
    this.#memory.usedBytes += sizeOf(member);
  }

  assign(member: Member, assignment = NO_BYTES): void {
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

  /** Whether every member supports one of these protocols. */
  supportsAny(protocols: readonly GroupProtocol[]): boolean {
    return protocols.some(({ name }) => this.#allSupport(name));
  }

  #allSupport(name: string): boolean {
    return this.all().every((member) => metadataOf(member, name) !== undefined);
  }

  /** Each member votes for its preferred protocol among those that all support. */
  chooseProtocol(): string {
    const [member] = this.#byId.values();
    const names = member?.subscription.protocols.map(({ name }) => name) ?? [];
    const shared = new Set(names.filter((name) => this.#allSupport(name)));
    const votes = new Map<string, number>();
    for (const { subscription } of this.#byId.values()) {
      const choice = subscription.protocols.find(({ name }) => shared.has(name))?.name;
      const name = assertDefined(choice, 'All members must know one protocol');
      votes.set(name, (votes.get(name) ?? 0) + 1);
    }
    const [first] = [...votes].sort(([, a], [, b]) => b - a);
    return assertDefined(first, 'A group that votes must have members')[0];
  }
}

/** A member's metadata for a protocol. */
export function metadataOf({ subscription }: Member, protocol: string): Uint8Array | undefined {
  return subscription.protocols.find(({ name }) => name === protocol)?.metadata;
}

/** The size of a member's protocol list. */
export function bytesOf(protocols: readonly GroupProtocol[]): number {
  return protocols.reduce((sum, { name, metadata }) => sum + name.length + metadata.length, 0);
}

function sizeOf({ id, instanceId, clientId, subscription, assignment }: Member): number {
  const length = id.length + clientId.length + (instanceId?.length ?? 0);
  return MEMBER_BYTES + length + bytesOf(subscription.protocols) + assignment.length;
}
