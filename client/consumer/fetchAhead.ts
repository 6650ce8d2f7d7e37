/**
 * Fetches records ahead of a consumer, up to a limit, from each partition's leader or any other
 * node. It copes with changing leaders and dead nodes. Records are returned in the order of each
 * partition's offsets.
 */
import type { Timer } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { lastingFailure } from '../../base/scheduling/lastingFailure.ts';
import type { Offset } from '../../base/units.ts';
import type { FetchedPartition } from '../../protocol/client/fetch.ts';
import {
  baseOffsetOf,
  batchError,
  isControl,
  nextOffsetOf,
  validateBatch,
  validateBatchHeader,
  walkBatches,
} from '../../protocol/recordBatch.ts';
import { unreadable } from './consumedBatch.ts';
import type { FetchedBatch } from './consumedBatch.ts';
import type { FetchSettings, SkippedRecords } from './consumerOptions.ts';
import { FetchPipeline } from './fetchPipeline.ts';
import { Pauses } from './pauses.ts';
import { PendingFetches } from './pendingFetches.ts';
import { LEADER_CHECK_MS } from '../producer/partitionSender.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import type { ReadPartition } from './readPartition.ts';
import { checkTopicId, deletedRecords, stuckError } from './readPartition.ts';
import { ReadRoutes } from './readRoutes.ts';
import { backOffMs } from '../world.ts';
import { isLoss } from '../../protocol/client/lostRecords.ts';
import { LostRecordsError } from './lostRecordsError.ts';

/** Offsets without records for this reader: markers, and aborted or compacted records. */
interface Gap {
  readonly topic: string;
  readonly partition: number;
  readonly gapStart: Offset;
  readonly to: Offset;
}

/** What comes next in a partition: records, or the information that some are missing. */
export type Fetched = FetchedBatch | SkippedRecords | Gap;

/**
 * A batch's CRC is checked when its turn comes. So the next fetch leaves before that, and the node
 * reads while the client checks.
 */
interface UncheckedBatch extends FetchedBatch {
  readonly uncheckedOf: ReadPartition;
}

interface Settings extends FetchSettings {
  /** Records of paused partitions fill the buffer that others need. */
  onBufferFull(): void;
}

export class FetchAhead {
  readonly pauses = new Pauses();
  readonly #context: SenderContext;
  readonly #options: Settings;
  readonly #partitions: readonly ReadPartition[];
  readonly #pipeline: FetchPipeline;
  readonly #routes: ReadRoutes;
  readonly #ready: (Fetched | UncheckedBatch)[] = [];
  #bufferedBytes = 0;
  readonly #pending = new PendingFetches();
  /** The last result of `poll`, unless its partition has been dropped since. */
  #taken: Fetched | null = null;
  /** Thrown once everything before it has been returned. */
  #error: Error | null = null;
  #isStopped = false;
  #wake: (() => void) | null = null;

  constructor(context: SenderContext, options: Settings, partitions: readonly ReadPartition[]) {
    this.#context = context;
    this.#options = options;
    this.#partitions = partitions;
    this.#routes = new ReadRoutes(context, options.zone ?? '', () => this.changed());
    this.#pipeline = new FetchPipeline(context, options, () => this.#freeBytes());
  }

  /**
   * Takes what comes next.
   * @returns a promise if there is nothing yet: poll again when it resolves. null once everything
   *   up to the ends of the partitions has been returned, or after `stop`.
   */
  poll(): Fetched | Promise<void> | null {
    for (;;) {
      const at = this.#ready.findIndex((each) => !this.pauses.blocks(each));
      const next = at === 0 ? this.#ready.shift() : this.#ready.splice(at, Number(at > 0))[0];
      if (next !== undefined) {
        if (this.#take(next)) return (this.#taken = next);
        continue;
      }
      if (this.#isFinished()) return null;
      if (this.#freeBytes() <= 0) this.#options.onBufferFull();
      this.#fetchMore();
      return new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /** @throws Why nothing more can be read. */
  #isFinished(): boolean {
    this.throwIfFailed();
    const unread = this.#partitions.filter((each) => each.fetchOffset < each.end);
    const isAtEnd = unread.length + this.#ready.length === 0 && this.#options.until === 'latest';
    if (this.#isStopped || isAtEnd) return true;
    const stuck = unread.map((each) => this.#whyNoMore(each));
    // As long as another partition continues, there is more to return.
    const [reason = null] = stuck;
    if (reason !== null && !stuck.includes(null)) throw reason;
    return false;
  }

  /** The most informative failure among the partitions that are retrying. */
  get retryCause(): WalrusError | null {
    const causes = this.#partitions.flatMap(({ failure }) => failure ?? []);
    return causes.reduce<WalrusError | null>(lastingFailure, null);
  }

  throwIfFailed(): void {
    if (this.#error !== null) throw this.#error;
  }

  /** Whether a result of `poll` still holds: a seek or a rebalance may come before its use. */
  isCurrent(taken: Fetched): boolean {
    return this.#taken === taken;
  }

  /** As `changed`, but no partition waits behind a long poll. */
  fetchNow(): void {
    for (const each of this.#freeBytes() > 0 ? this.#partitions : []) {
      if (this.#isDue(each)) this.#pending.abandon(this.#routeOf(each));
    }
    this.changed();
  }

  #isDue(partition: ReadPartition): boolean {
    if (partition.isBusy || partition.fetchOffset >= partition.end) return false;
    return !this.pauses.blocksFetch(partition) && this.#routes.isReady(partition.topic);
  }

  /** The end of the gap that starts at an offset, or else that offset. */
  afterGap({ topic, partition }: ReadPartition, offset: Offset): Offset {
    const next = this.#ready.find((each) => each.topic === topic && each.partition === partition);
    return next !== undefined && 'gapStart' in next && next.gapStart === offset ? next.to : offset;
  }

  /** Puts back the rest of the last returned batch. */
  putBack(batch: FetchedBatch): void {
    if (this.#isStopped) return;
    this.#ready.unshift(batch);
    this.#bufferedBytes += batch.bytes.length;
  }

  /** Reads a partition no more, and drops what was fetched of it. */
  drop(partition: ReadPartition): void {
    this.discard(partition);
    this.changed();
  }

  /** The same, for a caller that reports the change itself. */
  discard(partition: ReadPartition): void {
    partition.isOver = true;
    const isKept = (each: Fetched): boolean =>
      each.topic !== partition.topic || each.partition !== partition.partition;
    if (this.#taken !== null && !isKept(this.#taken)) this.#taken = null;
    const kept = this.#ready.filter(isKept);
    this.#ready.splice(0, Infinity, ...kept);
    this.#bufferedBytes = kept.reduce(
      (sum, each) => sum + ('bytes' in each ? each.bytes.length : 0),
      0,
    );
  }

  /** Stops fetching. `poll` throws this error once everything fetched has been returned. */
  fail(error: Error): void {
    this.#error ??= error;
    this.changed();
  }

  /** Stops fetching and drops everything that has not been returned. */
  stop(): void {
    this.#isStopped = true;
    this.#ready.length = 0;
    this.#pipeline.clear();
    this.changed();
  }

  /** Something that `poll` waits for may have changed. */
  changed(): void {
    this.#fetchMore();
    this.wake();
  }

  /** Resolves the last promise of `poll`. */
  wake(): void {
    const wake = this.#wake;
    this.#wake = null;
    wake?.();
  }

  /** @returns false for a damaged batch. */
  #take(next: Fetched | UncheckedBatch): boolean {
    if ('bytes' in next) this.#bufferedBytes -= next.bytes.length;
    if ('uncheckedOf' in next && !this.#check(next)) return false;
    this.#fetchMore();
    return true;
  }

  /** @returns whether the CRC is right. If not, nothing more of the partition is returned. */
  #check({ bytes, topic, partition, firstOffset, uncheckedOf }: UncheckedBatch): boolean {
    const problem = validateBatch(bytes, 0, bytes.length);
    if (problem === null) return true;
    const known = isWalrusError(this.#error) ? this.#error.details : undefined;
    // An error of this partition is about later records.
    if (known?.['topic'] === topic && known['partition'] === partition) this.#error = null;
    this.#error ??= unreadable({ topic, partition, firstOffset }, batchError(problem));
    this.drop(uncheckedOf);
    return false;
  }

  #whyNoMore(partition: ReadPartition): WalrusError | null {
    if (this.#options.until === 'never' || this.pauses.blocks(partition)) return null;
    return stuckError(partition, this.#context.world.clock.monotonicMs());
  }

  /** How much more may be fetched now. */
  #freeBytes(): number {
    if (this.#isStopped || this.#error !== null) return 0;
    return this.#options.maxBufferedBytes - this.#bufferedBytes;
  }

  /** Asks every node that leads a partition without a pending fetch, as long as there is room. */
  #fetchMore(): void {
    if (this.#freeBytes() <= 0) return;
    const byRoute = new Map<string, ReadPartition[]>();
    for (const partition of this.#partitions) {
      if (!this.#isDue(partition)) continue;
      const route = this.#routeOf(partition);
      if (this.#pending.has(route)) continue;
      const group = byRoute.get(route);
      if (group === undefined) byRoute.set(route, [partition]);
      else group.push(partition);
    }
    for (const [route, partitions] of byRoute) this.#fetch(route, partitions);
  }

  #routeOf(partition: ReadPartition): string {
    const { pool } = this.#context;
    const best = this.#routes.addressOf(partition);
    return best === undefined || pool.isResting(best) ? pool.any().address : best;
  }

  #fetch(route: string, partitions: readonly ReadPartition[]): void {
    // Nodes forward fetches, so only the metadata tells of new leaders, and of new partitions.
    this.#follow(route, partitions);
    this.#pending.begin(route, partitions);
    this.#unlessDeposed(route, partitions, this.#pipeline.ask(route, partitions))
      .then(
        ({ results, topicIds }) => {
          if (!this.#pending.end(route, partitions)) return;
          for (const [index, partition] of partitions.entries()) {
            const result =
              results[index] ??
              new WalrusError('MALFORMED', `${route} omitted a partition from its Fetch response`);
            const checked =
              result instanceof WalrusError
                ? result
                : (checkTopicId(partition, topicIds?.[index]) ?? result);
            if (checked instanceof WalrusError) this.#failed(partition, checked, route);
            else this.#fetched(partition, checked);
          }
        },
        (error: unknown) => {
          if (!isWalrusError(error)) throw error;
          if (!this.#pending.end(route, partitions)) return;
          for (const partition of partitions) this.#failed(partition, error, route);
        },
      )
      .finally(() => this.changed());
  }

  #follow(route: string, partitions: readonly ReadPartition[]): void {
    const topics = new Set(partitions.map(({ topic }) => topic));
    for (const topic of topics) this.#context.metadata.follow(topic, route);
  }

  /**
   * The answer, or TIMED_OUT once other nodes lead all partitions that the leader was asked for: a
   * node without power cannot say that it no longer leads. It has until the next check to answer.
   */
  #unlessDeposed<Answer>(
    route: string,
    partitions: readonly ReadPartition[],
    answer: Promise<Answer>,
  ): Promise<Answer> {
    const { world } = this.#context;
    // A replica in the consumer's zone counts as its leader.
    const leaderOf = (each: ReadPartition): string | undefined => this.#routes.addressOf(each);
    // Every answer is useful if the node was not asked as the leader.
    if (partitions.some((each) => leaderOf(each) !== route)) return answer;
    return new Promise((resolve, reject) => {
      let wasDeposed = false;
      const look = (): Timer =>
        world.clock.setTimer(LEADER_CHECK_MS, () => {
          if (this.#isStopped) return;
          this.#follow(route, partitions);
          const isDeposed = partitions.every((each) => (leaderOf(each) ?? route) !== route);
          if (isDeposed && wasDeposed) {
            const topics = [...new Set(partitions.map(({ topic }) => topic))].join(', ');
            const message = `${route} does not respond, and no longer leads ${topics}`;
            reject(new WalrusError('TIMED_OUT', message));
            return;
          }
          wasDeposed = isDeposed;
          timer = look();
        });
      let timer = look();
      answer.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  #fetched(partition: ReadPartition, result: FetchedPartition): void {
    partition.isBusy = false;
    partition.isNamed = false;
    partition.failures = 0;
    partition.failure = null;
    partition.progressMs = this.#context.world.clock.monotonicMs();
    if (this.#isStopped || partition.isOver) return;
    partition.isAtEnd = result.nextOffset <= partition.fetchOffset;
    const start = partition.fetchOffset;
    const readyCount = this.#ready.length;
    const problem = this.#takeBatches(partition, result.batches);
    if (problem !== null) {
      this.#error ??= problem;
      return;
    }
    // Skip what has no records for readers: control batches, and records that were given up.
    if (result.nextOffset > partition.fetchOffset) partition.fetchOffset = result.nextOffset;
    const last = this.#ready.length > readyCount ? this.#ready.at(-1) : undefined;
    this.#noteGap(partition, last !== undefined && 'bytes' in last ? last.nextOffset : start);
  }

  /** Lets the position pass trailing markers, so that a reader at the end has no lag. */
  #noteGap({ topic, partition, fetchOffset, end }: ReadPartition, gapStart: Offset): void {
    const to = Math.min(fetchOffset, end) as Offset;
    if (to <= gapStart) return;
    // Consecutive gaps merge, or they would pile up while the program does not read.
    const at = this.#ready.findLastIndex(
      (each) => each.topic === topic && each.partition === partition,
    );
    const before = this.#ready[at];
    if (before !== undefined && 'gapStart' in before) this.#ready[at] = { ...before, to };
    else this.#ready.push({ topic, partition, gapStart, to });
  }

  #takeBatches(partition: ReadPartition, bytes: Uint8Array): WalrusError | null {
    const { topic } = partition;
    const isWanted = (at: number): boolean =>
      !isControl(bytes, at) &&
      nextOffsetOf(bytes, at) > partition.fetchOffset &&
      Math.max(baseOffsetOf(bytes, at), partition.fetchOffset) < partition.end;
    const visit = (at: number, sizeBytes: number): void => {
      const nextOffset = nextOffsetOf(bytes, at);
      if (isWanted(at)) {
        const firstOffset = Math.max(baseOffsetOf(bytes, at), partition.fetchOffset) as Offset;
        const place = { topic, partition: partition.partition, firstOffset, nextOffset };
        const batch = bytes.subarray(at, at + sizeBytes);
        this.#ready.push({ bytes: batch, ...place, uncheckedOf: partition });
        this.#bufferedBytes += sizeBytes;
      }
      if (nextOffset > partition.fetchOffset) partition.fetchOffset = nextOffset;
    };
    // A batch that is passed over is checked now: damage may be why it does not seem wanted.
    const problem = walkBatches(
      bytes,
      visit,
      (_, at, limit) =>
        validateBatchHeader(bytes, at, limit) ??
        (isWanted(at) ? null : validateBatch(bytes, at, limit)),
    );
    if (problem === null) return null;
    const { partition: number, fetchOffset: firstOffset } = partition;
    return unreadable({ topic, partition: number, firstOffset }, batchError(problem));
  }

  #failed(partition: ReadPartition, error: WalrusError, route: string): void {
    const { world, metadata } = this.#context;
    if (this.#isStopped || partition.isOver) return;
    if (!error.retriable || isLoss(error)) {
      this.#refused(partition, isLoss(error) ? new LostRecordsError(error) : error);
      return;
    }
    partition.failures += 1;
    if (this.#routes.addressOf(partition) === route) this.#routes.failed(partition);
    partition.failure = lastingFailure(partition.failure, error);
    partition.isAtEnd = false;
    metadata.refreshSoon(partition.topic);
    world.clock.setTimer(backOffMs(world, partition.failures), () => {
      partition.isBusy = false;
      this.changed();
    });
  }

  /** Skips deleted records. Every other failure ends the reading. */
  #refused(partition: ReadPartition, error: WalrusError): void {
    const skipped = deletedRecords(partition, error);
    if (skipped === null || partition.isNamed || this.#options.failIfDeleted) {
      this.#error ??= error;
      return;
    }
    partition.isBusy = false;
    partition.fetchOffset = skipped.to;
    this.#ready.push(skipped);
  }
}
