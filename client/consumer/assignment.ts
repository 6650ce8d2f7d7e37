/**
 * Keeps what a member reads in step with what its group assigns to it.
 *
 * Only what moves is interrupted. A revoked partition goes through three steps: nothing more of it
 * is returned; once the program has finished what it has got, its offset is committed; then this
 * member joins again without it, so that another one gets it.
 */
import { sleep } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import type { FetchedOffset } from '../../protocol/client/fetchPositions.ts';
import type { MemberPartitions } from '../../protocol/client/joinGroup.ts';
import type { Claim } from '../../protocol/client/transactions.ts';
import { LEADERLESS_BACK_OFF_MAX_MS } from '../producer/partitionSender.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import { progressOf } from '../transaction/input.ts';
import type { StagedOffset } from '../transaction/input.ts';
import { backOffMs } from '../world.ts';
import { GroupMember } from './groupMember.ts';
import { GroupStarts } from './groupStarts.ts';
import { committedOffsets, isStaged, startOf } from './lookups.ts';
import { MemberCommits } from './memberCommits.ts';
import { keyOf, nameOf } from './readPartition.ts';
import { Reading } from './reading.ts';
import type { Cursor, NewCursor } from './cursor.ts';
import { RebalanceListener } from './rebalanceListener.ts';
import type { SubscriptionSettings } from './subscriptionOptions.ts';

export class Assignment {
  readonly reading: Reading;
  readonly commits: MemberCommits;
  readonly #context: SenderContext;
  readonly #options: SubscriptionSettings;
  readonly #listener: RebalanceListener;
  readonly #member: GroupMember;
  readonly #starts: GroupStarts;
  /** How many partitions each topic has. */
  readonly #counts = new Map<string, number>();
  /** Ends the watches for new partitions. */
  readonly #unwatch: (() => void)[] = [];
  /** Partitions that others will get once the program has finished their records. */
  readonly #leaving = new Set<Cursor>();
  /** Without `autoCommit`: partitions that are gone with records that no commit covered. */
  readonly #lost = new Map<string, Cursor>();
  #isForgotten = false;
  #mustJoin = false;
  #isJoining = false;
  #isStopped = false;
  #isOver = false;

  /** @param subject - What the rebalance callbacks get. */
  constructor(context: SenderContext, options: SubscriptionSettings, subject: unknown) {
    this.#context = context;
    this.#options = options;
    const reading = new Reading(context, {
      ...options,
      leaving: this.#leaving,
      onRewound: () => this.#rewound(),
    });
    this.reading = reading;
    this.#member = new GroupMember({ context, ...options, onMustJoin: () => this.#joinSoon() });
    this.#starts = new GroupStarts(context.pool, { ...options, isMember: true });
    this.commits = new MemberCommits(context.world, this.#member, this.#starts, options);
    this.#listener = new RebalanceListener({ ...context.world, reading }, options, subject);
  }

  async begin(): Promise<void> {
    const { metadata, world } = this.#context;
    const { topics, from, requestTimeoutMs } = this.#options;
    this.#isJoining = true;
    for (const topic of topics) {
      this.#counts.set(topic, (await metadata.refresh(topic)).partitions.length);
      this.#unwatch.push(metadata.watchPartitions(topic, (count) => this.#counted(topic, count)));
    }
    await this.#starts.find(new Map(this.#counts), from);
    await this.#join(world.clock.monotonicMs() + requestTimeoutMs);
    this.#isJoining = false;
    if (this.#mustJoin) this.#joinSoon();
    if (this.#isAutomatic) this.commits.commitRegularly(this.reading);
  }

  get #isAutomatic(): boolean {
    return this.#options.autoCommit !== false;
  }

  get isInCallback(): boolean {
    return this.#listener.isInCallback;
  }

  /** What this member still owns. */
  get owned(): readonly Cursor[] {
    return [...this.reading.cursors, ...this.#leaving];
  }

  /** Adds the offsets of all returned records to a transaction. */
  async stage(claim: Claim): Promise<readonly StagedOffset[]> {
    const last = { progress: [] as readonly StagedOffset[], isLost: false };
    await this.commits.untilAccepted(async () => {
      await this.#starts.commit(
        progressOf(this.reading, this.owned).map(({ position }) => position),
      );
      last.isLost = [...this.#lost.values()].some(({ position, settled }) => position !== settled);
      last.progress = progressOf(this.reading, this.owned);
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

  /** Returns no more records. */
  stop(): void {
    this.#isStopped = true;
    this.reading.stop();
  }

  /** Returns no more records, and waits until the program has finished its current one. */
  async drain(): Promise<void> {
    this.stop();
    await this.reading.drain();
  }

  /** Gives all partitions up. @throws The error of `onRevoked`, or of the commit. */
  async leave(): Promise<void> {
    const cursors = this.owned;
    const earlier = this.#listener.failure;
    await this.#revoke(cursors);
    const { failure } = this.#listener;
    if (this.#isAutomatic) this.reading.putBacks.warnOfClose(cursors);
    if (this.#isAutomatic && failure === null) await this.#commitLast(cursors);
    // If that fails, the others notice it by the missing heartbeats.
    await this.#member.leave().catch(unlessBug);
    if (failure !== null && failure !== earlier) throw failure;
  }

  async #commitLast(cursors: readonly Cursor[]): Promise<void> {
    await this.reading.barrier.advanceBeforeLeaving(cursors);
    await this.commitOwned(cursors);
  }

  /** Commits after a wait, during which others may have got some of the partitions. */
  async commitOwned(cursors: readonly Cursor[]): Promise<void> {
    const owned = new Set(this.owned);
    await this.commits.commit(cursors.filter((each) => owned.has(each)));
  }

  #revoke(cursors: readonly Cursor[]): Promise<void> {
    this.#listener.lost(cursors.filter((each) => this.commits.doubtful.has(each)));
    return this.#listener.revoked(cursors);
  }

  release(): void {
    this.#isOver = true;
    this.#isStopped = true;
    this.reading.abandon();
    this.commits.stop();
    for (const unwatch of this.#unwatch.splice(0)) unwatch();
    this.#member.stop();
  }

  #counted(topic: string, count: number): void {
    const known = this.#counts.get(topic);
    if (known === undefined || count <= known) return;
    this.#counts.set(topic, count);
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
        this.reading.ahead.fail(error);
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
        const share = await this.#member.join(this.#joinRequest());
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

  #joinRequest(): Parameters<GroupMember['join']>[0] {
    const reading = this.owned.map(({ read }) => ({
      topic: read.topic,
      partition: read.partition,
    }));
    return {
      topics: [...this.#counts].map(([topic, partitionsCount]) => ({ topic, partitionsCount })),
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
      for (const cursor of this.owned) this.#lose(cursor);
      this.#listener.lost(this.owned);
      for (const cursor of this.reading.cursors) this.reading.remove(cursor);
      this.#leaving.clear();
    }
    const { cursors } = this.reading;
    for (const cursor of [...cursors, ...this.#leaving]) this.commits.doubtful.add(cursor);
    const positions = await this.#positionsOf(cursors.map(({ read }) => read));
    // A seek may have moved behind this member's own last commit.
    const overtaken = cursors.filter(
      (each, at) =>
        (positions[at]?.offset ?? 0) > Math.max(each.done, this.commits.saved.get(each) ?? 0),
    );
    for (const cursor of overtaken) this.reading.remove(cursor);
    this.#listener.lost(overtaken);
    this.#isForgotten = false;
  }

  /** Where the group is, in the same order. */
  async #positionsOf(partitions: MemberPartitions): Promise<readonly FetchedOffset[]> {
    const { group, requestTimeoutMs: timeoutMs } = this.#options;
    const wanted = partitions.map(({ topic, partition }) => ({ topic, partition }));
    const request = { group, partitions: wanted };
    return (await committedOffsets(this.#context.pool, request, timeoutMs)).offsets;
  }

  /** Stops reading what others are to get, and begins with what is new. */
  async #take(share: MemberPartitions): Promise<void> {
    const wanted = new Set(share.map(keyOf));
    const leaving = this.reading.cursors.filter(({ read }) => !wanted.has(keyOf(read)));
    for (const cursor of leaving) {
      if (this.commits.doubtful.has(cursor)) this.reading.remove(cursor);
      else this.reading.revoke(cursor);
    }
    const inHand = leaving.filter((each) => this.reading.isBusyWith(each));
    const idle = leaving.filter((each) => !this.reading.isBusyWith(each));
    for (const cursor of this.reading.cursors) this.commits.doubtful.delete(cursor);
    if (idle.length > 0) void this.#giveAway(idle);
    if (inHand.length > 0) void this.#giveAway(inHand);
    const present = this.owned;
    const known = new Set(present.map(({ read }) => keyOf(read)));
    const added = share.filter((each) => !known.has(keyOf(each)));
    if (added.length > 0 && !this.#isStopped) await this.#start(added);
  }

  async #giveAway(cursors: readonly Cursor[]): Promise<void> {
    for (const cursor of cursors) this.#leaving.add(cursor);
    if (cursors.some((each) => this.reading.isBusyWith(each)))
      await this.reading.untilFinished(cursors);
    await this.#revoke(cursors.filter((each) => this.#leaving.has(each)));
    // If that fails, the other member begins at the position before.
    if (this.#isAutomatic && this.#listener.failure === null)
      await this.#commitLast(cursors).catch(unlessBug);
    for (const cursor of cursors) if (this.#leaving.delete(cursor)) this.#lose(cursor);
    this.#joinSoon();
  }

  /** Begins where the group is. */
  async #start(added: MemberPartitions): Promise<void> {
    const found: [NewCursor, committed: Offset | undefined][] = [];
    try {
      for (const { topic, topicId, partition, offset: known } of await this.#positionsOf(added)) {
        const first =
          known === undefined ? await this.#firstOf({ topic, partition }) : { start: known };
        found.push([{ topic, topicId, partition, isNamed: false, ...first }, known]);
      }
    } finally {
      // A partition that is unavailable does not hold back those before it.
      const cursors = (this.#isStopped ? [] : found).map(([each, committed]) => {
        const cursor = this.reading.add(each);
        if (committed !== undefined) this.commits.saved.set(cursor, committed);
        return cursor;
      });
      if (this.#isAutomatic) this.#commitStarts(cursors);
      this.#listener.assigned(cursors);
      this.reading.ahead.changed();
    }
  }

  /**
   * After a crash, `from` would be evaluated again, and skip the records in between. So partitions
   * are held back until their start is committed. If that fails, the periodic commit retries it.
   */
  #commitStarts(added: readonly Cursor[]): void {
    const { ahead } = this.reading;
    const cursors = added.filter(({ mustCommitStart }) => mustCommitStart);
    if (cursors.length === 0) return;
    const names = cursors.map(({ read }) => nameOf(read));
    for (const name of names) ahead.pauses.hold(name, 1);
    void this.commits
      .commit(cursors)
      .catch(unlessBug)
      .then(() => {
        for (const name of names) ahead.pauses.hold(name, -1);
        ahead.fetchNow();
      });
  }

  /** Partitions that the topic has got since the group began are read from their beginning. */
  async #firstOf({
    topic,
    partition,
  }: MemberPartitions[number]): Promise<Pick<NewCursor, 'start' | 'mustCommitStart'>> {
    const isNew = this.#starts.of({ topic, partition }) === undefined;
    const from = isNew ? ({ type: 'earliest' } as const) : this.#options.from;
    const request = { topic, partition, at: from };
    const start = await startOf(this.#context.pool, request, this.#options);
    return { start, mustCommitStart: from.type !== 'earliest' };
  }
}

function unlessBug(error: unknown): void {
  if (!isWalrusError(error)) throw error;
}
