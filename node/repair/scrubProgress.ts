/**
 * How far the scrub has come, and when it was where. It visits segments in the order of their ids.
 * Pure. Stored as: a CRC-32C of the rest (u32), version 1 (u8), the next segment (u64), and the
 * marks of the previous and of this pass, each a list of a segment (u64) and a time (u64).
 */
import { ByteReader, ByteWriter } from '../../base/binary/bytes.ts';
import { crc32c } from '../../base/binary/crc32c.ts';
import { failureOf } from '../../base/system/operationRunner.ts';

const VERSION = 1;
/** The precision of `oldestCheckMs`, in a pass of up to a week. */
const MARK_INTERVAL_MS = 12 * 3_600_000;
/** So that all of it fits into one sector. */
const MARKS_MAX = 15;

/** The segments from this one on were checked at this time or later. */
interface Mark {
  readonly segmentId: number;
  readonly atMs: number;
}

export class ScrubProgress {
  /** The lowest segment that this pass has not checked. */
  nextId = 0;
  #previous: Mark[] = [];
  /** Empty between two passes. */
  #current: Mark[] = [];

  /** Without intact bytes, it begins with the first pass. */
  static decode(bytes: Uint8Array): ScrubProgress {
    const progress = new ScrubProgress();
    const error = failureOf(() => {
      const reader = new ByteReader(bytes, 'progress of the scrub');
      const crc = reader.u32();
      if (reader.u8() !== VERSION) reader.fail('its version is unknown');
      const readMarks = (): Mark[] =>
        reader.list((entry) => ({ segmentId: entry.u64(), atMs: entry.u64() }));
      progress.nextId = reader.u64();
      progress.#previous = readMarks();
      progress.#current = readMarks();
      if (crc !== crc32c(bytes.subarray(4, bytes.length - reader.remaining)))
        reader.fail('its checksum is wrong');
    });
    return error ? new ScrubProgress() : progress;
  }

  encode(): Uint8Array {
    const writer = new ByteWriter().u32(0).u8(VERSION).u64(this.nextId);
    for (const marks of [this.#previous, this.#current])
      writer.list(marks, (entry, { segmentId, atMs }) => entry.u64(segmentId).u64(atMs));
    writer.patchU32(0, crc32c(writer.view().subarray(4)));
    return writer.finish();
  }

  /** All segments below this one are checked, and it is next. */
  advance(segmentId: number, nowMs: number): void {
    this.nextId = segmentId;
    const last = this.#current.at(-1);
    const isDue = !last || nowMs - last.atMs >= MARK_INTERVAL_MS;
    if (isDue && this.#current.length < MARKS_MAX)
      this.#current.push({ segmentId: last ? segmentId : 0, atMs: Math.max(0, Math.floor(nowMs)) });
  }

  endPass(): void {
    this.#previous = this.#current;
    this.#current = [];
    this.nextId = 0;
  }

  /**
   * No replica's last check is older than this time. During the first pass, it is when that began.
   * Null before then.
   */
  get oldestCheckMs(): number | null {
    const mark = this.#previous.findLast(({ segmentId }) => segmentId <= this.nextId);
    return (mark ?? this.#current[0])?.atMs ?? null;
  }
}
