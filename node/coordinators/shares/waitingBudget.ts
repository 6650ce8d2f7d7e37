/**
 * The waiting jobs in the memory of a node. Producers are rejected at the cluster's limit, so only
 * jobs that were on their way, or older than their queue, exceed it. Those wait unread.
 */
import type { ServerContext } from '../../server/serverContext.ts';
import { maxWaitingJobsAt } from '../../state/limits.ts';

type Context = ServerContext<'metadata'>;

const SPENT_RATIO = 1.25;
/** A schedule reads its log again to continue, which should be worth it. */
const AMPLE_RATIO = 1.1;

export class WaitingBudget {
  usedCount = 0;
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  get isSpent(): boolean {
    return this.usedCount >= SPENT_RATIO * maxWaitingJobsAt(this.#context.metadata.state);
  }

  get isAmple(): boolean {
    return this.usedCount < AMPLE_RATIO * maxWaitingJobsAt(this.#context.metadata.state);
  }
}
