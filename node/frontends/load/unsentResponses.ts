/** The responses that one connection has written, and that the operating system has yet to take. */
import { OWN_BYTES_MAX, type TransferMemory } from '../../../base/scheduling/transferMemory.ts';
import { TransferPace } from '../../../base/scheduling/transferPace.ts';
import type { ResponseAccount } from '../../log/read/responseMemory.ts';
import type { NodeMemory, Transfer, TransferOwner } from './nodeMemory.ts';

export class UnsentResponses implements ResponseAccount, Transfer {
  readonly pool: TransferMemory;
  readonly pace = new TransferPace();
  readonly owner: TransferOwner;
  readonly stallReason = 'its client has stopped reading responses';
  readonly #node: NodeMemory;
  #writtenBytes = 0;
  /** What it has added to the pool, and the most during this transfer. */
  #heldBytes = 0;
  #peakBytes = 0;
  /**
   * A client that pipelines may always have unsent bytes. So a transfer is what had been written at
   * its first review, and ends at this value of `#writtenBytes`.
   */
  #transferEnd: number | null = null;
  #isClosed = false;

  constructor(node: NodeMemory, owner: TransferOwner) {
    this.pool = node.responses;
    this.owner = owner;
    this.#node = node;
  }

  /** Whether the client must read its responses before it gets more, even small ones. */
  get isBacklogged(): boolean {
    return this.#heldBytes > 0 && (this.pace.isSlow ? this.pool.isContended : this.pool.isFull);
  }

  noteWritten(bytes: number): void {
    this.#writtenBytes += bytes;
    this.update();
  }

  /** Counts what the stream holds now. */
  update(): void {
    const { pendingBytes } = this.owner.stream;
    const bytes = pendingBytes <= OWN_BYTES_MAX || this.#isClosed ? 0 : pendingBytes;
    if (bytes === this.#heldBytes) return;
    if (this.#heldBytes === 0) this.#node.watch(this);
    this.pool.add(this.pace, bytes - this.#heldBytes);
    this.#heldBytes = bytes;
    this.#peakBytes = Math.max(this.#peakBytes, bytes);
    if (bytes > 0) return;
    this.#node.unwatch(this);
    this.#finishTransfer();
  }

  review(): void {
    this.update();
    if (this.#heldBytes > 0) this.#reviewTransfer();
    this.owner.onReview(false);
  }

  close(): void {
    this.#isClosed = true;
    this.update();
  }

  #reviewTransfer(): void {
    const sentBytes = this.#writtenBytes - this.#heldBytes;
    if (sentBytes >= (this.#transferEnd ?? Infinity)) this.#finishTransfer();
    this.#transferEnd ??= this.#writtenBytes;
    this.pace.review(this.#peakBytes, this.owner.stream.sendProgress?.() ?? sentBytes);
    this.pool.reclassify(this.pace);
  }

  #finishTransfer(): void {
    this.pace.finish(this.#peakBytes);
    this.#peakBytes = this.#heldBytes;
    this.#transferEnd = null;
  }
}
