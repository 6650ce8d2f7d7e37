/**
 * Reads frames from the arenas through one slice buffer, so that a walk over small frames reads in
 * large pieces.
 */
import { ByteWriter } from '../../../base/binary/bytes.ts';
import type { ArenaSet } from '../space/arenaSet.ts';
import { blockBytes, CHUNK_BYTES } from '../geometry.ts';
import { unreadable } from '../replica/damage.ts';
import { decodeFrame, FRAME_MAGIC, FRAME_PEEK_BYTES, newFrame, type Frame } from './frame.ts';
import type { BlockRef } from '../catalog/replicaRecord.ts';

const SLICE_BYTES = 64 * 1024;
/** The same when small blocks are read one after the other. */
const AHEAD_BYTES = 256 * 1024;
/** FRAME_MAGIC as it is read from a Uint32Array on this machine. */
const [MAGIC_WORD = 0] = new Uint32Array(new ByteWriter().u32(FRAME_MAGIC).finish().buffer);

export class FramePeeker {
  /** What the last successful `peek` found. */
  readonly frame: Frame = newFrame();
  /**
   * A start reads ahead. Later, what lies beyond a block's last frame would come from the device.
   */
  isStarting = true;
  readonly #arenas: ArenaSet;
  readonly #bytes = new Uint8Array(AHEAD_BYTES);
  readonly #view = new DataView(this.#bytes.buffer);
  readonly #words = new Uint32Array(this.#bytes.buffer);
  /**
   * The address of the slice's first byte, and how many of its bytes are valid; -1 if it is empty.
   */
  #start = -1;
  #length = 0;
  /** Where the last read ended. */
  #readUntil = -1;
  readonly #spot = {
    bytes: this.#bytes,
    view: this.#view,
    at: 0,
    epoch: { boot: 0, count: 0 } as { readonly boot: number; readonly count: number },
    position: 0,
    capacity: 0,
  };

  constructor(arenas: ArenaSet) {
    this.#arenas = arenas;
  }

  /** Discards the slice. Must be called whenever something may have been written. */
  reset(): void {
    this.#start = -1;
  }

  /** Looks for a frame at a position of a block; false when there is no valid one. */
  peek(block: BlockRef, position: number): boolean {
    const capacity = blockBytes(block.blockClass);
    if (position + FRAME_PEEK_BYTES > capacity) return false;
    this.#spot.at = this.load(block, position, FRAME_PEEK_BYTES);
    this.#spot.epoch = block;
    this.#spot.position = position;
    this.#spot.capacity = capacity;
    return decodeFrame(this.#spot, this.frame);
  }

  /** A part of a block. Valid until the next call. */
  bytesOf(block: BlockRef, position: number, length: number): Uint8Array {
    const at = this.load(block, position, length);
    return this.#bytes.subarray(at, at + length);
  }

  /** Reads `need` bytes of a block into the slice. Returns their position in `bytes`. */
  load(block: BlockRef, position: number, need: number): number {
    const address = block.address + position;
    const isThere =
      this.#start >= 0 && address >= this.#start && address + need <= this.#start + this.#length;
    if (!isThere) {
      const isBounded = !this.isStarting && position + need <= block.end;
      const length = Math.min(
        isBounded ? this.#sliceBytes(need) : SLICE_BYTES,
        (isBounded ? block.end : blockBytes(block.blockClass)) - position,
      );
      const stagedBytes = this.#arenas.stagedFrom(address);
      if (stagedBytes >= need) this.#read(address, Math.min(length, stagedBytes));
      else if (isBounded || address !== this.#readUntil || !this.#readAhead(address, length)) {
        this.#read(address, length);
      }
    }
    return address - this.#start;
  }

  /** Most readers continue where they ended, so a walk mostly wants only its first frame. */
  #sliceBytes(need: number): number {
    return this.#start < 0 ? need : SLICE_BYTES;
  }

  #read(address: number, length: number): void {
    this.#start = -1; // until the read has succeeded
    this.#arenas.read(this.#bytes.subarray(0, length), address);
    this.#start = address;
    this.#length = length;
    this.#readUntil = address + length;
  }

  /**
   * A start reads many small blocks, most of which lie side by side: reads those behind this one,
   * too. @returns false when one of them cannot be read, which says nothing about this one
   */
  #readAhead(address: number, length: number): boolean {
    const inChunk = CHUNK_BYTES - (address % CHUNK_BYTES);
    try {
      this.#read(address, Math.max(length, Math.min(AHEAD_BYTES, inChunk)));
      return true;
    } catch (error) {
      unreadable(error);
      return false;
    }
  }

  /**
   * The next position in the slice, from `at` up to `last`, at which a frame may begin; the first
   * one beyond `last` if there is none. Frames are aligned to eight bytes.
   */
  nextFrameAt(at: number, last: number): number {
    if (at > last) return at;
    const words = this.#words.subarray(at / 4, Math.floor(last / 4) + 1);
    let word = words.indexOf(MAGIC_WORD);
    while (word >= 0 && word % 2 !== 0) word = words.indexOf(MAGIC_WORD, word + 1);
    if (word >= 0) return at + 4 * word;
    return at + 8 * (Math.floor((last - at) / 8) + 1);
  }

  /** The address behind the slice's last byte. */
  get loadedUntil(): number {
    return this.#start + this.#length;
  }
}
