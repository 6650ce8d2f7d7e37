/**
 * Turns slices of blocks into whole, verified batches, by removing the frame headers in place. A
 * large read is verified at once, against the checksum that follows from those of its batches. That
 * finds the same damage in under half the time.
 */
import { moveToFront } from '../../../base/binary/copy.ts';
import { combineCrc32c, crc32c, portableCrc32c } from '../../../base/binary/crc32c.ts';
import { BATCH_FIELD, computeBatchCrc } from '../../../protocol/recordBatch.ts';
import type { BlockEpoch } from '../blocks/blockHeader.ts';
import {
  decodeFrame,
  FRAME_HEADER_BYTES,
  FRAME_PEEK_BYTES,
  frameBytes,
  newFrame,
} from '../blocks/frame.ts';

/** A part of a block that begins with a frame. */
interface Slice {
  readonly epoch: BlockEpoch;
  /** The size of the block. */
  readonly capacity: number;
  readonly position: number;
  readonly length: number;
}

interface Offsets {
  /** Of the first batch. */
  readonly baseOffset: number;
  /** No batch that reaches beyond this offset is taken. */
  readonly limit: number;
}

/** One read: a buffer that fills from the front. */
export class BatchUnpacker {
  /** Of the batches so far. */
  length = 0;
  nextOffset: number;
  /** What is wrong with the frame after them. */
  problem: string | null = null;
  /** Whether no further batch can follow. */
  isDone = false;
  readonly #limit: number;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #frame = newFrame();
  /** What the checksum of all batches so far must be; null if each is verified alone. */
  #expectedCrc: number | null;

  /** @param isJoint - The batches are not verified before `isIntact`. */
  constructor(bytes: Uint8Array, { baseOffset, limit }: Offsets, isJoint: boolean) {
    this.nextOffset = baseOffset;
    this.#limit = limit;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset);
    this.#expectedCrc = isJoint ? 0 : null;
  }

  /** Whether all batches so far have the right checksums. */
  isIntact(): boolean {
    if (this.#expectedCrc === null) return true;
    return crc32c(this.#bytes.subarray(0, this.length)) === this.#expectedCrc;
  }

  /**
   * Takes the whole frames of a slice.
   * @param start - Where it is in the buffer, behind the batches so far.
   * @returns how many of its bytes they had
   */
  take({ epoch, capacity, position, length }: Slice, start: number): number {
    const bytes = this.#bytes;
    const frame = this.#frame;
    const end = start + length;
    const spot = { bytes, view: this.#view, at: start, epoch, position, capacity };
    while (!this.isDone && spot.at + FRAME_PEEK_BYTES <= end) {
      if (!decodeFrame(spot, frame)) this.#fail('there is no valid frame');
      else if (frame.baseOffset !== this.nextOffset)
        this.#fail(`the frame is of offset ${frame.baseOffset}`);
      else if (frame.baseOffset + frame.span > this.#limit) this.isDone = true;
      else {
        const size = frameBytes(frame.batchLength);
        if (spot.at + size > end) {
          // Without this, the rest of the buffer would be read again, in vain.
          this.isDone = size > bytes.length - this.length;
          break;
        }
        if (!this.#takeBatch(spot.at + FRAME_HEADER_BYTES)) break;
        spot.at += size;
        spot.position += size;
      }
    }
    return spot.at - start;
  }

  #takeBatch(at: number): boolean {
    const { batchLength, baseOffset, span, crc } = this.#frame;
    if (this.#expectedCrc !== null) {
      // A batch's checksum leaves out its first fields. The frame's has covered them.
      const { ATTRIBUTES } = BATCH_FIELD;
      const before = portableCrc32c(this.#bytes, this.#expectedCrc, at, at + ATTRIBUTES);
      this.#expectedCrc = combineCrc32c(before, crc, batchLength - ATTRIBUTES);
    } else if (computeBatchCrc(this.#bytes, at, batchLength) !== crc) {
      this.#fail('the checksum of the batch is wrong');
      return false;
    }
    moveToFront(this.#bytes, this.length, at, at + batchLength);
    this.length += batchLength;
    this.nextOffset = baseOffset + span;
    this.isDone = this.nextOffset >= this.#limit;
    return true;
  }

  #fail(problem: string): void {
    this.problem = problem;
    this.isDone = true;
  }
}
