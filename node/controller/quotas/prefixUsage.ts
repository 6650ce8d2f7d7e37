/**
 * Measures what the topics of some prefixes take on the disks: the blocks of each segment, times
 * its topic's replication factor. Temporary copies of moves, repairs and compaction do not count,
 * and neither do deleted replicas on a disk that is down: a team has no influence on them.
 */
import { inTurns, visitEach } from '../../../base/scheduling/sliced.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { SegmentId } from '../../../base/units.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { PeerRpc } from '../../peers/types.ts';
import type { MetadataChange } from '../../state/change.ts';
import { partitionRecord } from '../../state/queries.ts';
import type { PartitionRecord, SegmentRecord, TopicRecord } from '../../state/types.ts';
import { estimateBlockBytes, requestBlockSizes } from './blockSizes.ts';
import type { Usage } from './quotaVerdict.ts';

/** After this time, a segment that cannot be measured is estimated, so that a team recovers. */
export const UNKNOWN_SIZE_MS_MAX = 30_000;
/** The sealed segments that one round measures. A new metadata leader has to measure all. */
const SEALED_COUNT_MAX = 10_000;

export interface PrefixUsageOptions {
  readonly clock: Clock;
  readonly rpc: PeerRpc;
  readonly metadata: Pick<MetadataService, 'state' | 'onApplied'>;
}

export interface Measurement {
  readonly byPrefix: ReadonlyMap<string, Usage>;
  /** How many segments the nodes had to measure. */
  readonly requestedCount: number;
}

/** One replica of a partition: its sealed segments that are measured, and the others. */
interface PartitionSum {
  readonly segmentCount: number;
  readonly sizedBytes: number;
  readonly unsized: readonly SegmentRecord[];
}

interface CoveredTopic {
  readonly prefixes: readonly string[];
  readonly replicas: number;
  readonly sums: readonly PartitionSum[];
}

/** The last reported size of a segment's blocks; null if there was none. */
interface Report {
  readonly sizeBytes: number | null;
  readonly firstAskedMs: number;
}

export class PrefixUsage {
  readonly #options: PrefixUsageOptions;
  /** A partition is added up again only after one of its segments has changed. */
  readonly #sums = new WeakMap<PartitionRecord, PartitionSum>();
  /** The blocks of sealed segments. A segment whose replicas change gets a new record. */
  readonly #measured = new WeakMap<SegmentRecord, number>();
  #reports: ReadonlyMap<SegmentId, Report> = new Map();
  #nextSealedAt = 0;

  constructor(options: PrefixUsageOptions) {
    this.#options = options;
    options.metadata.onApplied((change) => this.#onApplied(change));
  }

  /** Drops the reports of an earlier leadership, after which the segments may have grown. */
  reset(): void {
    this.#reports = new Map();
  }

  /** Calls must not overlap. */
  async measure(prefixes: readonly string[]): Promise<Measurement> {
    const topics = await this.#findCovered(prefixes);
    const unsized = topics.flatMap(({ sums }) => sums.flatMap((sum) => sum.unsized));
    const requestedCount = await this.#requestSizes(unsized);
    const byPrefix = new Map(prefixes.map((each) => [each, { usedBytes: 0, isComplete: true }]));
    for (const topic of topics) {
      const { usedBytes, isComplete } = this.#addUp(topic);
      for (const usage of topic.prefixes.flatMap((prefix) => byPrefix.get(prefix) ?? [])) {
        usage.usedBytes += usedBytes;
        usage.isComplete &&= isComplete;
      }
    }
    return { byPrefix, requestedCount };
  }

  async #findCovered(all: readonly string[]): Promise<readonly CoveredTopic[]> {
    const { clock, metadata } = this.#options;
    const wanted = new Set(all);
    const lengths = [...new Set(all.map(({ length }) => length))];
    const covered: CoveredTopic[] = [];
    const visit = ({ name, replication, partitions }: TopicRecord): void => {
      const prefixes = lengths
        .filter((length) => length <= name.length)
        .map((length) => name.slice(0, length))
        .filter((prefix) => wanted.has(prefix));
      if (prefixes.length === 0) return;
      const sums = partitions.map((partition) => this.#sum(partition));
      covered.push({ prefixes, replicas: replication.replicas, sums });
    };
    const topics = metadata.state.topics.values();
    await inTurns(
      clock,
      visitEach(topics, visit, ({ partitions }) => partitions.length),
    );
    return covered;
  }

  #sum(partition: PartitionRecord): PartitionSum {
    const segmentCount = partition.segments.length;
    const known = this.#sums.get(partition);
    // A segment that has left the metadata entirely does not name its partition any more.
    if (known?.segmentCount === segmentCount) return known;
    const { segments } = this.#options.metadata.state;
    const records = partition.segments.flatMap((id) => segments.get(id) ?? []);
    const sum = {
      segmentCount,
      sizedBytes: records.reduce((bytes, each) => bytes + (this.#measured.get(each) ?? 0), 0),
      unsized: records.filter((each) => !this.#measured.has(each)),
    };
    this.#sums.set(partition, sum);
    return sum;
  }

  #onApplied(change: MetadataChange): void {
    for (const id of change.segments) {
      const segment = this.#options.metadata.state.segments.get(id);
      if (segment !== undefined) this.#forgetSum(segment);
    }
  }

  #forgetSum({ topic, partition }: SegmentRecord): void {
    const record = partitionRecord(this.#options.metadata.state, topic, partition);
    if (record !== undefined) this.#sums.delete(record);
  }

  /** @returns how many it has requested. */
  async #requestSizes(segments: readonly SegmentRecord[]): Promise<number> {
    const { clock, rpc, metadata } = this.#options;
    const nowMs = clock.monotonicMs();
    const sealed = segments.filter(({ state }) => state === 'SEALED');
    // Segments without a reachable replica must not keep the others from their turn.
    const first = sealed.length > SEALED_COUNT_MAX ? this.#nextSealedAt % sealed.length : 0;
    const due = sealed.slice(first, first + SEALED_COUNT_MAX);
    const requested = [...segments.filter(({ state }) => state !== 'SEALED'), ...due];
    const sizes = await requestBlockSizes(rpc, metadata.state, requested);
    this.#nextSealedAt = first + due.filter(({ segmentId }) => !sizes.has(segmentId)).length;
    for (const segment of due) {
      const sizeBytes = sizes.get(segment.segmentId);
      if (sizeBytes === undefined) continue;
      this.#measured.set(segment, sizeBytes);
      this.#forgetSum(segment);
    }
    this.#reports = new Map(
      segments.map(({ segmentId }) => {
        const { sizeBytes = null, firstAskedMs = nowMs } = this.#reports.get(segmentId) ?? {};
        return [segmentId, { sizeBytes: sizes.get(segmentId) ?? sizeBytes, firstAskedMs }];
      }),
    );
    return requested.length;
  }

  #addUp({ replicas, sums }: CoveredTopic): Usage {
    const nowMs = this.#options.clock.monotonicMs();
    let bytes = sums.reduce((total, sum) => total + sum.sizedBytes, 0);
    let isComplete = true;
    for (const segment of sums.flatMap(({ unsized }) => unsized)) {
      const { sizeBytes = null, firstAskedMs = nowMs } = this.#reports.get(segment.segmentId) ?? {};
      bytes += sizeBytes ?? estimateBlockBytes(segment.sizeBytes);
      isComplete &&= sizeBytes !== null || nowMs - firstAskedMs >= UNKNOWN_SIZE_MS_MAX;
    }
    return { usedBytes: replicas * bytes, isComplete };
  }
}
