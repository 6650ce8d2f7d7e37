/**
 * What the members of a group and its coordinator tell each other, in any protocol. The members
 * themselves share out the partitions: to the coordinator, what they offer and assign are bytes.
 */

/** A way to share out partitions that a member knows, and what the member says about itself. */
export interface GroupProtocol {
  readonly name: string;
  readonly metadata: Uint8Array;
}

/** Why a coordinator refuses a request. */
export type GroupProblem =
  /** The member has been removed, or was never there. It has to join as a new one. */
  | 'UNKNOWN_MEMBER'
  /** The member has to join again with the id that the answer names. */
  | 'MEMBER_ID_REQUIRED'
  /** Another member has joined with the same instance id. */
  | 'FENCED_INSTANCE'
  | 'ILLEGAL_GENERATION'
  /** The member has to join again. */
  | 'REBALANCING'
  /** The members have no common way to share out partitions. */
  | 'INCONSISTENT_PROTOCOL'
  | 'FULL'
  /** The group has another coordinator now. */
  | 'NOT_COORDINATOR';

/** How a request names the member that it comes from. */
export interface MemberClaim {
  /** '' for a member that has none yet. */
  readonly memberId: string;
  /** Of a static member: it keeps its share when it comes back within its session time-out. */
  readonly instanceId: string | null;
  /** Of the connection that the request came on. */
  readonly clientAddress?: string;
}

/** The same in a certain generation; -1 for none. */
export interface GenerationClaim extends MemberClaim {
  readonly generation: number;
}

export interface MemberSubscription {
  /** How long the member may be silent. */
  readonly sessionTimeoutMs: number;
  /** How long the others wait for this member when all have to join again. */
  readonly rebalanceTimeoutMs: number;
  /** The preferred one comes first. */
  readonly protocols: readonly GroupProtocol[];
}

export interface JoinRequest extends MemberClaim, MemberSubscription {
  /** For people. */
  readonly clientId: string;
  readonly clientAddress: string;
  /** Such as `consumer`: all members have the same. */
  readonly protocolType: string;
  /** Whether a new member first gets an id, with which it joins again. */
  readonly isIdGivenFirst: boolean;
  /** Whether the leader understands that the partitions are shared out already. */
  readonly knowsAssigned: boolean;
  /** Whether a member of a stable group only reconnects, given what it last sent and received. */
  readonly isReconnect?: (metadata: Uint8Array, assignment: Uint8Array) => boolean;
}

export interface JoinedMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly metadata: Uint8Array;
}

/** The member belongs to this generation. */
export interface Joined {
  readonly problem: null;
  readonly memberId: string;
  readonly generation: number;
  readonly protocolType: string;
  readonly protocol: string;
  /** Who shares out the partitions. */
  readonly leaderId: string;
  /** All members, for the leader only. */
  readonly members: readonly JoinedMember[];
  /** The partitions are shared out already. */
  readonly isAssigned: boolean;
}

export interface JoinRejection {
  readonly problem: GroupProblem;
  readonly memberId: string;
}

export type JoinResult = Joined | JoinRejection;

export interface SyncRequest extends GenerationClaim {
  /** null: not said. */
  readonly protocolType: string | null;
  readonly protocol: string | null;
  /** From the leader: who gets what. */
  readonly assignments: ReadonlyMap<string, Uint8Array>;
}

export type SyncResult =
  | { readonly problem: GroupProblem }
  | {
      readonly problem: null;
      readonly protocolType: string;
      readonly protocol: string;
      readonly assignment: Uint8Array;
    };

export type GroupState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable';

export interface DescribedMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly clientAddress: string;
  readonly metadata: Uint8Array;
  readonly assignment: Uint8Array;
}

export interface GroupDescription {
  readonly state: GroupState;
  /** '' when nobody has joined yet. */
  readonly protocolType: string;
  /** '' while it is open. */
  readonly protocol: string;
  readonly members: readonly DescribedMember[];
}
