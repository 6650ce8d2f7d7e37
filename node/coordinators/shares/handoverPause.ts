/**
 * Q5: decides when a share partition that is to move hands Kafka workers no more jobs. It moves
 * once none of them runs. A move that nothing forces never interrupts a job. It only tries for a
 * while, so that one long job does not stop the others.
 */
import type { PartitionName } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { RUNNING_JOBS_MS_MAX } from '../../state/lockHosts.ts';
import { isHandingOver } from './shareLeader.ts';

type Context = ServerContext<'drain' | 'metadata' | 'self' | 'session'>;

/** Twice the default lock duration, so that only jobs with longer or renewed locks outlast it. */
export const PAUSE_MS = 60_000;
export const PAUSE_INTERVAL_MS = 600_000;

export class HandoverPause {
  readonly #context: Context;
  readonly #name: PartitionName;
  /** Since when the partition is to move. */
  #sinceMs: number | null = null;

  constructor(context: Context, name: PartitionName) {
    this.#context = context;
    this.#name = name;
  }

  get isPaused(): boolean {
    const waitedMs = this.#measureWait();
    if (waitedMs === null) return false;
    const { drain } = this.#context;
    return drain.holdsJobsBack || this.#isLeaving || waitedMs % PAUSE_INTERVAL_MS < PAUSE_MS;
  }

  /** Whether a decommission can wait no longer. A drain has its own deadline. */
  get isOverdue(): boolean {
    return (this.#measureWait() ?? 0) >= RUNNING_JOBS_MS_MAX && this.#isLeaving;
  }

  get #isLeaving(): boolean {
    const { metadata, self } = this.#context;
    return metadata.state.leavingNodes.has(self.nodeId);
  }

  #measureWait(): number | null {
    const { clock } = this.#context;
    const nowMs = clock.monotonicMs();
    this.#sinceMs = isHandingOver(this.#context, this.#name) ? (this.#sinceMs ?? nowMs) : null;
    return this.#sinceMs === null ? null : nowMs - this.#sinceMs;
  }
}
