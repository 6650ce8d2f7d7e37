/**
 * Decides which share partitions stay loaded without workers. An ordered or scheduled one with
 * nothing unfinished costs neither memory nor reads, until its log grows.
 */
import type { LogProgress } from '../../log/read/progress.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { queueModeOf } from '../../state/queueModes.ts';
import { type ShareProgress, hasUnfinished, isCopied } from '../../state/shares.ts';

type Context = ServerContext<'host' | 'metadata'>;

export class IdleShares {
  readonly #context: Context;
  readonly #progress: LogProgress;
  readonly #onMove: (share: ShareProgress) => void;
  /** What ends the watch of each topic. */
  readonly #watches = new Map<string, () => void>();

  constructor(context: Context, progress: LogProgress, onMove: (share: ShareProgress) => void) {
    this.#context = context;
    this.#progress = progress;
    this.#onMove = onMove;
  }

  /** Whether locks must expire, dead letters be written or jobs become due. */
  needsLeader(share: ShareProgress): boolean {
    // Any write would make it this cluster's own, and its promotion could not be repeated.
    if (isCopied(share)) return false;
    if (!this.#dispatches(share))
      return share.pending.flat().some(({ state }) => state !== 'Waiting');
    const { host, metadata } = this.#context;
    const segment = unsealedSegment(metadata.state, share.topic, share.partition);
    const readTo = share.waiting?.countedTo ?? share.nextOffset;
    return hasUnfinished(share) || (segment !== undefined && host.highWatermark(segment) > readTo);
  }

  /** A mirror must be able to keep copying a queue's offsets, until a worker comes. */
  #dispatches(share: ShareProgress): boolean {
    return queueModeOf(this.#context.metadata.state, share.group) !== 'plain' && !isCopied(share);
  }

  /** Reports commits in the topics of these share partitions, and no longer in others. */
  watch(shares: readonly ShareProgress[]): void {
    const topics = new Set(
      shares.filter((each) => this.#dispatches(each)).map(({ topic }) => topic),
    );
    for (const [topic, unsubscribe] of this.#watches) {
      if (topics.has(topic)) continue;
      unsubscribe();
      this.#watches.delete(topic);
    }
    for (const topic of topics) this.#watches.getOrInsertComputed(topic, () => this.#watch(topic));
  }

  #watch(topic: string): () => void {
    return this.#progress.onMove(topic, (partition) => {
      if (partition === null) return;
      for (const share of this.#context.metadata.state.shares.ofPartition({ topic, partition }))
        if (this.#dispatches(share)) this.#onMove(share);
    });
  }
}
