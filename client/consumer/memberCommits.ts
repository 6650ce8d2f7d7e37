/** Commits the offsets of a group member, one request at a time. */
import { sleep } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { backOffMs } from '../world.ts';
import type { ClientWorld } from '../world.ts';
import { committableOffset } from './commitBarrier.ts';
import type { GroupMember } from './groupMember.ts';
import type { GroupStarts } from './groupStarts.ts';
import type { Cursor } from './cursor.ts';
import type { Reading } from './reading.ts';
import { commitRegularly } from './regularCommits.ts';
import type { SubscriptionSettings } from './subscriptionOptions.ts';

/** How many offsets one request commits. */
const SAVED_COUNT_MAX = 5000;

export class MemberCommits {
  /** The committed offsets, where they are known. */
  readonly saved = new WeakMap<Cursor, Offset>();
  /** From before the group forgot this member. Others may read these by now. */
  readonly doubtful = new WeakSet<Cursor>();
  readonly #world: ClientWorld;
  readonly #member: GroupMember;
  readonly #options: SubscriptionSettings;
  readonly #starts: GroupStarts;
  /** Resolves when the last commit has ended: an older one must not follow a newer one. */
  #saves: Promise<unknown> = Promise.resolve();
  #stopRegular: (() => void) | null = null;
  #isOver = false;

  constructor(
    world: ClientWorld,
    member: GroupMember,
    starts: GroupStarts,
    options: SubscriptionSettings,
  ) {
    this.#starts = starts;
    this.#world = world;
    this.#member = member;
    this.#options = options;
  }

  /** Commits what the barrier has passed. */
  commit(cursors: readonly Cursor[]): Promise<void> {
    return this.untilAccepted(() => this.#save(cursors));
  }

  /** The same at intervals, until `stop`. */
  commitRegularly(reading: Reading): void {
    if (this.#isOver) return;
    const save = (): Promise<boolean> => this.#save(reading.cursors);
    this.#stopRegular = commitRegularly(this.#world.clock, reading, save);
  }

  stop(): void {
    this.#isOver = true;
    this.#stopRegular?.();
  }

  /**
   * Retries a commit until it is accepted, after a rebalance with the new generation.
   * @throws {WalrusError} if that does not succeed in time.
   */
  async untilAccepted(save: () => Promise<boolean>): Promise<void> {
    const world = this.#world;
    const untilMs = world.clock.monotonicMs() + this.#options.requestTimeoutMs;
    const message = `Cannot commit offsets of group ${this.#options.group}: it is rebalancing`;
    let failure = new WalrusError('CONFLICT', message);
    for (let attempts = 1; !this.#isOver; attempts += 1) {
      try {
        if (await save()) return;
      } catch (error) {
        if (!isWalrusError(error) || !error.retriable) throw error;
        failure = error;
      }
      const waitMs = backOffMs(world, attempts);
      if (world.clock.monotonicMs() + waitMs >= untilMs) break;
      await sleep(world.clock, waitMs);
    }
    throw failure;
  }

  /** @returns whether everything is saved that the program has finished. */
  #save(cursors: readonly Cursor[]): Promise<boolean> {
    const saving = this.#saves.then(() => this.#saveNow(cursors));
    this.#saves = saving.catch(() => undefined); // the caller of that save gets the error
    return saving;
  }

  async #saveNow(cursors: readonly Cursor[]): Promise<boolean> {
    const changed = cursors
      .map((cursor) => ({ cursor, offset: committableOffset(cursor) }))
      .filter(
        ({ cursor, offset }) => !this.doubtful.has(cursor) && this.saved.get(cursor) !== offset,
      );
    if (changed.length === 0) return true;
    const saving = changed.slice(0, SAVED_COUNT_MAX);
    const positions = saving.map(({ cursor: { read }, offset }) => ({
      topic: read.topic,
      topicId: read.topicId,
      partition: read.partition,
      offset,
    }));
    await this.#starts.commit(positions);
    if (!(await this.#member.save(positions))) return false;
    for (const { cursor, offset } of saving) {
      this.saved.set(cursor, offset);
      cursor.settled = offset;
    }
    return saving.length === changed.length;
  }
}
