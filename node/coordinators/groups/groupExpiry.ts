/**
 * Deletes idle groups: those past the retention, if one is set, and the longest idle ones when a
 * commit meets a limit of the cluster. A group is idle while it has neither members nor commits.
 * Queues and group configs have no retention, but are evicted in the same way at their limits.
 */
import type { Timer } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { declareOwnPolicies } from '../../metadata/policyDeclaration.ts';
import {
  groupRecordOf,
  groupsWithState,
  hasGroup,
  isFullFor,
  isIdleSince,
} from '../../state/groupQueries.ts';
import { maxGroupsAt } from '../../state/limits.ts';
import { appliedPolicy } from '../../state/policies.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { countRedrivable, hasUnfinished } from '../../state/shares.ts';

type Context = ServerContext<'metadata' | 'self'>;

/** How often the metadata leader looks for idle groups. */
const PASS_MS = 60_000;
/** A group can be evicted only after this idle time: Kafka's default retention of offsets. */
const EVICTABLE_MS = 7 * 24 * 3_600_000;
/** How many groups one command deletes, and so one eviction. */
const BATCH_COUNT = 100;
/** The backoff after an eviction that found nothing, because each one scans all groups. */
const EVICTION_PAUSE_MS = 1000;

interface IdleGroup {
  readonly group: string;
  readonly idleMs: number;
}

export class GroupExpiry {
  readonly #context: Context;
  #timer: Timer | null = null;
  #evicting: Promise<void> | null = null;
  #nextEvictionMs = -Infinity;
  #nextQueueEvictionMs = -Infinity;

  constructor(context: Context) {
    this.#context = context;
    this.#declareRetention().catch(this.#onFailure);
    this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  /**
   * Evicts idle groups until this group can commit.
   * @returns whether it can.
   * @throws {WalrusError} The failure of a proposal.
   */
  async evictFor(group: string): Promise<boolean> {
    const { clock, metadata } = this.#context;
    while (isFullFor(metadata.state, group)) {
      if (clock.monotonicMs() < this.#nextEvictionMs) return false;
      this.#evicting ??= this.#evict().finally(() => (this.#evicting = null));
      await this.#evicting;
    }
    return true;
  }

  /**
   * Evicts some idle queues, after a limit has kept this group from starting or getting configs.
   * @returns whether any is gone.
   * @throws {WalrusError} The failure of a proposal.
   */
  async evictQueuesFor(group: string): Promise<boolean> {
    const { clock } = this.#context;
    if (clock.monotonicMs() < this.#nextQueueEvictionMs) return false;
    const metadata = this.#context.metadata.state;
    const { groups, groupConfigs, shares } = metadata;
    const lacksConfigs = groupConfigs.size >= maxGroupsAt(metadata) && !groupConfigs.has(group);
    const full = lacksConfigs ? groupConfigs : shares;
    const hasOpenJobs = (other: string): boolean =>
      shares.ofGroup(other).some((each) => hasUnfinished(each) || countRedrivable(each) > 0);
    const helps = (other: string): boolean =>
      other !== group && full.has(other) && !groups.has(other) && !hasOpenJobs(other);
    if (await this.#evictOldest(helps)) return true;
    this.#nextQueueEvictionMs = clock.monotonicMs() + EVICTION_PAUSE_MS;
    return false;
  }

  async #evictOldest(isWanted: (group: string) => boolean): Promise<boolean> {
    const oldest = this.#idleFor(EVICTABLE_MS, isWanted)
      .sort((a, b) => b.idleMs - a.idleMs)
      .slice(0, BATCH_COUNT);
    return (await this.#expire(oldest, 'limit')) > 0;
  }

  readonly #hasOffsets = (group: string): boolean => this.#context.metadata.state.groups.has(group);

  async #evict(): Promise<void> {
    if (await this.#evictOldest(this.#hasOffsets)) return;
    this.#nextEvictionMs = this.#context.clock.monotonicMs() + EVICTION_PAUSE_MS;
  }

  #schedule(): void {
    this.#timer = this.#context.clock.setTimer(PASS_MS, () => {
      this.#pass()
        .catch(this.#onFailure)
        .finally(() => {
          if (this.#timer !== null) this.#schedule();
        });
    });
  }

  readonly #onFailure = (error: unknown): void => {
    if (!isWalrusError(error)) this.#context.onBug(error); // otherwise, the next pass retries
  };

  #declareRetention(): Promise<void> {
    const { metadata, self, limits } = this.#context;
    const groupRetention = limits.groupRetentionMs ?? 0;
    return declareOwnPolicies(metadata, self.nodeId, { groupRetention });
  }

  async #pass(): Promise<void> {
    await this.#declareRetention();
    const { clock, limits } = this.#context;
    const { state: metadata, isLeader } = this.#context.metadata;
    if (!isLeader) return;
    const unchangedSince = metadata.lastApplied;
    const isNewlyIdle = (group: string): boolean =>
      groupRecordOf(metadata, group).idleSinceMs === null &&
      isIdleSince(metadata, group, unchangedSince);
    if ([...groupsWithState(metadata)].some(isNewlyIdle)) {
      const nowMs = Math.floor(clock.wallMs());
      await this.#context.metadata.propose({ type: 'MarkIdleGroups', unchangedSince, nowMs });
    }
    const groupRetentionMs = appliedPolicy(
      metadata,
      'groupRetention',
      limits.groupRetentionMs ?? 0,
    );
    if (groupRetentionMs > 0)
      await this.#expire(this.#idleFor(groupRetentionMs, this.#hasOffsets), 'retention');
  }

  #idleFor(atLeastMs: number, isWanted: (group: string) => boolean): IdleGroup[] {
    const { clock, metadata } = this.#context;
    const nowMs = clock.wallMs();
    const found: IdleGroup[] = [];
    for (const [group, { idleSinceMs }] of metadata.state.groupRecords) {
      if (idleSinceMs === null || nowMs - idleSinceMs < atLeastMs) continue;
      if (isWanted(group)) found.push({ group, idleMs: nowMs - idleSinceMs });
    }
    return found;
  }

  /**
   * @param idle - Chosen in this turn.
   * @returns how many of them are gone.
   */
  async #expire(idle: readonly IdleGroup[], reason: 'limit' | 'retention'): Promise<number> {
    const { logger } = this.#context;
    const metadata = this.#context.metadata.state;
    const unchangedSince = metadata.lastApplied;
    const level = reason === 'limit' ? 'warn' : 'info';
    let count = 0;
    for (let at = 0; at < idle.length; at += BATCH_COUNT) {
      const batch = idle.slice(at, at + BATCH_COUNT);
      const groups = batch.map(({ group }) => group);
      await this.#context.metadata.propose({ type: 'ExpireGroups', groups, unchangedSince });
      const gone = batch.filter(({ group }) => !hasGroup(metadata, group));
      for (const each of gone) logger.log(level, 'deleted an idle group', { ...each, reason });
      count += gone.length;
    }
    return count;
  }
}
