/**
 * The waiting jobs in the memory of a node. A queue that reaches its limit stops reading ahead, and
 * its later jobs wait unread. Each mode has its own total, so that stopped ordered queues, whose
 * jobs are small, delay no scheduled job.
 */
import type { ServerContext } from '../../server/serverContext.ts';
import { maxTopicWaitingJobsAt, maxWaitingJobsAt } from '../../state/limits.ts';
import type { ShareName, WaitingJobs } from '../../state/shares.ts';

type Context = ServerContext<'metadata'>;

/** Jobs with a time are rejected at the limit itself, so those on their way still fit. */
const SPENT_RATIO = 1.25;
/** A schedule reads its log again to continue, which should be worth it. */
const AMPLE_RATIO = 1.1;
/** A queue with fewer jobs continues although others have spent the total, up to a higher one. */
const SMALL_COUNT = 20_000;
const SMALL_TOTAL_RATIO = 1.2;

/** By mode, and by topic and queue. It has no zeros. */
export type WaitingCounts = Map<string, number>;

/** The part of one share partition. */
export class WaitingBudget {
  readonly #context: Context;
  readonly #counts: WaitingCounts;
  readonly #mode: string;
  readonly #queue: string;
  #ownCount = 0;

  constructor(context: Context, counts: WaitingCounts, name: ShareName, mode: WaitingJobs['mode']) {
    this.#context = context;
    this.#counts = counts;
    this.#mode = mode;
    this.#queue = `${name.topic}/${name.group}`;
  }

  get isSpent(): boolean {
    return this.#usedRatio >= SPENT_RATIO;
  }

  get isAmple(): boolean {
    return this.#usedRatio < AMPLE_RATIO;
  }

  get #usedRatio(): number {
    const { state } = this.#context.metadata;
    const count = this.#counts.get(this.#queue) ?? 0;
    const totalMax = maxWaitingJobsAt(state) * (count < SMALL_COUNT ? SMALL_TOTAL_RATIO : 1);
    const total = this.#counts.get(this.#mode) ?? 0;
    return Math.max(count / maxTopicWaitingJobsAt(state), total / totalMax);
  }

  use(ownCount: number): void {
    const difference = ownCount - this.#ownCount;
    if (difference === 0) return;
    this.#ownCount = ownCount;
    this.#add(this.#mode, difference);
    this.#add(this.#queue, difference);
  }

  #add(key: string, difference: number): void {
    const count = (this.#counts.get(key) ?? 0) + difference;
    if (count === 0) this.#counts.delete(key);
    else this.#counts.set(key, count);
  }
}
