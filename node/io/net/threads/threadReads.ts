/**
 * What an I/O thread may read for a stream, and where to. The event loop gives credit up to a
 * position, and only while the stream's owner reads, so a client that is not admitted waits in its
 * socket. The first bytes of a large frame come through the channel. The rest goes straight into
 * the owner's buffer, which is lent to the thread until that many bytes have arrived.
 */
import { assert, assertDefined } from '../../../../base/assert.ts';
import { noteCovered } from '../../../../base/binary/runningChecksums.ts';
import type { StreamHandlers } from '../../../../base/system/network.ts';
import { KIB } from '../../../../base/units.ts';
import { COMMAND, FIRST_CREDIT_BYTES, GRANT_BYTES_MIN } from './messages.ts';
import type { WriteLink } from './threadWrites.ts';

/**
 * The credit for bytes that come through the channel. It is small behind a large frame, because the
 * owner has to copy the beginning of the next one, and doubles while small frames use it up.
 */
const WINDOW_BYTES_MIN = 32 * KIB;
export const WINDOW_BYTES_MAX = 256 * KIB;

/** The owner's buffer for the bytes from position `start` on. */
interface Loan {
  readonly start: number;
  readonly bytes: Uint8Array;
  /** Where in it the thread has begun to fill. */
  filledFrom?: number;
}

export class ThreadReads {
  readonly #id: number;
  readonly #link: Pick<WriteLink, 'channel' | 'region'>;
  #arrivedBytes = 0;
  /** The position up to which the thread may read. */
  #limit = FIRST_CREDIT_BYTES;
  #windowBytes = WINDOW_BYTES_MIN;
  #loan: Loan | null = null;

  constructor(id: number, link: Pick<WriteLink, 'channel' | 'region'>) {
    this.#id = id;
    this.#link = link;
  }

  /**
   * Gives credit, once half of the last is used. The owner must have all bytes that have arrived.
   * @returns whether it has sent the thread anything.
   */
  grant(owner: Pick<StreamHandlers, 'receiveBuffer' | 'readBytesMax'>): boolean {
    const bytesMax = owner.readBytesMax?.() ?? Infinity;
    const isLending = this.#loan === null && this.#lend(owner.receiveBuffer?.() ?? null, bytesMax);
    const leftBytes = this.#limit - this.#arrivedBytes;
    if (isLending) this.#windowBytes = WINDOW_BYTES_MIN;
    else if (leftBytes <= 0) this.#windowBytes = Math.min(WINDOW_BYTES_MAX, 2 * this.#windowBytes);
    const wantedBytes = Math.min(bytesMax, this.#lentBytes + this.#windowBytes);
    const isDue =
      leftBytes < wantedBytes / 2 || (isLending && wantedBytes - leftBytes >= GRANT_BYTES_MIN);
    if (!isDue) return isLending;
    this.#limit = this.#arrivedBytes + wantedBytes;
    this.#link.channel.send({ kind: COMMAND.CREDIT, id: this.#id, a: this.#limit });
    return true;
  }

  /** Bytes have come through the channel. The thread may have read them before it got the loan. */
  noteArrived(length: number): void {
    this.#arrivedBytes += length;
    if (this.#lentBytes <= 0) this.endLoan();
  }

  /** Returns the next bytes, which the thread has put into the owner's buffer. */
  takeFilled(length: number): Uint8Array {
    const loan = assertDefined(this.#loan, 'A thread fills only a lent buffer');
    assert(length <= this.#lentBytes, 'A thread stays within a lent buffer');
    const { start, bytes } = loan;
    const at = this.#arrivedBytes - start;
    loan.filledFrom ??= at;
    noteCovered(bytes.subarray(loan.filledFrom, at + length), this.#link.region.checksumNotes);
    this.noteArrived(length);
    return bytes.subarray(at, at + length);
  }

  /** The thread has read beyond the buffer, or closed the stream. */
  endLoan(): void {
    if (this.#loan !== null) this.#link.region.endLoan(this.#loan.bytes);
    this.#loan = null;
  }

  /** What is still to arrive in the lent buffer. */
  get #lentBytes(): number {
    const loan = this.#loan;
    return loan === null ? 0 : loan.start + loan.bytes.length - this.#arrivedBytes;
  }

  #lend(buffer: Uint8Array | null, bytesMax: number): boolean {
    if (buffer === null) return false;
    const bytes = buffer.subarray(0, Math.min(buffer.length, bytesMax));
    const { region, channel } = this.#link;
    if (!region.lend(bytes)) return false;
    const start = this.#arrivedBytes;
    this.#loan = { start, bytes };
    const place = { a: start, b: bytes.byteOffset, c: bytes.length };
    channel.send({ kind: COMMAND.READ_INTO, id: this.#id, ...place });
    return true;
  }
}
