/** Taking part in a group, and committing offsets. */
import type { WalrusError } from '../../base/errors.ts';
import type {
  CommitPositionsRequest,
  CommitPositionsResponse,
} from '../../protocol/client/commitPositions.ts';
import type { HeartbeatRequest, HeartbeatResponse } from '../../protocol/client/heartbeat.ts';
import type { JoinGroupRequest, JoinGroupResponse } from '../../protocol/client/joinGroup.ts';
import type { HeartbeatResult, MemberHeartbeat } from '../coordinators/groups/assigned/member.ts';
import type {
  JoinRequest,
  JoinResult,
  SyncRequest,
  SyncResult,
} from '../coordinators/groups/classic/messages.ts';
import type { GenerationClaim, GroupProblem, MemberClaim } from '../coordinators/groups/group.ts';
import { asWalrusError } from '../log/append/appender.ts';
import type { Router } from '../log/router.ts';
import type { Needs } from '../security/authorizer.ts';
import { onGroup, onTopic, onTopics } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import type { OffsetToCommit } from '../state/commands.ts';
import { maxOffsetMetadataAt } from '../state/limits.ts';
import { Service } from './service.ts';

/** Why one offset was not committed; null if it was. */
export type OffsetFailure =
  | WalrusError
  | GroupProblem
  | 'OFFSET_INVALID'
  | 'METADATA_TOO_LARGE'
  | null;

/** What Read on one group allows in the classic protocol, where a client assigns partitions. */
export interface ClassicMembership {
  join(request: JoinRequest): Promise<JoinResult>;
  sync(request: SyncRequest): Promise<SyncResult>;
  heartbeat(claim: GenerationClaim): Promise<GroupProblem | null>;
  leave(claims: readonly MemberClaim[]): Promise<readonly (GroupProblem | null)[]>;
  /** Commits the offsets that are valid and in topics that the principal may read. */
  commit(
    claim: GenerationClaim,
    offsets: readonly OffsetToCommit[],
  ): Promise<readonly OffsetFailure[]>;
}

export class MemberService extends Service {
  /** Joins a group whose partitions the coordinator assigns. */
  async join(principal: Principal, request: JoinGroupRequest): Promise<JoinGroupResponse> {
    this.guard.authorize(principal, 'JoinGroup', toConsume(request.group, request.topics));
    return await this.backend.membership.join(request, principal.caller.address);
  }

  async heartbeat(principal: Principal, request: HeartbeatRequest): Promise<HeartbeatResponse> {
    this.guard.authorize(principal, 'Heartbeat', toConsume(request.group, request.offsets));
    return await this.backend.membership.heartbeat(request, principal.caller.address);
  }

  async leave(principal: Principal, group: string, memberId: string): Promise<void> {
    this.guard.authorize(principal, 'LeaveGroup', [onGroup('Read', group)]);
    await this.backend.membership.leave(group, memberId);
  }

  /** Commits all offsets or none, without membership, in topics that no member reads. */
  async commit(
    principal: Principal,
    request: CommitPositionsRequest,
  ): Promise<CommitPositionsResponse> {
    this.guard.authorize(principal, 'CommitPositions', toConsume(request.group, request.offsets));
    const topics = new Set(request.offsets.map(({ topic }) => topic));
    if (request.isGroupStart !== true || request.unchangedSince === undefined)
      await this.backend.describedMembers.checkUnread(request.group, topics);
    return await this.backend.committed.commit(request);
  }

  /** Opens a consumer or share group for a heartbeat that subscribes to these topics. */
  assigned(
    principal: Principal,
    group: string,
    topics: readonly string[],
  ): (request: MemberHeartbeat) => Promise<HeartbeatResult> {
    this.guard.authorize(principal, 'Heartbeat', [onGroup('Read', group)]);
    this.guard.authorize(
      principal,
      'Heartbeat',
      topics.map((name) => onTopic('Describe', name)),
    );
    const mayDescribe = (topic: string): boolean =>
      this.guard.permits(principal, onTopic('Describe', topic));
    return (request) => this.backend.coordinator.memberHeartbeat(group, request, mayDescribe);
  }

  classic(principal: Principal, group: string): ClassicMembership {
    this.guard.authorize(principal, 'CommitPositions', [onGroup('Read', group)]);
    const { coordinator, router } = this.backend;
    return {
      join: (request) => coordinator.join(group, request),
      sync: (request) => coordinator.sync(group, request),
      heartbeat: (claim) => coordinator.heartbeat(group, claim),
      leave: (claims) => coordinator.leave(group, claims),
      commit: (claim, offsets) => {
        const denialOf = (topic: string): WalrusError | null =>
          this.guard.denial(principal, 'CommitPositions', [onTopic('Read', topic)]);
        return commitValid({ router, denialOf }, offsets, (valid) =>
          coordinator.commit(group, claim, valid),
        );
      },
    };
  }
}

/** Commits the offsets that are valid and in readable topics. @returns the outcome of each. */
export async function commitValid<Offset extends OffsetToCommit>(
  {
    router,
    denialOf,
  }: { readonly router: Router; readonly denialOf: (topic: string) => WalrusError | null },
  offsets: readonly Offset[],
  commit: (valid: readonly Offset[]) => Promise<GroupProblem | null>,
): Promise<readonly OffsetFailure[]> {
  const unreadable = await Promise.all(
    offsets.map(
      async (each) =>
        denialOf(each.topic) ?? (await router.findPartition(each).then(() => null, asWalrusError)),
    ),
  );
  if (!unreadable.includes(null)) return unreadable;
  const invalid = offsets.map((each) => whyInvalid(each, maxOffsetMetadataAt(router.metadata)));
  const valid = offsets.filter((_, index) => (unreadable[index] ?? invalid[index]) === null);
  const outcome = await commit(valid).catch(asWalrusError);
  // As in Kafka, an error about the member takes precedence over one about a value.
  return invalid.map((problem, index) => unreadable[index] ?? outcome ?? problem);
}

function toConsume(group: string, partitions: readonly { readonly topic: string }[]): Needs {
  return [onGroup('Read', group), ...onTopics('Read', partitions)];
}

function whyInvalid({ offset, text }: OffsetToCommit, lengthMax: number): OffsetFailure {
  if (!Number.isSafeInteger(offset)) return 'OFFSET_INVALID';
  return text.length > lengthMax ? 'METADATA_TOO_LARGE' : null;
}
