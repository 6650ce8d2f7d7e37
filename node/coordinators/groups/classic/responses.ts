/** Builds the responses of a classic group. */
import { bytesEqual } from '../../../../base/binary/bytes.ts';
import type { GroupDescription, GroupProblem, GroupState } from '../group.ts';
import { metadataOf } from './members.ts';
import type { Member, Members } from './members.ts';
import type { JoinRequest, Joined, MemberSubscription, SyncResult } from './messages.ts';

const NO_BYTES: Uint8Array = new Uint8Array(0);

/** What all members of a generation have agreed on. */
export interface Generation {
  generation: number;
  protocolType: string;
  protocol: string;
}

/** The successful JoinGroup response. */
export function joinResponse(members: Members, current: Generation, member: Member): Joined {
  const { leaderId } = members;
  const listed = leaderId === member.id ? members.all() : [];
  return {
    problem: null,
    ...current,
    memberId: member.id,
    leaderId,
    isAssigned: false,
    members: listed.map((each) => ({
      memberId: each.id,
      instanceId: each.instanceId,
      metadata: metadataOf(each, current.protocol) ?? NO_BYTES,
    })),
  };
}

/** The successful SyncGroup response. */
export function syncResponse(
  { assignment }: Member,
  { protocolType, protocol }: Generation,
): SyncResult {
  return { problem: null, protocolType, protocol, assignment };
}

/** Fails a member's pending requests. */
export function rejectPending(member: Member, problem: GroupProblem): void {
  member.joining?.({ problem, memberId: problem === 'UNKNOWN_MEMBER' ? '' : member.id });
  member.joining = null;
  member.syncing?.({ problem });
  member.syncing = null;
}

export function subscriptionOf(request: MemberSubscription): MemberSubscription {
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
    return group.state === 'CompletingRebalance' && isSame(member.subscription, request);
  }
  const metadata = metadataOf(member, group.protocol) ?? NO_BYTES;
  if (request.isReconnect?.(metadata, member.assignment) === true) return true;
  // A leader joins again to change the assignment.
  return member.id !== group.leaderId && isSame(member.subscription, request);
}

/** Whether a member's protocols and their metadata are unchanged. */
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
      metadata: metadataOf(member, protocol) ?? NO_BYTES,
      assignment: member.assignment,
    })),
  };
}
