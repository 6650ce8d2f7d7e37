/** Reads one partition of a restore point: its uploaded segments, then those in the tails. */
import { assertDefined } from '../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { inOrder } from '../../base/scheduling/inOrder.ts';
import { offset } from '../../base/units.ts';
import { isOfTransaction, markerOf } from '../../protocol/marker.ts';
import { baseOffsetOf, producerIdOf, someBatch, splitBatches } from '../../protocol/recordBatch.ts';
import { segmentAt } from '../state/queries.ts';
import type { Extent } from '../state/tiering/fields.ts';
import { firstPendingAt, remoteOf } from '../state/tiering/remoteLog.ts';
import type { OffsetSpan } from '../state/tiering/remoteLog.ts';
import type { Metadata, PartitionRecord, SegmentRecord } from '../state/types.ts';
import type { Downloads, LoadedIndex, PartitionExtent } from '../tiering/downloads.ts';
import type { Chunk, ChunkContent } from '../tiering/layout.ts';
import { asDamage, owedMarkerAt } from './tailReader.ts';
import type { PieceContent, StoredPiece, TailIndex, TailReader } from './tailReader.ts';
import type { BackedUpTopic } from './topicSource.ts';

const CHUNKS_PER_REQUEST = 2;
const PIECES_AT_ONCE = 4;
const NONE: ReadonlySet<number> = new Set();

export interface TopicReading extends BackedUpTopic {
  readonly downloads: Downloads;
  readonly reader: TailReader;
  readonly index: TailIndex;
  /** Pieces that were downloaded together with those of other partitions. */
  readonly prefetched: ReadonlyMap<StoredPiece, PieceContent>;
}

/** Consecutive offsets: their batches, or CORRUPT_SEGMENT with the object in `details.key`. */
export interface Stretch extends OffsetSpan {
  readonly content: ChunkContent | WalrusError;
}

/** A segment of the backup. Its intact stretches are adjacent. */
export interface OriginalSegment {
  readonly facts: Pick<
    Extent,
    'from' | 'sizeBytes' | 'openedAtMs' | 'sealedAtMs' | 'originId' | 'isCompacted'
  >;
  readonly stretches: AsyncIterable<Stretch> | readonly Stretch[];
  /** Those that are not deleted, if the segment was uploaded. */
  readonly chunks?: readonly Chunk[];
}

/** The segments that were not uploaded. */
export function pendingSegmentsOf(state: Metadata, record: PartitionRecord): SegmentRecord[] {
  const ids = record.segments.slice(firstPendingAt(state, record));
  return ids.map((_, at) => segmentAt(state, ids, at));
}

/** Its methods throw a `storeError`. */
export class PartitionSource {
  readonly record: PartitionRecord;
  readonly #reading: TopicReading;
  readonly #partition: number;
  readonly #pending: readonly SegmentRecord[];
  /** Begun by the first transactional batch in the tails. */
  #outcomes: Promise<Outcomes> | null = null;

  constructor(reading: TopicReading, partition: number) {
    this.#reading = reading;
    this.#partition = partition;
    this.record = assertDefined(reading.topic.partitions[partition], 'The partition exists');
    this.#pending = pendingSegmentsOf(reading.point.state, this.record);
  }

  /** Whether it ends within a transaction. Call it after reading all segments. */
  async hasOpenTransaction(): Promise<boolean> {
    return (await this.#outcomes)?.hasOpen === true;
  }

  async *segments(): AsyncGenerator<OriginalSegment> {
    const { reader, point } = this.#reading;
    yield* this.#uploaded();
    for (const segment of this.#pending) {
      const { segmentId, baseOffset: from, openedAtMs, originId, isCompacted } = segment;
      const { sizeBytes = 0 } = reader.spans.get(segmentId) ?? {};
      const sealedAtMs = Math.max(openedAtMs, segment.sealedAtMs ?? point.atMs);
      yield {
        facts: { from, sizeBytes, openedAtMs, sealedAtMs, originId, isCompacted },
        stretches: this.#withOutcomes(this.#firstRun(this.#inTails(segment))),
      };
    }
  }

  async *#uploaded(): AsyncGenerator<OriginalSegment> {
    const { topic, downloads } = this.#reading;
    // Without a name, damage is not noted for a topic that has this name today.
    const at = { topic: '', topicId: topic.topicId, partition: this.#partition };
    const left = [...remoteOf(this.record).extents];
    for (let extent = left.shift(); extent !== undefined; extent = left.shift()) {
      const { from, to } = extent;
      if (to <= this.record.logStartOffset) continue;
      const index = await downloads.index({ at, extent }).catch(asDamage);
      if (isWalrusError(index)) yield { facts: extent, stretches: [{ from, to, content: index }] };
      else if (extent.level > 0) left.unshift(...index.extents);
      else
        yield {
          facts: extent,
          stretches: this.#firstRun(this.#chunks({ at, extent }, index)),
          chunks: index.chunks.filter((chunk) => chunk.to > this.record.logStartOffset),
        };
    }
  }

  async *#chunks(source: PartitionExtent, index: LoadedIndex): AsyncGenerator<Stretch> {
    const requests = Map.groupBy(
      index.chunks,
      ({ part }, at) => `${part}/${Math.floor(at / CHUNKS_PER_REQUEST)}`,
    );
    for (const chunks of requests.values()) {
      const buffers = chunks.map(({ sizeBytes }) => new Uint8Array(sizeBytes));
      const contents = this.#reading.downloads.chunks(source, chunks, index.body, buffers);
      yield* await Promise.all(
        chunks.map(async ({ from, to }, at) => ({
          from,
          to,
          content: await assertDefined(contents[at], 'Each chunk is downloaded').catch(asDamage),
        })),
      );
    }
  }

  /** Skips what is deleted. A segment has no hole inside, so damage after a record ends it. */
  async *#firstRun(stretches: AsyncIterable<Stretch>): AsyncGenerator<Stretch> {
    let hasRecords = false;
    let ending: WalrusError | null = null;
    for await (const stretch of stretches) {
      if (stretch.to <= this.record.logStartOffset) continue;
      if (!isWalrusError(stretch.content)) hasRecords = true;
      else if (hasRecords) ending ??= stretch.content;
      yield { ...stretch, content: ending ?? stretch.content };
    }
  }

  async *#inTails(segment: SegmentRecord): AsyncGenerator<Stretch> {
    const { segmentId, baseOffset } = segment;
    const { index, reader } = this.#reading;
    const { to: end, firstCut } = reader.spans.get(segmentId) ?? { to: baseOffset, firstCut: 0 };
    let at = baseOffset;
    let cut = firstCut;
    const pieces = index.pieces.get(segmentId) ?? [];
    for await (const [piece, batches] of inOrder(pieces, PIECES_AT_ONCE, (each) =>
      this.#read(each),
    )) {
      const { from } = piece;
      if (from < at) continue;
      if (from > at) yield { from: at, to: from, content: this.#damageSince(cut) };
      at = offset(Math.min(piece.to, end));
      cut = piece.cut;
      yield {
        from,
        to: at,
        content: isWalrusError(batches) ? batches : { batches, aborted: NONE },
      };
    }
    if (at < end) yield { from: at, to: end, content: this.#damageSince(cut) };
    else yield* this.#owedMarkers(segment, end);
  }

  #owedMarkers({ segmentId }: SegmentRecord, end: number): Stretch[] {
    const { manifest, atMs } = this.#reading.point;
    return manifest.owed
      .filter((each) => each.segmentId === segmentId)
      .map((owed, at) => {
        const from = offset(end + at);
        const batches = owedMarkerAt(owed, from, atMs);
        return { from, to: offset(from + 1), content: { batches, aborted: NONE } };
      });
  }

  async #read(piece: StoredPiece): Promise<[StoredPiece, PieceContent]> {
    const { prefetched, reader } = this.#reading;
    const content = prefetched.get(piece);
    if (content !== undefined) return [piece, content];
    return assertDefined((await reader.readEach([piece]))[0], 'The piece was read');
  }

  /** The first damaged tail that can have had the next piece. Only its index would tell. */
  #damageSince(cut: number): WalrusError {
    const found = this.#reading.index.damage.find((each) => each.cut >= cut);
    return found?.error ?? new WalrusError('CORRUPT_SEGMENT', 'No tail has these records');
  }

  async *#withOutcomes(stretches: AsyncIterable<Stretch>): AsyncGenerator<Stretch> {
    for await (const stretch of stretches) {
      const { content } = stretch;
      if (isWalrusError(content) || !someBatch(content.batches, isOfTransaction)) {
        yield stretch;
        continue;
      }
      const outcomes = await (this.#outcomes ??= this.#findOutcomes());
      const offsets = splitBatches(content.batches).map((batch) => baseOffsetOf(batch));
      const aborted = new Set(offsets.filter((each) => outcomes.aborted.has(each)));
      yield { ...stretch, content: { ...content, aborted } };
    }
  }

  /** Finds the batches in the tails whose transaction had not committed (T6). */
  async #findOutcomes(): Promise<Outcomes> {
    const outcomes = new Outcomes();
    let end = 0;
    for (const segment of this.#pending) {
      for await (const { from, to, content } of this.#firstRun(this.#inTails(segment))) {
        if (isWalrusError(content)) continue;
        if (from > end) outcomes.abortOpen();
        outcomes.add(content.batches);
        end = to;
      }
    }
    return outcomes;
  }
}

class Outcomes {
  /** Includes those of open transactions. */
  readonly aborted = new Set<number>();
  readonly #open = new Map<number, number[]>();

  get hasOpen(): boolean {
    return this.#open.size > 0;
  }

  add(batches: Uint8Array): void {
    for (const batch of splitBatches(batches).filter((each) => isOfTransaction(each))) {
      const producerId = producerIdOf(batch);
      const marker = markerOf(batch);
      if (marker !== null) {
        this.#decide(producerId, marker.isCommitted);
        continue;
      }
      this.#open.getOrInsertComputed(producerId, () => []).push(baseOffsetOf(batch));
      this.aborted.add(baseOffsetOf(batch));
    }
  }

  #decide(producerId: number, isCommitted: boolean): void {
    if (isCommitted) for (const each of this.#open.get(producerId) ?? []) this.aborted.delete(each);
    this.#open.delete(producerId);
  }

  /** At a hole: the next marker may be another transaction's (T4). */
  abortOpen(): void {
    this.#open.clear();
  }
}
