/**
 * A group on its coordinator, for one epoch. It stores each change of the members in the metadata,
 * one command at a time. If a command fails, its outcome may be unknown, so the group closes: the
 * next epoch fences that command and continues from whatever is stored.
 */
import { isWalrusError } from '../../../base/errors.ts';
import { GROUP_INITIAL_DELAY_MS } from '../../../base/cluster/limits.ts';
import type { LogIndex } from '../../../base/units.ts';
import type { CommandOf } from '../../state/commands.ts';
import { groupRecordOf } from '../../state/groupQueries.ts';
import { MAX_COMMAND_PAYLOAD_BYTES } from '../../state/limits.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { AssignedGroup, type AssignedGroupOptions } from './assigned/assignedGroup.ts';
import { toConsumerGroup } from './assigned/conversion.ts';
import type { Group, GroupMemory, StoredGroup } from './group.ts';
import { type GroupType, groupTypeOf } from './groupType.ts';
import { restoreGroup } from './restoreGroup.ts';

/** Truncates the client id in a member id, and the protocol type of an empty group. */
const LABEL_LENGTH_MAX = 200;

export interface CoordinatedGroupOptions {
  readonly context: ServerContext<'metadata'>;
  readonly name: string;
  readonly epoch: LogIndex;
  readonly memory: GroupMemory;
  readonly onClosed: () => void;
}

export class CoordinatedGroup {
  readonly #options: CoordinatedGroupOptions;
  readonly #groupOptions: AssignedGroupOptions;
  #group: Group;
  readonly epoch: LogIndex;
  /** When it was last seen with members. */
  usedMs: number;
  /** Resolves after the last queued command. */
  #storing = Promise.resolve();
  /** Whether that command has yet to read the members. */
  #isPlanned = false;
  #isClosed = false;
  #hasWarned = false;

  /** Restores the group from the metadata, which must have applied the epoch. */
  constructor(options: CoordinatedGroupOptions) {
    this.#options = options;
    const { context, name, epoch, memory } = options;
    const { clock, quotas } = context;
    this.epoch = epoch;
    this.usedMs = clock.monotonicMs();
    let idCount = 0;
    const metadata = context.metadata.state;
    const members = metadata.groupMembers.get(name) ?? null;
    const stored = { ...groupRecordOf(metadata, name), members };
    this.#groupOptions = {
      name,
      metadata,
      clock,
      initialDelayMs: context.limits.groupInitialDelayMs ?? GROUP_INITIAL_DELAY_MS,
      memory,
      newMemberId: (prefix) => `${label(prefix)}-${epoch}-${(idCount += 1)}`,
      onChange: () => this.store(),
      isThrottled: (address) => quotas.isThrottled(address),
    };
    this.#group = restoreGroup(groupTypeOf(metadata, name), stored, this.#groupOptions);
    if (members !== null && this.group.isEmpty) this.store();
  }

  get group(): Group {
    return this.#group;
  }

  /** Changes the type of the group before a request, as far as its members and state allow. */
  adapt(joinsAs: GroupType | undefined): void {
    const group = this.#group;
    const { metadata } = this.#groupOptions;
    if (group.isEmpty) {
      if (joinsAs !== undefined) this.#become(joinsAs);
    } else if (group instanceof AssignedGroup) {
      if (joinsAs !== 'consumer') this.#convert('classic', group.asClassic());
    } else if (joinsAs === 'consumer') {
      this.#convert('consumer', toConsumerGroup(metadata, group.stored()));
    }
  }

  /** Members that wait for a response look for the coordinator again, and repeat their request. */
  #convert(type: GroupType, stored: StoredGroup | null): void {
    if (stored === null) return;
    this.#group.stop();
    this.#group = restoreGroup(type, stored, this.#groupOptions);
    this.store();
  }

  #become(type: GroupType): void {
    const { metadata, name } = this.#groupOptions;
    const isAllowed = type === 'share' ? !metadata.groups.has(name) : !metadata.shares.has(name);
    const next = isAllowed ? type : groupTypeOf(metadata, name);
    if (next === this.#group.type) return;
    const { generation } = this.#group.stored();
    this.#group.stop();
    this.#group = restoreGroup(
      next,
      { generation, protocolType: '', members: null },
      this.#groupOptions,
    );
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Resolves once all changes so far are stored, or the group has closed. */
  get whenStored(): Promise<void> {
    return this.#storing;
  }

  /** Stores the members after this turn. */
  store(): void {
    const { context } = this.#options;
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#storing = this.#storing
      .then(() => this.#propose())
      .catch((error: unknown) => {
        if (!isWalrusError(error)) context.onBug(error);
        this.close();
      });
  }

  async #propose(): Promise<void> {
    this.#isPlanned = false;
    if (this.#isClosed) return;
    const { context, name: group } = this.#options;
    const { metadata } = context;
    const result = await metadata.propose(this.#command());
    if (!result.ok) this.close();
    else if (metadata.state.groupMembers.get(group)?.length === 0 && !this.#hasWarned) {
      this.#hasWarned = true;
      const what = 'the members of a group do not fit into the metadata';
      context.logger.log('warn', `${what}: it will rebalance if its coordinator changes`, {
        group,
      });
    }
  }

  #command(): CommandOf<'StoreMembers'> {
    const { context, name: group, epoch } = this.#options;
    const { generation, protocolType, members } = this.group.stored();
    return {
      type: 'StoreMembers',
      group,
      epoch,
      unchangedSince: context.metadata.state.lastApplied,
      protocolType: label(protocolType),
      generation,
      members: (members?.length ?? 0) > MAX_COMMAND_PAYLOAD_BYTES ? new Uint8Array(0) : members,
    };
  }

  /** Makes waiting members rediscover the coordinator. The stored state remains. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.group.stop();
    this.#options.onClosed();
  }
}

function label(text: string): string {
  return text.slice(0, LABEL_LENGTH_MAX).toWellFormed();
}
