/**
 * Decides when recoveries run (recovery.ts): one per segment, a bounded number at once, and with
 * exponential backoff after a failure.
 */
import type { Clock } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { Offset, SegmentId } from '../../../base/units.ts';
import type { Metrics } from '../../metrics/metrics.ts';
import type { NodeRecord, SegmentRecord } from '../../state/types.ts';
import { isToBeRecovered, segmentsToRecover } from '../liveness/failureDetector.ts';
import type { Recovery } from './recovery.ts';
import type { UncleanEnd } from './recovery.ts';
import type { Sessions } from '../liveness/sessions.ts';
import type { MetadataService } from '../../metadata/types.ts';
import { AwaitedNodes } from './awaitedNodes.ts';

/** Recoveries at once, at first: a leader that only seems dead has a pass to come back. */
export const RECOVERY_COUNT_MAX = 64;
/** The same once others have waited for a pass. Retries keep to the lower number. */
const BACKLOG_COUNT_MAX = 1024;
const RETRY_MS_MIN = 100;
const RETRY_MS_MAX = 2000;

interface Retry {
  readonly notBeforeMs: number;
  readonly delayMs: number;
}

interface RecoverySchedulerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metadata: MetadataService;
  readonly metrics: Metrics;
  readonly sessions: Sessions;
  readonly recovery: Recovery;
}

export class RecoveryScheduler {
  readonly #options: RecoverySchedulerOptions;
  readonly #recovering = new Set<SegmentId>();
  /** Remembered, because segments of an earlier boot are looked for only once. */
  readonly #waiting = new Set<SegmentId>();
  readonly #retries = new Map<SegmentId, Retry>();
  /** The disk and boot of each node whose segments have been checked. */
  readonly #checkedBoots = new Map<number, string>();
  readonly #awaited: AwaitedNodes;
  /** Segments have waited since the last pass, so one begins whenever another ends. */
  #hasBacklog = false;

  constructor(options: RecoverySchedulerOptions) {
    this.#options = options;
    this.#awaited = new AwaitedNodes(options);
  }

  get isBusy(): boolean {
    return this.#recovering.size + this.#retries.size + this.#waiting.size > 0;
  }

  /** Whether a failover of many partitions is under way. Mere retries never reach this number. */
  get isFailingOver(): boolean {
    return this.#recovering.size + this.#waiting.size > RECOVERY_COUNT_MAX;
  }

  /** Starts afresh when this node becomes the metadata leader. */
  begin(): void {
    this.#awaited.begin();
    this.#checkedBoots.clear();
    this.#retries.clear();
    this.#waiting.clear();
  }

  stop(): void {
    this.#hasBacklog = false;
  }

  /** Starts the recoveries and retries that are due. */
  pass(nowMs: number): void {
    const metadata = this.#options.metadata.state;
    this.#awaited.pass();
    this.#hasBacklog = this.#waiting.size > 0;
    this.#startWaiting();
    if (this.#waiting.size > 0) return; // whatever a search found would wait behind them
    // A replaced disk begins with boot 1 again, so the boot number alone is not enough.
    const bootOf = (node: NodeRecord): string =>
      `${node.diskId}/${metadata.disks.get(node.diskId)?.bootEpoch ?? 0}`;
    const isBootChecked = (node: NodeRecord): boolean =>
      this.#checkedBoots.get(node.nodeId) === bootOf(node);
    for (const segment of segmentsToRecover(
      metadata,
      this.#options.sessions,
      isBootChecked,
      nowMs,
    )) {
      this.start(segment);
    }
    for (const node of metadata.nodes.values()) {
      this.#checkedBoots.set(node.nodeId, bootOf(node));
    }
    for (const segmentId of this.#retries.keys()) this.#retryRecovery(segmentId);
  }

  /** Starts or queues the recovery of a segment, unless it is running or backing off. */
  start(segment: SegmentRecord): void {
    const { segmentId } = segment;
    const retry = this.#retries.get(segmentId);
    if (retry !== undefined && this.#options.clock.monotonicMs() < retry.notBeforeMs) return;
    if (this.#recovering.has(segmentId)) return;
    if (this.#awaited.holdsBack(segment)) {
      this.#retries.set(segmentId, { notBeforeMs: 0, delayMs: RETRY_MS_MIN });
      return;
    }
    const isFirst = retry === undefined;
    const countMax = isFirst && this.#hasBacklog ? BACKLOG_COUNT_MAX : RECOVERY_COUNT_MAX;
    if (this.#recovering.size >= countMax) {
      if (isFirst) this.#waiting.add(segmentId);
      return;
    }
    this.#recovering.add(segmentId);
    void this.#recover(segment);
  }

  #startWaiting(): void {
    for (const segmentId of this.#waiting) {
      if (!this.#hasBacklog || this.#recovering.size >= BACKLOG_COUNT_MAX) return;
      this.#waiting.delete(segmentId);
      this.#retryRecovery(segmentId);
    }
  }

  #retryRecovery(segmentId: SegmentId): void {
    const metadata = this.#options.metadata.state;
    const segment = metadata.segments.get(segmentId);
    // If its leader has been heard from again in the meantime, it continues.
    if (segment !== undefined && isToBeRecovered(metadata, this.#options.sessions, segment)) {
      this.start(segment);
    } else this.#retries.delete(segmentId);
  }

  async #recover(segment: SegmentRecord): Promise<void> {
    const { segmentId } = segment;
    const startMs = this.#options.clock.monotonicMs();
    try {
      await this.#options.recovery.run(segment);
      this.#retries.delete(segmentId);
      this.#options.metrics.recovered(this.#options.clock.monotonicMs() - startMs);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      const delayMs = Math.min(
        2 * (this.#retries.get(segmentId)?.delayMs ?? RETRY_MS_MIN / 2),
        RETRY_MS_MAX,
      );
      const notBeforeMs = this.#options.clock.monotonicMs() + delayMs;
      this.#retries.set(segmentId, { notBeforeMs, delayMs });
      this.#options.logger.log('warn', 'a recovery has to wait', {
        segmentId,
        code: error.code,
        why: error.message,
      });
    } finally {
      this.#recovering.delete(segmentId);
      this.#startWaiting();
    }
  }

  /** As Controller.sealUnclean. */
  async sealUnclean(
    segmentId: SegmentId,
    confirmedEnd: Offset | null,
    offsetGap?: number,
  ): Promise<UncleanEnd> {
    const segment = this.#options.metadata.state.segments.get(segmentId);
    if (segment === undefined) {
      throw new WalrusError('SEGMENT_NOT_FOUND', `There is no segment ${segmentId}`);
    }
    if (this.#recovering.has(segmentId)) {
      const why = 'its recovery is being retried at this moment';
      throw new WalrusError(
        'CONFLICT',
        `Cannot seal segment ${segmentId} unclean: ${why}; try again`,
      );
    }
    this.#recovering.add(segmentId);
    try {
      const { recovery, sessions } = this.#options;
      return await recovery.runUnclean(
        segment,
        confirmedEnd,
        (id) => sessions.isAlive(id),
        offsetGap,
      );
    } finally {
      this.#recovering.delete(segmentId);
    }
  }
}
