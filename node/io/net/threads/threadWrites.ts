/**
 * The bytes that the event loop has written to a stream in an I/O thread, until the operating
 * system has them. Those in the shared region are lent. Others are copied, but only a window at a
 * time, since a slow reader would hold its responses twice.
 *
 * Invariant: sent <= handed over <= written.
 */
import { assert } from '../../../../base/assert.ts';
import type { SharedRegion } from '../../../../base/binary/sharedRegion.ts';
import { KIB, MIB } from '../../../../base/units.ts';
import { COMMAND, type LoopChannel } from './messages.ts';

/** What a thread may hold in copies for each stream, and beyond that for all streams together. */
export const COPIED_BYTES_MIN = 16 * KIB;
export const COPY_ALLOWANCE_BYTES = 8 * MIB;
/** One stream's share of what is left of that. */
const FREE_SHARE = 1 / 16;

/** What the streams of one thread share. */
export interface WriteLink {
  readonly channel: LoopChannel;
  readonly region: SharedRegion;
  /** The copies that the thread has not sent. */
  copiedBytes: number;
}

interface Until<Item> {
  /** The position behind it. */
  readonly end: number;
  readonly item: Item;
}

export class ThreadWrites {
  readonly #id: number;
  readonly #link: WriteLink;
  /** Not handed over yet. */
  #parts: Uint8Array[] = [];
  readonly #loans: Until<Uint8Array>[] = [];
  readonly #releases: Until<() => void>[] = [];
  #writtenBytes = 0;
  #handedBytes = 0;
  #sentBytes = 0;
  /** The part of the bytes between those two that is copied. */
  #copiedBytes = 0;

  constructor(id: number, link: WriteLink) {
    this.#id = id;
    this.#link = link;
  }

  get pendingBytes(): number {
    return this.#writtenBytes - this.#sentBytes;
  }

  get hasParts(): boolean {
    return this.#parts.length > 0;
  }

  add(bytes: Uint8Array, onReleased?: () => void): void {
    this.#parts.push(bytes);
    this.#writtenBytes += bytes.length;
    if (onReleased) this.#releases.push({ end: this.#writtenBytes, item: onReleased });
  }

  /** @param isAll - Whatever the window. @returns whether it has sent the thread anything. */
  handOver(isAll: boolean): boolean {
    const freeBytes = Math.max(0, COPY_ALLOWANCE_BYTES - this.#link.copiedBytes);
    const windowBytes = isAll ? Infinity : COPIED_BYTES_MIN + Math.floor(FREE_SHARE * freeBytes);
    const parts = this.#parts;
    const before = this.#handedBytes;
    let count = 0;
    for (const part of parts) {
      if (!this.#lend(part)) {
        const length = Math.max(0, Math.min(part.length, windowBytes - this.#copiedBytes));
        this.#copy(length < part.length ? part.subarray(0, length) : part);
        if (length < part.length) {
          parts[count] = part.subarray(length);
          break;
        }
      }
      count += 1;
    }
    this.#parts = parts.slice(count);
    return this.#handedBytes > before;
  }

  /** The operating system has everything up to a position. */
  noteSent(position: number): void {
    assert(position <= this.#handedBytes, 'A thread sends only what it has got');
    this.#forgetUpTo(position);
    for (const { item: release } of takeUpTo(this.#releases, position)) release();
  }

  /** Drops what the thread has not got. */
  drop(): void {
    this.#parts = [];
    this.#writtenBytes = this.#handedBytes;
  }

  /** The thread has closed the stream. Unsent bytes are never released. */
  close(): void {
    this.drop();
    this.#releases.length = 0;
    this.#forgetUpTo(this.#handedBytes);
  }

  #lend(bytes: Uint8Array): boolean {
    const { region, channel } = this.#link;
    if (!region.lend(bytes)) return false;
    channel.send({ kind: COMMAND.WRITE_FROM, id: this.#id, a: bytes.byteOffset, b: bytes.length });
    this.#handedBytes += bytes.length;
    this.#loans.push({ end: this.#handedBytes, item: bytes });
    return true;
  }

  #copy(bytes: Uint8Array): void {
    this.#link.channel.sendBytes({ kind: COMMAND.WRITE, id: this.#id }, bytes);
    this.#handedBytes += bytes.length;
    this.#copiedBytes += bytes.length;
    this.#link.copiedBytes += bytes.length;
  }

  #forgetUpTo(position: number): void {
    let copiedBytes = position - this.#sentBytes;
    for (const { item: bytes } of takeUpTo(this.#loans, position)) {
      this.#link.region.endLoan(bytes);
      copiedBytes -= bytes.length;
    }
    this.#sentBytes = position;
    this.#copiedBytes -= copiedBytes;
    this.#link.copiedBytes -= copiedBytes;
  }
}

function takeUpTo<Item>(list: Until<Item>[], position: number): Until<Item>[] {
  const count = list.findIndex(({ end }) => end > position);
  return list.splice(0, count < 0 ? list.length : count);
}
