/**
 * Keeps messages in transit on the disk while slow clients hold the memory (docs/adr/0410). Nothing
 * in it is acknowledged or needed after a restart, so it is never synced.
 */
import { assert } from '../../../base/assert.ts';
import { crc32c } from '../../../base/binary/crc32c.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { OWN_BYTES_MAX } from '../../../base/scheduling/transferMemory.ts';
import { IDLE_MS_MAX } from '../../../base/scheduling/transferPace.ts';
import type { ScratchFile } from '../../../base/system/scratchFile.ts';
import type { FrontendContext } from '../../server/serverContext.ts';

/** The file is at most the memory limit times this, and the free space divided by this. */
const SIZE_FACTOR = 16;
/** A message moves in this many pieces, and only one of them is in memory. */
const PIECE_COUNT = 64;

export type SpillContext = Pick<
  FrontendContext,
  'clock' | 'logger' | 'limits' | 'scratch' | 'freeDiskBytes'
>;

interface Extent {
  readonly start: number;
  readonly end: number;
}

interface Space extends Extent {
  /** @returns false if the disk has failed. */
  use(work: (file: ScratchFile) => Promise<void>): Promise<boolean>;
  free(): void;
}

export class SpillFile {
  readonly #context: SpillContext;
  /** In the order of their positions. */
  readonly #extents: Extent[] = [];
  #usedBytes = 0;
  #failedMs = -Infinity;
  #cleared: Promise<unknown> = Promise.resolve();

  constructor(context: SpillContext) {
    this.#context = context;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** 0 for a while after a failure. */
  get limitBytes(): number {
    const { clock, limits } = this.#context;
    if (clock.monotonicMs() - this.#failedMs < IDLE_MS_MAX) return 0;
    const diskBytes = this.#context.freeDiskBytes() / SIZE_FACTOR;
    return Math.min(SIZE_FACTOR * limits.maxNodeInFlightBytes, diskBytes);
  }

  hasFreeSpace(sizeBytes: number): boolean {
    return this.#findGap(sizeBytes) !== null;
  }

  /** @returns null if it does not fit. */
  allocate(sizeBytes: number): SpilledMessage | null {
    const gap = this.#findGap(sizeBytes);
    if (gap === null) return null;
    const space: Space = {
      start: gap.start,
      end: gap.start + sizeBytes,
      use: (work) => this.#use(work),
      free: () => this.#free(space),
    };
    this.#extents.splice(gap.index, 0, space);
    this.#usedBytes += sizeBytes;
    return new SpilledMessage(space);
  }

  #findGap(sizeBytes: number): { index: number; start: number } | null {
    const { limitBytes } = this;
    if (this.#usedBytes + sizeBytes > limitBytes) return null;
    const gap = { index: 0, start: 0 };
    for (const { start, end } of this.#extents) {
      if (gap.start + sizeBytes <= start) break;
      gap.index += 1;
      gap.start = end;
    }
    return gap.start + sizeBytes <= limitBytes ? gap : null;
  }

  #free(extent: Extent): void {
    const index = this.#extents.indexOf(extent);
    assert(index >= 0, 'Space is freed only once');
    this.#extents.splice(index, 1);
    this.#usedBytes -= extent.end - extent.start;
    if (this.#extents.length === 0) this.#cleared = this.#use((file) => file.clear());
  }

  async #use(work: (file: ScratchFile) => Promise<void>): Promise<boolean> {
    const { clock, logger, scratch } = this.#context;
    try {
      await this.#cleared;
      await work(scratch);
      return true;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      if (clock.monotonicMs() - this.#failedMs >= IDLE_MS_MAX)
        logger.log('warn', 'the spill file has failed: its connections may be closed', {
          reason: error.message,
        });
      this.#failedMs = clock.monotonicMs();
      return false;
    }
  }
}

/** Written from start to end, then read once. Calls take effect in order, until one fails. */
export class SpilledMessage {
  /** How much to write or read at a time. */
  readonly pieceBytes: number;
  readonly #space: Space;
  readonly #written = { bytes: 0, crc: 0 };
  readonly #read = { bytes: 0, crc: 0 };
  #last = Promise.resolve(true);
  #isFreed = false;

  constructor(space: Space) {
    this.#space = space;
    this.pieceBytes = Math.max(OWN_BYTES_MAX, Math.ceil((space.end - space.start) / PIECE_COUNT));
  }

  get unreadBytes(): number {
    return this.#written.bytes - this.#read.bytes;
  }

  /** The parts must not change until it resolves. @returns false if they are not stored. */
  append(parts: readonly Uint8Array[]): Promise<boolean> {
    const { start, end } = this.#space;
    const position = start + this.#written.bytes;
    for (const part of parts) {
      this.#written.bytes += part.length;
      this.#written.crc = crc32c(part, this.#written.crc);
    }
    assert(start + this.#written.bytes <= end, 'A message stays within its space');
    return this.#enqueue((file) => file.write(parts, position));
  }

  /** @returns the next bytes, or null after a failure. A damaged message lacks its last piece. */
  async read(bytesMax = this.pieceBytes): Promise<Uint8Array | null> {
    const piece = new Uint8Array(Math.min(bytesMax, this.unreadBytes));
    const isRead = await this.#enqueue(async (file) => {
      await file.read(piece, this.#space.start + this.#read.bytes);
      this.#read.bytes += piece.length;
      this.#read.crc = crc32c(piece, this.#read.crc);
      if (this.unreadBytes === 0 && this.#read.crc !== this.#written.crc)
        throw new WalrusError('DISK_FAILED', 'A message has changed on the disk');
    });
    return isRead ? piece : null;
  }

  /** The space is reused only after the call in progress, which could overwrite another message. */
  free(): void {
    if (this.#isFreed) return;
    this.#isFreed = true;
    void this.#last.then(() => this.#space.free());
  }

  #enqueue(work: (file: ScratchFile) => Promise<void>): Promise<boolean> {
    this.#last = this.#last.then((isSound) => isSound && !this.#isFreed && this.#space.use(work));
    return this.#last;
  }
}
