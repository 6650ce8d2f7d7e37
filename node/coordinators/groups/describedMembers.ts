/** Describes a group's members from any node, whichever protocol they use. */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { GroupMember } from '../../../protocol/client/describeGroup.ts';
import type { MemberPartitions } from '../../../protocol/client/joinGroup.ts';
import { GROUP_MEMBERS } from '../../../protocol/peer/groups.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { Router } from '../../log/router.ts';
import type { DescribedMember } from './group.ts';
import type { GroupCoordinator } from './groupCoordinator.ts';
import { assignedPartitions } from './membership.ts';
import { quoted } from '../../../base/text/quoting.ts';
import { groupTypeOf } from './groupType.ts';

type Context = ServerContext<'rpc'>;

/** How long the coordinator may take to respond. */
const REQUEST_TIMEOUT_MS = 1000;

export class DescribedMembers {
  readonly #context: Context;
  readonly #router: Router;

  /** Registers the peer request handler. */
  constructor(context: Context, router: Router, coordinator: GroupCoordinator) {
    this.#context = context;
    this.#router = router;
    context.rpc.handle(GROUP_MEMBERS, async ({ group }) => {
      if (coordinator.describe(group) === null) await coordinator.load(group);
      const loaded = coordinator.describe(group);
      if (loaded === null && router.metadata.groupMembers.has(group)) throw membersUnknown(group);
      return { members: (loaded?.members ?? []).map(describe) };
    });
  }

  /** undefined while the coordinator does not respond. */
  async of(group: string): Promise<readonly GroupMember[] | undefined> {
    const coordinator = this.#router.metadata.coordinators.get(group);
    if (coordinator === undefined) return [];
    const address = this.#router.addressOf(coordinator.nodeId);
    if (address === null) return undefined;
    try {
      const { rpc } = this.#context;
      return (await rpc.call(address, GROUP_MEMBERS, { group }, REQUEST_TIMEOUT_MS)).members;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return undefined;
    }
  }

  /**
   * Resolves only if both the coordinator and the metadata know of no member.
   * @throws {WalrusError} INVALID_CONFIG if the group may be in use; NOT_LEADER if that is unknown.
   */
  async checkEmpty(group: string): Promise<void> {
    const members = await this.of(group);
    const { metadata } = this.#router;
    if (groupTypeOf(metadata, group) === 'share')
      throw notEmpty(
        group,
        'is a queue, whose workers need not join it: see `walrus queue delete`',
      );
    if (members === undefined) throw membersUnknown(group);
    if (members.length > 0) throw notEmpty(group, 'has members: stop its consumers first');
    if (metadata.groupMembers.has(group)) throw membersUnknown(group);
  }

  /**
   * Resolves only if no member reads any of these topics. It would ignore an offset that somebody
   * else commits there, and either overwrite it or skip to it after a rebalance.
   * @throws {WalrusError} As `checkEmpty`.
   */
  async checkUnread(group: string, topics: ReadonlySet<string>): Promise<void> {
    if (!this.#router.metadata.groupMembers.has(group)) return;
    const members = await this.of(group);
    if (members === undefined) throw membersUnknown(group);
    const read = members.flatMap(({ reads }) => reads).find(({ topic }) => topics.has(topic));
    if (read !== undefined)
      throw notEmpty(group, `has members that read ${read.topic}: stop its consumers first`);
  }
}

function notEmpty(group: string, why: string): WalrusError {
  const details = { problem: 'NOT_EMPTY' };
  return new WalrusError('INVALID_CONFIG', `Group ${quoted(group)} ${why}`, { details });
}

function membersUnknown(group: string): WalrusError {
  const message = `Cannot tell whether group ${quoted(group)} has members: its coordinator is unavailable`;
  return new WalrusError('NOT_LEADER', message);
}

function describe(member: DescribedMember): GroupMember {
  const { memberId, clientId: clientName, clientAddress: address, assignment } = member;
  return { memberId, clientName, address, reads: readsOf(assignment) };
}

/** The assignments of non-consumers, such as Kafka Connect workers, are not partitions. */
export function readsOf(assignment: Uint8Array): MemberPartitions {
  try {
    return assignedPartitions(assignment);
  } catch (error) {
    if (!isWalrusError(error, 'MALFORMED')) throw error;
    return [];
  }
}
