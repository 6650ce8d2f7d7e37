/**
 * The segments of one embedded topic: where it starts, how far it is durable, and when a segment
 * begins and goes. Only whole segments are freed, and the last one takes the appends.
 *
 * Invariants: startOffset <= durableOffset <= tail, and no cursor is beyond durableOffset.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import { concatBytes } from '../../../base/binary/bytes.ts';
import { isWalrusError, WalrusError } from '../../../base/errors.ts';
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { KIB, MIB, offset, type Offset } from '../../../base/units.ts';
import { baseOffsetOf, latestTimestampOf, splitBatches } from '../../../protocol/recordBatch.ts';
import type { StoredReplica } from '../replica.ts';
import type { ReadResult } from '../types.ts';
import type { Directory, TopicEntry } from './directory.ts';
import { ageCheckMs, startBySize, type EmbeddedRetention } from './retention.ts';

/** A segment ends with the block in which it reaches an eighth of its topic, within these sizes. */
const SEGMENTS_PER_TOPIC = 8;
const SEGMENT_BYTES_MIN = 512 * KIB;
const SEGMENT_BYTES_MAX = 256 * MIB;
/** A last segment whose records are all deleted is only worth replacing from this size on. */
const REPLACED_BYTES_MIN = 128 * KIB;
const SCAN_BYTES = 64 * KIB;

export interface LogHost {
  readonly directory: Directory;
  /** Its timers do not keep the process alive. */
  readonly idleClock: Clock;
  readonly isSynced: boolean;
}

export class TopicLog {
  readonly entry: TopicEntry;
  /** Why it can no longer be used; null while it can. */
  ended: WalrusError | null = null;
  /** Whether a batch that is still being built has its space in the last segment. */
  hasOpenBatch = false;
  readonly #host: LogHost;
  #listeners: Set<() => void> | null = null;
  #ageTimer: Timer | null = null;

  constructor(host: LogHost, entry: TopicEntry) {
    this.#host = host;
    this.entry = entry;
    this.#recover();
    this.#expire();
  }

  /** A crash may have torn the end of a segment, and kept the next one. */
  #recover(): void {
    const { directory } = this.#host;
    const { note, segments, cursors } = this.entry;
    const gap = segments.findIndex(({ baseOffset }, index) => {
      const before = segments[index - 1];
      if (before === undefined || before.tail === baseOffset) return false;
      return before.damage === null && baseOffset > (note.state.sealedOffset ?? 0);
    });
    // The newest first, so that a second crash leaves no gap of its own.
    if (gap >= 0) directory.deleteSegments(segments.splice(gap).reverse());
    if (this.last.damage) return;
    // Without syncs, a note may have outlived the records that it refers to.
    const { tail } = this.last;
    if (this.startOffset > tail) directory.update(note, { startOffset: tail });
    for (const cursor of cursors.values())
      if (cursor.state.offset > tail) directory.update(cursor, { offset: tail });
  }

  get name(): string {
    return this.entry.note.state.topic;
  }

  get last(): StoredReplica {
    return assertDefined(this.entry.segments.at(-1), 'A topic has a segment');
  }

  get startOffset(): Offset {
    return (this.entry.note.state.startOffset ?? 0) as Offset;
  }

  get durableOffset(): Offset {
    return (this.entry.segments.find(isBeingWritten) ?? this.last).durableTail;
  }

  get sizeBytes(): number {
    return this.entry.segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  get retention(): EmbeddedRetention {
    return this.entry.note.state.retention ?? {};
  }

  /** @throws {WalrusError} TOPIC_NOT_FOUND, SHUTTING_DOWN */
  checkUsable(): void {
    if (this.ended) throw this.ended;
  }

  /** As `StoredReplica.reserve`, in a new segment if one is due. */
  reserve(batchBytes: number): number {
    const { last } = this;
    if (batchBytes > last.log.reservedBytes && last.damage === null && this.#isFull(last)) {
      this.#roll();
      this.retain();
    }
    return this.last.reserve(batchBytes);
  }

  #isFull({ sizeBytes }: StoredReplica): boolean {
    const shareBytes = Math.min(SEGMENT_BYTES_MAX, this.sizeBytes / SEGMENTS_PER_TOPIC);
    return sizeBytes >= Math.max(SEGMENT_BYTES_MIN, shareBytes);
  }

  #roll(): void {
    assert(!this.hasOpenBatch, 'An open batch stays in the segment that has its space');
    this.#host.directory.addSegment(this.entry, this.last.tail);
  }

  /** @throws {WalrusError} OFFSET_OUT_OF_RANGE if the record at an offset has been deleted */
  checkKept(at: number): void {
    const { startOffset, name } = this;
    if (at >= startOffset) return;
    const message =
      `Cannot read offset ${at} of topic "${name}": the records before ${startOffset} have been ` +
      'deleted; to skip them, continue at topic.startOffset, for a cursor with seek()';
    throw new WalrusError('OFFSET_OUT_OF_RANGE', message, { details: { startOffset } });
  }

  /** Reads from the segment that has an offset. */
  read(from: Offset, maxBytes: number): ReadResult {
    this.checkKept(from);
    const segment =
      this.entry.segments.findLast(({ baseOffset }) => baseOffset <= from) ?? this.last;
    if (segment !== this.last && from >= segment.tail) {
      const message = `Cannot read offset ${from} of topic "${this.name}": its segment has lost its end`;
      throw segment.damage ?? new WalrusError('CORRUPT_SEGMENT', message);
    }
    return segment.read(from, this.durableOffset, maxBytes);
  }

  /** The same, but it continues in the next segments while whole batches fit. */
  readAcross(from: Offset, maxBytes: number): ReadResult {
    const first = this.read(from, maxBytes);
    const parts = [first.bytes];
    let { nextOffset } = first;
    let leftBytes = maxBytes - first.bytes.length;
    for (const { baseOffset, damage } of this.entry.segments) {
      if (baseOffset !== nextOffset || baseOffset === from || leftBytes <= 0 || damage) continue;
      const more = this.read(nextOffset, leftBytes);
      leftBytes -= more.bytes.length;
      if (leftBytes < 0) break;
      parts.push(more.bytes);
      nextOffset = more.nextOffset;
    }
    return parts.length === 1 ? first : { bytes: concatBytes(parts), nextOffset };
  }

  findByTime(timestampMs: number): Offset | null {
    for (const segment of this.entry.segments) {
      let found = segment.findByTime(timestampMs);
      if (found !== null && found < this.startOffset) found = this.#scanKept(segment, timestampMs);
      if (found !== null) return offset(Math.max(found, this.startOffset));
    }
    return null;
  }

  /** The index only finds a segment's first match, which may be a deleted batch. */
  #scanKept(segment: StoredReplica, timestampMs: number): Offset | null {
    let from = this.startOffset;
    while (from < segment.durableTail) {
      const { bytes, nextOffset } = segment.read(from, segment.durableTail, SCAN_BYTES);
      const batch = splitBatches(bytes).find((each) => latestTimestampOf(each) >= timestampMs);
      if (batch) return baseOffsetOf(batch);
      from = nextOffset;
    }
    return isBeingWritten(segment) ? from : null;
  }

  deleteBefore(wanted: number): void {
    const { directory } = this.#host;
    const { note, segments } = this.entry;
    assert(wanted <= this.durableOffset, 'Only durable records are deleted');
    if (wanted > this.startOffset) directory.update(note, { startOffset: wanted });
    const { startOffset, last } = this;
    const isSpent = startOffset === last.tail && last.sizeBytes >= REPLACED_BYTES_MIN;
    if (isSpent && !this.hasOpenBatch && last.damage === null) this.#roll();
    const count = segments.findLastIndex(({ baseOffset }) => baseOffset <= startOffset);
    if (count > 0) directory.deleteSegments(segments.splice(0, count));
  }

  setRetention(retention: EmbeddedRetention): void {
    this.#host.directory.update(this.entry.note, { retention });
    this.#ageTimer?.cancel();
    this.#expire();
  }

  /** Applies the rules on size and cursors. */
  retain(): void {
    const { segments, cursors } = this.entry;
    const { maxBytes, maxAgeMs, untilCommitted = false } = this.retention;
    // Bytes that may still be lost must not displace those that are safe.
    let start =
      maxBytes === undefined
        ? 0
        : startBySize(
            segments.filter((each) => !isBeingWritten(each)),
            maxBytes,
          );
    if (untilCommitted && cursors.size > 0) {
      let slowest = Infinity;
      for (const { state } of cursors.values()) slowest = Math.min(slowest, state.offset);
      start = Math.max(start, slowest);
    }
    if (start + this.startOffset > 0) this.deleteBefore(Math.min(start, this.durableOffset));
    if (maxAgeMs === undefined || this.startOffset >= this.last.tail) return;
    this.#ageTimer ??= this.#host.idleClock.setTimer(ageCheckMs(maxAgeMs), () => this.#expire());
  }

  /** Applies all rules. */
  #expire(): void {
    const { idleClock, directory } = this.#host;
    const { maxAgeMs } = this.retention;
    this.#ageTimer = null;
    if (maxAgeMs !== undefined)
      this.deleteBefore(
        Math.min(this.#firstSince(idleClock.wallMs() - maxAgeMs), this.durableOffset),
      );
    this.retain();
    directory.writeNotes();
  }

  /** Damage hides the age of records, so they stay, and their readers get the error. */
  #firstSince(timestampMs: number): number {
    try {
      return this.findByTime(timestampMs) ?? Infinity;
    } catch (error) {
      if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
      return 0;
    }
  }

  /** A group commit with changes of this topic has ended. */
  onDurable(): void {
    if (this.ended) return;
    const { directory, isSynced } = this.#host;
    const { note, segments } = this.entry;
    const sealedOffset = (segments.find(isBeingWritten) ?? this.last).baseOffset;
    const isNew = segments.length > 1 && sealedOffset > (note.state.sealedOffset ?? 0);
    if (isSynced && isNew) directory.update(note, { sealedOffset });
    this.retain();
    this.wake();
  }

  /** Resolves at the next `wake`, or when the signal aborts. */
  changed(signal?: AbortSignal): Promise<void> {
    const listeners = (this.#listeners ??= new Set());
    return new Promise((resolve) => {
      const listener = (): void => {
        listeners.delete(listener);
        signal?.removeEventListener('abort', listener);
        resolve();
      };
      listeners.add(listener);
      signal?.addEventListener('abort', listener);
    });
  }

  /** Lets the readers that wait look again. */
  wake(): void {
    this.#listeners?.forEach((listener) => listener());
  }

  end(reason: WalrusError): void {
    this.ended = reason;
    this.#ageTimer?.cancel();
    this.wake();
  }
}

function isBeingWritten({ durableTail, tail }: StoredReplica): boolean {
  return durableTail < tail;
}
