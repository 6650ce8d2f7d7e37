/** Measures all topics on demand. Callers share a measurement, so polling costs a bounded share. */
import { inTurns, visitEach } from '../../../base/scheduling/sliced.ts';
import type { SegmentId } from '../../../base/units.ts';
import { within } from '../../../base/scheduling/within.ts';
import { committedSizes } from '../../controller/retention/committedSizes.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { isListed } from '../../state/mutableMetadata.ts';
import { remoteBytesOf } from '../../state/tiering/remoteLog.ts';
import type { SegmentRecord } from '../../state/types.ts';

type Context = ServerContext<'metadata' | 'rpc'>;

/** A measurement is reused for a second, and for ten more per 100,000 segments. */
const REUSE_MS = 1000;
const REUSE_MS_PER_SEGMENT = 0.1;
/** After this wait, callers get the previous measurement. */
const WAIT_MS_MAX = 500;

export interface TopicSize {
  readonly topic: string;
  readonly topicId: number;
  /** Of one replica, including open segments. */
  readonly sizeBytes: number;
  /** In the object store. */
  readonly remoteBytes: number;
}

export class TopicSizes {
  readonly #context: Context;
  #byTopicId: ReadonlyMap<number, number> | null = null;
  /** What leaders reported last. It stands in while one does not respond. */
  #reported: ReadonlyMap<SegmentId, number> = new Map();
  #measuring = Promise.resolve();
  #dueMs = -Infinity;

  constructor(context: Context) {
    this.#context = context;
  }

  /** The topics that exist now. One that is newer than the measurement has size 0. */
  async all(): Promise<TopicSize[]> {
    const { clock, metadata } = this.#context;
    if (clock.monotonicMs() >= this.#dueMs) this.#measuring = this.#measure();
    await (this.#byTopicId === null
      ? this.#measuring
      : within(clock, WAIT_MS_MAX, this.#measuring));
    return [...metadata.state.topics.values()].map(({ name, topicId, partitions }) => ({
      topic: name,
      topicId,
      sizeBytes: this.#byTopicId?.get(topicId) ?? 0,
      remoteBytes: partitions.reduce((sum, record) => sum + remoteBytesOf(record), 0),
    }));
  }

  async #measure(): Promise<void> {
    this.#dueMs = Infinity;
    const { clock, rpc } = this.#context;
    const metadata = this.#context.metadata.state;
    const sizes = new Map<number, number>();
    const add = (topicId: number, sizeBytes: number): void =>
      void sizes.set(topicId, (sizes.get(topicId) ?? 0) + sizeBytes);
    const unsized = new Map<SegmentRecord, number>();
    const visit = (segment: SegmentRecord): void => {
      const topicId = metadata.topics.get(segment.topic)?.topicId;
      if (topicId === undefined || !isListed(segment)) return;
      if (segment.sizeBytes === null) unsized.set(segment, topicId);
      else add(topicId, segment.sizeBytes);
    };
    await inTurns(clock, visitEach(metadata.segments.values(), visit));
    const reported = new Map(await committedSizes(rpc, metadata, [...unsized.keys()]));
    for (const [{ segmentId }, topicId] of unsized) {
      const sizeBytes = reported.get(segmentId) ?? this.#reported.get(segmentId) ?? 0;
      reported.set(segmentId, sizeBytes);
      add(topicId, sizeBytes);
    }
    this.#reported = reported;
    this.#byTopicId = sizes;
    this.#dueMs = clock.monotonicMs() + REUSE_MS + REUSE_MS_PER_SEGMENT * metadata.segments.size;
  }
}
