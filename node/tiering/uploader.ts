/** Runs the steps of this node's share of the remote logs: one per partition, several at once. */
import { isWalrusError } from '../../base/errors.ts';
import { Backoff } from '../../base/scheduling/backoff.ts';
import { inTurns, visitEach } from '../../base/scheduling/sliced.ts';
import { MIB } from '../../base/units.ts';
import type { NodeId } from '../../base/units.ts';
import { partitionKey } from '../state/partitionKey.ts';
import type { PartitionIdentity } from '../state/partitionKey.ts';
import { partitionRecord } from '../state/queries.ts';
import { remoteOf } from '../state/tiering/remoteLog.ts';
import { cleanerOf } from '../compaction/cleanerChoice.ts';
import type { DiskSpace } from '../segments/diskSpace.ts';
import { allPartitions } from './partitions.ts';
import { runStep } from './runStep.ts';
import type { StepServices } from './runStep.ts';
import type { StandIns } from './standIns.ts';
import { nextStep } from './steps.ts';
import type { Step } from './steps.ts';

/** Most uploads are small, and mostly wait. */
const STEPS_AT_ONCE = 16;
/** From this size on, a node with a replica uploads a segment. */
const LARGE_BYTES = 32 * MIB;
/** The pause after a failed step. */
const RETRY_BACKOFF = new Backoff({ minMs: 500, maxMs: 30_000 });

export interface UploaderOptions extends StepServices {
  readonly standIns: Pick<StandIns, 'uploaderIds'>;
  readonly space: Pick<DiskSpace, 'level'>;
}

export class Uploader {
  readonly #options: UploaderOptions;
  /** These three are by `partitionKey`. The queue is in the order of arrival. */
  readonly #queue = new Map<string, PartitionIdentity>();
  readonly #running = new Set<string>();
  readonly #pauses = new Map<string, { readonly untilMs: number; readonly delayMs: number }>();
  #isStopped = false;

  constructor(options: UploaderOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Looks at every partition. */
  async round(): Promise<void> {
    const { clock, metadata } = this.#options;
    for (const [key, { untilMs }] of this.#pauses) {
      if (clock.monotonicMs() > untilMs + RETRY_BACKOFF.maxMs) this.#pauses.delete(key);
    }
    await inTurns(
      clock,
      visitEach(allPartitions(metadata.state), ({ at }) => this.look(at)),
    );
  }

  /** Looks at a partition that may have changed. */
  look({ topic, topicId, partition }: PartitionIdentity): void {
    const at = { topic, topicId, partition };
    this.#queue.set(partitionKey(at), at);
    for (const [key, next] of this.#queue) {
      if (this.#isStopped || this.#running.size >= STEPS_AT_ONCE) return;
      this.#queue.delete(key);
      const isPaused = (this.#pauses.get(key)?.untilMs ?? 0) > this.#options.clock.monotonicMs();
      const step = isPaused || this.#running.has(key) ? null : this.#ownStep(next);
      if (step !== null) void this.#run(next, step);
    }
  }

  #ownStep(at: PartitionIdentity): Step | null {
    const { settings, stores, space, self } = this.#options;
    const metadata = this.#options.metadata.state;
    if (metadata.topics.get(at.topic)?.topicId !== at.topicId) return null;
    const { pageLength } = settings;
    const step = nextStep(metadata, at, {
      pageLength,
      canWrite: stores.mayWrite,
      hasSpace: space.level === 'Enough',
    });
    return step !== null && this.#ownerOf(at, step) === self.nodeId ? step : null;
  }

  /** While nodes disagree, one ends the other's attempt, but nothing is at risk. */
  #ownerOf(at: PartitionIdentity, step: Step): NodeId | null {
    const {
      metadata,
      standIns: { uploaderIds },
    } = this.#options;
    const { attempt } = remoteOf(partitionRecord(metadata.state, at.topic, at.partition));
    if (attempt !== null && uploaderIds.has(attempt.nodeId)) return attempt.nodeId;
    const isLarge = step.type === 'Upload' && (step.segment.sizeBytes ?? 0) >= LARGE_BYTES;
    const holders = isLarge ? step.segment.ensemble.map(({ nodeId }) => nodeId) : [];
    return (
      cleanerOf(
        at,
        holders.filter((id) => uploaderIds.has(id)),
      ) ?? cleanerOf(at, uploaderIds)
    );
  }

  async #run(at: PartitionIdentity, step: Step): Promise<void> {
    const { clock, logger } = this.#options;
    const key = partitionKey(at);
    this.#running.add(key);
    try {
      await runStep(this.#options, at, step);
      this.#pauses.delete(key);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      const delayMs = this.#pauses.get(key)?.delayMs ?? RETRY_BACKOFF.minMs;
      this.#pauses.set(key, {
        untilMs: clock.monotonicMs() + delayMs,
        delayMs: RETRY_BACKOFF.after(delayMs),
      });
      logger.log('info', 'tiering has to wait', { ...at, step: step.type, why: error.message });
    }
    this.#running.delete(key);
    this.look(at);
  }
}
