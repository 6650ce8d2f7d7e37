/**
 * Reads topics together with the other members of a group: each partition has one reader at a time,
 * and when a member comes, goes or dies, the others go on with its partitions. Positions are saved
 * from time to time, and before a partition goes to another member.
 *
 * Only what moves is interrupted. A partition that the group takes from this member goes through
 * three steps: nothing more of it is returned; once the program has finished what it has got, its
 * position is saved; then this member joins again without it, so that somebody else gets it.
 */
import { checkArgument, wholeNumber } from '../../base/arguments.ts';
import type { Kind } from '../../base/arguments.ts';
import { sleep } from '../../base/clock.ts';
import type { Timer } from '../../base/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { offset as toOffset } from '../../base/units.ts';
import type { Position } from '../../protocol/client/fetchPositions.ts';
import type { Share } from '../../protocol/client/joinGroup.ts';
import type { Claim } from '../../protocol/client/transactions.ts';
import { checkGroupName } from '../../protocol/topicName.ts';
import { explainVersion } from '../admin/adminRequests.ts';
import type { ConsumedBatch, ConsumedRecord } from './consumedBatch.ts';
import { GroupMember } from './groupMember.ts';
import { LEADERLESS_BACK_OFF_MAX_MS } from '../producer/partitionSender.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import { SOURCE, progressOf, transactionalGroupOf } from '../transaction/source.ts';
import type { Progress, Source } from '../transaction/source.ts';
import { committedOffsets, isStaged, startOf } from './lookups.ts';
import { Reading, keyOf } from './reading.ts';
import type { Cursor } from './reading.ts';
import { settingsOf } from './subscriptionOptions.ts';
import type { SubscriptionOptions, SubscriptionSettings } from './subscriptionOptions.ts';
import { backOffMs } from '../world.ts';

/** How often positions are saved. */
const SAVE_INTERVAL_MS = 1000;
/** How many positions are saved with one request. */
const SAVED_COUNT_MAX = 5000;
/**
 * How long a partition that goes to another member waits for the program to finish its records.
 * After that, the other member gets these, too.
 */
const HAND_OVER_MS_MAX = 30_000;

/** The next record to read of a partition. */
export interface TopicPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: Offset;
}

/** An offset to commit. */
export type TopicOffsetCommit = Omit<TopicPosition, 'offset'> & { readonly offset: number };

const PARTITION = wholeNumber(0, 2 ** 32 - 1);
const OFFSET = wholeNumber(0);
const POSITIONS: Kind = {
  wanted: 'a list like [{ topic: "orders", partition: 0, offset: 17 }]',
  accepts: (value) => Array.isArray(value) && value.every(isPosition),
};

function isPosition(value: unknown): boolean {
  const { topic, partition, offset } = (value ?? {}) as Partial<TopicPosition>;
  return typeof topic === 'string' && PARTITION.accepts(partition) && OFFSET.accepts(offset);
}

export class Subscription {
  readonly #context: SenderContext;
  readonly #options: SubscriptionSettings;
  readonly #onClose: () => void;
  readonly #reading: Reading;
  readonly #member: GroupMember;
  /** How many partitions each topic had at first, and has now. */
  readonly #counts = new Map<string, { readonly first: number; now: number }>();
  /** Ends the watches for new partitions. */
  readonly #unwatch: (() => void)[] = [];
  /** Partitions that others will get once the program has finished their records. */
  readonly #leaving = new Set<Cursor>();
  readonly #saved = new WeakMap<Cursor, Offset>();
  /** From before the group forgot this member. Others may read these by now. */
  readonly #doubtful = new WeakSet<Cursor>();
  /** Without `autoCommit`: partitions that are gone with records that no commit covered. */
  readonly #lost = new Map<string, Cursor>();
  /** Resolves when the last save has ended: an older one must not follow a newer one. */
  #saves: Promise<unknown> = Promise.resolve();
  #saveTimer: Timer | null = null;
  #isForgotten = false;
  #mustJoin = false;
  #isJoining = false;
  #isStopped = false;
  #isClosing = false;
  #isOver = false;

  private constructor(context: SenderContext, options: SubscriptionSettings, onClose: () => void) {
    this.#context = context;
    this.#options = options;
    this.#onClose = onClose;
    this.#reading = new Reading(context, { ...options, onRewound: () => this.#rewound() });
    this.#member = new GroupMember({ context, ...options, onMustJoin: () => this.#joinSoon() });
  }

  /**
   * Created by `Client.subscribe`. Begins to read as soon as the group has shared the partitions.
   */
  static async start(
    context: SenderContext,
    options: SubscriptionOptions,
    onClose: () => void,
  ): Promise<Subscription> {
    const settings = settingsOf(options);
    checkGroupName(settings.group);
    const subscription = new Subscription(context, settings, onClose);
    try {
      await subscription.#begin();
    } catch (error) {
      subscription.#release();
      throw error;
    }
    return subscription;
  }

  async #begin(): Promise<void> {
    const { metadata, world } = this.#context;
    for (const topic of this.#options.topics) {
      const { length: first } = (await metadata.refresh(topic)).partitions;
      this.#counts.set(topic, { first, now: first });
      this.#unwatch.push(metadata.watchPartitions(topic, (count) => this.#counted(topic, count)));
    }
    this.#isJoining = true;
    await this.#join(world.clock.monotonicMs() + this.#options.requestTimeoutMs).catch(
      explainVersion,
    );
    this.#isJoining = false;
    if (this.#mustJoin) this.#joinSoon();
    if (this.#isAutomatic) this.#saveLater();
  }

  get #isAutomatic(): boolean {
    return this.#options.autoCommit !== false;
  }

  /** The current assignment, with the next offset to read in each partition. */
  get positions(): TopicPosition[] {
    return this.#reading.cursors.map(({ read: { topic, partition }, position: offset }) => ({
      ...{ topic, partition, offset },
    }));
  }

  /**
   * Returns whole batches, in order within each partition, until `close`. A batch counts as
   * processed once the loop requests the next one.
   * @throws {WalrusError} OFFSET_OUT_OF_RANGE, TOPIC_NOT_FOUND; CORRUPT_BATCH or
   *   UNSUPPORTED_VERSION at records that cannot be read: the positions stay before them.
   */
  batches(): AsyncGenerator<ConsumedBatch, void, undefined> {
    return this.#reading.batches();
  }

  /** Returns single records. Slower than `batches`. */
  [Symbol.asyncIterator](): AsyncGenerator<ConsumedRecord, void, undefined> {
    return this.#reading.records();
  }

  /**
   * Commits offsets now, by default past every returned record, including the current one.
   * Partitions that are no longer assigned are skipped.
   * @throws {WalrusError} OFFSET_OUT_OF_RANGE for records that were not returned yet.
   */
  async commit(positions: readonly TopicOffsetCommit[] = this.positions): Promise<void> {
    checkArgument('The argument of commit()', positions, POSITIONS);
    const cursors = this.#reading.cursors;
    for (const { topic, partition, offset } of positions) {
      const cursor = cursors.find(
        ({ read }) => read.topic === topic && read.partition === partition,
      );
      if (cursor === undefined) continue;
      if (offset > cursor.position) {
        const message = `Cannot commit offset ${offset} of ${topic}/${partition}: it was not read yet`;
        throw new WalrusError('OFFSET_OUT_OF_RANGE', message);
      }
      cursor.done = toOffset(offset);
    }
    await this.#surely(() => this.#save(cursors));
  }

  /** For `Client.transaction`. */
  [SOURCE](): Source {
    transactionalGroupOf(this.#options);
    return { reading: this.#reading, stage: (claim) => this.#stage(claim) };
  }

  async #stage(claim: Claim): Promise<readonly Progress[]> {
    const last = { progress: [] as readonly Progress[], isLost: false };
    await this.#surely(async () => {
      last.isLost = progressOf(this.#reading, [...this.#lost.values()]).length > 0;
      last.progress = progressOf(this.#reading, [...this.#reading.cursors, ...this.#leaving]);
      if (last.isLost || last.progress.length === 0) return true;
      return await this.#member.stage(
        claim,
        last.progress.map(({ position }) => position),
      );
    });
    if (!last.isLost) return last.progress;
    const message = `Group ${this.#options.group} has reassigned a partition whose records were being processed`;
    throw new WalrusError('CONFLICT', message);
  }

  /** The next owners of the partitions that are going or gone read those records again. */
  #rewound(): void {
    this.#lost.clear();
    for (const cursor of this.#leaving) cursor.position = cursor.done = cursor.settled;
  }

  #lose(cursor: Cursor): void {
    if (this.#isAutomatic || cursor.position === cursor.settled) return;
    const before = this.#lost.get(keyOf(cursor.read));
    if (before === undefined || before.position === before.settled)
      this.#lost.set(keyOf(cursor.read), cursor);
  }

  /** Ends the loop after the current record. Then call `close`. */
  stop(): void {
    this.#isStopped = true;
    this.#reading.ahead.stop();
  }

  /** Commits the offsets of processed records, and leaves the group. */
  async close(): Promise<void> {
    if (this.#isClosing || this.#isOver) return;
    this.#isClosing = true;
    this.stop();
    try {
      const cursors = [...this.#reading.cursors, ...this.#leaving];
      if (this.#isAutomatic) await this.#surely(() => this.#save(cursors));
      // If that fails, the others notice it by the missing heartbeats.
      await this.#member.leave().catch(unlessBug);
    } finally {
      this.abort();
    }
  }

  /** Stops without committing. The group rebalances after the session timeout. */
  abort(): void {
    if (this.#isOver) return;
    this.#release();
    this.#onClose();
  }

  #release(): void {
    this.#isOver = true;
    this.stop();
    this.#saveTimer?.cancel();
    for (const unwatch of this.#unwatch.splice(0)) unwatch();
    this.#member.stop();
  }

  #counted(topic: string, count: number): void {
    const known = this.#counts.get(topic);
    if (known === undefined || count <= known.now) return;
    known.now = count;
    this.#joinSoon();
  }

  /** Joins again in the background. */
  #joinSoon(): void {
    this.#mustJoin = true;
    if (this.#isJoining || this.#isOver) return;
    this.#isJoining = true;
    this.#joinWhileDue()
      .catch((error: unknown) => {
        if (!isWalrusError(error)) throw error;
        this.#reading.ahead.fail(error);
      })
      .finally(() => {
        this.#isJoining = false;
      });
  }

  async #joinWhileDue(): Promise<void> {
    while (this.#mustJoin && !this.#isOver) await this.#join(Infinity);
  }

  /** @throws {WalrusError} The last failure, if it lasts until `untilMs`, or no retry can help. */
  async #join(untilMs: number): Promise<void> {
    const { world, pool, metadata } = this.#context;
    for (let attempts = 1; !this.#isOver; attempts += 1) {
      this.#mustJoin = false;
      try {
        if (this.#isForgotten) await this.#dropOvertaken();
        const share = await this.#member.join(this.#wishes());
        if (share !== null) {
          await this.#take(share);
          return;
        }
        this.#isForgotten = !this.#member.isKnown;
      } catch (error) {
        // The wait for a transaction (T5) continues in the background.
        if (isStaged(error) && untilMs < Infinity) {
          this.#mustJoin = true;
          return;
        }
        const isPassing = isWalrusError(error) && error.retriable && !pool.isClosed;
        if (!isPassing || world.clock.monotonicMs() >= untilMs) throw error;
        // The coordinator may be a node that is not known yet.
        for (const topic of this.#options.topics.slice(0, 1)) metadata.refreshSoon(topic);
      }
      // Who comes late to a new coordinator may find its partitions with others.
      await sleep(world.clock, backOffMs(world, attempts, LEADERLESS_BACK_OFF_MAX_MS));
    }
  }

  #wishes(): Parameters<GroupMember['join']>[0] {
    const reading = [...this.#reading.cursors, ...this.#leaving].map(({ read }) => ({
      topic: read.topic,
      partition: read.partition,
    }));
    return {
      topics: [...this.#counts].map(([topic, { now }]) => ({ topic, partitionsCount: now })),
      reading: reading.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)),
    };
  }

  /**
   * The member was silent for too long, or the group has another coordinator. What others have read
   * further meanwhile is not read on here.
   */
  async #dropOvertaken(): Promise<void> {
    if (!this.#isAutomatic) {
      // A transaction must not commit what another member may have processed meanwhile.
      for (const cursor of [...this.#reading.cursors, ...this.#leaving]) this.#lose(cursor);
      for (const cursor of this.#reading.cursors) this.#reading.remove(cursor);
      this.#leaving.clear();
    }
    const { cursors } = this.#reading;
    for (const cursor of [...cursors, ...this.#leaving]) this.#doubtful.add(cursor);
    const positions = await this.#positionsOf(cursors.map(({ read }) => read));
    for (const [index, cursor] of cursors.entries()) {
      if ((positions[index]?.offset ?? 0) > cursor.done) this.#reading.remove(cursor);
    }
    this.#isForgotten = false;
  }

  /** Where the group is, in the same order. */
  async #positionsOf(partitions: Share): Promise<readonly Position[]> {
    const { group, requestTimeoutMs: timeoutMs } = this.#options;
    const wanted = partitions.map(({ topic, partition }) => ({ topic, partition }));
    const request = { group, partitions: wanted };
    return (await committedOffsets(this.#context.pool, request, timeoutMs)).positions;
  }

  /** Stops reading what others are to get, and begins with what is new. */
  async #take(share: Share): Promise<void> {
    const wanted = new Set(share.map(keyOf));
    const leaving = this.#reading.cursors.filter(({ read }) => !wanted.has(keyOf(read)));
    const isInHand = (cursor: Cursor): boolean => this.#reading.isInHand(cursor);
    const [inHand, idle] = [leaving.filter(isInHand), leaving.filter((each) => !isInHand(each))];
    for (const cursor of leaving) this.#reading.remove(cursor);
    for (const cursor of this.#reading.cursors) this.#doubtful.delete(cursor);
    if (idle.length > 0) void this.#giveAway(idle);
    if (inHand.length > 0) void this.#giveAway(inHand);
    const present = [...this.#reading.cursors, ...this.#leaving];
    const known = new Set(present.map(({ read }) => keyOf(read)));
    const added = share.filter((each) => !known.has(keyOf(each)));
    if (added.length > 0 && !this.#isStopped) await this.#start(added);
  }

  async #giveAway(cursors: readonly Cursor[]): Promise<void> {
    for (const cursor of cursors) this.#leaving.add(cursor);
    if (cursors.some((cursor) => this.#reading.isInHand(cursor))) {
      await this.#reading.untilTurn(HAND_OVER_MS_MAX);
    }
    // If that fails, the other member begins at the position before.
    if (this.#isAutomatic) await this.#surely(() => this.#save(cursors)).catch(unlessBug);
    for (const cursor of cursors) if (this.#leaving.delete(cursor)) this.#lose(cursor);
    this.#joinSoon();
  }

  /** Begins where the group is. */
  async #start(added: Share): Promise<void> {
    for (const { topic, partition, offset: known } of await this.#positionsOf(added)) {
      const { from, start } =
        known === undefined
          ? await this.#firstOf({ topic, partition })
          : { from: null, start: known };
      if (this.#isStopped) return;
      const sinceMs = from?.type === 'time' ? from.timestampMs : -Infinity;
      const cursor = this.#reading.add({ topic, partition, start, isNamed: false, sinceMs });
      if (known !== undefined) this.#saved.set(cursor, known);
    }
    this.#reading.ahead.changed();
  }

  /** Partitions that the topic has got meanwhile are read from their beginning. */
  async #firstOf({
    topic,
    partition,
  }: Share[number]): Promise<{ from: SubscriptionSettings['from']; start: Offset }> {
    const isNew = partition >= (this.#counts.get(topic)?.first ?? 0);
    const from = isNew ? ({ type: 'earliest' } as const) : this.#options.from;
    const request = { topic, partition, at: from };
    return { from, start: await startOf(this.#context.pool, request, this.#options) };
  }

  #saveLater(): void {
    const { clock } = this.#context.world;
    this.#saveTimer = clock.setTimer(SAVE_INTERVAL_MS, () => {
      this.#save(this.#reading.cursors)
        .catch((error: unknown) => {
          if (!isWalrusError(error)) throw error;
          if (!error.retriable) this.#reading.ahead.fail(error);
        })
        .finally(() => {
          if (!this.#isOver) this.#saveLater();
        });
    });
  }

  /**
   * Repeats a save until it is accepted, after a change of the group also with its new generation.
   * @throws {WalrusError} if that does not succeed in time.
   */
  async #surely(save: () => Promise<boolean>): Promise<void> {
    const { world } = this.#context;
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
      .filter((each) => !this.#doubtful.has(each) && this.#saved.get(each) !== each.done)
      .map((cursor) => ({ cursor, offset: cursor.done }));
    if (changed.length === 0) return true;
    const saving = changed.slice(0, SAVED_COUNT_MAX);
    const positions = saving.map(({ cursor: { read }, offset }) => ({
      ...{ topic: read.topic, partition: read.partition, offset },
    }));
    if (!(await this.#member.save(positions))) return false;
    for (const { cursor, offset } of saving) {
      this.#saved.set(cursor, offset);
      cursor.settled = offset;
    }
    return saving.length === changed.length;
  }
}

function unlessBug(error: unknown): void {
  if (!isWalrusError(error)) throw error;
}
