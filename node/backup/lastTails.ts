/**
 * Decides which tails the last backup keeps in a full store. A later upload of their segment does
 * not replace them, because no backup names it. Only the deletion of their records does.
 */
import type { Clock } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { StoreReader } from '../../base/system/objectStore.ts';
import { inTurns } from '../../base/scheduling/sliced.ts';
import type { SegmentId } from '../../base/units.ts';
import type { TailObject } from '../../protocol/peer/cuts.ts';
import type { Backup } from '../state/tiering/fields.ts';
import type { Metadata } from '../state/types.ts';
import { Coverage } from './coverage.ts';
import { findPoint, loadPoint } from './restorePoints.ts';
import type { LoadedPoint, RestorePoint } from './restorePoints.ts';
import { neededSpans } from './tailReader.ts';

interface WatchedSpan {
  readonly topic: string;
  readonly topicId: number | undefined;
  readonly partition: number;
  readonly to: number;
  /** A log index by which its records were deleted; Infinity while any is retained. */
  deletedBy: number;
}

interface WatchedPoint extends Pick<LoadedPoint, 'name' | 'manifest'> {
  readonly spans: ReadonlyMap<SegmentId, WatchedSpan>;
}

export class LastTails {
  readonly #clock: Clock;
  /** The point that a restore chooses, and a later one that lags. None if they are damaged. */
  #points: readonly WatchedPoint[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Dates the deletions since the last call. @throws {WalrusError} A `storeError`. */
  async review(store: StoreReader, metadata: Metadata, last: Backup): Promise<void> {
    const chosen = await findPoint(store, metadata.clusterId, [last], {});
    const points = [chosen, chosen?.newer].filter((each) => each !== undefined);
    this.#points = await Promise.all(points.map((each) => this.#watch(store, each))).catch(
      (error: unknown) => {
        if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
        return [];
      },
    );
    for (const span of this.#points.flatMap(({ spans }) => [...spans.values()]))
      if (isDeleted(metadata, span))
        span.deletedBy = Math.min(span.deletedBy, metadata.lastApplied);
  }

  /** Those with records that were retained at this log index; null if that is not known. */
  neededAt(index: number): TailObject[] | null {
    if (this.#points.length === 0) return null;
    return this.#points.flatMap(({ manifest, spans }) => {
      const coverage = new Coverage(manifest);
      coverage.keepOnly((segmentId) => (spans.get(segmentId)?.deletedBy ?? 0) > index);
      return coverage.tails;
    });
  }

  async #watch(store: StoreReader, point: RestorePoint): Promise<WatchedPoint> {
    const known = this.#points.find(({ name }) => name === point.name);
    if (known !== undefined) return known;
    const loaded = await loadPoint(store, point, (work) => inTurns(this.#clock, work));
    const spans = new Map<SegmentId, WatchedSpan>();
    for (const [id, { to, segment }] of neededSpans(loaded)) {
      const { topic, partition } = segment;
      const topicId = loaded.state.topics.get(topic)?.topicId;
      spans.set(id, { topic, topicId, partition, to, deletedBy: Infinity });
    }
    return { name: point.name, manifest: loaded.manifest, spans };
  }
}

function isDeleted({ topics }: Metadata, { topic, topicId, partition, to }: WatchedSpan): boolean {
  const record = topics.get(topic);
  return record?.topicId !== topicId || (record?.partitions[partition]?.logStartOffset ?? 0) >= to;
}
