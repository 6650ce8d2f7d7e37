/** What a group tells its members. */
import { bytesEqual } from '../../../../base/bytes.ts';
import { metadataOf } from './members.ts';
import type { Member, Members } from './members.ts';
import type {
  GroupDescription,
  GroupProblem,
  GroupState,
  JoinRequest,
  Joined,
  MemberSubscription,
  SyncResult,
} from '../types.ts';

const NOTHING: Uint8Array = new Uint8Array(0);

/** What all members of a generation have agreed on. */
export interface Generation {
  generation: number;
  protocolType: string;
  protocol: string;
}

/** Tells a member that it belongs to this generation. */
export function joinedAs(members: Members, now: Generation, member: Member): Joined {
  const { leaderId } = members;
  const told = leaderId === member.id ? members.all() : [];
  return {
    ...{ problem: null, ...now, memberId: member.id, leaderId, isAssigned: false },
    members: told.map((each) => ({
      memberId: each.id,
      instanceId: each.instanceId,
      metadata: metadataOf(each, now.protocol) ?? NOTHING,
    })),
  };
}

/** Tells a member what is its share. */
export function shareOf(
  { assignment }: Member,
  { protocolType, protocol }: Generation,
): SyncResult {
  return { problem: null, protocolType, protocol, assignment };
}

/** Answers whatever the member waits for. */
export function refuse(member: Member, problem: GroupProblem): void {
  member.joining?.({ problem, memberId: problem === 'UNKNOWN_MEMBER' ? '' : member.id });
  member.joining = null;
  member.syncing?.({ problem });
  member.syncing = null;
}

export function wishesOf(request: MemberSubscription): MemberSubscription {
  const { sessionTimeoutMs, rebalanceTimeoutMs, protocols } = request;
  return { sessionTimeoutMs, rebalanceTimeoutMs, protocols };
}

/** Whether a known member that joins again can stay in the current generation. */
export function keepsGeneration(
  member: Member,
  request: JoinRequest,
  group: { readonly state: GroupState; readonly protocol: string; readonly leaderId: string },
): boolean {
  if (group.state !== 'Stable') {
    return group.state === 'CompletingRebalance' && isSame(member.wishes, request);
  }
  const metadata = metadataOf(member, group.protocol) ?? NOTHING;
  if (request.isReconnect?.(metadata, member.assignment) === true) return true;
  // A leader joins again to change the assignment.
  return member.id !== group.leaderId && isSame(member.wishes, request);
}

/** Whether a member still offers the same. */
function isSame({ protocols }: MemberSubscription, other: MemberSubscription): boolean {
  return (
    protocols.length === other.protocols.length &&
    protocols.every(({ name, metadata }, index) => {
      const wanted = other.protocols[index];
      return name === wanted?.name && bytesEqual(metadata, wanted.metadata);
    })
  );
}

export function descriptionOf(
  members: Members,
  { protocolType, protocol }: Generation,
): Omit<GroupDescription, 'state'> {
  return {
    protocolType,
    protocol,
    members: members.all().map((member) => ({
      memberId: member.id,
      instanceId: member.instanceId,
      clientId: member.clientId,
      clientAddress: member.clientAddress,
      metadata: metadataOf(member, protocol) ?? NOTHING,
      assignment: member.assignment,
    })),
  };
}
